/**
 * A simulated Sentinel deployment: primaries, their replicas, and Sentinels that monitor all of
 * them, each on its own machine.
 *
 *   const group = new Group(seed);
 *   group.settle();
 *   group.primary.machine.stop();
 *   group.until(() => group.isAgreed());
 */
import { assert } from '../../../common/base/assert.ts';
import { Link } from '../../../common/link/link.ts';
import { failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { SentinelNode } from '../../../server/sentinel/node.ts';
import { startSentinel } from '../../../server/sentinel/startup.ts';
import type { Server } from '../../../server/server.ts';
import { start } from '../../../server/startup.ts';
import { type Member, ServerMember } from '../harness/member.ts';
import type { Machine } from '../machine.ts';
import { FaultyDisk } from '../platform/faulty-disk.ts';
import { serverPort } from '../simulation.ts';
import { World } from '../world.ts';

/** A Sentinel's settings for one primary. */
export interface WatchPlan {
  readonly quorum: number;
  readonly downAfterMs: number;
  readonly failoverTimeoutMs: number;
  readonly parallelSyncs: number;
}

export interface GroupPlan extends WatchPlan {
  /** Number of servers in each shard, including the primary. */
  readonly shards: readonly number[];
  readonly sentinels: number;
  /** Use host names instead of IP addresses. */
  readonly usesNames: boolean;
  /** Returns the settings that differ for one Sentinel and shard, both numbered from 0. */
  readonly own?: (sentinel: number, shard: number) => Partial<WatchPlan>;
  /** Extra redis.conf lines for each server. Servers are numbered across all shards. */
  readonly serverLines?: (server: number) => readonly string[];
}

const usual: GroupPlan = {
  shards: [3],
  sentinels: 3,
  usesNames: false,
  quorum: 2,
  downAfterMs: 1000,
  failoverTimeoutMs: 5000,
  parallelSyncs: 1,
};
/** The name of the first primary, which is the only one in most tests. */
export const primaryName = 'mymaster';
export const sentinelPort = 26_379;
const serverFile = '/etc/redis.conf';
export const configFile = '/etc/sentinel.conf';
const timeoutUs = 600_000_000;

/** A primary or a replica. */
export class DataMember extends ServerMember {
  readonly #lines: readonly string[];
  /** Makes every attempt to replace a file fail. */
  isDiskFull = false;
  /** The command line after the configuration file. */
  args: readonly string[] = [];

  constructor(machine: Machine, lines: readonly string[]) {
    super(machine);
    this.#lines = lines;
  }

  /** Starts the server. Its primary comes from its configuration file, which Sentinels rewrite. */
  protected override launch(platform: Platform, started: (server: Server) => void): void {
    if (this.machine.disk.contentOf(serverFile) === undefined) {
      const lines = ['bind 0.0.0.0', 'protected-mode no', 'save ""', ...this.#lines, ''];
      keepFile(platform, serverFile, lines.join('\n'));
    }
    start({ ...optionsOf(platform, serverFile, this), args: [serverFile, ...this.args], started });
  }

  get isPrimary(): boolean {
    return this.server?.replication.isReplica === false;
  }

  get hasKeys(): boolean {
    const databases = this.latest?.engine.keyspace.databases ?? [];
    return databases.some(({ size }) => size > 0);
  }

  /** The address of this server's primary; undefined if this server is itself a primary. */
  get follows(): string | undefined {
    const host = this.latest?.replication.link?.host;
    if (host === undefined) return undefined;
    return this.machine.world.machineNamed(host)?.address ?? host;
  }
}

/** Returns the options with which a member's program starts from this configuration file. */
function optionsOf(platform: Platform, file: string, member: { readonly isDiskFull: boolean }) {
  const disk = new FaultyDisk(platform.disk, (call) => {
    if (call !== 'replace' || !member.isDiskFull) return undefined;
    return { failure: failure('ENOSPC'), doneBytes: 0 };
  });
  const reportError = (text: string): void => platform.log.write(text);
  return { platform: { ...platform, disk }, args: [file], reportError };
}

/** A primary with its replicas. */
export class Shard {
  /** The primary's name in Sentinel. */
  readonly name: string;
  readonly servers: readonly DataMember[];

  constructor(name: string, servers: readonly DataMember[]) {
    this.name = name;
    this.servers = servers;
  }

  /** The first running server that is a primary. */
  get primary(): DataMember | undefined {
    return this.servers.find(({ isPrimary }) => isPrimary);
  }

  /** Returns true if there is one primary, and all Sentinels and running replicas point to it. */
  isAgreed(sentinels: readonly SentinelMember[]): boolean {
    const primaries = this.servers.filter(({ isPrimary }) => isPrimary);
    if (primaries.length !== 1) return false;
    const [{ machine }] = primaries;
    const follows = this.servers.every((server) => {
      if (!server.machine.isRunning || server === primaries[0]) return true;
      return server.follows === machine.address;
    });
    return (
      follows &&
      sentinels.every((sentinel) => sentinel.reportedPrimary(this.name) === machine.address)
    );
  }
}

export class SentinelMember implements Member {
  readonly machine: Machine;
  readonly #config: string;
  node: SentinelNode | undefined;
  /** Makes every write of the Sentinel's configuration file fail. */
  isDiskFull = false;

  constructor(machine: Machine, config: string) {
    this.machine = machine;
    this.#config = config;
  }

  /**
   * Starts the Sentinel. With `isNew`, it starts from its original configuration file, so it loses
   * its ID and everything that it has learned.
   */
  boot(isNew = false): void {
    if (this.machine.isRunning) return;
    const platform = this.machine.boot();
    if (isNew || this.machine.disk.contentOf(configFile) === undefined) {
      keepFile(platform, configFile, this.#config);
    }
    this.node = undefined;
    startSentinel(optionsOf(platform, configFile, this), (node) => (this.node = node));
  }

  /** Returns the IP address that this Sentinel reports to clients for the named primary. */
  reportedPrimary(name = primaryName): string {
    const primary = this.node?.sentinel.state.primaries.get(name);
    return primary?.currentAddress.ip ?? '';
  }
}

export class Group {
  readonly world: World;
  readonly plan: GroupPlan;
  readonly shards: readonly Shard[];
  readonly sentinels: readonly SentinelMember[];
  #operator: Platform | undefined;

  /** Takes the seed of a new world, or an empty world. */
  constructor(seed: number | World, plan: Partial<GroupPlan> = {}) {
    this.plan = { ...usual, ...plan };
    this.world = seed instanceof World ? seed : new World(seed);
    const shards: Shard[] = [];
    let known = 0;
    for (const size of this.plan.shards) {
      const name = shards.length === 0 ? primaryName : `master${shards.length + 1}`;
      shards.push(new Shard(name, this.#addServers(known, size)));
      known += size;
    }
    this.shards = shards;
    this.sentinels = Array.from({ length: this.plan.sentinels }, (_, i) => {
      return new SentinelMember(this.world.addMachine(`w${i + 1}`), this.#configOf(i));
    });
    for (const server of this.servers) server.boot();
    for (const sentinel of this.sentinels) sentinel.boot();
  }

  /** All primaries and replicas. */
  get servers(): readonly DataMember[] {
    return this.shards.flatMap(({ servers }) => servers);
  }

  #addServers(first: number, count: number): DataMember[] {
    const { serverLines = () => [], usesNames } = this.plan;
    const machines = Array.from({ length: count }, (_, i) => {
      return this.world.addMachine(`s${first + i + 1}`);
    });
    return machines.map((machine, i) => {
      const lines = ['repl-diskless-sync-delay 0', ...serverLines(first + i)];
      if (i > 0) lines.push(`replicaof ${this.#hostOf(machines[0])} ${serverPort}`);
      if (usesNames) lines.push(`replica-announce-ip ${machine.name}`);
      return new DataMember(machine, lines);
    });
  }

  #hostOf({ address, name }: Machine): string {
    return this.plan.usesNames ? name : address;
  }

  #configOf(sentinel: number): string {
    const lines = this.shards.flatMap(({ name, servers }, shard) => {
      const plan = { ...this.plan, ...this.plan.own?.(sentinel, shard) };
      const [{ machine }] = servers;
      // The first Sentinel always uses the IP address, even if the others use the host name.
      const host = sentinel === 0 ? machine.address : this.#hostOf(machine);
      return [
        `sentinel monitor ${name} ${host} ${serverPort} ${plan.quorum}`,
        `sentinel down-after-milliseconds ${name} ${plan.downAfterMs}`,
        `sentinel failover-timeout ${name} ${plan.failoverTimeoutMs}`,
        `sentinel parallel-syncs ${name} ${plan.parallelSyncs}`,
      ];
    });
    const names = [
      'sentinel resolve-hostnames yes',
      'sentinel announce-hostnames yes',
      `sentinel announce-ip w${sentinel + 1}`,
    ];
    return [
      `port ${sentinelPort}`,
      'protected-mode no',
      ...(this.plan.usesNames ? names : []),
      ...lines,
      '',
    ].join('\n');
  }

  until(isTrue: () => boolean, limitUs: number = timeoutUs): void {
    assert(this.world.runUntil(isTrue, limitUs), 'group: the condition is met in time');
  }

  advance(ms: number): void {
    this.world.advance(ms);
  }

  /** Runs until every Sentinel knows all replicas and all other Sentinels. */
  settle(): void {
    this.until(() => this.sentinels.every((sentinel) => this.knowsAll(sentinel)));
    this.advance(2000);
  }

  /**
   * Returns true if the Sentinel knows every replica and every other Sentinel, and has no stale
   * entries.
   */
  knowsAll({ node }: SentinelMember): boolean {
    return this.shards.every(({ name, servers }) => {
      const primary = node?.sentinel.state.primaries.get(name);
      if (primary === undefined) return false;
      const { peers, replicas } = primary;
      return peers.size === this.plan.sentinels - 1 && replicas.size === servers.length - 1;
    });
  }

  /** Sends a command from the operator's machine without waiting for the reply. */
  order({ address }: Machine, port: number, words: readonly string[]): void {
    this.#operator ??= this.world.addMachine('operator').boot();
    const link = new Link({
      platform: this.#operator,
      to: { host: address, port },
      listener: {},
      connectMsMax: 1000,
      replyMsMax: 1000,
    });
    link.open();
    link.send(words, () => link.close());
  }

  /** The primary of the first shard. */
  get primary(): DataMember {
    const { primary } = this.shards[0];
    assert(primary !== undefined, 'group: there is a primary');
    return primary;
  }

  isAgreed(): boolean {
    return this.shards.every((shard) => shard.isAgreed(this.sentinels));
  }
}

/** Writes a file that survives a crash. */
export function keepFile({ disk }: Platform, path: string, text: string): void {
  disk.mkdirNow('/etc');
  disk.syncDirectoryNow('/');
  const failed = disk.replaceTextNow(path, text);
  assert(failed === undefined, 'group: the file can be written');
}

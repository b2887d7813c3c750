/**
 * Fault scenarios for a primary and two replicas that share one backup destination. A simulated
 * operator stands in for Sentinel: it promotes a replica when the primary has been down for a
 * while. When the old primary comes back, the operator makes it a replica.
 */

import { assert } from '../../../common/base/assert.ts';
import { Prng } from '../../../common/base/prng.ts';
import { Digester } from '../../../database/engine/digest.ts';
import { OwnRequests } from '../../../server/own-requests.ts';
import type { Server } from '../../../server/server.ts';
import { backupFiles, lastSecond, spansOf } from '../../../server/services/backup/catalog.ts';
import { secondText } from '../../../server/services/backup/source.ts';
import { start } from '../../../server/startup.ts';
import { SimBucket } from '../bucket.ts';
import type { Machine } from '../machine.ts';
import { World } from '../world.ts';

const common = [
  ...['--bind', '0.0.0.0', '--protected-mode', 'no', '--save', '', '--appendonly', 'yes'],
  ...['--repl-diskless-sync-delay', '0', '--backup-s3-endpoint', 'http://127.0.0.1:1'],
  ...['--backup-s3-access-key', 'k', '--backup-s3-secret-key', 's'],
];
const backups = [
  ...['--backup-to', 's3://bucket', '--backup-name', 'orders'],
  ...['--backup-changes-every', '2', '--backup-schedule', '15s'],
];
const waitUsMax = 600_000_000;
/**
 * The offsets within each second at which writes are made. The data is sampled at the offset
 * `checkIntervalMs`.
 */
const writesMs = [250, 650];
const checkIntervalMs = 950;

class Member {
  readonly machine: Machine;
  server: Server | undefined;
  readonly #group: BackupGroup;
  #requests: OwnRequests | undefined;

  constructor(group: BackupGroup, machine: Machine) {
    this.#group = group;
    this.machine = machine;
  }

  start(): void {
    const { primary } = this.#group;
    this.#start(primary === this ? [] : ['--replicaof', primary.machine.address, '6379']);
  }

  /** Starts as a primary, unaware that another server has been promoted. */
  startAlone(): void {
    this.#start([]);
  }

  #start(follows: readonly string[]): void {
    this.#group.startOn(this.machine, [...backups, ...follows], (server) => {
      this.server = server;
      this.#requests = new OwnRequests(server);
    });
  }

  kill(): void {
    this.machine.stop();
    this.server = undefined;
  }

  /** Shuts down gracefully with SIGTERM. */
  end(): void {
    this.machine.signal('SIGTERM');
    this.machine.world.runUntil(() => !this.machine.isRunning, waitUsMax);
    this.server = undefined;
  }

  run(...words: readonly (string | number)[]): void {
    const requests = this.#requests;
    if (requests !== undefined) this.server?.event(() => requests.run(...words));
  }
}

export class BackupGroup {
  readonly world: World;
  readonly members: readonly Member[];
  primary: Member;
  /** Digest of the data set at the end of each second. */
  readonly digests = new Map<number, string>();
  readonly #bucket: SimBucket;
  readonly #random: Prng;

  constructor(seed: number) {
    this.world = new World(seed);
    this.#bucket = new SimBucket(seed);
    this.#bucket.keysOnPage = 1000;
    this.#random = new Prng(seed);
    this.members = ['one', 'two', 'three'].map(
      (name) => new Member(this, this.world.addMachine(name)),
    );
    [this.primary] = this.members;
    for (const member of this.members) member.start();
    this.untilWhole();
  }

  startOn(machine: Machine, args: readonly string[], started: (server: Server) => void): void {
    const booted = machine.boot();
    const platform = { ...booted, web: this.#bucket.web(booted.clock) };
    const reportError = (text: string): void => platform.log.write(text);
    start({ platform, args: [...common, ...args], reportError, started });
  }

  /** Runs until every server is up and the replicas are connected to the primary. */
  untilWhole(): void {
    const endUs = this.world.nowUs + waitUsMax;
    const isWhole = (): boolean =>
      this.members.every(
        (one) =>
          one.server !== undefined &&
          (one === this.primary || one.server.replication.link?.state === 'connected'),
      );
    while (!isWhole()) {
      assert(this.world.nowUs < endUs, 'accidents: the group comes together again');
      this.live(1);
    }
  }

  live(seconds: number): void {
    for (let i = 0; i < seconds; i++) {
      for (const ms of writesMs) {
        this.#until(ms);
        this.primary.run('INCR', `key:${this.#random.below(9)}`);
      }
      this.#until(checkIntervalMs);
      const { server } = this.primary;
      // Without a primary there are no writes, so the digest is unchanged.
      const digest = server === undefined ? [...this.digests.values()].at(-1) : digestOf(server);
      this.digests.set(this.#second, digest ?? '');
    }
  }

  get #second(): number {
    return Math.floor(this.world.wallMs / 1000);
  }

  /** Runs the simulation until the next time that is `ms` milliseconds past a full second. */
  #until(ms: number): void {
    let isOver = false;
    const waitUs = (1_000_000 + ms * 1000 - (this.world.nowUs % 1_000_000)) % 1_000_000;
    this.world.after(waitUs, () => {
      isOver = true;
    });
    this.world.runUntil(() => isOver, waitUsMax);
  }

  /** The replica that uploads the change log. */
  get sender(): Member {
    return this.#replica((one) => one.server?.backups.health?.report().changesStatus === 'ok');
  }

  get otherReplica(): Member {
    const { sender } = this;
    return this.#replica((one) => one !== sender);
  }

  #replica(isWanted: (one: Member) => boolean): Member {
    const replicas = this.members.filter((one) => one !== this.primary);
    return replicas.find(isWanted) ?? replicas[0];
  }

  promote(next: Member): void {
    this.primary = next;
    next.run('REPLICAOF', 'NO', 'ONE');
    for (const one of this.members) {
      if (one !== next) one.run('REPLICAOF', next.machine.address, 6379);
    }
  }

  /** Kills the primary and promotes `next` ten seconds later. */
  failOver(next: Member): void {
    const old = this.primary;
    old.kill();
    this.live(10);
    this.promote(next);
    this.live(1);
    old.start();
  }

  get bucketFiles(): readonly string[] {
    return [...this.#bucket.files.keys()].map((key) => key.slice('orders/'.length));
  }

  /**
   * Returns the simulated seconds that no backup covers. The first and last few are not checked.
   */
  missingSeconds(): number[] {
    const names = this.bucketFiles;
    const spans = spansOf(backupFiles(names.map((name) => ({ name, sizeBytes: 0 }))));
    const isThere = (second: number): boolean =>
      spans.some(
        (span) => span.snapshot.atMs < (second + 1) * 1000 && second <= (lastSecond(span) ?? 0),
      );
    // The first snapshot has to wait for several requests to the bucket.
    const seconds = [...this.digests.keys()].slice(3);
    return seconds.filter((one) => one < this.#second - 5 && !isThere(one));
  }

  /** Starts a new server from the backup as of `second`, and returns the digest of its data set. */
  restoredDigest(second: number): string {
    const machine = this.world.addMachine(`restored ${second}`);
    const found: Server[] = [];
    const from = ['--restore-from', 's3://bucket/orders', '--restore-to', secondText(second)];
    this.startOn(machine, from, (server) => found.push(server));
    this.world.runUntil(() => found.length > 0 || !machine.isRunning, waitUsMax);
    assert(found.length > 0, 'accidents: a server starts from the backup');
    const digest = digestOf(found[0]);
    machine.stop();
    return digest;
  }
}

function digestOf({ engine }: Server): string {
  return new Digester(engine.keyspace).dataSet();
}

/** A fault scenario. `missing` is the number of seconds that the backup is allowed to lose. */
export interface FaultScenario {
  readonly name: string;
  readonly missing: number;
  readonly happen: (group: BackupGroup) => void;
}

function restart(member: Member, away?: () => void): void {
  member.kill();
  away?.();
  member.start();
}

export const faultScenarios: readonly FaultScenario[] = [
  { name: 'a replica dies', missing: 0, happen: (group) => restart(group.otherReplica) },
  { name: 'the sender dies', missing: 0, happen: (group) => restart(group.sender) },
  {
    name: 'the sender is down for a long time',
    missing: 0,
    happen: (group) => restart(group.sender, () => group.live(60)),
  },
  {
    name: 'the sender shuts down',
    missing: 0,
    happen: ({ sender }) => {
      sender.end();
      sender.start();
    },
  },
  {
    name: 'the sender gets a full sync',
    missing: 0,
    happen: ({ primary, sender }) => {
      sender.run('REPLICAOF', 'NO', 'ONE');
      sender.run('REPLICAOF', primary.machine.address, 6379);
    },
  },
  {
    name: 'the primary dies and comes back',
    missing: 0,
    happen: ({ primary }) => restart(primary),
  },
  {
    name: 'the primary shuts down and comes back',
    missing: 0,
    happen: ({ primary }) => {
      primary.end();
      primary.start();
    },
  },
  { name: 'the sender is promoted', missing: 0, happen: (group) => group.failOver(group.sender) },
  {
    name: 'another replica is promoted',
    missing: 0,
    happen: (group) => group.failOver(group.otherReplica),
  },
  {
    name: 'the former primary is a primary again until it is reconfigured',
    missing: 0,
    happen: (group) => {
      const old = group.primary;
      old.kill();
      group.live(4);
      group.promote(group.otherReplica);
      old.startAlone();
      group.live(8);
      old.run('REPLICAOF', group.primary.machine.address, 6379);
    },
  },
  {
    name: 'the sender receives changes late',
    missing: 0,
    happen: (group) => {
      const { primary, sender, world } = group;
      world.wire.cut(primary.machine, sender.machine);
      group.live(5);
      world.wire.healAll();
    },
  },
  {
    name: 'connections break',
    missing: 0,
    happen: ({ members, primary, world }) => {
      for (const one of members) {
        if (one !== primary) world.wire.snip(primary.machine, one.machine, 100);
      }
    },
  },
  {
    name: 'the AOFs are rewritten',
    missing: 0,
    happen: ({ members }) => {
      for (const one of members) {
        one.run('BGSAVE');
        one.run('BGREWRITEAOF');
      }
    },
  },
  {
    name: 'all die',
    missing: 0,
    happen: ({ members, primary }) => {
      for (const one of members) one.kill();
      primary.start();
      for (const one of members) if (one !== primary) one.start();
    },
  },
  {
    name: 'the primary hands over',
    missing: 0,
    happen: (group) => group.promote(group.otherReplica),
  },
];

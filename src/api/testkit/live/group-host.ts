/** Runs the nodes of a group in this process, on loopback ports. */

import { randomBytes } from 'node:crypto';
import { freePorts, onFreePorts } from '../../../host/ports.ts';
import { held } from '../../../platforms/node/held.ts';
import type { Group } from '../groups/group.ts';
import {
  busPortDistance,
  type Endpoint,
  type Ends,
  type GroupHost,
  type GroupNode,
  type SentinelSpec,
  type ServerSpec,
} from '../groups/group-host.ts';
import { areShardsInSync, isSyncPending } from '../groups/members.ts';
import { replicaGroup } from '../groups/replicas.ts';
import { addressOf } from '../groups/state-text.ts';
import type { RunningGroup, StartReplicasOptions } from '../index.ts';
import type { WorldClock } from '../test-clock.ts';
import { bothLoopbacks } from './ipv6-loopback.ts';
import { attempt, type Plan, planOf } from './launch.ts';
import { openLoadBalancer } from './load-balancer.ts';
import type { LiveNode } from './node.ts';
import { startLiveSentinel } from './sentinel.ts';
import { LiveServer } from './server.ts';
import type { NetworkHost } from './wires.ts';
import { World } from './world.ts';

const host = '127.0.0.1';
const idBytes = 20;
/** With `appendonly` alone, each node has its AOF in its own temporary directory. */
const pathDirectives: ReadonlySet<string> = new Set(['dir', 'dbfilename', 'appenddirname']);

/**
 * A test runner's preset stores a callback under this global key. The callback is called with each
 * group that a test starts.
 */
export const groupObserver = Symbol.for('starling.groupObserver');
export type ObservedGroup = Pick<RunningGroup, 'journal'>;

/** Starts a topology and waits until it is ready. If that fails, closes all of its nodes. */
export function startLiveGroup<Options extends StartReplicasOptions, Started extends Group>(
  topology: (host: GroupHost, options: Options) => Promise<Started>,
  options: Options,
): Promise<Started> {
  const start = async (): Promise<Started> => {
    const live = new LiveGroupHost(
      options,
      Object.is(topology, replicaGroup) && options.replicas === 0,
    );
    try {
      const group = await topology(live, options);
      await group.becomeReady();
      await live.open();
      Reflect.get(globalThis, groupObserver)?.(group);
      return group;
    } catch (error) {
      await live.close();
      throw error;
    }
  };
  return held((options.port ?? 0) === 0 ? onFreePorts(0, start) : start());
}

class LiveGroupHost implements GroupHost {
  readonly waitMsDefault = 60_000;
  members: LiveNode[] = [];
  readonly #options: StartReplicasOptions;
  readonly #isOneServer: boolean;
  readonly #keepsProcess: boolean;
  readonly #world: World;
  /** The next of consecutive ports, or 0 if free ports are used. */
  #nextPort: number;
  #closeLoadBalancer: (() => void) | undefined;

  constructor(options: StartReplicasOptions, isOneServer: boolean) {
    this.#isOneServer = isOneServer;
    this.#options = options;
    this.#nextPort = options.port ?? 0;
    this.#keepsProcess = options.keepsProcess ?? this.#nextPort !== 0;
    this.#world = new World(this.#keepsProcess);
    this.#world.time.hidesPauses = true;
  }

  get clock(): WorldClock {
    return this.#world.clock;
  }

  /** Sentinels and the load balancer take no directives, so they follow the servers in this. */
  get #hasIpv6(): boolean {
    return String(this.#options.directives?.bind) === String(bothLoopbacks);
  }

  get #servers(): LiveServer[] {
    return this.members.filter((member) => member instanceof LiveServer);
  }

  // Starting and closing.

  newId(): string {
    return randomBytes(idBytes).toString('hex');
  }

  async addresses(_kind: string, count: number): Promise<readonly Endpoint[]> {
    if (this.#nextPort === 0) return (await freePorts(count)).map((port) => ({ host, port }));
    return Array.from({ length: count }, () => ({ host, port: this.#nextPort++ }));
  }

  async clusterAddresses(count: number): ReturnType<GroupHost['clusterAddresses']> {
    const all = await this.addresses('node', this.#nextPort === 0 ? 2 * count : count);
    return all
      .slice(0, count)
      .map((at, i) => ({ ...at, busPort: all[count + i]?.port ?? at.port + busPortDistance }));
  }

  startServers(specs: readonly ServerSpec[]): Promise<readonly LiveServer[]> {
    const world = this.#world;
    return this.#join(
      specs.map(async (spec) => {
        const plan = this.#planOf(spec);
        return new LiveServer(world, plan, await attempt(plan, { world, port: spec.at.port }));
      }),
    );
  }

  #planOf({ at, cluster, directives, historyId }: ServerSpec): Plan {
    const plan = planOf(
      {
        directives: cluster ? { ...directives, 'cluster-port': cluster.busPort } : directives,
        modules: this.#options.modules,
        keepsProcess: this.#keepsProcess,
        log: this.#logOf(at),
      },
      pathDirectives,
    );
    if (plan.keepsFiles && !this.#isOneServer) {
      throw new TypeError(
        'directives: dir, dbfilename and appenddirname need a single server, without replicas, Sentinel, Raft or a cluster',
      );
    }
    // The configuration file must not replace one in the user's directory.
    if (historyId === undefined || plan.keepsFiles) return plan;
    // A failover changes the server's role, which has to survive a restart.
    const role = cluster
      ? { files: { 'nodes.conf': cluster.nodesText } }
      : { configFile: 'redis.conf' };
    return { ...plan, historyId, ...role };
  }

  async startSentinels(specs: readonly SentinelSpec[]): ReturnType<GroupHost['startSentinels']> {
    // A Sentinel that sees a replica out of sync looks again only after 10 s.
    await this.until(() => areShardsInSync(this.#servers), this.waitMsDefault);
    return this.#join(
      specs.map(({ at, lines }) => {
        const plan = { keepsFiles: false, keepsProcess: this.#keepsProcess, log: this.#logOf(at) };
        const bind = this.#hasIpv6 ? bothLoopbacks.join(' ') : host;
        return startLiveSentinel(this.#world, plan, [`bind ${bind}`, ...lines]);
      }),
    );
  }

  #logOf({ port }: Endpoint): (line: string) => void {
    const { log } = this.#options;
    return typeof log === 'function' ? (line) => log(line, port) : () => {};
  }

  /** If a node fails to start, the others still become members, so that they are closed. */
  async #join<Node extends LiveNode>(starting: readonly Promise<Node>[]): Promise<Node[]> {
    for (const result of await Promise.allSettled(starting)) {
      if (result.status === 'fulfilled') this.members.push(result.value);
    }
    return Promise.all(starting);
  }

  async openLoadBalancer(choose: () => Endpoint): Promise<Endpoint> {
    const [at] = await this.addresses('node', 1);
    this.#closeLoadBalancer = await openLoadBalancer(at, choose, {
      hasIpv6: this.#hasIpv6,
      keepsProcess: this.#keepsProcess,
    });
    return at;
  }

  /** Hands the group over to the test. */
  async open(): Promise<void> {
    const servers = this.#servers;
    if (this.#options.console === true) {
      // A Sentinel or a Raft leader knows all other nodes.
      const leader = servers.find(({ server }) => server.raft?.isLeading);
      await (this.members[servers.length] ?? leader ?? servers[0]).showConsole();
    }
    if (this.#options.rest === true) for (const server of servers) await server.serveRest();
    // Start-up fast-forwarded the clock. Clients should not notice the jump.
    this.#world.setDay(this.#world.time.realMs);
    this.clearJournal();
  }

  async discard(nodes: readonly GroupNode[]): Promise<void> {
    this.members = this.members.filter((member) => !nodes.includes(member));
    await Promise.all(nodes.map((node) => node.close()));
  }

  async close(): Promise<void> {
    this.#closeLoadBalancer?.();
    await Promise.all(this.members.map((member) => member.close()));
  }

  // Partitions.

  cut(near: Ends, far: Ends): void {
    this.#change(near, far, 'add', 'cut off from');
  }

  heal(near: Ends, far: Ends): void {
    this.#change(near, far, 'delete', 'reconnected to');
  }

  #change(near: Ends, far: Ends, how: 'add' | 'delete', event: string): void {
    for (const one of near.map(placeOf)) {
      for (const other of far.map(placeOf)) {
        if (one !== 'clients') one.cutFrom[how](other);
        if (other !== 'clients') other.cutFrom[how](one);
      }
    }
    // Events are recorded on nodes, and 'clients' is not a node.
    const [own, others] = near.every((end) => end === 'clients') ? [far, near] : [near, far];
    const names = others.map((end) => (end === 'clients' ? end : addressOf(end))).join(', ');
    for (const member of this.members) if (own.includes(member)) member.note(`${event} ${names}`);
    this.#world.wires.cutsChanged();
  }

  healAll(): void {
    for (const member of this.members) {
      if (member.place.cutFrom.size > 0) member.note('partition healed');
      member.place.cutFrom.clear();
    }
    this.#world.wires.cutsChanged();
  }

  // Time and events.

  until(isTrue: () => boolean, msMax: number): Promise<boolean> {
    const servers = this.#servers;
    return held(this.#world.passUntil(isTrue, msMax, () => isSyncPending(servers)));
  }

  async resetTime(restore: () => Promise<void>): Promise<void> {
    await restore();
    await held(this.#world.idle());
    this.clock.reset();
  }

  journal(): string {
    return this.#world.events.text(this.members);
  }

  clearJournal(): void {
    this.#world.time.skippedMs = 0;
    this.#world.events.clear(this.members);
    for (const member of this.members) member.clearLog();
  }
}

function placeOf(end: Ends[number]): NetworkHost | 'clients' {
  return end === 'clients' ? end : (end as LiveNode).place;
}

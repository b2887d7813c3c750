/** A cluster of Raft groups. The shards join and share out the slots as servers do. */
import { keySlot } from '../../../common/base/crc16.ts';
import { raftMembersMax } from '../../../database/engine/config/directives/raft.ts';
import { checkNumber } from '../../../host/options/check.ts';
import { OwnRequests } from '../../../server/own-requests.ts';
import { inEvent } from '../data/change.ts';
import type {
  LoadOptions,
  LoadSource,
  RunningRaftCluster,
  RunningShard,
  StartRaftOptions,
  WaitOptions,
  WithNumericStrings,
} from '../index.ts';
import { nodesMax, SeededGroup } from './cluster.ts';
import { type Endpoint, type GroupHost, type GroupServer, portMax } from './group-host.ts';
import {
  failoverMsOf,
  memberCountOf,
  memberSpecs,
  raftGroup,
  refuseDirective,
} from './raft-group.ts';
import { areMembersInSync, hasLeader, leaderAmong } from './raft-members.ts';
import {
  areShardsServing,
  groupsOf,
  isBalanced,
  isCarriedOut,
  isClusterWhole,
  remaining,
  stateOf,
} from './raft-shards.ts';
import { addressOf } from './state-text.ts';

type Options = StartRaftOptions & { readonly shards?: number };

/** The topology of `startRaft`: a cluster if `shards` is given, otherwise a plain group. */
export async function raftTopology(
  host: GroupHost,
  options: Options,
): Promise<RaftCluster | Awaited<ReturnType<typeof raftGroup>>> {
  const shards = options.shards ?? undefined;
  if (shards === undefined) return raftGroup(host, options);
  const size = memberCountOf(options);
  checkNumber('shards', shards, 1, Math.floor(nodesMax / size));
  checkNumber('port', options.port ?? 0, 0, portMax - shards * size + 1);
  for (const name of ['cluster-enabled', 'cluster-join']) refuseDirective(options, name, 'shards');
  if (options.rest === true) throw new TypeError('rest cannot be used with shards');
  const all = await host.addresses('node', shards * size);
  const specs = Array.from({ length: shards }, (_, i) => {
    return shardSpecs(
      all.slice(i * size, (i + 1) * size),
      i > 0 ? all.slice(0, size) : [],
      options,
    );
  });
  return new RaftCluster(host, await host.startServers(specs.flat()), options);
}

function shardSpecs(
  members: readonly Endpoint[],
  seeds: readonly Endpoint[],
  { directives }: Options,
): ReturnType<typeof memberSpecs> {
  const join = seeds.length === 0 ? {} : { 'cluster-join': seeds.map(addressOf) };
  return memberSpecs(members, { ...directives, 'cluster-enabled': true, ...join });
}

class RaftCluster extends SeededGroup implements RunningRaftCluster {
  readonly #host: GroupHost;
  readonly #options: Options;
  /** The number of nodes that the cluster started with. */
  readonly #firstCount: number;
  /** Keyed by the first member, so that a shard is always the same object. */
  readonly #shards = new WeakMap<GroupServer, KitShard>();

  constructor(host: GroupHost, nodes: readonly GroupServer[], options: Options) {
    super(host, nodes);
    this.#host = host;
    this.#options = options;
    this.#firstCount = nodes.length;
  }

  protected get isFormed(): boolean {
    const first = this.nodes.find(
      ({ server }) => server.shard?.awaitsCreation && server.raft?.isLeading,
    );
    if (first !== undefined) {
      inEvent(first.server, () => new OwnRequests(first.server).run('SHARD', 'CREATE'));
    }
    return isClusterWhole(this.nodes);
  }

  get failoverMs(): number | undefined {
    return failoverMsOf(this.#groups[0]);
  }

  protected override get writers(): readonly GroupServer[] {
    return this.primaries;
  }

  get #groups(): GroupServer[][] {
    return remaining(groupsOf(this.nodes));
  }

  get shards(): readonly KitShard[] {
    return this.#groups.map((members) => this.#shardOf(members));
  }

  #shardOf(members: readonly GroupServer[]): KitShard {
    const shard = this.#shards.get(members[0]) ?? new KitShard(members);
    this.#shards.set(members[0], shard);
    return shard;
  }

  get primaries(): readonly GroupServer[] {
    return this.#groups.map(leaderAmong);
  }

  get replicas(): readonly GroupServer[] {
    return this.shards.flatMap(({ followers }) => followers);
  }

  primaryOf(key: string | Uint8Array): GroupServer {
    const bytes = typeof key === 'string' ? Buffer.from(key) : key;
    const slot = keySlot(bytes, 0, bytes.length);
    const { primaries } = this;
    const owners = primaries.filter(({ server }) => server.shard?.routing.owns(slot));
    // The source of a move may not know yet that the target has taken the slot.
    return (
      owners.find(({ server }) => !server.shard?.routing.holds(slot)) ?? owners[0] ?? primaries[0]
    );
  }

  waitForClusterOk(options?: WaitOptions): Promise<void> {
    const what = 'the cluster does not serve all slots';
    return this.until(() => areShardsServing(this.#groups), what, options);
  }

  waitForReplicas(options?: WaitOptions): Promise<void> {
    const what = 'the members are not in sync';
    return this.until(() => this.#groups.every(areMembersInSync), what, options);
  }

  waitForBalance(options?: WaitOptions): Promise<void> {
    const isDone = (): boolean => isBalanced(this.#groups) && areShardsServing(this.#groups);
    return this.until(isDone, 'the cluster is not balanced', options);
  }

  async addShard(): Promise<RunningShard> {
    const size = memberCountOf(this.#options);
    if (this.nodes.length + size > nodesMax) {
      throw new TypeError(`addShard: a cluster can have at most ${nodesMax} nodes`);
    }
    const seeds = this.#groups.flat().slice(0, raftMembersMax);
    const addresses = await this.#host.addresses('node', size);
    const members = await this.#host.startServers(shardSpecs(addresses, seeds, this.#options));
    await this.until(
      () => members.every(({ isStarted }) => isStarted),
      'the shard has not started',
    );
    this.nodes.push(...members);
    const shard = this.#shardOf(members);
    const hasJoined = (): boolean => stateOf(members)?.map?.plan.shards.includes(shard.id) === true;
    await this.until(hasJoined, 'the shard has not joined the cluster');
    return shard;
  }

  async removeShard(given: RunningShard): Promise<void> {
    const shard = this.shards.find((one) => one === given);
    if (shard === undefined) throw new TypeError('removeShard: expected one of cluster.shards');
    const isLeaving = ({ server }: GroupServer): boolean => {
      const { draining = [], removed = [] } = server.shard?.committed?.map?.plan ?? {};
      return draining.includes(shard.id) || removed.includes(shard.id);
    };
    // An order is lost if its leader fails before the commit.
    while (!this.primaries.some(isLeaving)) {
      await this.until(() => this.#controller !== undefined, 'the controller has no leader');
      const leader = this.#controller;
      if (leader === undefined) continue;
      const { server } = leader;
      const shardLeader = server.shard?.leader;
      inEvent(server, () => new OwnRequests(server).run('SHARD', 'REMOVE', shard.id));
      const isOver = (): boolean =>
        isLeaving(leader) || !leader.isAwake || shardLeader?.hasEnded !== false;
      await this.until(isOver, 'the removal is not committed');
    }
  }

  /** The leader of the shard that writes the plan. */
  get #controller(): GroupServer | undefined {
    const members = this.#groups.find((group) => {
      const state = stateOf(group);
      return state?.map !== undefined && state.map.plan.controller === state.id && hasLeader(group);
    });
    return members && leaderAmong(members);
  }

  override async load(
    source: LoadSource,
    options?: WithNumericStrings<LoadOptions>,
  ): Promise<void> {
    // Each leader takes the keys of the slots that it owns, so none may be on its way.
    const maps = this.#groups.flatMap((members) => stateOf(members)?.map ?? []);
    if (!maps.every(isCarriedOut)) await this.waitForBalance();
    await super.load(source, options);
  }

  override async reset(): Promise<void> {
    // With a closed node, the cluster cannot start again, and needs the shards that it has now.
    if (!this.nodes.slice(0, this.#firstCount).some(({ isClosed }) => isClosed)) {
      await this.#host.discard(this.nodes.splice(this.#firstCount));
    }
    await super.reset();
  }
}

class KitShard implements RunningShard {
  readonly nodes: readonly GroupServer[];

  constructor(nodes: readonly GroupServer[]) {
    this.nodes = nodes;
  }

  get id(): string {
    return stateOf(this.nodes)?.id ?? '';
  }

  get leader(): GroupServer {
    return leaderAmong(this.nodes);
  }

  get followers(): readonly GroupServer[] {
    const { leader } = this;
    return this.nodes.filter((node) => node !== leader);
  }
}

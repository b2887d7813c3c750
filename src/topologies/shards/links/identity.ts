/**
 * Checks that the other shards are who and where the map says, and that they still count this one;
 * see docs/decisions/raft.md.
 *
 * (1) A shard whose members all have new addresses may be a copy. It is accepted only if its
 *     recorded addresses are silent, and it has moved together with this one or is confirmed.
 * (2) Shards that have lost each other meet at `cluster-join`.
 * (3) A shard whose key is refused sends REJOIN. It may have been removed or have missed a new key,
 *     or the other group may have lost its directories and founded a new cluster.
 * (4) A group whose members have all restarted may have been replaced or removed meanwhile. It
 *     serves once all other shards have accepted it, or one that serves has and none objects. At
 *     first its clients wait for that.
 * (5) A shard stops serving when it is told that other members answer for it.
 * (6) A new shard's request to join creates the cluster, but only after the shards of an earlier
 *     cluster have had time to object.
 */

import { RecentMap } from '../../raft/membership/recent-map.ts';
import { listedAddresses } from '../../raft/transport/address.ts';
import type { Identity } from '../../raft/transport/messages.ts';
import { parseWelcome } from '../joining.ts';
import type { ShardId, ShardMap } from '../map/shard-map.ts';
import { withMap } from '../map/shard-state.ts';
import type { ShardLeader } from '../shard-leader.ts';
import { rotationOf } from './cluster-key.ts';
import { digestOf } from './gossip.ts';
import { addressesOf, otherMembers, unconfirmed } from './handshake.ts';
import { problemOf, type Rejection, ShardLink } from './shard-link.ts';

/** The limit of (4) and (6), in election timeouts. */
const startTimeoutsMax = 2.5;
/** For this long a cluster counts as new, even if it restarts. */
const newMs = 600_000;
const seedPeriodMs = 1000;
/** A confirmation that was refused must not take effect at some later outage of the original. */
const confirmationMs = 60_000;

export const notAccepted =
  'This group does not serve: it has reached no serving shard since its start, or the cluster lists ' +
  "other members. If it has the shard's latest data and no other copy runs, run SHARD RECOVER FORCE.";

export class ShardIdentity {
  /** See (4). */
  isStarting: boolean;
  /** Why another shard has last turned this one away, until one answers. */
  refusal = '';
  readonly #leader: ShardLeader;
  readonly #sinceMs: number;
  readonly #seed: ShardLink;
  readonly #rejoins = new Set<ShardLink>();
  /** The outcome of the latest exchange with each shard. */
  readonly #hasAnswered = new RecentMap<ShardId, boolean>();
  /** Why each shard has turned this one away in the latest exchange, if it has. */
  readonly #rejections = new RecentMap<ShardId, Rejection>();
  #isAccepted: boolean;
  /** True once a shard that serves has answered. */
  #isVouchedFor = false;
  #confirmedUntilMs = 0;
  #seedDueMs = 0;
  #hasNotedMove = false;

  constructor(leader: ShardLeader) {
    const { gossip, shard } = leader;
    this.#leader = leader;
    this.#sinceMs = leader.nowMs;
    this.#seed = new ShardLink(leader, { peer: undefined });
    const isFirst =
      shard.phase === 'serving' && !this.#runs.some((run) => leader.state.runs?.includes(run));
    this.isStarting = isFirst && gossip.others.length > 0;
    this.#isAccepted = !this.isStarting && shard.state?.isSuperseded !== true;
  }

  /** The run IDs of the members that are up. */
  get #runs(): string[] {
    const { raft, server } = this.#leader;
    const { members } = raft.log.membership;
    const others = members.flatMap(({ id }) => raft.transport.outbound(id)?.peer?.runId ?? []);
    return [server.runId, ...others];
  }

  /** What this shard says about itself in a handshake. */
  get claim(): 'confirmed' | 'moved' | '' {
    if (this.#isConfirmed) return 'confirmed';
    return this.#leader.state.unmet?.length ? 'moved' : '';
  }

  get serves(): boolean {
    return this.#isAccepted && this.#leader.shard.phase === 'serving';
  }

  /** True once the other shards have had time to get in touch; see (4) and (6). */
  get isOverdue(): boolean {
    const { nowMs, raft } = this.#leader;
    return nowMs - this.#sinceMs >= startTimeoutsMax * raft.consensus.electionTimeoutMs;
  }

  get #reachesAll(): boolean {
    return this.#leader.gossip.others.every((id) => this.#hasAnswered.get(id));
  }

  get #isConfirmed(): boolean {
    return this.#leader.nowMs < this.#confirmedUntilMs;
  }

  /** An operator says that this group is the shard. Returns false if that is not in doubt. */
  confirm(): boolean {
    if (this.#isAccepted && this.#reachesAll) return false;
    this.#confirmedUntilMs = this.#leader.nowMs + confirmationMs;
    this.#review();
    return true;
  }

  get #isNewCluster(): boolean {
    const { map, server, shard, state } = this.#leader;
    const isRecent = server.engine.keyspace.nowMs - (state.foundedMs ?? 0) < newMs;
    return (shard.awaitsCreation || shard.hasStartedEmpty || isRecent) && map.plan.version === 1;
  }

  tick(): void {
    const leader = this.#leader;
    const { gossip, nowMs, shard } = leader;
    const isFailing = gossip.others.some((id) => this.#hasAnswered.get(id) === false);
    this.#noteMove();
    this.#review();
    if (!isFailing || shard.kind !== 'joining' || nowMs < this.#seedDueMs) return;
    this.#seedDueMs = Number.POSITIVE_INFINITY;
    gossip.fetchMap(this.#seed, ['SHARDLINK', 'MAP', digestOf(leader.map), gossip.mapText], () => {
      const ended = (): void => {
        this.#seedDueMs = leader.nowMs + seedPeriodMs;
      };
      const { rejection } = this.#seed;
      this.#seed.close();
      // `cluster-join` may name a former machine, so the word of any recorded shard counts more.
      if (rejection === 'cluster' || !this.#isAlone) ended();
      else this.#rejoin(undefined, rejection, ended);
    });
  }

  get #isAlone(): boolean {
    return !this.#leader.gossip.others.some((id) => this.#hasAnswered.get(id));
  }

  /** If this is a copy, the other shards' recorded addresses are those of the original cluster. */
  #noteMove(): void {
    const { gossip, server, shard, state } = this.#leader;
    if (this.#hasNotedMove) return;
    this.#hasNotedMove = true;
    const addresses = [...listedAddresses(server.config), ...addressesOf(shard)];
    const hasLeftFirst = state.joinedAt?.every((address) => !addresses.includes(address));
    if (this.#isElsewhere(state.id, addresses) ?? hasLeftFirst)
      shard.change({ ...state, displaced: gossip.others, unmet: gossip.others });
  }

  /** Undefined for a shard without a member list. */
  #isElsewhere(id: ShardId, addresses: readonly string[]): boolean | undefined {
    const members = this.#leader.map.rosters[id]?.members;
    return members?.every(({ address }) => !addresses.includes(address));
  }

  /** See (4) and (5). */
  #review(): void {
    const { gossip, shard } = this.#leader;
    const { others } = gossip;
    const rejections = others.map((id) => this.#rejections.get(id));
    const hasAsked = others.length > 0 && others.every((id) => this.#hasAnswered.has(id));
    const { isOverdue } = this;
    if (shard.phase === 'removed') this.#isAccepted = true;
    else if (rejections.includes('members')) this.#isAccepted = this.#isVouchedFor = false;
    else if ((hasAsked || isOverdue) && !rejections.includes('unconfirmed'))
      this.#isAccepted ||= this.#reachesAll || this.#isVouchedFor || this.#isConfirmed;
    if (this.isStarting && !this.#isAccepted && !isOverdue) return;
    this.#record();
    if (!this.isStarting) return;
    this.isStarting = false;
    shard.routing.refresh();
    this.#leader.redirectClients();
  }

  /** Tells the followers and the next leader whether the group serves. */
  #record(): void {
    const { shard, state } = this.#leader;
    const [isSuperseded, runs] = [!this.#isAccepted || undefined, this.#runs];
    if (isSuperseded === state.isSuperseded) {
      if (runs.every((run) => state.runs?.includes(run))) return;
    } else if (isSuperseded) this.#leader.log('warning', notAccepted);
    else this.#leader.log('notice', 'The cluster has accepted this group. It serves its slots');
    shard.change({ ...state, isSuperseded, runs });
  }

  /** Called when a shard has answered, and its map has been merged. */
  heard(id: ShardId): void {
    this.#hasAnswered.set(id, true);
    this.#rejections.delete(id);
    this.refusal = '';
    this.#review();
    const { gossip, shard, state } = this.#leader;
    if (!this.#isAccepted) {
      gossip.linkTo(id).ask(['SHARDLINK', 'MAP', 'serving'], (reply) => {
        this.#isVouchedFor ||= reply.is !== 'error';
      });
    }
    if (!state.displaced?.includes(id)) return;
    const without = (ids?: readonly ShardId[]) => ids?.filter((other) => other !== id);
    shard.change({ ...state, displaced: without(state.displaced), unmet: without(state.unmet) });
  }

  /** Called when an exchange has failed. Calls `done` when the next may begin; see (3). */
  failed(id: ShardId, { rejection }: ShardLink, done: () => void): void {
    const leader = this.#leader;
    const { shard, state } = leader;
    if (rejection === 'cluster' && !state.displaced?.includes(id)) {
      leader.log('warning', `Another cluster has the addresses of shard ${id}. Its slots are down`);
      shard.change({ ...state, displaced: [...(state.displaced ?? []), id] });
    }
    this.#rejoin(id, rejection, (reason) => {
      this.#hasAnswered.set(id, false);
      this.#rejections.set(id, reason);
      this.#review();
      done();
    });
  }

  /** Finds out why this shard was rejected, if it was. */
  #rejoin(
    peer: ShardId | undefined,
    rejection: Rejection,
    done: (reason: Rejection) => void,
  ): void {
    const { shard, state } = this.#leader;
    if (rejection !== 'credentials' && (rejection !== 'cluster' || shard.phase === 'removed')) {
      done(rejection);
      return;
    }
    const link = new ShardLink(this.#leader, { peer, isGuest: true });
    this.#rejoins.add(link);
    link.ask(['SHARDLINK', 'REJOIN', state.cluster], (reply) => {
      const { cluster, key, map } = parseWelcome(reply, link) ?? {};
      link.close();
      this.#rejoins.delete(link);
      // The shard at `cluster-join` may have been removed, and have a retired key.
      const offered = peer === undefined ? undefined : key;
      if (map !== undefined && cluster === state.cluster) this.#rejoined(map, offered);
      if (map === undefined && rejection === 'credentials') this.#refused(problemOf(reply));
      done(rejection === 'credentials' ? link.rejection : rejection);
    });
  }

  #refused(why: string): void {
    if (this.refusal === '' || (this.#isConfirmed && why !== this.refusal))
      this.#leader.log('warning', why);
    this.refusal = why;
  }

  #rejoined(map: ShardMap, key: string | undefined): void {
    const { shard, state } = this.#leader;
    // It may be the other shard that has missed a key.
    const isNew = key !== undefined && !rotationOf(state).retired.includes(key);
    if (isNew) shard.change({ ...withMap(state, map), key });
    else if (map.plan.removed.includes(state.id)) shard.merge(map);
  }

  /** Returns why a peer may not speak for its shard; see (1). */
  refusalOf({ address: claim, id, listed }: Identity): string | undefined {
    const { map, state } = this.#leader;
    if (id === state.id || map.plan.removed.includes(id)) return undefined;
    const isElsewhere = this.#isElsewhere(id, listed.split(' '));
    if (isElsewhere === undefined && claim === 'moved') return unconfirmed;
    if (!isElsewhere) return undefined;
    const hasAnswered = this.#hasAnswered.get(id);
    if (hasAnswered) return otherMembers;
    const isExpected = claim === 'confirmed' || state.unmet?.includes(id);
    return hasAnswered === false && isExpected ? undefined : unconfirmed;
  }

  /** Called when a shard of another cluster expects one of its own at this group's address. */
  expected(cluster: string): void {
    const { shard, state } = this.#leader;
    if (!this.#isNewCluster || state.expectedBy === cluster) return;
    shard.change({ ...state, group: '', expectedBy: cluster });
    this.#leader.log(
      'warning',
      'This group is new, and has the address of a shard of an existing cluster, so it does not ' +
        'serve. Run SHARD REMOVE with FORCE in that cluster, and start this group with empty ' +
        'directories and cluster-join. To make it a new cluster instead, run SHARD RECOVER FORCE here.',
    );
  }

  close(): void {
    for (const link of [this.#seed, ...this.#rejoins]) link.close();
  }
}

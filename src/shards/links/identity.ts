/**
 * Checks that the other shards are who and where the map says, and that they still count this one;
 * see docs/decisions/raft-identity.md.
 *
 * (1) A shard whose members all have new addresses is accepted only once its recorded addresses
 *     have fallen silent. If they still answer after it has appeared, it is a copy.
 * (2) Shards that have lost each other meet at `cluster-join`.
 * (3) A shard whose key is refused sends REJOIN. It may have been removed or have missed a new key,
 *     or the other group may have lost its directories and founded a new cluster.
 * (4) The first leader after a start lets its clients wait until each other shard has answered or
 *     failed to. A new cluster waits for the shards of an earlier one to get in touch.
 * (5) A shard that is told that other members answer for it serves nothing until it is accepted.
 */

import type { Identity } from '../../raft/transport/messages.ts';
import { parseWelcome } from '../joining.ts';
import type { ShardId, ShardMap } from '../map/shard-map.ts';
import { withMap } from '../map/shard-state.ts';
import type { ShardLeader } from '../shard-leader.ts';
import { rotationOf } from './cluster-key.ts';
import { digestOf } from './gossip.ts';
import { otherMembers } from './handshake.ts';
import { problemOf, ShardLink } from './shard-link.ts';

/** The limits of (4): for a new cluster, and otherwise in election timeouts. */
const foundingMs = 1500;
const startTimeoutsMax = 2.5;
const seedPeriodMs = 1000;
const claimantsMax = 1024;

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
  readonly #hasAnswered = new Map<ShardId, boolean>();
  /** Since when a shard has been refused at other addresses; see (1). */
  readonly #claimants = new Map<string, number>();
  /** The shards whose latest answer was that other members serve this one; see (5). */
  readonly #objectors = new Set<ShardId>();
  #seedDueMs = 0;
  #hasAskedSeed = false;

  constructor(leader: ShardLeader) {
    const { gossip, raft, shard } = leader;
    this.#leader = leader;
    this.#sinceMs = leader.nowMs;
    this.#seed = new ShardLink(leader, { peer: undefined });
    const isFirst = raft.leaderRole.elections.count <= 1 && shard.phase === 'serving';
    this.isStarting = isFirst && (gossip.others.length > 0 || this.#isNewCluster);
  }

  get #isNewCluster(): boolean {
    return this.#leader.shard.hasStartedEmpty && this.#leader.map.plan.version === 1;
  }

  tick(): void {
    const leader = this.#leader;
    const { gossip, nowMs, shard } = leader;
    const isFailing = gossip.others.some((id) => this.#hasAnswered.get(id) === false);
    this.#endStart();
    if (gossip.others.length === 0) this.#setSuperseded(false);
    if (!isFailing || shard.kind !== 'joining' || nowMs < this.#seedDueMs) return;
    this.#seedDueMs = Number.POSITIVE_INFINITY;
    gossip.fetchMap(this.#seed, ['SHARDLINK', 'MAP', digestOf(leader.map), gossip.mapText], () => {
      const ended = (isSuperseded: boolean): void => {
        if (isSuperseded) this.#setSuperseded(true);
        this.#hasAskedSeed = true;
        this.#seedDueMs = leader.nowMs + seedPeriodMs;
      };
      const { rejection } = this.#seed;
      this.#seed.close();
      // `cluster-join` may name a former machine, so the word of any recorded shard counts more.
      if (rejection === 'cluster' || !this.#isAlone) ended(false);
      else this.#rejoin(undefined, rejection, ended);
    });
  }

  get #isAlone(): boolean {
    return !this.#leader.gossip.others.some((id) => this.#hasAnswered.get(id));
  }

  #endStart(): void {
    if (!this.isStarting) return;
    const { gossip, nowMs, server, shard } = this.#leader;
    const { others } = gossip;
    const awaitsSeed = shard.kind === 'joining' && this.#isAlone && !this.#hasAskedSeed;
    const hasAsked = others.length > 0 && others.every((id) => this.#hasAnswered.has(id));
    const answerMs = startTimeoutsMax * server.config.integer('raft-election-timeout');
    const isOverdue = nowMs - this.#sinceMs >= (others.length > 0 ? answerMs : foundingMs);
    if ((!hasAsked || awaitsSeed) && !isOverdue) return;
    this.isStarting = false;
    this.#leader.shard.routing.refresh();
    this.#leader.redirectClients();
  }

  /** Called when a shard has answered, and its map has been merged. */
  heard(id: ShardId): void {
    const { gossip, shard } = this.#leader;
    this.#hasAnswered.set(id, true);
    this.#objectors.delete(id);
    this.#setSuperseded(gossip.others.some((other) => this.#objectors.has(other)));
    this.refusal = '';
    this.#endStart();
    const { state } = this.#leader;
    if (!state.hasMoved && !state.displaced?.includes(id)) return;
    const displaced = state.displaced?.filter((other) => other !== id);
    shard.change({ ...state, hasMoved: undefined, displaced });
  }

  /** Called when an exchange has failed. Calls `done` when the next may begin; see (3). */
  failed(id: ShardId, { rejection }: ShardLink, done: () => void): void {
    const leader = this.#leader;
    const { shard, state } = leader;
    if (rejection === 'cluster' && !state.displaced?.includes(id)) {
      leader.log('warning', `Another cluster has the addresses of shard ${id}. Its slots are down`);
      shard.change({ ...state, displaced: [...(state.displaced ?? []), id] });
    }
    this.#rejoin(id, rejection, (isSuperseded) => {
      this.#hasAnswered.set(id, false);
      this.#objectors.delete(id);
      if (isSuperseded) {
        this.#objectors.add(id);
        this.#setSuperseded(true);
      }
      done();
    });
  }

  /** Finds out why this shard was rejected, if it was. */
  #rejoin(
    peer: ShardId | undefined,
    rejection: ShardLink['rejection'],
    done: (isSuperseded: boolean) => void,
  ): void {
    const { shard, state } = this.#leader;
    if (rejection !== 'credentials' && (rejection !== 'cluster' || shard.phase === 'removed')) {
      done(rejection === 'members');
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
      done(rejection === 'credentials' && link.rejection === 'members');
    });
  }

  /** See (5). */
  #setSuperseded(isSuperseded: boolean): void {
    const { shard, state } = this.#leader;
    if (isSuperseded === (state.isSuperseded === true)) return;
    if (isSuperseded) this.#leader.log('warning', `This group does not serve: ${otherMembers}`);
    else this.#leader.log('notice', 'The cluster has accepted this group. It serves its slots');
    shard.change({ ...state, isSuperseded: isSuperseded || undefined });
  }

  #refused(why: string): void {
    if (this.refusal === '') this.#leader.log('warning', why);
    this.refusal = why;
  }

  #rejoined(map: ShardMap, key: string | undefined): void {
    const { shard, state } = this.#leader;
    // It may be the other shard that has missed a key.
    const isNew = key !== undefined && !rotationOf(state).retired.includes(key);
    if (isNew) shard.change({ ...withMap(state, map), key });
    else if (map.plan.removed.includes(state.id)) shard.merge(map);
  }

  /** Returns why a peer with these addresses may not speak for its shard; see (1). */
  refusalOf({ id, listed, runId }: Identity): string | undefined {
    const { gossip, map, server, state } = this.#leader;
    const addresses = listed.split(' ');
    const isElsewhere = map.rosters[id]?.members.every(
      ({ address }) => !addresses.includes(address),
    );
    // Earlier releases do not state their addresses.
    if (listed === '' || isElsewhere !== true || id === state.id) return undefined;
    const name = `${runId} ${addresses.sort()}`;
    // A shard that has not been asked yet counts as heard now, which must not be after the claim.
    const heardMs = gossip.heardMsOf(id);
    const { nowMs } = this.#leader;
    const sinceMs = this.#claimants.get(name) ?? nowMs;
    if (this.#claimants.size >= claimantsMax) this.#claimants.clear();
    this.#claimants.set(name, sinceMs);
    const isSilent = nowMs - heardMs > server.config.integer('raft-wait-timeout');
    const hasAnswered = this.#hasAnswered.get(id);
    if (heardMs > sinceMs || hasAnswered) return otherMembers;
    return isSilent && hasAnswered === false ? undefined : 'it is checking the former addresses';
  }

  /** Called when a shard of another cluster expects one of its own at this group's address. */
  expected(cluster: string): void {
    const { shard, state } = this.#leader;
    if (!this.#isNewCluster || state.expectedBy === cluster) return;
    shard.change({ ...state, group: '', expectedBy: cluster });
    this.#leader.log(
      'warning',
      'This group has founded a new cluster at the address of a shard of another one, so it does not ' +
        'serve. Run SHARD REMOVE with FORCE in that cluster, and start this group with empty ' +
        'directories and cluster-join. To keep the new cluster instead, run SHARD RECOVER FORCE here.',
    );
  }

  close(): void {
    for (const link of [this.#seed, ...this.#rejoins]) link.close();
  }
}

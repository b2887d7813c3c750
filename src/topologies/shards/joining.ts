/**
 * Gets a new shard the cluster's key and map from the server that `cluster-join` names. The shard
 * then announces its member list, and the controller adds it to the plan.
 */

import type { Reply } from '../../common/resp/reply.ts';
import { parseMemberAddress } from '../../database/engine/config/directives/raft.ts';
import { codeOf, problemOf, ShardLink, textOf } from './links/shard-link.ts';
import { parseMap, shardsMax } from './map/shard-map.ts';
import type { ShardLeader } from './shard-leader.ts';

const periodMs = 500;
const replyMsMax = 10_000;
export const stillStarting = 'it is still starting';

export class Joining {
  /** Why the latest attempt failed. */
  problem = '';
  readonly #leader: ShardLeader;
  readonly #link: ShardLink;
  #dueMs = 0;

  constructor(leader: ShardLeader) {
    this.#leader = leader;
    this.#link = new ShardLink(leader, { peer: undefined, isGuest: true, replyMsMax });
  }

  tick(): void {
    if (this.#leader.nowMs < this.#dueMs) return;
    if (this.#leader.shard.kind !== 'joining') {
      this.#failed('the leader has no cluster-join directive');
      return;
    }
    this.#dueMs = Number.POSITIVE_INFINITY;
    this.#link.ask(['SHARDLINK', 'JOIN'], (reply) => {
      this.#answered(reply);
      this.close();
    });
  }

  #answered(reply: Reply): void {
    const { shard, state } = this.#leader;
    const joinedAt = shard.raft.log.membership.members.map(({ address }) => address);
    const { cluster = '', key, map } = parseWelcome(reply, this.#link) ?? {};
    if (codeOf(reply) === 'REMOVED') {
      this.#link.hints = problemOf(reply)
        .split(' ')
        .filter((word) => parseMemberAddress(word));
      this.#failed('cluster-join names a removed shard. Trying its last known controller');
    } else if (key === undefined || map === undefined) this.#failed(problemOf(reply));
    // With a map that lists no member, this shard could never announce itself.
    else if (Object.keys(map.rosters).length === 0) this.#failed(stillStarting);
    else if (map.plan.shards.length >= shardsMax) this.#failed(`it has ${shardsMax} shards`);
    else shard.change({ ...state, cluster, key, map, joinedAt });
  }

  #failed(problem: string): void {
    const level = problem === stillStarting ? 'notice' : 'warning';
    if (problem !== this.problem) this.#leader.log(level, `Can't join the cluster: ${problem}`);
    this.problem = problem;
    this.#dueMs = this.#leader.nowMs + periodMs;
  }

  close(): void {
    this.#link.close();
  }
}

/** Parses the reply to JOIN or REJOIN. A removed shard gets no key. */
export function parseWelcome(reply: Reply, { handshake }: ShardLink) {
  const [, cluster, sealed, text] =
    /^([0-9a-f]{40}) ([0-9a-f]{64})? (.*)$/s.exec(textOf(reply)) ?? [];
  const map = parseMap(text ?? '');
  return map && { cluster, key: sealed && handshake?.seal(sealed), map };
}

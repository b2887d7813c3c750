/**
 * Replaces the key with which shards authenticate: after a shard's removal, and whenever a group
 * has replaced its own key.
 *
 *   a shard logs a new key ──▶ each shard that has it offers it to all others, and accepts both
 *                          ──▶ all have committed it: the former keys are retired
 *                          ──▶ all have retired them: RAFT REKEY replies
 *
 * (1) Of two new keys, the later generation wins, and then the greater key.
 * (2) A retired key only lets a removed shard read the map. Any other shard that has missed a
 *     replacement proves a password, like a new one.
 * (3) A removed shard passes on messages while its clients leave. A new version of the settings
 *     makes it refuse them before its key ends.
 * (4) A former key is void only when every shard has retired it.
 */

import type { Reply } from '../../../common/resp/reply.ts';
import { newKey } from '../../raft/membership/group-key.ts';
import { RecentMap } from '../../raft/membership/recent-map.ts';
import type { ShardId } from '../map/shard-map.ts';
import type { KeyRotation, ShardState } from '../map/shard-state.ts';
import type { ShardLeader } from '../shard-leader.ts';
import { digestOf } from './gossip.ts';
import { ShardLink } from './shard-link.ts';

const keysMax = 16;
const retryMs = 500;
/** The time for a removed shard to learn of the settings; see (3). */
const noticeMs = 3000;
const none: KeyRotation = { next: [], generation: 0, retired: [], groupKey: '', removed: '' };

export function rotationOf(state: ShardState): KeyRotation {
  return state.rotation ?? none;
}

export class ClusterKey {
  readonly #leader: ShardLeader;
  /** The newest key that each shard is known to have. */
  readonly #known = new RecentMap<ShardId, string>();
  /** The key that each shard is known to have as its only one; see (4). */
  readonly #settled = new RecentMap<ShardId, string>();
  readonly #offers = new Map<ShardId, ShardLink>();
  #removal: { readonly id: ShardId; dueMs: number; isAnnounced: boolean } | undefined;

  constructor(leader: ShardLeader) {
    this.#leader = leader;
  }

  tick(): void {
    const { raft, shard, state } = this.#leader;
    const groupKey = raft.state.keyGeneration ?? '';
    const { isRetiring, next } = rotationOf(state);
    if (groupKey > rotationOf(state).groupKey) this.#replace({ groupKey });
    else if (next.length > 0) {
      if (shard.committed?.rotation?.next[0] !== next[0]) return;
      const isKnownToAll = [...this.#settled.values()].includes(next[0]);
      if (isKnownToAll || this.#spread(next[0], this.#known)) this.#retire();
    } else if (isRetiring && this.#spread(state.key, this.#settled)) {
      shard.change({ ...state, rotation: { ...rotationOf(state), isRetiring: false } });
      this.#leader.log('notice', "All shards have the cluster's new key. The former key is void");
    } else this.#followRemovals();
  }

  /** Offers the key to each shard for which `keys` has another. Returns true if there is none. */
  #spread(key: string, keys: ReadonlyMap<ShardId, string>): boolean {
    const { gossip, state } = this.#leader;
    const lacking = gossip.others.filter((id) => keys.get(id) !== key);
    const { generation } = rotationOf(state);
    for (const id of lacking) if (!this.#offers.has(id)) this.#offer(id, generation, key);
    return lacking.length === 0;
  }

  /** See (3). */
  #followRemovals(): void {
    const { map, nowMs, server, settings, state } = this.#leader;
    const id = map.plan.removed.at(-1) ?? '';
    if (id === rotationOf(state).removed || !settings.isController || settings.lags) return;
    if (this.#removal?.id !== id) {
      const dueMs = nowMs + server.config.integer('cluster-node-timeout');
      this.#removal = { id, dueMs, isAnnounced: false };
    }
    if (nowMs < this.#removal.dueMs) return;
    if (this.#removal.isAnnounced) this.#replace({ removed: id });
    else settings.count();
    Object.assign(this.#removal, { dueMs: nowMs + noticeMs, isAnnounced: true });
  }

  /** A new shard does not know the generation of its key, so generations follow the clock. */
  #replace(cause: Partial<KeyRotation>): void {
    const { raft, server, state } = this.#leader;
    const generation = Math.max(rotationOf(state).generation + 1, server.engine.keyspace.nowMs);
    this.#add(newKey(raft), { ...cause, generation });
  }

  #add(key: string, change: Partial<KeyRotation>): void {
    const { shard, state } = this.#leader;
    const next = [key, ...rotationOf(state).next].slice(0, keysMax);
    shard.change({ ...state, rotation: { ...rotationOf(state), ...change, next } });
  }

  /** A connection can seal only one key, and only after its handshake. */
  #offer(peer: ShardId, generation: number, key: string): void {
    const leader = this.#leader;
    const link = new ShardLink(leader, { peer });
    const ended = (reply: Reply): void => {
      if (reply.is === 'simple') this.#known.set(peer, key);
      if (reply.is === 'simple' && reply.text === 'ONLY') this.#settled.set(peer, key);
      link.close();
      leader.after(retryMs, () => this.#offers.delete(peer));
    };
    this.#offers.set(peer, link);
    link.ask(['SHARDLINK', 'MAP', digestOf(leader.map)], (reply) => {
      if (reply.is === 'error' || link.handshake === undefined) ended(reply);
      else link.ask(['SHARDLINK', 'KEY', generation, link.handshake.seal(key)], ended);
    });
  }

  /** SHARDLINK KEY. Returns true if the key is this shard's newest now; see (1). */
  take(generation: number, key: string): boolean {
    const { state } = this.#leader;
    const own = rotationOf(state);
    const newest = own.next[0] ?? state.key;
    const isLater = generation > own.generation || (generation === own.generation && key > newest);
    if (isLater && key !== newest) this.#add(key, { generation });
    return isLater || key === newest;
  }

  #retire(): void {
    const { logins, shard, state } = this.#leader;
    const [key, ...others] = rotationOf(state).next;
    const retired = [state.key, ...others, ...rotationOf(state).retired].slice(0, keysMax);
    const rotation = { ...rotationOf(state), next: [], retired, isRetiring: true };
    shard.change({ ...state, key, rotation });
    logins.closeAll([key]);
  }

  close(): void {
    for (const link of this.#offers.values()) link.close();
  }
}

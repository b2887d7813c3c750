/**
 * Keeps this shard's map current. A shard sends its map to all others when it has changed a part
 * that it writes. Besides, it regularly sends each of them a digest, and gets their map if that
 * differs. This repairs lost messages and shows which shards are down.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { sha1Hex } from '../../../common/base/sha1.ts';
import type { Words } from '../../../common/link/link.ts';
import { parseMap, type ShardId, type ShardMap } from '../map/shard-map.ts';
import type { ShardLeader } from '../shard-leader.ts';
import { problemOf, ShardLink, textOf } from './shard-link.ts';

const periodMsMin = 1000;
/** In a large cluster, a shard sends one digest in this time, whatever the number of shards. */
const spacingMs = 100;
const firstShardRetryMs = 200;

interface Peer {
  readonly id: ShardId;
  readonly link: ShardLink;
  dueMs: number;
  heardMs: number;
  isAsked: boolean;
  /** True if the peer has not acknowledged this shard's latest change. */
  lacksNews: boolean;
}

const digests = new WeakMap<ShardMap, string>();

export function digestOf(map: ShardMap): string {
  if (!digests.has(map)) {
    const bytes = latin1Bytes(JSON.stringify(map));
    digests.set(map, sha1Hex(bytes, 0, bytes.length).slice(0, 16));
  }
  return digests.get(map) as string;
}

export class Gossip {
  readonly #leader: ShardLeader;
  readonly #peers = new Map<ShardId, Peer>();

  constructor(leader: ShardLeader) {
    this.#leader = leader;
  }

  /** The other shards, including those that have not been admitted yet. */
  get others(): ShardId[] {
    const { map, state } = this.#leader;
    const all = new Set([...map.plan.shards, ...Object.keys(map.rosters)]);
    return [...all].filter((id) => id !== state.id);
  }

  /** The map that requests may carry. */
  get mapText(): string {
    return JSON.stringify(this.#leader.shard.committed?.map);
  }

  /** Returns the link for short requests to a shard. */
  linkTo(id: ShardId): ShardLink {
    return this.#peerOf(id).link;
  }

  /** Sends a request whose reply is the peer's map, merges that, and reports any problem. */
  fetchMap(
    link: ShardLink,
    words: Words,
    done: (problem: string | undefined, map?: ShardMap) => void,
  ): void {
    link.ask(words, (reply) => {
      const map = parseMap(textOf(reply));
      if (map !== undefined) this.#leader.shard.merge(map);
      const isUnchanged = reply.is === 'simple' && words[1] === 'MAP';
      done(map !== undefined || isUnchanged ? undefined : problemOf(reply), map);
    });
  }

  #peerOf(id: ShardId): Peer {
    const { nowMs, state } = this.#leader;
    let peer = this.#peers.get(id);
    if (peer === undefined) {
      const link = new ShardLink(this.#leader, { peer: id });
      const heardMs = state.unreachable.includes(id) ? Number.NEGATIVE_INFINITY : nowMs;
      peer = { id, link, dueMs: 0, heardMs, isAsked: false, lacksNews: false };
      this.#peers.set(id, peer);
    }
    return peer;
  }

  /** Called when a change that this shard has made to the map is committed. */
  announce(): void {
    for (const id of this.others) {
      const peer = this.#peerOf(id);
      peer.lacksNews = true;
      peer.dueMs = 0;
      this.#exchangeIfDue(peer);
    }
  }

  tick(): void {
    const { nowMs, shard } = this.#leader;
    const { others } = this;
    for (const [id, { link }] of this.#peers) {
      if (others.includes(id)) continue;
      link.close();
      this.#peers.delete(id);
    }
    const silenceMsMax = shard.server.config.integer('cluster-node-timeout') + this.#periodMs;
    const unreachable = others.filter((id) => {
      const peer = this.#peerOf(id);
      peer.link.followLeader();
      this.#exchangeIfDue(peer);
      return nowMs - peer.heardMs > silenceMsMax;
    });
    const { state } = this.#leader;
    if (unreachable.join() !== state.unreachable.join()) shard.change({ ...state, unreachable });
  }

  get #periodMs(): number {
    return Math.max(periodMsMin, spacingMs * this.#peers.size);
  }

  #exchangeIfDue(peer: Peer): void {
    const { nowMs, shard } = this.#leader;
    if (peer.isAsked || nowMs < peer.dueMs) return;
    const { lacksNews } = peer;
    const digest = digestOf(shard.committed?.map as ShardMap);
    const words = ['SHARDLINK', 'MAP', digest, ...(lacksNews ? [this.mapText] : [])];
    // After an announcement, the peers' turns are spread over the period again.
    const share = lacksNews ? (1 + (shard.server.platform.random.next32() % 100)) / 100 : 1;
    Object.assign(peer, { isAsked: true, lacksNews: false, dueMs: nowMs + share * this.#periodMs });
    this.fetchMap(peer.link, words, (problem, map) => {
      const { identity } = this.#leader;
      if (problem !== undefined) {
        peer.lacksNews ||= lacksNews;
        // A first shard that has restarted empty waits only briefly to be told so.
        if (this.#leader.state.cluster.startsWith(peer.id)) peer.dueMs = nowMs + firstShardRetryMs;
        identity.failed(peer.id, peer.link, () => {
          peer.isAsked = false;
        });
        return;
      }
      Object.assign(peer, { isAsked: false, heardMs: this.#leader.nowMs });
      identity.heard(peer.id);
      // A peer that does not know where this shard is would never get its map.
      const versionIn = ({ rosters }: ShardMap) => rosters[this.#leader.state.id]?.version ?? -1;
      if (map !== undefined && versionIn(map) < versionIn(this.#leader.map)) peer.lacksNews = true;
    });
  }

  close(): void {
    for (const { link } of this.#peers.values()) link.close();
  }
}

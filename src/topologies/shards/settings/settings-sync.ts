/**
 * Keeps this shard's settings (settings-copy.ts) at the latest version. The map says which version
 * that is. A shard that *lags* behind it fetches the settings from any shard that has later ones.
 *
 * (1) Only the controller counts a new version, and only while it does not lag, so each version
 *     builds on the one before. A shard never goes back to an earlier version.
 * (2) Settings travel only in replies, which pass the commit barrier.
 * (3) The latest version may be lost with a shard. A controller that lags therefore asks all
 *     shards, and then makes the latest that exists the next version. Each of them has merged its
 *     map before answering, and so neither makes a change nor takes one from a removed shard later.
 */

import { assert } from '../../../common/base/assert.ts';
import type { Reply } from '../../../common/resp/reply.ts';
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { RecentMap } from '../../raft/membership/recent-map.ts';
import { codeOf, problemOf, textOf } from '../links/shard-link.ts';
import { parseMap, type ShardId, type ShardMap } from '../map/shard-map.ts';
import type { ShardLeader } from '../shard-leader.ts';
import { adoptSettings, settingsText } from './settings-copy.ts';

const periodMs = 250;

/** The reply to SHARDLINK SETTINGS and CHANGE, without its map. */
interface Parts {
  /** The version that the shard has. */
  readonly version: number;
  readonly text: string;
}

export class SettingsSync {
  readonly #leader: ShardLeader;
  readonly #asked = new Set<ShardId>();
  /** For each shard, the latest version according to the map that it has answered; see (3). */
  readonly #heard = new RecentMap<ShardId, number>();
  #failure = '';
  #dueMs = 0;
  #turn = 0;

  constructor(leader: ShardLeader) {
    this.#leader = leader;
  }

  get lags(): boolean {
    const { map, state } = this.#leader;
    return state.settings < map.settings;
  }

  get isController(): boolean {
    const { map, state } = this.#leader;
    return map.plan.controller === state.id;
  }

  /** Why the shard keeps lagging, or empty. */
  get problem(): string {
    return this.lags ? this.#failure : '';
  }

  /** Makes the settings that the controller has at the end of this turn the next version. */
  count(): void {
    const { map, shard, state } = this.#leader;
    assert(this.isController, 'shard: only the controller counts a version of the settings');
    const settings = map.settings + 1;
    shard.change({ ...state, settings, map: { ...map, settings } });
  }

  tick(): void {
    const { gossip, map, nowMs, state } = this.#leader;
    if (!this.lags) return;
    const unheard = gossip.others.filter((id) => this.#heard.get(id) !== map.settings);
    if (this.isController && unheard.length === 0) this.count();
    else if (nowMs >= this.#dueMs) {
      const reachable = gossip.others.filter((id) => !state.unreachable.includes(id));
      const sources = [map.plan.controller, ...reachable];
      this.#dueMs = nowMs + periodMs;
      for (const id of this.isController ? unheard : [sources[this.#turn++ % sources.length]]) {
        this.fetch(id);
      }
    }
  }

  fetch(id: ShardId): void {
    if (this.#asked.has(id)) return;
    this.#asked.add(id);
    this.exchange(id, () => this.#asked.delete(id));
  }

  /**
   * Tells a shard of the latest version, and takes its settings if they are later. `done`
   * gets its version, or undefined if it is unreachable.
   */
  exchange(id: ShardId, done: (version: number | undefined) => void): void {
    const { gossip, shard, state } = this.#leader;
    const sent = shard.committed?.map as ShardMap;
    const words = ['SHARDLINK', 'SETTINGS', `${state.settings}`, gossip.mapText];
    gossip.linkTo(id).ask(words, (reply) => {
      const parts = this.partsOf(id, reply);
      if (typeof parts !== 'string' && this.#take(parts) && sent.plan.controller === state.id) {
        this.#heard.set(id, sent.settings);
      }
      if (typeof parts !== 'string') done(parts.version);
      else done(codeOf(reply) === 'BUSY' ? 0 : undefined);
    });
  }

  /** Returns false if the settings are needed but could not be taken. */
  #take({ text, version }: Parts): boolean {
    const { shard, state } = this.#leader;
    if (version <= state.settings) return true;
    if (shard.server.engine.gates.busy !== undefined) return false;
    const error = adoptSettings(shard, text);
    const failure = error === undefined ? '' : `can't take the cluster's settings: ${error}`;
    if (failure !== '' && failure !== this.#failure) {
      this.#leader.log('warning', `This shard ${failure}`);
    }
    this.#failure = failure;
    if (error === undefined) shard.change({ ...state, settings: version });
    return error === undefined;
  }

  /** Merges the map of a reply and returns the rest, or a description of the failure. */
  partsOf(id: ShardId, reply: Reply): Parts | string {
    const [mapText, number, text] = reply.is === 'array' ? reply.items.map(textOf) : [];
    const map = parseMap(mapText ?? '');
    const version = Number(number);
    if (map === undefined || text === undefined) return problemOf(reply);
    if (!Number.isSafeInteger(version) || version > map.settings) return problemOf(reply);
    if (this.#leader.map.plan.removed.includes(id)) return 'the shard was removed';
    this.#leader.shard.merge(map);
    return { version, text };
  }

  /** SHARDLINK SETTINGS. `version` is the one that the peer has. */
  answer(reply: ReplyWriter, peer: ShardId, version: number): void {
    const leader = this.#leader;
    const { map, shard, state } = leader;
    const isInCluster = !map.plan.removed.includes(peer);
    replyParts(reply, leader, isInCluster && version < state.settings ? settingsText(shard) : '');
    if (isInCluster && version > state.settings) leader.after(0, () => this.fetch(peer));
  }
}

export function replyParts(reply: ReplyWriter, { map, state }: ShardLeader, text: string): void {
  reply.array(3);
  for (const part of [JSON.stringify(map), `${state.settings}`, text]) reply.bulkText(part);
}

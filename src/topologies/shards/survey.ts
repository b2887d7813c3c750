/**
 * Collects the maps of all other shards, after a shard has lost part of its log or all of it. Each
 * shard first gives up its imports from that shard, so that none of its slots is taken afterwards.
 */
import type { ShardId } from './map/shard-map.ts';
import type { ShardLeader } from './shard-leader.ts';

export class Survey {
  /** Whom the survey is waiting for. */
  problem = '';
  readonly sinceMs: number;
  readonly #leader: ShardLeader;
  readonly #subject: ShardId;
  readonly #lost: readonly ShardId[];
  readonly #progress = new Map<ShardId, 'asked' | 'heard'>();

  /** The `lost` shards are not asked. */
  constructor(leader: ShardLeader, subject: ShardId, lost = [subject]) {
    this.#lost = lost;
    this.sinceMs = leader.nowMs;
    this.#leader = leader;
    this.#subject = subject;
    leader.imports.drop(({ source }) => source === subject);
  }

  get hasAnswer(): boolean {
    return [...this.#progress.values()].includes('heard');
  }

  /** Returns true once all have answered, including shards that only their answers revealed. */
  advance(): boolean {
    const { gossip } = this.#leader;
    const progress = this.#progress;
    const awaited = gossip.others.filter((id) => {
      return !this.#lost.includes(id) && progress.get(id) !== 'heard';
    });
    for (const id of awaited.filter((one) => !progress.has(one))) {
      progress.set(id, 'asked');
      gossip.fetchMap(gossip.linkTo(id), ['SHARDLINK', 'SURVEY', this.#subject], (problem) => {
        if (problem === undefined) progress.set(id, 'heard');
        else progress.delete(id);
      });
    }
    this.problem = `waiting to hear from ${awaited.join(', ') || 'any forgotten shard'}`;
    return awaited.length === 0;
  }
}

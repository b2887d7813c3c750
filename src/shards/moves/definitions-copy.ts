/**
 * Gives the target of one move this shard's search definitions before the slots are frozen. The
 * source may be the last shard that has them. No other shard is involved, so none can delay a move.
 */

import type { Primary } from '../../engine/shards.ts';
import { auxiliaryKind } from '../../keyspace/auxiliary.ts';
import { searchDefinitions } from '../../types/search/descriptor.ts';
import type { ShardId } from '../map/shard-map.ts';
import type { ShardLeader } from '../shard-leader.ts';

/** The auxiliary states of indexes and dictionaries. Without them, search need not be loaded. */
const kinds = ['ft_index0', 'scdtype00'];

export class DefinitionsCopy {
  readonly #leader: ShardLeader;
  readonly #target: ShardId;
  /** The stamp of the definitions that the target is known to have. At first, none. */
  #copied = '0,0,0';
  #isCopying = false;

  constructor(leader: ShardLeader, target: ShardId) {
    this.#leader = leader;
    this.#target = target;
  }

  /** Returns true if the target has the definitions. Otherwise copies them, and calls `done`. */
  isCurrent(done: (problem: string | undefined) => void): boolean {
    const { shard, state } = this.#leader;
    const { engine } = shard.server;
    const { keyspace } = engine;
    if (!kinds.some((name) => keyspace.auxiliary.has(auxiliaryKind(name)!))) return true;
    if (this.#isCopying) return false;
    const { stampOf, synchronizerOf } = searchDefinitions();
    const stamp = stampOf(keyspace).join();
    if (stamp === this.#copied) return true;
    const both = [state.id, this.#target].map((id) => this.#primaryOf(id));
    this.#isCopying = true;
    synchronizerOf(engine).runAmong(both, false, (outcome) => {
      const problem = typeof outcome === 'string' ? outcome : undefined;
      this.#isCopying = false;
      if (problem === undefined) this.#copied = stamp;
      done(problem && `the search definitions were not copied: ${problem}`);
    });
    return false;
  }

  /** With `ownsSlots`, a failure of the shard fails the synchronization. */
  #primaryOf(id: ShardId): Primary {
    return {
      id,
      address: id,
      ownsSlots: true,
      send: ({ database, ...message }, answered) => {
        const request = { database, user: undefined };
        this.#leader.queries.send(id, { ...message, request }, false, answered);
      },
    };
  }
}

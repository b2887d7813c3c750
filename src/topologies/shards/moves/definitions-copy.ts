/**
 * Gives the target of one move this shard's search definitions before the slots are frozen. The
 * source may be the last shard that has them. No other shard is involved, so none can delay a move.
 */

import type { Primary } from '../../../database/engine/shards.ts';
import { searchDefinitions } from '../../../database/types/search/descriptor.ts';
import { auxiliaryKind } from '../../../storage/keyspace/auxiliary.ts';
import type { ShardId } from '../map/shard-map.ts';
import type { ShardLeader } from '../shard-leader.ts';

/** The auxiliary states of indexes and dictionaries. Without them, search need not be loaded. */
const kinds = ['ft_index0', 'scdtype00'];

export class DefinitionsCopy {
  /** The stamp of the definitions that the target is known to have. At first, none. */
  #copied = '0,0,0';
  #isCopying = false;

  /** Returns true if the target has the definitions. Otherwise copies them, and calls `done`. */
  isCurrent(leader: ShardLeader, target: ShardId, done: (problem?: string) => void): boolean {
    const { shard, state } = leader;
    const { engine } = shard.server;
    const { keyspace } = engine;
    if (!kinds.some((name) => keyspace.auxiliary.has(auxiliaryKind(name)!))) return true;
    if (this.#isCopying) return false;
    const { stampOf, synchronizerOf } = searchDefinitions();
    const stamp = stampOf(keyspace).join();
    if (stamp === this.#copied) return true;
    const both = [state.id, target].map((id) => primaryOf(leader, id));
    this.#isCopying = true;
    synchronizerOf(engine).runAmong(both, false, (outcome) => {
      const problem = typeof outcome === 'string' ? outcome : undefined;
      this.#isCopying = false;
      if (problem === undefined) this.#copied = stamp;
      done(problem && `the search definitions were not copied: ${problem}`);
    });
    return false;
  }
}

/** With `ownsSlots`, a failure of the shard fails the synchronization. */
function primaryOf(leader: ShardLeader, id: ShardId): Primary {
  return {
    id,
    address: id,
    ownsSlots: true,
    send: ({ database, ...message }, answered) => {
      const request = { database, user: undefined };
      leader.queries.send(id, { ...message, request }, false, answered);
    },
  };
}

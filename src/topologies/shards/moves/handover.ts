/**
 * The handover of slots from one shard to another, as two state machines. They take the shard's
 * state and an event, and return what to do. They know no keys, connections or time.
 * `test/model/shards.pml` is a model of these rules.
 *
 *   source:  asking ──▶ copying ──▶ catching-up ──▶ frozen ──▶ taking ──▶ ended
 *            resolving ──▶ ended      if slots are frozen and no handover is under way
 *   target:  importing ──▶ ended
 *
 * (1) TAKE is sent only once `frozen` is committed. Every later leader then knows that the slots
 *     may be gone, and all that was copied is committed.
 * (2) Frozen slots are served again only after the target's leader has given up the import and said
 *     that it has not taken them. No timeout can replace that answer.
 * (3) The target's side exists only in its leader's memory. Once it has ended, nothing can make the
 *     shard take its slots, so an abort needs no entry.
 * (4) The target takes the slots only if it has run every piece.
 */

import { assert } from '../../../common/base/assert.ts';
import type { SlotRanges } from '../../cluster/slot-migration/slot-ranges.ts';
import { isInRanges } from '../../cluster/slot-migration/slot-ranges.ts';
import type { ShardId, ShardMap } from '../map/shard-map.ts';
import { givesAll, withTaken } from '../map/shard-map.ts';
import type { Frozen, ShardState } from '../map/shard-state.ts';
import { isRemoved } from '../map/shard-state.ts';

export type SourceEvent =
  | { readonly is: 'accepted'; readonly hasKeys: boolean }
  /** `caughtUp`: the last changes are queued. `answered`: the target's map has been merged. */
  | { readonly is: 'copied' | 'caughtUp' | 'freezeCommitted' | 'answered' }
  | { readonly is: 'failed'; readonly problem: string };

export type SourceEffect =
  | { readonly do: 'copy' | 'take' }
  | { readonly do: 'freeze' | 'thaw'; readonly state: ShardState }
  | { readonly do: 'end'; readonly problem: string | undefined };

type SourcePhase =
  'asking' | 'copying' | 'catching-up' | 'frozen' | 'taking' | 'resolving' | 'ended';

export class HandoverSource {
  readonly #slots: Frozen;
  #phase: SourcePhase;

  constructor(slots: Frozen, phase: 'asking' | 'resolving') {
    this.#slots = slots;
    this.#phase = phase;
  }

  get phase(): SourcePhase {
    return this.#phase;
  }

  step(state: ShardState, event: SourceEvent): SourceEffect | undefined {
    if (this.#phase === 'ended') return undefined;
    switch (event.is) {
      case 'accepted':
        this.#advance('asking', event.hasKeys ? 'copying' : 'catching-up');
        return { do: 'copy' };
      case 'copied':
        this.#advance('copying', 'catching-up');
        return undefined;
      case 'caughtUp':
        if (!givesAll((state.map as ShardMap).claims, this.#slots.ranges, state.id)) {
          return this.#end('the slots have another owner');
        }
        assert(state.frozen === undefined, 'handover: one batch is frozen at a time');
        this.#advance('catching-up', 'frozen');
        return { do: 'freeze', state: { ...state, frozen: this.#slots } };
      case 'freezeCommitted':
        this.#advance('frozen', 'taking');
        return { do: 'take' };
      case 'answered':
        // If the target has taken the slots, its map has just released them.
        if (state.frozen !== this.#slots) return this.#end(undefined);
        if (this.#phase === 'taking') return this.#end('the target did not take the slots');
        this.#advance('resolving', 'ended');
        return { do: 'thaw', state: { ...state, frozen: undefined } };
      default:
        return this.#end(event.problem);
    }
  }

  #advance(from: SourcePhase, to: SourcePhase): void {
    assert(this.#phase === from, 'handover: its steps come in order');
    this.#phase = to;
  }

  #end(problem: string | undefined): SourceEffect {
    this.#phase = 'ended';
    return { do: 'end', problem };
  }
}

export const dropped = 'TRYAGAIN the target has given up the import';

/** The texts that its methods return are error replies. */
export class HandoverTarget {
  readonly #source: ShardId;
  readonly #ranges: SlotRanges;
  #pieces = 0;
  #hasEnded = false;

  constructor(source: ShardId, ranges: SlotRanges) {
    this.#source = source;
    this.#ranges = ranges;
  }

  /** Returns why this shard must not import or take the slots. */
  refusal(state: ShardState): string | undefined {
    const map = state.map as ShardMap;
    if (state.settings < map.settings) return 'TRYAGAIN the target lacks the latest settings';
    if (isRemoved(state) || map.rosters[state.id]?.hasLeft) return 'TRYAGAIN the target has left';
    const isOwner = givesAll(map.claims, this.#ranges, this.#source);
    return isOwner ? undefined : 'TRYAGAIN the slots have another owner';
  }

  /**
   * A source that loses power does not close its connection. Its next IMPORT ends the earlier one,
   * but none comes if the plan has changed or the slots have gone elsewhere.
   */
  isWanted({ id, map }: ShardState): boolean {
    if (map === undefined || !givesAll(map.plan.goals, this.#ranges, id)) return false;
    return givesAll(map.claims, this.#ranges, this.#source);
  }

  /** A gate can refuse one piece, for example for lack of memory, and admit the next; see (4). */
  expect(pieces: number): string | undefined {
    if (this.#hasEnded) return dropped;
    this.#hasEnded = pieces !== this.#pieces;
    return this.#hasEnded ? 'TRYAGAIN the target has missed some of the data' : undefined;
  }

  ran(): void {
    this.#pieces++;
  }

  /** Returns the map in which this shard owns the slots. */
  take(state: ShardState, pieces: number): ShardMap | string {
    const refusal = this.expect(pieces) ?? this.refusal(state);
    const takerOf = (slot: number) => (isInRanges(this.#ranges, slot) ? state.id : undefined);
    this.end();
    return refusal ?? withTaken(state.map as ShardMap, takerOf);
  }

  end(): void {
    this.#hasEnded = true;
  }
}

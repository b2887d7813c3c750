/**
 * Times the small commands of scripts and transactions by sampling. Two readings of the clock cost
 * as much as such a command, and a group (`stopwatch.ts`) would include the time of the script.
 *
 * (1) A call that is not timed counts as long as the latest timed call of the same command.
 * (2) Only a short time is repeated in this way, so that one pause is not counted many times.
 */
import type { Command } from '../command.ts';

const untimedCalls = 15;
const repeatedUsMax = 20;

export class NestedTimes {
  /** Both are indexed by command ID. */
  readonly #callsLeft: Uint8Array;
  readonly #latestUs: Float64Array;

  constructor(commands: number) {
    this.#callsLeft = new Uint8Array(commands);
    this.#latestUs = new Float64Array(commands);
  }

  isDue({ id }: Command): boolean {
    return this.#callsLeft[id] === 0;
  }

  timed({ id }: Command, us: number): void {
    this.#latestUs[id] = us;
    this.#callsLeft[id] = us <= repeatedUsMax ? untimedCalls : 0;
  }

  /** Returns the time to count for a call that was not due. */
  untimed({ id }: Command): number {
    if (this.#callsLeft[id] > 0) this.#callsLeft[id]--;
    return this.#latestUs[id];
  }
}

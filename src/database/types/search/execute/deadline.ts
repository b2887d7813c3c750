/**
 * The budget of one request: its time limit, and the memory for word positions and rows. Every loop
 * whose length depends on the data reports its work to `spend`, and the clock is read once per
 * `unitsPerCheck` units of work. Work whose cost is unknown, such as a JSON path, calls `check`.
 */

import type { Engine } from '../../../engine/engine.ts';
import { refuse, searchError } from '../errors.ts';
import type { Meter } from '../index/reader.ts';
import { positionBytesMax, timeoutMsMax } from '../query/limits.ts';
import { HeapMeter } from './heap-meter.ts';

const unitsPerCheck = 8192;
const uncheckedPlanBytes = 1024 * 1024;
const timeoutWarning = 'Timeout limit was reached';
const timeout = searchError(
  'TIMEOUT',
  `${timeoutWarning} (raise TIMEOUT, or add PARTIAL to accept an incomplete result)`,
);

export class Deadline implements Meter {
  /** The reasons why the result is incomplete. Empty unless partial results are allowed. */
  readonly warnings: string[] = [];
  readonly allowsPartial: boolean;
  readonly #heap: Engine['heapUse'];
  readonly #monotonicUs: () => number;
  readonly #timeoutUs: number;
  #endUs = 0;
  #units = unitsPerCheck;
  #positionBytes = 0;
  #planBytes = 0;

  /** A `timeoutMs` of 0 selects the maximum, `timeoutMsMax`. */
  constructor(
    { heapUse, monotonicUs }: Pick<Engine, 'heapUse' | 'monotonicUs'>,
    timeoutMs: number,
    allowsPartial: boolean,
  ) {
    this.#heap = heapUse;
    this.allowsPartial = allowsPartial;
    this.#monotonicUs = monotonicUs;
    this.#timeoutUs = Math.min(timeoutMs || timeoutMsMax, timeoutMsMax) * 1000;
    this.restart();
  }

  restart(): void {
    this.#endUs = this.#monotonicUs() + this.#timeoutUs;
  }

  /** Runs work whose time does not count towards the timeout. */
  exempt<Result>(work: () => Result): Result {
    const startUs = this.#monotonicUs();
    const result = work();
    this.#endUs += this.#monotonicUs() - startUs;
    return result;
  }

  newHeapMeter(): HeapMeter {
    return new HeapMeter(this.#heap);
  }

  /** Announces objects of the parsed query or of its plan. */
  hold(bytes: number): void {
    this.#planBytes += bytes;
    if (this.#planBytes <= uncheckedPlanBytes || this.#heap.admits(bytes)) return;
    refuse(
      'LIMIT_OVER',
      'The query needs more memory than the JavaScript heap has (use fewer terms, or raise --max-old-space-size)',
    );
  }

  positions(length: number): Int32Array {
    this.#positionBytes += 4 * length;
    if (this.#positionBytes > positionBytesMax) {
      refuse(
        'LIMIT_OVER',
        `Query needs more than ${positionBytesMax} bytes for word positions (use fewer terms)`,
      );
    }
    return new Int32Array(length);
  }

  spend(units: number): void {
    this.#units -= units;
    if (this.#units <= 0) this.check();
  }

  check(): void {
    this.#units = unitsPerCheck;
    if (this.#monotonicUs() > this.#endUs) throw timeout;
  }

  /** Rethrows `error`, unless it is the timeout and the caller asked for partial results. */
  tolerate(error: unknown): void {
    if (error !== timeout || !this.allowsPartial) throw error;
    this.warn(timeoutWarning);
  }

  warn(warning: string): void {
    if (!this.warnings.includes(warning)) this.warnings.push(warning);
  }
}

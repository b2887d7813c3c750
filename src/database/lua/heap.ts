/**
 * Accounts for the memory of scripts. JavaScript does not report what it frees, so this module
 * counts allocations against an allowance. When the allowance is used up, the module asks the host
 * for a new allowance, and the host measures the heap.
 *
 * (1) Every string that a script can hold is flat. V8 concatenates lazily, and the resulting rope
 *     takes only 32 bytes until something reads it. With ropes, the host would measure far less
 *     memory than the script's strings can later occupy.
 * (2) An allocation whose size depends on data is counted before it is made.
 * (3) All other allocations are proportional to the amount of code that runs. `chargeTick` counts
 *     an estimate for them at each *tick*. A tick occurs whenever a script has used up its budget
 *     of *steps*, which are loop iterations and calls.
 */
import { stringBytesMax } from '../../common/base/bytes.ts';
import { Stop } from './stop.ts';
import type { LuaObject, LuaValue } from './value.ts';

/** The approximate size of each kind of object in V8, in bytes. */
export const objectBytes = { table: 120, slot: 8, node: 32, closure: 120, thread: 400 } as const;

const initialAllowanceBytes = 1024 * 1024;
/** The estimate for uncounted allocations between two ticks: 128 bytes for each step. See (3). */
const tickBytes = 1280 * 1024;
/** A script is stopped at a tick if fewer than this many bytes are available to it. */
const tickHeadroomBytes = 16 * 1024;

/**
 * `flat` flattens a string by reading a character, and stores that character here. The optimizer
 * would drop the read if the result were unused, or were used only in a comparison whose outcome
 * follows from the range of character codes.
 */
const lastRead = new Uint16Array(1);

/**
 * Makes V8 copy a concatenated string into one piece. The caller must already have counted the
 * string's bytes.
 */
export function flat(text: string): string {
  if (text.length > 0) lastRead[0] = text.charCodeAt(0);
  return text;
}

/** V8 copies shorter substrings. Longer ones refer to the whole string. */
export const viewLengthMin = 13;
/** A substring may keep this much more alive than twice its own length. */
const keptLengthMax = 64;

/**
 * Returns the number of bytes that a script can allocate before this function is called again. A
 * result below `wanted` means that there is no room for the pending allocation.
 */
export type Allowance = (wanted: number) => number;

export class Heap {
  /**
   * Large arrays that held the hash part of a table until the table was resized. They are emptied
   * and kept for reuse (`table.ts`). The map's key is the array's length.
   */
  readonly nodePool = new Map<number, LuaValue[]>();
  /**
   * Keeps alive one instance of each class whose objects last only for a library call. Otherwise
   * each full garbage collection would discard V8's hidden class for such objects, along with all
   * optimized code that depends on that hidden class.
   */
  readonly pinnedInstances: object[] = [];
  /** The remaining allowance. The initial value is enough for the libraries. */
  #remaining = initialAllowanceBytes;
  #allocated = 0;
  /** `reserved` plus `#remaining`, so that `reserve` needs no second counter. */
  #granted = initialAllowanceBytes;
  #lastAddress = 0;
  readonly #allowance: Allowance;

  constructor(allowance: Allowance) {
    this.#allowance = allowance;
  }

  /** The total number of bytes allocated so far, including those that have since been freed. */
  get allocated(): number {
    return this.#allocated;
  }

  /** Like `allocated`, with working memory such as syntax trees. */
  get reserved(): number {
    return this.#granted - this.#remaining;
  }

  /** Counts bytes that are about to be allocated. Stops the script if there is no room. */
  charge(bytes: number): void {
    this.#allocated += bytes;
    this.reserve(bytes);
  }

  /** As `charge`, for a string. */
  chargeString(length: number): void {
    if (length > stringBytesMax) throw new Stop('memory');
    this.charge(length);
  }

  /** Counts a concatenated string and returns it flat. */
  flatten(text: string): string {
    this.chargeString(text.length);
    return flat(text);
  }

  /** Returns a substring that does not keep a much longer `text` alive. */
  part(text: string, start: number, end: number): string {
    const part = text.slice(start, end);
    if (part.length < viewLengthMin || text.length <= 2 * part.length + keptLengthMax) return part;
    this.reserve(part.length);
    return flat(` ${part}`).slice(1);
  }

  /** As `charge`, for working memory that `collectgarbage('count')` does not report. */
  reserve(bytes: number): void {
    this.#remaining -= bytes;
    if (this.#remaining < 0) this.#refill(bytes);
  }

  /** Called whenever a script has used up its budget of steps. */
  chargeTick(): void {
    this.#remaining -= tickBytes;
    if (this.#remaining < 0) this.#refill(tickHeadroomBytes);
  }

  /** Returns the object's pseudo-address, a serial number that is assigned on first use. */
  addressOf(object: LuaObject): number {
    if (object.address === 0) object.address = ++this.#lastAddress;
    return object.address;
  }

  #refill(bytes: number): void {
    const allowance = this.#allowance(bytes);
    const remaining = Math.max(0, allowance - bytes);
    this.#granted += remaining - this.#remaining;
    this.#remaining = remaining;
    if (allowance < bytes) throw new Stop('memory');
  }
}

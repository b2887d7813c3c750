/**
 * Score ranges and lexicographic ranges. The objects are reused: each command fills them from its
 * arguments.
 */
import { compareBytes } from '../../../common/base/bytes.ts';

export class ScoreRange {
  min = 0;
  max = 0;
  isMinExcluded = false;
  isMaxExcluded = false;

  /** Returns true if no score can be in the range. */
  isEmpty(): boolean {
    if (this.min !== this.max) return this.min > this.max;
    return this.isMinExcluded || this.isMaxExcluded;
  }

  isFromMin(score: number): boolean {
    return this.isMinExcluded ? score > this.min : score >= this.min;
  }

  isToMax(score: number): boolean {
    return this.isMaxExcluded ? score < this.max : score <= this.max;
  }
}

/** One end of a lexicographic range. */
export class LexBound {
  /** -1 for `-`, 1 for `+`, 0 if the bound is given by `bytes`. */
  infinite = 0;
  isExcluded = false;
  bytes: Uint8Array = new Uint8Array(0);
  start = 0;
  end = 0;

  setInfinite(sign: -1 | 1): void {
    this.infinite = sign;
    this.isExcluded = true;
  }

  set(bytes: Uint8Array, start: number, end: number, isExcluded: boolean): void {
    this.infinite = 0;
    this.bytes = bytes;
    this.start = start;
    this.end = end;
    this.isExcluded = isExcluded;
  }

  /** Compares the bound with a member. The result is negative if the bound sorts first. */
  compareTo(bytes: Uint8Array, start: number, end: number): number {
    if (this.infinite !== 0) return this.infinite;
    return compareBytes(this.bytes, this.start, this.end, bytes, start, end);
  }
}

export class LexRange {
  readonly min = new LexBound();
  readonly max = new LexBound();

  /** Returns true if no member can be in the range. */
  isEmpty(): boolean {
    const { max, min } = this;
    let order = min.infinite - max.infinite;
    if (min.infinite === 0 && max.infinite === 0) {
      order = min.compareTo(max.bytes, max.start, max.end);
    }
    return order > 0 || (order === 0 && (min.isExcluded || max.isExcluded));
  }

  isFromMin(bytes: Uint8Array, start: number, end: number): boolean {
    const order = this.min.compareTo(bytes, start, end);
    return this.min.isExcluded ? order < 0 : order <= 0;
  }

  isToMax(bytes: Uint8Array, start: number, end: number): boolean {
    const order = this.max.compareTo(bytes, start, end);
    return this.max.isExcluded ? order > 0 : order >= 0;
  }
}

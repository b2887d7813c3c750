/**
 * Decides whether writers must wait for a snapshot job, so that the memory that the snapshot holds
 * stays within the limit of the process. Writes spend a credit, which the job's progress earns.
 *
 * - Nobody waits if a copy of all data would fit, or before half of the free memory is spent.
 * - The rest is granted in proportion to the job's progress, so the waits are short and even.
 * - Without any free memory, a small share of the data is granted all the same. Otherwise a
 *   neighbor that fills the machine would stop all writes, or all saves.
 * - Once the reserve has been in use, what a garbage collection frees is not granted,
 *   because the garbage will return.
 * - Clients that spend little need not wait, unless together they would prolong the wait by much.
 * - A debt is forgiven after `waitUsMax`, or much later if the reserve is in use. If the job has
 *   not advanced for that long, nobody waits until it does.
 * - The job is cancelled only when memory and swap space have run out, and its copies are large or
 *   keep growing.
 * - After a cancellation, the next job also *stops* the writers before that point, for as long as
 *   it advances. Each cancellation doubles the distance from that point and the longest stop.
 */
import { marginBaseBytes } from '../../common/platform/free-memory.ts';

export type Verdict = 'run' | 'wait' | 'cancel';

export interface Progress {
  /** What the snapshot holds, and what the job has read. Neither decreases. */
  readonly heldBytes: number;
  readonly readBytes: number;
  /** What else the same writes add to: the replication stream, the arena's pages and indexes. */
  readonly otherBytes: number;
}

export interface Reading extends Progress {
  readonly nowUs: number;
  readonly limitBytes: number;
  readonly freeBytes: number;
  readonly swapBytes?: number;
  /** What the waiting writes will take when the job ends, before its copies are freed. */
  readonly waitingBytes?: number;
  /** True if writers must not wait, so that the job can only be cancelled. */
  readonly isUnpaced?: boolean;
}

const mebibyte = 1024 * 1024;
/** Left for the job's thread, the pages of the executable and whatever is not paced. */
const reserve = { share: 1 / 32, bytesMin: 48 * mebibyte, bytesMax: 512 * mebibyte };
/** What is granted without any free memory. */
const grace = { share: 1 / 64, bytesMin: 2 * mebibyte };
/** A job reads some blocks twice, so it is assumed always to have this share of the data left. */
const unreadShareMin = 1 / 16;
/** About how much memory unreferenced buffers take before V8 collects them. */
const garbageBytesMax = 128 * mebibyte;
/** What light writers may add during a wait. The share is of the debt that began the wait. */
const overdraft = { share: 1 / 4, bytesMin: 32 * 1024 };
const waitUsMax = 2_000_000;
/** The longest wait or stop is then 32 seconds, which is within the default `repl-timeout`. */
const doublingsMax = 4;

export class CopyBudget {
  /** False while a copy of all data would fit. */
  isTight = false;
  /** True if not even half of that copy would fit, so that writers are likely to wait. */
  isNearLimit = false;
  /** True if the verdict `wait` does not apply to clients that spend little. */
  admitsLightWriters = false;
  readonly #dataBytes: number;
  readonly graceBytes: number;
  #last: Progress;
  #creditBytes = Number.POSITIVE_INFINITY;
  #garbageBytes = 0;
  /** What the snapshot held before memory ran out. */
  #fittingBytes = 0;
  /** The reading and the debt with which the current wait began. */
  #waitStart: (Reading & { readonly debtBytes: number }) | undefined;
  /** The position at which the job was found to be stuck. */
  #stuckAtBytes = -1;
  /** The factor for the distance and the length of the stop, or 1 for a job without one. */
  readonly #caution: number;
  #stopStartUs: number | undefined;
  #advancedUs: number | undefined;

  /** `cancellations` is the number of earlier attempts at this job that ran out of memory. */
  constructor(dataBytes: number, first: Progress, cancellations = 0) {
    this.#caution = 2 ** Math.min(cancellations, doublingsMax);
    this.#dataBytes = Math.max(1, dataBytes);
    this.graceBytes = Math.max(grace.bytesMin, grace.share * dataBytes);
    this.#last = first;
  }

  judge(now: Reading): Verdict {
    const { bytesMax, bytesMin, share } = reserve;
    const baseBytes = marginBaseBytes(now.limitBytes, this.#dataBytes);
    const reserveBytes = Math.min(Math.max(share * baseBytes, bytesMin), bytesMax);
    const { swapBytes = 0, waitingBytes = 0 } = now;
    const leftBytes = now.freeBytes + swapBytes;
    const fits = leftBytes >= reserveBytes / 4;
    // Nothing was paced before memory was found to be tight.
    if (fits || !this.isTight) this.#fittingBytes = now.heldBytes;
    if (!fits) {
      const toleratedBytes = 2 * this.graceBytes;
      const isLarge = now.heldBytes > Math.max(reserveBytes, toleratedBytes);
      if (isLarge || now.heldBytes - this.#fittingBytes > toleratedBytes) return 'cancel';
    }
    const lowBytes = 0.75 * reserveBytes;
    if (now.freeBytes < lowBytes)
      this.#garbageBytes = Math.min(garbageBytesMax, now.limitBytes / 8);
    const roomBytes = now.freeBytes - reserveBytes - this.#garbageBytes - waitingBytes;
    this.isTight = roomBytes < this.#dataBytes - now.heldBytes;
    this.isNearLimit = roomBytes < (this.#dataBytes - now.heldBytes) / 2;
    if (now.readBytes !== this.#last.readBytes) this.#advancedUs = now.nowUs;
    this.#advancedUs ??= now.nowUs;
    const isAdvancing = now.nowUs - this.#advancedUs < waitUsMax;
    const stops = this.#stops(now, leftBytes < (this.#caution * reserveBytes) / 4) && isAdvancing;
    this.#settle(now, roomBytes);
    this.admitsLightWriters = false;
    const mayWait = this.isTight && now.isUnpaced !== true;
    if (mayWait && stops) return 'wait';
    if (mayWait && this.#creditBytes < 0 && now.readBytes !== this.#stuckAtBytes) {
      this.#waitStart ??= { ...now, debtBytes: -this.#creditBytes };
      const mostBytes = Math.max(overdraft.bytesMin, overdraft.share * this.#waitStart.debtBytes);
      this.admitsLightWriters = spentBetween(this.#waitStart, now) < mostBytes;
      const doublings = leftBytes - waitingBytes < lowBytes && isAdvancing ? doublingsMax : 0;
      if (now.nowUs - this.#waitStart.nowUs < waitUsMax * 2 ** doublings) return 'wait';
      if (now.readBytes === this.#waitStart.readBytes) this.#stuckAtBytes = now.readBytes;
    }
    // A debt that nobody waits for is forgiven. It has already reduced the free memory.
    this.#creditBytes = Math.max(0, this.#creditBytes);
    this.#waitStart = undefined;
    return 'run';
  }

  #stops({ nowUs }: Reading, isClose: boolean): boolean {
    if (this.#caution === 1 || !isClose || !this.isTight) return false;
    this.#stopStartUs ??= nowUs;
    return nowUs - this.#stopStartUs < this.#caution * waitUsMax;
  }

  #settle(now: Reading, roomBytes: number): void {
    const last = this.#last;
    this.#last = now;
    const unreadShare = Math.max(1 - last.readBytes / this.#dataBytes, unreadShareMin);
    const grantableBytes = Math.max(roomBytes, this.graceBytes * unreadShare);
    const advance = (now.readBytes - last.readBytes) / this.#dataBytes;
    const earned = (grantableBytes * advance) / unreadShare;
    const spent = spentBetween(last, now);
    this.#creditBytes = Math.min(this.#creditBytes + earned - spent, grantableBytes / 2);
  }
}

function spentBetween(from: Progress, to: Progress): number {
  return to.heldBytes - from.heldBytes + to.otherBytes - from.otherBytes;
}

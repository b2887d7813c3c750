/**
 * Decides when a restart image is worth writing (docs/decisions/snapshots.md). The *tail* is the
 * part of the AOF that a start would replay. Without a usable image, it counts as infinite.
 *
 * (1) After the first, each image in the background must be earned: by changes of twice its size,
 *     or by ten minutes. Images thus add at most half to the bytes that a busy server appends.
 * (2) An image waits for a lull in the writes, because a bulk load would outdate it at once.
 */

/** Replaying this share of the data's size takes about as long as reading the image. */
const tailShare = 1 / 32;
/** The same for writing it, which a shutdown waits for. */
const finalTailShare = 1 / 8;
const earnedUs = 600_000_000;
const earnedFactor = 2;
/** In a lull, the AOF grows by less than this share of the data's size between two calls. */
const lullShare = 1 / 256;
/** A small image is cheap to repeat, so it waits less. */
const lullWaitUsPerByte = 0.1;
const lullWaitUsMax = 60_000_000;

export interface ImageNeed {
  readonly dataBytes: number;
  readonly tailBytes: number;
}

export function isDueAtShutdown({ dataBytes, tailBytes }: ImageNeed): boolean {
  return tailBytes >= finalTailShare * dataBytes;
}

export class ImageSchedule {
  /** An image may be written when this reaches 1. */
  #credit = 1;
  #last: { readonly nowUs: number; readonly appendedBytes: number } | undefined;
  #wantedSinceUs: number | undefined;

  /** Called once a second. `appendedBytes` is the total that the process has added to the AOF. */
  isDue({ dataBytes, tailBytes }: ImageNeed, nowUs: number, appendedBytes: number): boolean {
    const grownBytes = appendedBytes - (this.#last?.appendedBytes ?? 0);
    const passedUs = nowUs - (this.#last?.nowUs ?? nowUs);
    this.#last = { nowUs, appendedBytes };
    const earned = Math.max(grownBytes / (earnedFactor * dataBytes), passedUs / earnedUs);
    this.#credit = Math.min(1, this.#credit + earned);
    if (this.#credit < 1 || tailBytes < tailShare * dataBytes) {
      this.#wantedSinceUs = undefined;
      return false;
    }
    this.#wantedSinceUs ??= nowUs;
    const waitUs = Math.min(lullWaitUsPerByte * dataBytes, lullWaitUsMax);
    return grownBytes < lullShare * dataBytes || nowUs - this.#wantedSinceUs >= waitUs;
  }

  /** An image that fails or is cancelled has had its cost too. */
  begun(): void {
    this.#credit = 0;
  }
}

/**
 * The share of the common reply buffers that counts toward one session's memory. Buffers are
 * borrowed from a pool only while there is output, so no session owns a buffer. The server must
 * still have room for the replies of all sessions at once, so each session is charged for its
 * recent usage.
 *
 * The share starts at the size of a small reply buffer. It shrinks, down to 1 KiB, while replies
 * use less than half of it, and doubles when they fill it. Both decisions use the peak usage, which
 * is reset every few seconds so that an idle session's share decreases.
 */
import { replyBufferBytes } from '../../../common/resp/limits.ts';

const shareBytesMin = 1024;

export interface ShareRules {
  readonly resizesReplyBuffers: boolean;
  /** How long the peak is remembered; negative means forever. */
  readonly replyPeakResetMs: number;
}

export class ReplyShare {
  #bytes = replyBufferBytes;
  /**
   * The peak usage. It starts at the full size of the share, so that the share does not shrink
   * before the session's first replies.
   */
  #peak = replyBufferBytes;
  #resetMs: number;

  constructor(nowMs: number) {
    this.#resetMs = nowMs;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get peakBytes(): number {
    return this.#peak;
  }

  /** Records the number of pending reply bytes. */
  used(pendingBytes: number): void {
    const used = Math.min(pendingBytes, this.#bytes);
    if (used > this.#peak) this.#peak = used;
  }

  /** Adjusts the share to the peak usage. Called by the server's periodic tick. */
  resize(rules: ShareRules, pendingBytes: number, nowMs: number): void {
    if (!rules.resizesReplyBuffers) return;
    const half = Math.floor(this.#bytes / 2);
    let bytes = this.#bytes;
    if (half >= shareBytesMin && this.#peak < half) {
      bytes = Math.max(shareBytesMin, this.#peak + 1);
    } else if (2 * this.#bytes < 2 * replyBufferBytes && this.#peak === this.#bytes) {
      bytes = Math.min(replyBufferBytes, 2 * this.#bytes);
    }
    if (rules.replyPeakResetMs >= 0 && nowMs - this.#resetMs >= rules.replyPeakResetMs) {
      this.#peak = Math.min(pendingBytes, this.#bytes);
      this.#resetMs = nowMs;
    }
    this.#bytes = bytes;
  }
}

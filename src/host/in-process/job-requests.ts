/**
 * Notices the requests with which workers take their jobs: scripts, pops and reads of a stream.
 * Callers await these, so they are where the transport can yield unnoticed (sliced-queue.ts).
 */
import { latin1 } from '../../common/base/bytes.ts';

const jobRequest = /^\*\d+\r\n\$\d+\r\n(?:eval|fcall|xread|b?[lrsz]m?pop|b?lmove)/i;
const headBytes = 24;

export class JobRequests {
  #hasOne = false;

  /** Looks at the first command of what a client writes. */
  note(data: string | Uint8Array): void {
    const head =
      typeof data === 'string' ? data : latin1(data, 0, Math.min(data.length, headBytes));
    this.#hasOne ||= jobRequest.test(head);
  }

  /** Returns true if there has been such a request since the last call. */
  take(): boolean {
    const hadOne = this.#hasOne;
    this.#hasOne = false;
    return hadOne;
  }
}

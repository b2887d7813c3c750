/**
 * A client's requests whose replies have not been released, so that they can be repeated elsewhere.
 *
 *     [  sent to the leader  |  to be sent  |  not yet examined  ]
 *                  sentBytes ^  routedBytes ^
 */

import { ByteQueue } from '../../../common/base/byte-queue.ts';
import { RequestParser } from '../../../common/resp/request-parser.ts';
import { encodeRequest } from '../../../common/resp/request-writer.ts';
import type { Command } from '../../../database/engine/command.ts';
import type { Placement } from './placement.ts';
import type { Router } from './router.ts';

export class PendingInput {
  readonly queue = new ByteQueue();
  /** Examines the request that starts at `routedBytes`. */
  readonly parser: RequestParser;
  sentBytes = 0;
  routedBytes = 0;
  readonly #router: Router;

  constructor(router: Router) {
    this.#router = router;
    this.parser = new RequestParser(router.host.requestLimits, router.scratch);
  }

  get length(): number {
    return this.queue.length;
  }

  /** True if nothing waits to be sent except the rest of a request. */
  get endsIncomplete(): boolean {
    return this.parser.wantedBytes > 0 && this.routedBytes === this.sentBytes;
  }

  /** Declares that exactly the first `bytes` have reached a leader. */
  markSent(bytes: number): void {
    this.sentBytes = bytes;
    this.routedBytes = bytes;
    this.parser.forget();
  }

  /** Returns the next bytes to send, which then count as sent. */
  takeUnsent(bytesMax: number): Uint8Array {
    const start = this.queue.start + this.sentBytes;
    const length = Math.min(bytesMax, this.routedBytes - this.sentBytes);
    this.sentBytes += length;
    return this.queue.bytes.subarray(start, start + length);
  }

  /** Puts a request before all others. */
  prepend(words: readonly Uint8Array[]): void {
    const { queue } = this;
    const later = queue.copy();
    const request = encodeRequest(words);
    queue.drop(later.length);
    queue.append(request, 0, request.length);
    queue.append(later, 0, later.length);
  }

  /** Returns the placement of the first request, if that is exactly `bytes` long. */
  placementOfFirst(command: Command, bytes: number): Placement | undefined {
    const { parser, queue } = this;
    const count = parser.next(queue.bytes, queue.start, queue.start + bytes);
    parser.forget();
    if (count <= 0 || parser.position !== queue.start + bytes) return undefined;
    return this.#router.placements.ofRequest(command, parser, count);
  }

  get hasSentOnlyReads(): boolean {
    const { host, placements, scratch } = this.#router;
    const { bytes, start } = this.queue;
    const parser = new RequestParser(host.requestLimits, scratch);
    for (let at = start; at < start + this.sentBytes; at = parser.position) {
      const count = parser.next(bytes, at, start + this.routedBytes);
      if (count < 0) return false;
      const placement = placements.ofRequest(placements.commandOf(parser, count), parser, count);
      if (placement === 'leader' || placement === 'member') return false;
    }
    return true;
  }
}

/**
 * Tells members from clients by the first bytes of a new connection, so that both can use one port.
 * Members are never clients: they are not in CLIENT LIST, and `maxclients` does not keep them out.
 */
import { bytesEqual, joinBytes } from '../../../common/base/bytes.ts';
import type { Clock } from '../../../common/platform/clock.ts';
import type { Connection } from '../../../common/platform/network.ts';
import { greeting } from './handshake.ts';

/** A connection that stays silent for this long is a client; but see late-greeting.ts. */
const silenceMs = 500;
/** This many connections can always wait for their first bytes, so that members get in. */
const undecidedMin = 4;

export class NewConnections {
  /** For each connection that is not classified yet, oldest first: treats it as a client. */
  readonly #undecided = new Set<() => void>();

  /**
   * Undecided connections must not use up the server's descriptors. If there are more than
   * `freeFiles`, the oldest become clients at once, to whom the limit on clients applies.
   */
  bound(freeFiles: () => number): void {
    for (const asClient of this.#undecided) {
      if (this.#undecided.size <= Math.max(undecidedMin, freeFiles())) return;
      asClient();
    }
  }

  classify(
    connection: Connection,
    clock: Clock,
    to: { asClient(first: Uint8Array): void; asMember(): void },
  ): void {
    let first: Uint8Array = new Uint8Array(0);
    const decided = (): void => {
      timer.cancel();
      this.#undecided.delete(asClient);
    };
    const asClient = (): void => {
      decided();
      to.asClient(first);
      if (first.length > 0) connection.handler.received(first, first.length);
    };
    this.#undecided.add(asClient);
    const timer = clock.after(silenceMs, asClient);
    connection.handler = {
      received(bytes, end) {
        first = joinBytes([first, bytes.subarray(0, end)]);
        const { length } = first;
        if (length > greeting.length || !bytesEqual(first, 0, length, greeting, 0, length)) {
          asClient();
        } else if (length === greeting.length) {
          decided();
          to.asMember();
        }
      },
      drained() {},
      closed: decided,
    };
  }
}

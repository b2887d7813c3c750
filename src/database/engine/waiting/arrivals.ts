/**
 * Numbers waiting requests in their order of arrival, so that they resume in the order in which
 * Redis would have run them. That number is a request's *ticket*, and a lower ticket goes first.
 * The requests of one socket read share a ticket. To keep the hot path free, nothing is recorded
 * for a client until one of its requests waits.
 */
import type { Session } from '../session.ts';

/** The requests that end within the client's first `endBytes` bytes have arrived by `ticket`. */
export interface Arrival {
  readonly ticket: number;
  readonly endBytes: number;
}

/** Further reads of a waiting client get their ticket when one of their requests waits. */
const arrivalsMax = 64;

export class Arrivals {
  lastTicket = 0;

  /** Records the input that the client has sent so far. */
  record(session: Session): void {
    if ((session.arrivals?.length ?? 0) < arrivalsMax) this.recordLast(session);
  }

  /** Like `record`, but without a limit, for a client that will not be read any more. */
  recordLast(session: Session): void {
    session.arrivals ??= [];
    const { arrivals, bytesRead } = session;
    if (arrivals.at(-1)?.endBytes === bytesRead) return;
    arrivals.push({ ticket: ++this.lastTicket, endBytes: bytesRead });
  }

  /** Returns the ticket of the running request, or Infinity if it has only just arrived. */
  ticketOf({ arrivals, bytesRead, carrier }: Session): number {
    if (arrivals === undefined) return Number.POSITIVE_INFINITY;
    const endBytes = bytesRead - (carrier.laterBytes ?? 0);
    while (arrivals.length > 0 && arrivals[0].endBytes < endBytes) arrivals.shift();
    return arrivals.length > 0 ? arrivals[0].ticket : Number.POSITIVE_INFINITY;
  }

  /** Like `ticketOf`, but gives a new request a ticket. */
  issue(session: Session): number {
    if (this.ticketOf(session) === Number.POSITIVE_INFINITY) this.record(session);
    return this.ticketOf(session);
  }
}

/**
 * A client's *pending requests* are its waiting command and the complete requests behind it. A
 * position among them is a number of bytes since the start of the connection. These functions must
 * not be called while a request of the client runs.
 */
import type { Command } from '../command.ts';
import { takes } from '../registry/arity.ts';
import type { Request } from '../registry/key-specs.ts';
import type { Session } from '../session.ts';
import { waitOf } from './wait.ts';

export interface PendingRequest {
  readonly command: Command;
  /** Valid until the next request is taken. */
  readonly request: Request;
  /** Its number in the order of arrival (arrivals.ts), or Infinity if it has none yet. */
  readonly ticket: number;
  /** The waiting command starts and ends where the buffered input starts. */
  readonly startBytes: number;
  readonly endBytes: number;
}

/** Returns the position of the buffered input. */
export function startOfInput({ bytesRead, carrier }: Session): number {
  return bytesRead - carrier.queryBytes;
}

/** Returns true if the request that ends at this position is no longer pending. */
export function hasPassed(session: Session, endBytes: number): boolean {
  const startBytes = startOfInput(session);
  return startBytes > endBytes || (startBytes === endBytes && waitOf(session) === undefined);
}

/** Leaves out the requests that will be refused for their name or their number of arguments. */
export function* pendingRequests(session: Session): Generator<PendingRequest> {
  const at = startOfInput(session);
  const wait = waitOf(session);
  if (wait !== undefined) {
    const { command: request, ticket } = wait;
    yield { command: request.command, request, ticket, startBytes: at, endBytes: at };
  }
  const { arrivals = [], carrier } = session;
  let i = 0;
  for (const request of carrier.buffered?.() ?? []) {
    const { command } = request;
    if (command === undefined || !takes(command, request)) continue;
    const endBytes = at + request.endAt;
    while (i < arrivals.length && arrivals[i].endBytes < endBytes) i++;
    const ticket = arrivals.at(i)?.ticket ?? Number.POSITIVE_INFINITY;
    yield { command, request, ticket, startBytes: at + request.startAt, endBytes };
  }
}

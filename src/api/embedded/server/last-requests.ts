/**
 * Reads the sockets of an `inline` server while the process exits. The application may have written
 * to its own `port`, or another process to the Unix socket, and no iteration of the event loop
 * follows.
 *
 * (1) Another process might never stop writing, so the connections take turns for a limited time.
 * (2) A Unix socket is read only if its peer has gone. A live peer might not receive all replies,
 *     and sends its requests to the next owner instead.
 */
import { readSync, writeSync } from 'node:fs';
import { Failure } from '../../../common/platform/failure.ts';
import { attempt } from '../../../platforms/node/failures.ts';
import type { ClientConnection } from '../../../server/clients/connection.ts';
import type { Server } from '../../../server/server.ts';

const readBytes = 8 * 1024;
const readingUsMax = 500_000;

export function readLastRequests({ clients, engine }: Server): void {
  const bytes = new Uint8Array(readBytes);
  const read = (connection: ClientConnection): boolean => {
    if (connection.session.isClosing) return false;
    const length = attempt(() => readSync(connection.descriptor, bytes));
    if (length instanceof Failure || length === 0) return false;
    connection.received(bytes, length);
    return true;
  };
  let unread = [...engine.sessions.values()]
    .flatMap((session) => clients.connectionOf(session) ?? [])
    .filter(
      ({ descriptor, isUnixSocket }) => descriptor >= 0 && (!isUnixSocket || isGone(descriptor)),
    );
  const endUs = engine.monotonicUs() + readingUsMax;
  while (unread.length > 0 && engine.monotonicUs() < endUs) unread = unread.filter(read);
}

/** An empty write sends nothing, but fails if the peer has closed the socket. */
function isGone(descriptor: number): boolean {
  const result = attempt(() => writeSync(descriptor, ''));
  return result instanceof Failure && result.code === 'EPIPE';
}

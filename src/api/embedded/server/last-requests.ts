/**
 * Reads the sockets of an `inline` server while the process exits. The application may have written
 * to its own `port`, or another process to the Unix socket, and no iteration of the event loop
 * follows.
 *
 * (1) Another process might never stop writing, so the connections take turns for a limited time.
 */
import { readSync } from 'node:fs';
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
    .filter(({ descriptor }) => descriptor >= 0);
  const endUs = engine.monotonicUs() + readingUsMax;
  while (unread.length > 0 && engine.monotonicUs() < endUs) unread = unread.filter(read);
}

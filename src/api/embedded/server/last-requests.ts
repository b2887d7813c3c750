/**
 * Reads the TCP connections of an `inline` server while the process exits. The application may have
 * written to its own `port`, and no iteration of the event loop follows.
 */
import { readSync } from 'node:fs';
import { Failure } from '../../../common/platform/failure.ts';
import { attempt } from '../../../platforms/node/failures.ts';
import type { Server } from '../../../server/server.ts';

const readBytes = 64 * 1024;
/** More than the kernel holds for a connection. Another process might never stop writing. */
const readsMax = 256;

export function readLastRequests({ clients, engine }: Server): void {
  const bytes = new Uint8Array(readBytes);
  for (const session of [...engine.sessions.values()]) {
    const connection = clients.connectionOf(session);
    if (connection?.isUnixSocket !== false || connection.descriptor < 0) continue;
    for (let reads = 0; reads < readsMax && !session.isClosing; reads++) {
      const length = attempt(() => readSync(connection.descriptor, bytes));
      if (length instanceof Failure || length === 0) break;
      connection.received(bytes, length);
    }
  }
}

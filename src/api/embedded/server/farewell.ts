/**
 * Sends the last replies of a server that stops in an orderly way, so that no client is left in
 * doubt about a command that has run. A connection of `db.call` also receives a push message, which
 * no reply can imitate in RESP2. It means that none of the unanswered commands has run.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import type { Session } from '../../../database/engine/session.ts';
import type { Server } from '../../../server/server.ts';
import { callsLibrary } from '../messages.ts';

const farewell = latin1Bytes('>1\r\n+stopped\r\n');

/** Call after the last write to the AOF. No command may run afterwards. */
export function sayFarewell(server: Server): void {
  const { aof, clients, engine } = server;
  const { loss, state, stream } = aof.log;
  if (loss !== undefined || (state !== 'off' && stream.length > 0)) return;
  if (engine.gates.busy !== undefined) return;
  engine.freeze();
  // The last fsync has covered the replies that were waiting for one in the background.
  aof.log.writer.syncsInBackground = false;
  server.fsyncPolicy.advance();
  server.sendBeforeExit((end) => {
    for (const session of [...engine.sessions.values()]) {
      const connection = clients.connectionOf(session);
      if (connection?.hasPlainOutput !== true || session === engine.running) continue;
      if (session.libName === callsLibrary && !isHalfDone(session)) {
        session.reply.raw(farewell, 0, farewell.length);
      }
      connection.flush(end);
    }
  });
}

/** A command that waits for keys, or for the end of a pause, has had no effect yet. */
function isHalfDone({ blocked }: Session): boolean {
  return blocked?.ended !== undefined || blocked?.ignoresClientUnblock === true;
}

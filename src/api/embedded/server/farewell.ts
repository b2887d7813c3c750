/**
 * Sends the last replies of a server that stops in an orderly way, so that no client is left in
 * doubt about a command that has run. Carried sessions are handed over. Any other connection of
 * `db.call` receives a push message, which no reply can imitate in RESP2. It means that none of the
 * unanswered commands has run.
 */
import type { ClientConnection } from '../../../server/clients/connection.ts';
import type { Server } from '../../../server/server.ts';
import { isRepeatable } from '../../../topologies/raft/clients/session-recorder.ts';
import { callsLibrary, farewell } from '../messages.ts';
import { CarriedLink } from './carried-link.ts';
import type { Handover } from './handover.ts';

/** Call after the last write to the AOF. No command may run afterwards. */
export function sayFarewell(server: Server, handover: Handover): void {
  const { aof, clients, engine, log } = server;
  const { loss, state, stream } = aof.log;
  if (loss !== undefined || (state !== 'off' && stream.length > 0)) return;
  if (engine.gates.busy !== undefined) return;
  engine.freeze();
  engine.freeing.releaseOutput();
  // The last fsync has covered the replies that were waiting for one in the background.
  aof.log.writer.syncsInBackground = false;
  server.fsyncPolicy.advance();
  const carried: ClientConnection[] = [];
  server.sendBeforeExit((end) => {
    for (const session of [...engine.sessions.values()]) {
      const connection = clients.connectionOf(session);
      if (connection === undefined || connection.outflow || session === engine.running) continue;
      const isClean = session.blocked === undefined || isRepeatable(session.blocked);
      if (connection.link instanceof CarriedLink) {
        if (isClean) carried.push(connection);
      } else if (isClean && session.libName === callsLibrary && !session.isClosing) {
        session.reply.raw(farewell, 0, farewell.length);
      }
      connection.flush(end);
    }
  });
  const failed = handover.leave(carried);
  if (failed !== undefined)
    log.write('warning', `The sessions of other processes cannot be saved: ${failed.message}`);
}

/** DEBUG LOADAOF: reloads the AOF incrementally and replies when loading has finished. */

import type { Failure } from '../common/platform/failure.ts';
import type { Handler } from '../database/engine/command.ts';
import { replyError } from '../database/engine/execute.ts';
import { fail } from '../database/engine/reply-error.ts';
import type { Server } from './server.ts';

export function debugLoadLog(server: () => Server): Handler {
  return ({ engine, keyspace, session }) => {
    if (session.deniesBlocking) fail('ERR DEBUG LOADAOF is not allowed in a transaction');
    const { aof, log, platform, scripting } = server();
    keyspace.emptyAll(false);
    scripting.functions.clear();
    session.carrier.setSuspended(true);
    const finish = (failed: Failure | undefined): void => {
      const isWhole = failed === undefined;
      if (!isWhole && failed.message !== '') log.write('warning', failed.message);
      if (isWhole) {
        engine.stats.saved();
        log.write('notice', 'Append Only File loaded by DEBUG LOADAOF');
      }
      if (session.isClosed) return;
      if (isWhole) session.reply.ok();
      else
        replyError(engine, session, 'ERR Error trying to load the AOF files, check server logs.');
      session.carrier.setSuspended(false);
      session.carrier.wake();
    };
    server().backups.interrupt('DEBUG LOADAOF');
    aof.log.reload((failed) => platform.clock.soon(() => server().event(() => finish(failed))));
  };
}

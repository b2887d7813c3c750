/** DEBUG subcommands that reload the data set or affect replication. */

import { encodeRequest } from '../common/resp/request-writer.ts';
import type { Handler } from '../database/engine/command.ts';
import { fail } from '../database/engine/reply-error.ts';
import { loadRdbNow } from './persistence/data-loading.ts';
import type { Server } from './server.ts';

/** DEBUG RELOAD [MERGE] [NOFLUSH] [NOSAVE] */
export function debugReload(server: () => Server): Handler {
  return ({ args, keyspace, reply }) => {
    const words = new Set<string>();
    for (let i = 2; i < args.count; i++) words.add(args.word(i));
    const replaces = words.delete('merge');
    const keepsData = words.delete('noflush');
    const savesNot = words.delete('nosave');
    if (words.size > 0) {
      fail('ERR DEBUG RELOAD only supports the MERGE, NOFLUSH and NOSAVE options.');
    }
    const { backups, log, platform, raft, saving, scripting } = server();
    backups.interrupt('DEBUG RELOAD');
    server().engine.propagation.omissions++;
    const error = withOwnFile(server(), () => {
      if (!savesNot && saving.save() !== undefined) return 'ERR';
      if (!keepsData) {
        keyspace.emptyAll(false);
        scripting.functions.clear();
      }
      const failed = loadRdbNow(server(), { replaces, starts: false });
      if (failed !== undefined && raft !== undefined && !savesNot) {
        // The rest of the data is in the Raft log, and a restart loads it.
        log.write('warning', failed.message);
        platform.host.exit(1);
      }
      return failed && 'ERR Error trying to load the RDB dump, check server logs.';
    });
    if (error !== undefined) fail(error);
    log.write('notice', 'DB reloaded by DEBUG RELOAD');
    reply.ok();
  };
}

/**
 * A Raft leader's data may not be committed yet, so it must not end up in the server's RDB file.
 */
function withOwnFile<Result>(
  { config, directory, platform, raft }: Server,
  reload: () => Result,
): Result {
  if (raft === undefined) return reload();
  const name = config.text('dbfilename');
  const temporary = directory.temporaryName('reload');
  config.decide('dbfilename', temporary);
  const result = reload();
  config.decide('dbfilename', name);
  platform.disk.unlinkNow(temporary);
  return result;
}

/** DEBUG REPLICATE word...: sends a command to the replicas without executing it. */
export function debugReplicate(server: () => Server): Handler {
  return ({ args, reply }) => {
    if (args.count < 3) fail('ERR wrong number of arguments for DEBUG REPLICATE');
    const words: Uint8Array[] = [];
    for (let i = 2; i < args.count; i++) words.push(args.copy(i));
    server().replication.producer.inject(encodeRequest(words));
    reply.ok();
  };
}

/** DEBUG CHANGE-REPL-ID: changes the replication ID, which prevents partial resyncs. */
export function debugChangeId(server: () => Server): Handler {
  return ({ reply }) => {
    const { log, replication } = server();
    log.write('notice', 'Changing replication IDs after receiving change-repl-id');
    replication.changeId();
    reply.ok();
  };
}

/** Converts a single-file AOF to an RDB file. A temporary server runs its commands. */
import { unicodeText } from '../../../common/base/byte-text.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { emptyManifest, withOldLogAsBase } from '../../../database/persistence/aof/manifest.ts';
import { writeFully } from '../../../database/persistence/directory/publish.ts';
import type { Holder } from './change.ts';

const name = 'loaded.aof';

export async function rdbOfAof(
  { server, turns }: Holder,
  pieces: Iterable<Uint8Array>,
): Promise<Uint8Array> {
  const { aof, directory, loading, log, saving } = server;
  const file = required(directory.disk.openNow(name, 'write'));
  for (const piece of pieces) required(writeFully(file, piece));
  file.closeNow();
  const results: (Failure | undefined)[] = [];
  server.event(() =>
    aof.log.loadOther('.', withOldLogAsBase(emptyManifest, name), ({ outcome }) => {
      if (loading.isRunning) loading.end();
      results.push(outcome === 'failed' ? new Failure('EINVAL', log.latestWarning) : saving.save());
    }),
  );
  while (results.length === 0) await turns.next();
  required(results[0]);
  return required(directory.disk.readAllNow(directory.rdbPath));
}

function required<Result>(result: Result | Failure): Result {
  if (result instanceof Failure) throw new Error(unicodeText(result.message));
  return result;
}

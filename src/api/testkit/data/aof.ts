/** Converts an AOF to an RDB file. A temporary server loads it, as at start-up. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { unicodeText } from '../../../common/base/byte-text.ts';
import { Failure } from '../../../common/platform/failure.ts';
import {
  emptyManifest,
  loadedFiles,
  type Manifest,
  parseManifest,
  withOldLogAsBase,
} from '../../../database/persistence/aof/manifest.ts';
import { writeFully } from '../../../database/persistence/directory/publish.ts';
import type { Holder } from './change.ts';
import { fileBytes } from './sources.ts';

export interface Aof {
  readonly manifest: Manifest;
  /** Reads a file that the manifest lists. */
  read(name: string): Iterable<Uint8Array>;
}

export async function rdbOfAof({ server, turns }: Holder, source: Aof): Promise<Uint8Array> {
  const { aof, directory, loading, log, saving } = server;
  for (const { name } of loadedFiles(source.manifest)) {
    const file = required(directory.disk.openNow(name, 'write'));
    for (const piece of source.read(name)) required(writeFully(file, piece));
    file.closeNow();
  }
  const results: (Failure | undefined)[] = [];
  server.event(() =>
    aof.log.loadOther('.', source.manifest, ({ outcome }) => {
      if (loading.isRunning) loading.end();
      results.push(outcome === 'failed' ? new Failure('EINVAL', log.latestWarning) : saving.save());
    }),
  );
  while (results.length === 0) await turns.next();
  required(results[0]);
  return required(directory.disk.readAllNow(directory.rdbPath));
}

export function singleFileAof(pieces: Iterable<Uint8Array>): Aof {
  return { manifest: withOldLogAsBase(emptyManifest, 'loaded.aof'), read: () => pieces };
}

export function aofIn(directory: string): Aof {
  const names = readdirSync(directory).filter((name) => /^(?!temp-).*\.manifest$/.test(name));
  if (names.length !== 1) throw new Error('the directory must have exactly one AOF manifest');
  const manifest = parseManifest(readFileSync(join(directory, names[0]), 'latin1'));
  if ('error' in manifest) throw new Error(`${names[0]}: ${manifest.error}`);
  return { manifest, read: (name) => fileBytes(join(directory, unicodeText(name)), 0) };
}

function required<Result>(result: Result | Failure): Result {
  if (result instanceof Failure) throw new Error(unicodeText(result.message));
  return result;
}

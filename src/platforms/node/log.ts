/**
 * Writes the log to standard output or a file. The file is reopened for each line, so it can be
 * rotated by renaming it.
 */
import { appendFileSync, writeSync } from 'node:fs';
import type { Log } from '../../common/platform/log.ts';
import { attemptVoid } from './failures.ts';
import { fileMode } from './modes.ts';
import { processDirectory, textIfUnicode, type WorkingDirectory } from './working-directory.ts';

/** The number of attempts to write to a full pipe before the rest of the line is dropped. */
const triesMax = 100;

export function nodeLog(directory: WorkingDirectory = processDirectory): Log {
  let path = '';
  return {
    toFile(next) {
      const failed =
        next === ''
          ? undefined
          : attemptVoid(() =>
              appendFileSync(textIfUnicode(directory.at(next)), '', { mode: fileMode }),
            );
      if (failed === undefined) path = next;
      return failed;
    },
    write(line) {
      const bytes = Buffer.from(`${line}\n`, 'latin1');
      if (path === '') writeOut(bytes);
      else attemptVoid(() => appendFileSync(directory.at(path), bytes, { mode: fileMode }));
    },
  };
}

function writeOut(bytes: Uint8Array): void {
  let at = 0;
  for (let tries = 0; at < bytes.length && tries < triesMax; tries++) {
    const failed = attemptVoid(() => {
      at += writeSync(1, bytes, at);
    });
    if (failed !== undefined && failed.code !== 'EAGAIN') return;
  }
}

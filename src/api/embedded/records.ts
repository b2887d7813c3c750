/**
 * Small JSON files in a database's private directory. A record that is unusable counts as absent.
 */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Failure } from '../../common/platform/failure.ts';
import { privateName } from '../../host/local-socket.ts';
import { attempt, attemptVoid } from '../../platforms/node/failures.ts';

export function readRecord(directory: string, name: string): object | undefined {
  const path = join(directory, privateName, name);
  const found = attempt<unknown>(() => JSON.parse(readFileSync(path, 'utf8')));
  return typeof found !== 'object' || found === null || found instanceof Failure
    ? undefined
    : found;
}

/** The caller holds the directory's lock. A full disk must not keep the database from opening. */
export function writeRecord(directory: string, name: string, record: object): void {
  const path = join(directory, privateName, name);
  attemptVoid(() => {
    writeFileSync(`${path}.new`, `${JSON.stringify(record)}\n`);
    renameSync(`${path}.new`, path);
  });
}

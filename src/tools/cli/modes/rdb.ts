/**
 * `--rdb` and `--functions-rdb`: saves the server's data set to a local file. The file is opened
 * only when the transfer starts, so an existing file survives if the server refuses.
 */
import { closeSync, writeSync } from 'node:fs';
import type { Connection } from '../../client/connection.ts';
import { messageOf } from '../../failure.ts';
import { openOutput, syncOutput } from '../../file-output.ts';
import { failure, printError } from '../output.ts';
import type { Session } from '../session.ts';
import { fileName } from '../words.ts';
import { receiveDataSet, replconf } from './sync.ts';

const standardOutput = 1;

export async function runRdb(session: Session): Promise<number> {
  const { rdbFile, functionsOnly } = session.options;
  await replconf(session, 'capa', 'eof');
  await replconf(session, 'rdb-only', '1');
  if (functionsOnly && !(await replconf(session, 'rdb-filter-only', 'functions'))) {
    throw failure('Failed requesting functions only RDB from server, aborting');
  }
  if (session.connection !== undefined) await saveDataSet(session.connection, rdbFile);
  return 0;
}

/** Requests the data set, writes it to the file, and closes the connection. */
export async function saveDataSet(connection: Connection, file: string): Promise<void> {
  let output = -1;
  let isMarked = false;
  let savedBytes = 0;
  connection.stopParsing();
  connection.send(['SYNC']);
  await receiveDataSet(connection, new Uint8Array(0), {
    begins(totalBytes, marked) {
      isMarked = marked;
      const what = marked ? 'bytes of bulk transfer until EOF marker' : `${totalBytes} bytes`;
      printError(`SYNC sent to master, writing ${what} to '${file}'`);
      output = open(file);
    },
    payload(bytes, start, end) {
      write(output, bytes.subarray(start, end));
      savedBytes += end - start;
    },
  });
  connection.close();
  printError(`Transfer finished with success${isMarked ? ` after ${savedBytes} bytes` : '.'}`);
  if (output !== standardOutput) finish(output, file);
}

function open(file: string): number {
  if (file === '-') return standardOutput;
  try {
    return openOutput(fileName(file));
  } catch (error) {
    throw failure(`Error opening '${file}': ${messageOf(error)}`);
  }
}

function write(output: number, bytes: Uint8Array): void {
  try {
    for (let at = 0; at < bytes.length;) at += writeSync(output, bytes, at);
  } catch (error) {
    throw failure(`Error writing data to file: ${messageOf(error)}`);
  }
}

function finish(output: number, file: string): void {
  try {
    syncOutput(output);
    closeSync(output);
  } catch (error) {
    throw failure(`Fail to fsync '${file}': ${messageOf(error)}`);
  }
}

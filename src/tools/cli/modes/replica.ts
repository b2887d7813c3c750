/**
 * `--replica`, and the commands SYNC and PSYNC: connects as a replica and prints the replication
 * stream as CSV. The initial RDB payload is discarded.
 */
import { trimEnds } from '../../../common/base/ascii.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import { type Connection, ConnectionLost } from '../../client/connection.ts';
import { formatCsv } from '../format.ts';
import { failure, print, printError } from '../output.ts';
import type { Session } from '../session.ts';
import { nextBytes, receiveDataSet, replconf } from './sync.ts';

/**
 * After a diskless transfer, the server starts the replication stream only when the replica sends
 * an ACK. The server ignores ACKs until it has finished its side of the transfer, so the ACK is
 * repeated at this interval.
 */
const acknowledgeEveryMs = 1000;
const headerBytesMax = 4096;
const newline = 10;

export async function runReplica(session: Session): Promise<number> {
  await replconf(session, 'capa', 'eof');
  await replconf(session, 'rdb-filter-only', '');
  await followStream(session, ['SYNC']);
  throw failure(`Error: ${session.connection?.lost?.message}`);
}

/** Sends SYNC or PSYNC and prints the stream. Returns when the connection is lost. */
export async function followStream(session: Session, words: readonly string[]): Promise<void> {
  const { connection } = session;
  if (connection === undefined) return;
  connection.stopParsing();
  connection.send(words);
  connection.resumeParsing(await skipDataSet(connection));
  const timer = setInterval(() => connection.send(['REPLCONF', 'ACK', '0']), acknowledgeEveryMs);
  try {
    for (;;) print(`${formatCsv(await session.nextReply())}\n`);
  } catch (error) {
    if (!(error instanceof ConnectionLost)) throw error;
  } finally {
    clearInterval(timer);
  }
}

/** Discards the RDB payload and returns the stream bytes that arrived after it. */
async function skipDataSet(connection: Connection): Promise<Uint8Array> {
  const first = await readAnswer(connection);
  if (first.line.startsWith('+')) printError(`PSYNC replied ${first.line}`);
  const isPartial = first.line.startsWith('+CONTINUE');
  const how = isPartial ? 'Partial resync' : 'Full resync';
  if (isPartial) {
    printError(`${how} with master...`);
    printError(`${how} done. Logging commands from master.`);
    return first.rest;
  }
  let receivedBytes = 0;
  let isMarked = false;
  const rest = await receiveDataSet(connection, first.rest, {
    begins(totalBytes, marked) {
      isMarked = marked;
      const count = marked ? '' : `${totalBytes} `;
      const end = marked ? ' until EOF marker' : '';
      printError(`${how} with master, discarding ${count}bytes of bulk transfer${end}...`);
    },
    payload(_bytes, start, end) {
      receivedBytes += end - start;
    },
  });
  const after = isMarked ? ` after ${receivedBytes} bytes` : '';
  printError(`${how} done${after}. Logging commands from master.`);
  return rest;
}

/**
 * Reads the first line that the server sends. A reply to PSYNC, which starts with `+`, is consumed.
 * Any other line is left at the start of `rest`.
 */
async function readAnswer(connection: Connection): Promise<{ line: string; rest: Uint8Array }> {
  let bytes = new Uint8Array(0);
  for (;;) {
    const start = bytes.findIndex((byte) => byte !== newline);
    const end = start < 0 ? -1 : bytes.indexOf(newline, start);
    if (end >= 0) {
      const line = trimEnds(latin1(bytes, start, end));
      return line.startsWith('+') ? { line, rest: bytes.subarray(end + 1) } : { line, rest: bytes };
    }
    if (bytes.length > headerBytesMax) throw failure('SYNC with master failed: no header');
    const more = await nextBytes(connection, 'Error reading bulk length while SYNCing');
    bytes = Buffer.concat([bytes, more]);
  }
}

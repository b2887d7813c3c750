/**
 * Requests a server's data set as a replica does. `--rdb` saves it; `--replica` discards it and
 * reads the stream that follows.
 *
 *   REPLCONF capa eof ▶ … ▶ SYNC ▶ header ▶ payload ▶ replication stream
 */
import { Transfer, type TransferSink } from '../../../topologies/replication/replica/transfer.ts';
import { type Connection, ConnectionLost } from '../../client/connection.ts';
import { failure, printError } from '../output.ts';
import type { Session } from '../session.ts';

/** Sends REPLCONF. Returns false if the server refuses, as old versions do. */
export async function replconf(session: Session, name: string, value: string): Promise<boolean> {
  printError(`sending REPLCONF ${name} ${value}`);
  const reply = await session.query('REPLCONF', name, value);
  if (reply.is === 'error') printError(`REPLCONF ${name} error: ${reply.text}`);
  return reply.is !== 'error';
}

/**
 * Receives the whole RDB payload. Returns any bytes that arrived after the payload, which are the
 * start of the replication stream.
 */
export async function receiveDataSet(
  connection: Connection,
  first: Uint8Array,
  sink: TransferSink,
): Promise<Uint8Array> {
  const transfer = new Transfer(sink);
  let bytes = first;
  for (;;) {
    const end = transfer.take(bytes, 0, bytes.length);
    if (transfer.state === 'failed') throw failure(`SYNC with master failed: ${transfer.error}`);
    if (transfer.state === 'done') return bytes.subarray(end);
    bytes = await nextBytes(connection, 'I/O Error reading RDB payload from socket');
  }
}

/** Returns the next bytes, or ends the program with `complaint` if the connection is lost. */
export async function nextBytes(connection: Connection, complaint: string): Promise<Uint8Array> {
  try {
    return await connection.nextBytes();
  } catch (error) {
    if (!(error instanceof ConnectionLost)) throw error;
    throw failure(complaint);
  }
}

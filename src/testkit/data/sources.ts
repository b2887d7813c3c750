/**
 * Reads the data for `load` from a file or from a running server. Either source yields an RDB file
 * in chunks.
 */
import { closeSync, openSync, readSync } from 'node:fs';
import { Transfer } from '../../replication/replica/transfer.ts';
import { Connection, ConnectionLost } from '../../tools/client/connection.ts';
import { defaultTlsOptions } from '../../tools/client/tls-options.ts';
import { parseUri } from '../../tools/client/uri.ts';

const portDefault = 6379;
const filePieceBytes = 2 * 1024 * 1024;

/** Returns true for a redis:// or rediss:// URL. Anything else names a file. */
export function isServer(source: string | URL): boolean {
  return /^rediss?:\/\//i.test(String(source));
}

/**
 * Yields a file in chunks. It reads synchronously, because the simulator cannot wait for real I/O.
 */
export function* fileBytes(path: string | URL): Iterable<Uint8Array> {
  const file = openSync(path, 'r');
  try {
    for (;;) {
      const piece = Buffer.allocUnsafe(filePieceBytes);
      const length = readSync(file, piece);
      if (length === 0) return;
      yield piece.subarray(0, length);
    }
  } finally {
    closeSync(file);
  }
}

/**
 * Fetches a server's data set with an RDB-only SYNC. The server creates a snapshot as it does for
 * any replica, and its data is not modified.
 */
export async function* serverBytes(address: string | URL): AsyncIterable<Uint8Array> {
  const { host, password, port, tls, user } = parseUri(String(address));
  const connection = await Connection.open({
    host: host || '127.0.0.1',
    port: port || portDefault,
    socketPath: undefined,
    tls: { ...defaultTlsOptions(), isOn: tls === true },
  });
  try {
    if (password !== undefined) {
      await ask(connection, user ? ['AUTH', user, password] : ['AUTH', password]);
    }
    // Errors are ignored, because a server that lacks these options still sends the same data set.
    await ask(connection, ['REPLCONF', 'capa', 'eof'], false);
    await ask(connection, ['REPLCONF', 'rdb-only', '1'], false);
    connection.stopParsing();
    connection.send(['SYNC']);
    let pieces: Uint8Array[] = [];
    const transfer = new Transfer({
      begins: () => {},
      payload: (bytes, start, end) => void pieces.push(bytes.slice(start, end)),
    });
    while (transfer.state !== 'done') {
      const bytes = await connection.nextBytes();
      transfer.take(bytes, 0, bytes.length);
      if (transfer.state === 'failed') throw new Error(transfer.error);
      yield* pieces;
      pieces = [];
    }
  } finally {
    connection.close();
  }
}

async function ask(
  connection: Connection,
  words: readonly string[],
  isNeeded = true,
): Promise<void> {
  connection.send(words);
  const reply = await connection.next();
  if (isNeeded && reply.is === 'error') throw new Error(reply.text);
}

export function reasonOf(error: unknown): string {
  if (error instanceof ConnectionLost || error instanceof Error) return error.message;
  return String(error);
}

/**
 * Reads the data for `load` from a file or from a running server. Either source yields an RDB file
 * in chunks.
 */

import { closeSync, openSync, readSync } from 'node:fs';
import { byteText } from '../../../common/base/byte-text.ts';
import { UsageError } from '../../../tools/cli/usage-error.ts';
import { targetOf } from '../../../tools/client/address.ts';
import { Connection, ConnectionLost } from '../../../tools/client/connection.ts';
import { type Endpoint, isLocalServer, parseEndpoint } from '../../../tools/client/endpoint.ts';
import { logIn } from '../../../tools/client/login.ts';
import { errorOf } from '../../../tools/client/node-client.ts';
import { defaultTlsOptions } from '../../../tools/client/tls-options.ts';
import { Transfer } from '../../../topologies/replication/replica/transfer.ts';
import type { LoadOptions } from '../index.ts';
import { noteIntendedConnection } from '../stray-connections.ts';

const filePieceBytes = 2 * 1024 * 1024;

/** Returns undefined if the source names a file. */
export function serverOf(source: string, options: LoadOptions): Endpoint | undefined {
  const text = byteText(source);
  if (!/^(?:rediss?|valkeys?|unix):\/\//i.test(text) && !isLocalServer(text)) return undefined;
  const [caFile, certificate, key, serverName] = [
    options.cacert,
    options.cert,
    options.key,
    options.sni,
  ].map((value) => byteText(value ?? ''));
  const tls = { ...defaultTlsOptions(), caFile, certificate, key, serverName };
  try {
    return parseEndpoint(text, { host: '127.0.0.1', tls });
  } catch (error) {
    throw new TypeError(reasonOf(error));
  }
}

/**
 * Yields a file in chunks. It reads synchronously, because the simulator cannot wait for real I/O.
 */
export function* fileBytes(path: string | URL, start: number): Iterable<Uint8Array> {
  const file = openSync(path, 'r');
  try {
    for (let at = start; ;) {
      const piece = Buffer.allocUnsafe(filePieceBytes);
      const length = readSync(file, piece, 0, piece.length, at);
      if (length === 0) return;
      at += length;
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
export async function* serverBytes({ address, login }: Endpoint): AsyncIterable<Uint8Array> {
  const target = targetOf(address, login.tls);
  noteIntendedConnection(target.host, target.port, target.socketPath);
  const connection = await Connection.open(target);
  const attempt = async (words: readonly string[]): Promise<string | undefined> => {
    connection.send(words);
    return errorOf(await connection.next());
  };
  try {
    const refusal = await logIn(attempt, login);
    if (refusal !== undefined) throw new Error(refusal);
    // Errors are ignored, because a server that lacks these options still sends the same data set.
    await attempt(['REPLCONF', 'capa', 'eof']);
    await attempt(['REPLCONF', 'rdb-only', '1']);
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

export function reasonOf(error: unknown): string {
  if (error instanceof ConnectionLost)
    return error.message.replace('--tls-name', 'the option sni').replace('--cacert', 'cacert');
  if (error instanceof UsageError || error instanceof Error) return error.message;
  return String(error);
}

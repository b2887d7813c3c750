/** Fetches a snapshot with an RDB-only, diskless SYNC, which leaves no file on the server. */
import { connect } from 'node:net';
import { Transfer } from '../../topologies/replication/replica/transfer.ts';
import { encode } from './request.ts';

/** Yields the pieces of an RDB file. */
export async function* snapshotOf(address: string, password: string): AsyncIterable<Uint8Array> {
  const socket = connect(address);
  const received: AsyncIterator<Buffer> = socket[Symbol.asyncIterator]();
  const next = async (): Promise<Buffer> => {
    const { done, value } = await received.next();
    if (done === true) throw new Error('The server did not finish the snapshot. See its log');
    return value;
  };
  const ask = async (...words: string[]): Promise<void> => {
    socket.write(encode(words));
    let line = '';
    while (!line.endsWith('\n')) line += await next();
    if (line.startsWith('-')) throw new Error(line.slice(1).trim());
  };
  try {
    if (password !== '') await ask('AUTH', password);
    // The second capability selects the RDB version that SAVE would write, instead of the oldest.
    await ask('REPLCONF', 'capa', 'eof', 'capa', 'rdb-channel-repl', 'rdb-only', '1');
    socket.write(encode(['SYNC']));
    const pieces: Uint8Array[] = [];
    const transfer = new Transfer({
      begins: () => {},
      payload: (bytes, start, end) => void pieces.push(Buffer.from(bytes.subarray(start, end))),
    });
    while (transfer.state !== 'done') {
      const bytes = await next();
      transfer.take(bytes, 0, bytes.length);
      if (transfer.state === 'failed') throw new Error(transfer.error);
      yield* pieces.splice(0);
    }
  } finally {
    socket.destroy();
  }
}

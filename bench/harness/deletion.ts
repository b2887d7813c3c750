/**
 * Measures resident memory after 90% of the keys have been deleted. One case deletes the oldest
 * keys, which are contiguous in memory. The other case deletes nine of every ten keys, which
 * fragments the heap.
 */
import { Connection } from './connection.ts';
import { settledBytes } from './loading.ts';
import type { BenchOptions } from './options.ts';
import type { Figure } from './report.ts';
import { Server, type ServerName } from './server.ts';
import { inPairs, pairsOf } from './statistics.ts';

export const deletionRow = 'deletion';

const keyCount = 3_000_000;
const keysPerCommand = 10;
const value = 'x'.repeat(64);
/** Returns the first `count` names of a group of 10 keys that are written together. */
const names = (count: number): string[] =>
  Array.from({ length: count }, (_, i) => `key:__each_int__:${i}`);

/**
 * The maximum number of runs on each server. It is low because results vary little between runs.
 */
const pairsMax = 3;

export async function measureDeletion({ keyShare, pairs }: BenchOptions): Promise<Figure[]> {
  const tens = Math.ceil((keyCount * keyShare) / keysPerCommand);
  const samples = await inPairs(Math.min(pairs, pairsMax), async (name) => ({
    oldest: await bytesLeft(name, tens, { names: 10, tens: tens * 0.9 }),
    scattered: await bytesLeft(name, tens, { names: 9, tens }),
  }));
  const of = `${(tens * keysPerCommand) / 1e6} M keys were deleted`;
  const figure = { unit: 'MB', target: { ratioMax: 1 } };
  return [
    {
      ...figure,
      name: `Resident memory after the oldest 90 % of ${of}`,
      pairs: pairsOf(samples, ({ oldest }) => oldest / 1e6),
    },
    {
      ...figure,
      name: `Resident memory after 9 of every 10 of ${of}`,
      pairs: pairsOf(samples, ({ scattered }) => scattered / 1e6),
    },
  ];
}

async function bytesLeft(
  name: ServerName,
  tens: number,
  deleted: { readonly names: number; readonly tens: number },
): Promise<number> {
  const server = await Server.start(name);
  try {
    const connection = await Connection.open(server.port);
    const pairs = names(keysPerCommand).flatMap((key) => [key, value]);
    await connection.load({ command: ['MSET', ...pairs], count: tens });
    await connection.load({ command: ['DEL', ...names(deleted.names)], count: deleted.tens });
    connection.close();
    return await settledBytes(server.pid);
  } finally {
    await server.stop();
  }
}

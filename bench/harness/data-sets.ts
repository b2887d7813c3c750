/**
 * Data sets for the save and load benchmarks. A Redis server generates each one once, as an RDB
 * file and as an AOF without an RDB preamble. Both servers load these files.
 */
import { renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { CommandStream } from './commands.ts';
import { Connection } from './connection.ts';
import { Server, temporaryDirectory } from './server.ts';

export interface DataSet {
  /** The label in the report. */
  readonly name: string;
  readonly streams: readonly CommandStream[];
}

export interface SavedDataSet {
  readonly name: string;
  /** The directories with the RDB file and the AOF, to be passed as `ServerOptions.files`. */
  readonly rdb: string;
  readonly aof: string;
}

const number = '__rand_int__';
const valueOf64 = `${number.repeat(5)}text`;

/**
 * Strings with 16-byte keys and 64-byte values. Each value is about half random digits, half zeros.
 */
export function strings(keys: number): DataSet {
  const command = ['SET', 'key:__each_int__', valueOf64];
  return { name: `${millions(keys)} keys, 16 B / 64 B`, streams: [{ command, count: keys }] };
}

const elements = 10;
const largeOfEach = 20;
const largeElements = 10_000;

/** Equal numbers of hashes, lists, sets and sorted sets. Most have 10 elements; a few are large. */
export function mixed(keys: number): DataSet {
  const each = (words: (i: number) => readonly string[]): string[] =>
    Array.from({ length: elements }, (_, i) => words(i)).flat();
  const small = [
    ['HSET', 'hash:__each_int__', ...each((i) => [`field:${i}`, `value:${number}`])],
    ['RPUSH', 'list:__each_int__', ...each(() => [`element:${number}`])],
    ['SADD', 'set:__each_int__', ...each((i) => [`member:${i}:${number}`])],
    ['ZADD', 'zset:__each_int__', ...each((i) => [number, `member:${i}`])],
  ];
  const large = Array.from({ length: largeOfEach }, (_, i) => [
    ['HSET', `large-hash:${i}`, 'field:__each_int__', `value:${number}`],
    ['RPUSH', `large-list:${i}`, `element:${number}`],
    ['SADD', `large-set:${i}`, 'member:__each_int__'],
    ['ZADD', `large-zset:${i}`, number, 'member:__each_int__'],
  ]).flat();
  const streams = [
    ...small.map((command) => ({ command, count: Math.ceil(keys / small.length) })),
    ...large.map((command) => ({ command, count: Math.ceil(largeElements) })),
  ];
  return { name: `${millions(keys)} hashes, lists, sets, zsets`, streams };
}

function millions(keys: number): string {
  return `${keys / 1e6} M`;
}

/** Generates the files. They are removed when the process exits. */
export async function save({ name, streams }: DataSet): Promise<SavedDataSet> {
  const saved = { name, rdb: temporaryDirectory(), aof: temporaryDirectory() };
  process.once('exit', () => forget(saved));
  const server = await Server.start('redis', { args: ['--aof-use-rdb-preamble', 'no'] });
  try {
    const connection = await Connection.open(server.port);
    for (const stream of streams) await connection.load(stream);
    await connection.run(['SAVE']);
    renameSync(join(server.directory, 'dump.rdb'), join(saved.rdb, 'dump.rdb'));
    await connection.run(['CONFIG', 'SET', 'appendonly', 'yes']);
    while (!(await isRewritten(connection)));
    connection.close();
    const directory = 'appendonlydir';
    renameSync(join(server.directory, directory), join(saved.aof, directory));
  } finally {
    await server.stop();
  }
  return saved;
}

export function forget({ aof, rdb }: SavedDataSet): void {
  for (const directory of [aof, rdb]) rmSync(directory, { recursive: true, force: true });
}

async function isRewritten(connection: Connection): Promise<boolean> {
  const info = await connection.ask(['INFO', 'persistence']);
  return info.includes('aof_rewrite_in_progress:0') && info.includes('aof_rewrite_scheduled:0');
}

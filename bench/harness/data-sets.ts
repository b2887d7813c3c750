/**
 * The data sets of `bench/operations.ts`, each written as an AOF with one command per key.
 *
 * The values come from a pool, which makes gigabytes quick to generate. No server gains from the
 * repetition, because each value is stored and compressed separately.
 */
import { closeSync, fsyncSync, mkdirSync, openSync, renameSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { type Command, encode, randomSequence, writeDigits } from './commands.ts';

export interface DataSet {
  readonly title: string;
  /** The approximate memory per key in Redis 8.8. */
  readonly keyBytes: number;
  /** Returns the command that creates the key with this index in the pool. */
  readonly command: (index: number) => Command;
}

export const aofPath = 'appendonlydir/appendonly.aof.1.base.aof';
const keyNumber = '#########';
const poolKeysMax = 20_000;
const poolBytesMax = 16e6;
const nextWeekMs = Date.now() + 7 * 86_400_000;

const random = randomSequence();
const vocabulary = `account order payment delivery customer product review the of and for with new
  pending shipped returned express standard warehouse invoice address discount`.split(/\s+/);
const times = <T>(count: number, make: (i: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => make(i));
const word = (): string => vocabulary[random() % vocabulary.length];
const token = (): string => (random() * 1e6 + random()).toString(36);

function jsonText(): string {
  return JSON.stringify({
    id: random(),
    session: token() + token(),
    email: `${word()}.${token()}@example.com`,
    createdAt: new Date(1.7e12 + random() * 1e4).toISOString(),
    status: word(),
    items: times(3, () => ({ product: random(), quantity: random() % 9, state: word() })),
    note: times(5, word).join(' '),
  });
}

export function incompressible(meanBytes: number): DataSet {
  const length = (): number => Math.floor(0.75 * meanBytes + (random() % (meanBytes / 2)));
  const value = (): string => Buffer.from(times(length(), () => random() % 256)).toString('latin1');
  return {
    title: 'incompressible values',
    keyBytes: Math.round(1.1 * meanBytes + 50),
    command: () => ['SET', `blob:${keyNumber}`, value()],
  };
}

function userFields(): string[] {
  return Object.entries({
    name: `${word()} ${word()}`,
    email: `${token()}@example.com`,
    visits: String(random() % 5000),
    created: String(1.7e9 + random()),
    plan: word(),
    token: token() + token(),
  }).flat();
}

function collection(index: number): Command {
  const each = (make: (i: number) => string[]): string[] =>
    times(100 + (random() % 600), make).flat();
  switch (index % 4) {
    case 0:
      return ['RPUSH', `list:${keyNumber}`, ...each(() => [`${word()}:${token()}`])];
    case 1:
      return ['SADD', `set:${keyNumber}`, ...each(() => [`member:${token()}`])];
    case 2:
      return ['ZADD', `zset:${keyNumber}`, ...each(() => [`${random()}`, `player:${token()}`])];
    default:
      return ['HSET', `hash:${keyNumber}`, ...each((i) => [`field:${i}`, token()])];
  }
}

export const dataSets: Readonly<Record<string, DataSet>> = {
  json: {
    title: 'JSON strings',
    keyBytes: 470,
    command: () => ['SET', `order:${keyNumber}`, jsonText(), 'PXAT', `${nextWeekMs + random()}`],
  },
  random: incompressible(2000),
  short: {
    title: 'short strings',
    keyBytes: 64,
    command: (i) => ['SET', `key:${keyNumber}`, i % 2 ? `${random()}` : `${word()}:${token()}`],
  },
  hashes: {
    title: 'small hashes',
    keyBytes: 200,
    command: () => ['HSET', `user:${keyNumber}`, ...userFields()],
  },
  collections: { title: 'collections', keyBytes: 18_000, command: collection },
};

/** Writes an AOF that creates `keys` keys into a server's directory. */
export function writeAof(directory: string, { command, keyBytes }: DataSet, keys: number): void {
  const poolKeys = Math.min(keys, poolKeysMax, Math.floor(poolBytesMax / keyBytes));
  const requests = times(poolKeys, (i) => encode(command(i)));
  const numbersAt = requests.map((request) => request.indexOf(keyNumber));
  const pool = Buffer.from(requests.join(''), 'latin1');
  const file = openSync(listBase(directory, basename(aofPath)), 'w');
  for (let key = 0; key < keys;) {
    let at = 0;
    for (let i = 0; i < poolKeys && key < keys; at += requests[i++].length) {
      writeDigits(pool, at + numbersAt[i], key++, keyNumber.length);
    }
    writeFileSync(file, pool.subarray(0, at));
  }
  // Otherwise the kernel would write the file back during a measurement.
  fsyncSync(file);
  closeSync(file);
}

/** Moves an RDB file into a server's directory, as the base of an AOF. */
export function useAsBase(rdbPath: string, directory: string): void {
  renameSync(rdbPath, listBase(directory, 'appendonly.aof.1.base.rdb'));
}

/** Writes a manifest, and returns the path of its only file. */
function listBase(directory: string, name: string): string {
  const files = join(directory, dirname(aofPath));
  mkdirSync(files, { recursive: true });
  writeFileSync(join(files, 'appendonly.aof.manifest'), `file ${name} seq 1 type b\n`);
  return join(files, name);
}

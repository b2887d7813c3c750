/**
 * The data dimension: the commands that build a value of each type in each shape. All keys are in
 * the last slot, which is the first to move. The encoding limits are low, so that values are small.
 */
import { keyIn } from '../../src/platforms/sim/shards/cluster.ts';
import type { Words } from '../compat/differential/wire.ts';

export const slot = 16_383;
export const tag = `{${keyIn(slot, slot, '')}}`;
export const startMs = 1_704_067_200_000;
/** The deadlines that pass while a state is held: before the commands run, and after them. */
export const earlyMs = startMs + 1000;
export const lateMs = startMs + 2000;

const limit = 6;
export const limits = [
  ...['hash', 'set', 'zset'].map((type) => `${type}-max-listpack-entries`),
  ...['set-max-intset-entries', 'list-max-listpack-size', 'stream-node-max-entries'],
].flatMap((name) => [`--${name}`, `${limit}`]);

/**
 * One more element changes the encoding of a `full` value. A `shrunk` value was `large`, and gets
 * the compact encoding on a server that loads it.
 */
const sizes = { compact: 3, full: limit, large: limit + 4, shrunk: limit + 4 };
const sizeNames = Object.keys(sizes) as (keyof typeof sizes)[];
const lives = ['lasting', 'expiring', 'expiring fields', 'expired fields'] as const;

export interface Shape {
  readonly size: keyof typeof sizes;
  readonly life: (typeof lives)[number] | 'expired' | 'missing';
}

export const shapeCount = lives.length + 1;

/**
 * Consecutive numbers give each size, each kind of TTL, and a key that is gone. `pairing` decides
 * which size has which TTL.
 */
export function shapeOf(number: number, pairing: number): Shape {
  const at = number % shapeCount;
  const life = lives[at] ?? (pairing % 3 === 0 ? 'missing' : 'expired');
  return { size: sizeNames[(at + pairing) % sizeNames.length], life };
}

const shrunkSize = limit - 1;

/** The first three are integers, so that a compact set is an intset. */
export const members = '7 1 23 m2 a m11 d 15 m0 b'.split(' ');
export const entryId = (i: number): string => `${1 + Math.floor(i / 4)}-${1 + (i % 4)}`;

/** The words that `make` returns for each member. */
type Each = (make?: (member: string, i: number) => string) => string;

interface Kind {
  /** What TYPE replies. */
  readonly type: string;
  /** Commands with `@` for the key, separated by semicolons. */
  readonly build: (each: Each) => string;
  readonly shrink?: (each: Each) => string;
  readonly expire?: (atMs: number) => string;
}

const zrem = (each: Each): string => `ZREM @ ${each()}`;
const vector = (i: number): string => `${1 + (i % 3)} ${i % 5} ${i}`;

export const kinds = {
  string: { type: 'string', build: (each) => `SET @ ${each((m) => m + m).replaceAll(' ', '')}` },
  hll: {
    type: 'string',
    build: (each) => `PFADD @ ${each()}`,
    shrink: () => 'PFDEBUG TODENSE @',
  },
  list: {
    type: 'list',
    build: (each) => `RPUSH @ ${each()}`,
    shrink: () => `LTRIM @ 0 ${shrunkSize - 1}`,
  },
  hash: {
    type: 'hash',
    build: (each) => `HSET @ ${each((m, i) => `${m} ${i}`)}`,
    shrink: (each) => `HDEL @ ${each()}`,
    expire: (atMs) => `HPEXPIREAT @ ${atMs} FIELDS 2 7 1`,
  },
  set: {
    type: 'set',
    build: (each) => `SADD @ ${each()}`,
    shrink: (each) => `SREM @ ${each()}`,
    expire: (atMs) => `SPEXPIREAT @ ${atMs} MEMBERS 2 7 1`,
  },
  integers: {
    type: 'set',
    build: (each) => `SADD @ ${each((_, i) => `${i}`)}`,
    shrink: (each) => `SREM @ ${each((_, i) => `${i}`)}`,
  },
  zset: {
    type: 'zset',
    build: (each) => `ZADD @ ${each((m, i) => `${((i * 7) % 10) * 1.1} ${m}`)}`,
    shrink: zrem,
  },
  lex: { type: 'zset', build: (each) => `ZADD @ ${each((m) => `0 ${m}`)}`, shrink: zrem },
  geo: {
    type: 'zset',
    build: (each) => `GEOADD @ ${each((m, i) => `13.${i * 7} 38.${i * 3} ${m}`)}`,
    shrink: zrem,
  },
  stream: {
    type: 'stream',
    build: (each) =>
      `${each((m, i) => `XADD @ ${entryId(i)} a ${m};`)} XGROUP CREATE @ g0 0;` +
      'XREADGROUP GROUP g0 alice COUNT 2 STREAMS @ >',
    shrink: (each) => `XDEL @ ${each((_, i) => entryId(i - shrunkSize + 1))}`,
  },
  arrays: {
    type: 'array',
    build: (each) => `ARINSERT @ ${each()}`,
    shrink: () => 'ARDELRANGE @ 2 7',
  },
  vectors: {
    type: 'vectorset',
    build: (each) => each((m, i) => `VADD @ VALUES 3 ${vector(i)} ${m} SETATTR {"n":${i}};`),
    shrink: (each) => each((m) => `VREM @ ${m};`),
  },
  json: {
    type: 'ReJSON-RL',
    build: (each) =>
      `JSON.SET @ $ {${each((m) => `"k${m}":1,`).replaceAll(' ', '')}` +
      '"n":2,"s":"x","b":true,"l":[1,2,3],"o":{"n":1.5}}',
    shrink: (each) => each((m) => `JSON.DEL @ $.k${m};`),
  },
  bloom: { type: 'MBbloom--', build: (each) => `BF.INSERT @ CAPACITY ${limit} ITEMS ${each()}` },
  cuckoo: {
    type: 'MBbloomCF',
    build: (each) => `CF.INSERT @ CAPACITY ${limit} ITEMS ${each()}`,
    shrink: (each) => each((m) => `CF.DEL @ ${m};`),
  },
  sketch: {
    type: 'CMSk-TYPE',
    build: (each) => `CMS.INITBYDIM @ 8 2; CMS.INCRBY @ ${each((m, i) => `${m} ${i}`)}`,
  },
  topk: { type: 'TopK-TYPE', build: (each) => `TOPK.RESERVE @ 4 4 2 0.9; TOPK.ADD @ ${each()}` },
  digest: {
    type: 'TDIS-TYPE',
    build: (each) => `TDIGEST.CREATE @ COMPRESSION 5; TDIGEST.ADD @ ${each((_, i) => vector(i))}`,
  },
  series: {
    type: 'TSDB-TYPE',
    build: (each) =>
      'TS.CREATE @ CHUNK_SIZE 48 DUPLICATE_POLICY SUM LABELS kind series; TS.CREATE @:sum;' +
      `TS.CREATERULE @ @:sum AGGREGATION sum 4; TS.MADD ${each((_, i) => `@ ${i + 1} ${i / 2}`)}`,
    shrink: () => 'TS.DEL @ 3 7',
  },
  suggestions: {
    type: 'trietype0',
    build: (each) => each((m, i) => `FT.SUGADD @ ${m} ${i + 1};`),
    shrink: (each) => each((m) => `FT.SUGDEL @ ${m};`),
  },
  document: {
    type: 'hash',
    build: (each) => `HSET @ t walnut g red n 1 v AAAABBBB ${each((m) => `${m} 1`)}`,
    shrink: (each) => `HDEL @ ${each()}`,
    expire: (atMs) => `HPEXPIREAT @ ${atMs} FIELDS 1 t`,
  },
} satisfies Record<string, Kind>;
export type KindName = keyof typeof kinds;

export const schema = 'SCHEMA t TEXT g TAG n NUMERIC';

/** Splits a list of commands in the notation of `Kind.build`. */
export function commandsOf(lines: string, key = ''): Words[] {
  const all = lines.replaceAll('@', key).split(';');
  return all.map((line) => line.trim().split(' ')).filter(([name]) => name !== '');
}

/** Returns the commands that build a value, in the notation of `Kind.build`. */
export function valueOfKind(name: KindName, { life, size }: Shape): string {
  if (life === 'missing') return '';
  const { build, expire, shrink }: Kind = kinds[name];
  const from =
    (first: number): Each =>
    (make = (member) => member) =>
      members.map(make).slice(first, sizes[size]).join(' ');
  const distant = `PEXPIREAT @ ${2 * startMs}`;
  const ttl = {
    lasting: '',
    expired: `PEXPIREAT @ ${earlyMs}`,
    expiring: `PEXPIREAT @ ${lateMs}`,
    'expired fields': expire?.(earlyMs) ?? distant,
    'expiring fields': expire?.(lateMs),
  }[life];
  return [build(from(0)), size === 'shrunk' ? shrink?.(from(shrunkSize)) : '', ttl].join(';');
}

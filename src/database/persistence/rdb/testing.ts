/** Test helpers that generate random data sets, save them to bytes and load them again. */

import { latin1Bytes } from '../../../common/base/bytes.ts';
import { uint64Max } from '../../../common/base/integer.ts';
import { Prng } from '../../../common/base/prng.ts';
import { Keyspace, type KeyspaceOptions } from '../../../storage/keyspace/keyspace.ts';
import { Id } from '../../../storage/structures/id.ts';
import { encodingOf, encodings, rootOf, types } from '../../../storage/values/value.ts';
import { putFlags } from '../../../storage/values/zset/zset.ts';
import { Digester } from '../../engine/digest.ts';
import { arraysOf, arrayTag } from '../../types/array/tag.ts';
import '../../types/registry.ts';
import { type LoadTarget, RdbReader, type RdbReaderOptions } from './rdb-reader.ts';
import { RdbWriter, type RdbWriterOptions } from './rdb-writer.ts';
import { rdbVersions } from './types.ts';

export const testNowMs = 1_700_000_000_000;

export function testKeyspace(seed: number, options: Partial<KeyspaceOptions> = {}): Keyspace {
  const keyspace = new Keyspace({ databases: 4, random: new Prng(seed), ...options });
  keyspace.setTime(testNowMs);
  return keyspace;
}

/** Adds keys of all types and encodings to the keyspace. */
export function fillAtRandom(keyspace: Keyspace, random: Prng, keys: number): void {
  for (let i = 0; i < keys; i++) addKey(keyspace, random, { number: i });
}

/** Like `fillAtRandom`, limited to what Redis 7.0 supports: no arrays and no field TTLs. */
export function fillAsOldServers(keyspace: Keyspace, random: Prng, keys: number): void {
  for (let i = 0; i < keys; i++) {
    const kind = random.below(kinds - 1);
    addKey(keyspace, random, { number: 2 * i, kind: kind === arrayKind ? kinds - 1 : kind });
  }
}

const kinds = 7;
const arrayKind = 5;

/** Hash fields get TTLs only if `number` is odd. */
function addKey(
  keyspace: Keyspace,
  random: Prng,
  { number, kind }: { readonly number: number; readonly kind?: number },
): void {
  const db = keyspace.databases[random.below(3)];
  const { hashes, lists, sets, zsets } = keyspace.values;
  const key = latin1Bytes(random.below(4) === 0 ? `${number}` : `key:${number}`);
  const count = random.below(5) === 0 ? 1 + random.below(400) : 1 + random.below(8);
  let ref = 0;
  switch (kind ?? random.below(kinds)) {
    case 0: {
      const value = someText(random, random.below(8) === 0 ? 3000 : 60);
      ref = db.addString(key, 0, key.length, value, 0, value.length);
      break;
    }
    case 1:
      ref = db.addCollection(key, 0, key.length, types.list, encodings.listpack, lists.create());
      for (let i = 0; i < count; i++) {
        const element = someText(random, 100);
        lists.grow(ref, element.length, 1);
        lists.pushTail(ref, element, 0, element.length);
      }
      break;
    case 2: {
      const first = someText(random, 20);
      const encoding = sets.encodingFor(first, 0, first.length, 1);
      ref = db.addCollection(key, 0, key.length, types.set, encoding, sets.create(encoding));
      const isInteger = random.below(2) === 0;
      for (let i = 0; i < count; i++) {
        const member = isInteger
          ? latin1Bytes(`${random.next32() - 2 ** 31}`)
          : someText(random, 80);
        sets.add(ref, member, 0, member.length);
      }
      break;
    }
    case 3: {
      const encoding = zsets.encodingFor(1, 0);
      ref = db.addCollection(key, 0, key.length, types.zset, encoding, zsets.create(encoding));
      for (let i = 0; i < count; i++) {
        const member = someText(random, 80);
        zsets.put(ref, someScore(random), putFlags.increment, member, 0, member.length);
      }
      break;
    }
    case 4: {
      const { stream } = types;
      const root = keyspace.values.streams.create();
      ref = db.addCollection(key, 0, key.length, stream, encodings.stream, root);
      fillStream(keyspace, ref, random, count);
      break;
    }
    case arrayKind: {
      const arrays = arraysOf(keyspace.values);
      const root = arrays.create();
      ref = db.addCollection(key, 0, key.length, arrayTag, encodings.registered, root);
      for (let i = 0; i < count; i++) {
        // RDB files have a separate encoding for doubles.
        const isDouble = random.below(4) === 0;
        const value = isDouble ? latin1Bytes(`${random.below(999) / 8}`) : someText(random, 20);
        const index = random.below(9) === 0 ? uint64Max - BigInt(1 + i) : random.below(40);
        arrays.set(root, random.below(2) === 0 ? i : index, value, 0, value.length);
      }
      if (random.below(2) === 0) arrays.setInserted(root, random.below(count));
      break;
    }
    default: {
      ref = db.addCollection(key, 0, key.length, types.hash, encodings.listpack, hashes.create());
      // Hashes with the same fields share one copy of the field names (values/form.ts).
      const isAlike = random.below(2) === 0;
      for (let i = 0; i < count; i++) {
        const field = isAlike ? latin1Bytes(`field:${i}`) : someText(random, 80);
        const value = someText(random, 80);
        hashes.set(ref, field, 0, field.length, value, 0, value.length);
        if (number % 2 === 0 || random.below(2) === 0) continue;
        hashes.setTime(ref, field, 0, field.length, testNowMs + random.below(1_000_000_000));
      }
      if (encodingOf(keyspace.arena, ref) === encodings.listpack) hashes.forms.settle(ref);
    }
  }
  if (random.below(4) === 0) db.setExpiry(ref, testNowMs + random.below(1_000_000_000));
}

/** Adds entries to a stream, assigns some to consumers as pending, and deletes some. */
function fillStream(keyspace: Keyspace, ref: number, random: Prng, count: number): void {
  const { streams } = keyspace.values;
  const { groups } = streams;
  const root = rootOf(keyspace.arena, ref);
  const id = new Id().setFirst(testNowMs);
  const ids: Id[] = [];
  for (let i = 0; i < count; i++) {
    const value = someText(random, 60);
    const bounds = Int32Array.of(0, Math.min(1, value.length), 0, value.length);
    id.lowLow += 1 + random.below(3);
    streams.append(ref, id, value, bounds, 0, 1);
    ids.push(new Id().copy(id));
  }
  for (let i = random.below(3); i > 0; i--) {
    const name = latin1Bytes(`group:${i}`);
    const group = groups.create(root, name, 0, name.length, id, BigInt(random.below(9) - 1));
    for (let k = random.below(3); k > 0; k--) {
      const consumer = groups.createConsumer(group, name, 0, k, testNowMs - k);
      for (const pending of ids) {
        if (random.below(3) === 0) groups.assign(group, consumer, pending, testNowMs, k);
      }
    }
  }
  for (const deleted of ids) if (random.below(10) === 0) streams.delete(ref, deleted);
}

/** Returns up to `most` bytes: a number, compressible text or random bytes. */
function someText(random: Prng, most: number): Uint8Array {
  const length = random.below(most + 1);
  switch (random.below(4)) {
    case 0:
      return latin1Bytes(`${(random.next32() - 2 ** 31) * (random.below(2) === 0 ? 1 : 65_537)}`);
    case 1:
      return latin1Bytes('abcabcabd'.repeat(most).slice(0, length));
    default:
      return random.bytes(length);
  }
}

function someScore(random: Prng): number {
  switch (random.below(6)) {
    case 0:
      return random.float() * 1e9;
    case 1:
      return -(2 ** random.below(80));
    case 2:
      return Number.POSITIVE_INFINITY;
    default:
      return random.below(20);
  }
}

export const testWriterOptions: RdbWriterOptions = {
  version: rdbVersions.redis72,
  compresses: true,
  sums: true,
  clocks: 'none',
  nowMs: testNowMs,
  lfuDecayMinutes: 1,
  aux: [['redis-ver', '7.2.6']],
};

/** Saves the keyspace to bytes. `units` is the amount of work per `RdbWriter.step` call. */
export function saved(
  keyspace: Keyspace,
  options: Partial<RdbWriterOptions> = {},
  units = 1000,
): Uint8Array {
  const blocks: Uint8Array[] = [];
  const sink = {
    write(bytes: Uint8Array, start: number, end: number): void {
      blocks.push(bytes.slice(start, end));
    },
  };
  const writer = new RdbWriter(keyspace.arena, sink, { ...testWriterOptions, ...options });
  writer.begin(keyspace.databases.map(({ roots }) => roots));
  while (!writer.step(units));
  const file = new Uint8Array(blocks.reduce((sum, block) => sum + block.length, 0));
  let at = 0;
  for (const block of blocks) {
    file.set(block, at);
    at += block.length;
  }
  return file;
}

export function testReader(
  keyspace: LoadTarget,
  options: Partial<RdbReaderOptions> = {},
): RdbReader {
  return new RdbReader({
    keyspace,
    nowMs: testNowMs,
    dropsExpired: true,
    checksSum: true,
    sanitizes: false,
    replaces: false,
    ...options,
  });
}

const overwritten = 0xa5;

/**
 * Feeds the file to the reader in chunks that end at the offsets `ends`. Each `step` call processes
 * about `slice` bytes.
 */
export function feedAll(
  reader: RdbReader,
  file: Uint8Array,
  ends: readonly number[] = [],
  slice = 1 << 20,
): RdbReader {
  let at = 0;
  let next = 0;
  let piece = new Uint8Array(0);
  for (;;) {
    const progress = reader.step(slice);
    if (progress === 'done' || progress === 'failed') return reader;
    if (progress === 'more') continue;
    // Overwrite the chunk, which the reader must not use after it has asked for more ('hungry').
    piece.fill(overwritten);
    if (at === file.length) {
      reader.end();
      return reader;
    }
    const end = Math.min(ends[next++] ?? file.length, file.length);
    // Copy the chunk, so that a read past its end cannot succeed.
    piece = file.slice(at, Math.max(end, at + 1));
    reader.feed(piece, 0, piece.length);
    at += piece.length;
  }
}

export function digestOf(keyspace: Keyspace): string {
  return new Digester(keyspace).dataSet();
}

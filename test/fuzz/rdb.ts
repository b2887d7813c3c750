/**
 * Fuzzes RDB files and RESTORE payloads. Loading must produce a valid keyspace or an error, use
 * memory proportional to the input, and leak nothing.
 */
import assert from 'node:assert/strict';
import { latin1Bytes } from '../../src/common/base/bytes.ts';
import { uint64Max } from '../../src/common/base/integer.ts';
import { Prng } from '../../src/common/base/prng.ts';
import { PayloadReader, PayloadWriter } from '../../src/database/persistence/rdb/payload.ts';
import {
  digestOf,
  feedAll,
  fillAtRandom,
  saved,
  testKeyspace,
  testReader,
} from '../../src/database/persistence/rdb/testing.ts';
import { rdbVersions, valueTypes } from '../../src/database/persistence/rdb/types.ts';
import type { Arrays } from '../../src/database/types/array/arrays.ts';
import { ArrayCursor, countOf } from '../../src/database/types/array/cursor.ts';
import { arraysOf, arrayTag } from '../../src/database/types/array/tag.ts';
import { vectorWords } from '../../src/database/types/vector-set/layout.ts';
import { vectorSetsOf, vectorSetTag } from '../../src/database/types/vector-set/tag.ts';
import type { VectorSets } from '../../src/database/types/vector-set/vector-sets.ts';
import { Vector } from '../../src/database/types/vector-set/vector-space.ts';
import type { Keyspace } from '../../src/storage/keyspace/keyspace.ts';
import type { Arena } from '../../src/storage/memory/arena.ts';
import { PoisonedArena } from '../../src/storage/memory/testing.ts';
import { Element } from '../../src/storage/structures/element.ts';
import { Id } from '../../src/storage/structures/id.ts';
import { nodeAt } from '../../src/storage/structures/vectors/layout.ts';
import { listLength } from '../../src/storage/values/list.ts';
import { type Streams, StreamTrim } from '../../src/storage/values/stream/stream.ts';
import { greatestId, smallestId } from '../../src/storage/values/stream/stream-cursor.ts';
import { encodingOf, encodings, rootOf, typeOf, types } from '../../src/storage/values/value.ts';
import { BorrowedPrng } from './borrowed-prng.ts';
import { joined } from './mutation.ts';
import type { Target } from './target.ts';

const key = latin1Bytes('key');
/** Keyspaces are recreated after this many uses, so that old damage cannot affect later inputs. */
const usesMax = 1000;
/**
 * The fraction of inputs that are also saved and reloaded. That check costs as much as all the
 * other checks together.
 */
const readAgainShare = 0.1;
/**
 * The memory allowed per input byte. LZF expands data by a factor of at most 88, and conversion to
 * a hash table adds some more.
 */
const growthMax = 120;
const growthFree = 100_000;

/**
 * Two keyspaces that are reused across inputs, which is cheaper than creating them. Each input
 * finds them empty and identically seeded. They are recreated after an error.
 */
class Bench {
  readonly #chance = new BorrowedPrng();
  readonly arena = new PoisonedArena();
  readonly keyspace = testKeyspace(1, { arena: this.arena, random: this.#chance });
  /** The keyspace that loads the data saved by the first one. */
  readonly second = testKeyspace(8, { random: this.#chance });
  readonly payloads = new PayloadReader(this.keyspace);
  readonly bytesBefore = this.arena.usedBytes;
  #uses = 0;

  begin(): void {
    this.#uses++;
    this.#chance.source = new Prng(1);
  }

  get isWorn(): boolean {
    return this.#uses === usesMax;
  }
}

let spare: Bench | undefined;

/** Runs `work` on the keyspaces, then checks that they are valid and empty. */
function onBench(random: Prng, work: (bench: Bench) => boolean): boolean {
  const bench = spare ?? new Bench();
  spare = undefined;
  bench.begin();
  const isAccepted = work(bench);
  if (random.chance(readAgainShare)) assertReadAgain(bench);
  assertUsable(bench);
  if (!bench.isWorn) spare = bench;
  return isAccepted;
}

export const rdbFiles: Target = {
  name: 'rdb',
  make(random) {
    const source = testKeyspace(random.below(100));
    fillAtRandom(source, random, 1 + random.below(8));
    const version = random.chance(0.3) ? rdbVersions.redis70 : rdbVersions.redis72;
    return saved(source, { sums: false, compresses: random.chance(0.5), version });
  },
  read: (bytes, random) =>
    onBench(random, ({ arena, bytesBefore, keyspace }) => {
      const reader = testReader(keyspace, {
        checksSum: false,
        sanitizes: random.chance(0.5),
        dropsExpired: random.chance(0.3),
      });
      feedAll(reader, bytes, [random.below(bytes.length + 1)]);
      assert.ok(arena.usedBytes <= bytesBefore + growthMax * bytes.length + growthFree);
      return reader.error === undefined;
    }),
};

const chance = new BorrowedPrng();
/** Holds the values from which valid payloads are created. */
const source = testKeyspace(1, { random: chance });
const writer = new PayloadWriter(source);

export const payloads: Target = {
  name: 'payload',
  make(random) {
    chance.source = random;
    fillAtRandom(source, random, 1);
    const found: number[] = [];
    for (const db of source.databases) db.traversal.collect(0, found);
    writer.write(found[0]);
    for (const db of source.databases) source.empty(db, false);
    const made = writer.bytes.slice(0, writer.length);
    return made[0] === valueTypes.streamListpacks3 ? withProducers(made, random) : made;
  },
  read: (bytes, random) =>
    onBench(random, ({ arena, bytesBefore, keyspace, payloads: reader }) => {
      reader.sanitizes = random.chance(0.5);
      const whole = joined(key, bytes);
      const record = reader.read(whole, 0, key.length, key.length, whole.length);
      assert.ok(arena.usedBytes <= bytesBefore + growthMax * bytes.length + growthFree);
      if (record !== 0) keyspace.databases[0].add(record);
      return record !== 0;
    }),
};

/** The size of the version and checksum at the end of a payload. */
const footBytes = 10;

/** Appends the idempotent producer state that Redis 8.6 writes after a stream's groups. */
function withProducers(payload: Uint8Array, random: Prng): Uint8Array {
  const length = (): number => random.below(64);
  const several = (make: () => readonly number[]): readonly number[] => {
    const count = random.below(5);
    return [count, ...Array.from({ length: count }, make).flat()];
  };
  const name = (): readonly number[] => [1, random.below(8)];
  const messages = () => several(() => [...name(), length(), length()]);
  const producers = several(() => [...name(), ...messages()]);
  const end = payload.length - footBytes;
  const reported = Uint8Array.of(length(), length(), ...producers, length(), length());
  const made = joined(joined(payload.subarray(0, end), reported), payload.subarray(end));
  made[0] = valueTypes.streamListpacks4;
  return made;
}

/** Exercises a value with operations that would fail if its invariants were broken. */
function use({ arena, values }: Keyspace, ref: number): void {
  const { hashes, lists, sets, zsets } = values;
  const word = latin1Bytes('word');
  const type = typeOf(arena, ref);
  switch (type) {
    case types.list:
      for (let i = listLength(arena, ref); i > 1; i--) {
        if (i % 2 === 0) lists.popHead(ref);
        else lists.popTail(ref);
      }
      lists.pushHead(ref, word, 0, word.length);
      break;
    case types.hash:
      hashes.set(ref, word, 0, word.length, word, 0, word.length);
      if (encodingOf(arena, ref) === encodings.listpack) hashes.convert(ref);
      hashes.delete(ref, word, 0, word.length);
      break;
    case types.set:
      sets.add(ref, word, 0, word.length);
      if (encodingOf(arena, ref) !== encodings.table) sets.convert(ref, encodings.table);
      sets.remove(ref, word, 0, word.length);
      break;
    case types.zset:
      zsets.put(ref, 1.5, 0, word, 0, word.length);
      zsets.convertToLarge(ref);
      while (zsets.length(ref) > 1 && zsets.cursor.seek(ref, 0)) {
        const member = zsets.cursor.member;
        const bytes = member.bytes.slice(member.start, member.end);
        zsets.remove(ref, bytes, 0, bytes.length);
      }
      break;
    case types.stream:
      useStream(values.streams, ref, rootOf(arena, ref));
      break;
    case vectorSetTag:
      useVectors(arena, vectorSetsOf(values), ref);
      break;
    case arrayTag:
      useArray(arena, arraysOf(values), rootOf(arena, ref));
      break;
    case types.string:
      break;
    default:
      // For other registered types, computing the digest is the only check.
      break;
  }
}

/** Removes all elements but one, and adds one. */
function useVectors(arena: Arena, sets: VectorSets, ref: number): void {
  const root = rootOf(arena, ref);
  const vector = new Vector();
  const name = new Element();
  const word = latin1Bytes('word');
  sets.readVector(ref, nodeAt(arena, root, 0), vector);
  sets.put(ref, vector, 10, word, 0, word.length);
  while (sets.fact(ref, vectorWords.count) > 1) {
    sets.readName(nodeAt(arena, root, 1), name);
    const bytes = name.bytes.slice(name.start, name.end);
    assert.ok(sets.remove(ref, bytes, 0, bytes.length));
  }
}

/** Iterates in both directions, adds one element and removes the others. */
function useArray(arena: Arena, arrays: Arrays, root: number): void {
  const cursor = new ArrayCursor(arena);
  const element = new Element();
  const word = latin1Bytes('word');
  for (const [from, to] of [
    [0, uint64Max],
    [uint64Max, 0],
  ] as const) {
    cursor.begin(root, from, to);
    while (cursor.next()) cursor.read(element);
  }
  arrays.set(root, 7, word, 0, word.length);
  arrays.remove(root, 8, uint64Max);
  arrays.remove(root, 0, 6);
  assert.equal(countOf(arena, root), 1);
}

function useStream(streams: Streams, ref: number, root: number): void {
  const { cursor, groups } = streams;
  const word = latin1Bytes('word');
  const ids: Id[] = [];
  for (const isForward of [true, false]) {
    cursor.begin(root, smallestId, greatestId, isForward, true);
    while (cursor.next()) {
      ids.push(new Id().copy(cursor.id));
      while (cursor.pairs > 0) cursor.readPair();
    }
  }
  const id = streams.lastId(ref, new Id());
  if (id.increment()) {
    streams.append(ref, id, word, Int32Array.of(0, 4, 0, 4), 0, 1);
    assert.ok(streams.has(ref, id));
  }
  const group = groups.find(root, word, 0, 4) || groups.create(root, word, 0, 4, smallestId, -1n);
  const consumer = groups.createConsumer(group, word, 0, 4, 0);
  for (const pending of ids) groups.assign(group, consumer, pending, 0, 1);
  for (const deleted of ids.slice(0, ids.length >>> 1)) streams.delete(ref, deleted);
  const plan = new StreamTrim();
  plan.by = 'length';
  plan.length = Math.floor(streams.length(ref) / 3);
  streams.trim(ref, plan);
  assert.equal(streams.length(ref), plan.length);
}

/** Asserts that the keyspace can be saved and reloaded. */
function assertReadAgain({ keyspace, second }: Bench): void {
  const reader = feedAll(testReader(second, { dropsExpired: false }), saved(keyspace));
  assert.equal(reader.error, undefined);
  assert.equal(digestOf(second), digestOf(keyspace));
  for (const db of second.databases) second.empty(db, false);
}

/** Asserts that every value in the keyspace can be used and freed. */
function assertUsable({ bytesBefore, keyspace }: Bench): void {
  for (const db of keyspace.databases) {
    const found: number[] = [];
    for (let place = 0; place >= 0;) place = db.traversal.collect(place, found);
    for (const ref of found) use(keyspace, ref);
    keyspace.empty(db, false);
  }
  assert.equal(keyspace.arena.usedBytes, bytesBefore);
}

/**
 * Reads a time series in versions 0 to 9 of Redis's RDB encoding (docs/formats/time-series.md). The
 * value is a sequence of items, each of which is an integer, a double or a string. The parser is a
 * generator that is given one item at a time.
 *
 * (1) Each chunk of samples is decoded, checked and encoded again, so a corrupt chunk never reaches
 *     the arena (the off-heap memory that holds the data).
 * (2) The encoded value contains the name of the series. The reader ignores that name and uses the
 *     key instead.
 */
import { latin1, textBytesMax } from '../../../common/base/bytes.ts';
import type { ModuleItem } from '../../../storage/keyspace/auxiliary.ts';
import type { Arena } from '../../../storage/memory/arena.ts';
import { encodings } from '../../../storage/values/value.ts';
import {
  aggregatorNames,
  chunkBytesMax,
  chunkBytesMin,
} from '../../engine/config/compaction-policy.ts';
import type { ModuleInput } from '../../persistence/rdb/module-codec.ts';
import { more, type ValueBuilder, whole } from '../../persistence/rdb/value-builder.ts';
import type { TypeReader } from '../../persistence/type-codecs.ts';
import { Accumulator } from './accumulator.ts';
import { decodeChunk, overreadBytes } from './chunk-decoder.ts';
import { plainSampleBytes } from './chunk-encoder.ts';
import { type Label, labelBytes, labelBytesMax } from './labels.ts';
import { chunkHeadBytes, chunkWords, rootWords, setTextAt } from './layout.ts';
import { encodingFlags } from './rdb-writer.ts';
import { addRule, nameOfKey, openUntil, saveState } from './rules.ts';
import { Samples } from './samples.ts';
import type { Series } from './series.ts';
import { createRoot, policyNames } from './settings.ts';
import { timeSeriesTag } from './tag.ts';
import { bucketStart, highOf, lowOf, plus, type Time, timeMax, timeOf } from './time.ts';

/** The version in which each part of the format was introduced. */
const since = {
  options: 1,
  chunks: 2,
  policy: 3,
  meanOverflow: 4,
  alignment: 6,
  noResetFlags: 7,
  ignore: 8,
  hasSamples: 9,
} as const;

/** Redis lets a chunk grow beyond the maximum CHUNK_SIZE before splitting the chunk. */
const storedChunkBytesMax = 2 * chunkBytesMax;
const noBucket = 2n ** 64n - 1n;

type Parser<Result = void> = Generator<void, Result, ModuleItem | undefined>;

class Invalid {
  readonly what: string;

  constructor(what: string) {
    this.what = what;
  }
}

function check(isValid: boolean, what: string): asserts isValid {
  if (!isValid) throw new Invalid(what);
}

export class TimeSeriesReader implements TypeReader {
  readonly #builder: ValueBuilder;
  readonly #input: ModuleInput;
  readonly #arena: Arena;
  readonly #samples = new Samples();
  #parser!: Parser;
  #version = 0;
  #root = 0;
  /** An item that the parser has looked at but not consumed. */
  #peeked: ModuleItem | undefined;
  /** The chunk being read, in the layout that it has in the arena. */
  #chunk = new Int32Array(0);

  constructor(builder: ValueBuilder, input: ModuleInput) {
    this.#builder = builder;
    this.#input = input;
    this.#arena = builder.host.arena;
  }

  begin(version: number): void {
    this.#version = version;
    this.#peeked = undefined;
    this.#parser = this.#parse();
    this.#parser.next();
  }

  step(): number {
    const input = this.#input;
    const outcome = input.item();
    if (outcome < 0) return outcome;
    try {
      return this.#parser.next(input.lastItem).done ? whole : more;
    } catch (error) {
      if (!(error instanceof Invalid)) throw error;
      return input.input.fail(`Invalid time series: ${error.what}`);
    }
  }

  get #series(): Series {
    return this.#builder.host.values.store(timeSeriesTag).series;
  }

  *#parse(): Parser {
    yield* this.#header();
    let last = 0;
    for (let left = yield* this.#count(); left > 0; left--) last = yield* this.#rule(last);
    const isCompressed = this.#arena.i32(this.#root, rootWords.isCompressed) !== 0;
    for (let left = yield* this.#count(); left > 0; left--) {
      if (this.#version < since.chunks) yield* this.#sample();
      else if (isCompressed) yield* this.#compressedChunk();
      else yield* this.#plainChunk();
    }
    this.#samples.clear();
  }

  *#header(): Parser {
    const version = this.#version;
    yield* this.#bytes();
    const retention = yield* this.#time();
    const size = (yield* this.#count()) * (version < since.chunks ? plainSampleBytes : 1);
    const options = version < since.options ? encodingFlags.uncompressed : yield* this.#count();
    let policy = 0;
    let source: string | undefined;
    if (version >= since.chunks) {
      // Skip the last sample and the number of samples, which can be derived from the chunks.
      yield* this.#integer();
      yield* this.#double();
      yield* this.#integer();
      if (version >= since.policy) policy = yield* this.#count();
      if ((yield* this.#count()) !== 0) source = yield* this.#text();
    }
    check(policy < policyNames.length, 'unknown duplicate policy');
    const ignoredTime = version < since.ignore ? 0 : yield* this.#time();
    const ignoredValue = version < since.ignore ? 0 : yield* this.#double();
    const labels = yield* this.#labels();
    const arena = this.#arena;
    this.#root = createRoot(arena, {
      retention,
      isCompressed: (options & encodingFlags.uncompressed) === 0,
      chunkBytes: Math.min(validSize(size), chunkBytesMax),
      policy: policyNames[policy],
      ignoredTime,
      ignoredValue,
      labels,
    });
    this.#builder.createCollection(timeSeriesTag, encodings.registered, this.#root);
    setTextAt(arena, this.#root, rootWords.name, nameOfKey(arena, this.#builder.ref));
    setTextAt(arena, this.#root, rootWords.source, source);
  }

  *#labels(): Parser<Label[]> {
    const labels: Label[] = [];
    for (let left = yield* this.#count(), bytes = 0; left > 0; left--) {
      const label = [yield* this.#text(), yield* this.#text()] as const;
      bytes += labelBytes(label);
      check(bytes <= labelBytesMax, 'the labels are larger than 4 MiB');
      labels.push(label);
    }
    return labels;
  }

  /**
   * Reads a compaction rule and appends it to the series' list. `last` is the previous rule, or 0.
   */
  *#rule(last: number): Parser<number> {
    const version = this.#version;
    const destination = yield* this.#text();
    const duration = yield* this.#time();
    const alignment = version < since.alignment ? 0 : yield* this.#time();
    const aggregator = aggregatorNames[(yield* this.#count()) - 1];
    check(duration > 0 && aggregator !== undefined, 'invalid compaction rule');
    const start = version < since.options ? noBucket : yield* this.#integer();
    const isOpen = start <= timeMax;
    const state = new Accumulator(aggregator);
    const hasSamples = version < since.hasSamples ? isOpen : (yield* this.#count()) !== 0;
    state.count = hasSamples ? 1 : 0;
    yield* this.#state(state);
    const definition = { destination, aggregator, duration, alignment };
    const rule = addRule(this.#arena, this.#root, definition, last);
    if (!isOpen) return rule;
    openUntil(this.#arena, rule, plus(bucketStart(timeOf(start), definition), duration));
    saveState(this.#arena, rule, state);
    return rule;
  }

  *#state(state: Accumulator): Parser {
    const version = this.#version;
    const { aggregator } = state;
    state.primary = yield* this.#double();
    if (aggregator === 'min' || aggregator === 'max' || aggregator === 'range') {
      state.secondary = yield* this.#double();
      if (version < since.hasSamples) yield* this.#skipResetByte();
    } else if (aggregator === 'avg') {
      state.count = yield* this.#double();
      check(Number.isSafeInteger(state.count) && state.count >= 0, 'invalid compaction rule');
      if (version >= since.meanOverflow && (yield* this.#count()) !== 0) state.secondary = 1;
    } else if (aggregator === 'twa') {
      yield* this.#weightedState(state);
    } else if (aggregator.includes('.')) {
      state.secondary = yield* this.#double();
      state.count = yield* this.#count();
    } else if (
      version >= since.policy &&
      (aggregator === 'first' || version < since.noResetFlags)
    ) {
      const isReset = (yield* this.#count()) !== 0;
      if (aggregator === 'first') state.count = isReset ? 0 : 1;
    }
  }

  /**
   * In older versions, the minimum and maximum may be followed by a flag, stored as a one-byte
   * string. Skips the flag if it is present.
   */
  *#skipResetByte(): Parser {
    const item = yield* this.#item();
    const isFlag = item instanceof Uint8Array && item.length === 1 && item[0] <= 1;
    if (!isFlag) this.#peeked = item;
  }

  *#weightedState(state: Accumulator): Parser {
    state.lastTime = timeOf(yield* this.#integer());
    state.secondary = yield* this.#double();
    // The bucket's bounds and the last timestamp are skipped, because they repeat other fields.
    yield* this.#integer();
    yield* this.#integer();
    state.firstTime = timeOf(yield* this.#integer());
    yield* this.#integer();
    state.hasPrevious = (yield* this.#count()) === 0;
    state.count = yield* this.#count();
    yield* this.#integer();
  }

  *#sample(): Parser {
    const time = yield* this.#time();
    const value = yield* this.#double();
    // Early releases of the Redis module could store two samples with the same timestamp. The
    // second sample replaces the first.
    check(time >= this.#series.lastTime(this.#root), 'the samples are out of order');
    this.#series.upsert(this.#root, { time, value }, (_old, added) => added);
  }

  *#plainChunk(): Parser {
    yield* this.#integer();
    const count = yield* this.#count();
    yield* this.#integer();
    const data = yield* this.#bytes();
    check(count * plainSampleBytes <= data.length, 'a chunk is truncated');
    this.#stage(data, count);
    this.#appendStaged(data.length);
  }

  *#compressedChunk(): Parser {
    yield* this.#integer();
    const count = yield* this.#count();
    const bits = yield* this.#count();
    const firstValue = yield* this.#integer();
    const firstTime = yield* this.#integer();
    // Skip the encoder's state: the last timestamp, delta and value, and the numbers of leading and
    // trailing zeros.
    for (let i = 0; i < 5; i++) yield* this.#integer();
    const data = yield* this.#bytes();
    // Each sample after the first takes at least two bits.
    check(bits <= 8 * data.length && 2 * (count - 1) <= bits, 'a chunk is truncated');
    const chunk = this.#stage(data, count);
    chunk[chunkWords.isCompressed] = 1;
    chunk[chunkWords.bits] = bits;
    chunk.set([lowOf(firstTime), highOf(firstTime)], chunkWords.firstTime);
    chunk.set([lowOf(firstValue), highOf(firstValue)], chunkWords.firstValue);
    this.#appendStaged(data.length);
  }

  #stage(data: Uint8Array, count: number): Int32Array {
    check(data.length <= storedChunkBytesMax, 'a chunk is larger than 2 MiB');
    const words = Math.ceil((chunkHeadBytes + data.length + overreadBytes) / 4);
    if (this.#chunk.length < words) this.#chunk = new Int32Array(words);
    new Uint8Array(this.#chunk.buffer).set(data, chunkHeadBytes);
    this.#chunk.fill(0, 0, chunkWords.data);
    this.#chunk[chunkWords.count] = count;
    return this.#chunk;
  }

  #appendStaged(size: number): void {
    if (this.#chunk[chunkWords.count] === 0) return;
    const series = this.#series;
    const samples = this.#samples;
    check(decodeChunk(this.#chunk, 0, samples), 'a chunk is corrupt');
    let previous = series.isEmpty(this.#root) ? -1 : series.lastTime(this.#root);
    for (let i = 0; i < samples.count; i++) {
      const time = samples.time(i);
      check(time > previous, 'the samples are out of order');
      previous = time;
    }
    check(previous <= timeMax, 'a timestamp is out of range');
    series.appendChunk(this.#root, samples, validSize(size));
  }

  *#item(): Parser<ModuleItem | undefined> {
    const item = this.#peeked ?? (yield);
    this.#peeked = undefined;
    return item;
  }

  *#integer(): Parser<bigint> {
    const item = yield* this.#item();
    check(typeof item === 'bigint', 'expected an integer');
    return item;
  }

  *#count(): Parser<number> {
    const count = Number(yield* this.#integer());
    check(Number.isSafeInteger(count), 'a number is out of range');
    return count;
  }

  *#time(): Parser<Time> {
    const time = yield* this.#integer();
    check(time <= timeMax, 'a timestamp is out of range');
    return timeOf(time);
  }

  *#double(): Parser<number> {
    const item = yield* this.#item();
    check(typeof item === 'number', 'expected a double');
    return item;
  }

  /** Reads a string. The returned bytes are valid until the next item is read. */
  *#bytes(): Parser<Uint8Array> {
    const item = yield* this.#item();
    check(item instanceof Uint8Array, 'expected a string');
    return item;
  }

  *#text(): Parser<string> {
    const bytes = yield* this.#bytes();
    check(bytes.length <= textBytesMax, 'a name or label is longer than 1 MiB');
    return latin1(bytes, 0, bytes.length);
  }
}

/** Rounds a chunk size up to a valid size. Old releases of the Redis module allowed any size. */
function validSize(size: number): number {
  return Math.max(chunkBytesMin, 8 * Math.ceil(size / 8));
}

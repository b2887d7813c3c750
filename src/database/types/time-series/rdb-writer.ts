/**
 * Writes a time series in version 9 of Redis's RDB encoding (docs/formats/time-series.md). The
 * series is read through a `View`, which is either the live data or a snapshot.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import type { View } from '../../../storage/memory/view.ts';
import type { ModuleOutput } from '../../persistence/rdb/module-codec.ts';
import type { TypeWriter } from '../../persistence/type-codecs.ts';
import { Accumulator } from './accumulator.ts';
import {
  chunkAt,
  chunkHeadBytes,
  chunkWords,
  rootDoubles,
  rootWords,
  rulesOf,
  ruleWords,
  textAt,
} from './layout.ts';
import { destinationName, loadState, openBucket } from './rules.ts';
import { settingsOf } from './settings.ts';
import { highOf, lowOf, type Time } from './time.ts';

/** The bits of the encoded series' options field. */
export const encodingFlags = { uncompressed: 1, compressed: 2 } as const;

/** `step` measures its work in elements. This many bytes of a chunk count as one element. */
const bytesPerElement = 64;
/**
 * A compressed chunk records the numbers of leading and trailing zero bits in the XOR of
 * consecutive values. For an empty chunk, Redis stores this value for both numbers.
 */
const noWindowZeros = 32;

export class TimeSeriesWriter implements TypeWriter {
  readonly #view: View;
  readonly #output: ModuleOutput;
  #root = 0;
  #next = 0;
  #data = new Uint8Array(0);

  constructor(view: View, output: ModuleOutput) {
    this.#view = view;
    this.#output = output;
  }

  begin(root: number): void {
    const view = this.#view;
    const output = this.#output;
    const settings = settingsOf(view, root);
    const chunks = view.i32(root, rootWords.chunks);
    const last = chunks === 0 ? 0 : chunkAt(view, root, chunks - 1);
    const source = textAt(view, root, rootWords.source);
    this.#root = root;
    this.#next = 0;
    this.#text(textAt(view, root, rootWords.name) ?? '');
    this.#time(settings.retention);
    output.unsigned(settings.chunkBytes);
    output.unsigned(settings.isCompressed ? encodingFlags.compressed : encodingFlags.uncompressed);
    if (last === 0) output.unsigned(0);
    else this.#pair(last, chunkWords.lastTime);
    output.double(last === 0 ? 0 : view.f64(last, chunkWords.lastValue >> 1));
    output.unsigned(view.f64(root, rootDoubles.samples));
    output.unsigned(view.i32(root, rootWords.policy));
    output.unsigned(source === undefined ? 0 : 1);
    if (source !== undefined) this.#text(source);
    this.#time(settings.ignoredTime);
    output.double(settings.ignoredValue);
    output.unsigned(settings.labels.length);
    for (const text of settings.labels.flat()) this.#text(text);
    const rules = [...rulesOf(view, root)];
    output.unsigned(rules.length);
    for (const rule of rules) this.#rule(rule);
    // Redis expects at least one chunk.
    output.unsigned(Math.max(1, chunks));
    if (chunks === 0) this.#emptyChunk(settings.chunkBytes, settings.isCompressed);
  }

  step(elements: number): boolean {
    const view = this.#view;
    const chunks = view.i32(this.#root, rootWords.chunks);
    for (let left = elements; left > 0 && this.#next < chunks;) {
      const chunk = chunkAt(view, this.#root, this.#next++);
      left -= view.i32(chunk, chunkWords.size) / bytesPerElement;
      this.#chunk(chunk);
    }
    return this.#next === chunks;
  }

  #rule(rule: number): void {
    const view = this.#view;
    const output = this.#output;
    const state = loadState(view, rule, new Accumulator('sum'));
    // A sample count that was loaded from a file can grow past the largest count that the RDB
    // reader accepts. Clamp it so that the output can be loaded.
    state.count = Math.min(state.count, Number.MAX_SAFE_INTEGER);
    const { aggregator, count } = state;
    this.#text(destinationName(view, rule));
    this.#pair(rule, ruleWords.duration);
    this.#pair(rule, ruleWords.alignment);
    output.unsigned(view.i32(rule, ruleWords.aggregator) + 1);
    this.#time(openBucket(view, rule) ?? -1);
    output.unsigned(count > 0 ? 1 : 0);
    output.double(state.primary);
    if (aggregator === 'min' || aggregator === 'max' || aggregator === 'range') {
      output.double(state.secondary);
    } else if (aggregator === 'avg') {
      output.double(count);
      output.unsigned(state.secondary);
    } else if (aggregator === 'first') {
      output.unsigned(count > 0 ? 0 : 1);
    } else if (aggregator === 'twa') {
      this.#weightedState(rule, state);
    } else if (aggregator.includes('.')) {
      output.double(state.secondary);
      output.unsigned(count);
    }
  }

  #weightedState(rule: number, state: Accumulator): void {
    const output = this.#output;
    this.#time(state.lastTime);
    output.double(state.secondary);
    this.#time(state.entry);
    this.#pair(rule, ruleWords.end);
    this.#time(state.firstTime);
    this.#time(state.lastTime);
    output.unsigned(state.hasPrevious ? 0 : 1);
    output.unsigned(state.count);
    output.unsigned(0);
  }

  #chunk(chunk: number): void {
    const view = this.#view;
    const output = this.#output;
    const size = view.i32(chunk, chunkWords.size);
    const bits = view.i32(chunk, chunkWords.bits);
    if (view.i32(chunk, chunkWords.isCompressed) === 0) {
      this.#pair(chunk, chunkWords.firstTime);
      output.unsigned(view.i32(chunk, chunkWords.count));
      output.unsigned(size);
    } else {
      output.unsigned(size);
      output.unsigned(view.i32(chunk, chunkWords.count));
      output.unsigned(bits);
      const { firstTime, firstValue, lastDelta, lastTime, lastValue } = chunkWords;
      for (const word of [firstValue, firstTime, lastTime, lastDelta, lastValue]) {
        this.#pair(chunk, word);
      }
      output.unsigned(view.i32(chunk, chunkWords.window) & 0xff);
      output.unsigned(view.i32(chunk, chunkWords.window) >>> 8);
    }
    // Pad the data with zeros after the last bit. Redis needs them, because it appends new samples
    // directly to the buffer that it loads.
    const data = this.#zeros(size);
    const used = (bits + 7) >>> 3;
    const bytes = view.bytes(chunk);
    const start = view.base(chunk) + chunkHeadBytes;
    data.set(bytes.subarray(start, start + used));
    if ((bits & 7) !== 0) data[used - 1] &= (1 << (bits & 7)) - 1;
    output.string(data, 0, size);
  }

  #emptyChunk(size: number, isCompressed: boolean): void {
    const head = isCompressed
      ? [size, 0, 0, 0, 0, 0, 0, 0, noWindowZeros, noWindowZeros]
      : [0, 0, size];
    for (const number of head) this.#output.unsigned(number);
    this.#output.string(this.#zeros(size), 0, size);
  }

  #zeros(size: number): Uint8Array {
    if (this.#data.length < size) this.#data = new Uint8Array(size);
    return this.#data.fill(0, 0, size);
  }

  #pair(ref: number, word: number): void {
    this.#output.unsigned64(this.#view.i32(ref, word), this.#view.i32(ref, word + 1));
  }

  #time(time: Time): void {
    this.#output.unsigned64(lowOf(time), highOf(time));
  }

  #text(text: string): void {
    this.#output.string(latin1Bytes(text), 0, text.length);
  }
}

/**
 * The RDB encoding of a top-k sketch: k, width, depth, decay, the buckets, the heap, and then the
 * item of each heap entry with a trailing NUL. The sizes below are in bytes.
 *
 *   heap entry   fingerprint (4) | item length (4) | unused (8) | count (4) | padding (4)
 *
 * Starling stores the state of the sketch's random number generator in the padding of the first
 * entry. Redis ignores the padding.
 */
import type { View } from '../../../storage/memory/view.ts';
import type { ModuleOutput } from '../../persistence/rdb/module-codec.ts';
import { RdbString } from '../../persistence/rdb/rdb-input.ts';
import { murmur32 } from '../probabilistic/murmur32.ts';
import {
  beginString,
  type Decoding,
  type Encoding,
  type SketchReader,
  writePart,
} from '../probabilistic/rdb.ts';
import {
  bucketBytes,
  bucketsPart,
  entryBytes,
  entryWord,
  entryWords,
  fingerprintSeed,
  heapPart,
  isWithinLimits,
  itemOf,
  limitsText,
  topKFields,
  wordsPerEntry,
} from './layout.ts';
import type { TopKStore } from './store.ts';

const storedEntryBytes = 24;
const countAt = 16;
const paddingAt = 20;
const entriesPerStep = 256;
const noBytes = new Uint8Array(0);
/**
 * The item of an unused heap entry is stored as a single NUL, and so is an item that is the empty
 * string. A single NUL means the empty string only if the entry has this fingerprint.
 */
const emptyItemFingerprint = murmur32(noBytes, 0, 0, fingerprintSeed) | 0;

export function* decode(reader: SketchReader<TopKStore>): Decoding {
  const invalid = 'Invalid top-k sketch';
  const { store } = reader;
  const [k, width, depth] = yield* reader.integers(3);
  const decay = yield* reader.double();
  yield* reader.check(k * width * depth > 0 && decay > 0 && decay <= 1, invalid);
  yield* reader.check(isWithinLimits(k, width, depth), `A top-k sketch exceeds ${limitsText}`);
  reader.create(store.createRoot([k, width, depth, decay]));
  yield* reader.part(width * depth * bucketBytes);
  const text = new RdbString();
  const stored = yield* reader.string(text);
  yield* reader.check(stored.length === k * storedEntryBytes, invalid);
  reader.root = store.addPart(reader.root, k * entryBytes);
  loadHeap(store, reader.root, new DataView(stored.buffer, stored.byteOffset, stored.length));
  for (let entry = 0; entry < k; entry++) {
    const item = yield* reader.string(text);
    yield* reader.check(item.at(-1) === 0, invalid);
    const { root } = reader;
    const fingerprint = entryWord(store.arena, root, entry, entryWords.fingerprint);
    if (item.length > 1 || fingerprint === emptyItemFingerprint) {
      store.setItem(root, entry, item.subarray(0, -1));
    }
    store.arena.setF64(root, topKFields.owned, entry + 1);
  }
}

function loadHeap(store: TopKStore, root: number, stored: DataView): void {
  const heap = store.cursor.open(root, heapPart);
  for (
    let at = 0, word = 0;
    at < stored.byteLength;
    at += storedEntryBytes, word += wordsPerEntry
  ) {
    heap.setI32(word + entryWords.fingerprint, stored.getInt32(at, true));
    heap.setI32(word + entryWords.count, stored.getInt32(at + countAt, true));
  }
  store.arena.setF64(root, topKFields.random, stored.getInt32(paddingAt, true));
}

export function* encode(view: View, root: number, to: ModuleOutput): Encoding {
  const { output } = to;
  const k = view.f64(root, topKFields.k);
  to.unsigned(k);
  to.unsigned(view.f64(root, topKFields.width));
  to.unsigned(view.f64(root, topKFields.depth));
  to.double(view.f64(root, topKFields.decay));
  yield* writePart(view, root, bucketsPart, to);
  beginString(to, k * storedEntryBytes);
  for (let entry = 0; entry < k; entry++) {
    const word = (index: number): number => entryWord(view, root, entry, index);
    output.int64(word(entryWords.fingerprint), word(entryWords.length));
    output.int64(0, 0);
    output.int64(word(entryWords.count), entry === 0 ? view.f64(root, topKFields.random) : 0);
    if ((entry + 1) % entriesPerStep === 0) yield;
  }
  for (let entry = 0; entry < k; entry++) {
    const item = itemOf(view, root, entry) ?? noBytes;
    beginString(to, item.length + 1);
    output.raw(item, 0, item.length);
    output.byte(0);
    if ((entry + 1) % entriesPerStep === 0) yield;
  }
}

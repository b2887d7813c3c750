/** The two external formats of a cuckoo filter: its RDB encoding and the header of CF.SCANDUMP. */
import type { View } from '../../../storage/memory/view.ts';
import type { ModuleOutput } from '../../persistence/rdb/module-codec.ts';
import { HeaderReader, HeaderWriter } from '../probabilistic/chunks.ts';
import { filterBytesMax, partCount, partLength, partsOf } from '../probabilistic/layout.ts';
import {
  type Decoding,
  type Encoding,
  type SketchReader,
  writePart,
} from '../probabilistic/rdb.ts';
import { type CuckooHead, type CuckooStore, cuckooFields, subFilterBytes } from './store.ts';

const rdbVersion = 4;
const headerBytes = 38;
export const subFiltersMax = 65_536;

export interface Header extends CuckooHead {
  readonly subFilters: number;
}

export function headerOf(view: View, root: number): Header {
  const entries = Object.entries(cuckooFields).map(([name, field]) => [
    name,
    view.f64(root, field),
  ]);
  return { ...(Object.fromEntries(entries) as CuckooHead), subFilters: partCount(view, root) };
}

export function totalBytes(header: Header): number {
  let bytes = 0;
  for (let i = 0; i < header.subFilters; i++) bytes += subFilterBytes(header, i);
  return bytes;
}

function isPowerOfTwo(value: number, max: number): boolean {
  return value >= 1 && value <= max && (value & (value - 1)) === 0;
}

function isValid(header: Header): boolean {
  const { bucketSize, buckets, deletes, expansion, items, iterationsMax, subFilters } = header;
  return (
    Number.isSafeInteger(items) &&
    Number.isSafeInteger(deletes) &&
    isPowerOfTwo(buckets, 2 ** 31) &&
    bucketSize >= 1 &&
    bucketSize <= 255 &&
    iterationsMax >= 1 &&
    iterationsMax <= 65_535 &&
    subFilters >= 1 &&
    subFilters <= subFiltersMax &&
    (expansion === 0 ? subFilters === 1 : isPowerOfTwo(expansion, 32_768))
  );
}

export function* decode(reader: SketchReader<CuckooStore>): Decoding {
  const invalid = 'Invalid cuckoo filter';
  yield* reader.check(
    reader.version === rdbVersion,
    'Cuckoo filters of RedisBloom 1 are not supported',
  );
  const [subFilters, buckets, items, deletes, bucketSize, iterationsMax, expansion] =
    yield* reader.integers(7);
  const header = { subFilters, buckets, items, deletes, bucketSize, iterationsMax, expansion };
  yield* reader.check(isValid(header), invalid);
  yield* reader.check(
    totalBytes(header) <= filterBytesMax,
    'A cuckoo filter exceeds the limit of 2000 MiB',
  );
  reader.create(reader.store.create(header));
  for (let i = 0; i < subFilters; i++) {
    const [ownBuckets] = yield* reader.integers(1);
    yield* reader.check(ownBuckets * bucketSize === subFilterBytes(header, i), invalid);
    yield* reader.part(ownBuckets * bucketSize);
  }
}

export function* encode(view: View, root: number, output: ModuleOutput): Encoding {
  const { bucketSize, buckets, deletes, expansion, items, iterationsMax, subFilters } = headerOf(
    view,
    root,
  );
  for (const value of [subFilters, buckets, items, deletes, bucketSize, iterationsMax, expansion]) {
    output.unsigned(value);
  }
  for (const part of partsOf(view, root)) {
    output.unsigned(partLength(view, root, part) / bucketSize);
    yield* writePart(view, root, part, output);
  }
}

export function encodeHeader(view: View, root: number): Uint8Array {
  const { bucketSize, buckets, deletes, expansion, items, iterationsMax, subFilters } = headerOf(
    view,
    root,
  );
  const header = new HeaderWriter(headerBytes);
  for (const value of [items, buckets, deletes, subFilters]) header.unsigned(8, value);
  for (const value of [bucketSize, iterationsMax, expansion]) header.unsigned(2, value);
  return header.bytes;
}

/** Returns undefined if the header is invalid. The caller checks the total size. */
export function decodeHeader(bytes: Uint8Array): Header | undefined {
  if (bytes.length !== headerBytes) return undefined;
  const reader = new HeaderReader(bytes);
  const [items, buckets, deletes, subFilters, bucketSize, iterationsMax, expansion] = [
    8, 8, 8, 8, 2, 2, 2,
  ].map((size) => reader.unsigned(size));
  const header = { subFilters, buckets, items, deletes, bucketSize, iterationsMax, expansion };
  return isValid(header) ? header : undefined;
}

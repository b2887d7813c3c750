/** The two external formats of a Bloom filter: its RDB encoding and the header of BF.SCANDUMP. */
import type { View } from '../../../storage/memory/view.ts';
import type { ModuleOutput } from '../../persistence/rdb/module-codec.ts';
import { HeaderReader, HeaderWriter } from '../probabilistic/chunks.ts';
import { filterBytesMax, partsOf } from '../probabilistic/layout.ts';
import {
  type Decoding,
  type Encoding,
  type SketchReader,
  writePart,
} from '../probabilistic/rdb.ts';
import {
  type BloomStore,
  bloomFields,
  bloomOptions,
  fieldsOf,
  type SubFilter,
  subFilterFields,
} from './store.ts';

const rdbVersion = 4;
/**
 * The maximum number of sub-filters, and also of hash functions. Each additional sub-filter or hash
 * function halves the error rate, which cannot go below the smallest positive double, 2^-1074.
 */
const halvingsMax = 1100;
const headBytes = 20;
const subFilterBytes = 53;

interface Head {
  readonly items: number;
  readonly count: number;
  readonly options: number;
  readonly expansion: number;
}

export interface Header extends Head {
  readonly subFilters: readonly SubFilter[];
}

function isValidHead({ count, expansion, items, options }: Head): boolean {
  const mayGrow = (options & bloomOptions.nonScaling) === 0;
  return (
    Number.isSafeInteger(items) &&
    count >= 1 &&
    count <= halvingsMax &&
    options < 16 &&
    (options & bloomOptions.hash64) !== 0 &&
    expansion >= (mayGrow ? 1 : 0) &&
    expansion < 2 ** 32
  );
}

function isValidSubFilter(filter: SubFilter): boolean {
  const { bits, bitsPerItem, capacity, errorRate, hashes, items, log2Bits } = filter;
  return (
    Number.isSafeInteger(capacity) &&
    capacity >= 1 &&
    Number.isSafeInteger(items) &&
    errorRate > 0 &&
    errorRate < 1 &&
    bitsPerItem > 0 &&
    hashes >= 1 &&
    hashes <= halvingsMax &&
    bits > 0 &&
    bits % 8 === 0 &&
    (log2Bits === 0 || bits === 2 ** log2Bits)
  );
}

export function subFiltersOf(view: View, root: number): SubFilter[] {
  return partsOf(view, root).map((part) => {
    const entries = Object.entries(subFilterFields).map(([name, field]) => [
      name,
      view.f64(root, part + field),
    ]);
    return Object.fromEntries(entries) as SubFilter;
  });
}

export function* decode(reader: SketchReader<BloomStore>): Decoding {
  const invalid = 'Invalid Bloom filter';
  yield* reader.check(
    reader.version === rdbVersion,
    'Bloom filters of RedisBloom 1 are not supported',
  );
  const [items, count, options, expansion] = yield* reader.integers(4);
  yield* reader.check(isValidHead({ items, count, options, expansion }), invalid);
  reader.create(reader.store.create(items, options, expansion));
  for (let i = 0, bytes = 0; i < count; i++) {
    const [capacity] = yield* reader.integers(1);
    const errorRate = yield* reader.double();
    const [hashes] = yield* reader.integers(1);
    const bitsPerItem = yield* reader.double();
    const [bits, log2Bits] = yield* reader.integers(2);
    const filter = { capacity, errorRate, hashes, bitsPerItem, bits, log2Bits, items: 0 };
    bytes += bits / 8;
    yield* reader.check(isValidSubFilter(filter), invalid);
    yield* reader.check(bytes <= filterBytesMax, 'A Bloom filter exceeds the limit of 2000 MiB');
    yield* reader.part(bits / 8, fieldsOf(filter));
    const [added] = yield* reader.integers(1);
    yield* reader.check(Number.isSafeInteger(added), invalid);
    const { root, store } = reader;
    store.arena.setF64(root, store.lastPart(root) + subFilterFields.items, added);
  }
}

export function* encode(view: View, root: number, output: ModuleOutput): Encoding {
  const parts = partsOf(view, root);
  output.unsigned(view.f64(root, bloomFields.items));
  output.unsigned(parts.length);
  output.unsigned(view.f64(root, bloomFields.options));
  output.unsigned(view.f64(root, bloomFields.expansion));
  for (const [i, filter] of subFiltersOf(view, root).entries()) {
    output.unsigned(filter.capacity);
    output.double(filter.errorRate);
    output.unsigned(filter.hashes);
    output.double(filter.bitsPerItem);
    output.unsigned(filter.bits);
    output.unsigned(filter.log2Bits);
    yield* writePart(view, root, parts[i], output);
    output.unsigned(filter.items);
  }
}

export function encodeHeader(view: View, root: number): Uint8Array {
  const subFilters = subFiltersOf(view, root);
  const header = new HeaderWriter(headBytes + subFilters.length * subFilterBytes);
  header.unsigned(8, view.f64(root, bloomFields.items));
  header.unsigned(4, subFilters.length);
  header.unsigned(4, view.f64(root, bloomFields.options));
  header.unsigned(4, view.f64(root, bloomFields.expansion));
  for (const filter of subFilters) {
    header.unsigned(8, filter.bits / 8);
    header.unsigned(8, filter.bits);
    header.unsigned(8, filter.items);
    header.double(filter.errorRate);
    header.double(filter.bitsPerItem);
    header.unsigned(4, filter.hashes);
    header.unsigned(8, filter.capacity);
    header.unsigned(1, filter.log2Bits);
  }
  return header.bytes;
}

/** Returns undefined if the header is invalid. The caller checks the total size. */
export function decodeHeader(bytes: Uint8Array): Header | undefined {
  if (bytes.length < headBytes) return undefined;
  const header = new HeaderReader(bytes);
  const [items, count, options, expansion] = [8, 4, 4, 4].map((size) => header.unsigned(size));
  const head = { items, count, options, expansion };
  if (!isValidHead(head) || bytes.length !== headBytes + count * subFilterBytes) return undefined;
  const subFilters: SubFilter[] = [];
  while (subFilters.length < count) {
    const length = header.unsigned(8);
    const filter = {
      bits: header.unsigned(8),
      items: header.unsigned(8),
      errorRate: header.double(),
      bitsPerItem: header.double(),
      hashes: header.unsigned(4),
      capacity: header.unsigned(8),
      log2Bits: header.unsigned(1),
    };
    if (!isValidSubFilter(filter) || filter.bits !== 8 * length) return undefined;
    subFilters.push(filter);
  }
  return { ...head, subFilters };
}

/**
 * Returns true if `filter` can be appended to a Bloom filter that has `count` sub-filters, and the
 * result would still pass validation when it is saved and loaded again.
 */
export function canAppend(count: number, filter: SubFilter): boolean {
  return count < halvingsMax && isValidSubFilter(filter);
}

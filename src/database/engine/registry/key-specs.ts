/**
 * Key specs locate the keys of a request. Command definitions declare them, and COMMAND INFO shows
 * them.
 *
 * A spec says where the keys begin: at an index, after a keyword, or at an unknown position. It
 * also says which arguments from there on are keys: either a range of arguments, or a list whose
 * length is given by a count argument.
 *
 * Some commands also have a key finder, a function that parses the request (key-finders.ts). The
 * finder is used if a spec is `incomplete` or `unknown`, or has option-dependent flags
 * (`variable_flags`). The finder is also preferred to a keyword search, which cannot distinguish an
 * option from a value with the same spelling and does not see a repeated option.
 *
 * (1) Every position found is less than the argument count. A request that contradicts its specs
 *     has no keys, and its handler reports the error.
 * (2) Arguments marked `not_key` (shard channels) are not keys, but a cluster routes them like
 *     keys.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { assert } from '../../../common/base/assert.ts';
import { parseInt64, parseSafeInteger } from '../../../common/base/number.ts';
import { type FlagTable, maskOf } from './flag-words.ts';

/**
 * Flags that say how a command uses a key. The bit values are internal; clients see the names in
 * `keyFlagWords`.
 */
export const keyFlags = {
  readOnly: 1 << 0,
  readWrite: 1 << 1,
  overwrite: 1 << 2,
  remove: 1 << 3,
  access: 1 << 4,
  update: 1 << 5,
  insert: 1 << 6,
  delete: 1 << 7,
  notKey: 1 << 8,
  incomplete: 1 << 9,
  variableFlags: 1 << 10,
} as const;

export const keyFlagWords: FlagTable = [
  ['RO', keyFlags.readOnly],
  ['RW', keyFlags.readWrite],
  ['OW', keyFlags.overwrite],
  ['RM', keyFlags.remove],
  ['access', keyFlags.access],
  ['update', keyFlags.update],
  ['insert', keyFlags.insert],
  ['delete', keyFlags.delete],
  ['not_key', keyFlags.notKey],
  ['incomplete', keyFlags.incomplete],
  ['variable_flags', keyFlags.variableFlags],
];

/** A negative `startFrom` counts from the end and searches backwards. */
export type BeginSearch =
  | { readonly by: 'index'; readonly index: number }
  | {
      readonly by: 'keyword';
      readonly keyword: string;
      /** The keyword in lower case, for comparing. */
      readonly word: string;
      readonly startFrom: number;
    }
  | { readonly by: 'unknown' };

/**
 * `lastKey` is relative to the first key or, if negative, to the end of the request. If `limit` is
 * greater than 1, only the first 1/`limit` of the remaining arguments are keys. `countAt` and
 * `firstKey` are relative to the position that `BeginSearch` found.
 */
export type FindKeys =
  | {
      readonly by: 'range';
      readonly lastKey: number;
      readonly step: number;
      readonly limit: number;
    }
  | {
      readonly by: 'count';
      readonly countAt: number;
      readonly firstKey: number;
      readonly step: number;
    }
  | { readonly by: 'unknown' };

export interface KeySpec {
  readonly flags: number;
  readonly begin: BeginSearch;
  readonly find: FindKeys;
  readonly notes?: string;
}

/** One key at a fixed index. */
export function keyAt(index: number, flags: string): KeySpec {
  return keyRange(index, flags, { lastKey: 0, step: 1 });
}

/** Keys from a fixed index to the end. */
export function keysFrom(index: number, flags: string): KeySpec {
  return keyRange(index, flags, { lastKey: -1, step: 1 });
}

/** A range of keys that starts at a fixed index. */
export function keyRange(
  index: number,
  flags: string,
  range: { readonly lastKey: number; readonly step: number },
): KeySpec {
  return {
    flags: maskOf(flags, keyFlagWords),
    begin: { by: 'index', index },
    find: { by: 'range', ...range, limit: 0 },
  };
}

/** A count at a fixed index, followed by that many keys, `step` arguments apart. */
export function countedKeys(index: number, flags: string, step = 1): KeySpec {
  return {
    flags: maskOf(flags, keyFlagWords),
    begin: { by: 'index', index },
    find: { by: 'count', countAt: 0, firstKey: 1, step },
  };
}

/** Keys that cannot be derived from argument positions. */
export function unknownKeys(flags: string): KeySpec {
  return {
    flags: maskOf(flags, keyFlagWords),
    begin: { by: 'unknown' },
    find: { by: 'unknown' },
  };
}

/**
 * Keys after a keyword. `lastKey` and `limit` select one key, all remaining arguments, or a
 * fraction of them (see `FindKeys`).
 */
export function keysAfter(
  begin: { readonly keyword: string; readonly startFrom: number },
  flags: string,
  range: { readonly lastKey: number; readonly limit: number },
): KeySpec {
  return {
    flags: maskOf(flags, keyFlagWords),
    begin: { by: 'keyword', word: asciiLower(begin.keyword), ...begin },
    find: { by: 'range', step: 1, ...range },
  };
}

/** Returns the spec with a note for COMMAND INFO. */
export function noted(spec: KeySpec, notes: string): KeySpec {
  return { ...spec, notes };
}

/**
 * A request: argument i is bytes [bounds[2i], bounds[2i + 1]). Argument 0 is the command's name.
 */
export interface Request {
  readonly bytes: Uint8Array;
  readonly bounds: Int32Array;
  readonly count: number;
}

/** Finds keys that specs cannot describe and adds them to `into`, which starts empty. */
export type KeyFinder = (request: Request, into: KeyPositions) => void;

/** The fields of a command that are needed to find its keys. */
export interface KeyTable {
  readonly keySpecs: readonly KeySpec[];
  readonly keyFinder: KeyFinder | undefined;
}

/**
 * The argument indexes of a request's keys, and the `keyFlags` of each key. An instance is reused
 * from request to request.
 */
export class KeyPositions {
  /** Only the first `count` entries are valid. Both arrays are replaced when they need to grow. */
  indexes = new Int32Array(16);
  flags = new Int32Array(16);
  count = 0;

  clear(): void {
    this.count = 0;
  }

  add(index: number, flags: number): void {
    if (this.count === this.indexes.length) this.#grow();
    this.indexes[this.count] = index;
    this.flags[this.count] = flags;
    this.count++;
  }

  #grow(): void {
    const indexes = new Int32Array(this.indexes.length * 2);
    const flags = new Int32Array(indexes.length);
    indexes.set(this.indexes);
    flags.set(this.flags);
    this.indexes = indexes;
    this.flags = flags;
  }
}

/** True when the command can name keys at all. */
export function mayHaveKeys(table: KeyTable): boolean {
  if (table.keyFinder !== undefined) return true;
  for (const spec of table.keySpecs) if ((spec.flags & keyFlags.notKey) === 0) return true;
  return false;
}

/** Finds the keys of a request, for ACL checks and COMMAND GETKEYS. */
export function findKeys(table: KeyTable, request: Request, into: KeyPositions): void {
  search(table, request, into, keyFlags.notKey);
}

/** Finds the keys and shard channels of a request, which together determine its slot. */
export function findRoutedKeys(table: KeyTable, request: Request, into: KeyPositions): void {
  search(table, request, into, 0);
}

function search(table: KeyTable, request: Request, into: KeyPositions, skip: number): void {
  into.clear();
  let useful = false;
  let needsFinder = false;
  for (const spec of table.keySpecs) {
    if ((spec.flags & skip) === 0) useful = true;
    if ((spec.flags & keyFlags.variableFlags) !== 0) needsFinder = true;
    if (spec.begin.by === 'keyword' && table.keyFinder !== undefined) needsFinder = true;
  }
  if (useful && !needsFinder && searchSpecs(table.keySpecs, request, into, skip)) return;
  into.clear();
  if (table.keyFinder !== undefined) table.keyFinder(request, into);
}

/**
 * Returns false if a spec is insufficient or the request contradicts it. The caller must then
 * discard the contents of `into`.
 */
function searchSpecs(
  specs: readonly KeySpec[],
  request: Request,
  into: KeyPositions,
  skip: number,
): boolean {
  for (const spec of specs) {
    if ((spec.flags & skip) !== 0) continue;
    const begin = beginOf(spec.begin, request);
    if (begin === keywordAbsent) continue;
    if (begin === keysUnknown) return false;
    if (!takeKeys(spec, begin, request, into)) return false;
    if ((spec.flags & keyFlags.incomplete) !== 0) return false;
  }
  return true;
}

const keywordAbsent = 0;
const keysUnknown = -1;

function beginOf(begin: BeginSearch, request: Request): number {
  switch (begin.by) {
    case 'index':
      return begin.index;
    case 'keyword':
      return afterKeyword(begin.word, begin.startFrom, request);
    case 'unknown':
      return keysUnknown;
  }
}

function afterKeyword(word: string, startFrom: number, request: Request): number {
  // A forward search skips the last argument, because no key could follow it.
  if (startFrom > 0) {
    for (let i = startFrom; i < request.count - 1; i++) {
      if (argumentIs(request, i, word)) return i + 1;
    }
  } else {
    for (let i = request.count + startFrom; i > 1; i--) {
      if (argumentIs(request, i, word)) return i + 1;
    }
  }
  return keywordAbsent;
}

function takeKeys(spec: KeySpec, begin: number, request: Request, into: KeyPositions): boolean {
  const find = spec.find;
  if (find.by === 'unknown') return false;
  let first = begin;
  let last: number;
  if (find.by === 'range') {
    last = lastOfRange(find, first, request.count);
    // A trailing list of keys can be empty, as in PFMERGE. The keys that earlier specs found remain
    // valid.
    if (find.lastKey < 0 && first === request.count && into.count > 0) return true;
  } else {
    const count = readCount(request, first + find.countAt);
    if (count < 0) return false;
    first += find.firstKey;
    last = first + (count - 1) * find.step;
  }
  if (last >= request.count || last < first) return false;
  for (let i = first; i <= last; i += find.step) into.add(i, spec.flags);
  return true;
}

function lastOfRange(
  range: { readonly lastKey: number; readonly limit: number },
  first: number,
  count: number,
): number {
  if (range.lastKey >= 0) return first + range.lastKey;
  if (range.limit === 0) return count + range.lastKey;
  assert(range.lastKey === -1, 'key spec: a limited range runs to the end');
  return first + Math.trunc((count - first) / range.limit) - 1;
}

/** Parses a count argument, or returns -1. Like Redis, keeps only the low 32 bits. */
function readCount(request: Request, index: number): number {
  if (index >= request.count) return -1;
  const { bytes, bounds } = request;
  const [start, end] = [bounds[2 * index], bounds[2 * index + 1]];
  const count = parseSafeInteger(bytes, start, end);
  if (count >= 0) return count | 0;
  const wide = parseInt64(bytes, start, end);
  return wide !== undefined && wide >= 0n ? Number(BigInt.asIntN(32, wide)) : -1;
}

/** Compares the argument with a lower-case word, ignoring case. */
export function argumentIs(request: Request, index: number, word: string): boolean {
  const start = request.bounds[2 * index];
  if (request.bounds[2 * index + 1] - start !== word.length) return false;
  for (let i = 0; i < word.length; i++) {
    const byte = request.bytes[start + i];
    const lower = byte >= 0x41 && byte <= 0x5a ? byte | 0x20 : byte;
    if (lower !== word.charCodeAt(i)) return false;
  }
  return true;
}

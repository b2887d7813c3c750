/**
 * A key finder is a function that locates the keys in a request. It is needed only for the few
 * commands whose key specs cannot describe all their keys or access flags. A finder parses only as
 * many options as it needs. For a request that the handler would reject, it might find too few keys
 * or none.
 */
import {
  argumentIs,
  type KeyFinder,
  type KeyPositions,
  keyFlags,
  type Request,
} from './key-specs.ts';

const reads = keyFlags.readOnly | keyFlags.access;
const overwrites = keyFlags.overwrite | keyFlags.update;
/** The bound of signed 64-bit integers. */
const int64Bound = 1n << 63n;
const changes = keyFlags.readWrite | keyFlags.access | keyFlags.update;

const readingSetOptions = ['get', 'ifeq', 'ifne', 'ifdeq', 'ifdne'] as const;

/** SET reads the old value only with GET or a condition on the value. */
function setKeys(request: Request, into: KeyPositions): void {
  let flags: number = overwrites;
  for (let i = 3; i < request.count; i++) {
    if (readingSetOptions.some((word) => argumentIs(request, i, word))) flags = changes;
  }
  into.add(1, flags);
}

/** DELEX reads the value only if the request has a condition. */
function delexKeys(request: Request, into: KeyPositions): void {
  const reading = request.count > 2 ? keyFlags.readWrite | keyFlags.access : keyFlags.remove;
  into.add(1, reading | keyFlags.delete);
}

/** BITFIELD is read-only if all its operations are GET. */
function bitfieldKeys(request: Request, into: KeyPositions): void {
  into.add(1, bitfieldOnlyReads(request) ? reads : changes);
}

function bitfieldOnlyReads(request: Request): boolean {
  for (let i = 2; i < request.count;) {
    const left = request.count - i - 1;
    if (argumentIs(request, i, 'get') && left >= 2) i += 3;
    else if (argumentIs(request, i, 'overflow') && left >= 1) i += 2;
    else return false;
  }
  return true;
}

/**
 * SORT: the source key and the last STORE target. The keys that BY and GET read are not reported,
 * because they depend on the data.
 */
function sortKeys(request: Request, into: KeyPositions): void {
  into.add(1, reads);
  let target = 0;
  for (let i = 2; i < request.count; i++) {
    if (argumentIs(request, i, 'limit')) i += 2;
    else if (argumentIs(request, i, 'get') || argumentIs(request, i, 'by')) i += 1;
    else if (argumentIs(request, i, 'store') && i + 1 < request.count) target = ++i;
  }
  if (target !== 0) into.add(target, overwrites);
}

function sortReadOnlyKeys(_request: Request, into: KeyPositions): void {
  into.add(1, reads);
}

/** GEORADIUS and GEORADIUSBYMEMBER: the key, and the target of every STORE and STOREDIST. */
function radiusKeys(firstOption: number): KeyFinder {
  return (request, into) => {
    into.add(1, reads);
    for (let i = firstOption; i + 1 < request.count; i++) {
      const isStore = argumentIs(request, i, 'store') || argumentIs(request, i, 'storedist');
      if (isStore) into.add(++i, overwrites);
    }
  };
}

/**
 * XREAD and XREADGROUP: the first half of the arguments after STREAMS. Skips GROUP's arguments,
 * because a group may be named "streams".
 */
function streamReadKeys(request: Request, into: KeyPositions): void {
  let i = 1;
  while (i < request.count && !argumentIs(request, i, 'streams')) {
    i += argumentIs(request, i, 'group') ? 3 : 1;
  }
  const keys = (request.count - i - 1) >> 1;
  for (let key = 1; key <= keys; key++) into.add(i + key, reads);
}

/**
 * Returns a finder for commands with a `numkeys` argument. It is the fallback when the key spec
 * rejects that argument as not an integer. Like Redis, the finder uses the argument's leading
 * digits and reports the keys without access flags.
 */
function countedKeys(countAt: number, storeAt: number): KeyFinder {
  return (request, into) => {
    const first = countAt + 1;
    const count = leadingInteger(request, countAt);
    if (count < 1 || count > request.count - first) return;
    for (let i = 0; i < count; i++) into.add(first + i, 0);
    if (storeAt !== 0) into.add(storeAt, 0);
  };
}

/**
 * Parses like `atoi`: whitespace, a sign and digits, ignoring the rest. Clamps the number to the
 * signed 64-bit range, and returns its low 32 bits.
 */
function leadingInteger({ bytes, bounds }: Request, index: number): number {
  const end = bounds[2 * index + 1];
  let at = bounds[2 * index];
  while (at < end && (bytes[at] === 0x20 || (bytes[at] >= 0x09 && bytes[at] <= 0x0d))) at++;
  const isNegative = at < end && bytes[at] === 0x2d;
  if (at < end && (isNegative || bytes[at] === 0x2b)) at++;
  let value = 0n;
  for (; at < end && bytes[at] >= 0x30 && bytes[at] <= 0x39 && value < int64Bound; at++) {
    value = value * 10n + BigInt(bytes[at] - 0x30);
  }
  const signed = isNegative ? -value : value;
  const clamped = signed >= int64Bound ? -1n : signed < -int64Bound ? 0n : signed;
  return Number(BigInt.asIntN(32, clamped));
}

const migrateOptions: Readonly<Record<string, number>> = { copy: 0, replace: 0, auth: 1, auth2: 2 };

/** MIGRATE: the single key or, if that is empty, all arguments after KEYS. */
function migrateKeys(request: Request, into: KeyPositions): void {
  const { bounds, count } = request;
  let first = 3;
  let end = 4;
  for (let i = 6; i < count; i++) {
    if (argumentIs(request, i, 'keys')) {
      first = i + 1;
      end = bounds[6] === bounds[7] ? count : first;
      break;
    }
    const option = Object.keys(migrateOptions).find((word) => argumentIs(request, i, word));
    if (option !== undefined) i += migrateOptions[option];
  }
  for (let i = first; i < end; i++)
    into.add(i, keyFlags.readWrite | keyFlags.access | keyFlags.delete);
}

/**
 * Finds the keys in the conditions of EXEC. Its row has no finder, so that COMMAND describes it as
 * Redis does. Returns false if the conditions are malformed.
 */
export function execKeys(request: Request, into: KeyPositions): boolean {
  let i = 1;
  while (i + 1 < request.count) {
    const hasValue = argumentIs(request, i, 'ifeq') || argumentIs(request, i, 'ifne');
    if (!hasValue && !argumentIs(request, i, 'nx') && !argumentIs(request, i, 'xx')) return false;
    into.add(i + 1, reads);
    i += hasValue ? 3 : 2;
  }
  return i === request.count;
}

/** The finders, by the names under which command definitions refer to them. */
export const keyFinders = {
  bitfield: bitfieldKeys,
  counted: countedKeys(1, 0),
  countedAfterTimeout: countedKeys(2, 0),
  countedIntoStore: countedKeys(2, 1),
  delex: delexKeys,
  georadius: radiusKeys(6),
  georadiusByMember: radiusKeys(5),
  migrate: migrateKeys,
  set: setKeys,
  sort: sortKeys,
  sortReadOnly: sortReadOnlyKeys,
  streamRead: streamReadKeys,
} as const satisfies Record<string, KeyFinder>;

export type KeyFinderName = keyof typeof keyFinders;

/**
 * SCAN, and the parts that SSCAN, HSCAN and ZSCAN share with it: cursor and option parsing, and the
 * reply format. A command uses these parts in this order:
 *
 *   const cursor = scanCursor(ctx, 2);                     before the key is looked up
 *   scanOptions.parse(args, 3, 'match');                   options from argument 3 onward
 *   scanElements(ctx, ref, cursor, write);                 `write` replies with one element
 *
 * A value with a compact encoding, such as a listpack, is returned in full, with 0 as the next
 * cursor.
 *
 * (1) Validation follows Redis's order, because the order decides which error a client sees. The
 *     cursor is checked first, then the key and its type, and then the options. If the key does not
 *     exist, the options are not checked.
 * (2) The MATCH pattern points into the request's bytes, so the options are valid only during the
 *     command that parsed them.
 * (3) In Raft mode, a cursor from another member starts the scan again. A scan may return an
 *     element twice, but must not miss one.
 */

import { asciiLower } from '../../../common/base/ascii.ts';
import { indexOfByte } from '../../../common/base/bytes.ts';
import { slotCount } from '../../../common/base/crc16.ts';
import { globMatch } from '../../../common/base/glob.ts';
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { KeyListing } from '../../../storage/keyspace/key-listing.ts';
import { keyAt, keyLength } from '../../../storage/structures/record.ts';
import {
  clientCursor,
  isClampedCursor,
  isForeignCursor,
  tableCursor,
  taggedCursor,
} from '../../../storage/structures/scan-cursor.ts';
import { TableScan } from '../../../storage/structures/table-walk.ts';
import { fieldTime } from '../../../storage/values/fields.ts';
import { hasTimes } from '../../../storage/values/timed-root.ts';
import { typeNames, typeOf } from '../../../storage/values/value.ts';
import type { Args } from '../../engine/args.ts';
import { untilNul } from '../../engine/config/c-text.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { stepBytes } from '../../engine/scheduling/long-reads.ts';

const countDefault = 10;
/** Records are collected before they are read, so that their cache misses overlap. */
const recordsAtOnce = 32;
const cursorMax = 2n ** 64n - 1n;

const star = 0x2a;
const plus = 0x2b;
const minus = 0x2d;
const zero = 0x30;

const notOfHscan = 'ERR NOVALUES option can only be used in HSCAN';
const notOfZscan = 'ERR NOSCORES option can only be used in ZSCAN';

const anyType = -2;

/**
 * The extra option that a command accepts besides MATCH and COUNT. The value `match` means that the
 * command has no extra option.
 */
type OwnOption = 'match' | 'type' | 'slot' | 'novalues' | 'noscores';

export class ScanOptions {
  count = countDefault;
  /** NOVALUES or NOSCORES: return only fields or members. */
  isNamesOnly = false;
  /**
   * The slot given with CLUSTERSCAN's SLOT option, or -1 to scan all slots. CLUSTERSCAN accepts
   * TYPE as well as SLOT.
   */
  slot = -1;
  /** A value of `types`, or `anyType`. */
  #type: number = anyType;
  #pattern: Uint8Array = new Uint8Array(0);
  #start = 0;
  #end = 0;
  #hasPattern = false;

  /** Whether TYPE was given. */
  get hasType(): boolean {
    return this.#type !== anyType;
  }

  /** Parses the options starting at argument `from`. */
  parse(args: Args, from: number, own: OwnOption): void {
    this.count = countDefault;
    this.isNamesOnly = false;
    this.slot = -1;
    this.#type = anyType;
    this.#hasPattern = false;
    let i = from;
    while (i < args.count) {
      if (this.#isNamesOnlyAt(args, i, own)) {
        this.isNamesOnly = true;
        i++;
        continue;
      }
      const hasValue = i + 1 < args.count;
      if (hasValue && args.is(i, 'count')) {
        this.count = args.integer(i + 1);
        if (this.count < 1) fail(replyErrors.syntax);
      } else if (hasValue && args.is(i, 'match')) {
        this.#setPattern(args, i + 1);
      } else if (hasValue && own === 'slot' && args.is(i, 'slot')) {
        this.slot = args.integerIn(i + 1, 0, slotCount - 1, 'ERR Invalid or out of range slot');
      } else if (hasValue && (own === 'type' || own === 'slot') && args.is(i, 'type')) {
        this.#type = typeNumber(args, i + 1);
      } else {
        fail(replyErrors.syntax);
      }
      i += 2;
    }
  }

  /** Returns options that stay valid after the handler has returned; see (2). */
  copy(): ScanOptions {
    const copied = new ScanOptions();
    copied.isNamesOnly = this.isNamesOnly;
    copied.#type = this.#type;
    copied.#hasPattern = this.#hasPattern;
    if (this.#hasPattern)
      copied.#pattern = new Uint8Array(this.#pattern.subarray(this.#start, this.#end));
    copied.#end = copied.#pattern.length;
    return copied;
  }

  /** Returns true if the bytes pass the MATCH filter. */
  matches(bytes: Uint8Array, start: number, end: number): boolean {
    if (!this.#hasPattern) return true;
    return globMatch(this.#pattern, this.#start, this.#end, bytes, start, end, false);
  }

  /** Returns true if the type passes the TYPE filter. */
  allows(type: number): boolean {
    return this.#type === anyType || this.#type === type;
  }

  #isNamesOnlyAt(args: Args, index: number, own: OwnOption): boolean {
    if (args.is(index, 'novalues')) return own === 'novalues' || fail(notOfHscan);
    return args.is(index, 'noscores') && (own === 'noscores' || fail(notOfZscan));
  }

  #setPattern(args: Args, index: number): void {
    this.#pattern = args.bytes;
    this.#start = args.start(index);
    this.#end = args.end(index);
    // Treat a lone `*` as no pattern, so that it also matches the empty string.
    this.#hasPattern = args.length(index) !== 1 || args.bytes[this.#start] !== star;
  }
}

/** The options of the running command. */
export const scanOptions = new ScanOptions();

function typeNumber(args: Args, index: number): number {
  const found = Object.entries(typeNames).find(([, name]) => args.is(index, asciiLower(name)));
  return Number(found?.[0] ?? fail(`ERR unknown type name '${untilNul(args.text(index))}'`));
}

/**
 * Parses the cursor at argument `index`. Like strtoul(), it accepts a sign or an empty string, and
 * ignores anything after a NUL. It also accepts 64-bit values, of which only the low 29 bits are
 * used.
 */
export function scanCursor({ args, engine, keyspace }: Context, index: number): number {
  const { bytes } = args;
  const start = args.start(index);
  const nul = indexOfByte(bytes, 0, start, args.end(index));
  const end = nul < 0 ? args.end(index) : nul;
  if (start === end) return 0;
  const isNegative = bytes[start] === minus;
  const from = isNegative || bytes[start] === plus ? start + 1 : start;
  if (from === end) fail(replyErrors.invalidCursor);
  let value = 0n;
  for (let at = from; at < end; at++) {
    const digit = bytes[at] - zero;
    if (digit < 0 || digit > 9) fail(replyErrors.invalidCursor);
    value = value * 10n + BigInt(digit);
    if (value > cursorMax) fail(replyErrors.invalidCursor);
  }
  if (engine.mode.movesSessions) {
    // The position is lost, so the scan would either end early or never end.
    if (isClampedCursor(Number(value))) fail(replyErrors.invalidCursor);
    if (isForeignCursor(keyspace.hasher, Number(value))) return 0;
  }
  return tableCursor(Number(BigInt.asUintN(32, isNegative ? -value : value)));
}

/**
 * Writes the next cursor and opens the result array. The caller must close the array by passing the
 * returned position to `closeArray`.
 */
export function beginScanReply(ctx: Context, next: number): number {
  const { reply } = ctx;
  reply.array(2);
  reply.bulkInteger(shownCursor(ctx, next));
  return reply.deferArray();
}

function shownCursor({ engine, keyspace }: Context, next: number): number {
  const cursor = clientCursor(next);
  return engine.mode.movesSessions ? taggedCursor(keyspace.hasher, cursor) : cursor;
}

/** A scan of a hash table, whose reply is written before the next cursor is known. */
class ScanCall {
  options = scanOptions;
  replied = 0;
  readonly table: TableScan;
  readonly #ctx: Context;
  readonly #cursorMark: number;
  readonly #arrayMark: number;

  constructor(ctx: Context, cursor: number) {
    this.#ctx = ctx;
    this.table = new TableScan(cursor, scanOptions.count);
    ctx.reply.array(2);
    this.#cursorMark = ctx.reply.deferBulkInteger();
    this.#arrayMark = ctx.reply.deferArray();
  }

  /** Ends a step. Returns true if it was the last one. */
  endStep(reply: ReplyWriter): boolean {
    if (!this.table.isDone) {
      if (this.options === scanOptions) this.options = scanOptions.copy();
      return false;
    }
    reply.closeArray(this.#arrayMark, this.replied);
    reply.closeBulkInteger(this.#cursorMark, shownCursor(this.#ctx, this.table.cursor));
    return true;
  }
}

/** SCAN cursor [MATCH pattern] [COUNT count] [TYPE type] */
export function scan(ctx: Context): void {
  const { args, db, keyspace } = ctx;
  const { reads } = ctx.engine;
  const cursor = scanCursor(ctx, 1);
  scanOptions.parse(args, 2, 'type');
  const call = new ScanCall(ctx, cursor);
  const expired: number[] = [];
  const listing = new KeyListing<ReplyWriter>(keyspace, db, {
    scan: call.table,
    matches: (bytes, start, end) => call.options.matches(bytes, start, end),
    list(reply, ref, key) {
      // With the TYPE option, checking the key counts as a keyspace hit or miss.
      if (call.options.hasType) keyspace.hits++;
      if (!call.options.allows(typeOf(keyspace.arena, ref))) return;
      reply.bulk(key.bytes, key.start, key.end);
      call.replied++;
    },
    expired: (ref) => expired.push(ref),
  });
  const step = (reply: ReplyWriter, mayDelete: boolean): boolean => {
    listing.step(reply, reads.stepElements);
    if (call.options.hasType) keyspace.misses += expired.length;
    if (expired.length > 0)
      for (const ref of expired.splice(0)) if (mayDelete) keyspace.isLive(db, ref);
    return call.endStep(reply);
  };
  if (!step(ctx.reply, true)) reads.continue([], step, listing);
}

/**
 * Replies to a scan of a collection that has a hash table. `writeValue` adds the value or score of
 * an element.
 */
export function scanElements(
  ctx: Context,
  ref: number,
  cursor: number,
  writeValue?: (reply: ReplyWriter, record: number) => void,
): void {
  const { arena, hidesBefore, tables, values } = ctx.keyspace;
  const { reads } = ctx.engine;
  const root = values.tableOf(ref);
  const isTimed = hasTimes(arena, ref);
  const call = new ScanCall(ctx, cursor);
  const write = (reply: ReplyWriter, record: number): void => {
    const atMs = isTimed ? fieldTime(arena, record) : -1;
    const bytes = arena.bytes(record);
    const start = arena.base(record) + keyAt(arena, record);
    const end = start + keyLength(arena, record);
    if ((atMs >= 0 && atMs < hidesBefore) || !call.options.matches(bytes, start, end)) return;
    reply.bulk(bytes, start, end);
    call.replied++;
    if (writeValue === undefined || call.options.isNamesOnly) return;
    writeValue(reply, record);
    call.replied++;
  };
  const step = (reply: ReplyWriter): boolean => {
    const lengthMax = reply.length + stepBytes;
    for (
      let left = reads.stepElements;
      left > 0 && reply.length < lengthMax && !call.table.isDone;
    ) {
      const found: number[] = [];
      do call.table.step(tables, root, found);
      while (!call.table.isDone && found.length < Math.min(left, recordsAtOnce));
      for (const record of found) write(reply, record);
      left -= found.length;
    }
    return call.endStep(reply);
  };
  if (!step(ctx.reply)) reads.continue([ref], step);
}

/**
 * For CLUSTERSCAN. Writes the key of the scanned keyspace entry `ref` to the reply, unless the key
 * has expired or is filtered out. Returns true if the key was written.
 */
export function scanned(ctx: Context, ref: number): boolean {
  const { db, keyspace, reply } = ctx;
  const { arena } = keyspace;
  const start = arena.base(ref) + keyAt(arena, ref);
  const end = start + keyLength(arena, ref);
  const bytes = arena.bytes(ref);
  if (!scanOptions.matches(bytes, start, end)) return false;
  const isLive = keyspace.isLive(db, ref);
  if (scanOptions.hasType) {
    // With the TYPE option, checking the key counts as a keyspace hit or miss.
    if (isLive) keyspace.hits++;
    else keyspace.misses++;
  }
  if (!isLive || !scanOptions.allows(typeOf(arena, ref))) return false;
  reply.bulk(bytes, start, end);
  return true;
}

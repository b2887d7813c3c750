/**
 * Bitmap commands treat strings as bit arrays; bit 0 is the most significant bit of the first byte.
 * BITFIELD is in bitfield.ts, BITOP in bitop.ts and the inner loops in base/bits.ts.
 */
import { countOnes, findBit, readBits } from '../../../common/base/bits.ts';
import { eventClasses } from '../../../storage/keyspace/events.ts';
import { Element } from '../../../storage/structures/element.ts';
import { types } from '../../../storage/values/value.ts';
import type { Args } from '../../engine/args.ts';
import { family } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { editString } from '../string/string-edit.ts';
import { isBackwards, windowEnd, windowStart } from '../string/string-window.ts';
import { bitOffset } from './bit-offset.ts';
import { bitfield, bitfieldRo } from './bitfield.ts';
import { bitop } from './bitop.ts';
import { bitmapRows } from './rows.ts';

const element = new Element();

export const bitmapCommands = family(bitmapRows, {
  bitconvert,
  bitcount,
  bitfield,
  bitfield_ro: bitfieldRo,
  bitop,
  bitpos,
  bitrangeintarray,
  bitroarop: bitop,
  getbit,
  setbit,
});

/** SETBIT key offset value */
function setbit(ctx: Context): void {
  const { arena, records } = ctx.keyspace;
  const offset = bitOffset(ctx, 2, 0);
  const bit = ctx.args.integerIn(3, 0, 1, replyErrors.bitValue);
  const at = Math.floor(offset / 8);
  const mask = 0x80 >>> (offset & 7);
  const found = ctx.writeType(1, types.string);
  const grows = found === 0 || records.readableLength(found) <= at;
  const ref = editString(ctx, found, at + 1);
  const block = records.stringBlock(ref);
  const position = records.stringAt(ref) + at;
  const byte = arena.u8(block, position);
  const had = (byte & mask) === 0 ? 0 : 1;
  if (grows || had !== bit) {
    arena.setU8(block, position, bit === 1 ? byte | mask : byte & ~mask);
    ctx.changed(1, eventClasses.string, 'setbit');
  }
  ctx.reply.integer(had);
}

/** BITCONVERT key. Every bitmap is a string here, so only a missing key needs any work. */
function bitconvert(ctx: Context): void {
  const { args, db, reply } = ctx;
  if (ctx.writeType(1, types.string) === 0) {
    db.addZeros(args.bytes, args.start(1), args.end(1), 0);
    ctx.changed(1, eventClasses.string, 'setbit');
    ctx.propagateAs('SET', args.slice(1), '');
  }
  reply.ok();
}

/** GETBIT key offset */
function getbit(ctx: Context): void {
  const offset = bitOffset(ctx, 2, 0);
  ctx.keyspace.records.readString(ctx.readType(1, types.string), element);
  ctx.reply.integer(readBits(element.bytes, element.start, element.end, offset, 1));
}

/** BITCOUNT key [start [end [BYTE | BIT]]] */
function bitcount(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  if (args.count > 5) fail(replyErrors.syntax);
  const first = args.count > 2 ? args.integer(2) : 0;
  const unit = args.count === 5 && isInBits(args, 4) ? 1 : 8;
  const last = args.count > 3 ? args.integer(3) : -1;
  const ref = ctx.readType(1, types.string);
  if (ref === 0 || (args.count > 3 && isBackwards(args, 2))) {
    reply.integer(0);
    return;
  }
  keyspace.records.readString(ref, element);
  if (args.count === 2) {
    reply.integer(countOnes(element.bytes, element.start, element.end));
    return;
  }
  const length = (element.length * 8) / unit;
  const from = windowStart(first, length) * unit;
  reply.integer(onesBetween(element, from, (windowEnd(last, length) + 1) * unit));
}

/** Counts the set bits in [from, end). Returns 0 if the range is empty. */
function onesBetween({ bytes, start }: Element, from: number, end: number): number {
  if (from >= end) return 0;
  const firstByte = start + Math.floor(from / 8);
  const endByte = start + Math.ceil(end / 8);
  let count = countOnes(bytes, firstByte, endByte);
  if ((from & 7) !== 0) count -= onesOfPart(bytes[firstByte], 0, from & 7);
  if ((end & 7) !== 0) count -= onesOfPart(bytes[endByte - 1], end & 7, 8);
  return count;
}

/** Counts the set bits in [from, end) of one byte. */
function onesOfPart(byte: number, from: number, end: number): number {
  let count = 0;
  for (let bit = from; bit < end; bit++) count += (byte >>> (7 - bit)) & 1;
  return count;
}

/** BITPOS key bit [start [end [BYTE | BIT]]] */
function bitpos(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const wanted = args.integer(2);
  if (wanted !== 0 && wanted !== 1) fail('ERR The bit argument must be 1 or 0.');
  if (args.count > 6) fail(replyErrors.syntax);
  const first = args.count > 3 ? args.integer(3) : 0;
  const unit = args.count > 5 && isInBits(args, 5) ? 1 : 8;
  const last = args.count > 4 ? args.integer(4) : -1;
  const ref = ctx.readType(1, types.string);
  if (ref === 0) {
    reply.integer(wanted === 1 ? -1 : 0);
    return;
  }
  keyspace.records.readString(ref, element);
  const length = (element.length * 8) / unit;
  const from = windowStart(first, length) * unit;
  const end = (windowEnd(last, length) + 1) * unit;
  const position = findBetween(element, from, end, wanted);
  // If the client gave no end, a search for 0 treats a non-empty range as followed by zeros.
  const isOpen = wanted === 0 && args.count < 5 && from < end;
  reply.integer(position < 0 && isOpen ? end : position);
}

/** BITRANGEINTARRAY key start end [BYTE | BIT] [LIMIT count] [ZEROS] */
function bitrangeintarray(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const first = args.integer(2);
  const last = args.integer(3);
  let unit = 8;
  let limit = Number.POSITIVE_INFINITY;
  let wanted: 0 | 1 = 1;
  for (let i = 4; i < args.count; i++) {
    if (args.is(i, 'zeros')) wanted = 0;
    else if (args.is(i, 'limit') && i + 1 < args.count) limit = args.integer(++i);
    else unit = isInBits(args, i) ? 1 : 8;
    if (limit < 0) fail("ERR LIMIT can't be negative");
  }
  keyspace.records.readString(ctx.readType(1, types.string), element);
  const length = (element.length * 8) / unit;
  const from = windowStart(first, length) * unit;
  let end = limit === 0 || isBackwards(args, 2) ? 0 : (windowEnd(last, length) + 1) * unit;
  const mark = reply.deferArray();
  let replied = 0;
  let at = findBetween(element, from, end, wanted);
  for (; at >= 0 && !reply.isOverflown; at = findBetween(element, at + 1, end, wanted)) {
    reply.integer(at);
    // In bytes, the reply completes its last byte, so that the next page can start after it.
    if (++replied === limit) end = (Math.floor(at / unit) + 1) * unit;
  }
  reply.closeArray(mark, replied);
}

/** Returns the position of the first bit equal to `bit` in [from, end), or -1. */
function findBetween({ bytes, start }: Element, from: number, end: number, bit: 0 | 1): number {
  if (from >= end) return -1;
  const firstByte = Math.floor(from / 8);
  const endByte = start + Math.ceil(end / 8);
  const skipped = from & 7;
  // Handle a partial first byte separately.
  if (skipped !== 0) {
    const background = bit === 1 ? 0 : 0xff;
    const different = (bytes[start + firstByte] ^ background) & (0xff >>> skipped);
    const position = firstByte * 8 + Math.clz32(different) - 24;
    if (different !== 0) return position < end ? position : -1;
  }
  const searched = firstByte + (skipped === 0 ? 0 : 1);
  const found = findBit(bytes, start + searched, endByte, bit);
  const position = searched * 8 + found;
  return found >= 0 && position < end ? position : -1;
}

function isInBits(args: Args, index: number): boolean {
  if (args.is(index, 'bit')) return true;
  return args.is(index, 'byte') ? false : fail(replyErrors.syntax);
}

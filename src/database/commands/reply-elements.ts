/**
 * Writes many elements of a collection to a reply, avoiding the cost of a function call and a
 * cursor step for each element. Most elements are short strings or small integers. Consecutive
 * elements of these kinds are copied into the reply buffer directly from the listpack, or, for key
 * names, from the records that store the keys.
 */
import { blockBytes, copyBlocks } from '../../common/base/bytes.ts';
import { integerLength, writeInteger } from '../../common/base/number.ts';
import type { ReplyWriter } from '../../common/resp/reply-writer.ts';
import type { Arena } from '../../storage/memory/arena.ts';
import { Element } from '../../storage/structures/element.ts';
import { startOf } from '../../storage/structures/floating-listpack.ts';
import { headerBytes, read } from '../../storage/structures/listpack.ts';
import {
  backLength,
  backLengthBytes,
  entryBytes,
  integer16,
  integer32,
  smallInteger,
  string32,
} from '../../storage/structures/listpack-entry.ts';
import { keyAt, keyLength } from '../../storage/structures/record.ts';
import { firstValueAt, namesOf } from '../../storage/values/form.ts';
import { manyEntries, run, writeMany, writeManyPairs } from './entry-bulks.ts';

const dollar = 36;
const zero = 48;
const carriageReturn = 13;
const newline = 10;

// Little-endian templates to which digits are added: `$0\r\n` and `00\r\n`.
const oneDigit = dollar | (zero << 8) | (carriageReturn << 16) | (newline << 24);
const twoDigits = zero | (zero << 8) | (carriageReturn << 16) | (newline << 24);
const lineEnd = carriageReturn | (newline << 8);

/** The first byte of a listpack string of 64 to 255 bytes. The second byte holds the length. */
const mediumHead = 0xe0;
const shortKeyMax = 255;
/** The size of a 255-byte bulk string: type byte, three digits, CRLF, data, CRLF. */
const bulkBytesMax = 255 + 8;

const element = new Element();

/** Writes `count` listpack entries starting at `at`. The entries must exist. */
export function replyEntries(
  reply: ReplyWriter,
  arena: Arena,
  listpack: number,
  at: number,
  count: number,
): void {
  run.end = at;
  for (let left = count; left > 0;) {
    left -= writeRun(reply, arena, listpack, run.end, left);
    if (left === 0) return;
    read(arena, listpack, run.end, element);
    reply.bulk(element.bytes, element.start, element.end);
    run.end += entryBytes(arena.bytes(listpack), arena.base(listpack) + run.end);
    left--;
  }
}

/**
 * Writes the name-value pairs of a hash that stores only its values and shares its list of field
 * names with other hashes (values/form.ts). `fields` is the number of pairs.
 */
export function replyFilled(
  reply: ReplyWriter,
  arena: Arena,
  values: number,
  fields: number,
): void {
  const names = namesOf(arena, values);
  run.end = headerBytes;
  run.secondEnd = firstValueAt;
  for (let left = fields; left > 0; left--) {
    if (2 * left >= manyEntries) left -= writeManyPairs(reply, arena, names, values, left);
    left -= writePairs(reply, arena, names, values, left);
    if (left === 0) return;
    run.end = replyOne(reply, arena, names, run.end);
    run.secondEnd = replyOne(reply, arena, values, run.secondEnd);
  }
}

/** Writes an entry of any encoding and returns the offset of the next one. */
function replyOne(reply: ReplyWriter, arena: Arena, listpack: number, at: number): number {
  read(arena, listpack, at, element);
  reply.bulk(element.bytes, element.start, element.end);
  return at + entryBytes(arena.bytes(listpack), arena.base(listpack) + at);
}

/**
 * Writes up to `most` name-value pairs, like `writeManyPairs` but without WebAssembly. Stops at the
 * first pair whose name or value is a long string or a large integer (see `isShort`).
 */
function writePairs(
  reply: ReplyWriter,
  arena: Arena,
  names: number,
  values: number,
  most: number,
): number {
  const nameBytes = arena.bytes(names);
  const nameWords = arena.dataView(names);
  const valueBytes = arena.bytes(values);
  const valueWords = arena.dataView(values);
  let name = arena.base(names) + run.end;
  let value = arena.base(values) + run.secondEnd;
  let left = most;
  while (left > 0 && isShort(nameBytes[name]) && isShort(valueBytes[value])) {
    let to = reply.roomFor(2 * bulkBytesMax);
    const target = reply.roomBytes;
    const targetWords = reply.roomView;
    const toMax = reply.roomEnd - 2 * bulkBytesMax;
    for (; left > 0 && to <= toMax; left--) {
      const nameHead = nameBytes[name];
      const valueHead = valueBytes[value];
      if (!isShort(nameHead) || !isShort(valueHead)) break;
      // Most entries are strings of up to 63 bytes.
      if ((nameHead & 0xc0) === 0x80) {
        const end = name + 1 + (nameHead & 0x3f);
        to = writeString(nameWords, name + 1, end, targetWords, to);
        name = end + 1;
      } else {
        to = writeShort(nameBytes, nameWords, name, target, targetWords, to);
        name += entryBytes(nameBytes, name);
      }
      if ((valueHead & 0xc0) === 0x80) {
        const end = value + 1 + (valueHead & 0x3f);
        to = writeString(valueWords, value + 1, end, targetWords, to);
        value = end + 1;
      } else {
        to = writeShort(valueBytes, valueWords, value, target, targetWords, to);
        value += entryBytes(valueBytes, value);
      }
    }
    reply.wroteTo(to);
  }
  run.end = name - arena.base(names);
  run.secondEnd = value - arena.base(values);
  return most - left;
}

/** Writes the keys of the first `count` records. @hot bench/micro/reply-elements.ts */
export function replyKeys(
  reply: ReplyWriter,
  arena: Arena,
  records: Int32Array,
  count: number,
): void {
  for (let i = 0; i < count;) {
    let to = reply.roomFor(bulkBytesMax);
    const target = reply.roomView;
    const toMax = reply.roomEnd - bulkBytesMax;
    let length = 0;
    for (; i < count && to <= toMax; i++) {
      const record = records[i];
      length = keyLength(arena, record);
      if (length > shortKeyMax) break;
      const start = arena.base(record) + keyAt(arena, record);
      to = writeString(arena.dataView(record), start, start + length, target, to);
    }
    reply.wroteTo(to);
    if (length <= shortKeyMax) continue;
    const record = records[i++];
    const start = arena.base(record) + keyAt(arena, record);
    reply.bulk(arena.bytes(record), start, start + length);
  }
}

/**
 * Writes up to `most` entries starting at `at`, stopping at the first long string or large integer.
 * Returns the number written. @hot bench/micro/list-range.ts
 */
export function writeRun(
  reply: ReplyWriter,
  arena: Arena,
  listpack: number,
  at: number,
  most: number,
): number {
  const bytes = arena.bytes(listpack);
  const words = arena.dataView(listpack);
  const base = arena.base(listpack);
  let from = base + at;
  let left = most;
  let head = bytes[from];
  if (most >= manyEntries && head !== string32) {
    const written = writeMany(reply, arena, listpack, at, most);
    if (written > 0) return written;
  }
  while (left > 0 && isShort(head)) {
    let to = reply.roomFor(bulkBytesMax);
    const target = reply.roomBytes;
    const targetWords = reply.roomView;
    const toMax = reply.roomEnd - bulkBytesMax;
    for (; left > 0 && to <= toMax && isShort(head); left--) {
      if ((head & 0xc0) === 0x80) {
        const end = from + 1 + (head & 0x3f);
        to = writeString(words, from + 1, end, targetWords, to);
        from = end + 1;
      } else if (head === mediumHead) {
        const length = bytes[from + 1];
        to = writeString(words, from + 2, from + 2 + length, targetWords, to);
        from += entryBytes(bytes, from);
      } else {
        to = writeSmallInteger(smallInteger(bytes, from), target, to);
        from += entryBytes(bytes, from);
      }
      head = bytes[from];
    }
    reply.wroteTo(to);
  }
  run.end = from - base;
  return most - left;
}

/** Like `writeRun`, but backwards. Sets `run.end` to 0 after writing the listpack's first entry. */
export function writeRunBack(
  reply: ReplyWriter,
  arena: Arena,
  listpack: number,
  at: number,
  most: number,
): number {
  const bytes = arena.bytes(listpack);
  const words = arena.dataView(listpack);
  const base = arena.base(listpack);
  const first = base + startOf(arena, listpack) + headerBytes;
  let from = at === 0 ? 0 : base + at;
  let left = most;
  while (left > 0 && from !== 0 && isShort(bytes[from])) {
    let to = reply.roomFor(bulkBytesMax);
    const target = reply.roomBytes;
    const targetWords = reply.roomView;
    const toMax = reply.roomEnd - bulkBytesMax;
    for (; left > 0 && to <= toMax && from !== 0 && isShort(bytes[from]); left--) {
      to = writeShort(bytes, words, from, target, targetWords, to);
      const encoded = from === first ? 0 : backLength(bytes, from);
      from = from === first ? 0 : from - encoded - backLengthBytes(encoded);
    }
    reply.wroteTo(to);
  }
  run.end = from === 0 ? 0 : from - base;
  return most - left;
}

/** Whether the entry is a string of up to 255 bytes, or an integer of up to 32 bits. */
function isShort(head: number): boolean {
  return head <= mediumHead || (head >= integer16 && head <= integer32);
}

/** Writes the short entry at `from` as a bulk string and returns the end offset. */
function writeShort(
  bytes: Uint8Array,
  words: DataView,
  from: number,
  target: Uint8Array,
  targetWords: DataView,
  to: number,
): number {
  const head = bytes[from];
  if ((head & 0xc0) === 0x80) {
    return writeString(words, from + 1, from + 1 + (head & 0x3f), targetWords, to);
  }
  if (head === mediumHead) {
    return writeString(words, from + 2, from + 2 + bytes[from + 1], targetWords, to);
  }
  return writeSmallInteger(smallInteger(bytes, from), target, to);
}

/** Writes source[start, end), at most 255 bytes, as a bulk string. Returns the end offset. */
function writeString(
  source: DataView,
  start: number,
  end: number,
  target: DataView,
  at: number,
): number {
  const length = end - start;
  if (length < blockBytes) return writeShortString(source, start, end, target, at);
  let to = at;
  const tens = (length / 10) | 0;
  const hundreds = (length / 100) | 0;
  if (hundreds > 0) {
    target.setInt16(to, dollar | ((zero + hundreds) << 8), true);
    to += 2;
  } else {
    target.setUint8(to++, dollar);
  }
  target.setInt32(to, twoDigits + (tens - 10 * hundreds) + ((length - 10 * tens) << 8), true);
  copyBlocks(source, start, end, target, to + 4);
  target.setInt16(to + 4 + length, lineEnd, true);
  return to + 6 + length;
}

/** Like `writeString`, for fewer than `blockBytes` bytes. Copies word by word. */
function writeShortString(
  source: DataView,
  start: number,
  end: number,
  target: DataView,
  at: number,
): number {
  const length = end - start;
  let to = at;
  if (length < 10) {
    target.setInt32(to, oneDigit + (length << 8), true);
  } else {
    const tens = (length / 10) | 0;
    target.setUint8(to++, dollar);
    target.setInt32(to, twoDigits + tens + ((length - 10 * tens) << 8), true);
  }
  to += 4;
  let from = start;
  for (; from <= end - 4; from += 4, to += 4) {
    target.setInt32(to, source.getInt32(from, true), true);
  }
  for (; from < end; from++, to++) target.setUint8(to, source.getUint8(from));
  target.setInt16(to, lineEnd, true);
  return to + 2;
}

/** Writes a 32-bit integer as a bulk string and returns the end offset. */
function writeSmallInteger(value: number, target: Uint8Array, at: number): number {
  const length = integerLength(value);
  target[at] = dollar;
  let to = at + 1;
  if (length >= 10) target[to++] = zero + 1;
  target[to] = zero + (length % 10);
  target[to + 1] = carriageReturn;
  target[to + 2] = newline;
  to = writeInteger(value, target, to + 3);
  target[to] = carriageReturn;
  target[to + 1] = newline;
  return to + 2;
}

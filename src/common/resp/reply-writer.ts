/**
 * Encodes a session's replies as commands produce them, directly into the buffers that will be
 * sent. `reply-chunks.ts` manages those buffers, which it calls chunks.
 *
 * Only this file handles the differences between the protocol versions: it writes each RESP3 type
 * in an equivalent RESP2 form if the client uses RESP2.
 */
import { assert } from '../base/assert.ts';
import { blockBytes, blockCopyBytesMax, copyBlocks, writeLatin1 } from '../base/bytes.ts';
import { doubleBytesMax, integerLength, writeDouble, writeInteger } from '../base/number.ts';
import { copyFromShared, copySlackBytes } from '../base/shared-copy.ts';
import { replyBufferBytes, replyPooledBytesMax, viewedSourceBytesMin } from './limits.ts';
import { ReplyChunks } from './reply-chunks.ts';

const carriageReturn = 13;
const newline = 10;
const space = 32;
const minus = 45;
const zero = 48;
const one = 49;

const simpleType = 43;
const errorType = 45;
const integerType = 58;
const bulkType = 36;
const arrayType = 42;
const mapType = 37;
const setType = 126;
const pushType = 62;
const attributeType = 124;
const doubleType = 44;
const booleanType = 35;
const bigNumberType = 40;
const verbatimType = 61;
const nullType = 95;

/** The longest header: a type byte, a safe integer and CRLF. */
const headerBytesMax = 20;
/** The size of the gap that `deferArray` leaves for a header: a type byte, ten digits and CRLF. */
const gapBytes = 13;
const gapCountMax = 9_999_999_999;
/** Bulk strings up to this length are written together with their header. */
const shortBytesMax = 160;

/** The room that a longer bulk string needs in addition to its data. */
const longSlackBytes = headerBytesMax + copySlackBytes;

/** Shorter ranges are always copied byte by byte, instead of several bytes at a time. */
const wordCopyBytesMin = 8;
/** Longer ranges are faster to copy natively than byte by byte. */
const byteCopyBytesMax = 64;
/** The header of a deferred array, before it is copied into its gap. */
const gapHeader = new Uint8Array(gapBytes);
/** The same for a deferred bulk string with a safe integer. */
const integerGap = new Uint8Array(24);

/**
 * Each session has one writer. Counts and lengths must be safe integers. Strings are Latin-1: each
 * character stands for one byte.
 */
export class ReplyWriter extends ReplyChunks {
  /**
   * The total length of the bulk strings of about 16 KiB or more. The owner lowers it as they are
   * sent.
   */
  largeValueBytes = 0;
  /** The protocol version that the client chose with HELLO. */
  resp: 2 | 3 = 2;
  /** Writes +OK. @hot (bench/micro/reply-writer.ts) */
  ok(): void {
    if (this.limit - this.at < 5) this.room(5);
    const bytes = this.bytes;
    const at = this.at;
    bytes[at] = simpleType;
    bytes[at + 1] = 79;
    bytes[at + 2] = 75;
    bytes[at + 3] = carriageReturn;
    bytes[at + 4] = newline;
    this.at = at + 5;
  }

  /** Writes a simple string. CR and LF become spaces. */
  simple(text: string): void {
    this.#line(simpleType, text);
  }

  /** Writes an error that starts with its code: "ERR syntax error". CR and LF become spaces. */
  error(text: string): void {
    this.#line(errorType, text);
  }

  /** A safe integer. @hot (bench/micro/reply-writer.ts) */
  integer(value: number): void {
    this.#header(integerType, value);
  }

  /** Writes an integer of any size. The protocol allows 64 bits. */
  bigint(value: bigint): void {
    this.#line(integerType, value.toString());
  }

  /**
   * Writes a bulk string.
   * @hot 25 ns for 64 bytes, compared with 120 ns when copying byte by byte
   * (bench/micro/reply-writer.ts)
   */
  bulk(bytes: Uint8Array, start: number, end: number): void {
    const length = end - start;
    if (length > shortBytesMax) {
      if (length > replyBufferBytes - longSlackBytes) this.#roomForLong(length);
      this.#header(bulkType, length);
      this.#copy(bytes, start, end);
      this.#lineEnd(this.at);
      return;
    }
    if (this.limit - this.at < length + headerBytesMax) this.room(length + headerBytesMax);
    const target = this.bytes;
    let at = this.at;
    target[at++] = bulkType;
    // The length has 1 to 3 digits. It is below 200, so a hundreds digit is always 1.
    if (length >= 10) {
      const tens = (length / 10) | 0;
      if (length >= 100) target[at++] = one;
      target[at++] = zero + (length >= 100 ? tens - 10 : tens);
      target[at++] = zero + length - tens * 10;
    } else {
      target[at++] = zero + length;
    }
    target[at] = carriageReturn;
    target[at + 1] = newline;
    this.#lineEnd(this.#copyShort(bytes, start, end, at + 2));
  }

  /** Reserves room for a long string and its header in one chunk, which saves a socket write. */
  #roomForLong(length: number): void {
    this.largeValueBytes += length;
    const needed = length + longSlackBytes;
    if (this.limit - this.at < needed && !this.splitsElements) this.room(needed);
  }

  bulkText(text: string): void {
    this.#header(bulkType, text.length);
    this.#text(text);
  }

  /** A safe integer as a bulk string. @hot (bench/micro/reply-writer.ts) */
  bulkInteger(value: number): void {
    this.#header(bulkType, integerLength(value));
    if (this.limit - this.at < headerBytesMax) this.room(headerBytesMax);
    this.#lineEnd(writeInteger(value, this.bytes, this.at));
  }

  nullBulk(): void {
    this.#null(bulkType);
  }

  nullArray(): void {
    this.#null(arrayType);
  }

  array(count: number): void {
    this.#header(arrayType, count);
  }

  /** Starts a map. The caller then writes `count` key-value pairs. */
  map(count: number): void {
    if (this.resp === 3) this.#header(mapType, count);
    else this.#header(arrayType, 2 * count);
  }

  set(count: number): void {
    this.#header(this.resp === 3 ? setType : arrayType, count);
  }

  /** Starts an out-of-band push message with `count` elements. */
  push(count: number): void {
    this.#header(this.resp === 3 ? pushType : arrayType, count);
  }

  /** Starts `count` attribute pairs that describe the next reply. RESP3 only. */
  attribute(count: number): void {
    assert(this.resp === 3, 'reply: attributes are for RESP3');
    this.#header(attributeType, count);
  }

  double(value: number): void {
    const need = headerBytesMax + doubleBytesMax;
    if (this.limit - this.at < need) this.room(need);
    const bytes = this.bytes;
    const at = this.at;
    if (this.resp === 3) {
      bytes[at] = doubleType;
      this.#lineEnd(writeDouble(value, bytes, at + 1));
      return;
    }
    // The number is written first, leaving room for a header with a one-digit length. If the length
    // turns out to have two digits, the number is shifted by one byte.
    const bodyAt = at + 4;
    const end = writeDouble(value, bytes, bodyAt);
    const length = end - bodyAt;
    const shift = length < 10 ? 0 : 1;
    if (shift === 1) for (let i = end; i > bodyAt; i--) bytes[i] = bytes[i - 1];
    this.#header(bulkType, length);
    this.#lineEnd(end + shift);
  }

  boolean(value: boolean): void {
    if (this.resp === 3) this.#line(booleanType, value ? 't' : 'f');
    else this.#header(integerType, value ? 1 : 0);
  }

  /**
   * Writes decimal text as a big number. If `isDouble` is set, writes it as a double instead, which
   * can have any precision.
   */
  bigNumber(text: string, isDouble = false): void {
    if (this.resp === 3) this.#line(isDouble ? doubleType : bigNumberType, text);
    else this.bulkText(text);
  }

  /** Writes a verbatim string. `format` has three characters: "txt" or "mkd". */
  verbatim(format: string, text: string): void {
    this.verbatimOf(format, [text]);
  }

  /**
   * Like `verbatim`, but takes the text in pieces, so that it can exceed V8's maximum
   * string length.
   */
  verbatimOf(format: string, pieces: readonly (string | Uint8Array)[]): void {
    assert(format.length === 3, 'reply: a verbatim format has three characters');
    let length = 0;
    for (const piece of pieces) length += piece.length;
    if (this.resp === 3) {
      this.#header(verbatimType, length + 4);
      this.#characters(`${format}:`);
    } else {
      this.#header(bulkType, length);
    }
    for (const piece of pieces) {
      if (this.isOverflown) return;
      if (typeof piece === 'string') this.#characters(piece);
      else this.#copy(piece, 0, piece.length);
    }
    this.#text('');
  }

  /** Writes bytes that are already encoded. */
  raw(bytes: Uint8Array, start: number, end: number): void {
    this.#copy(bytes, start, end);
  }

  /**
   * Leaves a gap for the header of an array, map or set whose size is not known yet. Returns the
   * gap's position, to be passed as `mark` to `closeArray`, `closeMap` or `closeSet`.
   */
  deferArray(): number {
    if (this.limit - this.at < gapBytes) this.room(gapBytes);
    const mark = this.length;
    this.at += gapBytes;
    return mark;
  }

  closeArray(mark: number, count: number): void {
    this.#close(mark, arrayType, count);
  }

  closeMap(mark: number, count: number): void {
    if (this.resp === 3) this.#close(mark, mapType, count);
    else this.#close(mark, arrayType, 2 * count);
  }

  closeSet(mark: number, count: number): void {
    this.#close(mark, this.resp === 3 ? setType : arrayType, count);
  }

  /** Ends a bulk string that began with `deferArray`, and whose bytes were written with `raw`. */
  closeBulk(mark: number): void {
    const length = this.length - mark - gapBytes;
    this.#text('');
    this.#close(mark, bulkType, length);
  }

  /** Like `deferArray`, for a safe integer as a bulk string. */
  deferBulkInteger(): number {
    this.roomFor(integerGap.length);
    const mark = this.length;
    this.at += integerGap.length;
    return mark;
  }

  closeBulkInteger(mark: number, value: number): void {
    integerGap[0] = bulkType;
    const at = writeLatin1('\r\n', integerGap, writeInteger(integerLength(value), integerGap, 1));
    const end = writeLatin1('\r\n', integerGap, writeInteger(value, integerGap, at));
    this.fillGap(mark, integerGap, end);
  }

  /** Moves the unfinished reply that begins at the mark to a new writer, where marks stay valid. */
  splitOff(mark: number): ReplyWriter {
    const tail = new ReplyWriter(this.buffers);
    tail.resp = this.resp;
    tail.guard = this.guard;
    tail.largeValueBytes = Math.min(this.largeValueBytes, this.length - mark);
    this.largeValueBytes -= tail.largeValueBytes;
    this.moveTail(mark, tail);
    return tail;
  }

  /** Appends the finished reply in a writer from `splitOff`. */
  rejoin(tail: ReplyWriter): void {
    this.largeValueBytes += tail.largeValueBytes;
    this.takeChunks(tail);
  }

  /** Copies the bytes and leaves room for CRLF. */
  #copy(bytes: Uint8Array, start: number, end: number): void {
    const length = end - start;
    if (this.limit - this.at < length + copySlackBytes) {
      if (length > replyPooledBytesMax && this.splitsElements) {
        this.#copyInParts(bytes, start, end);
        return;
      }
      this.room(length + copySlackBytes);
    }
    const at = this.at;
    // A small source has no DataView, so `#copyShort` would copy it byte by byte.
    if (length <= (bytes.length < viewedSourceBytesMin ? byteCopyBytesMax : blockCopyBytesMax)) {
      this.at = this.#copyShort(bytes, start, end, at);
    } else {
      copyFromShared(bytes, start, end, this.bytes, at);
      this.at = at + length;
    }
  }

  /**
   * Spreads the bytes over several pooled chunks instead of allocating one buffer of the exact
   * size. The advantage is that the memory of pooled chunks can be returned to the operating
   * system.
   */
  #copyInParts(bytes: Uint8Array, start: number, end: number): void {
    for (let from = start; from < end && !this.isOverflown;) {
      const room = this.roomForPart(copySlackBytes);
      const to = Math.min(end, from + room);
      this.#copy(bytes, from, to);
      from = to;
    }
  }

  /**
   * Copies whole words if the source has a DataView. That is 4 times as fast as copying single
   * bytes; see `Arena.copyIn`.
   */
  #copyShort(bytes: Uint8Array, start: number, end: number, to: number): number {
    let i = start;
    let at = to;
    if (end - start >= wordCopyBytesMin) {
      const source = this.buffers.viewOf(bytes);
      if (source !== undefined) {
        const target = this.buffer.view;
        if (end - start >= blockBytes) {
          copyBlocks(source, start, end, target, to);
          return to + end - start;
        }
        for (const wordsEnd = end - 4; i <= wordsEnd; i += 4, at += 4) {
          target.setInt32(at, source.getInt32(i, true), true);
        }
      }
    }
    const target = this.bytes;
    for (; i < end; i++, at++) target[at] = bytes[i];
    return at;
  }

  #lineEnd(at: number): void {
    this.bytes[at] = carriageReturn;
    this.bytes[at + 1] = newline;
    // Optimized callers can pass a boxed integer. V8 would then make the field a double, and
    // discard all code that writes replies.
    this.at = (at + 2) >>> 0;
  }

  #header(type: number, value: number): void {
    if (this.limit - this.at < headerBytesMax) this.room(headerBytesMax);
    const bytes = this.bytes;
    const at = this.at;
    bytes[at] = type;
    if (value >= 0 && value < 10) {
      bytes[at + 1] = zero + value;
      this.#lineEnd(at + 2);
    } else {
      this.#lineEnd(writeInteger(value, bytes, at + 1));
    }
  }

  #line(type: number, text: string): void {
    const length = text.length;
    if (this.limit - this.at < length + 3) this.room(length + 3);
    const bytes = this.bytes;
    const at = this.at + 1;
    bytes[at - 1] = type;
    for (let i = 0; i < length; i++) {
      const code = text.charCodeAt(i);
      bytes[at + i] = code === carriageReturn || code === newline ? space : code;
    }
    this.#lineEnd(at + length);
  }

  #characters(text: string): void {
    if (text.length > replyPooledBytesMax && this.splitsElements) {
      for (let from = 0; from < text.length && !this.isOverflown;) {
        const part = text.slice(from, from + this.roomForPart(0));
        this.at = writeLatin1(part, this.bytes, this.at);
        from += part.length;
      }
      return;
    }
    if (this.limit - this.at < text.length) this.room(text.length);
    this.at = writeLatin1(text, this.bytes, this.at);
  }

  #text(text: string): void {
    if (text.length > replyPooledBytesMax && this.splitsElements) {
      this.#characters(text);
      this.#text('');
      return;
    }
    if (this.limit - this.at < text.length + 2) this.room(text.length + 2);
    this.#lineEnd(writeLatin1(text, this.bytes, this.at));
  }

  #null(typeInResp2: number): void {
    if (this.limit - this.at < 5) this.room(5);
    const bytes = this.bytes;
    const at = this.at;
    if (this.resp === 3) {
      bytes[at] = nullType;
      this.#lineEnd(at + 1);
      return;
    }
    bytes[at] = typeInResp2;
    bytes[at + 1] = minus;
    bytes[at + 2] = one;
    this.#lineEnd(at + 3);
  }

  #close(mark: number, type: number, count: number): void {
    assert(count >= 0 && count <= gapCountMax, 'reply: the count fits the gap');
    gapHeader[0] = type;
    const end = writeInteger(count, gapHeader, 1);
    gapHeader[end] = carriageReturn;
    gapHeader[end + 1] = newline;
    this.fillGap(mark, gapHeader, end + 2);
  }
}

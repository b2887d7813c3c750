/** Writes stream IDs and entries to a reply. */

import { indexOfByte } from '../../../common/base/bytes.ts';
import { writeInteger } from '../../../common/base/number.ts';
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import type { Id } from '../../../storage/structures/id.ts';
import type { StreamCursor } from '../../../storage/values/stream/stream-cursor.ts';
import { idTextBytesMax, writeStreamId } from '../../../storage/values/stream/stream-id.ts';
import { stepBytes } from '../../engine/scheduling/long-reads.ts';

const text = new Uint8Array(idTextBytesMax);
/**
 * The millisecond part of the last ID written. Consecutive IDs often have the same millisecond
 * part, so its digits stay in `text` and are reused.
 */
let high = 0;
let highLow = 0;
let prefixBytes = 0;

const minus = 0x2d;

export function replyId(reply: ReplyWriter, id: Id): void {
  if (prefixBytes === 0 || id.highLow !== highLow || id.high !== high || id.low !== 0) {
    const end = writeStreamId(id, text, 0);
    high = id.high;
    highLow = id.highLow;
    prefixBytes = indexOfByte(text, minus, 0, end) + 1;
    reply.bulk(text, 0, end);
    return;
  }
  reply.bulk(text, 0, writeInteger(id.lowLow >>> 0, text, prefixBytes));
}

/**
 * Writes the entry at the cursor. `more` is the number of extra elements that the caller will
 * append to the entry's array.
 */
export function replyEntry(reply: ReplyWriter, cursor: StreamCursor, more = 0): void {
  const { field, value } = cursor;
  reply.array(2 + more);
  replyId(reply, cursor.id);
  reply.array(2 * cursor.pairs);
  while (cursor.pairs > 0) {
    cursor.readPair();
    reply.bulk(field.bytes, field.start, field.end);
    reply.bulk(value.bytes, value.start, value.end);
  }
}

/** Limits the entries of one stream in a reply. 0 means no limit. */
export interface EntryLimit {
  count: number;
  /** The length of the reply writer at which to stop. The first entry is always written. */
  replyLength: number;
}

export function isLong(reply: ReplyWriter, { replyLength }: EntryLimit): boolean {
  return replyLength > 0 && reply.length >= replyLength;
}

/** Returns true if another entry may follow the `replied` entries of this stream. */
export function hasRoom(reply: ReplyWriter, limit: EntryLimit, replied: number): boolean {
  return replied === 0 || (replied !== limit.count && !isLong(reply, limit));
}

/** Writes the entries from a positioned cursor as an array, in steps. */
export class EntriesReply {
  replied = 0;
  readonly #cursor: StreamCursor;
  readonly #limit: EntryLimit;
  readonly #mark: number;

  constructor(reply: ReplyWriter, cursor: StreamCursor, limit: EntryLimit) {
    this.#cursor = cursor;
    this.#limit = limit;
    this.#mark = reply.deferArray();
  }

  /** Writes about `most` fields. Returns true at the end. */
  step(reply: ReplyWriter, most: number): boolean {
    const cursor = this.#cursor;
    const lengthMax = reply.length + stepBytes;
    for (let left = most; hasRoom(reply, this.#limit, this.replied) && !reply.isOverflown;) {
      if (left <= 0 || reply.length >= lengthMax) return false;
      if (!cursor.next()) break;
      left -= cursor.pairs;
      replyEntry(reply, cursor);
      this.replied++;
    }
    reply.closeArray(this.#mark, this.replied);
    return true;
  }
}

export function replyEntries(reply: ReplyWriter, cursor: StreamCursor, limit: EntryLimit): void {
  const entries = new EntriesReply(reply, cursor, limit);
  while (!entries.step(reply, Number.POSITIVE_INFINITY));
}

/**
 * LCS: the longest common subsequence of two strings, by dynamic programming.
 *
 * Cell (i, j) of the table is the LCS length of the first i bytes of `a` and the first j bytes of
 * `b`. It depends on (i-1, j-1), (i-1, j) and (i, j-1), so only one row is kept. Backtracking
 * visits earlier rows, but it only needs to know whether (i-1, j) is greater than (i, j-1).
 * Starling stores that 1 bit for each cell, whereas Redis stores 32 bits.
 *
 * Redis rejects inputs for which its table would exceed `proto-max-bulk-len`. Starling rejects the
 * same inputs, although its table is smaller.
 */

import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { Element } from '../../../storage/structures/element.ts';
import { typeOf, types } from '../../../storage/values/value.ts';
import type { Args } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';

/** The size of a cell in Redis's table. */
const entryBytes = 4;
/** The size that Redis's table would have with 2^31 - 1 cells, the most that 31 bits can count. */
const redisTableBytesMax = 2 ** 33 - entryBytes;

const a = new Element();
const b = new Element();

interface Options {
  readonly wantsLength: boolean;
  readonly wantsMatches: boolean;
  readonly wantsMatchLengths: boolean;
  readonly matchLengthMin: number;
}

/** LCS key1 key2 [LEN] [IDX] [MINMATCHLEN length] [WITHMATCHLEN] */
export function lcs(ctx: Context): void {
  const { engine, keyspace, reply } = ctx;
  const refs = [ctx.read(1), ctx.read(2)];
  for (const ref of refs) {
    if (ref !== 0 && typeOf(keyspace.arena, ref) !== types.string) {
      fail('ERR The specified keys must contain string values');
    }
  }
  const options = optionsOf(ctx.args);
  keyspace.records.readString(refs[0], a);
  keyspace.records.readString(refs[1], b);
  const tableBytesMax = Math.min(engine.maxBulkBytes, redisTableBytesMax);
  if ((a.length + 1) * (b.length + 1) * entryBytes > tableBytesMax) {
    fail('ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len');
  }
  const table = new Table(a, b);
  if (options.wantsMatches) replyMatches(reply, table, options);
  else if (options.wantsLength) reply.integer(table.length);
  else replySubsequence(reply, table);
}

function optionsOf(args: Args): Options {
  let wantsLength = false;
  let wantsMatches = false;
  let wantsMatchLengths = false;
  let matchLengthMin = 0;
  for (let i = 3; i < args.count; i++) {
    if (args.is(i, 'idx')) wantsMatches = true;
    else if (args.is(i, 'len')) wantsLength = true;
    else if (args.is(i, 'withmatchlen')) wantsMatchLengths = true;
    else if (args.is(i, 'minmatchlen') && i + 1 < args.count) matchLengthMin = args.integer(++i);
    else fail(replyErrors.syntax);
  }
  if (wantsLength && wantsMatches) {
    fail('ERR If you want both the length and indexes, please just use IDX.');
  }
  return { wantsLength, wantsMatches, wantsMatchLengths, matchLengthMin };
}

/**
 * The dynamic programming table. Its indexes i and j are prefix lengths of `a` and `b`, so the
 * first byte of a string has index 1.
 */
class Table {
  readonly a: Element;
  readonly b: Element;
  /** The length of the longest common subsequence. */
  readonly length: number;
  /** A bit for each pair (i, j), at i * width + j. */
  readonly #goesUp: Uint8Array;
  readonly #width: number;

  constructor(first: Element, second: Element) {
    this.a = first;
    this.b = second;
    this.#width = second.length + 1;
    this.#goesUp = new Uint8Array(Math.ceil(((first.length + 1) * this.#width) / 8));
    this.length = this.#fill();
  }

  #fill(): number {
    const { a, b } = this;
    const width = this.#width;
    const goesUp = this.#goesUp;
    const row = new Int32Array(width);
    const others = b.bytes.slice(b.start, b.end);
    const { bytes, length, start } = a;
    for (let i = 1; i <= length; i++) {
      const byte = bytes[start + i - 1];
      let left = 0;
      let diagonal = 0;
      for (let j = 1, bit = i * width + 1; j < width; j++, bit++) {
        const above = row[j];
        if (others[j - 1] === byte) {
          left = diagonal + 1;
        } else if (above > left) {
          left = above;
          goesUp[bit >>> 3] |= 1 << (bit & 7);
        }
        row[j] = left;
        diagonal = above;
      }
    }
    return row[width - 1];
  }

  isMatch(i: number, j: number): boolean {
    return this.a.bytes[this.a.start + i - 1] === this.b.bytes[this.b.start + j - 1];
  }

  /** For a mismatch, returns true if backtracking goes to (i - 1, j) and not (i, j - 1). */
  goesUp(i: number, j: number): boolean {
    const bit = i * this.#width + j;
    return ((this.#goesUp[bit >>> 3] >>> (bit & 7)) & 1) !== 0;
  }
}

function replySubsequence(reply: ReplyWriter, table: Table): void {
  const found = new Uint8Array(table.length);
  let at = table.length;
  let i = table.a.length;
  let j = table.b.length;
  while (i > 0 && j > 0) {
    if (table.isMatch(i, j)) {
      i--;
      j--;
      found[--at] = table.a.bytes[table.a.start + i];
    } else if (table.goesUp(i, j)) {
      i--;
    } else {
      j--;
    }
  }
  reply.bulk(found, 0, found.length);
}

/** Replies with the matching ranges, from last to first. */
function replyMatches(reply: ReplyWriter, table: Table, options: Options): void {
  reply.map(2);
  reply.bulkText('matches');
  const mark = reply.deferArray();
  let count = 0;
  let i = table.a.length;
  let j = table.b.length;
  while (i > 0 && j > 0) {
    if (!table.isMatch(i, j)) {
      if (table.goesUp(i, j)) i--;
      else j--;
      continue;
    }
    const aLast = i - 1;
    const bLast = j - 1;
    while (i > 0 && j > 0 && table.isMatch(i, j)) {
      i--;
      j--;
    }
    const length = aLast - i + 1;
    if (length < options.matchLengthMin) continue;
    count++;
    reply.array(options.wantsMatchLengths ? 3 : 2);
    replyRange(reply, i, aLast);
    replyRange(reply, j, bLast);
    if (options.wantsMatchLengths) reply.integer(length);
  }
  reply.closeArray(mark, count);
  reply.bulkText('len');
  reply.integer(table.length);
}

function replyRange(reply: ReplyWriter, first: number, last: number): void {
  reply.array(2);
  reply.integer(first);
  reply.integer(last);
}

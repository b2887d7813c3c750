/**
 * Reads all members of a small set directly into a listpack, instead of adding them one by one. RDB
 * version 10 and earlier store small sets as individual members.
 *
 * Only members that are short strings are supported. If a member is an integer or a longer string,
 * the reader rewinds the input. The caller then adds the members one by one and chooses the
 * encoding as it goes.
 */
import { copyBytes } from '../../../common/base/bytes.ts';
import { isInt64 } from '../../../common/base/number.ts';
import { emptyBytes, headerBytes } from '../../../storage/structures/listpack.ts';
import { readInt32, string6Bytes, terminator } from '../../../storage/structures/listpack-entry.ts';
import { type RdbInput, RdbString } from './rdb-input.ts';

/** A set with more members than this is read member by member. */
export const smallSetMax = 128;
/** Listpack overhead per entry. */
const entryOverheadBytes = 2;
/** Sets with up to this many members are screened for duplicates by fingerprint (`markOf`). */
const comparedMax = 32;
const bytesMax = emptyBytes + smallSetMax * (string6Bytes + entryOverheadBytes);

export class SmallSetReader {
  /** True if there may be duplicates, so that an exact check is needed. */
  mayRepeat = false;
  readonly #input: RdbInput;
  readonly #member = new RdbString();
  readonly #marks = new Int32Array(comparedMax);

  constructor(input: RdbInput) {
    this.#input = input;
  }

  /**
   * Reads `count` members of at most `memberBytesMax` bytes each into `listpack`. Returns the
   * listpack's length in bytes, `missing` (more input is needed) or `broken` (invalid input). If a
   * member is an integer or is too long, rewinds the input and returns 0.
   */
  read(count: number, memberBytesMax: number, listpack: RdbString): number {
    const input = this.#input;
    listpack.own(bytesMax);
    const { bytes } = listpack;
    const member = this.#member;
    const longest = Math.min(memberBytesMax, string6Bytes - 1);
    const first = input.at;
    let at = headerBytes;
    this.mayRepeat = count > comparedMax;
    for (let i = 0; i < count; i++) {
      const outcome = input.string(member);
      if (outcome < 0) return outcome;
      const { length } = member;
      if (length > longest || isInt64(member.bytes, member.start, member.end)) {
        input.at = first;
        return 0;
      }
      bytes[at] = 0x80 | length;
      copyBytes(member.bytes, member.start, member.end, bytes, at + 1);
      bytes[at + 1 + length] = length + 1;
      if (!this.mayRepeat) this.mayRepeat = this.#marksRepeat(i, markOf(bytes, at + 1, length));
      at += length + entryOverheadBytes;
    }
    bytes[at++] = terminator;
    for (let i = 0; i < 4; i++) bytes[i] = at >>> (8 * i);
    bytes[4] = count;
    bytes[5] = count >>> 8;
    return at;
  }
  /** Records the fingerprint of member `i`. Returns true if an earlier member has the same one. */
  #marksRepeat(i: number, mark: number): boolean {
    const marks = this.#marks;
    for (let other = 0; other < i; other++) if (marks[other] === mark) return true;
    marks[i] = mark;
    return false;
  }
}

/**
 * Returns a fingerprint of a member, computed from at most 8 of its bytes. This takes 10 ns,
 * compared with 60 ns for a keyed hash.
 */
function markOf(bytes: Uint8Array, start: number, length: number): number {
  let mark = length;
  if (length < 8) {
    for (let i = 0; i < length; i++) mark = Math.imul(mark, 31) + bytes[start + i];
    return mark | 0;
  }
  // Members usually differ at the end, or in the middle if a number precedes a common suffix.
  const middle = start + (length >>> 1) - 2;
  const last = start + length - 4;
  return Math.imul(readInt32(bytes, last), 0x9e3779b1) ^ readInt32(bytes, middle) ^ mark;
}

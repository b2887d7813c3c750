/**
 * The memory layout of FT.SUGADD suggestions. The suggestions of one Redis key are records in a
 * tree (tree.ts). They are sorted by their case-folded text, so suggestions with a common prefix
 * are adjacent.
 *
 *   record   word 1: score (f32) | 2: bytes of the folded text | 3: characters | 4: payload bytes
 *            key: the case-folded text, a zero byte, the text | the payload
 */
import { latin1 } from '../../../../common/base/bytes.ts';
import type { View } from '../../../../storage/memory/view.ts';
import { keyAt, keyLength } from '../../../../storage/structures/record.ts';

export const entryWords = { score: 1, foldedBytes: 2, characters: 3, payloadBytes: 4 } as const;
export const headerWords = 4;

export const suggestionBytesMax = 4096;
export const payloadBytesMax = 16 * 1024 * 1024;

export interface Suggestion {
  readonly text: string;
  readonly score: number;
  /** Empty if there is none. */
  readonly payload: string;
}

const single = new Float32Array(1);
const singleBits = new Int32Array(single.buffer);

export function bitsOfScore(score: number): number {
  single[0] = score;
  return singleBits[0];
}

export function scoreOfBits(bits: number): number {
  singleBits[0] = bits;
  return single[0];
}

export function scoreOf(view: View, record: number): number {
  return scoreOfBits(view.i32(record, entryWords.score));
}

export function foldedOf(view: View, record: number): string {
  const start = view.base(record) + keyAt(view, record);
  return latin1(view.bytes(record), start, start + view.i32(record, entryWords.foldedBytes));
}

export function textOf(view: View, record: number): string {
  const start = view.base(record) + keyAt(view, record);
  const textAt = start + view.i32(record, entryWords.foldedBytes) + 1;
  return latin1(view.bytes(record), textAt, start + keyLength(view, record));
}

export function payloadOf(view: View, record: number): string {
  const start = view.base(record) + keyAt(view, record) + keyLength(view, record);
  return latin1(view.bytes(record), start, start + view.i32(record, entryWords.payloadBytes));
}

export function suggestionOf(view: View, record: number): Suggestion {
  return {
    text: textOf(view, record),
    score: scoreOf(view, record),
    payload: payloadOf(view, record),
  };
}

const multiByte = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}/y;

/** The end of the UTF-8 character at `at`. An invalid byte counts as a character. */
export function characterEnd(text: string, at: number): number {
  multiByte.lastIndex = at;
  return text.charCodeAt(at) >= 0x80 && multiByte.test(text) ? multiByte.lastIndex : at + 1;
}

export function characterCount(text: string): number {
  let count = 0;
  for (let at = 0; at < text.length; at = characterEnd(text, at)) count++;
  return count;
}

/**
 * Finds the best completions of a prefix, for FT.SUGGET. Suggestions are sorted, so those that
 * start with the prefix form one range of candidates. With FUZZY, each single-character edit of the
 * prefix adds another range, if any suggestion starts with the edited prefix.
 */
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import type { View } from '../../../../storage/memory/view.ts';
import { count, rankOfKey, TreeCursor } from '../../../../storage/structures/ordered-tree.ts';
import { foldForSorting } from '../text/case-folding.ts';
import { characterCount, characterEnd, entryWords, foldedOf, scoreOf, textOf } from './entry.ts';

export interface CompletionRequest {
  readonly prefix: string;
  readonly isFuzzy: boolean;
  readonly max: number;
}

export interface Completion {
  readonly record: number;
  readonly score: number;
}

type Range = readonly [from: number, end: number];

const exactMatchScore = 2 ** 31;
const editPenalty = Math.exp(-2);

/** Returns the completions by decreasing score. */
export function complete(view: View, root: number, request: CompletionRequest): Completion[] {
  const { isFuzzy, max, prefix } = request;
  const folded = foldForSorting(prefix);
  const characters = characterCount(folded);
  const own = rangeOf(view, root, folded);
  const ranges = isFuzzy ? [own, ...editedRanges(view, root, folded)] : [own];
  const cursor = new TreeCursor(view);
  let best: Completion[] = [];
  let threshold: number | undefined;
  let rank = 0;
  for (const [from, end] of ranges.sort((a, b) => a[0] - b[0])) {
    rank = Math.max(rank, from);
    for (cursor.seek(root, rank); rank < end; rank++, cursor.next()) {
      const record = cursor.record();
      const length = view.i32(record, entryWords.characters);
      const isExact = length === characters && textOf(view, record) === folded;
      let score = isExact ? exactMatchScore : scoreOf(view, record);
      if (rank < own[0] || rank >= own[1]) score = Math.fround(score * editPenalty);
      // As in Redis, the entry's length is in characters but the prefix's length is in bytes.
      score = Math.fround(score / Math.sqrt(1 + Math.abs(length - prefix.length)));
      if (threshold !== undefined && score <= threshold) continue;
      if (best.push({ record, score }) < 2 * max) continue;
      best = highest(best, max);
      threshold = best[max - 1].score;
    }
  }
  return highest(best, max);
}

function highest(completions: Completion[], max: number): Completion[] {
  return completions.sort((a, b) => b.score - a.score || 0).slice(0, max);
}

/** The ranks of the entries whose key starts with `prefix`. */
function rangeOf(view: View, root: number, prefix: string): Range {
  const bytes = latin1Bytes(prefix);
  const from = rankOfKey(view, root, bytes, 0, bytes.length, false);
  let length = bytes.length;
  while (length > 0 && bytes[length - 1] === 0xff) length--;
  if (length === 0) return [from, count(view, root)];
  bytes[length - 1]++;
  return [from, rankOfKey(view, root, bytes, 0, length, false)];
}

/**
 * The ranges of the prefixes that differ from `prefix` by one deleted, replaced or inserted
 * character.
 */
function editedRanges(view: View, root: number, prefix: string): Range[] {
  const cursor = new TreeCursor(view);
  const ranges: Range[] = [];
  const add = (edited: string): void => {
    const range = rangeOf(view, root, edited);
    if (range[0] < range[1]) ranges.push(range);
  };
  for (let at = 0; at < prefix.length; at = characterEnd(prefix, at)) {
    const head = prefix.slice(0, at);
    const tail = prefix.slice(characterEnd(prefix, at));
    add(head + tail);
    // The range for the prefix without its last character already includes every replacement of
    // that character.
    if (tail === '') break;
    const [from, end] = rangeOf(view, root, head);
    for (let rank = from; rank < end; rank++) {
      cursor.seek(root, rank);
      const folded = foldedOf(view, cursor.record());
      if (folded.length <= at) continue;
      const longer = folded.slice(0, characterEnd(folded, at));
      add(longer + tail);
      add(longer + prefix.slice(at));
      rank = Math.max(rank, rangeOf(view, root, longer)[1] - 1);
    }
  }
  return ranges;
}

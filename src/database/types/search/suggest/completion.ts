/**
 * Finds the best completions of a prefix, for FT.SUGGET. Suggestions are sorted, so those that
 * start with the prefix form one range of candidates. With FUZZY, each single-character edit of the
 * prefix adds another range, if any suggestion starts with the edited prefix.
 */
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import type { View } from '../../../../storage/memory/view.ts';
import { foldForSorting } from '../text/case-folding.ts';
import { characterEnd, entryWords, foldedOf, scoreOf, scoreOfBits, textOf } from './entry.ts';
import { count, entriesUnder, nodeWords, rankOfKey, recordAt, topWord } from './tree.ts';

export interface CompletionRequest {
  readonly prefix: string;
  readonly isFuzzy: boolean;
  readonly max: number;
}

export interface Completion {
  readonly record: number;
  readonly rank: number;
  readonly score: number;
}

type Range = readonly [from: number, end: number];

const exactMatchScore = 2 ** 31;
const editPenalty = Math.exp(-2);
/** More than the errors of a few operations on 32-bit floats. */
const rounding = { share: 1e-6, least: 1e-40 };

/** Returns the completions by decreasing score, and then in the order of the tree. */
export function complete(view: View, root: number, request: CompletionRequest): Completion[] {
  const folded = foldForSorting(request.prefix);
  const search = new Search(view, root, request, folded);
  const own = rangeOf(view, root, folded);
  search.add(own, 1);
  const edited = request.isFuzzy ? editedRanges(view, root, folded) : [];
  let rank = 0;
  for (const [from, end] of edited.sort((a, b) => a[0] - b[0])) {
    rank = Math.max(rank, from);
    search.add([rank, Math.min(end, own[0])], editPenalty);
    search.add([Math.max(rank, own[1]), end], editPenalty);
    rank = Math.max(rank, end);
  }
  return search.best();
}

/** Visits the more promising half of a subtree first, and skips what cannot be among the best. */
class Search {
  readonly #view: View;
  readonly #root: number;
  readonly #max: number;
  readonly #prefixBytes: number;
  /** The entry whose text is the folded prefix, or -1. */
  readonly #exactRank: number;
  #found: Completion[] = [];
  /** At least `max` completions are as good as this one. */
  #threshold: Completion | undefined;
  #from = 0;
  #end = 0;
  #factor = 1;

  constructor(view: View, root: number, { max, prefix }: CompletionRequest, folded: string) {
    this.#view = view;
    this.#root = root;
    this.#max = max;
    this.#prefixBytes = prefix.length;
    const rank = rankOfKey(view, root, latin1Bytes(`${foldForSorting(folded)}\0${folded}`));
    const record = recordAt(view, root, rank);
    this.#exactRank = record !== 0 && textOf(view, record) === folded ? rank : -1;
  }

  add([from, end]: Range, factor: number): void {
    if (from >= end) return;
    this.#from = from;
    this.#end = end;
    this.#factor = factor;
    this.#visit(this.#view.i32(this.#root, topWord), 0, Number.POSITIVE_INFINITY);
  }

  best(): Completion[] {
    return this.#found.sort((a, b) => b.score - a.score || a.rank - b.rank).slice(0, this.#max);
  }

  /** `first` is the lowest rank in the subtree. */
  #visit(node: number, first: number, bound: number | undefined): void {
    if (bound === undefined || !this.#admits(bound, Math.max(first, this.#from))) return;
    const view = this.#view;
    const [left, right] = [view.i32(node, nodeWords.left), view.i32(node, nodeWords.right)];
    const rank = first + entriesUnder(view, left);
    if (rank >= this.#from && rank < this.#end) this.#offer(view.i32(node, nodeWords.record), rank);
    const [leftBound, rightBound] = [this.#boundOf(left, first), this.#boundOf(right, rank + 1)];
    const isLeftFirst = (leftBound ?? 0) >= (rightBound ?? 0);
    if (isLeftFirst) this.#visit(left, first, leftBound);
    this.#visit(right, rank + 1, rightBound);
    if (!isLeftFirst) this.#visit(left, first, leftBound);
  }

  #offer(record: number, rank: number): void {
    const stored = rank === this.#exactRank ? exactMatchScore : scoreOf(this.#view, record);
    const score = this.#scoreOf(stored, this.#view.i32(record, entryWords.characters));
    if (!this.#admits(score, rank)) return;
    if (this.#found.push({ record, rank, score }) < 1.2 * this.#max) return;
    this.#found = this.best();
    this.#threshold = this.#found.at(-1);
  }

  #admits(score: number, rank: number): boolean {
    const last = this.#threshold;
    return last === undefined || score > last.score || (score === last.score && rank < last.rank);
  }

  /** No entry of the subtree has a higher score. Returns undefined if none is in the range. */
  #boundOf(node: number, first: number): number | undefined {
    const view = this.#view;
    const end = first + entriesUnder(view, node);
    if (node === 0 || end <= this.#from || first >= this.#end) return undefined;
    if (this.#exactRank >= first && this.#exactRank < end) return Number.POSITIVE_INFINITY;
    const best = scoreOfBits(view.i32(node, nodeWords.best));
    const lengths = view.i32(node, nodeWords.lengths);
    const [fewest, most] = [lengths & 0xffff, lengths >>> 16];
    const nearest = Math.min(Math.max(this.#prefixBytes, fewest), most);
    // The highest score and the best length are rarely those of one entry. The second bound allows
    // for that, but only the first is free of rounding errors, and so can settle a tie.
    const scaled = scoreOfBits(view.i32(node, nodeWords.scaled));
    const raised =
      scaled + Math.min(Math.abs(scaled), Number.MAX_VALUE) * rounding.share + rounding.least;
    const boundAt = (length: number): number =>
      this.#scoreOf(raised * Math.sqrt(1 + length), length);
    if (best >= 0) return Math.min(this.#scoreOf(best, nearest), boundAt(nearest));
    const plain = Math.max(this.#scoreOf(best, fewest), this.#scoreOf(best, most));
    return Math.min(plain, Math.max(boundAt(fewest), boundAt(most)));
  }

  /** As in Redis, the entry's length is in characters but the prefix's length is in bytes. */
  #scoreOf(stored: number, characters: number): number {
    const distance = Math.abs(characters - this.#prefixBytes);
    return Math.fround(Math.fround(stored * this.#factor) / Math.sqrt(1 + distance));
  }
}

/** The ranks of the entries whose key starts with `prefix`. */
function rangeOf(view: View, root: number, prefix: string): Range {
  const bytes = latin1Bytes(prefix);
  const from = rankOfKey(view, root, bytes);
  let length = bytes.length;
  while (length > 0 && bytes[length - 1] === 0xff) length--;
  if (length === 0) return [from, count(view, root)];
  bytes[length - 1]++;
  return [from, rankOfKey(view, root, bytes.subarray(0, length))];
}

/**
 * The ranges of the prefixes that differ from `prefix` by one deleted, replaced or inserted
 * character.
 */
function editedRanges(view: View, root: number, prefix: string): Range[] {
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
      const folded = foldedOf(view, recordAt(view, root, rank));
      if (folded.length <= at) continue;
      const longer = folded.slice(0, characterEnd(folded, at));
      add(longer + tail);
      add(longer + prefix.slice(at));
      rank = Math.max(rank, rangeOf(view, root, longer)[1] - 1);
    }
  }
  return ranges;
}

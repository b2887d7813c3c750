/**
 * The HIGHLIGHT and SUMMARIZE options of FT.SEARCH. The text of a returned field is tokenized again
 * at query time, and each word is compared with the terms that matched the document. The index
 * therefore does not need to store byte offsets.
 */
import { checkSize } from '../query/limits.ts';
import { type Analyzer, phoneticMarker, stemMarker, synonymMarker } from '../text/analysis.ts';
import type { Language } from '../text/languages.ts';
import { tokenize } from '../text/tokenizer.ts';
import type { Deadline } from './deadline.ts';
import type { Highlighting, Summarizing } from './request.ts';

/** A word that matches a term of the query. */
export interface Hit {
  readonly start: number;
  readonly end: number;
  /** The number of words before this word in the text, not counting stop words. */
  readonly position: number;
  readonly term: string;
  readonly idf: number;
}

interface Fragment {
  readonly hits: Hit[];
  score: number;
}

/** Hits that are more than this many words apart belong to different fragments. */
const hitDistanceMax = 8;
/** The assumed size of a word, for converting the length of a summary from words to bytes. */
const bytesPerWord = 6;
/** The cost of analyzing a word, in the units of work that `Deadline.spend` counts. */
const wordUnits = 16;
/** The estimated memory of a hit and of its part of the highlighted text. */
const hitBytes = 256;
/** In a summary, each run of white space becomes one space. */
const whiteSpace = /[\t-\r ]+/g;
const separator = /[\t !-/:-@[\]^`{-~]/;

/** `terms` maps each term that matched to its inverse document frequency (IDF). */
export function findHits(
  text: string,
  terms: ReadonlyMap<string, number>,
  { analyzer, deadline, language }: { analyzer: Analyzer; deadline: Deadline; language: Language },
): Hit[] {
  deadline.spend(terms.size + (text.length >> 3));
  const markers = new Set([...terms.keys()].map((term) => term[0]));
  const forms = (word: string) => [
    word,
    ...(markers.has(stemMarker) ? [stemMarker + analyzer.stem(word, language)] : []),
    ...(markers.has(phoneticMarker) ? [phoneticMarker + analyzer.phoneticCode(word)] : []),
    ...analyzer.synonymGroups(word).map((group) => synonymMarker + group),
  ];
  const hits: Hit[] = [];
  let position = 0;
  tokenize(text, language, ({ term: word, start, end }) => {
    const candidates = analyzer.isStopWord(word) ? [] : forms(word);
    deadline.spend(wordUnits + candidates.length);
    if (candidates.length === 0) return;
    const term = candidates.find((form) => terms.has(form));
    if (term !== undefined) hits.push({ start, end, position, term, idf: terms.get(term) ?? 0 });
    checkSize(hits.length * hitBytes);
    position++;
  });
  return hits;
}

export function highlighted(text: string, hits: readonly Hit[], tags: Highlighting): string {
  return marked(text, { hits, start: 0, end: text.length }, tags);
}

export function summarized(
  text: string,
  hits: readonly Hit[],
  { summarizing, tags }: { summarizing: Summarizing; tags: Highlighting | undefined },
): string {
  if (hits.length === 0) return tags === undefined ? beginning(text, summarizing) : text;
  const fragments = fragmentsOf(hits)
    .sort((a, b) => b.score - a.score)
    .slice(0, summarizing.fragments)
    .sort((a, b) => a.hits[0].start - b.hits[0].start);
  let summary = '';
  for (const [i, fragment] of fragments.entries()) {
    const low = fragments[i - 1]?.hits.at(-1)?.end ?? 0;
    const high = fragments[i + 1]?.hits[0].start ?? text.length - 1;
    const span = withContext(text, fragment.hits, { low, high, words: summarizing.words });
    const piece = marked(text, span, tags).replace(whiteSpace, ' ');
    checkSize(summary.length + piece.length + summarizing.separator.length);
    summary += piece + summarizing.separator;
  }
  return summary;
}

interface Span {
  readonly hits: readonly Hit[];
  readonly start: number;
  readonly end: number;
}

function marked(text: string, { hits, start, end }: Span, tags: Highlighting | undefined): string {
  if (tags === undefined) return text.slice(start, end);
  checkSize(end - start + hits.length * (tags.open.length + tags.close.length));
  let result = '';
  let at = start;
  for (let i = 0; i < hits.length; i++) {
    const from = hits[i].start;
    if (from < at) continue;
    // Adjacent hits, which occur in Chinese, share one pair of tags.
    while (hits[i + 1]?.start === hits[i].end) i++;
    result += text.slice(at, from) + tags.open + text.slice(from, hits[i].end) + tags.close;
    at = hits[i].end;
  }
  return result + text.slice(at, end);
}

/** Groups hits into fragments. A fragment's score is the sum of the IDFs of its distinct terms. */
function fragmentsOf(hits: readonly Hit[]): Fragment[] {
  const fragments: Fragment[] = [];
  const seen = new Set<string>();
  for (const [i, hit] of hits.entries()) {
    if (i === 0 || hit.position - hits[i - 1].position > hitDistanceMax) {
      fragments.push({ hits: [], score: 0 });
      seen.clear();
    }
    const fragment = fragments[fragments.length - 1];
    fragment.hits.push(hit);
    if (!seen.has(hit.term)) fragment.score += hit.idf;
    seen.add(hit.term);
  }
  return fragments;
}

/**
 * Returns the range of text that covers the hits and some whole words of context on each side. The
 * context does not extend beyond the byte offsets `low` and `high`.
 */
function withContext(
  text: string,
  hits: readonly Hit[],
  { low, high, words }: { low: number; high: number; words: number },
): Span {
  const first = hits[0];
  const last = hits[hits.length - 1];
  const between = last.position - first.position + 1 - hits.length;
  if (words <= between) return { hits, start: first.start, end: last.end };
  const bytes = Math.floor((words - between) / 2) * bytesPerWord;
  const isSeparator = (at: number) => separator.test(text[at]);
  let start = Math.max(first.start - bytes, low);
  while (start < first.start && !isSeparator(start)) start++;
  while (start < first.start && isSeparator(start)) start++;
  let end = Math.min(last.end + bytes, high);
  while (end > last.end && !isSeparator(end)) end--;
  while (end > last.end && isSeparator(end)) end--;
  return { hits, start, end: Math.max(last.end, end + 1) };
}

/** Returns the first words of a field. They serve as the summary if the field has no hits. */
function beginning(text: string, { fragments, words }: Summarizing): string {
  const head = text.slice(0, (words * fragments + 1) * bytesPerWord).replace(whiteSpace, ' ');
  let end = head.length;
  while (end > 0 && !separator.test(head[end - 1])) end--;
  if (head[end - 1] === ' ') end--;
  return end > 0 ? head.slice(0, end) : head;
}

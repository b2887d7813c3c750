/**
 * Matchers iterate over the IDs of the documents that match a part of a query, in increasing order.
 * They form a tree. This file has their base class and the matchers with at most one child.
 *
 * (1) A matcher may yield IDs of deleted documents. The query filters these out only at the root of
 *     the tree.
 * (2) Advancing and scoring allocate nothing.
 * (3) Scores, positions and terms refer to the document at `id`.
 */
import { endId, type IdCursor, type PostingCursor } from '../index/reader.ts';
import type { Deadline } from './deadline.ts';
import { type Explanation, formulas, type Scoring } from './scoring.ts';

const noPositions: Int32Array = new Int32Array(0);

export abstract class Matcher implements IdCursor {
  id = 0;
  estimate = 0;
  weight = 1;
  /** The word positions of the matching terms in the document. Filled by `readPositions`. */
  positions = noPositions;

  next(): number {
    return this.id === endId ? endId : this.skipTo(this.id + 1);
  }

  abstract skipTo(target: number): number;

  /** Sets `scoring.lastScore`. */
  score(scoring: Scoring): void {
    scoring.lastScore = 0;
  }

  explain(_scoring: Scoring): Explanation {
    return 'Irrelevant token -> score is 0';
  }

  /** Fills `positions` and returns their count, which is 0 unless text terms matched. */
  readPositions(): number {
    return 0;
  }

  /**
   * Returns a measure of how far apart the matching terms are, which is at least 1. The BM25 and
   * TFIDF scorers divide the score by this value.
   */
  spread(): number {
    return 1;
  }

  /** Appends the matchers of the text terms that match the current document to the array. */
  addTerms(_terms: TermMatcher[]): void {}
}

export class NoMatcher extends Matcher {
  skipTo(): number {
    this.id = endId;
    return endId;
  }
}

/** Matches the documents that contain one term of a TEXT field, or one value of a TAG field. */
export class TermMatcher extends Matcher {
  readonly text: string;
  readonly idf: number;
  readonly #cursor: PostingCursor;
  readonly #isText: boolean;

  constructor(cursor: PostingCursor, term: { text: string; idf: number; isText: boolean }) {
    super();
    this.estimate = cursor.estimate;
    this.text = term.text;
    this.idf = term.idf;
    this.#cursor = cursor;
    this.#isText = term.isText;
  }

  override next(): number {
    this.id = this.#cursor.next();
    return this.id;
  }

  skipTo(target: number): number {
    this.id = this.#cursor.skipTo(target);
    return this.id;
  }

  override score(scoring: Scoring): void {
    scoring.lastScore = this.weight * this.idf * scoring.term(this.#cursor.frequency);
  }

  override explain(scoring: Scoring): Explanation {
    const { text, weight, idf } = this;
    return scoring.explainTerm({ text, weight, idf, frequency: this.#cursor.frequency });
  }

  override readPositions(): number {
    if (!this.#isText) return 0;
    const count = this.#cursor.readPositions();
    this.positions = this.#cursor.positions;
    return count;
  }

  override addTerms(terms: TermMatcher[]): void {
    if (this.#isText) terms.push(this);
  }
}

/**
 * How a condition without terms contributes to the score. 'term' scores like a term that occurs
 * once. 'range' does the same, except that it scores 0 with BM25STD. 'none' always scores 0.
 */
export type Contribution = 'term' | 'range' | 'none';

/**
 * Yields the IDs of a cursor, which may cover all documents, a range, or a list that was computed
 * in advance.
 */
export class CursorMatcher extends Matcher {
  readonly #cursor: IdCursor;
  readonly #contribution: Contribution;

  constructor(cursor: IdCursor, contribution: Contribution) {
    super();
    this.estimate = cursor.estimate;
    this.#cursor = cursor;
    this.#contribution = contribution;
  }

  override next(): number {
    this.id = this.#cursor.next();
    return this.id;
  }

  skipTo(target: number): number {
    this.id = this.#cursor.skipTo(target);
    return this.id;
  }

  #counts({ formula }: Scoring): boolean {
    const contribution = this.#contribution;
    return contribution === 'term' || (contribution === 'range' && formula !== formulas.bm25std);
  }

  override score(scoring: Scoring): void {
    scoring.lastScore = this.#counts(scoring) ? this.weight * scoring.term(1) : 0;
  }

  override explain(scoring: Scoring): Explanation {
    if (!this.#counts(scoring)) return super.explain(scoring);
    return scoring.explainTerm({ text: '*', weight: this.weight, idf: 1, frequency: 1 });
  }
}

export class NotMatcher extends Matcher {
  readonly #all: IdCursor;
  readonly #child: Matcher;
  readonly #deadline: Deadline;

  constructor(child: Matcher, all: IdCursor, deadline: Deadline) {
    super();
    this.estimate = all.estimate;
    this.#all = all;
    this.#child = child;
    this.#deadline = deadline;
  }

  skipTo(target: number): number {
    if (target <= this.id) return this.id;
    const child = this.#child;
    let id = this.#all.skipTo(target);
    while (id !== endId && (child.id < id ? child.skipTo(id) : child.id) === id) {
      this.#deadline.spend(1);
      id = this.#all.next();
    }
    this.id = id;
    return id;
  }
}

/**
 * Yields every ID of a cursor. The child affects only the score: a document that the child matches
 * gets the child's score times `weight`, and any other document gets 0.
 */
export class OptionalMatcher extends Matcher {
  readonly #ids: IdCursor;
  readonly #child: Matcher;

  constructor(child: Matcher, ids: IdCursor) {
    super();
    this.estimate = ids.estimate;
    this.#ids = ids;
    this.#child = child;
  }

  skipTo(target: number): number {
    this.id = this.#ids.skipTo(target);
    return this.id;
  }

  #isHit(): boolean {
    return this.#child.skipTo(this.id) === this.id;
  }

  override score(scoring: Scoring): void {
    scoring.lastScore = 0;
    if (this.#isHit()) this.#child.score(scoring);
    scoring.lastScore *= this.weight;
  }

  override explain(scoring: Scoring): Explanation {
    return this.#isHit() ? this.#child.explain(scoring) : super.explain(scoring);
  }

  override readPositions(): number {
    const count = this.#isHit() ? this.#child.readPositions() : 0;
    this.positions = this.#child.positions;
    return count;
  }

  override spread(): number {
    return this.#isHit() ? this.#child.spread() : 1;
  }

  override addTerms(terms: TermMatcher[]): void {
    if (this.#isHit()) this.#child.addTerms(terms);
  }
}

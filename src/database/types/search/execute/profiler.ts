/**
 * Measures a query for FT.PROFILE: its parsing and planning phases, and each of its matchers (the
 * iterators over matching document IDs).
 */
import { endId } from '../index/reader.ts';
import type { Instrument } from '../plan/planner.ts';
import type { QueryNode } from '../query/tree.ts';
import { Matcher, NoMatcher, type TermMatcher } from './matcher.ts';
import type { Explanation, Scoring } from './scoring.ts';

export interface MatcherProfile {
  readonly node: QueryNode;
  readonly children: MatcherProfile[];
  /** The time spent advancing this matcher, including the time spent in its children. */
  timeUs: number;
  /** The number of IDs that the matcher yielded. */
  count: number;
  estimate: number;
}

export class Profiler {
  readonly startUs: number;
  parsingUs = 0;
  planningUs = 0;
  /** Holds only the root matcher's profile. It is empty if the query cannot match anything. */
  readonly roots: MatcherProfile[] = [];
  readonly #monotonicUs: () => number;
  #siblings = this.roots;

  constructor(monotonicUs: () => number) {
    this.#monotonicUs = monotonicUs;
    this.startUs = monotonicUs();
  }

  parsed(): void {
    this.parsingUs = this.#monotonicUs() - this.startUs;
  }

  planned(): void {
    this.planningUs = this.#monotonicUs() - this.startUs - this.parsingUs;
  }

  readonly instrument: Instrument = (node, build) => {
    const siblings = this.#siblings;
    const profile: MatcherProfile = { node, children: [], timeUs: 0, count: 0, estimate: 0 };
    this.#siblings = profile.children;
    const matcher = build();
    this.#siblings = siblings;
    if (matcher instanceof NoMatcher) return matcher;
    profile.estimate = matcher.estimate;
    // If a union or intersection ends up with a single child, the planner returns that child. The
    // child is already being measured, so it must not be wrapped again.
    const isReplaced = matcher instanceof MeasuredMatcher;
    siblings.push(isReplaced ? profile.children[0] : profile);
    return isReplaced ? matcher : new MeasuredMatcher(matcher, profile, this.#monotonicUs);
  };
}

class MeasuredMatcher extends Matcher {
  readonly #inner: Matcher;
  readonly #profile: MatcherProfile;
  readonly #monotonicUs: () => number;

  constructor(inner: Matcher, profile: MatcherProfile, monotonicUs: () => number) {
    super();
    this.estimate = inner.estimate;
    this.#inner = inner;
    this.#profile = profile;
    this.#monotonicUs = monotonicUs;
  }

  skipTo(target: number): number {
    if (target <= this.id) return this.id;
    const startUs = this.#monotonicUs();
    this.id = this.#inner.skipTo(target);
    this.#profile.timeUs += this.#monotonicUs() - startUs;
    if (this.id !== endId) this.#profile.count++;
    return this.id;
  }

  override score(scoring: Scoring): void {
    this.#inner.score(scoring);
    scoring.lastScore *= this.weight;
  }

  override explain(scoring: Scoring): Explanation {
    return this.#inner.explain(scoring);
  }

  override readPositions(): number {
    const count = this.#inner.readPositions();
    this.positions = this.#inner.positions;
    return count;
  }

  override spread(): number {
    return this.#inner.spread();
  }

  override addTerms(terms: TermMatcher[]): void {
    this.#inner.addTerms(terms);
  }
}

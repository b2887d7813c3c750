/**
 * Runs a query on one index and yields its matches in the order of their IDs. FT.SEARCH,
 * FT.AGGREGATE and FT.HYBRID all find their documents through `Query`.
 *
 * (1) A document is yielded only if it still exists and the user is allowed to read it.
 * (2) A query is valid until the command returns.
 * (3) A query that cannot produce a complete result fails, unless the caller allowed partial
 *     results. In that case `warnings` says why the result is incomplete.
 */
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import { access } from '../../../engine/acl/selector.ts';
import { type Documents, endId, type IndexReader } from '../index/reader.ts';
import { expandQuery } from '../plan/expansion.ts';
import { Planner } from '../plan/planner.ts';
import { yieldingNodes } from '../plan/vector-options.ts';
import type { QueryNode, VectorNode } from '../query/tree.ts';
import { Deadline } from './deadline.ts';
import { type Matcher, NoMatcher, type TermMatcher } from './matcher.ts';
import type { QueryOptions } from './options.ts';
import { Profiler } from './profiler.ts';
import type { QueryContext } from './query-context.ts';
import { ReadablePart } from './readable-part.ts';
import { type Explanation, Scoring } from './scoring.ts';

/** The cost of an ACL check, in the units of work that `Deadline.spend` counts. */
const keyCheckUnits = 16;

export interface QueryInput {
  readonly text: string;
  readonly options: QueryOptions;
  /** Set if the query shares the budget of a request that has already started. */
  readonly deadline?: Deadline | undefined;
}

export class Query {
  /** The current match: its document ID, and its slot (its position in the index's arrays). */
  id = 0;
  slot = -1;
  /** The number of matches so far. */
  count = 0;
  readonly tree: QueryNode;
  /** The field names under which the query's vector clauses return their distances. */
  readonly yields: readonly string[];
  readonly deadline: Deadline;
  readonly profiler: Profiler | undefined;
  /**
   * Scores are divided by this number. With BM25STD.NORM it is the highest score of any match, and
   * otherwise it is 1.
   */
  readonly divisor: number = 1;
  readonly #documents: Documents;
  readonly #planner: Planner;
  readonly #scoring: Scoring;
  readonly #yieldingNodes: readonly VectorNode[];
  readonly #isReadable: ((slot: number) => boolean) | undefined;
  #root: Matcher = new NoMatcher();

  constructor(ctx: QueryContext, index: IndexReader, input: QueryInput) {
    const { options, text } = input;
    const { monotonicUs } = ctx.engine;
    this.profiler = options.isProfiled ? new Profiler(monotonicUs) : undefined;
    const deadline =
      input.deadline ?? new Deadline(ctx.engine, options.timeoutMs, options.allowsPartial);
    this.tree = expandQuery(index, text, { options, deadline });
    this.profiler?.parsed();
    index.countDialect(options.dialect);
    // Expanding the query may have loaded a stemmer. The time that this takes should not count
    // towards the timeout.
    if (input.deadline === undefined) deadline.restart();
    const part = ReadablePart.of(ctx, index, deadline);
    const scoring = new Scoring(index, options, {
      meter: deadline,
      corpus: part ?? index.documents,
    });
    const isReadable = readableSlots(ctx, index, deadline);
    this.deadline = deadline;
    this.#documents = index.documents;
    this.#scoring = scoring;
    this.#isReadable = isReadable;
    this.#yieldingNodes = yieldingNodes(index, this.tree);
    this.yields = this.#yieldingNodes.map(({ alias }) => alias as string);
    this.#planner = new Planner({ index, options, deadline, scoring, isReadable, part });
    try {
      if (options.scorer === 'BM25STD.NORM') this.divisor = this.#highestScore() || 1;
      this.#root = this.#planner.build(this.tree, this.profiler?.instrument);
    } catch (error) {
      deadline.tolerate(error);
    }
    this.profiler?.planned();
  }

  get warnings(): readonly string[] {
    return this.deadline.warnings;
  }

  /** Advances to the next match. Returns false after the last one. */
  next(): boolean {
    try {
      const root = this.#root;
      for (let id = root.next(); id !== endId; id = root.next()) {
        this.deadline.spend(1);
        const slot = this.#documents.slotOf(id);
        if (slot < 0 || (this.#isReadable !== undefined && !this.#isReadable(slot))) continue;
        this.id = id;
        this.slot = slot;
        this.count++;
        return true;
      }
    } catch (error) {
      this.deadline.tolerate(error);
      this.#root = new NoMatcher();
    }
    return false;
  }

  score(): number {
    this.#scoring.finish(this.#root, this.slot);
    return this.#scoring.lastScore / this.divisor;
  }

  /**
   * Returns a document's distance for the vector clause named `yields[number]`, or undefined if
   * that clause did not match the document.
   */
  distance(number: number, id = this.id): number | undefined {
    return this.#planner.distances.get(this.#yieldingNodes[number])?.get(id);
  }

  /** The text terms that the current document matches, including stems and other expansions. */
  matchedTerms(): string[] {
    return this.termMatchers().map(({ text }) => text);
  }

  termMatchers(): TermMatcher[] {
    const terms: TermMatcher[] = [];
    this.#root.addTerms(terms);
    return terms;
  }

  explainScore(): Explanation {
    return this.#scoring.explain(this.#root, this.slot);
  }

  /** Makes each of the given earlier matches the current match again, and calls `visit` for it. */
  revisit<Match extends { id: number }>(matches: readonly Match[], visit: (match: Match) => void) {
    this.#root = this.#planner.build(this.tree);
    for (const match of matches.toSorted((a, b) => a.id - b.id)) {
      this.id = this.#root.skipTo(match.id);
      this.slot = this.#documents.slotOf(match.id);
      visit(match);
    }
  }

  #highestScore(): number {
    this.#root = this.#planner.build(this.tree);
    let highest = 0;
    while (this.next()) highest = Math.max(highest, this.score());
    this.count = 0;
    return highest;
  }
}

export function readsAllKeys({ keyRights }: QueryContext): boolean {
  return keyRights?.allowsAll(access.read) !== false;
}

/**
 * Returns a function that tests a document's key. A key passes if the query covers it and the user
 * is allowed to read it. Returns undefined if every document would pass.
 */
export function readableSlots(
  ctx: QueryContext,
  { documents }: IndexReader,
  deadline: Deadline,
): ((slot: number) => boolean) | undefined {
  const { includes, keyRights } = ctx;
  if (includes !== undefined) {
    return (slot) => {
      deadline.spend(keyCheckUnits);
      const key = latin1Bytes(documents.key(slot));
      return includes(key, 0, key.length);
    };
  }
  if (keyRights === undefined || readsAllKeys(ctx)) return undefined;
  return (slot) => {
    deadline.spend(keyCheckUnits);
    return keyRights.allows(latin1Bytes(documents.key(slot)), access.read);
  };
}

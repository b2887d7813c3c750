/**
 * The two sources of a cursor's pages. A page is the batch of rows in one reply.
 *
 * A pipeline that sorts, groups or uses scores runs to completion immediately, and `BufferedPages`
 * stores its rows. For any other pipeline, `StreamedPages` stores only the list of matching
 * documents. It loads the rows of a page when the client reads that page, so the whole result can
 * be larger than the memory limit.
 *
 * In both cases, a document that matches for the whole life of the cursor appears exactly once. A
 * deleted or expired document no longer appears, but it still counts in any group that GROUPBY has
 * already computed. Rows that were merged from the shards of a cluster are not checked for
 * deletion.
 */
import type { Context } from '../../../engine/context.ts';
import { Query } from '../execute/query.ts';
import type { Row } from '../expression/value.ts';
import type { IndexReader } from '../index/reader.ts';
import { Budget, rowBytes } from './budget.ts';
import { ColumnLoader } from './columns.ts';
import { Pipeline } from './pipeline.ts';
import type { Plan } from './plan.ts';
import type { AggregateRequest } from './request.ts';
import { deadlineFor, type Result, runAllowingTimeout } from './result.ts';

export interface Pages {
  readonly bytes: number;
  /**
   * As in Redis, a full page is never the last one: the cursor ends with a page of fewer than
   * `count` rows.
   */
  read(ctx: Context, count: number): Result;
}

export class BufferedPages implements Pages {
  bytes = 0;
  /** The rows that have not been read yet, in reverse order. */
  readonly #rows: Row[];
  readonly #total: number;
  readonly #warnings: readonly string[];
  readonly #exists: (row: Row) => boolean;

  constructor({ rows, total, warnings }: Result, index: IndexReader, keySlot: number | undefined) {
    this.#rows = rows.toReversed();
    this.#total = total;
    this.#warnings = warnings;
    this.#exists = (row) =>
      keySlot === undefined || index.documents.find(row[keySlot] as string) >= 0;
    for (const row of rows) this.bytes += rowBytes(row);
  }

  read(_ctx: Context, count: number): Result {
    const rows: Row[] = [];
    while (rows.length < count && this.#rows.length > 0) {
      const row = this.#rows.pop()!;
      this.bytes -= rowBytes(row);
      if (this.#exists(row)) rows.push(row);
    }
    return { rows, total: this.#total, warnings: this.#warnings };
  }
}

/**
 * The number of matches that `#recheck` examines in one call. If the documents of some of these
 * matches have changed, `#recheck` runs the query again on those documents.
 */
const recheckedMax = 4096;

export class StreamedPages implements Pages {
  /** Those of the command that opened the cursor, which can differ from FT.CURSOR's. */
  readonly #keyRights: Context['keyRights'];
  readonly #index: IndexReader;
  readonly #request: AggregateRequest;
  readonly #budget: Budget;
  readonly #pipeline: Pipeline;
  readonly #loader: ColumnLoader;
  readonly #warnings: readonly string[];
  /**
   * Two numbers for each match: the document's ID, and its slot (position) in the index's document
   * table. The ID is 0 if the document no longer matches.
   */
  readonly #matches: Int32Array;
  #at = 0;
  #rows: Row[] = [];

  static canRun(
    { addsScores, countsAll, withScores }: AggregateRequest,
    plan: Plan,
    query: Query,
  ): boolean {
    const isBlocking = plan.stages.some(
      (stage) => stage.kind === 'arrange' && stage.keys.length > 0,
    );
    const needsQuery = addsScores || withScores || plan.usesTerms || query.yields.length > 0;
    return !(plan.isGrouped || isBlocking || needsQuery || countsAll);
  }

  constructor(
    ctx: Context,
    parts: { index: IndexReader; request: AggregateRequest; plan: Plan; query: Query },
  ) {
    const { index, plan, query, request } = parts;
    const matches: number[] = [];
    while (query.next()) matches.push(query.id, query.slot);
    this.#matches = new Int32Array(matches);
    this.#warnings = query.warnings;
    this.#index = index;
    this.#keyRights = ctx.keyRights;
    this.#request = request;
    const budget = new Budget(query.deadline);
    const { early, late } = ColumnLoader.split(index, plan, budget);
    this.#budget = budget;
    this.#loader = early;
    const { groupsMax } = request.options.settings;
    const options = { budget, countsAll: false, groupsMax, random: ctx.keyspace.random };
    this.#pipeline = new Pipeline(plan.stages, options, (row) => {
      budget.hold(rowBytes(late.fill(row)));
      this.#rows.push(row);
    });
  }

  get bytes(): number {
    return this.#matches.byteLength;
  }

  read(ctx: Context, count: number): Result {
    const deadline = deadlineFor(ctx, this.#request.options);
    this.#budget.deadline = deadline;
    this.#budget.heldBytes = 0;
    runAllowingTimeout(deadline, () => this.#fill(ctx, count));
    const rows = this.#rows;
    this.#rows = [];
    return {
      rows,
      total: rows.length,
      warnings: [...new Set([...this.#warnings, ...deadline.warnings])],
    };
  }

  #fill(ctx: Context, count: number): void {
    const { documents } = this.#index;
    const matches = this.#matches;
    for (; this.#at < matches.length && this.#rows.length < count; this.#at += 2) {
      const at = this.#at;
      this.#budget.deadline.spend(1);
      if (matches[at] !== 0 && documents.slotOf(matches[at]) < 0) this.#recheck(ctx);
      if (matches[at] === 0) continue;
      if (!this.#pipeline.push(this.#loader.fill([matches[at + 1]]))) this.#at = matches.length;
    }
  }

  /**
   * Examines the next `recheckedMax` matches, and updates the IDs of those whose documents have
   * changed. A changed document has a new ID, but can be found by its slot, which stays the same.
   */
  #recheck(ctx: Context): void {
    const { documents } = this.#index;
    const { options, text } = this.#request;
    const matches = this.#matches;
    const positions = new Map<number, number>();
    const end = Math.min(matches.length, this.#at + 2 * recheckedMax);
    for (let at = this.#at; at < end; at += 2) {
      if (matches[at] === 0 || documents.slotOf(matches[at]) >= 0) continue;
      matches[at] = 0;
      if (documents.idOf(matches[at + 1]) !== 0) positions.set(matches[at + 1], at);
    }
    if (positions.size === 0) return;
    const { keys } = options;
    const allowed = keys && new Set(keys);
    const changed = [...positions.keys()].map((slot) => documents.key(slot));
    options.keys = changed.filter((key) => allowed?.has(key) ?? true);
    const { db, engine, keyspace } = ctx;
    const scope = { db, engine, keyspace, keyRights: this.#keyRights };
    const query = new Query(scope, this.#index, { text, options, deadline: this.#budget.deadline });
    options.keys = keys;
    while (query.next()) matches[positions.get(query.slot)!] = query.id;
  }
}

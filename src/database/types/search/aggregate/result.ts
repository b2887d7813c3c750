/** Runs an aggregation plan to completion and collects the rows of the reply. */

import { Deadline } from '../execute/deadline.ts';
import type { QueryOptions } from '../execute/options.ts';
import type { QueryContext } from '../execute/query-context.ts';
import type { Row } from '../expression/value.ts';
import { type Budget, rowBytes } from './budget.ts';
import { Pipeline, type StageCounts } from './pipeline.ts';
import type { Plan } from './plan.ts';
import type { Emit } from './processor.ts';

export interface Result {
  readonly rows: readonly Row[];
  readonly total: number;
  readonly warnings: readonly string[];
}

export interface Execution {
  readonly plan: Plan;
  readonly options: QueryOptions;
  readonly budget: Budget;
  readonly countsAll: boolean;
  /** Passes the pipeline's input rows to `emit`, and stops early if `emit` returns false. */
  feed(emit: Emit): void;
  /**
   * Loads the document fields that `feed` left out because only the reply needs them. It is not
   * called for rows that GROUPBY produced.
   */
  complete?(row: Row): void;
}

export function collect(
  ctx: QueryContext,
  execution: Execution,
): Result & { stages: StageCounts[] } {
  const { budget, complete, countsAll, feed, options, plan } = execution;
  const rows: Row[] = [];
  const { groupsMax } = options.settings;
  const resources = { budget, countsAll, groupsMax, random: ctx.keyspace.random };
  const pipeline = new Pipeline(plan.stages, resources, (row) => {
    if (!plan.isGrouped) complete?.(row);
    const bytes = rowBytes(row);
    budget.hold(bytes);
    budget.spendBytes(bytes);
    rows.push(row);
  });
  const { deadline } = budget;
  runAllowingTimeout(deadline, () => feed(pipeline.push));
  // Even after a timeout, a partial result has to be sorted and grouped. The timeout therefore
  // restarts for that work.
  if (deadline.allowsPartial) budget.deadline = deadlineFor(ctx, options);
  runAllowingTimeout(budget.deadline, () => pipeline.finish());
  const warnings = [...new Set([...deadline.warnings, ...budget.deadline.warnings])];
  return { rows, total: pipeline.total, warnings, stages: pipeline.stages };
}

export function deadlineFor({ engine }: QueryContext, options: QueryOptions): Deadline {
  return new Deadline(engine, options.timeoutMs, options.allowsPartial);
}

/**
 * Runs `work` and returns true if it finishes. After a timeout, returns false if the deadline
 * allows partial results, and otherwise throws the timeout error.
 */
export function runAllowingTimeout(deadline: Deadline, work: () => void): boolean {
  try {
    work();
    return true;
  } catch (error) {
    deadline.tolerate(error);
    return false;
  }
}

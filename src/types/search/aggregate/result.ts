/** Runs a plan to its end and collects the rows of the reply. */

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
  /** Emits the source rows until `emit` returns false. */
  feed(emit: Emit): void;
  /** Loads the columns that the source left out, in a row that is not a group. */
  complete?(row: Row): void;
}

export function collect(
  ctx: QueryContext,
  execution: Execution,
): Result & { stages: StageCounts[] } {
  const { budget, complete, countsAll, feed, options, plan } = execution;
  const rows: Row[] = [];
  const resources = { budget, countsAll, random: ctx.keyspace.random };
  const pipeline = new Pipeline(plan.stages, resources, (row) => {
    if (!plan.isGrouped) complete?.(row);
    const bytes = rowBytes(row);
    budget.hold(bytes);
    budget.spendBytes(bytes);
    rows.push(row);
  });
  const { deadline } = budget;
  runAllowingTimeout(deadline, () => feed(pipeline.push));
  // A partial result still has to be sorted and grouped, so that work gets a new full timeout.
  if (deadline.allowsPartial) budget.deadline = deadlineFor(ctx, options);
  runAllowingTimeout(budget.deadline, () => pipeline.finish());
  const warnings = [...new Set([...deadline.warnings, ...budget.deadline.warnings])];
  return { rows, total: pipeline.total, warnings, stages: pipeline.stages };
}

export function deadlineFor({ engine }: QueryContext, options: QueryOptions): Deadline {
  return new Deadline(engine.monotonicUs, options.timeoutMs, options.allowsPartial);
}

/** Returns false if `work` timed out and the caller accepts partial results. */
export function runAllowingTimeout(deadline: Deadline, work: () => void): boolean {
  try {
    work();
    return true;
  } catch (error) {
    deadline.tolerate(error);
    return false;
  }
}

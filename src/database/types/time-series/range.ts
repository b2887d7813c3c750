/** Runs a range query on one series: selects and filters its samples, and aggregates them. */
import { Buckets } from './buckets.ts';
import { type QueryContext, storeOf } from './command-support.ts';
import { Neighbors } from './neighbors.ts';
import type { RangeQuery } from './range-arguments.ts';
import type { ResultBudget } from './result-budget.ts';
import { Samples } from './samples.ts';
import { earlier, later } from './time.ts';

export function queryRange(
  ctx: QueryContext,
  root: number,
  { budget, query }: { readonly query: RangeQuery; readonly budget: ResultBudget },
): Samples {
  const { compactor, series } = storeOf(ctx);
  const { aggregation, count, isReverse } = query;
  const result = new Samples(aggregation?.aggregators.length);
  const buckets =
    aggregation &&
    new Buckets({ query, aggregation, budget, result, neighbors: new Neighbors(series, root) });
  const visit = (batch: Samples): boolean => {
    filter(batch, query);
    if (buckets === undefined) {
      const taken = Math.min(batch.count, count - result.count);
      budget.spend(taken);
      result.pushAll(batch, 0, taken);
    } else {
      buckets.add(batch);
    }
    return result.count < count;
  };
  const visitLatest = (): void => {
    const latest = query.includesLatest ? compactor.latest(ctx, root) : undefined;
    if (latest === undefined || latest.time < query.from || latest.time > query.to) return;
    const batch = new Samples();
    batch.push(latest.time, latest.value);
    visit(batch);
  };
  let from = later(query.from, series.oldestVisible(root));
  let { to } = query;
  if (query.times !== undefined) {
    from = later(from, [...query.times].reduce(earlier));
    to = earlier(to, [...query.times].reduce(later));
  }
  if (isReverse) visitLatest();
  if (result.count < count) series.scan(root, { from, to, isReverse }, visit);
  if (!isReverse && result.count < count) visitLatest();
  buckets?.finish();
  return result;
}

function filter(batch: Samples, { times, values }: RangeQuery): void {
  if (times === undefined && values === undefined) return;
  let kept = 0;
  for (let i = 0; i < batch.count; i++) {
    const value = batch.values[i];
    if (values !== undefined && !(value >= values.min && value <= values.max)) continue;
    if (times === undefined || times.has(batch.time(i))) batch.put(kept++, batch, i);
  }
  batch.count = kept;
}

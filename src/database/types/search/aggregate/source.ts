/**
 * Produces the input rows of an aggregation on one server. There is one row for each document that
 * matches the query, with the fields that the plan needs.
 */
import type { Query } from '../execute/query.ts';
import type { Row } from '../expression/value.ts';
import type { IndexDefinition } from '../schema/definition.ts';
import type { ColumnLoader } from './columns.ts';
import { firstSourceSlot, fixedSlots, type Plan, planPipeline } from './plan.ts';
import type { Emit } from './processor.ts';
import type { AggregateRequest } from './request.ts';

export const scoreProperty = '__score';

/** `yields` holds the property names under which the query returns its vector distances. */
export function planAggregate(
  definition: IndexDefinition,
  request: AggregateRequest,
  yields: readonly string[],
): Plan {
  const { addsScores, cursor, options, steps } = request;
  const sourceProperties = [...yields, ...(addsScores ? [scoreProperty] : [])].map((name) => ({
    name,
  }));
  const keepsKeys = cursor !== undefined;
  const { listsMatches } = options;
  return planPipeline({ definition, steps, sourceProperties, listsMatches, keepsKeys });
}

export interface Source {
  readonly query: Query;
  readonly request: AggregateRequest;
  readonly plan: Plan;
  readonly loader: ColumnLoader;
}

/** Emits a row for each match, until `emit` returns false. A KNN query emits the nearest first. */
export function emitMatches({ loader, plan, query, request }: Source, emit: Emit): void {
  const isScored = request.addsScores || request.withScores;
  const { tree, yields } = query;
  const distanceSlot = tree.kind === 'knn' ? firstSourceSlot + yields.indexOf(tree.alias!) : -1;
  const neighbors: Row[] = [];
  while (query.next()) {
    const score = isScored ? query.score() : 0;
    const row: Row = [query.slot, score, plan.usesTerms ? query.matchedTerms() : undefined];
    for (let i = 0; i < query.yields.length; i++) row.push(query.distance(i));
    if (request.addsScores) row.push(row[fixedSlots.score]);
    if (distanceSlot >= 0) neighbors.push(row);
    else if (!emit(loader.fill(row))) return;
  }
  neighbors.sort((a, b) => (a[distanceSlot] as number) - (b[distanceSlot] as number) || 0);
  for (const row of neighbors) if (!emit(loader.fill(row))) return;
}

/**
 * Fuses the text and vector matches of FT.HYBRID, from one shard or several, into one ranking. The
 * result has a row of property values for each document, and is the input of the aggregation steps.
 */
import { firstSourceSlot, keyProperty, type Plan, planPipeline } from '../aggregate/plan.ts';
import { scoreProperty } from '../aggregate/source.ts';
import type { Row } from '../expression/value.ts';
import type { IndexDefinition } from '../schema/definition.ts';
import { byScore, type Candidate, type Candidates } from './candidates.ts';
import type { HybridRequest } from './request.ts';

/**
 * The positions, within a row, of the properties that `planHybrid` lists in `sourceProperties`. The
 * positions follow the order of that list.
 */
const sourceSlots = {
  key: firstSourceSlot,
  score: firstSourceSlot + 1,
  combined: firstSourceSlot + 2,
  text: firstSourceSlot + 3,
  vector: firstSourceSlot + 4,
} as const;

/**
 * Plans the aggregation steps. The reply includes each document's key and score unless the request
 * has a LOAD. It always includes the scores that were named with YIELD_SCORE_AS.
 */
export function planHybrid(definition: IndexDefinition, request: HybridRequest): Plan {
  const { aliases, options, steps } = request;
  const hasLoad = steps.some(({ kind }) => kind === 'load');
  const sourceProperties = [
    { name: keyProperty, isHidden: hasLoad },
    { name: scoreProperty, isHidden: hasLoad || aliases.combined !== undefined },
    ...(['combined', 'text', 'vector'] as const).map((part) => ({
      name: aliases[part] ?? `__${part}_score`,
      isHidden: aliases[part] === undefined,
    })),
  ];
  return planPipeline({ definition, steps, sourceProperties, listsMatches: options.listsMatches });
}

/** Returns one row per document, by decreasing combined score. */
export function fuse(candidates: Candidates, { fusion, neighborsMax }: HybridRequest): Row[] {
  const { alpha, beta, constant, method, window } = fusion;
  const fused = new Map<string, { id: number; score: number; row: Row }>();
  const add = (list: readonly Candidate[], slot: number, weight: number): void => {
    for (const [rank, { id, key, row, score }] of list.entries()) {
      const entry = fused.get(key) ?? { id, score: 0, row };
      fused.set(key, entry);
      entry.score += method === 'RRF' ? 1 / (constant + rank + 1) : weight * score;
      entry.row[slot] = score;
      entry.row[sourceSlots.key] = key;
      entry.row[sourceSlots.score] = entry.score;
      entry.row[sourceSlots.combined] = entry.score;
    }
  };
  add(candidates.text.toSorted(byScore).slice(0, window), sourceSlots.text, alpha);
  add(candidates.vector.toSorted(byScore).slice(0, neighborsMax), sourceSlots.vector, beta);
  return [...fused.values()].sort(byScore).map(({ row }) => row);
}

/**
 * Runs the text query and the vector query of FT.HYBRID on one shard. It keeps the best matches of
 * each query and loads one row per match. A row is the array of field values that the later steps
 * work on.
 */

import { type Budget, rowBytes } from '../aggregate/budget.ts';
import { ColumnLoader } from '../aggregate/columns.ts';
import { fixedSlots, type Plan } from '../aggregate/plan.ts';
import { deadlineFor, runAllowingTimeout } from '../aggregate/result.ts';
import { refuse } from '../errors.ts';
import { profileOf } from '../execute/profile.ts';
import type { HybridProfile } from '../execute/profile-reply.ts';
import { Query } from '../execute/query.ts';
import type { QueryContext } from '../execute/query-context.ts';
import type { Row } from '../expression/value.ts';
import type { IndexReader } from '../index/reader.ts';
import { shown } from '../query/token-stream.ts';
import type { HybridRequest } from './request.ts';

export interface Candidate {
  readonly key: string;
  /** The document ID, for breaking ties: the document whose last write was earlier wins. */
  readonly id: number;
  /** The text score, or the vector's similarity. Higher is better. */
  readonly score: number;
  readonly row: Row;
}

export interface Candidates {
  readonly text: readonly Candidate[];
  readonly vector: readonly Candidate[];
  /** With FT.PROFILE, one profile for each shard. */
  readonly profiles: readonly HybridProfile[];
}

interface Match {
  readonly id: number;
  readonly slot: number;
  readonly score: number;
  readonly terms: readonly string[] | undefined;
}

export interface Search {
  readonly index: IndexReader;
  readonly request: HybridRequest;
  readonly plan: Plan;
  readonly budget: Budget;
}

/** The heap memory of a match, and of a fused candidate besides its values. */
const matchBytes = 96;
const candidateBytes = 256;

export function findCandidates(ctx: QueryContext, search: Search): Candidates {
  const { budget, index, plan, request } = search;
  const { fusion, neighborsMax, options, text, vectorField, vectorText } = request;
  const field = index.field(vectorField);
  if (field?.type !== 'VECTOR')
    refuse('SYNTAX', `Expected a VECTOR field \`${shown(vectorField)}\``);
  const profile = (query: Query, { length }: readonly Match[]) => {
    const stages = [{ type: 'Sorter', count: length }];
    return options.isProfiled ? profileOf(ctx, query, stages) : undefined;
  };
  const textQuery = new Query(ctx, index, { text, options });
  if (textQuery.yields.length > 0)
    refuse('VECTOR_NOT_ALLOWED', 'Vector expressions are not allowed in FT.HYBRID SEARCH');
  const texts = best(textQuery, fusion.window, (query) => ({
    score: query.score(),
    terms: plan.usesTerms ? query.matchedTerms() : undefined,
  }));
  const textProfile = profile(textQuery, texts);
  // The request has one timeout. For a partial result, however, each step gets a full timeout.
  budget.deadline = textQuery.deadline;
  const deadline = options.allowsPartial ? undefined : budget.deadline;
  const vectorQuery = new Query(ctx, index, { text: vectorText, options, deadline });
  if (vectorQuery.yields.length > 1)
    refuse('VECTOR_NOT_ALLOWED', 'Vector expressions are not allowed in FT.HYBRID FILTER');
  const vectors = best(vectorQuery, neighborsMax, (query) => {
    const distance = query.distance(0) ?? Number.POSITIVE_INFINITY;
    return {
      score: field.metric === 'L2' ? 1 / (1 + distance) : 1 - distance / 2,
      terms: undefined,
    };
  });
  const vectorProfile = profile(vectorQuery, vectors);
  if (options.allowsPartial) budget.deadline = deadlineFor(ctx, options);
  for (const warning of [...textQuery.warnings, ...vectorQuery.warnings])
    budget.deadline.warn(warning);
  const loader = new ColumnLoader(index, plan.columns, budget);
  const load = (matches: readonly Match[]): Candidate[] => {
    const candidates: Candidate[] = [];
    runAllowingTimeout(budget.deadline, () => {
      for (const { id, score, slot, terms } of matches) {
        const row: Row = [slot];
        row[fixedSlots.terms] = terms;
        budget.hold(rowBytes(loader.fill(row)));
        candidates.push({ key: index.documents.key(slot), id, score, row });
      }
    });
    return candidates;
  };
  const profiles =
    textProfile && vectorProfile ? [{ text: textProfile, vector: vectorProfile }] : [];
  const found = { text: load(texts), vector: load(vectors), profiles };
  budget.deadline.newHeapMeter().check(0, (texts.length + vectors.length) * candidateBytes);
  return found;
}

export function byScore(a: Pick<Match, 'id' | 'score'>, b: Pick<Match, 'id' | 'score'>): number {
  return b.score - a.score || a.id - b.id;
}

function best(
  query: Query,
  count: number,
  scoreMatch: (query: Query) => Pick<Match, 'score' | 'terms'>,
): Match[] {
  let matches: Match[] = [];
  const heap = query.deadline.newHeapMeter();
  let threshold: number | undefined;
  runAllowingTimeout(query.deadline, () => {
    while (query.next()) {
      const { score, terms } = scoreMatch(query);
      if (threshold !== undefined && score <= threshold) continue;
      heap.check(matches.length * matchBytes);
      if (matches.push({ id: query.id, slot: query.slot, score, terms }) < 2 * count) continue;
      matches = matches.sort(byScore).slice(0, count);
      threshold = matches[count - 1].score;
    }
  });
  return matches.sort(byScore).slice(0, count);
}

/**
 * Parses the arguments of FT.PROFILE, and builds the profile of a query. The profile is plain data,
 * so that a shard can send it to its coordinator.
 */
import { asciiUpper } from '../../../../common/base/ascii.ts';
import { assert } from '../../../../common/base/assert.ts';
import type { Context } from '../../../engine/context.ts';
import { fail } from '../../../engine/reply-error.ts';
import { refuse } from '../errors.ts';
import { rangeText } from '../plan/explain.ts';
import { keywordAt } from '../query/arguments.ts';
import type { QueryNode } from '../query/tree.ts';
import type { MatcherProfile, Profiler } from './profiler.ts';
import { type Query, readsAllKeys } from './query.ts';
import type { QueryContext } from './query-context.ts';

export interface ProfileRequest {
  readonly kind: 'SEARCH' | 'AGGREGATE' | 'HYBRID';
  /** LIMITED: the profile shows the number of a union's children instead of listing them. */
  readonly isLimited: boolean;
  /** The position of the first argument after QUERY. */
  readonly queryAt: number;
}

export interface QueryProfile {
  readonly totalUs: number;
  readonly parsingUs: number;
  readonly planningUs: number;
  readonly warning: string | undefined;
  /**
   * The tree of iterators, flattened in pre-order. As nested objects, the tree could exceed the
   * nesting limit of a shard's result.
   */
  readonly iterators: readonly IteratorProfile[];
  readonly stages: readonly StageProfile[];
}

export interface IteratorProfile {
  readonly type: string;
  readonly term: string | undefined;
  readonly timeUs: number;
  readonly count: number;
  readonly estimate: number;
  /** False if the iterator cannot have more than one child. */
  readonly isGroup: boolean;
  readonly childCount: number;
}

/** A step that processes the matches, such as sorting, and the number of rows that it outputs. */
export interface StageProfile {
  readonly type: string;
  readonly count: number;
}

const typeNames: Partial<Record<QueryNode['kind'], string>> = {
  all: 'WILDCARD',
  nothing: 'EMPTY',
  term: 'TEXT',
  intersection: 'INTERSECT',
  shape: 'GEO-SHAPE',
  knn: 'VECTOR',
  vectorRange: 'METRIC - VECTOR DISTANCE',
  prefix: 'UNION',
  suffix: 'UNION',
  infix: 'UNION',
  wildcard: 'UNION',
  fuzzy: 'UNION',
};

const emptyMatcher: MatcherProfile = {
  node: { kind: 'nothing' },
  children: [],
  count: 0,
  estimate: 0,
  timeUs: 0,
};

/** FT.PROFILE index SEARCH|AGGREGATE|HYBRID [LIMITED] QUERY argument ... */
export function parseProfile({ args }: Context): ProfileRequest {
  const kind = keywordAt(args, 2);
  if (kind !== 'SEARCH' && kind !== 'AGGREGATE' && kind !== 'HYBRID') {
    refuse('PARSE_ARGS', 'No `SEARCH` or `AGGREGATE` provided');
  }
  const isLimited = keywordAt(args, 3) === 'LIMITED';
  const queryAt = isLimited ? 5 : 4;
  if (keywordAt(args, queryAt - 1) !== 'QUERY' || queryAt >= args.count) {
    refuse('PARSE_ARGS', 'The QUERY keyword is expected');
  }
  return { kind, isLimited, queryAt };
}

/**
 * Builds the profile of a query that has finished. `later` lists the stages that follow the first
 * stage, 'Index'.
 */
export function profileOf(
  ctx: QueryContext,
  { count, profiler, warnings }: Query,
  later: readonly StageProfile[],
): QueryProfile {
  assert(profiler !== undefined, 'search: the query was profiled');
  // The iterators' counters include documents that the user is not allowed to read.
  if (!readsAllKeys(ctx)) fail('NOPERM FT.PROFILE requires read access to all keys');
  const { parsingUs, planningUs, startUs } = profiler;
  const totalUs = ctx.engine.monotonicUs() - startUs;
  const iterators = iteratorsOf(profiler);
  const stages = [{ type: 'Index', count }, ...later];
  return { totalUs, parsingUs, planningUs, warning: warnings[0], iterators, stages };
}

function iteratorsOf({ roots }: Profiler): IteratorProfile[] {
  const iterators: IteratorProfile[] = [];
  const add = ({ node, children, ...counters }: MatcherProfile): void => {
    const isGroup = 'children' in node;
    const shown = isGroup ? children : children.slice(0, 1);
    const type = typeNames[node.kind] ?? asciiUpper(node.kind);
    iterators.push({ ...counters, type, term: termOf(node), isGroup, childCount: shown.length });
    for (const child of shown) add(child);
  };
  add(roots[0] ?? emptyMatcher);
  return iterators;
}

function termOf(node: QueryNode): string | undefined {
  if (node.kind === 'numeric') return rangeText(node);
  if (node.kind !== 'tag') return 'text' in node ? node.text : undefined;
  return node.values
    .map((value) => ('words' in value ? value.words.join(' ') : value.text))
    .join('|');
}

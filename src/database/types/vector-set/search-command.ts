/**
 * VSIM: returns the elements most similar to a query vector, nearest first.
 *
 * An element's score is 1 if its vector points in the same direction as the query vector, and 0 if
 * it points in the opposite direction.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import { Element } from '../../../storage/structures/element.ts';
import type { Nearest } from '../../../storage/structures/vectors/distance-heap.ts';
import type { Accepts } from '../../../storage/structures/vectors/graph-search.ts';
import { rootOf } from '../../../storage/values/value.ts';
import { replyElement } from '../../commands/reply-element.ts';
import type { Context } from '../../engine/context.ts';
import { fail } from '../../engine/reply-error.ts';
import { givenVector, projected } from './arguments.ts';
import { VectorFilter } from './filter.ts';
import { vectorWords } from './layout.ts';
import { vectorSetsOf, vectorSetTag } from './tag.ts';
import type { VectorSets } from './vector-sets.ts';
import { reportedDistance, Vector } from './vector-space.ts';

const countDefault = 10;
const efDefault = 100;
/** Default number of nodes that a filtered search examines per requested result. */
const filterEffortPerCount = 100;
const anyDistance = 2;

const vector = new Vector();
const element = new Element();

interface SearchOptions {
  count: number;
  breadth: number;
  effort: number;
  /** The EPSILON option. An element is returned only if its score is at least 1 - `epsilon`. */
  epsilon: number;
  withScores: boolean;
  withAttributes: boolean;
  isExact: boolean;
  filter: VectorFilter | undefined;
}

/**
 * VSIM key ELE|FP32|VALUES num vector|element [WITHSCORES] [WITHATTRIBS] [COUNT n] [EPSILON d]
 * [EF n] [FILTER expression] [FILTER-EF n] [TRUTH] [NOTHREAD]
 */
export function vsim(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { arena, values } = keyspace;
  const vectorSets = vectorSetsOf(values);
  const ref = ctx.readType(1, vectorSetTag);
  if (ref === 0) {
    reply.array(0);
    return;
  }
  const next = args.is(2, 'ele') ? likeElement(ctx, ref) : likeVector(ctx, ref);
  const options = searchOptions(ctx, next);
  const { count, effort, filter, isExact } = options;
  const size = vectorSets.fact(ref, vectorWords.count);
  const breadth = Math.min(size, Math.max(count, options.breadth));
  const graph = vectorSets.search.of(rootOf(arena, ref));
  graph.distances.from(vector.image);
  const accepts = filter === undefined ? undefined : filtering(vectorSets, filter);
  const search = {
    breadth,
    ...(accepts === undefined ? {} : { accepts, effort: effort || filterEffortPerCount * count }),
  };
  const found = isExact ? graph.nearestOfAll(search) : graph.nearest(search);
  replyNearest(ctx, found, options);
}

/**
 * Sets the query vector to the vector of the element named by argument 3. Returns the next
 * argument's index.
 */
function likeElement({ args, keyspace }: Context, ref: number): number {
  const vectorSets = vectorSetsOf(keyspace.values);
  const found = vectorSets.find(ref, args.bytes, args.start(3), args.end(3));
  if (found === 0) fail('ERR element not found in set');
  vectorSets.readVector(ref, vectorSets.nodeOf(found), vector);
  const { dimension } = vector;
  take(
    vectorSets,
    ref,
    Float32Array.from({ length: dimension }, (_, i) => vector.component(i)),
  );
  return 4;
}

/** Parses the query vector, which starts at argument 2. Returns the next argument's index. */
function likeVector(ctx: Context, ref: number): number {
  const { args, keyspace } = ctx;
  const vectorSets = vectorSetsOf(keyspace.values);
  const { components, next } = givenVector(args, 2, false);
  const dimension = vectorSets.fact(ref, vectorWords.dimension);
  const isProjected = components.length === dimension;
  const taken = isProjected ? components : projected(ctx, ref, components);
  if (taken.length !== dimension) {
    fail(`ERR Vector dimension mismatch - got ${taken.length} but set has ${dimension}`);
  }
  take(vectorSets, ref, taken);
  return next;
}

function take(vectorSets: VectorSets, ref: number, components: Float32Array): void {
  vector.take(vectorSets.quantization(ref), components);
}

function searchOptions({ args }: Context, first: number): SearchOptions {
  const options: SearchOptions = {
    count: countDefault,
    breadth: efDefault,
    effort: 0,
    epsilon: anyDistance,
    withScores: false,
    withAttributes: false,
    isExact: false,
    filter: undefined,
  };
  const positive = (index: number, name: string) =>
    args.integerIn(index, 1, Number.POSITIVE_INFINITY, `ERR invalid ${name}`);
  for (let i = first; i < args.count; i++) {
    if (args.is(i, 'withscores')) options.withScores = true;
    else if (args.is(i, 'withattribs')) options.withAttributes = true;
    else if (args.is(i, 'truth')) options.isExact = true;
    else if (args.is(i, 'nothread')) continue;
    else if (i + 1 === args.count) fail('ERR syntax error in VSIM command');
    else if (args.is(i, 'count')) options.count = positive(++i, 'COUNT');
    else if (args.is(i, 'ef')) options.breadth = positive(++i, 'EF');
    else if (args.is(i, 'filter-ef')) options.effort = positive(++i, 'FILTER-EF');
    else if (args.is(i, 'epsilon')) options.epsilon = epsilonAt(args.double(++i, badEpsilon));
    else if (args.is(i, 'filter')) options.filter = filterOf(args.longText(++i));
    else fail('ERR syntax error in VSIM command');
  }
  return options;
}

const badEpsilon = 'ERR invalid EPSILON';

function epsilonAt(value: number): number {
  return value > 0 ? Math.fround(value) : fail(badEpsilon);
}

function filterOf(text: string): VectorFilter {
  const filter = VectorFilter.of(text);
  if (typeof filter !== 'number') return filter;
  return fail(`ERR syntax error in FILTER expression near: ${text.slice(filter)}`);
}

function filtering(vectorSets: VectorSets, filter: VectorFilter): Accepts {
  return (node) => {
    const attribute = vectorSets.attributeOf(vectorSets.elementOf(node));
    if (attribute === 0) return false;
    vectorSets.readAttribute(attribute, element);
    return filter.chooses(latin1(element.bytes, element.start, element.end));
  };
}

function replyNearest({ keyspace, reply }: Context, found: Nearest, options: SearchOptions): void {
  const vectorSets = vectorSetsOf(keyspace.values);
  const { epsilon, withAttributes, withScores } = options;
  const { refs } = found;
  const distanceAt = (place: number) => reportedDistance(vector, found.distances[place]);
  let count = Math.min(found.count, options.count);
  while (count > 0 && distanceAt(count - 1) / 2 > epsilon) count--;
  const facts = Number(withScores) + Number(withAttributes);
  if (reply.resp === 3 && facts > 0) reply.map(count);
  else reply.array(count * (1 + facts));
  for (let i = 0; i < count; i++) {
    vectorSets.readName(refs[i], element);
    replyElement(reply, element);
    if (reply.resp === 3 && facts === 2) reply.array(2);
    if (withScores) reply.double(1 - distanceAt(i) / 2);
    if (!withAttributes) continue;
    const attribute = vectorSets.attributeOf(vectorSets.elementOf(refs[i]));
    if (attribute === 0) reply.nullBulk();
    else {
      vectorSets.readAttribute(attribute, element);
      replyElement(reply, element);
    }
  }
}

/** Parses the vector arguments of commands. */

import { rootOf } from '../../../storage/values/value.ts';
import type { Args } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';
import { fail } from '../../engine/reply-error.ts';
import { vectorWords } from './layout.ts';
import { vectorSetsOf } from './tag.ts';
import { project } from './vector-space.ts';

export interface GivenVector {
  readonly components: Float32Array;
  /** The REDUCE dimension, or 0 if not specified. */
  readonly reduced: number;
  /** Index of the argument after the vector. */
  readonly next: number;
}

const invalidVector = 'ERR invalid vector specification';
const floatBytes = 4;
/** Maximum number of floats in a projection matrix (512 MiB). */
const numbersMax = 2 ** 27;

/**
 * Parses `[REDUCE dim] FP32 blob` or `[REDUCE dim] VALUES num value ...`, starting at argument
 * `first`.
 */
export function givenVector(args: Args, first: number, mayReduce: boolean): GivenVector {
  const isReduced = mayReduce && args.count > first + 2 && args.is(first, 'reduce');
  const reduced = isReduced
    ? args.integerIn(first + 1, 1, Number.POSITIVE_INFINITY, invalidVector)
    : 0;
  const at = isReduced ? first + 2 : first;
  if (args.count < at + 2) fail(invalidVector);
  const isBinary = args.is(at, 'fp32');
  if (!isBinary && !args.is(at, 'values')) fail(invalidVector);
  const components = isBinary ? floatsOf(args, at + 1) : valuesOf(args, at + 1);
  return { components, reduced, next: at + 2 + (isBinary ? 0 : components.length) };
}

/** Fails the command if the projection matrix for REDUCE would take too much memory. */
export function checkProjection({ components, reduced }: GivenVector): void {
  if (components.length * reduced > numbersMax) fail(invalidVector);
}

function floatsOf(args: Args, index: number): Float32Array {
  const length = args.length(index);
  if (length === 0 || length % floatBytes !== 0) fail(invalidVector);
  const bytes = new Uint8Array(length);
  bytes.set(args.bytes.subarray(args.start(index), args.end(index)));
  return new Float32Array(bytes.buffer);
}

function valuesOf(args: Args, index: number): Float32Array {
  const count = args.integerIn(index, 1, args.count - index - 1, invalidVector);
  const components = new Float32Array(count);
  for (let i = 0; i < count; i++) components[i] = args.double(index + 1 + i, invalidVector);
  return components;
}

/** Applies the set's projection matrix, if it has one, to the components. */
export function projected(
  { keyspace }: Context,
  ref: number,
  components: Float32Array,
): Float32Array {
  const vectorSets = vectorSetsOf(keyspace.values);
  const matrix = vectorSets.fact(ref, vectorWords.projection);
  if (matrix === 0) return components;
  const expected = vectorSets.fact(ref, vectorWords.inputDimension);
  if (components.length !== expected) {
    fail(
      'ERR Input dimension mismatch for projection - ' +
        `got ${components.length} but projection expects ${expected}`,
    );
  }
  return project(keyspace.arena, rootOf(keyspace.arena, ref), components);
}

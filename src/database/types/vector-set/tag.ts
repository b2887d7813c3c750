/**
 * The type tag that marks a stored key as holding a vector set. `vectorSetsOf` returns the object
 * that manages all vector sets.
 */
import { typeTag } from '../../../storage/values/type-registry.ts';
import type { Values } from '../../../storage/values/values.ts';
import type { VectorSetStore } from './store.ts';
import type { VectorSets } from './vector-sets.ts';

export const vectorSetTag = typeTag<VectorSetStore>(0);

export function vectorSetsOf(values: Values): VectorSets {
  return values.store(vectorSetTag).vectorSets;
}

/** The type tag of arrays in key records, and the accessor for their store. */
import { typeTag } from '../../../storage/values/type-registry.ts';
import type { Values } from '../../../storage/values/values.ts';
import type { Arrays } from './arrays.ts';
import type { ArrayStore } from './store.ts';

export const arrayTag = typeTag<ArrayStore>(1);

export function arraysOf(values: Values): Arrays {
  return values.store(arrayTag).arrays;
}

/** The type tag of Bloom filters in key records. */
import { typeTag } from '../../../storage/values/type-registry.ts';
import type { BloomStore } from './store.ts';

export const bloomTag = typeTag<BloomStore>(4);

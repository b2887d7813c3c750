/** The type tag that marks a stored key as holding a top-k sketch. */
import { typeTag } from '../../../storage/values/type-registry.ts';
import type { TopKStore } from './store.ts';

export const topKTag = typeTag<TopKStore>(7);

/** The type tag that identifies a key's value as a t-digest. */
import { typeTag } from '../../../storage/values/type-registry.ts';
import type { TDigestStore } from './store.ts';

export const tDigestTag = typeTag<TDigestStore>(8);

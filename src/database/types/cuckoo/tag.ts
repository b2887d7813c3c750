/** The type tag of cuckoo filters in key records. */
import { typeTag } from '../../../storage/values/type-registry.ts';
import type { CuckooStore } from './store.ts';

export const cuckooTag = typeTag<CuckooStore>(5);

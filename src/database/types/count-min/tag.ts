/** The type tag of count-min sketches in key records. */
import { typeTag } from '../../../storage/values/type-registry.ts';
import type { CountMinStore } from './store.ts';

export const countMinTag = typeTag<CountMinStore>(6);

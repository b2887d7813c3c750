/** The type tag that identifies a key's value as a suggestion dictionary. */
import { typeTag } from '../../../../storage/values/type-registry.ts';
import type { SuggestionStore } from './store.ts';

export const suggestionTag = typeTag<SuggestionStore>(9);

/** The type tag of JSON documents in key records, and the loader of regular expressions. */
import { typeTag } from '../../../storage/values/type-registry.ts';
import * as deferred from './pattern.ts';
import type { JsonStore } from './store.ts';

export const jsonTag = typeTag<JsonStore>(2);

/**
 * Compiles a regular expression, loading pattern.ts on first use. The function is in this file
 * because the bundler can defer an import only if the importing module is loaded at start-up.
 */
export function loadPattern(source: string): deferred.Pattern | undefined {
  return deferred.compilePattern(source);
}

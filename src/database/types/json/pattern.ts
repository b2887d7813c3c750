/**
 * Regular expressions in JSONPath filters. They use a linear-time engine, because a backtracking
 * engine would let one command stall the server.
 */
import { RE2JS, RE2JSException } from 're2js';
import { patternsKeptMax } from './limits.ts';
import { patternText } from './pattern-text.ts';

export interface Pattern {
  /** Matching takes at most this many steps per byte. */
  readonly instructions: number;
  /** Whether some part of the UTF-8 text matches. */
  test(text: Uint8Array): boolean;
}

const cachedInstructionsMax = 1000;
const cache = new Map<string, Pattern>();

/**
 * Compiles a pattern. Each character of `source` is one byte of the pattern's UTF-8 encoding.
 * Returns undefined if the pattern is invalid.
 */
export function compilePattern(source: string): Pattern | undefined {
  const cached = cache.get(source);
  if (cached !== undefined) return cached;
  let compiled: RE2JS;
  try {
    compiled = RE2JS.compile(patternText(source));
  } catch (error) {
    if (error instanceof RE2JSException) return undefined;
    throw error;
  }
  const pattern = {
    instructions: compiled.programSize(),
    test: (text: Uint8Array) => compiled.test(text),
  };
  if (cache.size === patternsKeptMax) cache.clear();
  if (pattern.instructions <= cachedInstructionsMax) cache.set(source, pattern);
  return pattern;
}

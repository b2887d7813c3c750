/**
 * The limits of JSON documents and paths. None of them depends on how a document is laid out in
 * memory, so a primary and its replicas refuse the same commands.
 */

/** The maximum nesting depth of arrays and objects that a command can create, as in Redis. */
export const depthMax = 127;
/** Older versions of RedisJSON let changes exceed `depthMax`, so files may be nested deeper. */
export const loadedDepthMax = 500;
/** The minified text of one document. */
export const documentBytesMax = 500 * 1024 * 1024;
/** The JSON text of one reply. */
export const replyBytesMax = 1024 * 1024 * 1024;
/** Nested filters and parentheses in a path. */
export const pathNestingMax = 64;
/**
 * The matches that a command keeps in memory, including their ancestors. JSON.GET and JSON.MGET
 * keep none.
 */
export const matchesMax = 2_000_000;
/** The total text size of those matches. It exceeds the document's size only if matches overlap. */
export const matchedBytesMax = 1024 * 1024 * 1024;
/** How often a command may change the same value. Each change can cost more than the last. */
export const repeatsMax = 128;
/** A path may take this many steps, plus `stepsPerByte` for each byte of the document. */
export const stepsBase = 4_000_000;
export const stepsPerByte = 4;
/** Compiled regular expressions that are kept. Each may cache up to 8 MiB of states. */
export const patternsKeptMax = 8;
/** The source of a regular expression in a filter. */
export const patternBytesMax = 4096;

export const limitErrors = {
  depth: 'ERR recursion limit exceeded',
  document: 'ERR JSON document would exceed the maximum size of 500 MiB',
  reply: 'ERR JSON reply would exceed the maximum size of 1 GiB',
  matches: `ERR JSONPath matches more than ${matchesMax} values`,
  matchedBytes: 'ERR JSONPath matches more than 1 GiB of JSON',
  repeats: `ERR JSONPath matches the same value more than ${repeatsMax} times`,
  steps: 'ERR JSONPath is too expensive to evaluate on this document',
  pattern: `ERR regular expression in JSONPath is longer than ${patternBytesMax} bytes`,
} as const;

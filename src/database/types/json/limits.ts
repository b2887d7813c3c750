/**
 * The limits of JSON documents and paths. None of them depends on how a document is laid out in
 * memory, so a primary and its replicas refuse the same commands.
 */

/** The maximum nesting depth of arrays and objects that a command can create, as in Redis. */
export const depthMax = 127;
/**
 * The maximum nesting depth of a loaded document. It is higher than `depthMax` because older
 * versions of RedisJSON let updates exceed that limit.
 */
export const loadedDepthMax = 500;
/** The maximum size of one document as minified JSON. */
export const documentBytesMax = 500 * 1024 * 1024;
/** The maximum size of the JSON text in one reply. */
export const replyBytesMax = 1024 * 1024 * 1024;
/**
 * Overlapping matches and indentation make a reply larger than its documents. It is limited to this
 * size, plus `replyBytesPerByte` for each byte of the documents.
 */
export const replyBytesBase = 64 * 1024 * 1024;
export const replyBytesPerByte = 32;
/** The maximum nesting depth of filters and parentheses in a path. */
export const pathNestingMax = 64;
/** The heap that a compiled path takes if each of its names has one character. */
export const compiledPathBytesPerByte = 192;
/**
 * The maximum number of path matches that a command keeps in memory. The arrays and objects that
 * enclose the matches count towards this limit too. JSON.GET and JSON.MGET keep no matches when
 * they reply with JSON text.
 */
export const matchesMax = 2_000_000;
/**
 * The maximum total size of the matches in memory, as JSON text. The total can exceed the
 * document's size only if matches overlap.
 */
export const matchedBytesMax = 1024 * 1024 * 1024;
/**
 * The maximum number of times that one command may change the same value. The limit exists because
 * each change can cost more than the previous one.
 */
export const repeatsMax = 128;
/**
 * Evaluating the paths of a request is limited to this many steps, plus `stepsPerByte` for each
 * byte of the documents.
 */
export const stepsBase = 4_000_000;
export const stepsPerByte = 4;
/**
 * A path that can match only one value takes this many steps for free, so that a request can look
 * up any number of values.
 */
export const lookupStepsFree = 4096;
/**
 * The maximum number of compiled regular expressions in a cache. Each expression can itself cache
 * up to 8 MiB of automaton states.
 */
export const patternsKeptMax = 8;
/** The maximum length of a regular expression in a filter. */
export const patternBytesMax = 4096;

export const limitErrors = {
  depth: 'ERR recursion limit exceeded',
  document: 'ERR JSON document would exceed the maximum size of 500 MiB',
  reply: 'ERR JSON reply would exceed the maximum size of 1 GiB',
  amplified: 'ERR JSON reply would exceed 64 MiB plus 32 times the size of the documents',
  matches: `ERR JSONPath matches more than ${matchesMax} values`,
  matchedBytes: 'ERR JSONPath matches more than 1 GiB of JSON',
  repeats: `ERR JSONPath matches the same value more than ${repeatsMax} times`,
  steps: 'ERR JSONPath is too expensive to evaluate on this document',
  heap: 'ERR the JavaScript heap has no room for the path (raise --max-old-space-size)',
  pattern: `ERR regular expression in JSONPath is longer than ${patternBytesMax} bytes`,
} as const;

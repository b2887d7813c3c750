/** The limits of a query. The compatibility page lists them. */
import { refuse } from '../errors.ts';

export const queryBytesMax = 1024 * 1024;

/** The total size of the parameter values in a query. A value counts once for each use. */
export const substitutedBytesMax = 16 * 1024 * 1024;

/** The number of words, numbers and operators in one query. */
export const queryTokensMax = 131_072;

/** The approximate heap memory of one token, node of a query's tree, or matcher. */
export const nodeBytes = 128;

/** The nesting depth of parentheses, negations and field prefixes. It bounds every recursion. */
export const nestingMax = 256;

/**
 * The length of any pattern other than a prefix. Matching can take time proportional to the
 * pattern's length times the term's length.
 */
export const patternBytesMax = 512;

/** The number of vector clauses in one query that return their distance as a property. */
export const yieldsMax = 256;

/** The number of arguments of one option such as PARAMS, RETURN or INKEYS, and their total size. */
export const listItemsMax = 1024 * 1024;
export const listBytesMax = 64 * 1024 * 1024;

/**
 * The number of posting lists that one query reads at the same time, after its words and patterns
 * have been expanded.
 */
export const postingListsMax = 131_072;

/** The memory for the word positions that phrases, SLOP, INORDER and some scorers compare. */
export const positionBytesMax = 64 * 1024 * 1024;

/** The total size of the keys, sort keys and fields in one result. */
const resultBytesMax = 256 * 1024 * 1024;

/** The longest time that a query may run, even with `TIMEOUT 0`. */
export const timeoutMsMax = 60_000;

/**
 * The total number of document IDs that the numeric, geo and vector clauses of one query select.
 */
export const selectedIdsMax = 64 * 1024 * 1024;

export function checkSize(resultBytes: number): void {
  if (resultBytes <= resultBytesMax) return;
  refuse('LIMIT_OVER', `Result is larger than ${resultBytesMax} bytes`);
}

/** The limits of a query. The compatibility page lists them. */
import { fail } from '../../../engine/reply-error.ts';

export const queryBytesMax = 1024 * 1024;

/** The values of a query's parameters, counted once for each use. */
export const substitutedBytesMax = 16 * 1024 * 1024;

/** Words, numbers and operators in one query. */
export const queryTokensMax = 131_072;

/** The nesting depth of parentheses, negations and field prefixes. It bounds every recursion. */
export const nestingMax = 256;

/**
 * The length of any pattern other than a prefix. Matching can take time proportional to the
 * pattern's length times the term's length.
 */
export const patternBytesMax = 512;

/** Vector clauses that yield their distance. */
export const yieldsMax = 256;

/** The arguments of one option such as PARAMS, RETURN or INKEYS, and their total size. */
export const listItemsMax = 1024 * 1024;
export const listBytesMax = 64 * 1024 * 1024;

/** Posting lists that one query reads at the same time, after all expansions. */
export const postingListsMax = 131_072;

/** The total size of the keys, sort keys and fields in one result. */
const resultBytesMax = 256 * 1024 * 1024;

/** The longest time that a query may run, also with `TIMEOUT 0`. */
export const timeoutMsMax = 60_000;

/** Document IDs that the numeric, geo and vector clauses of one query select in total. */
export const selectedIdsMax = 64 * 1024 * 1024;

export function checkSize(resultBytes: number): void {
  if (resultBytes <= resultBytesMax) return;
  fail(`Result is larger than ${resultBytesMax} bytes`);
}

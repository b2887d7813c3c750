/**
 * Parses the `FIELDS count field ...` clause of hash commands and the `MEMBERS count member ...`
 * clause of set commands, and expires the elements that a request names. "Field" in this file
 * includes members.
 */

import type { ValueType } from '../../storage/values/value.ts';
import type { Args } from '../engine/args.ts';
import { untilNul } from '../engine/config/c-text.ts';
import type { Context } from '../engine/context.ts';
import { fail } from '../engine/reply-error.ts';

/** The names that differ between the TTL commands of hashes and those of sets. */
export interface TimedKind {
  readonly type: ValueType;
  /** The keyword that starts the list of elements, in upper and lower case. */
  readonly keyword: string;
  readonly word: string;
  /** What error messages call an element, and the number of elements. */
  readonly noun: string;
  readonly countName: string;
  /** The commands that are propagated for a deletion and for a new expiry time. */
  readonly deletion: string;
  readonly timeSetter: string;
  /** `timeSetter` in lower case. */
  readonly timeCommand: string;
  readonly eventClass: number;
  readonly events: Readonly<Record<'deleted' | 'expire' | 'persisted', string>>;
}

/**
 * Deletes those of the request's fields that have expired. The field names are every `step`th
 * argument in [first, end). Returns the key, or 0 if its last field was deleted. `ref` may be 0.
 */
export function liveFields(
  { args, db, keyspace }: Context,
  ref: number,
  first: number,
  end: number,
  step = 1,
): number {
  const { fieldExpiry } = keyspace;
  if (ref === 0 || !fieldExpiry.isDue(ref)) return ref;
  const { bounds, bytes } = args;
  return fieldExpiry.deleteNamed(db, ref, { bytes, bounds, first, end, step }) ? ref : 0;
}

/** A range of arguments, [first, end), that holds either field names or field-value pairs. */
export interface FieldRange {
  readonly first: number;
  readonly end: number;
}

/**
 * Parses the `FIELDS count ...` clause at argument `index`. Options may precede or follow the
 * clause. Each field takes `step` arguments. `earlier` is set if the request already had a FIELDS
 * clause, which is an error.
 */
export function fieldsAt(
  args: Args,
  index: number,
  {
    countError,
    earlier,
    keyword,
    step,
  }: { countError: string; keyword: string; earlier: FieldRange | undefined; step: number },
): FieldRange {
  if (earlier !== undefined) fail(`ERR ${keyword} keyword specified multiple times`);
  if (index + 1 >= args.count) fail('ERR wrong number of arguments');
  const first = index + 2;
  const end = first + step * args.integerIn(index + 1, 1, 2 ** 31 - 1, `ERR ${countError}`);
  return end > args.count ? fail('ERR wrong number of arguments') : { first, end };
}

export function unknownArgument(args: Args, index: number): never {
  return fail(`ERR unknown argument: ${untilNul(args.text(index))}`);
}

/** Parses a `FIELDS count field ...` that directly follows the key. Returns the first index. */
export function namedFields({ args }: Context, { keyword, word }: TimedKind): number {
  if (args.count <= 2 || !args.is(2, word)) {
    fail(`ERR Mandatory argument ${keyword} is missing or not at the right position`);
  }
  const first = 4;
  const countError = `ERR Number of ${word} must be a positive integer`;
  const count = first > args.count ? 0 : args.integerIn(3, 1, Number.POSITIVE_INFINITY, countError);
  if (count !== args.count - first) {
    fail(`ERR The \`num${word}\` parameter must match the number of arguments`);
  }
  return first;
}

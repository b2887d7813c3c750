/**
 * Helpers shared by the hash commands, for parsing fields and creating hashes. A hash is passed and
 * returned as a reference to its record (its keyspace entry). The reference is 0 if there is no
 * hash.
 */
import type { Args } from '../../engine/args.ts';
import { untilNul } from '../../engine/config/c-text.ts';
import type { Context } from '../../engine/context.ts';
import { fail } from '../../engine/reply-error.ts';
import { encodings, types } from '../../values/value.ts';
import { replyElement } from '../reply-element.ts';

/**
 * Deletes those of the request's fields that have expired. The field names are every `step`th
 * argument in [first, end). Returns the hash, or 0 if its last field was deleted. `ref` may be 0.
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

/**
 * Returns a hash that is ready to receive the field-value pairs in arguments [first, count). `had`
 * is the existing hash. If `had` is 0, a new hash is created.
 */
export function hashToFill(
  { args, db, keyspace }: Context,
  had: number,
  first: number,
  count = args.count,
): number {
  const { hashes } = keyspace.values;
  const { bounds, bytes } = args;
  let ref = had;
  if (ref === 0) {
    const root = hashes.createFor(bytes, bounds, first, count);
    const { hash } = types;
    ref = db.addCollection(bytes, args.start(1), args.end(1), hash, encodings.listpack, root);
  }
  hashes.prepare(ref, bounds, first, count);
  return ref;
}

/**
 * Creates a hash from all field-value pairs of the request, in the encoding that shares field names
 * between hashes (values/form.ts). Returns its record, or 0 if that encoding cannot be used.
 */
export function filledHash({ args, db, keyspace }: Context): number {
  const { bounds, bytes, count } = args;
  const root = keyspace.values.hashes.createFilled(bytes, bounds, 2, count);
  if (root === 0) return 0;
  return db.addCollection(bytes, args.start(1), args.end(1), types.hash, encodings.form, root);
}

/** Replies with the value of the field at argument `index`, or null. `ref` may be 0. */
export function replyValue(
  { args, keyspace, reply }: Context,
  ref: number,
  index: number,
): boolean {
  const { hashes } = keyspace.values;
  if (ref !== 0 && hashes.get(ref, args.bytes, args.start(index), args.end(index))) {
    replyElement(reply, hashes.value);
    return true;
  }
  reply.nullBulk();
  return false;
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
    step,
  }: { countError: string; earlier: FieldRange | undefined; step: number },
): FieldRange {
  if (earlier !== undefined) fail('ERR FIELDS keyword specified multiple times');
  if (index + 1 >= args.count) fail('ERR wrong number of arguments');
  const first = index + 2;
  const end = first + step * args.integerIn(index + 1, 1, 2 ** 31 - 1, `ERR ${countError}`);
  return end > args.count ? fail('ERR wrong number of arguments') : { first, end };
}

export function unknownArgument(args: Args, index: number): never {
  return fail(`ERR unknown argument: ${untilNul(args.text(index))}`);
}

/** Parses a trailing `FIELDS count field ...` and returns the index of the first field. */
export function namedFields({ args }: Context, index: number, countError: string): number {
  if (index >= args.count || !args.is(index, 'fields')) {
    fail('ERR Mandatory argument FIELDS is missing or not at the right position');
  }
  const first = index + 2;
  const count =
    first > args.count
      ? 0
      : args.integerIn(index + 1, 1, Number.POSITIVE_INFINITY, `ERR ${countError}`);
  if (count !== args.count - first) {
    fail('ERR The `numfields` parameter must match the number of arguments');
  }
  return first;
}

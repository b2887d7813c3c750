/** Key lookup, memory checks and replies that the commands of all probabilistic types share. */

import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { encodings, rootOf, type TypeTag, typeOf } from '../../../storage/values/value.ts';
import { requireRoom } from '../../engine/allocation-guard.ts';
import type { Context } from '../../engine/context.ts';
import { RequestBuilder } from '../../engine/large-requests/request-builder.ts';
import { fail, replyErrors, wrongArity } from '../../engine/reply-error.ts';
import { pageBytes } from './layout.ts';

export const filterErrors = {
  notFound: 'ERR not found',
  exists: 'ERR item exists',
  unknownArgument: 'Unknown argument received',
  tooLarge: 'ERR the filter would exceed the limit of 2000 MiB',
} as const;

export function failArity(ctx: Context): never {
  return fail(wrongArity(ctx.command.name));
}

/** Adds the key given in argument 1, and returns its record (the block that stores the key). */
export function addKey(ctx: Context, tag: TypeTag, root: number): number {
  const { args, db } = ctx;
  return db.addCollection(args.bytes, args.start(1), args.end(1), tag, encodings.registered, root);
}

/** Signals a change of the key at argument 1. As in Redis, no keyspace event is published. */
export function changed(ctx: Context): void {
  ctx.changed(1, 0, '');
}

/**
 * Returns the root block of the value in record `ref`. If `ref` is 0, throws a reply error whose
 * text is given by the `missing` parameter.
 */
export function requireRoot(ctx: Context, ref: number, missing: string): number {
  return ref === 0 ? fail(missing) : rootOf(ctx.keyspace.arena, ref);
}

/**
 * Returns the root block of the value whose key is argument 1, or 0 if the key is missing or has
 * another type.
 */
export function rootIfType(ctx: Context, tag: TypeTag): number {
  const { arena } = ctx.keyspace;
  const ref = ctx.read(1);
  return ref !== 0 && typeOf(arena, ref) === tag ? rootOf(arena, ref) : 0;
}

/**
 * Returns true if allocating `bytes` more would exceed `maxmemory` or the memory of the process. A
 * short command can ask for gigabytes, so the usual check before the command is not enough. If the
 * eviction policy may evict any key, `bytes` only has to fit within the limit, because eviction
 * makes room later.
 */
export function exceedsMemory(ctx: Context, bytes: number): boolean {
  const { engine, keyspace, session } = ctx;
  // A replica must stop at the command, because skipping an item would make its filter differ.
  if (session.repeats) requireRoom(ctx, bytes);
  else if (!keyspace.arena.headroom.has(bytes)) return true;
  const { limitBytes } = engine.memoryLimit;
  if (limitBytes === 0 || bytes <= pageBytes || session.repeats) return false;
  const { eviction } = keyspace;
  if (eviction.policy?.isVolatile === false) return bytes > limitBytes;
  const missingBytes = engine.memoryLimit.missingBytes(bytes);
  return missingBytes > 0 && !eviction.cacheHolds(missingBytes);
}

export function requireMemory(ctx: Context, bytes: number): void {
  requireRoom(ctx, bytes);
  if (exceedsMemory(ctx, bytes)) fail(replyErrors.oom);
}

/**
 * Propagates only the first `count` arguments of the command. A replica must not receive items that
 * were refused here, because its memory and settings might allow them.
 */
export function propagateArguments(ctx: Context, count: number): void {
  if (ctx.isFed) RequestBuilder.of().addRange(ctx.args, 0, count).propagate(ctx);
}

/** Writes the reply of a command such as BF.INFO. An undefined value is written as null. */
export function replyFacts(
  reply: ReplyWriter,
  facts: readonly (readonly [name: string, value: number | undefined])[],
): void {
  reply.map(facts.length);
  for (const [name, value] of facts) {
    reply.simple(name);
    if (value === undefined) reply.nullBulk();
    else reply.integer(value);
  }
}

/** The index of the first argument from `first` on that equals `word`, or -1. */
export function findWord({ args }: Context, word: string, first: number): number {
  for (let i = first; i < args.count; i++) if (args.is(i, word)) return i;
  return -1;
}

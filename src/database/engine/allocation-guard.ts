/**
 * Turns a lack of system memory into an error reply, if the system limits the process's memory.
 *
 * (1) A write cannot be undone, so it is refused before it starts unless there is room for a
 *     generous estimate of its needs. The estimate covers the request and the values that it names.
 *     A handler that can allocate much more, such as SETRANGE, also calls `requireRoom`.
 * (2) A read changes nothing, so it is abandoned at the allocation that fails.
 * (3) Commands that only delete are always allowed.
 */
import { isAllocationFailure, systemMemory } from '../../common/base/system-memory.ts';
import { typeOf, types } from '../../storage/values/value.ts';
import { type Command, commandFlags } from './command.ts';
import type { Context } from './context.ts';
import { findKeys, KeyPositions, keyFlags } from './registry/key-specs.ts';
import { fail, replyErrors } from './reply-error.ts';

/** A request is copied when it is parsed, stored, logged and replicated. */
const requestCopies = 4;
const bytesPerArgument = 128;
/** The number of elements from which the size of a value is estimated. */
const samples = 16;
const keys = new KeyPositions();

/** Runs the handler of a command whose arguments are in the context. */
export function runHandler(command: Command, ctx: Context): void {
  if (systemMemory.isLimited) runGuarded(command, ctx);
  else command.run?.(ctx);
}

/** Fails the command unless `bytes` can be allocated. Call it before changing anything. */
export function requireRoom({ keyspace }: Context, bytes: number): void {
  if (!keyspace.arena.headroom.has(bytes)) fail(replyErrors.noMemory);
}

function runGuarded(command: Command, ctx: Context): void {
  const { denyOom, mayReplicate, readonly } = commandFlags;
  const { arena } = ctx.keyspace;
  if (command.isWrite) {
    const bytes = estimate(command, ctx);
    if ((command.flags & denyOom) !== 0) requireRoom(ctx, bytes);
    else if (!systemMemory.obtains(bytes, 0)) fail(replyErrors.noMemory);
  }
  const isRead =
    (command.flags & (readonly | mayReplicate)) === readonly && command.group !== 'scripting';
  // RESTORE decompresses its payload, whose size cannot be estimated, before it stores anything.
  const restores = command.name.startsWith('restore');
  const { usedBytes } = arena;
  systemMemory.mayRefuse = isRead;
  try {
    command.run?.(ctx);
  } catch (error) {
    const isHarmless = isRead || (restores && arena.usedBytes === usedBytes);
    if (!isHarmless || !isAllocationFailure(error)) throw error;
    systemMemory.hasGarbage = true;
    fail(replyErrors.noMemory);
  } finally {
    systemMemory.mayRefuse = false;
  }
}

function estimate(command: Command, { args, db, keyspace }: Context): number {
  const grows = (command.flags & commandFlags.denyOom) !== 0;
  let bytes = requestCopies * (args.end(args.count - 1) - args.start(0));
  bytes += bytesPerArgument * args.count;
  findKeys(command, args, keys);
  for (let i = 0; i < keys.count; i++) {
    const flags = keys.flags[i];
    const ref = db.find(args.bytes, args.start(keys.indexes[i]), args.end(keys.indexes[i]));
    if (ref === 0) continue;
    const type = typeOf(keyspace.arena, ref);
    const isSource = grows && (flags & keyFlags.readOnly) !== 0;
    const isReturned = command.group === 'string' && (flags & keyFlags.access) !== 0;
    // A hash table that grows doubles, and is at most a quarter of its value.
    const isTable = grows && (type === types.hash || type === types.set || type === types.zset);
    const share = isSource || isReturned ? 2 : isTable ? 1 / 2 : 0;
    if (share > 0) bytes += share * keyspace.values.bytesUsed(ref, samples);
  }
  return bytes;
}

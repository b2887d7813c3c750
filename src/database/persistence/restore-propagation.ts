/**
 * Propagates RESTORE. Redis and Valkey refuse most payloads of each other and of their own later
 * releases, and a replica skips a command that it refuses. If such a replica is connected, the
 * value is therefore encoded again: as a payload of Redis 7.0, or as commands if that cannot hold
 * it.
 */
import { assert } from '../../common/base/assert.ts';
import { joinBytes } from '../../common/base/bytes.ts';
import { ReplyParser } from '../../common/resp/reply-parser.ts';
import type { View } from '../../storage/memory/view.ts';
import { hasTimes } from '../../storage/values/timed-root.ts';
import { storedType } from '../../storage/values/type-registry.ts';
import { isTypeTag, typeOf, types } from '../../storage/values/value.ts';
import type { Context } from '../engine/context.ts';
import { payloadNeeds, replicasHave, requireOnReplicas } from '../engine/gates/replica-support.ts';
import { RequestBuilder } from '../engine/large-requests/request-builder.ts';
import { BaseCommands } from './aof/base-commands.ts';
import { dialectOf, PayloadWriter } from './rdb/payload.ts';
import { lowerVersion, readerOf } from './rdb/portable-payload.ts';
import { rdbVersions } from './rdb/types.ts';

interface Restored {
  readonly ref: number;
  readonly atMs: bigint;
  /** True if the client gave a relative time, which replicas and the AOF must not use. */
  readonly isFromNow: boolean;
}

/** Frees the decoded value and fails, if a replica cannot hold it in any form. */
export function requireSupport(ctx: Context, ref: number): void {
  const { arena, values } = ctx.keyspace;
  const command = commandToHold(arena, ref);
  if (command === undefined) return;
  try {
    requireOnReplicas(ctx, command);
  } catch (error) {
    values.free(ref);
    throw error;
  }
}

/** Returns a command that a server must have to hold the value, unless Redis 7.0 can hold it. */
function commandToHold(view: View, ref: number): string | undefined {
  const type = typeOf(view, ref);
  if (isTypeTag(type)) return storedType(type).command;
  if (!hasElementTimes(view, ref)) return undefined;
  return type === types.hash ? 'hpexpireat' : 'saddex';
}

export function propagateRestore(ctx: Context, { atMs, isFromNow, ref }: Restored): void {
  const { args, keyspace } = ctx;
  // A replica has no feed, but passes its primary's stream on.
  if (!ctx.isFed && !ctx.session.isPrimary) return;
  const reader = readerOf(args.bytes, args.start(3), args.end(3));
  const isReadable = reader === undefined || replicasHave(ctx, payloadNeeds[reader]);
  const isStream = typeOf(keyspace.arena, ref) === types.stream;
  if (!isReadable && (isStream || hasElementTimes(keyspace.arena, ref))) {
    propagateCommands(ctx, ref);
    return;
  }
  const lowers =
    isReadable &&
    reader === 'redis72' &&
    dialectOf(args.bytes, args.end(3)).version > rdbVersions.redis72;
  if (!ctx.isFed || (isReadable && !isFromNow && !lowers)) return;
  const payload = isReadable ? args.slice(3) : encode(ctx, ref);
  const request = RequestBuilder.of(args.slice(0), args.slice(1), atMs.toString(), payload)
    .addRange(args, 4)
    .add('ABSTTL');
  if (lowers) lowerVersion(request.bytes, request.start(3), request.end(3));
  request.propagate(ctx);
}

function hasElementTimes(view: View, ref: number): boolean {
  const type = typeOf(view, ref);
  return (type === types.hash || type === types.set) && hasTimes(view, ref);
}

function encode({ keyspace }: Context, ref: number): Uint8Array {
  const writer = new PayloadWriter(keyspace, rdbVersions.redis70);
  writer.write(ref);
  return writer.bytes.subarray(0, writer.length);
}

/** Propagates the commands with which an AOF rewrite would create the key. */
function propagateCommands({ args, db, engine, keyspace }: Context, ref: number): void {
  const pieces: Uint8Array[] = [];
  const sink = {
    write: (bytes: Uint8Array, start: number, end: number) =>
      void pieces.push(bytes.slice(start, end)),
  };
  const commands = new BaseCommands(keyspace.arena, sink, { stampSeconds: 0 });
  commands.beginKey(ref);
  commands.step(Number.POSITIVE_INFINITY);
  engine.propagation.replace(db.index, ['DEL', args.slice(1)]);
  const bytes = joinBytes(pieces.splice(0));
  const parser = new ReplyParser();
  for (let at = 0; at < bytes.length; at = parser.position) {
    const request = parser.next(bytes, at, bytes.length);
    assert(request?.is === 'array', 'restore: an AOF rewrite consists of requests');
    const words = request.items.flatMap((item) => (item.is === 'bulk' ? [item.bytes] : []));
    engine.propagation.replace(db.index, words);
  }
}

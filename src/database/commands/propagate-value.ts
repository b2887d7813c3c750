/**
 * Propagates a command that stores a list or a sorted set as its result, for commands that might
 * compute a different result on another server.
 */

import { Element } from '../../storage/structures/element.ts';
import { isNoEvict, typeOf, types } from '../../storage/values/value.ts';
import type { Context } from '../engine/context.ts';
import type { FeedPart } from '../engine/feed.ts';

const elementsPerCommand = 64;

/** Propagates the key at argument `index` as DEL, followed by the commands that rebuild it. */
export function propagateValue(ctx: Context, index: number): void {
  const { arena } = ctx.keyspace;
  const key = ctx.args.slice(index);
  // Avoid `ctx.read`, which would count a hit or miss and publish `keymiss`.
  const ref = ctx.db.find(key, 0, key.length);
  ctx.propagateAs('DEL', key);
  if (ref === 0) return;
  const isList = typeOf(arena, ref) === types.list;
  const elements: FeedPart[][] = [];
  const flush = (): void =>
    ctx.propagateAs(isList ? 'RPUSH' : 'ZADD', key, ...elements.splice(0).flat());
  for (const element of isList ? listElements(ctx, ref) : scoredMembers(ctx, ref)) {
    if (elements.push(element) === elementsPerCommand) flush();
  }
  if (elements.length > 0) flush();
  if (isNoEvict(arena, ref)) ctx.propagateAs('BLESS', 'SET', key, 'NO-EVICT');
}

function* listElements({ keyspace }: Context, ref: number): Generator<FeedPart[]> {
  const { lists } = keyspace.values;
  const element = new Element();
  for (lists.walk(ref, 0, true); lists.next();) {
    lists.read(element);
    yield [element.bytes.slice(element.start, element.end)];
  }
}

function* scoredMembers({ keyspace }: Context, ref: number): Generator<FeedPart[]> {
  const { cursor } = keyspace.values.zsets;
  for (let isThere = cursor.seek(ref, 0); isThere; isThere = cursor.next()) {
    const { bytes, end, start } = cursor.member;
    yield [`${cursor.score()}`.replace('Infinity', 'inf'), bytes.slice(start, end)];
  }
}

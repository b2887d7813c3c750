/**
 * Sends the subkey notifications, which list the fields of a hash or the members of a set that a
 * command has changed. The key is the command's argument 1.
 */

import { eventClasses } from '../../storage/keyspace/events.ts';
import { ByteList } from '../../storage/structures/byte-list.ts';
import { sortedIndexes } from '../../storage/structures/index-sort.ts';
import type { Context } from '../engine/context.ts';

/** Sends a notification that lists the fields at arguments `first`, `first + step`, and so on. */
export function notifyFieldsFrom(ctx: Context, event: string, first: number, step: number): void {
  if (!ctx.engine.notifiesFieldEvents) return;
  const fields: number[] = [];
  for (let i = first; i < ctx.args.count; i += step) fields.push(i);
  notifyFields(ctx, event, fields);
}

/** Sends a notification that lists the elements at these argument indexes, each name only once. */
export function notifyFields(
  { args, db, engine }: Context,
  event: string,
  fields: readonly number[],
  eventClass: number = eventClasses.hash,
): void {
  if (!engine.notifiesFieldEvents || fields.length === 0) return;
  const all = new ByteList(fields.length);
  for (const i of fields) all.push(args.bytes, args.start(i), args.end(i));
  engine.fieldsNotified(eventClass, event, db.index, args.copy(1), withoutRepeats(all));
}

function withoutRepeats(all: ByteList): ByteList {
  const order = sortedIndexes(all.length, (a, b) => all.compare(a, b));
  const isRepeat = new Uint8Array(all.length);
  for (let i = 1; i < all.length; i++) {
    if (all.compare(order[i - 1], order[i]) === 0) isRepeat[order[i]] = 1;
  }
  if (!isRepeat.includes(1)) return all;
  const names = new ByteList();
  for (let i = 0; i < all.length; i++) {
    if (isRepeat[i] === 0) names.push(all.bytes(i), all.start(i), all.end(i));
  }
  return names;
}

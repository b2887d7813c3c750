/**
 * Sends the subkey notifications, which list the fields of a hash or the members of a set that a
 * command has changed. The key is the command's argument 1.
 */
import { latin1, latin1Bytes } from '../base/bytes.ts';
import type { Context } from '../engine/context.ts';
import { eventClasses } from '../keyspace/events.ts';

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
  const names = new Set(fields.map((i) => latin1(args.bytes, args.start(i), args.end(i))));
  const bytes = [...names].map((name) => latin1Bytes(name));
  engine.fieldsNotified(eventClass, event, db.index, args.copy(1), bytes);
}

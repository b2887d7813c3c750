/** The commands that create and delete compaction rules. */

import { eventClasses } from '../../../storage/keyspace/events.ts';
import { rootOf } from '../../../storage/values/value.ts';
import { access } from '../../engine/acl/selector.ts';
import type { Context } from '../../engine/context.ts';
import { checkAccess } from '../key-access.ts';
import { refuse, refuseArity, seriesToWrite, timeArgument } from './command-support.ts';
import { linksToWrite } from './compaction.ts';
import { rootWords, setTextAt } from './layout.ts';
import { parseBuckets } from './range-arguments.ts';
import { requireLinkedKeys } from './resharding.ts';
import { destinationName, removeRules } from './rules.ts';

/** TS.CREATERULE source destination AGGREGATION aggregator duration [alignment] */
export function createRule(ctx: Context): void {
  const { args, keyspace } = ctx;
  if (args.count < 6 || args.count > 7 || !args.is(3, 'aggregation')) refuseArity(ctx);
  const { aggregators, duration } = parseBuckets(args, 3);
  if (aggregators.length > 1) refuse('CREATERULE requires exactly one aggregation type');
  const alignment = args.count === 6 ? 0 : timeArgument(args, 6);
  if (alignment === undefined) refuse("Couldn't parse alignTimestamp");
  const destination = args.text(2);
  if (args.text(1) === destination) {
    refuse('the source key and destination key should be different');
  }
  // The rule copies the source's data to a key that the user might be able to read.
  checkAccess(ctx, 2, access.write, checkAccess(ctx, 1, access.all));
  requireLinkedKeys(ctx);
  const links = linksToWrite(ctx);
  const source = rootOf(keyspace.arena, seriesToWrite(ctx, 1));
  if (links.incomingRule(source) !== 0) refuse('the source key already has a source rule');
  const target = rootOf(keyspace.arena, seriesToWrite(ctx, 2));
  if (links.rules(target).length > 0) refuse('the destination key already has a dst rule');
  if (links.incomingRule(target) !== 0) refuse('the destination key already has a src rule');
  removeRules(keyspace.arena, target, () => true);
  setTextAt(keyspace.arena, source, rootWords.source);
  links.connect(source, { destination, aggregator: aggregators[0], duration, alignment });
  ctx.changed(1, eventClasses.module, 'ts.createrule:src');
  ctx.changed(2, eventClasses.module, 'ts.createrule:dest');
  ctx.reply.ok();
}

/** TS.DELETERULE source destination */
export function deleteRule(ctx: Context): void {
  const { arena } = ctx.keyspace;
  const links = linksToWrite(ctx);
  const source = rootOf(arena, seriesToWrite(ctx, 1));
  const name = ctx.args.text(2);
  const isNamed = (rule: number): boolean => destinationName(arena, rule) === name;
  if (!links.rules(source).some(isNamed)) refuse('compaction rule does not exist');
  setTextAt(arena, rootOf(arena, seriesToWrite(ctx, 2)), rootWords.source);
  removeRules(arena, source, isNamed);
  ctx.changed(1, eventClasses.module, 'ts.deleterule:src');
  ctx.changed(2, eventClasses.module, 'ts.deleterule:dest');
  ctx.reply.ok();
}

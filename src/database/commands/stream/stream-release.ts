/**
 * XNACK: a consumer releases entries that it cannot process. They stay pending in the group without
 * an owner, and are the first to be claimed.
 *
 * Replicas get the change as an XCLAIM, which every Redis version supports (stream-propagation.ts).
 * That XCLAIM assigns the entry to the *keeper*, a hidden consumer whose name is the empty string.
 * See invariant (2) of values/stream/stream-groups.ts. XCLAIM would drop a pending entry
 * that has been trimmed or deleted, so the release of such an entry is sent in a PING instead.
 */

import { Id } from '../../../storage/structures/id.ts';
import { IdList } from '../../../storage/structures/id-list.ts';
import { producedMark, releasedText } from '../../../storage/values/stream/produced-text.ts';
import { deliveriesMax, isKeeper } from '../../../storage/values/stream/stream-groups.ts';
import { streamIdText } from '../../../storage/values/stream/stream-id.ts';
import { types } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { fail } from '../../engine/reply-error.ts';
import { idArgument } from './stream-arguments.ts';
import { claimRequest, deliveriesText, groupIn, noGroup, shown } from './stream-consumer.ts';
import { propagateState } from './stream-propagation.ts';

/** SILENT decrements the delivery count, FAIL keeps it, and FATAL sets it to the maximum. */
const modes = ['silent', 'fail', 'fatal'] as const;

interface Release {
  readonly mode: (typeof modes)[number];
  readonly ids: IdList;
  /** RETRYCOUNT, or undefined if the mode decides the delivery count. */
  readonly deliveries: number | undefined;
  /** FORCE: also release entries that are not pending. */
  readonly isForced: boolean;
}

/** XNACK key group <SILENT | FAIL | FATAL> IDS count id [id ...] [RETRYCOUNT count] [FORCE] */
export function xnack(ctx: Context): void {
  const { keyspace, reply } = ctx;
  const { streams } = keyspace.values;
  const { groups } = streams;
  const ref = ctx.writeType(1, types.stream);
  const group = groupIn(ctx, ref, 2) || noGroup(ctx, '');
  const release = readRelease(ctx);
  let released = 0;
  let keeper = 0;
  let position = 0;
  for (const id of release.ids) {
    const isPending = groups.findPending(group, id) !== 0;
    if (!isPending && (!release.isForced || !streams.has(ref, id))) continue;
    const deliveries = deliveriesOf(release, isPending ? groups.deliveries : 0);
    keeper ||= groups.keeper(group);
    position = released === 0 ? groups.nextPosition(group, release.ids.length) : position + 1;
    if (isPending) groups.assignFound(group, keeper, id, position, deliveries);
    else groups.assign(group, keeper, id, position, deliveries);
    if (ctx.isFed) propagateRelease(ctx, ref, group, id);
    released++;
  }
  ctx.dirty(released);
  ctx.propagateNothing();
  // Wake consumers that are blocked with CLAIM.
  if (released > 0) ctx.gained(1);
  reply.integer(released);
}

function propagateRelease(ctx: Context, ref: number, group: number, id: Id): void {
  const { args, keyspace } = ctx;
  const { streams } = keyspace.values;
  const keeper = streams.groups.findPending(group, id);
  const { deliveredMs, deliveries } = streams.groups;
  const names = [args.slice(1), args.slice(2)];
  const count = ['RETRYCOUNT', deliveriesText(deliveries)];
  const native = ['XNACK', ...names, 'FAIL', 'IDS', 1, streamIdText(id), ...count, 'FORCE'];
  if (!streams.has(ref, id)) {
    const text = releasedText(args.longText(1), args.longText(2), id, deliveries);
    propagateState(ctx, { native, portable: ['PING', producedMark + text] });
    return;
  }
  const isHidden = isKeeper(keyspace.arena, keeper);
  propagateState(ctx, {
    native,
    portable: claimRequest(ctx, { key: 1, groupAt: 2, group }, keeper, id, deliveredMs, deliveries),
    cleanup: isHidden ? ['XGROUP', 'DELCONSUMER', ...names, ''] : undefined,
  });
}

function deliveriesOf({ deliveries, mode }: Release, before: number): number {
  if (deliveries !== undefined) return deliveries;
  if (mode === 'fatal') return deliveriesMax;
  return mode === 'silent' ? Math.max(0, before - 1) : before;
}

function readRelease({ args }: Context): Release {
  const mode =
    modes.find((word) => args.is(3, word)) ?? fail('ERR mode must be SILENT, FAIL, or FATAL');
  let ids: IdList | undefined;
  let deliveries: number | undefined;
  let isForced = false;
  for (let i = 4; i < args.count; i++) {
    const hasMore = i + 1 < args.count;
    if (args.is(i, 'ids')) {
      if (!hasMore) fail('ERR syntax error, missing numids after IDS');
      const most = 2 ** 31 - 1;
      const count = args.integerIn(i + 1, 1, most, 'ERR numids must be a positive integer');
      const from = i + 2;
      if (count > args.count - from) fail("ERR number of IDs doesn't match numids");
      ids = new IdList();
      const id = new Id();
      for (let at = from; at < from + count; at++) ids.push(idArgument(args, at, id));
      i = from + count - 1;
    } else if (args.is(i, 'force')) {
      isForced = true;
    } else if (args.is(i, 'retrycount')) {
      if (!hasMore) fail('ERR syntax error, missing value after RETRYCOUNT');
      deliveries = args.integer(++i);
      if (deliveries < 0) fail('ERR Invalid RETRYCOUNT value, must be >= 0');
    } else {
      fail(`ERR Unrecognized XNACK option '${shown(args, i)}'`);
    }
  }
  return { mode, ids: ids ?? fail('ERR syntax error, expected IDS keyword'), deliveries, isForced };
}

/**
 * Valkey 9 commands that operate on the keys in hash slots: CLUSTERSCAN, CLUSTER SLOT-STATS and
 * CLUSTER FLUSHSLOT.
 *
 * CLUSTERSCAN iterates over the whole cluster. Its cursor contains a hash tag, which routes each
 * call to the node that owns the slot to be scanned:
 *
 *     mark-{tag}-position        the tag selects the slot; the scan resumes at the position
 *
 * (1) A position is valid only on the server that issued it. The mark is a string that each server
 *     chooses at start-up to identify its own cursors. On another server, or after a restart, the
 *     mark does not match and the slot is scanned from the start. Keys may then be returned twice,
 *     but none is missed.
 */
import { latin1Bytes } from '../../common/base/bytes.ts';
import { keySlot, slotCount } from '../../common/base/crc16.ts';
import { scanned, scanOptions } from '../../database/commands/generic/scan.ts';
import type { Context } from '../../database/engine/context.ts';
import { fail, replyErrors } from '../../database/engine/reply-error.ts';
import { enabledMetrics } from '../../database/engine/stats/slot-stats.ts';
import { eventClasses } from '../../storage/keyspace/events.ts';
import type { ClusterReader } from './commands.ts';
import { replyFields } from './topology.ts';

const noSlot = 'ERR Invalid or out of range slot';
const wrongCursor = 'ERR Invalid cursor';
const positionMax = 2 ** 32 - 1;
/**
 * The mark used in a cursor that points to the start of a slot. Such a cursor is valid on any
 * server.
 */
const noMark = '0';

// CLUSTERSCAN

/** One hash tag for each slot, computed on first use. */
let tags: readonly string[] = [];

function tagOf(slot: number): string {
  if (tags.length === 0) {
    const made: string[] = new Array(slotCount);
    for (let number = 0, left = slotCount; left > 0; number++) {
      const text = number.toString(36);
      const tag = keySlot(latin1Bytes(text), 0, text.length);
      if (made[tag] !== undefined) continue;
      made[tag] = text;
      left--;
    }
    tags = made;
  }
  return tags[slot];
}

/** CLUSTERSCAN cursor [MATCH pattern] [COUNT count] [TYPE type] [SLOT slot] */
export function clusterScan(ctx: Context, service: ClusterReader): void {
  const { args, db, reply } = ctx;
  scanOptions.parse(args, 2, 'slot');
  const { count, slot: only } = scanOptions;
  const text = args.text(1);
  if (text === '0') {
    reply.array(2);
    reply.bulkText(`${noMark}-{${tagOf(Math.max(0, only))}}-0`);
    reply.array(0);
    return;
  }
  const [, mark, tag, digits] = /^([^-]*)-([^-]*)-(\d{1,20})$/.exec(text) ?? fail(wrongCursor);
  const first = keySlot(latin1Bytes(tag), 0, tag.length);
  if (only >= 0 && only !== first) fail('ERR Cursor slot mismatch with SLOT argument');
  const position = Number(digits);
  let at = mark === service.scanMark && position <= positionMax ? position : 0;
  let slot = first;
  const found: number[] = [];
  const { handovers, myself, slots } = service.cluster;
  for (;;) {
    at = db.traversal.scanSlot(slot, at, count - found.length, found);
    if (at !== 0) break;
    slot++;
    const isOurs = only < 0 && slot < slotCount && slots.owners[slot] === myself.head;
    // The keys of a frozen slot are hidden, so the next call must wait for the handover.
    if (!isOurs || found.length >= count || (handovers.holds(slot) ?? 'writes') !== 'writes') break;
  }
  const isOver = at === 0 && (only >= 0 || slot === slotCount);
  reply.array(2);
  if (isOver) reply.bulkText('0');
  else reply.bulkText(`${at === 0 ? noMark : service.scanMark}-{${tagOf(slot)}}-${at}`);
  const open = reply.deferArray();
  let replied = 0;
  for (const ref of found) if (scanned(ctx, ref)) replied++;
  reply.closeArray(open, replied);
}

// CLUSTER SLOT-STATS

/** SLOTSRANGE first last | ORDERBY metric [LIMIT limit] [ASC|DESC] */
export function slotStats(ctx: Context, { cluster }: ClusterReader): void {
  const { args, engine, reply } = ctx;
  const { myself, slots } = cluster;
  const metrics = ['key-count', ...enabledMetrics(engine.config)] as const;
  const figureOf = (slot: number, metric: (typeof metrics)[number]): number =>
    metric === 'key-count'
      ? ctx.keyspace.databases.reduce((sum, database) => sum + database.sizeOfSlot(slot), 0)
      : (engine.commandTiming.slotStats?.of(slot, metric) ?? 0);
  let shown = slots.owners.flatMap((owner, slot) => (owner === myself.head ? [slot] : []));
  if (args.is(2, 'slotsrange') && args.count === 5) {
    const [first, last] = [3, 4].map((at) => args.integerIn(at, 0, slotCount - 1, noSlot));
    if (first > last) {
      fail(`ERR Start slot number ${first} is greater than end slot number ${last}`);
    }
    shown = shown.filter((slot) => slot >= first && slot <= last);
  } else if (args.is(2, 'orderby')) {
    const metric = metrics.find((name) => args.is(3, name));
    if (metric === undefined) fail('ERR Unrecognized sort metric for ORDERBY.');
    const { isRising, limit } = readOrder(ctx);
    const sign = isRising ? 1 : -1;
    const counts = new Map(shown.map((slot) => [slot, sign * figureOf(slot, metric)]));
    const countOf = (slot: number): number => counts.get(slot) ?? 0;
    shown = shown.sort((one, other) => countOf(one) - countOf(other) || one - other);
    shown = shown.slice(0, limit);
  } else {
    fail(replyErrors.syntax);
  }
  reply.array(shown.length);
  for (const slot of shown) {
    reply.array(2);
    reply.integer(slot);
    replyFields(
      reply,
      metrics.map((metric) => [metric, figureOf(slot, metric)]),
    );
  }
}

function readOrder({ args }: Context): { readonly isRising: boolean; readonly limit: number } {
  const seen: string[] = [];
  let isRising = false;
  let limit = slotCount;
  for (let i = 4; i < args.count; i++) {
    if (args.is(i, 'limit') && i + 1 < args.count) {
      const words = 'Limit has to lie in between 1 and 16384 (maximum number of slots).';
      limit = args.integerIn(++i, 1, slotCount, `ERR ${words}`);
      seen.push('limit');
    } else if (args.is(i, 'asc') || args.is(i, 'desc')) {
      isRising = args.is(i, 'asc');
      seen.push('order');
    } else {
      fail(replyErrors.syntax);
    }
  }
  if (new Set(seen).size < seen.length) {
    fail('ERR Multiple filters of the same type are disallowed.');
  }
  return { isRising, limit };
}

// CLUSTER FLUSHSLOT

/** FLUSHSLOT slot [ASYNC|SYNC]. Propagated to replicas and the AOF as individual deletes. */
export function flushSlot(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const slot = args.integerIn(2, 0, slotCount - 1, noSlot);
  if (args.count > 4) fail(replyErrors.syntax);
  const isLazy = args.count === 4 ? args.is(3, 'async') : keyspace.settings.lazyUserFlush;
  if (args.count === 4 && !isLazy && !args.is(3, 'sync')) fail(replyErrors.syntax);
  ctx.propagateNothing();
  for (const db of keyspace.databases) {
    const found: number[] = [];
    db.traversal.collectSlot(slot, Number.POSITIVE_INFINITY, found);
    for (const ref of found) {
      const key = keyspace.keyOf(ref);
      keyspace.remove(db, ref, isLazy);
      ctx.engine.deleted(db.index, key, 0, key.length, isLazy);
      ctx.engine.keyChanged(db, key, 0, key.length, eventClasses.generic, 'del');
    }
    ctx.dirty(found.length);
  }
  reply.ok();
}

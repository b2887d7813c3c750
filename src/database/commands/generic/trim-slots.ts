/**
 * TRIMSLOTS, the command that Redis uses to delete the keys of slots that it has migrated away.
 * Starling propagates TRIMSLOTS as one deletion per key, because every replica understands
 * deletions.
 */
import { keySlot } from '../../../common/base/crc16.ts';
import type { Database } from '../../../storage/keyspace/database.ts';
import type { Args } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';
import { fail } from '../../engine/reply-error.ts';

const slotCount = 16_384;

/** TRIMSLOTS RANGES count start end [start end ...] */
export function trimslots(ctx: Context): void {
  const { args, engine, keyspace, reply, session } = ctx;
  const { cluster } = engine;
  // Without cluster mode, accept the command only from a primary or the AOF. A standalone server
  // may be loading a cluster node's AOF.
  if (cluster === undefined && !session.repeats) {
    fail('ERR This instance has cluster support disabled');
  }
  const slots = readSlots(args);
  for (const slot of session.repeats ? [] : slots) {
    if (cluster?.needsSlot(slot) === true) fail(`ERR the slot ${slot} is served by this node`);
  }
  ctx.propagateNothing();
  for (const db of keyspace.databases) {
    for (const ref of recordsIn(ctx, db, slots)) {
      const key = keyspace.keyOf(ref);
      keyspace.remove(db, ref, true);
      engine.deleted(db.index, key, 0, key.length, true);
      engine.changed(db.index, key, 0, key.length);
      ctx.dirty(1);
    }
  }
  reply.ok();
}

function readSlots(args: Args): Set<number> {
  if (!args.is(1, 'ranges')) fail('ERR missing ranges argument');
  const ranges = args.integer(2);
  if (ranges < 1 || args.count !== 3 + 2 * ranges) fail('ERR invalid number of ranges');
  const slots = new Set<number>();
  const slotAt = (index: number): number =>
    args.integerIn(index, 0, slotCount - 1, 'ERR Invalid or out of range slot');
  for (let i = 3; i < args.count; i += 2) {
    const [start, end] = [slotAt(i), slotAt(i + 1)];
    if (start > end) fail(`ERR start slot number ${start} is greater than end slot number ${end}`);
    for (let slot = start; slot <= end; slot++) {
      if (slots.has(slot)) fail(`ERR Slot ${slot} specified multiple times`);
      slots.add(slot);
    }
  }
  return slots;
}

function recordsIn({ keyspace }: Context, db: Database, slots: ReadonlySet<number>): number[] {
  const found: number[] = [];
  if (keyspace.knowsSlots) {
    for (const slot of slots)
      db.traversal.collectSlot(slot, Number.POSITIVE_INFINITY, found, 'stored');
    return found;
  }
  for (let position = 0; position >= 0;) position = db.traversal.collect(position, found);
  return found.filter((ref) => {
    const key = keyspace.keyOf(ref);
    return slots.has(keySlot(key, 0, key.length));
  });
}

/** Cleans up the keys, subscriptions and statistics of slots that this node no longer owns. */

import { latin1Bytes } from '../../../common/base/bytes.ts';
import { keySlot } from '../../../common/base/crc16.ts';
import type { Engine } from '../../../database/engine/engine.ts';
import type { SlotSet } from '../slot-set.ts';
import type { SlotHost } from './slot-copy.ts';

type SlotDataEngine = Pick<Engine, 'commandTiming' | 'pubsub' | 'sessions'>;

/** Deletes the slots' keys, here and on the replicas. */
export function removeSlots({ engine }: SlotHost, slots: readonly number[]): void {
  const { keyspace } = engine;
  for (const database of keyspace.databases) {
    for (const slot of slots) {
      engine.stats.dirty += database.sizeOfSlot(slot);
      keyspace.emptySlot(database, slot, Number.POSITIVE_INFINITY);
    }
  }
}

/** Ends subscriptions to shard channels of these slots and notifies the subscribers. */
function releaseChannels({ pubsub, sessions }: SlotDataEngine, released: SlotSet): void {
  if (pubsub.count('shardChannels') === 0) return;
  const names = [...pubsub.names('shardChannels')].filter((name) => {
    const bytes = latin1Bytes(name);
    return released.has(keySlot(bytes, 0, bytes.length));
  });
  for (const name of names) {
    for (const session of sessions.values()) {
      if (session.subscriptions?.shardChannels.has(name) !== true) continue;
      pubsub.unsubscribe(session, 'shardChannels', name);
      session.carrier.wake();
    }
  }
}

/** Called for slots that have moved to another node or become unassigned. */
export function releaseSlots(engine: SlotDataEngine, released: SlotSet): void {
  releaseChannels(engine, released);
  const { slotStats } = engine.commandTiming;
  if (slotStats === undefined) return;
  for (const [first, last] of released.ranges()) slotStats.reset(first, last);
}

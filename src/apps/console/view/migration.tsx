/**
 * Shows the status of a slot migration that was started on this page. CLUSTER MIGRATESLOTS replies
 * OK before the source node has contacted the target, so the reply does not show that the migration
 * works. The page therefore polls the state of the migration job.
 */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { unicodeText } from '../../../common/base/byte-text.ts';
import { bytesOf, fieldsOf, listOf } from '../../../common/replies/reply.ts';
import { counted } from '../../../common/replies/units.ts';
import { type SlotRange, slotCount, type TopologyNode } from '../model/topology.ts';
import { runOne } from './api.ts';
import { useLoaded } from './hooks.ts';
import { Failure } from './parts.tsx';

export interface Migration {
  readonly from: TopologyNode;
  readonly to: TopologyNode;
  readonly slots: readonly SlotRange[];
}

const everyMs = 1000;
const finalStates = ['success', 'failed', 'cancelled'];

export function MigrationStatus({ migration }: { migration: Migration }): VNode | null {
  const { from, slots, to } = migration;
  const [isOver, setOver] = useState(false);
  const { error, value } = useLoaded(
    async () => {
      const node = from.isHere ? undefined : from.address;
      const jobs = listOf(await runOne(['CLUSTER', 'GETSLOTMIGRATIONS'], { node })).map(fieldsOf);
      const ranges = slots.map((range) => range.join('-')).join(' ');
      // The newest job comes first.
      const job = jobs.find(
        (one) =>
          bytesOf(one.get('slot_ranges')) === ranges && bytesOf(one.get('target_node')) === to.id,
      );
      if (job === undefined) throw new Error(`${from.address} has no record of it.`);
      const state = bytesOf(job.get('state'));
      setOver(finalStates.includes(state));
      return { state, message: unicodeText(bytesOf(job.get('message'))) };
    },
    [],
    isOver ? 0 : everyMs,
  );
  const what = `The migration of ${counted(slotCount(slots), 'slot')} to ${to.address}`;
  if (error !== undefined) return <Failure text={`${what} is in an unknown state: ${error}`} />;
  if (value === undefined) return null;
  const { message, state } = value;
  if (state === 'failed') return <Failure text={`${what} failed: ${message}`} />;
  const ends: Readonly<Record<string, string>> = {
    success: 'is complete',
    cancelled: 'was cancelled',
  };
  return (
    <p class="fine" role="status">
      {what} {ends[state] ?? `is in progress (${state})`}.
    </p>
  );
}

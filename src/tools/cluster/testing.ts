/** Builds fake cluster nodes for the tests of the cluster tool. */
import { SlotSet } from '../../topologies/cluster/slot-set.ts';
import type { ClusterNode } from '../client/cluster-node.ts';

export interface NodeState {
  readonly host?: string;
  readonly slots?: readonly (readonly [first: number, last: number])[];
  readonly migrating?: ReadonlyMap<number, string>;
  readonly importing?: ReadonlyMap<number, string>;
  readonly flags?: readonly string[];
  readonly primaryId?: string;
}

export function nodeOf(id: string, state: NodeState = {}): ClusterNode {
  return {
    id,
    host: state.host ?? id,
    port: 7000,
    busPort: 17_000,
    flags: state.flags ?? ['master'],
    primaryId: state.primaryId,
    epoch: 1,
    isConnected: true,
    slots: slotsOf(...(state.slots ?? [])),
    migrating: state.migrating ?? new Map(),
    importing: state.importing ?? new Map(),
  };
}

export function slotsOf(...ranges: readonly (readonly [number, number])[]): SlotSet {
  const slots = new SlotSet();
  for (const [first, last] of ranges) for (let i = first; i <= last; i++) slots.add(i);
  return slots;
}

/**
 * What redirects, topology replies and cluster-wide queries need to know about a cluster. The
 * cluster bus (`Cluster`) provides it, and so does a cluster of Raft groups (`shards/`).
 */
import type { PacketType } from './bus/packet.ts';
import type { ClusterNode } from './node.ts';
import type { SlotMap } from './slot-map.ts';

export interface ClusterView {
  readonly myself: ClusterNode;
  readonly members: {
    readonly all: readonly ClusterNode[];
    readonly size: number;
    get(id: string): ClusterNode | undefined;
  };
  readonly slots: SlotMap;
  readonly health: { readonly isOk: boolean; readonly voters: number };
  readonly handovers: Handovers;
  /** This node's replication offset. */
  readonly roles: { readonly offset: number };
  readonly currentEpoch: number;
  /** The difference between Unix time and the times in `ClusterNode`. */
  readonly wallShiftMs: number;
  readonly sent: ReadonlyMap<PacketType, number>;
  readonly received: ReadonlyMap<PacketType, number>;
}

/** The slots that this node is handing over to another. */
export interface Handovers {
  readonly isHolding: boolean;
  /** Returns which commands on the slot must wait. With `overdue`, all are refused instead. */
  holds(slot: number): 'writes' | 'all' | 'overdue' | undefined;
}

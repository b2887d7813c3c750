/**
 * The interface between the cluster state machine and the server. The state machine returns
 * effects, which are actions for the server to perform. It reads the server's configuration through
 * `Settings`, and the state of the data and replication through `DataState`.
 *
 * (1) Effects are performed in order. `save` comes first, so that a vote or an epoch is written to
 *     nodes.conf before any other node learns of it. Otherwise a crash could undo what we
 *     announced.
 */
import type { Publication } from './bus/packet.ts';
import type { BusLink } from './node.ts';
import type { MigrationStep } from './slot-migration/step.ts';
import type { SlotSet } from './slot-set.ts';

export type LogLevel = 'debug' | 'verbose' | 'notice' | 'warning';

export type Effect =
  /** Writes the current view to nodes.conf. The process exits if that fails. */
  | { readonly do: 'save'; readonly isSynced: boolean }
  | { readonly do: 'connect'; readonly link: BusLink; readonly host: string; readonly port: number }
  | { readonly do: 'disconnect'; readonly link: BusLink }
  | { readonly do: 'send'; readonly link: BusLink; readonly bytes: Uint8Array }
  | { readonly do: 'lead' }
  /**
   * Replicates from the given address. `move` means that only the primary's address has changed.
   * `operator` also covers a change of shard, after which our data is not the primary's.
   */
  | {
      readonly do: 'follow';
      readonly host: string;
      readonly port: number;
      readonly cause: 'operator' | 'failover' | 'move';
    }
  /**
   * This node has left its shard. The shard's writes have moved with their slots or have been saved
   * (`saveWrites`), so the coming full sync discards no lost writes.
   */
  | { readonly do: 'leaveHistory' }
  /** Stops acknowledging the primary's writes for `forMs`, or until the primary changes. */
  | { readonly do: 'fence'; readonly forMs: number }
  /** Pauses client writes for at most `forMs`. */
  | { readonly do: 'pause'; readonly forMs: number }
  | { readonly do: 'unpause' }
  /**
   * Saves a copy of the keys in these slots before they are deleted, because the new owner of the
   * slots may not have our writes.
   */
  | { readonly do: 'saveWrites'; readonly slots: readonly number[] }
  /** Deletes the keys of slots that now belong to another node. */
  | { readonly do: 'deleteKeys'; readonly slots: readonly number[] }
  | { readonly do: 'deleteAll' }
  /**
   * Releases slots that have moved to another node or become unassigned. This ends the
   * subscriptions to their shard channels, notifies the subscribers and resets the slots'
   * statistics.
   */
  | { readonly do: 'releaseSlots'; readonly slots: SlotSet }
  | { readonly do: 'publish'; readonly publication: Publication }
  | { readonly do: 'migrate'; readonly step: MigrationStep }
  /** Appends a line to the journal file. */
  | { readonly do: 'record'; readonly line: string }
  | { readonly do: 'log'; readonly level: LogLevel; readonly text: string };

/** Current values of the configuration directives. */
export interface Settings {
  readonly nodeTimeoutMs: number;
  /** Timeout of CLUSTER FAILOVER. */
  readonly manualFailoverMs: number;
  /** 0 means half the node timeout. */
  readonly pingIntervalMs: number;
  readonly replicaValidityFactor: number;
  readonly migrationBarrier: number;
  readonly allowsReplicaMigration: boolean;
  readonly requiresFullCoverage: boolean;
  readonly neverFailsOver: boolean;
  /** True if replies to writes wait until replicas have acknowledged the writes. */
  readonly isSemiSync: boolean;
  /** Interval at which a primary pings its replicas. */
  readonly replicationPingMs: number;
  /** Idle timeout of a slot migration. */
  readonly replicationTimeoutMs: number;
  readonly hasTls: boolean;
  /**
   * The IP address to announce. If it is empty, other nodes use the source address of our
   * connections.
   */
  readonly announcedHost: string;
  readonly port: number;
  readonly tlsPort: number;
  readonly busPort: number;
  readonly hostname: string;
  readonly humanName: string;
  /** The value of `cluster-announce-views`: addresses for specific client networks (views.ts). */
  readonly views: string;
}

/** Current state of this server's data and replication. */
export interface DataState {
  /** Whether the server is replicating from a primary. */
  readonly isReplicating: boolean;
  readonly isLoading: boolean;
  /**
   * Whether all of our replicas understand the commands that a slot migration adds to the
   * replication stream.
   */
  readonly replicasKnowMigrations: boolean;
  /** True during a shutdown, in which a replica may have been asked to take over. */
  readonly isLeaving: boolean;
  readonly keyCount: number;
  /** Replication offset applied so far. */
  readonly offset: number;
  /** Time since the last data from the primary. */
  readonly primaryAgeMs: number;
  /** Whether this replica has ever synchronized with its current primary. */
  readonly isSynced: boolean;
  /** Whether this replica is receiving its primary's replication stream now. */
  readonly isLinkUp: boolean;
  /** Whether replication is stalled on data that this server cannot apply or load. */
  readonly isStalled: boolean;
  /** Whether the primary has just restarted without writes that this replica has. */
  readonly isPrimaryRolledBack: boolean;
  keysInSlot(slot: number): number;
}

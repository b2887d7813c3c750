/** The interface through which the console accesses the server or Sentinel that it runs in. */

import type { Connection } from '../../../common/platform/network.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Config } from '../../../database/engine/config/config.ts';
import type { Engine } from '../../../database/engine/engine.ts';
import type { Session } from '../../../database/engine/session.ts';
import type { Cluster } from '../../../topologies/cluster/cluster.ts';
import type { ShardState } from '../../../topologies/shards/map/shard-state.ts';
import type { EventQuery, NodeEvent } from '../journal/events.ts';
import type { ObservedEvent } from '../journal/timeline.ts';

type ConsoleEngine = Pick<
  Engine,
  | 'acl'
  | 'allowsUnauthenticated'
  | 'blocking'
  | 'discard'
  | 'heapUse'
  | 'histograms'
  | 'isLoading'
  | 'keyspace'
  | 'mode'
  | 'monitors'
  | 'monotonicUs'
  | 'registry'
  | 'sessions'
  | 'stats'
>;

export interface ConsoleHost {
  readonly platform: Platform;
  readonly config: Config;
  readonly engine: ConsoleEngine;
  /**
   * Serves an in-process connection like any other client. Returns undefined if the server refuses
   * the connection.
   */
  accept(connection: Connection): Session | undefined;
  /** The port at which other nodes reach this one. */
  ownPort(): number;
  /** True if other nodes are reached with TLS. */
  peersUseTls(): boolean;
  commandsPerSecond(): number;
  /** Returns this node's events in a time range, oldest first. */
  events(journal: readonly ObservedEvent[], query: EventQuery): NodeEvent[];
}

/** The part of a server's state that the console displays. A Sentinel has no such state. */
export interface DataServer {
  readonly config: Config;
  readonly engine: ConsoleEngine;
  readonly memory: { readonly usedBytes: number };
  readonly replication: {
    readonly offset: number;
    /** Undefined on a primary. */
    readonly link: PrimaryLink | undefined;
    readonly replicas: { all(): Iterable<AttachedReplica> };
  };
  /** Undefined outside cluster mode. */
  readonly cluster: { readonly cluster: Cluster } | undefined;
  /** Undefined outside Raft mode. */
  readonly raft: { readonly status: RaftStatus } | undefined;
  /** Undefined outside a cluster of Raft groups. */
  readonly shard: { readonly state: ShardState | undefined } | undefined;
}

export interface RaftStatus {
  readonly term: number;
  /** Why this member cannot get commands to a leader, or undefined if it can. */
  readonly problem: string | undefined;
  readonly members: readonly {
    readonly id: string;
    readonly endpoint: { readonly host: string; readonly port: number };
    readonly role: 'leader' | 'follower' | 'learner';
    readonly state: 'up' | 'syncing' | 'down';
    readonly offset: number;
    readonly lagBytes: number;
    readonly isHere: boolean;
    readonly stopRisk: string | undefined;
  }[];
}

interface PrimaryLink {
  readonly host: string;
  readonly port: number;
  readonly state: string;
  readonly isSyncing: boolean;
  readonly readOffset: number;
  readonly session: Session;
}

interface AttachedReplica {
  readonly host: string;
  readonly port: number;
  readonly isOnline: boolean;
  readonly ackOffset: number;
}

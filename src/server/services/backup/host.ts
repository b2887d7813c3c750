/** The interfaces through which the backup service uses the server that it runs in. */

import type { Done } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Config } from '../../../database/engine/config/config.ts';
import type { Engine } from '../../../database/engine/engine.ts';
import type { ChangeFeed } from '../../../database/engine/feed.ts';
import type { AppendOnlyLog } from '../../../database/persistence/aof/log.ts';
import type { Budget } from '../../../database/persistence/directory/budget.ts';
import type { Loading } from '../../../database/persistence/loading.ts';
import type { RdbWriterOptions } from '../../../database/persistence/rdb/rdb-writer.ts';
import type { SnapshotJobs } from '../../../database/persistence/snapshot-jobs.ts';
import type { Cluster } from '../../../topologies/cluster/cluster.ts';
import type { Applier } from '../../../topologies/raft/applier.ts';
import type { OriginFile } from './history/origin-file.ts';
import type { Beginning } from './history/records.ts';
import type { BackupStore } from './store.ts';

/** The members that are needed both to make backups and to restore them. */
export interface ServiceHost {
  readonly platform: Platform;
  readonly config: Config;
  readonly engine: Engine;
  readonly log: { readonly write: Engine['log'] };
  readonly aof: { readonly log: AppendOnlyLog };
  readonly snapshots: SnapshotJobs;
  /** The current format of RDB files. */
  snapshotFormat(): RdbWriterOptions;
  /** Undefined unless the server has both `raft-members` and `cluster-enabled`. */
  readonly shard?: { readonly backup: BackedUpShard } | undefined;
  /** Runs `work` as a server event. I/O callbacks must use this to access the server's state. */
  event(work: () => void): void;
}

export interface BackupHost extends ServiceHost {
  /** `isRunning` is true while the server is writing its own RDB file. */
  readonly saving: { readonly isRunning: boolean };

  readonly directory: {
    readonly budget: Pick<Budget, 'addHolder' | 'requestFree'>;
    readonly path: string;
  };

  /** `replaced` makes writes fail with this error reply, or ends that. */
  readonly refusals: { replaced(reply: string | undefined): void };
  readonly feed: ChangeFeed;
  /** Must be called after a consumer of changes (a `FeedStream`) is added to `feed` or removed. */
  feedChanged(): void;
  /**
   * `cuts` lists the `#CUT` lines that were found in the AOF at start-up. Each line marks where
   * one file of the backup's change log ends and the next begins. These boundaries are the same
   * on a primary and its replicas.
   */
  readonly loading: Pick<Loading, 'cuts'>;

  readonly replication: ReplicationRole;
  /** Undefined outside cluster mode. */
  readonly cluster: { readonly cluster: Pick<Cluster, 'myself'> } | undefined;
  /** Undefined outside Raft mode. */
  readonly raft?:
    | {
        readonly settings: { readonly backup: BackedUpGroup };
        /** `isCurrent` is true on a follower that is attached to a serving leader. */
        readonly router: { readonly isCurrent: boolean };
        readonly applier: Pick<Applier, 'appliedIndex' | 'isReadable' | 'rollBack' | 'state'>;
        readonly consensus: { readonly commitIndex: number };
      }
    | undefined;
  /** Random hexadecimal digits. */
  randomId(): string;
}

export interface GroupOrigin {
  /** Names the group in its backups: 8 hexadecimal digits. */
  readonly tag: string;
  /** What the group began with: a `Beginning`, `empty`, `data`, or the tag of a former group. */
  readonly source: string;
}

export interface BackedUpGroup {
  /** Undefined until the group has version 2. */
  readonly origin: GroupOrigin | undefined;
  readonly term: number;
  /** The directory that holds the group's data. */
  readonly directory: string;
  /** The group's users and shared directives, on one line. */
  readonly settingsText: string;
  /** Changes whenever `settingsText` may have changed. */
  readonly revision: string;
}

export interface BackedUpShard {
  /** True until an empty group with `cluster-join` is in its cluster, and in a refused copy. */
  readonly isOutside: boolean;
  /** The first digits of the cluster's ID; undefined while the group is no shard. */
  readonly cluster: string | undefined;
  /** What follows `backup-name` in the name of the shard's directory. */
  readonly nameSuffix: string;
  /** The shard's current record; see ownership.ts. */
  readonly ownership: string | undefined;
  /** True while the cluster has slots to move. */
  readonly isMoving: boolean;
  /** True if the shard's slots have changed since this member's last snapshot. */
  isOutdated: boolean;
}

interface ReplicationRole {
  readonly isReplica: boolean;
  readonly isRaftMember: boolean;
  readonly role: { readonly is: 'primary' | 'replica' | 'leader' | 'follower' };
  /** The replication ID, which in Raft mode is the group's ID. */
  readonly id: string;
  readonly offset: number;
  /** `isPartial` is true while a Raft group receives a full sync. */
  readonly groupSource: { readonly isPartial: boolean } | undefined;
  /** Changes after `committedOffset` may be rolled back. It is infinite outside Raft mode. */
  readonly history: { readonly committedOffset: number; readonly secondId: string };
  /** False while a full synchronization replaces the data set. */
  readonly hasData: boolean;
  /** The link to the primary; undefined on a primary. */
  readonly link:
    | { readonly state: string; readonly lastIoMs: number; repeatHandshake(): void }
    | undefined;
  readonly replicas: { readonly count: number; all(): Iterable<AttachedReplica> };
  /** `isStamped` makes the replication stream carry the time of each change. */
  readonly stream: { isStamped: boolean };
  /**
   * Sends each text to the replicas as the argument of a PING in the replication stream. Returns
   * false on a replica and during a failover, when nothing may be added to the stream.
   */
  annotate(texts: readonly string[]): boolean;
}

interface AttachedReplica {
  readonly isLoaded: boolean;
  readonly preferences: { readonly makesBackups: boolean };
}

/** Returns true if another server makes the changes, and this one applies them. */
export function appliesStream({ replication: { role } }: BackupHost): boolean {
  return role.is === 'replica' || role.is === 'follower';
}

/** Returns true if the changes up to the replication offset can no longer be rolled back. */
export function isCommitted({ replication }: BackupHost, offset: number): boolean {
  return offset <= replication.history.committedOffset;
}

/** See writer/admission.ts. */
export interface AdmissionSteps {
  enter(done: Done<undefined>): void;
  confirm(done: Done<undefined>): void;
  leave(done: () => void): void;
}

/** A server that starts from a backup. */
export interface RestoreHost extends ServiceHost {
  readonly loading: Pick<Loading, 'begin'>;
  readonly backups: {
    readonly provenance: {
      startedEmpty(): void;
      loading(): void;
      readonly recorded: OriginFile | undefined;
      restoring(beginning: Beginning): void;
    };
    readonly target: { readonly store: BackupStore } | undefined;
    admission(): AdmissionSteps | undefined;
  };
  readonly dataFiles: {
    readonly rdbPath: string;
    readonly outdatedRdbMs: number;
    readonly mayHideRestore: boolean;
  };
  readonly cluster: BackupHost['cluster'];
  readonly scripting: { readonly functions: { clear(): void } };
  /** Undefined outside Raft mode. `restoring` returns an error message on failure. */
  readonly raft?:
    | {
        readonly settings: {
          readonly backup: {
            restoring(source: string, settingsText: string | undefined): string | undefined;
          };
        };
      }
    | undefined;
}

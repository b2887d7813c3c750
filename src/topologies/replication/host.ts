/** What replication needs from the server. `Server` satisfies these interfaces structurally. */

import type { Done } from '../../common/platform/failure.ts';
import type { Connection } from '../../common/platform/network.ts';
import type { Platform } from '../../common/platform/platform.ts';
import type { CommitBarrier, TurnEnd } from '../../database/engine/clients/commit-barrier.ts';
import type { Config } from '../../database/engine/config/config.ts';
import type { Engine } from '../../database/engine/engine.ts';
import type { ChangeFeed } from '../../database/engine/feed.ts';
import type { RequestBatch } from '../../database/engine/request-batch.ts';
import type { Session } from '../../database/engine/session.ts';
import type { AppendOnlyLog } from '../../database/persistence/aof/log.ts';
import type { DataDirectory } from '../../database/persistence/directory/data-directory.ts';
import type { Loading } from '../../database/persistence/loading.ts';
import type { RdbReceiver, RdbWriterOptions } from '../../database/persistence/rdb/rdb-writer.ts';
import type { DataFiles, DataFilesHost } from '../../database/persistence/restart/data-files.ts';
import type { SnapshotJobs } from '../../database/persistence/snapshot-jobs.ts';
import type { FunctionRunner } from '../../database/scripting/function-runner.ts';
import type { Replication } from './replication.ts';

export interface ReplicationHost extends DataFilesHost {
  readonly platform: Platform;
  readonly config: Config;
  readonly engine: Engine;
  readonly log: { role: string; readonly write: Engine['log'] };
  readonly feed: ChangeFeed;
  readonly barrier: CommitBarrier;
  readonly batch: RequestBatch;
  readonly loading: Loading;
  readonly snapshots: SnapshotJobs;
  readonly replication: Replication;
  readonly clients: HostClients;
  readonly aof: HostAof;
  readonly saving: HostSaving;
  readonly directory: DataDirectory;
  readonly dataFiles: DataFiles;
  readonly previousData: HostPreviousData & DataFilesHost['previousData'];
  /** Undefined on a standalone server. */
  readonly cluster: HostCluster | undefined;
  readonly backups: { readonly isOn: boolean };
  readonly scripting: { readonly functions: FunctionRunner };
  readonly oomScore: { apply(): void };
  readonly startedMs: number;
  /** The port on which other servers reach this one. */
  readonly ownPort: number;
  /** Runs `work` as a separate event. */
  event(work: () => void): void;
  /** Returns 40 random hexadecimal digits. */
  randomId(): string;
  /** Must be called when a consumer joins or leaves the change feed. */
  feedChanged(): void;
  /** Returns the reply to INFO replication. */
  replicationInfo(): string;
  /** Returns the RDB writer's options for a diskless full sync. */
  payloadFormat(receiver: RdbReceiver): RdbWriterOptions;
}

export interface HostConnection {
  readonly session: Session;
  readonly remoteAddress: string;
  /** True while the socket has not accepted all earlier output. */
  readonly isDraining: boolean;
  /** Output that follows the connection's replies: a replica's RDB payload and stream. */
  outflow:
    | { send(link: Connection): boolean; overflowed(): void; readonly pendingBytes: number }
    | undefined;
  /** Schedules a flush for the end of the turn. */
  wake(): void;
  flush(end: TurnEnd): void;
  close(how: 'now' | 'afterReplies'): void;
}

interface HostClients {
  nextId(): number;
  connectionOf(session: Session): HostConnection | undefined;
}

interface HostAof {
  /** Set if CONFIG SET cannot turn the AOF off. */
  readonly whyRequired: string | undefined;
  readonly log: AppendOnlyLog;
  /** Stops the AOF, because the data set is about to be replaced. */
  suspend(): void;
  /** Starts the AOF again if it is enabled. */
  restart(): void;
}

interface HostSaving {
  readonly isRunning: boolean;
  /** Returns `started`, or the reason why the save did not start. */
  saveInBackground(done: Done<undefined>, receiver: RdbReceiver): string;
  cancel(): void;
}

/** Runs one snapshot job of a kept copy. `done` receives the next pass if another is needed. */
export type CopyPass = (done: Done<CopyPass | undefined>) => void;

/** The data that replaces a server's own. */
export interface Successor {
  readonly name: string;
  /** True if the two cannot be compared only because this server has crashed. */
  readonly followsCrash?: boolean;
}

interface HostPreviousData {
  /** The path of the copy that the last call of `keep` wrote, if it wrote one. */
  readonly latest: string | undefined;
  /** Begins to save the data that `successor` replaces, if needed. The result cancels that. */
  keep(successor: Successor, isDiskless: boolean, done: () => void): (() => void) | undefined;
}

interface HostCluster {
  readonly cluster: { readonly myself: ClusterNode };
  /** True if this node's primary has slots, and a replica that may be promoted. */
  readonly canFailOver: boolean;
  /** Adds an entry to the cluster journal. */
  note(
    event: 'writes-lost' | 'writes-unsaved' | 'writes-unconfirmed' | 'writes-confirmed',
    detail: string,
  ): void;
}

interface ClusterNode {
  readonly id: string;
  readonly isReplica: boolean;
  readonly primary: { readonly id: string } | undefined;
}

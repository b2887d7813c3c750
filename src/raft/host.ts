/** What Raft mode needs from the server. `Server` satisfies these interfaces structurally. */
import type { CommitBarrier } from '../engine/clients/commit-barrier.ts';
import type { RoutedConnection } from '../engine/clients/input-route.ts';
import type { Command } from '../engine/command.ts';
import type { Config } from '../engine/config/config.ts';
import type { Engine } from '../engine/engine.ts';
import type { RequestBatch } from '../engine/request-batch.ts';
import type { Session } from '../engine/session.ts';
import type { Loading } from '../persistence/loading.ts';
import type { RdbWriterOptions } from '../persistence/rdb/rdb-writer.ts';
import type { SnapshotJobs } from '../persistence/snapshot-jobs.ts';
import type { Connection } from '../platform/network.ts';
import type { Platform } from '../platform/platform.ts';
import type { Replication } from '../replication/replication.ts';
import type { RequestLimits } from '../resp/request-parser.ts';
import type { FunctionRunner } from '../scripting/function-runner.ts';
import type { ScriptRunner } from '../scripting/runner.ts';
import type { Scripts } from '../scripting/scripts.ts';
import type { SettingChange } from './storage/record.ts';

export interface RaftHost {
  readonly platform: Platform;
  readonly config: Config;
  readonly engine: Engine;
  readonly log: { role: string; readonly write: Engine['log'] };
  readonly runId: string;
  readonly ownPort: number;
  readonly barrier: CommitBarrier;
  readonly batch: RequestBatch;
  readonly requestLimits: RequestLimits;
  readonly loading: Loading;
  readonly snapshots: SnapshotJobs;
  readonly replication: Replication;
  readonly clients: HostClients;
  readonly saving: { cancel(): void };
  readonly previousData: {
    readonly isNeeded: boolean;
    keepInBackground(successor: string, done: (error: string | undefined) => void): void;
  };
  readonly backups: { interrupt(reason: string): void };
  readonly scripting: {
    readonly functions: FunctionRunner;
    readonly scripts: Scripts;
    readonly runner: ScriptRunner;
  };
  /** Runs `work` as a separate event. */
  event(work: () => void): void;
  /** Makes sure that the current turn ends, even if no client has output. */
  endTurnSoon(isTimed: boolean): void;
  /** Returns 40 random hexadecimal digits. */
  randomId(): string;
  snapshotFormat(): RdbWriterOptions;
}

interface HostClients {
  readonly queryBufferMax: number;
  /** Makes the IDs of new clients start at `id`. */
  numberFrom(id: number): void;
  nextId(): number;
  /** Opens a session for a client that another member has accepted, unless the ID is in use. */
  adopt(link: Connection, id: number): RoutedConnection | undefined;
}

export const shardSetting = 'shard';

/** What Raft mode tells a server with `cluster-enabled`, whose group is a shard or becomes one. */
export interface Sharding {
  /** All members must agree on this. */
  readonly kind: string;
  /** This member's addresses for clients, which its pings carry. */
  readonly announced: string;
  /** Changes when slots move, and the order of a query's results with them. */
  readonly layout: number;
  /** Returns the setting with which a new group is a shard, or why its data does not allow that. */
  found(group: string): SettingChange | string;
  /** Called when `Raft.leader` has changed, before any client is affected. */
  leaderChanged(): void;
  /** Called when a subscriber's session has been re-created on this leader. */
  sessionRestored(): void;
  /** See `RaftHooks.intercept`. */
  intercept(session: Session, command: Command): string | undefined;
  /** Returns true if a member's edited settings go to the cluster instead of this group alone. */
  takesEdits(edits: readonly SettingChange[], origin: string, runId: string): boolean;
  /** True once the cluster has taken this process's edits, even if they were changed again. */
  readonly hasTakenEdits: boolean;
  /** True until the cluster's key has been replaced after the group's. */
  readonly isRekeying: boolean;
  tick(): void;
}

/** The data that a server has before it founds a group: its RDB file, its AOF or a backup. */
export interface InitialData {
  /** True if the server's directory has data files of a standalone server. */
  readonly exists: boolean;
  /** Loads the data, or exits the process. */
  load(done: () => void): void;
}

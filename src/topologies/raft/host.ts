/** What Raft mode needs from the server, beyond what replication needs. */

import type { Connection } from '../../common/platform/network.ts';
import type { RequestLimits } from '../../common/resp/request-parser.ts';
import type { RoutedConnection } from '../../database/engine/clients/input-route.ts';
import type { Command } from '../../database/engine/command.ts';
import type { Session } from '../../database/engine/session.ts';
import type { RaftMark } from '../../database/persistence/image/format.ts';
import type { RdbReaderOptions } from '../../database/persistence/rdb/rdb-reader.ts';
import type { RdbWriterOptions } from '../../database/persistence/rdb/rdb-writer.ts';
import type { ScriptRunner } from '../../database/scripting/runner.ts';
import type { Scripts } from '../../database/scripting/scripts.ts';
import type { CopyPass, ReplicationHost, Successor } from '../replication/host.ts';
import type { SettingChange } from './storage/record.ts';

export interface RaftHost extends ReplicationHost {
  readonly runId: string;
  /** `holds` returns true if writes must wait for a snapshot, and then calls `resume` later. */
  readonly writePace: { holds(resume: () => void): boolean };
  readonly requestLimits: RequestLimits;
  readonly clients: ReplicationHost['clients'] & HostClients;
  readonly previousData: ReplicationHost['previousData'] & {
    readonly isNeeded: boolean;
    firstPass(successor: Successor): CopyPass;
  };
  readonly backups: ReplicationHost['backups'] & {
    readonly provenance: { readonly groupSource: string | undefined };
    interrupt(reason: string): void;
  };
  readonly scripting: ReplicationHost['scripting'] & {
    readonly scripts: Scripts;
    readonly runner: ScriptRunner;
  };
  readonly images: HostImages;
  /** Makes sure that the current turn ends, even if no client has output. */
  endTurnSoon(isTimed: boolean): void;
  snapshotFormat(): RdbWriterOptions;
}

/** See server/persistence/restart-images.ts. */
interface HostImages {
  loadForRaft(
    order: {
      readonly options: RdbReaderOptions;
      readonly accepts: (anchor: { readonly mark: RaftMark }) => boolean;
      readonly isAbandoned: () => boolean;
    },
    done: (mark?: RaftMark) => void,
  ): void;
  start(): void;
  tick(mark: () => RaftMark): void;
  release(): void;
}

interface HostClients {
  readonly queryBufferMax: number;
  /** Makes the IDs of new clients start at `id`. */
  numberFrom(id: number): void;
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
  /** `layout` changes when slots move, and the order of a query's results with them. */
  readonly routing: { readonly layout: number };
  /** Returns the setting with which a new group is a shard, or why its data does not allow that. */
  found(group: string): SettingChange | string;
  /** Called when `Raft.leader` has changed, before any client is affected. */
  leaderChanged(): void;
  readonly leader: ShardLeaderHooks | undefined;
  /** True once the cluster has taken this process's edits, even if they were changed again. */
  readonly hasTakenEdits: boolean;
  /** True until the cluster's key has been replaced after the group's. */
  readonly isRekeying: boolean;
  /** The number of connections from other shards without TLS. */
  readonly clearTextLinks: number;
  tick(): void;
}

interface ShardLeaderHooks {
  readonly changes: ClusterSettingsHooks;
  /** Clients wait while the shard is starting. */
  readonly identity: { readonly isStarting: boolean };
  /** Called when a subscriber's session has been re-created here. */
  redirectClients(): void;
}

interface ClusterSettingsHooks {
  /** See `RaftHooks.intercept`. */
  intercept(session: Session, command: Command): string | undefined;
  /** Returns true if a member's edited settings go to the cluster instead of this group alone. */
  takesEdits(edits: readonly SettingChange[], origin: string, runId: string): boolean;
  /** Reports the cluster's settings among these to the controller, and returns the others. */
  passOnRemovals(dropped: Readonly<Record<string, string>>): Readonly<Record<string, string>>;
}

/** The data that a server has before it founds a group: its RDB file, its AOF or a backup. */
export interface InitialData {
  /** True if the server's directory has data files of a standalone server. */
  readonly exists: boolean;
  /** Loads the data, or exits the process. */
  load(done: () => void): void;
}

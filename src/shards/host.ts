/** What a shard needs from its server and from its Raft group. */

import type { SlotSet } from '../cluster/slot-set.ts';
import type { ClientView } from '../cluster/topology.ts';
import type { AclFile } from '../engine/acl/users.ts';
import type { Session } from '../engine/session.ts';
import type { Threads } from '../platform/threads.ts';
import type { AclFileText } from '../raft/clients/acl-files.ts';
import type { Router } from '../raft/clients/router.ts';
import type { RaftHost } from '../raft/host.ts';
import type { Leader } from '../raft/leadership/leader.ts';
import type { LocalMember } from '../raft/local-member.ts';
import type { SharedSettings } from '../raft/settings/shared-settings.ts';
import type { Snapshots } from '../raft/snapshots/snapshots.ts';
import type { Transport } from '../raft/transport/transport.ts';
import type { PrimaryStream } from '../replication/replica/stream.ts';

export interface ShardHost
  extends Pick<
    RaftHost,
    'config' | 'engine' | 'event' | 'log' | 'platform' | 'randomId' | 'runId' | 'scripting'
  > {
  readonly replication: { readonly offset: number };
  readonly clients: { nextId(): number };
  viewOf(session: Session): ClientView;
  /** Returns the file that this client's ACL LOAD reads. */
  aclFileOf(session: Session): AclFileText;
  readUsers(file: AclFileText): AclFile | string;
  copySlots(slots: readonly number[], listener: CopyListener): SlotSource;
  receiveSlots(): SlotSink;
  /** Deletes the keys of slots in the background, for as long as they are foreign. */
  cleanSlots(cleaning: {
    readonly slots: readonly number[];
    isForeign(slot: number): boolean;
    isWanted(): boolean;
    done(): void;
  }): void;
  /** Ends the subscriptions and the statistics of slots that have left. */
  releaseSlots(slots: SlotSet): void;
}

interface CopyListener {
  snapshotStarted(): void;
  piece(bytes: Uint8Array): void;
  copied(): void;
  lost(reason: string): void;
}

/** A snapshot of slots, followed by their changes. */
export interface SlotSource {
  readonly changedBytes: number;
  start(threads: Threads): void;
  collectChanges(): void;
  takeChanges(): Uint8Array;
  release(pieces: number): void;
  close(): void;
}

/** Runs what a `SlotSource` has produced. */
export interface SlotSink {
  readonly stream: PrimaryStream;
  run(bytes: Uint8Array): string | undefined;
}

export interface ShardGroup extends LocalMember {
  readonly settings: SharedSettings;
  readonly applier: { readonly session: Session };
  readonly transport: Pick<
    Transport,
    | 'credentials'
    | 'dialer'
    | 'isResponsive'
    | 'of'
    | 'outbound'
    | 'ownAddress'
    | 'timeoutMs'
    | 'tls'
  >;
  readonly router: Pick<Router, 'isLeading' | 'placements' | 'routeOf'>;
  readonly snapshots: Pick<Snapshots, 'backlogBytes' | 'isWanted' | 'thresholdBytes'>;
  readonly leader: Pick<Leader, 'afterCommit' | 'hasEnded'> | undefined;
  readonly leaderRole: {
    readonly elections: { readonly count: number };
    readonly transfer: { readonly isRunning: boolean };
  };
  readonly import: { readonly isFollowed: boolean };
  readonly hasChanges: boolean;
}

/**
 * What every owner may use: the server, this member's storage, and the consensus core. An owner's
 * host interface adds the few things that it needs from other owners; see docs/internals/raft.md.
 */
import type { Consensus } from './core/consensus.ts';
import type { MemberId } from './core/membership.ts';
import type { Effect } from './core/protocol.ts';
import type { RaftHost } from './host.ts';
import type { LogReader } from './storage/log.ts';
import type { MemberState } from './storage/state-file.ts';
import type { Storage } from './storage/storage.ts';

export interface LocalMember {
  readonly host: RaftHost;
  readonly storage: Pick<Storage, 'createFirstSegment' | 'save' | 'snapshots' | 'unsaved'>;
  readonly state: MemberState;
  readonly log: LogReader;
  readonly consensus: Consensus;
  /** True while this member serves clients as the leader. */
  readonly isLeading: boolean;
  /** Returns the member's address, or its ID if that is unknown. */
  nameOf(id: MemberId): string;
  /** Runs `work` as a server event, and then whatever has become possible. */
  event(work: () => void): void;
  perform(effects: readonly Effect[]): void;
  /** Returns false, and does not make the change, if the state could not be saved. */
  saveState(change?: Partial<MemberState>): boolean;
  /** Makes this member step down soon, if it leads. */
  failLeader(reason: string): void;
}

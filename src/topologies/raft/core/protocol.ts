/**
 * The vocabulary of the consensus core: its view of the log, its messages and its effects. The
 * names are those of the Raft paper and of Ongaro's thesis.
 */
import type { Integrity, MemberId, Membership } from './membership.ts';

/**
 * `empty` entries confirm a leader. `data` entries carry one turn's changes. `unknown` entries are
 * from a later release.
 */
export type EntryKind = 'empty' | 'membership' | 'data' | 'unknown';

export interface Entry {
  readonly index: number;
  readonly term: number;
  readonly kind: EntryKind;
  /** The replication offset after this entry. */
  readonly offset: number;
  /** The entry as it is stored and sent, with its header and checksum. */
  readonly record: Uint8Array;
}

/** The log. Changes take effect in memory at once; `durableIndex` follows as they are fsynced. */
export interface Log {
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly lastOffset: number;
  readonly durableIndex: number;
  /** The latest membership in the log. It applies whether or not it is committed. */
  readonly membership: Membership;
  readonly membershipIndex: number;
  membershipAt(index: number): Membership;
  /** Returns undefined if the index is beyond the log, or too old to be known. */
  termAt(index: number): number | undefined;
  /** Returns the lowest known index that has the same term as `index`. */
  termStart(index: number): number;
  /** Returns true if the entries after `index` can be read. */
  continuesFrom(index: number): boolean;
  /** Returns about `bytesMax` bytes of entries, or none if the entry at `from` cannot be read. */
  entries(from: number, bytesMax: number): readonly Entry[];
  append(entry: Entry): void;
  /** Appends an entry without data. */
  appendControl(term: number, membership?: Membership): void;
  /** Removes the entries from `index` on. */
  truncate(index: number): void;
  /** Continues the log from a durable snapshot. Entries that conflict with it are discarded. */
  rebase(base: LogBase): void;
}

/** The operations that change a log's entries. Only the core uses them. */
export type LogChange = 'append' | 'appendControl' | 'truncate' | 'rebase';

/** The last entry that a snapshot includes, and the membership at that entry. */
export interface LogBase {
  readonly index: number;
  readonly term: number;
  readonly offset: number;
  readonly membership: Membership;
  /** The latest terms up to `index`, in order. Absent in a snapshot of version 1. */
  readonly terms?: readonly TermStart[] | undefined;
}

/** The first known entry of a term. */
export interface TermStart {
  readonly index: number;
  readonly term: number;
}

/** What a member must not forget. It is on disk before any message that depends on it is sent. */
export interface HardState {
  term: number;
  /** Empty if the member has not voted in `term`. */
  votedFor: MemberId;
  integrity: Integrity;
}

/** The fields of each message, in their order on the wire. */
export const coreSchemas = {
  requestVote: {
    /** In a pre-vote, the term that the sender would begin. */
    term: 'number',
    isPreVote: 'flag',
    /** The leader has asked the sender to take over, so members need not wait for a timeout. */
    isTransfer: 'flag',
    lastLogIndex: 'number',
    lastLogTerm: 'number',
  },
  requestVoteReply: {
    term: 'number',
    isPreVote: 'flag',
    isGranted: 'flag',
    integrity: 'integrity',
  },
  /** Without entries, this message is a heartbeat. */
  appendEntries: {
    term: 'number',
    prevLogIndex: 'number',
    prevLogTerm: 'number',
    leaderCommit: 'number',
    /** The latest ReadIndex round. Acknowledging it proves that the sender led when it began. */
    round: 'number',
    /** The receiver has caught up and may consider itself sound again. */
    isVerified: 'flag',
    entries: 'entries',
  },
  appendEntriesReply: {
    term: 'number',
    /** The `prevLogIndex` that did not match, or 0. */
    rejectedIndex: 'number',
    /** The log matches the leader's up to here. After a rejection, it may match up to here. */
    matchIndex: 'number',
    /** The matching part of the log is fsynced up to here. */
    durableIndex: 'number',
    round: 'number',
    integrity: 'integrity',
  },
  /** Tells a member that has the whole log to start an election at once. */
  timeoutNow: { term: 'number' },
} as const;

export interface CoreFields {
  readonly number: number;
  readonly flag: boolean;
  readonly integrity: Integrity;
  readonly entries: readonly Entry[];
}

/** The messages that schemas describe, by their types. */
export type Messages<Schemas, Fields> = {
  [Type in keyof Schemas]: { readonly type: Type } & {
    readonly [Name in keyof Schemas[Type]]: Fields[Schemas[Type][Name] & keyof Fields];
  };
};

type CoreMessages = Messages<typeof coreSchemas, CoreFields>;
export type CoreMessage = CoreMessages[keyof CoreMessages];
export type RequestVote = CoreMessages['requestVote'];
export type RequestVoteReply = CoreMessages['requestVoteReply'];
export type AppendEntries = CoreMessages['appendEntries'];
export type AppendEntriesReply = CoreMessages['appendEntriesReply'];

/** Effects are performed in order. If `save` fails, nothing may be sent until a retry succeeds. */
export type Effect =
  | { readonly do: 'save' }
  | { readonly do: 'send'; readonly to: MemberId; readonly message: CoreMessage }
  /** The member needs entries that the log no longer has. Repeated until it has caught up. */
  | { readonly do: 'sendSnapshot'; readonly to: MemberId }
  /** The entries from `index` on were replaced. */
  | { readonly do: 'truncated'; readonly index: number }
  /** A message was ignored, because it contradicts the protocol or this member's log. */
  | { readonly do: 'refused'; readonly from: MemberId; readonly why: string }
  /** The role, the term or the known leader has changed. */
  | RoleChange;

/** The labels under which INFO and the metrics count changes of leader. */
export const causes = [
  'startup',
  'handover',
  'disconnect',
  'timeout',
  'lost_majority',
  'other',
] as const;

/** Why a role changes: `cause` for programs, `reason` for operators. */
export interface Why {
  readonly cause: (typeof causes)[number];
  readonly reason: string;
}

export function because(reason: string, cause: Why['cause'] = 'other'): Why {
  return { cause, reason };
}

export interface RoleChange extends Why {
  readonly do: 'roleChanged';
  readonly role: 'follower' | 'candidate' | 'leader';
  readonly term: number;
  readonly leader: MemberId | undefined;
}

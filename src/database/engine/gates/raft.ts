/** The gates (checks that run before a command) for commands that Raft mode may refuse. */
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import type { Command } from '../command.ts';
import type { InfoField, InfoSection } from '../info/info.ts';
import type { Session } from '../session.ts';
import { type Gate, isExec } from './gate.ts';

/** What the server asks of Raft mode. */
export interface RaftHooks {
  /** Returns an error reply for one of the commands that `raftGate` applies to, if any. */
  refusal(session: Session, command: Command): string | undefined;
  /** Like `Gate.stop`, for a command that may change the settings of a whole cluster. */
  intercept(session: Session, command: Command): string | undefined;
  /** Replies to ROLE and returns true, unless ROLE has its usual reply. */
  replyRole(session: Session, reply: ReplyWriter): boolean;
  /**
   * On a shard's follower or in an importing group, returns the fields of INFO that present it as a
   * replica.
   */
  replicaFields(): readonly InfoField[] | undefined;
  /** True if the client is connected to such a member, wherever its commands run. */
  isOnReplica(session: Session): boolean;
  /** Returns the sections of INFO for a client of `raft-sentinel-port`. */
  sentinelSections(): readonly InfoSection[];
  /** Returns the number of other members that have fsynced the stream up to `offset`. */
  membersAt(offset: number): number;
  /** Returns true if this member has fsynced the stream up to `offset`. */
  hasSynced(offset: number): boolean;
  /** Calls `done` once the changes of all earlier turns are committed or rolled back. */
  whenCommitted(done: (isCommitted: boolean) => void): void;
}

export const raftGate: Gate = {
  concerns: (command) =>
    command.has('unlogged') || command.has('pages') || command.has('follows_source'),
  stop: ({ gates }, session, command) => gates.raft?.refusal(session, command),
};

/** Enabled on the members of a shard. */
export const sharedSettingGate: Gate = {
  concerns: (command) => command.has('settings') || isExec(command),
  stop: ({ gates }, session, command) => gates.raft?.intercept(session, command),
};

/** The replies on this port need not wait for a majority. */
export const sentinelPortGate: Gate = {
  concerns: (command) => !command.has('discovery'),
  stop: (_engine, _session, { name }) =>
    `ERR unknown command '${name}' on raft-sentinel-port. Use the member's client port`,
};

/**
 * The reasons for which a command can wait before it takes effect (docs/internals/waiting.md). No
 * event cuts a wait short, and CLIENT UNBLOCK ends none of them, as in Redis.
 */
import type { BlockedState } from '../blocking.ts';

/**
 * `pause`: Redis has this wait too. As there, the client counts as blocked, and its requests are
 * discarded if it leaves.
 *
 * `ownPause`: the client counts as blocked, but Redis would have run its requests, so they outlive
 * the connection.
 *
 * `work`: the server is doing work that the command depends on. The requests outlive the
 * connection, and a pause, a shutdown or a change of role waits for the writes among them.
 */
export type WaitKind = 'pause' | 'ownPause' | 'work';

export const waitKinds = {
  /** CLIENT PAUSE, a failover or a shutdown. */
  pause: 'pause',
  /** Another client debugs a script synchronously. */
  debugger: 'pause',
  /** The command's slot is being handed over to another node. */
  handover: 'pause',
  /** Like `pause`, but the request arrived first, and was then delayed for another reason. */
  overtaken: 'ownPause',
  /** The replicas have yet to judge this restarted primary, or its AOF does not exist yet. */
  restart: 'ownPause',
  /** A Raft snapshot is late. */
  raftSnapshot: 'ownPause',
  /** MIGRATE is transferring a key that the command writes. */
  migration: 'work',
  /** An index that the command needs is being built or emptied. */
  index: 'work',
  /** A snapshot has no memory for more copies. */
  snapshot: 'work',
  /** Eviction or lazy freeing has yet to make room. */
  eviction: 'work',
  /** The data that the client has deleted is being freed. */
  freeing: 'work',
  /** A long read has locked a key of the command, or there is no room for another long read. */
  lock: 'work',
  /** The client has used its share of this iteration of the event loop. */
  time: 'work',
  /** The command is a long read that has begun. Its reply is being built. */
  reply: 'work',
  /** An earlier write has claimed a key of the command (claims.ts). */
  claim: 'work',
  /** The command stops writes, and earlier ones have yet to run (earlier-writes.ts). */
  earlierWrites: 'work',
} as const satisfies Record<string, WaitKind>;

export type WaitReason = keyof typeof waitKinds;

/**
 * Returns true if the wait is Starling's own: Redis would have run the command. Its requests then
 * count toward the budget instead of `maxmemory`, and the client's further input is paced.
 */
export function isOwnWait(blocked: BlockedState | undefined): boolean {
  return blocked?.reason !== undefined && waitKinds[blocked.reason] !== 'pause';
}

export function waitsForWork(blocked: BlockedState | undefined): boolean {
  return blocked?.reason !== undefined && waitKinds[blocked.reason] === 'work';
}

export function isShownAsBlocked(blocked: BlockedState | undefined): boolean {
  return blocked !== undefined && !waitsForWork(blocked);
}

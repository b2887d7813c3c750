/**
 * The reasons for which a command can wait before it takes effect, and what each event does to such
 * a wait (docs/internals/waiting.md). CLIENT UNBLOCK ends none of them, as in Redis.
 */
import type { BlockedState } from '../blocking.ts';

/**
 * `runs`: the command stops waiting, and so do the requests behind it. Except at a reset or an
 * overflow, that is only if one of them writes. `waits`: nothing changes.
 * `drops`: the command and the requests behind it never run.
 */
type Outcome = 'runs' | 'waits' | 'drops';

export interface WaitRule {
  /** The client has closed its side of the connection, and may still read replies. */
  readonly close: Outcome;
  /** The connection is gone. */
  readonly reset: Outcome;
  /** CLIENT PAUSE is about to run. */
  readonly pause: Outcome;
  readonly shutdown: Outcome;
  /** The server is about to become a replica or a primary. */
  readonly roleChange: Outcome;
  /** The waiting requests have used up their budget of bytes. */
  readonly overflow: Outcome;
  /** How INFO counts the client. CLIENT LIST gives a `blocked` client the flag `b`. */
  readonly shown: 'blocked' | 'waiting';
}

type Row = [Outcome, Outcome, Outcome, Outcome, Outcome, Outcome, WaitRule['shown']];

function rule(...[close, reset, pause, shutdown, roleChange, overflow, shown]: Row): WaitRule {
  return { close, reset, pause, shutdown, roleChange, overflow, shown };
}

// biome-ignore format: a table
export const waitRules = {
  //                 close    reset    pause    shutdown role     overflow shown
  /** CLIENT PAUSE, a failover or a shutdown. */
  pause:        rule('drops', 'drops', 'waits', 'waits', 'waits', 'waits', 'blocked'),
  /** The same, but the request arrived first, and was then delayed for another reason. */
  overtaken:    rule('waits', 'waits', 'waits', 'waits', 'waits', 'waits', 'blocked'),
  /** Another client debugs a script synchronously. */
  debugger:     rule('drops', 'drops', 'waits', 'waits', 'waits', 'waits', 'blocked'),
  /** The command's slot is being handed over to another node. */
  handover:     rule('drops', 'drops', 'waits', 'waits', 'waits', 'waits', 'blocked'),
  /** The replicas have yet to judge this restarted primary, whose first write can decide that. */
  restart:      rule('waits', 'waits', 'waits', 'waits', 'waits', 'waits', 'blocked'),
  /** A Raft snapshot is late. */
  raftSnapshot: rule('waits', 'waits', 'waits', 'waits', 'waits', 'waits', 'blocked'),
  /** MIGRATE is transferring a key that the command writes. */
  migration:    rule('waits', 'waits', 'waits', 'waits', 'waits', 'waits', 'waiting'),
  /** An index that the command needs is being built or emptied. */
  index:        rule('waits', 'waits', 'waits', 'waits', 'waits', 'waits', 'waiting'),
  /** A snapshot has no memory for more copies. */
  snapshot:     rule('runs',  'runs',  'runs',  'runs',  'runs',  'waits', 'waiting'),
  /** Eviction or lazy freeing has yet to make room. */
  eviction:     rule('runs',  'runs',  'runs',  'runs',  'runs',  'waits', 'waiting'),
  /** The data that the client has deleted is being freed. */
  freeing:      rule('runs',  'runs',  'runs',  'runs',  'runs',  'runs',  'waiting'),
  /** A long read has locked a key of the command, or there is no room for another long read. */
  lock:         rule('runs',  'runs',  'runs',  'runs',  'runs',  'runs',  'waiting'),
  /** The client has used its share of this iteration of the event loop. */
  time:         rule('runs',  'runs',  'runs',  'runs',  'runs',  'runs',  'waiting'),
  /** The command is a long read that has begun. Its reply is being built. */
  reply:        rule('runs',  'runs',  'runs',  'runs',  'runs',  'waits', 'waiting'),
} as const satisfies Record<string, WaitRule>;

export type WaitReason = keyof typeof waitRules;

/**
 * Returns true if the wait is Starling's own: Redis would have run the command. Its requests then
 * count toward the budget instead of `maxmemory`, and the client's further input is paced.
 */
export function isOwnWait(blocked: BlockedState | undefined): boolean {
  return blocked?.reason !== undefined && waitRules[blocked.reason].close !== 'drops';
}

export function isShownAsBlocked(blocked: BlockedState | undefined): boolean {
  if (blocked === undefined) return false;
  return blocked.reason === undefined || waitRules[blocked.reason].shown === 'blocked';
}

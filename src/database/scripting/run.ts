/** The state of the running script, as seen by the commands that it calls and by SCRIPT KILL. */
import type { Command } from '../engine/command.ts';
import type { QueuedCommand } from '../engine/command-queue.ts';
import type { Context } from '../engine/context.ts';
import type { Session } from '../engine/session.ts';
import { compatible, scriptFlags } from './shebang.ts';

/** Propagation targets: REPL_AOF and REPL_REPLICA of `redis.set_repl`. */
export const propagationTargets = { none: 0, log: 1, replicas: 2, all: 3 } as const;

export interface ScriptRun {
  /** The SHA-1 of a script, or the name of a function. */
  readonly name: string;
  readonly isFunction: boolean;
  /** The client that started the script, and the command that it used, such as EVAL. */
  readonly caller: Session;
  readonly command: Command;
  /** For a slow function, the request that FUNCTION STATS shows. */
  request: QueuedCommand | undefined;
  readonly isReadOnly: boolean;
  /**
   * True if `maxmemory` was exceeded when the script started. Commands that need memory are then
   * refused, unless the script has already written.
   */
  readonly isOutOfMemory: boolean;
  readonly startedUs: number;
  /** The current time as the script sees it. It stays frozen while the script runs. */
  readonly startedMs: number;
  /**
   * The cluster slot of the script's keys. It is -1 until the first key is seen, and undefined if
   * the script is allowed to use keys in any slot.
   */
  slot: number | undefined;
  /** Where the script's writes are propagated, as a bit mask of `propagationTargets`. */
  followers: number;
  /** True once the script has written data. Such a script cannot be killed. */
  hasWritten: boolean;
  isKilled: boolean;
}

export interface RunOptions {
  readonly name: string;
  readonly isFunction: boolean;
  /** The flags from the shebang or from `redis.register_function`. */
  readonly flags: number;
  /** True for the `_RO` commands. */
  readonly isReadOnlyCommand: boolean;
  readonly startedUs: number;
}

export function newRun(ctx: Context, options: RunOptions): ScriptRun {
  const { command, engine, nowMs, session } = ctx;
  const { flags, isFunction, isReadOnlyCommand, name, startedUs } = options;
  const declared = (flags & compatible) === 0 ? flags : 0;
  const declaresNoWrites = (declared & scriptFlags['no-writes']) !== 0;
  const allowsCrossSlot = (flags & (compatible | scriptFlags['allow-cross-slot-keys'])) !== 0;
  const allowsOom = session.isPrimary || (declared & scriptFlags['allow-oom']) !== 0;
  return {
    name,
    isFunction,
    caller: session,
    command,
    request: undefined,
    isReadOnly: isReadOnlyCommand || declaresNoWrites,
    isOutOfMemory: !allowsOom && engine.memoryLimit.isFull(),
    startedUs,
    startedMs: nowMs,
    slot: allowsCrossSlot || session.isPrimary ? undefined : slotOf(ctx),
    followers: propagationTargets.all,
    hasWritten: false,
    isKilled: false,
  };
}

/**
 * Returns the cluster slot of the script's keys. Inside a transaction, returns the transaction's
 * slot, which all of its commands share.
 */
function slotOf({ command, engine: { cluster }, session }: Context): number | undefined {
  if (cluster === undefined) return undefined;
  return session.transaction?.slot ?? cluster.slotOf(command);
}

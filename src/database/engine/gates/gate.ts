/**
 * A gate is a check that runs before a command and can reject, delay or queue it. gates.ts lists
 * the gates in order.
 *
 * (1) A gate is evaluated only if it is enabled and applies to the command. One bit mask holds the
 *     enabled gates and another holds the gates that apply to the command, so execute.ts intersects
 *     them in one operation.
 * (2) A gate leaves the request unchanged unless it takes over the request by blocking or
 *     queueing it. Some gates have other side effects, such as evicting keys or clearing ASKING.
 */
import type { Command } from '../command.ts';
import type { Engine } from '../engine.ts';
import type { Session } from '../session.ts';

/** Returned by a gate that has taken over the request, by blocking or queueing it. */
export const kept = '';

export interface Gate {
  /** Returns true if the gate can ever stop the command. Called once per command definition. */
  concerns(command: Command): boolean;
  /** Returns an error reply, `kept`, or undefined to let the command pass. */
  stop(engine: Engine, session: Session, command: Command): string | undefined;
}

/** A gate that applies to queued commands must also apply to EXEC, which runs them. */
export function isExec(command: Command): boolean {
  return command.name === 'exec';
}

/** Returns the command's flags. For EXEC, includes the flags of all queued commands. */
export function flagsOf(session: Session, command: Command): number {
  const { transaction } = session;
  const isWhole = transaction === undefined || !isExec(command);
  return isWhole ? command.flags : command.flags | transaction.flags;
}

/** Like `flagsOf`, but for a scripting command the flags depend on the script that it runs. */
export function flagsWithin(engine: Engine, session: Session, command: Command): number {
  const script = command.group === 'scripting' ? engine.scriptGuard : undefined;
  return script?.flagsOf(command, engine.context.args) ?? flagsOf(session, command);
}

/**
 * Returns true if the command lacks the flag. For EXEC, also returns true if any queued command
 * lacks it.
 */
export function lacksFlag(session: Session, command: Command, flag: number): boolean {
  if ((command.flags & flag) === 0) return true;
  return isExec(command) && ((session.transaction?.lacking ?? 0) & flag) !== 0;
}

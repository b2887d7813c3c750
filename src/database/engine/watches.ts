/** Hooks for components that need to know that a write happened, but not what was written. */
import { type Command, commandFlags } from './command.ts';
import type { Engine } from './engine.ts';
import { flagsWithin, isExec } from './gates/gate.ts';
import type { Session } from './session.ts';

/** A listener that is notified of each client write and of the position of its reply. */
export interface WriteWatch {
  /**
   * Called after a write command, transaction or script, even if it changed nothing. `mark` is the
   * offset of its reply in the session's output, or -1 if the reply is suppressed.
   */
  wrote(session: Session, mark: number, hasChanged: boolean): void;
}

const scriptNames = new Set(['eval', 'evalsha', 'fcall']);

/** Returns true if the command, whose arguments are in the context, is able to change data. */
export function mayWrite(engine: Engine, session: Session, command: Command): boolean {
  const flags = flagsWithin(engine, session, command);
  if ((flags & commandFlags.write) !== 0) return true;
  // A script that declares no flags has only `may_replicate`, like PUBLISH and PFCOUNT.
  if ((flags & commandFlags.mayReplicate) === 0) return false;
  if (!isExec(command)) return scriptNames.has(command.name);
  return session.transaction?.queue.commands.some(({ name }) => scriptNames.has(name)) === true;
}

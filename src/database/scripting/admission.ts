/** Decides whether a script may start, based on its flags and the state of the server. */
import { type Command, commandFlags } from '../engine/command.ts';
import type { Engine } from '../engine/engine.ts';
import { fail, replyErrors } from '../engine/reply-error.ts';
import type { Session } from '../engine/session.ts';
import { compatible, scriptFlags } from './shebang.ts';

type AdmissionEngine = Pick<Engine, 'cluster' | 'memoryLimit' | 'role' | 'writeRefusal'>;

const { denyOom, mayReplicate, readonly, stale, write } = commandFlags;

/** Returns true for EVAL_RO, EVALSHA_RO and FCALL_RO. */
export function isReadOnlyVariant({ flags }: Command): boolean {
  return (flags & readonly) !== 0;
}

/**
 * Throws the same error as Redis if the script is not allowed to run. The script's flags are
 * checked like the flags of a command.
 */
export function admit(
  engine: AdmissionEngine,
  session: Session,
  flags: number,
  isReadOnlyCommand: boolean,
): void {
  const refusal = refusalOf(engine, session, flags);
  if (refusal !== undefined) fail(refusal);
  if ((flags & compatible) !== 0) return;
  if ((flags & scriptFlags['no-cluster']) !== 0 && engine.cluster !== undefined) {
    fail("ERR Can not run script on cluster, 'no-cluster' flag is set.");
  }
  if ((flags & scriptFlags['no-writes']) === 0 && isReadOnlyCommand) {
    fail('ERR Can not execute a script with write flag using *_ro command.');
  }
}

/** Returns the error that a command with the script's flags would get, or undefined. */
export function refusalOf(
  engine: AdmissionEngine,
  session: Session,
  flags: number,
): string | undefined {
  const { role, writeRefusal } = engine;
  const readRefusal = session.isPrimary ? undefined : role?.readRefusal;
  if ((flags & compatible) !== 0) return readRefusal;
  if ((flags & scriptFlags['no-writes']) === 0 && !session.isPrimary) {
    const allowsOom = (flags & scriptFlags['allow-oom']) !== 0;
    if (!allowsOom && engine.memoryLimit.isFull()) return replyErrors.oom;
    const refusal = writeRefusal ?? role?.writeRefusal;
    if (refusal !== undefined) return refusal;
  }
  return (flags & scriptFlags['allow-stale']) === 0 ? readRefusal : undefined;
}

/** Returns the effective flags of a command that runs a script with these flags. */
export function commandFlagsOf(command: Command, flags: number): number {
  if ((flags & compatible) !== 0) return command.flags;
  let made = command.flags & ~(denyOom | mayReplicate | stale | write);
  if ((flags & scriptFlags['no-writes']) === 0) made |= write;
  if ((flags & (scriptFlags['no-writes'] | scriptFlags['allow-oom'])) === 0) made |= denyOom;
  if ((flags & scriptFlags['allow-stale']) !== 0) made |= stale;
  return made;
}

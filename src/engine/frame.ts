/**
 * Frames for nested commands: those run by EXEC, a script or a replay. Each nested command takes
 * over the context in turn, and the frame restores it for the outer command.
 *
 * (1) Arguments, reply, session, database and command are restored even after an exception.
 * (2) Nested commands never block. One that would block replies as if it had timed out.
 * (3) Nested commands see the time at which the outer command started, and their changes are
 *     propagated as one unit. The outer command itself is not propagated.
 * (4) A nested SELECT persists in the session that runs it. EXEC uses the client's session.
 */
import { type Command, commandFlags } from './command.ts';
import type { Engine } from './engine.ts';
import { call, replyError } from './execute.ts';
import { replyErrors } from './reply-error.ts';
import type { Session } from './session.ts';

/** The saved arguments of a nested command. */
export interface InnerRequest {
  readonly bytes: Uint8Array;
  readonly bounds: Int32Array;
  readonly count: number;
}

/**
 * Runs `work`, which calls `callInside` for the session `inner`. `inner` may be the session of the
 * outer command or a different one.
 */
export function frame(engine: Engine, inner: Session, work: () => void): void {
  const { context } = engine;
  const { args, command, db, reply, session } = context;
  const { deniesBlocking } = inner;
  inner.deniesBlocking = true;
  try {
    args.during(args, work);
  } finally {
    inner.deniesBlocking = deniesBlocking;
    context.session = session;
    context.reply = reply;
    context.command = command;
    context.db = db;
    engine.propagateNothing();
  }
}

/** Runs one command inside a frame, bypassing the gates. */
export function callInside(
  engine: Engine,
  session: Session,
  command: Command,
  request: InnerRequest,
): void {
  engine.context.args.set(request.bytes, request.bounds, request.count);
  // Earlier commands of the frame may have used up the arena.
  const isFull =
    engine.keyspace.arena.isLowOnMemory && (command.flags & commandFlags.denyOom) !== 0;
  if (isFull) replyError(engine, session, replyErrors.arenaFull);
  else call(engine, session, command, false);
}

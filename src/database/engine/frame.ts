/**
 * Runs nested commands: those run by EXEC, by a script, or by a replay of writes that were lost in
 * a failover. Each nested command overwrites the shared command context. A *frame* saves the outer
 * command's context and restores it afterwards.
 *
 * (1) Arguments, reply, session, database and command are restored even after an exception.
 * (2) Nested commands never block. A command that would block replies as if it had timed out.
 * (3) Nested commands see the time at which the outer command started, and their changes are
 *     propagated as one atomic group. The outer command itself is not propagated.
 * (4) A nested SELECT stays in effect in the session that runs it. For EXEC, that is the client's
 *     own session.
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
    engine.propagation.suppress();
  }
}

/** Runs one command inside a frame, bypassing the gates (checks such as ACL and `maxmemory`). */
export function callInside(
  engine: Engine,
  session: Session,
  command: Command,
  request: InnerRequest,
): void {
  engine.context.args.set(request.bytes, request.bounds, request.count);
  // Earlier commands of the frame might have used up the arena (memory for keys and values).
  const isFull =
    engine.keyspace.arena.isLowOnMemory && (command.flags & commandFlags.denyOom) !== 0;
  if (isFull) replyError(engine, session, replyErrors.arenaFull);
  else call(engine, session, command, false);
}

/**
 * Starts and ends the wait of a blocked command: its deadline, its reply and its statistics.
 * `blocking.ts` keeps the waiting sessions and serves them when their keys are ready.
 */
import type { KeylessBlockOptions } from './blocking.ts';
import { keepArgs, type QueuedCommand } from './command-queue.ts';
import type { Engine } from './engine.ts';
import { replyError } from './execute.ts';
import type { Session } from './session.ts';

/** Asks the server to wake the engine at the deadlines of a session that has just blocked. */
export function setDeadlines(engine: Engine, session: Session): void {
  const { retryAtMs = 0, deadlineMs = 0 } = session.blocked ?? {};
  if (deadlineMs > 0) engine.deadlineSet.notify(deadlineMs);
  if (retryAtMs > 0) engine.deadlineSet.notify(retryAtMs);
}

export function blockWithoutKeys(
  engine: Engine,
  session: Session,
  { ended, ignoresClientUnblock, keptCount, timeoutMs }: KeylessBlockOptions,
): void {
  const { args, command } = engine.context;
  const deadlineMs = timeoutMs === 0 ? 0 : engine.keyspace.nowMs + timeoutMs;
  engine.blocking.blockWithoutKeys(session, {
    command: keepArgs(command, {
      bytes: args.bytes,
      bounds: args.bounds,
      count: keptCount ?? args.count,
    }),
    deadlineMs,
    ended,
    ignoresClientUnblock,
  });
  if (deadlineMs > 0) engine.deadlineSet.notify(deadlineMs);
}

export function unblock(engine: Engine, session: Session, error: string | undefined): boolean {
  const ended = session.blocked?.ended;
  const queued = engine.blocking.release(session);
  if (queued === undefined) return false;
  if (error !== undefined) replyError(engine, session, error);
  else if (ended === undefined) engine.replyOf(session).nullArray();
  else ended();
  if (error !== undefined) engine.stats.commands.failed[queued.command.id]++;
  finishBlocked(engine, session, queued);
  return true;
}

/** Finishes a blocked command that ends without being executed again, as on a timeout. */
export function finishBlocked(engine: Engine, session: Session, queued: QueuedCommand): void {
  const { context, stats } = engine;
  const { command } = queued;
  stats.commands.calls[command.id]++;
  stats.commands.usec[command.id] += session.blockedUs;
  stats.commandsRun++;
  context.args.during(queued, () => engine.observe(session, command, session.blockedUs));
  session.blockedUs = 0;
  if (session.replyMode !== 'on') engine.muteNext(session);
  session.carrier.wake();
}

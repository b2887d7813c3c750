/**
 * Which commands may wait for the server's own time. Redis would simply be busy, so such a wait
 * must not change what a command does.
 */
import { type Command, commandFlags } from '../command.ts';
import type { Engine } from '../engine.ts';
import type { Session } from '../session.ts';

type DeferrableEngine = Pick<Engine, 'blocking' | 'context' | 'scheduler' | 'waits'>;

/** Other servers, the AOF and the server's own requests cannot wait. */
export function isClient({ isClosing, isReplica, repeats, user }: Session): boolean {
  return user !== undefined && !repeats && !isReplica && !isClosing;
}

/** Returns true if the request in the context may wait for other requests. */
export function mayWait(
  { blocking, waits }: DeferrableEngine,
  session: Session,
  command: Command,
): boolean {
  if (session.transaction !== undefined && command.name !== 'exec') return false;
  // A command that was blocked must get the data that woke it, and keep its deadline.
  if (blocking.isServingKey || session.deniesBlocking) return false;
  return isClient(session) && !waits.isAboutToLead;
}

/** Returns true if the request in the context may become a job of the run queue. */
export function mayDefer(engine: DeferrableEngine, session: Session, command: Command): boolean {
  return engine.scheduler.slicesCommands && mayWait(engine, session, command);
}

/**
 * Returns true if the moment at which the request in the context starts decides what it gets: its
 * place among blocked clients, the meaning of `$`, or the first message of a subscription.
 */
export function dependsOnArrival(
  { context: { args } }: DeferrableEngine,
  { flags }: Command,
): boolean {
  if ((flags & commandFlags.blocking) === 0) return (flags & commandFlags.pubsub) !== 0;
  if ((flags & commandFlags.readonly) === 0) return true;
  for (let i = 1; i < args.count; i++) if (args.is(i, '$')) return true;
  return false;
}

/** Returns true for a command on data that may take long. */
export function mayTakeLong({ flags, isSmall, name }: Command): boolean {
  const { mayReplicate, pubsub, readonly, write } = commandFlags;
  if (isSmall || (flags & pubsub) !== 0) return false;
  return (flags & (mayReplicate | readonly | write)) !== 0 || name === 'exec';
}

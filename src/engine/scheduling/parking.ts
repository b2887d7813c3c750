/**
 * A *parked* client waits for the server itself: for its turn, for a long read or for memory to be
 * freed. Redis would simply be busy, so a parked client is not counted as blocked and cannot be
 * unblocked. Its command has had no effect yet.
 */
import { type Command, commandFlags } from '../command.ts';
import type { Engine } from '../engine.ts';
import type { Session } from '../session.ts';

/** Returns true for an ordinary client outside EXEC and scripts, if commands are sliced. */
export function isParkable({ scheduler }: Engine, session: Session): boolean {
  return isClient(session) && !session.deniesBlocking && scheduler.slicesCommands;
}

/** Other servers and the AOF cannot wait. */
export function isClient({ isClosing, isPaced, isPrimary, isReplica, user }: Session): boolean {
  return isPaced && user !== undefined && !isPrimary && !isReplica && !isClosing;
}

/** Returns true if a gate may park the client before this command. */
export function mayPostpone(engine: Engine, session: Session, command: Command): boolean {
  if (session.transaction !== undefined && command.name !== 'exec') return false;
  // A command that was blocked would lose its deadline and its place in the queue.
  if (engine.blocking.isServingKey) return false;
  return isParkable(engine, session);
}

/** Returns true for a command on data that may take long. */
export function takesTurns({ flags, isSmall, name }: Command): boolean {
  const { mayReplicate, pubsub, readonly, write } = commandFlags;
  // Clients that block on a key are served in their order of arrival.
  const isOrdered = (flags & commandFlags.blocking) !== 0 && (flags & write) !== 0;
  if (isSmall || isOrdered || (flags & pubsub) !== 0) return false;
  return (flags & (mayReplicate | readonly | write)) !== 0 || name === 'exec';
}

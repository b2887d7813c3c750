/** Gates (checks that run before a command) that make a command wait for the server's own time. */

import { type Command, commandFlags } from '../command.ts';
import { dependsOnArrival, isClient, mayDefer, mayTakeLong } from '../scheduling/deferrable.ts';
import { mayWriteKeys } from '../scheduling/written-keys.ts';
import type { Session } from '../session.ts';
import type { ServerEvent } from '../waiting/waits.ts';
import { type Gate, isExec, kept } from './gate.ts';

export const timeGate: Gate = {
  concerns: (command) => mayTakeLong(command),
  stop(engine, session, command) {
    const { clientTime, waits } = engine;
    if (!mayDefer(engine, session, command, 'time') || dependsOnArrival(engine, command))
      return undefined;
    if (!clientTime.mustWait(session, command)) return undefined;
    waits.begin(session, command, 'time', { work: {} });
    return kept;
  },
};

/** Enabled for a client while the data that it has deleted is being freed. */
export const freeingGate: Gate = {
  concerns: () => true,
  stop(engine, session, command) {
    const { freeing, waits } = engine;
    if (!mayDefer(engine, session, command, 'freeing') || dependsOnArrival(engine, command))
      return undefined;
    waits.begin(session, command, 'freeing', { work: { blocker: () => freeing.jobOf(session) } });
    return kept;
  },
};

/** Enabled while long reads are in progress, or commands wait for their locks. */
export const lockGate: Gate = {
  concerns: (command) => mayWriteKeys(command),
  stop(engine, session, command) {
    if (!mayDefer(engine, session, command, 'lock')) return undefined;
    return engine.reads.delaysWriter(session, command) ? kept : undefined;
  },
};

const events = new Map<string, ServerEvent>([
  ['client|pause', 'pause'],
  ['shutdown', 'shutdown'],
  ['replicaof', 'roleChange'],
  ['slaveof', 'roleChange'],
  ['failover', 'roleChange'],
  ['raft|transfer', 'roleChange'],
]);

/**
 * Always enabled. A command that stops writes comes after those that the server has received. They
 * cannot run in the middle of this client's input, so the command waits for the next slice.
 */
export const earlierWritesGate: Gate = {
  concerns: (command) => events.has(command.name) || isExec(command),
  stop({ waits }, session, command) {
    const event = eventOf(session, command);
    if (event === undefined || !isClient(session) || session.deniesBlocking) return undefined;
    if (waits.resuming?.finish !== undefined) return undefined;
    if (waits.writersBefore(event, session).length === 0) return undefined;
    const finish = (resume: () => void): void => {
      waits.runWritesBefore(event, session);
      resume();
    };
    waits.begin(session, command, 'time', { work: {}, finish });
    return kept;
  },
};

function eventOf({ transaction }: Session, command: Command): ServerEvent | undefined {
  if (transaction === undefined) return events.get(command.name);
  if (!isExec(command) || (transaction.flags & commandFlags.admin) === 0) return undefined;
  return transaction.queue.commands.map(({ name }) => events.get(name)).find((event) => event);
}

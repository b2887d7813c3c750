/** Gates (checks that run before a command) that enforce `maxmemory` and the memory limit. */
import { commandFlags } from '../command.ts';
import { replyErrors } from '../reply-error.ts';
import { flagsOf, flagsWithin, type Gate, isExec, kept } from './gate.ts';

const { blocking, denyOom, mayReplicate, write } = commandFlags;
/** These commands end a transaction, so they are never queued. */
const endsTransaction = new Set(['exec', 'discard', 'quit', 'reset']);

/** Evicts keys before a `denyoom` command, and rejects the command if memory is still full. */
export const memoryGate: Gate = {
  concerns: (command) => (command.flags & denyOom) !== 0 || isExec(command),
  stop(engine, session, command) {
    if (session.isPrimary || engine.memoryLimit.keep() !== 'full') return undefined;
    return (flagsOf(session, command) & denyOom) === 0 ? undefined : replyErrors.oom;
  },
};

/**
 * Inside MULTI, `maxmemory` also applies to commands without `denyoom`, because queueing them uses
 * memory.
 */
export const memoryQueueGate: Gate = {
  concerns: ({ flags, name }) => (flags & denyOom) === 0 && !endsTransaction.has(name),
  stop(engine, session) {
    if (session.transaction === undefined) return undefined;
    return engine.memoryLimit.keep() === 'full' ? replyErrors.oom : undefined;
  },
};

/**
 * Postpones writes while a snapshot has no memory for more copies (persistence/copy-budget.ts).
 * Blocking commands are exempt. They would lose their deadline and their place in the queue, and
 * could take an element for a client that has left meanwhile.
 */
export const snapshotGate: Gate = {
  concerns: (command) =>
    (command.flags & blocking) === 0 &&
    (command.isWrite || command.group === 'scripting' || isExec(command)),
  stop(engine, session, command) {
    const isQueued = session.transaction !== undefined && !isExec(command);
    if (session.isPrimary || !session.isPaced || isQueued) return undefined;
    const flags = flagsWithin(engine, session, command);
    if ((flags & (write | mayReplicate)) === 0) return undefined;
    engine.blocking.awaitWork(session, command, engine.context.args);
    return kept;
  },
};

/** Gates (checks that run before a command) that enforce `maxmemory`. */
import { commandFlags } from '../command.ts';
import { replyErrors } from '../reply-error.ts';
import { flagsOf, type Gate, isExec } from './gate.ts';

const { denyOom } = commandFlags;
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

/** Gates (checks that run before a command) that enforce `maxmemory` and the memory limit. */

import { commandFlags } from '../command.ts';
import type { Engine } from '../engine.ts';
import { replyErrors } from '../reply-error.ts';
import { mayDefer } from '../scheduling/deferrable.ts';
import { findsNoData } from '../scheduling/written-keys.ts';
import type { Session } from '../session.ts';
import { flagsOf, flagsWithin, type Gate, isExec, kept } from './gate.ts';

type GatesMemoryEngine = Pick<Engine, 'context' | 'gates'>;

const { blocking, denyOom, mayReplicate, write } = commandFlags;
/** These commands end a transaction, so they are never queued. */
const endsTransaction = new Set(['exec', 'discard', 'quit', 'reset']);

/** Evicts keys before a `denyoom` command, and rejects the command if memory is still full. */
export const memoryGate: Gate = {
  concerns: (command) => (command.flags & denyOom) !== 0 || isExec(command),
  stop(engine, session, command) {
    const state = session.isPrimary ? 'fits' : engine.memoryLimit.keep();
    if (state === 'fits' || (flagsOf(session, command) & denyOom) === 0) return undefined;
    if (state === 'runs') {
      if (!mayDefer(engine, session, command)) return undefined;
      const bytes = requestBytes(engine, session);
      return engine.memoryLimit.largeWrites.delays(session, command, bytes) ? kept : undefined;
    }
    if (engine.keyspace.reclaimer.isIdle) return replyErrors.oom;
    if (!mayDefer(engine, session, command)) {
      return engine.memoryLimit.isFull() ? replyErrors.oom : undefined;
    }
    if (findsNoData(engine, session, command)) return undefined;
    engine.waits.begin(session, command, 'eviction', { work: {} });
    return kept;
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
    return engine.memoryLimit.isFull() ? replyErrors.oom : undefined;
  },
};

/**
 * Delays writes while a snapshot has no memory for more copies (persistence/copy-budget.ts).
 * A blocking command waits only if it finds data on arrival. Otherwise it would lose its deadline
 * and its place in the queue. The writes that serve it later are slowed themselves.
 */
export const snapshotGate: Gate = {
  concerns: (command) => command.isWrite || command.group === 'scripting' || isExec(command),
  stop(engine, session, command) {
    const isQueued = session.transaction !== undefined && !isExec(command);
    if (session.repeats || isQueued) return undefined;
    const flags = flagsWithin(engine, session, command);
    if ((flags & (write | mayReplicate)) === 0) return undefined;
    if ((command.flags & blocking) !== 0) {
      if (engine.blocking.isServingKey || findsNoData(engine, session, command)) return undefined;
    } else if (isLight(engine, session)) return undefined;
    engine.waits.begin(session, command, 'snapshot');
    return kept;
  },
};

const lightRequestBytesMax = 16 * 1024;

function isLight(engine: GatesMemoryEngine, session: Session): boolean {
  if (requestBytes(engine, session) > lightRequestBytesMax) return false;
  return engine.gates.isLightWriter?.(session) === true;
}

/** For EXEC, this is the size of the transaction. */
function requestBytes({ context: { args } }: GatesMemoryEngine, { transaction }: Session): number {
  return transaction?.bytesUsed ?? args.end(args.count - 1) - args.start(0);
}

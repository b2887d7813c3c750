/**
 * Gates (checks that run before a command) that depend on the client's state: transactions,
 * subscriptions and pauses.
 */
import { systemMemory } from '../../../common/base/system-memory.ts';
import { commandFlags } from '../command.ts';
import type { Engine } from '../engine.ts';
import { replyErrors } from '../reply-error.ts';
import type { Session } from '../session.ts';
import { queuedHeapBytes } from '../transaction.ts';
import type { WaitReason } from '../waiting/reasons.ts';
import { flagsWithin, type Gate, kept } from './gate.ts';

const { mayReplicate, noMulti, readonly, write } = commandFlags;

/** Commands that run immediately inside MULTI. */
const unqueuedNames = new Set(['exec', 'discard', 'multi', 'watch', 'quit', 'reset']);

/** Commands allowed in RESP2 subscriber mode. */
const subscriberNames = new Set([
  'ping',
  'subscribe',
  'ssubscribe',
  'unsubscribe',
  'sunsubscribe',
  'psubscribe',
  'punsubscribe',
  'quit',
  'reset',
]);

export const noMultiGate: Gate = {
  concerns: ({ flags }) => (flags & noMulti) !== 0,
  stop: () => 'ERR Command not allowed inside a transaction',
};

export const subscriberGate: Gate = {
  concerns: ({ name }) => !subscriberNames.has(name),
  stop(_engine, session, command) {
    if (session.protocol !== 2) return undefined;
    return (
      `ERR Can't execute '${command.name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT ` +
      '/ RESET are allowed in this context'
    );
  },
};

/**
 * A replica's connection is exempt from client pauses, so it is not allowed to access the keyspace.
 * The same rule applies to MONITOR clients, as in Redis.
 */
export const replicaGate: Gate = {
  concerns: ({ flags }) => (flags & (write | readonly | mayReplicate)) !== 0,
  stop: () => "ERR Replica can't interact with the keyspace",
};

/** A command that may write a key that MIGRATE is transferring waits until the transfer ends. */
export const movingGate: Gate = {
  concerns: ({ flags, name }) => (flags & (write | mayReplicate)) !== 0 || name === 'exec',
  stop({ moving, waits }, session, command) {
    if (session.isPrimary || !moving.delays(session, command)) return undefined;
    waits.begin(session, command, 'migration');
    return kept;
  },
};

export const pauseGate: Gate = {
  concerns: () => true,
  stop(engine, session, command) {
    const { context, pause, waits } = engine;
    // PUBLISH on a replica is not propagated, so a write pause lets it run. If PUBLISH had to wait
    // during a failover, Sentinels would mark the server as down. The same holds after a restart.
    const mayPublish = engine.role?.primary !== undefined || ownReasonOf(engine) === 'restart';
    const propagating = command.group === 'pubsub' && mayPublish ? write : write | mayReplicate;
    const propagates = (flagsWithin(engine, session, command) & propagating) !== 0;
    if (session.isMonitor || !pause.delays(context.nowMs, propagates)) return undefined;
    waits.begin(session, command, reasonOf(engine, session));
    return kept;
  },
};

function reasonOf(
  engine: Pick<Engine, 'context' | 'pause' | 'waits'>,
  session: Session,
): WaitReason {
  const { pause, waits } = engine;
  const ownReason = ownReasonOf(engine);
  if (ownReason !== undefined) return ownReason;
  return waits.arrivals.ticketOf(session) <= pause.earlierTicket ? 'overtaken' : 'pause';
}

/** Returns undefined during a pause that Redis would have too. */
function ownReasonOf(engine: Pick<Engine, 'context' | 'pause'>): WaitReason | undefined {
  const { context, pause } = engine;
  if (pause.isLikeRedis(context.nowMs)) return undefined;
  return pause.isActiveFor('snapshot', context.nowMs) ? 'raftSnapshot' : 'restart';
}

/** The last gate, so that all other errors are reported before a command is queued. */
export const queueGate: Gate = {
  concerns: ({ name }) => !unqueuedNames.has(name),
  stop(engine, session, command) {
    const { transaction } = session;
    if (transaction === undefined) return undefined;
    const { args } = engine.context;
    const script = command.group === 'scripting' ? engine.scriptGuard : undefined;
    const refusal = transaction.refusal ?? script?.refusal(session, command, args);
    if (refusal !== undefined) return refusal;
    if (!transaction.isAborted && !session.isDirtyByWatch) {
      if (!systemMemory.obtains(args.end(args.count - 1) - args.start(0))) {
        return replyErrors.noMemory;
      }
      transaction.add(command, args, script?.flagsOf(command, args) ?? command.flags);
      engine.heapUse.keep(session, 0, queuedHeapBytes);
    }
    engine.replyOf(session).simple('QUEUED');
    return kept;
  },
};

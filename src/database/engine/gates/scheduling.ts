/** Gates (checks that run before a command) that make a command wait for the server's own time. */

import { isSentinel } from '../clients/sentinel-client.ts';
import { type Command, commandFlags } from '../command.ts';
import type { Engine } from '../engine.ts';
import { dependsOnArrival, mayDefer, mayTakeLong, mayWait } from '../scheduling/deferrable.ts';
import { findsNoData, mayWriteKeys } from '../scheduling/written-keys.ts';
import type { Session } from '../session.ts';
import { EarlierWrites, shutdownMsMax } from '../waiting/earlier-writes.ts';
import type { Wait } from '../waiting/wait.ts';
import { type Gate, isExec, kept } from './gate.ts';

export const timeGate: Gate = {
  concerns: (command) => mayTakeLong(command),
  stop(engine, session, command) {
    const { clientTime, waits } = engine;
    if (!mayDefer(engine, session, command) || dependsOnArrival(engine, command)) return undefined;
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
    if (!mayDefer(engine, session, command) || dependsOnArrival(engine, command)) return undefined;
    waits.begin(session, command, 'freeing', { work: { blocker: () => freeing.jobOf(session) } });
    return kept;
  },
};

/** Enabled while long reads are in progress, or commands wait for their locks. */
export const lockGate: Gate = {
  concerns: (command) => mayWriteKeys(command),
  stop(engine, session, command) {
    if (!mayDefer(engine, session, command) || findsNoData(engine, session, command))
      return undefined;
    return engine.reads.delaysWriter(session, command) ? kept : undefined;
  },
};

/** Enabled while waiting writes have claimed keys (waiting/claims.ts). */
export const claimGate: Gate = {
  concerns: (command) => mayWriteKeys(command),
  stop(engine, session, command) {
    if (!mayWait(engine, session, command) || findsNoData(engine, session, command))
      return undefined;
    return engine.waits.claims.delays(session, command) ? kept : undefined;
  },
};

const stoppingNames = new Set([
  'client|pause',
  'shutdown',
  'replicaof',
  'slaveof',
  'failover',
  'raft|transfer',
  'migrate',
]);

/**
 * A Sentinel promotes a replica even without a reply. The writes that other clients got confirmed
 * in the meantime would then be lost.
 */
const sentinelMsMax = 250;

/** Always enabled. A command that stops writes comes after those that the server has received. */
export const earlierWritesGate: Gate = {
  concerns: (command) => stoppingNames.has(command.name) || isExec(command),
  stop(engine, session, command) {
    const { waits } = engine;
    if (!stopsWrites(engine, session, command) || !mayWait(engine, session, command))
      return undefined;
    if (waits.resuming?.reason === 'earlierWrites') return undefined;
    const writes = new EarlierWrites(engine, {
      sender: session,
      msMax: msMaxOf(session, command),
      isTransfer: command.name === 'migrate',
    });
    if (!writes.remain()) return undefined;
    const left = waits.after(writes, () => waits.resume(wait));
    const wait: Wait = waits.begin(session, command, 'earlierWrites', { left });
    return kept;
  },
};

function msMaxOf(session: Session, { name }: Command): number {
  if (isSentinel(session)) return sentinelMsMax;
  return name === 'shutdown' ? shutdownMsMax : Number.POSITIVE_INFINITY;
}

function stopsWrites(
  engine: Pick<Engine, 'context' | 'moving'>,
  { transaction }: Session,
  command: Command,
): boolean {
  const { args } = engine.context;
  if (command.name === 'migrate') return engine.moving.delaysNextTransfer;
  if (command.name === 'shutdown') return args.count === 1 || !args.is(1, 'abort');
  if (!isExec(command)) return true;
  if (transaction === undefined || (transaction.flags & commandFlags.admin) === 0) return false;
  return transaction.queue.commands.some(({ name }) => stoppingNames.has(name));
}

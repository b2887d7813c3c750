/**
 * Gates (checks that run before a command) that depend on the state of the data set: out of space,
 * unwritable, read-only, stale or loading.
 */
import { type Command, commandFlags } from '../command.ts';
import { replyErrors } from '../reply-error.ts';
import { flagsOf, type Gate, isExec, kept, lacksFlag } from './gate.ts';

const { denyOom, loading, noAsyncLoading, readonly, stale, write } = commandFlags;

/**
 * A replica redirects a client to the primary if the client has sent `CLIENT CAPA redirect`. During
 * a failover, the old and the new primary are both replicas for a moment, and each would redirect
 * clients to the other. At that point, clients therefore wait instead of being redirected.
 */
export const redirectGate: Gate = {
  concerns: (command) => (command.flags & (readonly | write)) !== 0 || isExec(command),
  stop(engine, session, command) {
    const { context, pause, waits } = engine;
    const primary = engine.role?.primary;
    if (primary === undefined || session.isPrimary) return undefined;
    const wanted = session.readsReplicas ? write : readonly | write;
    if ((flagsOf(session, command) & wanted) === 0) return undefined;
    if (!pause.delays(context.nowMs, true)) return `REDIRECT ${primary}`;
    waits.begin(session, command, 'pause');
    return kept;
  },
};

/** Rejects `denyoom` commands when the arena (the memory for keys and values) is nearly full. */
export const arenaGate: Gate = {
  concerns: (command) => (command.flags & denyOom) !== 0 || isExec(command),
  stop(_engine, session, command) {
    const isRefused = (flagsOf(session, command) & denyOom) !== 0;
    return isRefused ? replyErrors.arenaFull : undefined;
  },
};

/** Rejects what would use up the last disk space of a Raft group. Its log has messages too. */
export const spaceGate: Gate = {
  concerns: (command) => (command.flags & denyOom) !== 0 || isExec(command) || isPublish(command),
  stop(engine, session, command) {
    const isRefused = (flagsOf(session, command) & denyOom) !== 0 || isPublish(command);
    return isRefused ? engine.gates.noSpace : undefined;
  },
};

function isPublish({ name }: Command): boolean {
  return name === 'publish' || name === 'spublish';
}

/** Rejects writes after a disk error. PING fails too, so that health checks notice. */
export const diskGate: Gate = {
  concerns: (command) => command.isWrite || isExec(command) || command.name === 'ping',
  stop(engine, session, command) {
    const isRefused = command.name === 'ping' || (flagsOf(session, command) & write) !== 0;
    return isRefused ? engine.writeRefusal : undefined;
  },
};

/** Rejects writes that the replication role forbids. */
export const roleGate: Gate = {
  concerns: (command) => command.isWrite || isExec(command),
  stop(engine, session, command) {
    const isRefused = (flagsOf(session, command) & write) !== 0;
    return isRefused ? engine.role?.writeRefusal : undefined;
  },
};

/** A replica that has lost its primary can be configured not to serve stale data. */
export const staleGate: Gate = {
  concerns: (command) => (command.flags & stale) === 0 || isExec(command),
  stop(engine, session, command) {
    if (engine.role?.exempt?.has(command.name) === true) return undefined;
    return lacksFlag(session, command, stale) ? engine.role?.readRefusal : undefined;
  },
};

export const loadingGate: Gate = {
  concerns: (command) => (command.flags & loading) === 0 || isExec(command),
  stop(_engine, session, command) {
    return lacksFlag(session, command, loading) ? replyErrors.loading : undefined;
  },
};

/** Rejects `no_async_loading` commands while a new data set loads and the old one is served. */
export const asyncLoadingGate: Gate = {
  concerns: (command) => (command.flags & noAsyncLoading) !== 0 || isExec(command),
  stop(_engine, session, command) {
    const isRefused = (flagsOf(session, command) & noAsyncLoading) !== 0;
    return isRefused ? replyErrors.loading : undefined;
  },
};

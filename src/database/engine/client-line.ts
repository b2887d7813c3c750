/**
 * Formats a session (a client connection) for CLIENT LIST, CLIENT INFO and the log. The fields and
 * their order match Redis. Unlike in Redis, the server has request and reply buffers that are
 * common to all sessions, and each session is charged for a share of them. The meaning of some
 * fields is therefore defined here:
 *
 *   qbuf        bytes of received requests that have not finished, including the running request.
 *               If a request is only partly received, its complete arguments are not counted here.
 *   qbuf-free   free space in the session's own query buffer. During a read, the free space in its
 *               share of the common receive buffer (`engine/clients/query-buffer.ts`).
 *   argv-mem    bytes of the complete arguments of a partly received request, or of the arguments
 *               of the running or blocked command
 *   multi-mem   bytes held by commands queued in a transaction
 *   rbs, rbp    the session's share of the common reply buffers, and its recent peak usage
 *               (`engine/clients/reply-share.ts`)
 *   obl         unsent reply bytes, if they fit in `rbs`
 *   oll, omem   unsent replies if they exceed `rbs`, as a number of buffers (oll) and in bytes
 *               (omem); output limits apply to omem
 *   tot-mem     the session's buffers and arguments, plus an estimate of its JavaScript heap usage
 *   events      r: the socket is being read; w: the client is not keeping up with its replies
 *   io-thread   the thread that serves the socket, 0 for the main thread
 *
 * Fields that were added after Redis 7.2 come last, so that parsers written for 7.2 keep working.
 */
import { redacted } from '../../common/base/redacted.ts';
import { replyLargeBufferBytes } from '../../common/resp/limits.ts';
import { untilNul } from './config/c-text.ts';
import type { Engine } from './engine.ts';
import type { Session } from './session.ts';
import type { SessionTracking } from './tracking.ts';
import { isShownAsBlocked } from './waiting/reasons.ts';
import { waitOf } from './waiting/wait.ts';

type ClientLineEngine = Pick<Engine, 'context' | 'keyspace' | 'running'>;

/** Estimated JavaScript heap size of a session with its connection and socket. */
export const sessionBytes = 4096;

const secondMs = 1000;

export function clientLine(engine: ClientLineEngine, session: Session, hidesNames = false): string {
  const { carrier, subscriptions, transaction } = session;
  const { nowMs } = engine.keyspace;
  const argumentBytes = argumentBytesOf(engine, session);
  const partBytes = carrier.queryArgumentBytes;
  const outputBytes = overflowBytes(session);
  return (
    `id=${session.id} addr=${carrier.remoteAddress} laddr=${carrier.localAddress} ` +
    `fd=${carrier.descriptor} name=${hidesNames ? redacted : untilNul(session.name)} ` +
    `age=${secondsBetween(session.createdMs, nowMs)} ` +
    `idle=${secondsBetween(session.lastInteractionMs, nowMs)} flags=${clientFlags(session)} ` +
    `db=${session.database} sub=${subscriptions?.channels.size ?? 0} ` +
    `psub=${subscriptions?.patterns.size ?? 0} ssub=${subscriptions?.shardChannels.size ?? 0} ` +
    `multi=${transaction?.queue.length ?? -1} qbuf=${carrier.queryBytes - partBytes} ` +
    `qbuf-free=${carrier.queryFreeBytes} argv-mem=${argumentBytes + partBytes} ` +
    `multi-mem=${transaction?.bytesUsed ?? 0} rbs=${carrier.replyShareBytes} ` +
    `rbp=${carrier.replyPeakBytes} obl=${carrier.outputBytes - outputBytes} ` +
    `oll=${Math.ceil(outputBytes / replyLargeBufferBytes)} omem=${outputBytes} ` +
    `tot-mem=${memoryOf(session) + argumentBytes} events=${eventsOf(session)} ` +
    `cmd=${session.lastCommand?.name ?? 'NULL'} ` +
    `user=${hidesNames ? redacted : (session.user?.name ?? '(superuser)')} ` +
    `redir=${session.tracking?.redirect ?? -1} ` +
    `resp=${session.protocol} lib-name=${untilNul(session.libName)} ` +
    `lib-ver=${untilNul(session.libVersion)}` +
    ` io-thread=${carrier.thread ?? 0} watch=${session.watchedKeys} ` +
    `tot-net-in=${session.bytesRead} ` +
    `tot-net-out=${session.bytesWritten} tot-cmds=${session.commandsRun} ` +
    `read-events=${session.reads} avg-pipeline-len-sum=${session.pipelinedRequests} ` +
    `avg-pipeline-len-cnt=${session.pipelines} omem-shared=0 omem-unshared=0`
  );
}

/**
 * Returns the number of unsent reply bytes if they exceed the session's share of the common reply
 * buffers. Otherwise returns 0. Output limits are checked against this number.
 */
export function overflowBytes({ carrier }: Session): number {
  const { outputBytes } = carrier;
  return outputBytes > carrier.replyShareBytes ? outputBytes : 0;
}

/** Returns the session's memory usage, excluding the arguments of a running command. */
export function memoryOf(session: Session): number {
  const { carrier, heapBytes, transaction } = session;
  return (
    sessionBytes +
    // As in Redis 8, free space in the common receive buffer does not count.
    Math.max(carrier.queryBytes, carrier.heldBytes - carrier.outputBytes) +
    carrier.replyShareBytes +
    overflowBytes(session) +
    (transaction?.bytesUsed ?? 0) +
    (waitOf(session)?.replyBytes?.() ?? 0) +
    heapBytes
  );
}

function argumentBytesOf(engine: ClientLineEngine, session: Session): number {
  if (session.blocked !== undefined) return session.blocked.command.bytes.length;
  if (engine.running !== session) return 0;
  const { args } = engine.context;
  let bytes = 0;
  for (let i = 0; i < args.count; i++) bytes += args.length(i);
  return bytes;
}

/** Returns the `flags` field of CLIENT LIST. */
export function clientFlags(session: Session): string {
  const { carrier } = session;
  let flags = '';
  if (session.isReplica) flags += 'S';
  if (session.isMonitor) flags += 'O';
  if (session.isPrimary) flags += 'M';
  if (session.subscriptions !== undefined) flags += 'P';
  if (session.transaction !== undefined) flags += 'x';
  if (isShownAsBlocked(session.blocked)) flags += 'b';
  if (session.tracking !== undefined) flags += trackingFlags(session.tracking);
  if (session.isDirtyByWatch) flags += 'd';
  if (session.isClosing) flags += carrier.isDestroyed ? 'A' : 'c';
  if (carrier.isUnixSocket) flags += 'U';
  if (session.readsReplicas) flags += 'r';
  if (session.noEvict) flags += 'e';
  if (session.noTouch) flags += 'T';
  if (session.isImportSource) flags += 'I';
  return flags === '' ? 'N' : flags;
}

function trackingFlags({ isBroken, mode }: SessionTracking): string {
  return `t${isBroken ? 'R' : ''}${mode === 'broadcast' ? 'B' : ''}`;
}

function eventsOf({ carrier, isClosed }: Session): string {
  if (isClosed || carrier.isDestroyed) return '';
  return carrier.isDraining ? 'rw' : 'r';
}

function secondsBetween(fromMs: number, toMs: number): number {
  return Math.floor(toMs / secondMs) - Math.floor(fromMs / secondMs);
}

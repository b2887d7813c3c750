/**
 * Executes consecutive pipelined requests that have the same cheap command, such as a series of
 * GETs. Such a sequence is called a *row* here; it is unrelated to the rows of the command table.
 * The bookkeeping that execute.ts does for each command is done once for the whole row.
 *
 * (1) This path is not used if a feature such as MONITOR must observe each command.
 * (2) The client gets the same replies as if the requests had run one by one.
 * (3) Each command is timed, and the reading at its end is the start of the next. A batch handler
 *     is timed as a whole, so the slow log has one entry for all the requests that it ran.
 */
import { systemMemory } from '../../common/base/system-memory.ts';
import type { Args } from './args.ts';
import { type Command, commandFlags } from './command.ts';
import type { Engine } from './engine.ts';
import { replyError } from './execute.ts';
import { takes } from './registry/arity.ts';
import { ReplyError } from './reply-error.ts';
import type { RequestBatch } from './request-batch.ts';
import type { Session } from './session.ts';

/**
 * The maximum size in bytes of a row that is passed to a batch handler, a function that runs a
 * whole row in one call.
 */
const similarBytesMax = 65_536;

/** A request with more arguments or argument bytes than this runs individually. */
const smallArguments = 16;
const smallArgumentBytes = 4096;

/** The maximum number of commands in a row without a batch handler. */
const sameMax = 16;
/** A row ends when unsent replies exceed this size, so that output limits can be checked. */
const sameReplyBytesMax = 8192;

/**
 * The commands of a row that take less than this are added to the statistics together. A whole row
 * of them stays far below any slow log threshold that allows rows.
 */
const quickUsMax = 4;

const unfit = commandFlags.blocking | commandFlags.pubsub;

/**
 * Runs the consecutive requests that have the same command, key and argument count, starting at
 * index `first`. They go through the command's batch handler, if the command has one and invariant
 * (1) above allows it. Returns how many were run; the rest are executed individually.
 */
export function executeSimilar(
  engine: Engine,
  session: Session,
  batch: RequestBatch,
  first: number,
): number {
  const { context, keyspace, stats, stopwatch } = engine;
  const alike = batch.countSimilarFrom(first);
  const command = batch.commands[first];
  const runSimilar = command?.runSimilar;
  if (alike === 1 || command === undefined || runSimilar === undefined) return 0;
  if (needsIndividualExecution(engine, session, command)) return 0;
  batch.open(engine, first);
  const isShort = batch.starts[first + alike - 1] - batch.starts[first] <= similarBytesMax;
  if (!isShort || !isSmall(context.args)) return 0;
  context.session = session;
  context.reply = session.reply;
  context.command = command;
  context.db = keyspace.databases[session.database];
  engine.running = session;
  const startUs = stopwatch.read();
  const count = runSimilar(context, batch, first, alike);
  engine.running = undefined;
  if (count === 0) return 0;
  session.lastCommand = command;
  session.commandsRun += count;
  stats.commandsRun += count;
  stats.commands.calls[command.id] += count;
  engine.observeRow(session, command, stopwatch.read() - startUs, count);
  engine.time.pass(stopwatch.lastUs);
  for (let i = 0; i < count && engine.feed !== undefined; i++) {
    batch.open(engine, first + i);
    engine.propagation.commandEnded(session.database, context.args, true);
  }
  if (engine.blocking.hasReady) engine.blocking.serve();
  return count;
}

/**
 * Runs the requests starting at `first` that have the same command, regardless of their keys.
 * Returns how many were run; the rest are executed individually.
 */
export function executeSame(
  engine: Engine,
  session: Session,
  batch: RequestBatch,
  first: number,
): number {
  const command = batch.commands[first];
  if (first + 1 >= batch.count || command === undefined) return 0;
  if (batch.commands[first + 1] !== command || !isBatchable(command)) return 0;
  if (needsIndividualExecution(engine, session, command)) return 0;
  const { blocking, context, stats, stopwatch } = engine;
  context.session = session;
  context.reply = session.reply;
  context.command = command;
  context.db = engine.keyspace.databases[session.database];
  engine.running = session;
  const end = Math.min(batch.count, first + sameMax);
  let i = first;
  let mark = 0;
  let startUs = stopwatch.read();
  let quickUs = 0;
  let quickCount = 0;
  do {
    mark = session.reply.length;
    batch.open(engine, i);
    if (!takes(command, context.args) || !isSmall(context.args)) break;
    if (engine.feed === undefined) runOne(engine, session, command);
    else runAndPropagate(engine, session, command);
    const endUs = stopwatch.read();
    if (endUs - startUs >= quickUsMax) engine.observeRow(session, command, endUs - startUs, 1);
    else {
      quickUs += endUs - startUs;
      quickCount++;
    }
    startUs = endUs;
    i++;
  } while (
    i < end &&
    batch.commands[i] === command &&
    !session.isClosing &&
    !blocking.hasReady &&
    session.reply.length <= sameReplyBytesMax
  );
  engine.running = undefined;
  const count = i - first;
  if (count === 0) return 0;
  if (quickCount > 0) engine.observeRow(session, command, quickUs, quickCount);
  // A long reply ends the row, so only the last reply can be large.
  const replyBytes = session.reply.length - mark;
  if (replyBytes >= engine.logs.replyBytes) engine.logs.replied(session, command, replyBytes);
  session.lastCommand = command;
  session.commandsRun += count;
  stats.commandsRun += count;
  stats.commands.calls[command.id] += count;
  engine.time.pass(startUs);
  // Without an AOF or a replica, nothing has cleared the propagation state yet.
  engine.propagation.settle();
  if (blocking.hasReady) blocking.serve();
  return count;
}

/**
 * Returns true if the command has keys and no subcommands, and is neither a blocking command nor a
 * Pub/Sub command.
 */
function isBatchable(command: Command): boolean {
  return (
    command.firstKey > 0 && command.subcommandNames === undefined && (command.flags & unfit) === 0
  );
}

function isSmall(args: Args): boolean {
  const { count } = args;
  return count <= smallArguments && args.end(count - 1) - args.start(0) <= smallArgumentBytes;
}

/** Each command is its own unit of the stream, as it is outside a row. */
function runAndPropagate(engine: Engine, session: Session, command: Command): void {
  const { context, stats } = engine;
  const { dirty: dirtyBefore, errorReplies } = stats;
  runOne(engine, session, command);
  if (stats.dirty === dirtyBefore && stats.errorReplies === errorReplies) {
    engine.unchanged?.(command);
  }
  engine.running = undefined;
  engine.propagation.commandEnded(session.database, context.args, stats.dirty > dirtyBefore);
  engine.running = session;
}

function runOne({ context, stats }: Engine, session: Session, command: Command): void {
  const { reply } = session;
  const errors = stats.errorReplies;
  const mark = reply.mark();
  try {
    command.run?.(context);
  } catch (error) {
    if (!(error instanceof ReplyError)) throw error;
    reply.rewind(mark);
    replyError(context.engine, session, error.text);
  }
  if (stats.errorReplies > errors) stats.commands.failed[command.id]++;
}

/**
 * Returns true if each command must be observed individually, or if a gate (a check such as ACL or
 * `maxmemory`) might stop the command.
 */
function needsIndividualExecution(engine: Engine, session: Session, command: Command): boolean {
  if (!command.isSmall || !engine.commandTiming.allowsRows || systemMemory.isLimited) return true;
  return (
    (command.gates & (engine.gates.bits | session.gates)) !== 0 ||
    session.replyMode !== 'on' ||
    session.hasSpecialLookup ||
    engine.monitors.count > 0 ||
    engine.tracking.isOn ||
    engine.notifyFlags !== 0 ||
    engine.writeWatch !== undefined
  );
}

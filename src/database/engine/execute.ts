/**
 * Command dispatch: looks up a request's command, calls its handler and records statistics. Before
 * the handler runs, the request must pass the gates: checks, such as ACL or `maxmemory`, that can
 * refuse or queue a command.
 *
 *   request ──▶ look up ──▶ enabled gates ──▶ run ──▶ count, publish, serve blocked clients
 */

import { asciiUpper } from '../../common/base/ascii.ts';
import { indexOfByte, latin1 } from '../../common/base/bytes.ts';
import { runHandler } from './allocation-guard.ts';
import type { Args } from './args.ts';
import type { Command } from './command.ts';
import type { QueuedCommand } from './command-queue.ts';
import type { Engine } from './engine.ts';
import { kept } from './gates/gate.ts';
import { stopAt } from './gates/gates.ts';
import { takes } from './registry/arity.ts';
import { ReplyError, wrongArity } from './reply-error.ts';
import type { Session } from './session.ts';
import { logUnexpectedError } from './unexpected-error.ts';
import { waitOf } from './waiting/wait.ts';
import { mayWrite } from './watches.ts';

/** How many bytes of an unknown command's name and arguments the error quotes. */
const quotedBytesMax = 128;

/** Limits of INFO errorstats. */
const errorCodesMax = 128;
const errorCodeBytesMax = 30;

/** Cluster clients act on these codes, so EXEC must not wrap them in EXECABORT. */
const redirectCodes = new Set(['MOVED', 'ASK', 'TRYAGAIN', 'CROSSSLOT', 'CLUSTERDOWN']);

/**
 * Runs one request of a session. The arguments are in `engine.context.args`. If the caller has
 * already looked up the first argument, `known` is the result. For a subcommand, `known` is the
 * parent command, such as CONFIG.
 */
export function execute(engine: Engine, session: Session, known: Command | undefined): void {
  const { args } = engine.context;
  const isWhole = known !== undefined && known.subcommandNames === undefined;
  const command = isWhole ? known : find(engine, session, args);
  session.lastCommand = command;
  if (command !== undefined) examine(engine, session, command);
  if (session.replyMode !== 'on') engine.muteNext(session);
  // Blocked clients are not served during a busy script.
  if (engine.blocking.hasReady && engine.gates.busy === undefined) engine.blocking.serve();
}

function examine(engine: Engine, session: Session, command: Command): void {
  if (!takes(command, engine.context.args)) {
    reject(engine, session, command, versionRefusal(engine, session) ?? wrongArity(command.name));
    return;
  }
  const gates = command.gates & (engine.gates.bits | session.gates);
  if (gates === 0 || passes(gates, engine, session, command)) call(engine, session, command, false);
}

/** Returns true if all of these gates allow the command to run. */
function passes(gates: number, engine: Engine, session: Session, command: Command): boolean {
  const answer = stopAt(gates, engine, session, command);
  if (answer !== undefined && answer !== kept) reject(engine, session, command, answer);
  return answer === undefined;
}

/**
 * Executes a blocked or waiting command. The gates are checked again because they may have changed.
 */
export function executeAgain(
  engine: Engine,
  session: Session,
  queued: QueuedCommand,
  hasStarted: boolean,
): void {
  const { context } = engine;
  const { args } = context;
  const { command } = queued;
  args.during(queued, () => {
    const gates = command.gates & (engine.gates.bits | session.gates);
    if (passes(gates, engine, session, command)) call(engine, session, command, hasStarted);
  });
  if (session.replyMode !== 'on') engine.muteNext(session);
  session.carrier.wake();
}

/**
 * Looks up the request's command. If it is unknown, replies with an error and returns undefined.
 */
function find(engine: Engine, session: Session, args: Args): Command | undefined {
  const { registry } = engine;
  const command = registry.find(args.bytes, args.start(0), args.end(0));
  if (command === undefined) {
    if (args.is(0, 'host:') || args.is(0, 'post')) {
      suspectAttack(engine, session);
      return undefined;
    }
    reject(engine, session, undefined, versionRefusal(engine, session) ?? unknownCommand(args));
    return undefined;
  }
  if (command.subcommandNames === undefined || args.count === 1) return command;
  const sub = registry.findSubcommand(command, args.bytes, args.start(1), args.end(1));
  if (sub === undefined) reject(engine, session, undefined, unknownSubcommand(args));
  return sub;
}

/** Returns the error for a typed client that has another version of a module's command. */
function versionRefusal(engine: Engine, session: Session): string | undefined {
  const { args } = engine.context;
  if (engine.needsAuthentication(session)) return undefined;
  return engine.registry.derivedNames?.verdictOf(args.bytes, args.start(0), args.end(0)).refusal;
}

/** Sets whether lookups leave LRU/LFU data untouched and whether they see expired keys. */
function setLookupMode({ keyspace }: Engine, isNoTouch: boolean, seesExpired: boolean): void {
  keyspace.setNoTouch(isNoTouch);
  keyspace.seeExpired(seesExpired);
}

/** Runs the handler of a command whose arguments are in the context, and counts it. */
export function call(engine: Engine, session: Session, command: Command, isAgain: boolean): void {
  const { context, keyspace, running, stats } = engine;
  const { database } = session;
  const reply = engine.replyOf(session);
  context.session = session;
  context.reply = reply;
  context.command = command;
  context.db = keyspace.databases[database];
  const dirtyBefore = stats.dirty;
  stats.errorsAttributed = stats.errorReplies;
  const mark = reply.mark();
  // Decided before the command runs, because EXEC discards the transaction.
  const isWatched = engine.writeWatch !== undefined && mayWrite(engine, session, command);
  const startUs = engine.stopwatch.read();
  if (running === undefined) engine.time.pass(startUs);
  if (keyspace.readers !== undefined && command.isWrite) engine.reads.beforeWrite(session, command);
  // In a nested call, such as from a script, the running session remains the client's.
  const client = running ?? session;
  engine.running = client;
  const { hasSpecialLookup } = client;
  if (hasSpecialLookup) {
    setLookupMode(engine, client.noTouch && command.name !== 'touch', client.isImportSource);
  }
  try {
    runHandler(command, context);
  } catch (error) {
    if (!(error instanceof ReplyError)) throw error;
    reply.rewind(mark);
    replyError(engine, session, error.text);
  }
  const wait = waitOf(session);
  if (wait !== undefined) wait.returned?.(mark);
  else if (client.tracking !== undefined) {
    engine.tracking.ran(client, command, context.args, running === undefined);
  }
  const durationUs = engine.stopwatch.read() - startUs;
  engine.running = running;
  if (running === undefined) {
    engine.time.pass(engine.stopwatch.lastUs);
    const { clientTime } = engine;
    if (durationUs >= clientTime.countedUs) clientTime.used(session, command, durationUs);
  }
  if (hasSpecialLookup) setLookupMode(engine, false, false);
  if (running === undefined) engine.commandEnds();
  if (engine.monitors.count > 0 && !isAgain && (wait === undefined || wait.reason === 'reply'))
    engine.showToMonitors(session, command);
  if (session.blocked !== undefined) {
    session.blockedUs += durationUs;
    engine.propagation.settle();
    return;
  }
  const replyBytes = reply.length - mark;
  if (replyBytes >= engine.logs.replyBytes) engine.logs.replied(session, command, replyBytes);
  const { commands } = stats;
  if (stats.errorReplies > stats.errorsAttributed) commands.failed[command.id]++;
  else if (engine.unchanged !== undefined && stats.dirty === dirtyBefore) engine.unchanged(command);
  stats.errorsAttributed = stats.errorReplies;
  if (session.isCounted) {
    count(engine, session, command, durationUs + session.blockedUs, replyBytes);
  } else if (durationUs >= engine.commandTiming.slowUs) {
    // A slow command has stalled this server, wherever it came from.
    engine.commandTiming.wasSlow(session, command, durationUs);
  }
  // Only an increase counts as a change, because SAVE lowers the dirty counter.
  const isDirty = stats.dirty > dirtyBefore;
  engine.propagation.commandEnded(database, context.args, isDirty);
  if (engine.writeWatch !== undefined && running === undefined && (isDirty || isWatched)) {
    engine.writeWatch.wrote(session, reply === session.reply ? mark : -1, isDirty);
  }
}

/** Adds a finished command to the statistics and the logs. */
function count(
  engine: Engine,
  session: Session,
  command: Command,
  us: number,
  replyBytes: number,
): void {
  const { running, stats } = engine;
  const { commands } = stats;
  commands.calls[command.id]++;
  stats.commandsRun++;
  commands.usec[command.id] += us;
  // A script's commands run in a separate session, and their cost is charged to the script.
  if (engine.commandTiming.isCollecting && (running === undefined || running === session)) {
    engine.commandTiming.collect(command, us, replyBytes);
  }
  engine.observe(session, command, us);
  session.blockedUs = 0;
}

/**
 * Runs a command from the AOF without gates or statistics. Only errors are counted; they mean that
 * the AOF's commands do not match its base file. Nothing is propagated, because any connected
 * replicas already have the data. This matters for DEBUG LOADAOF, which can run while replicas are
 * connected.
 */
export function replay(engine: Engine, session: Session, command: Command): void {
  const { context, feed } = engine;
  engine.feed = undefined;
  context.session = session;
  context.reply = engine.replyOf(session);
  context.command = command;
  context.db = engine.keyspace.databases[session.database];
  engine.running = session;
  try {
    runHandler(command, context);
  } catch (error) {
    if (!(error instanceof ReplyError)) throw error;
    const { text } = error;
    const [from, to] = ['server', 'AOF-loading-client'] as const;
    logUnexpectedError(engine, { from, to, text, command: command.name });
  }
  engine.running = undefined;
  engine.commandEnds();
  engine.propagation.settle();
  engine.feed = feed;
}

/** Rejects a command without running it, and aborts the transaction being queued. */
function reject(
  engine: Engine,
  session: Session,
  command: Command | undefined,
  text: string,
): void {
  if (command !== undefined) engine.stats.commands.rejected[command.id]++;
  // A rejected EXEC discards the transaction and unwatches keys, even outside MULTI.
  if (command?.name === 'exec') {
    engine.discard(session);
    const reason = text.startsWith('ERR ') ? text.slice(4) : text;
    const isRedirect = redirectCodes.has(text.slice(0, text.indexOf(' ')));
    const aborted = `EXECABORT Transaction discarded because of: ${reason}`;
    replyError(engine, session, isRedirect ? text : aborted);
    if (engine.monitors.count > 0) engine.showToMonitors(session, command);
    return;
  }
  if (session.transaction !== undefined) session.transaction.isAborted = true;
  replyError(engine, session, text);
}

/** Replies with an error and counts it by its code. */
export function replyError(engine: Engine, session: Session, text: string): void {
  countError(engine, text);
  engine.replyOf(session).error(text);
}

/** Counts an error by its code. Scripts can invent codes, so the number of codes is capped. */
export function countError(engine: Engine, text: string, isFromScript = false): void {
  const { stats } = engine;
  const space = text.search(/[ \r\n]/);
  let code = space < 0 || space > errorCodeBytesMax ? 'ERR' : text.slice(0, space);
  if (isFromScript && stats.errors.size >= errorCodesMax && !stats.errors.has(code)) {
    code = 'ERRORSTATS_OVERFLOW';
  }
  stats.errors.set(code, (stats.errors.get(code) ?? 0) + 1);
  stats.errorReplies++;
  stats.latestError = text;
}

/** Closes a connection that sent an HTTP request, which suggests cross-protocol scripting. */
function suspectAttack(engine: Engine, { carrier }: Session): void {
  engine.log(
    'warning',
    'Possible SECURITY ATTACK detected. It looks like somebody is sending POST or Host: ' +
      'commands to Redis. This is likely due to an attacker attempting to use Cross Protocol ' +
      'Scripting to compromise your Redis instance. Connection from ' +
      `${carrier.remoteAddress} aborted.`,
  );
  carrier.close('now');
}

export function unknownCommand(args: Args): string {
  const name = untilNul(args, 0, quotedBytesMax);
  if (args.count === 1) return `ERR unknown command '${name}'`;
  let quoted = '';
  for (let i = 1; i < args.count && quoted.length < quotedBytesMax; i++) {
    quoted += `'${untilNul(args, i, quotedBytesMax - quoted.length)}' `;
  }
  return `ERR unknown command '${name}', with args beginning with: ${quoted}`;
}

export function unknownSubcommand(args: Args): string {
  const container = asciiUpper(untilNul(args, 0, args.length(0)));
  return `ERR unknown subcommand '${untilNul(args, 1, quotedBytesMax)}'. Try ${container} HELP.`;
}

/** Returns the argument up to the first NUL, as Redis's printf formats do. */
function untilNul(args: Args, index: number, bytesMax: number): string {
  const start = args.start(index);
  const end = Math.min(args.end(index), start + bytesMax);
  const nul = indexOfByte(args.bytes, 0, start, end);
  return latin1(args.bytes, start, nul < 0 ? end : nul);
}

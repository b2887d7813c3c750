/**
 * Applies the primary's replication stream on a replica: parses it, runs the commands and advances
 * the offset. A *unit* is one command, or a transaction from MULTI to EXEC.
 *
 *     [ applied | complete units of this read | an incomplete unit ]
 *               ^ offset                      ^ offset after the read
 *
 * (1) The offset counts only the bytes of applied units.
 * (2) `StreamOwner.applied` receives exactly those bytes, once and in order. They form the stream
 *     for this server's own replicas.
 * (3) Newlines between units are not part of the stream.
 * (4) A unit that is incomplete when the connection closes is discarded; PSYNC requests it again.
 * (5) The stream stops before a command that cannot be run, because later commands might depend on
 *     that command. `propagation-error-behavior` can make the replica skip the command instead,
 *     unless `StreamOwner.needsAll` is set.
 */

import { latin1 } from '../../../common/base/bytes.ts';
import { RequestParser } from '../../../common/resp/request-parser.ts';
import { type Command, commandFlags } from '../../../database/engine/command.ts';
import type { Config } from '../../../database/engine/config/config.ts';
import type { Engine } from '../../../database/engine/engine.ts';
import {
  call,
  countError,
  unknownCommand,
  unknownSubcommand,
} from '../../../database/engine/execute.ts';
import { takes } from '../../../database/engine/registry/arity.ts';
import { replyErrors, wrongArity } from '../../../database/engine/reply-error.ts';
import type { RequestBatch } from '../../../database/engine/request-batch.ts';
import type { Session } from '../../../database/engine/session.ts';
import { loggedError, logUnexpectedError } from '../../../database/engine/unexpected-error.ts';
import { isExpiry } from './expiries.ts';

/** The user of a `PrimaryStream`: a replica's link to its primary, or a slot import. */
export interface StreamOwner {
  /** Never skip a failing command, regardless of the configuration. */
  readonly needsAll?: boolean;
  /** Also run the commands that `rename-command` hides, in a stream that Raft members wrote. */
  readonly knowsOriginalNames?: boolean;
  /**
   * Receives complete, applied units in bytes[start, end). If any changes data, the last one does.
   * `hasWrite` ignores expiries, which a primary repeats if it loses them in a restart.
   */
  applied(bytes: Uint8Array, start: number, end: number, hasWrite: boolean): void;
  /** Receives a log message about invalid input. */
  reportError(line: string): void;
}

/** A command of the stream that this server cannot run. */
export interface StreamRefusal {
  /** The error message, including its prefix. */
  readonly text: string;
  /** Undefined if the command is unknown or has the wrong number of arguments. */
  readonly command: Command | undefined;
  /**
   * True if other commands of the same transaction have run. The transaction is then partly
   * applied, so the data does not correspond to any replication offset.
   */
  readonly isTorn: boolean;
}

const newline = 10;
const carriageReturn = 13;
const bytesMin = 16 * 1024;
const bytesKept = 1024 * 1024;
/** A longer unit would not fit in one array and is rejected. */
const unitBytesMax = 2 ** 31;
/** The maximum number of bytes examined for the log after a protocol error. */
const loggedBytesMax = 128;

export class PrimaryStream {
  readonly #engine: Engine;
  readonly #session: Session;
  readonly #owner: StreamOwner;
  readonly #batch: RequestBatch;
  readonly #parser = new RequestParser({ maxBulkBytes: Number.POSITIVE_INFINITY });
  /** #tail[#start, #end) holds received bytes that have not been applied. */
  #tail = new Uint8Array(0);
  #start = 0;
  #end = 0;
  /** The number of bytes after the last complete unit that belong to the open transaction. */
  #unitBytes = 0;
  /**
   * During `#run`, `#unitAt` is the start of the current unit, and `#fedAt` is the first byte not
   * yet passed to `applied`.
   */
  #unitAt = 0;
  #fedAt = 0;
  /** During `#run`, the end of the latest unit with a write. */
  #writeEndAt = 0;
  #hasUnitWrite = false;
  /** True if the only writes between `#fedAt` and `#unitAt` are deletions of expired data. */
  #hasOnlyExpiries = true;
  isBroken = false;
  /** The command that stopped the stream, if any. */
  refusal: StreamRefusal | undefined;

  constructor(engine: Engine, session: Session, batch: RequestBatch, owner: StreamOwner) {
    this.#engine = engine;
    this.#batch = batch;
    this.#parser.takesLines = false;
    this.#session = session;
    session.carriesMemberTimes = false;
    this.#owner = owner;
  }

  /** The number of bytes received but not applied. */
  get pendingBytes(): number {
    return this.#end - this.#start;
  }

  /** Applies the next bytes. Returns false if the stream has stopped; see `refusal`. */
  take(bytes: Uint8Array, at: number, end: number): boolean {
    if (this.pendingBytes === 0) {
      const done = this.#run(bytes, at, end);
      if (done < end && !this.isBroken) this.#keep(bytes, done, end);
    } else {
      this.#keep(bytes, at, end);
      if (this.isBroken) return false;
      this.#engine.stats.inputPeak.note(this.pendingBytes, this.#engine.keyspace.nowMs);
      this.#start = this.#run(this.#tail, this.#start, this.#end);
      this.#shrink();
    }
    return !this.isBroken;
  }

  /** Buffers the next bytes without applying them. */
  hold(bytes: Uint8Array, at: number, end: number): void {
    this.#keep(bytes, at, end);
  }

  /** Discards incomplete input after the connection has closed; see (4). */
  forget(): void {
    if (this.#session.transaction !== undefined) this.#engine.discard(this.#session);
    this.#parser.forget();
    this.#unitBytes = 0;
    this.#start = 0;
    this.#end = 0;
    this.isBroken = false;
    this.refusal = undefined;
    this.#hasUnitWrite = false;
  }

  /**
   * Runs the complete units. Returns the index in `bytes` of the first byte that was not applied.
   */
  #run(bytes: Uint8Array, from: number, end: number): number {
    const batch = this.#batch;
    this.#fedAt = from;
    this.#writeEndAt = from;
    this.#unitAt = from;
    // Skip the commands of an open transaction, which are already queued.
    let at = from + this.#unitBytes;
    let requests = 0;
    while (at < end && !this.isBroken) {
      if (this.#isAside(bytes[at])) {
        this.#settle(bytes);
        at++;
        this.#unitAt = at;
        this.#fedAt = at;
        continue;
      }
      const alone = batch.gather(this.#engine, this.#parser, bytes, at, end);
      at = batch.position;
      requests += batch.count + (alone > 0 ? 1 : 0);
      this.#runBatch(bytes);
      if (alone > 0) {
        at = this.#parser.position;
        this.#engine.context.args.set(bytes, this.#parser.bounds, alone);
        this.#one(bytes, alone, undefined);
        if (!this.isBroken) this.#passed(at);
      } else if (batch.end === 'incomplete') {
        break;
      } else if (batch.end === 'broken' && !this.#isAside(bytes[at])) {
        this.#fail(bytes, at, end);
        break;
      }
    }
    this.#engine.stats.countInputPass(this.#session, requests);
    this.#settle(bytes);
    return this.#unitAt;
  }

  /** See (3). */
  #isAside(byte: number): boolean {
    return this.#unitBytes === 0 && isLineEnd(byte);
  }

  #runBatch(bytes: Uint8Array): void {
    const batch = this.#batch;
    const engine = this.#engine;
    const { keyspace } = engine;
    const { count } = batch;
    if (count > 1) batch.preload(engine, keyspace.databases[this.#session.database]);
    for (let i = 0; i < count; i++) {
      batch.open(engine, i);
      this.#one(bytes, batch.argumentCounts[i], batch.commands[i]);
      if (this.isBroken) break;
      if (i + 1 < count) this.#passed(batch.starts[i + 1]);
    }
    if (!this.isBroken) this.#passed(batch.position);
    keyspace.hasher.forget();
  }

  /** Advances past a command that ends at `at`. Outside a transaction, this completes the unit. */
  #passed(at: number): void {
    if (this.#session.transaction === undefined) {
      if (this.#hasUnitWrite) this.#writeEndAt = at;
      this.#hasUnitWrite = false;
      this.#unitAt = at;
      this.#unitBytes = 0;
    } else {
      this.#unitBytes = at - this.#unitAt;
    }
  }

  /** Passes the applied bytes to the owner. */
  #settle(bytes: Uint8Array): void {
    const restAt = Math.max(this.#fedAt, this.#writeEndAt);
    if (restAt > this.#fedAt) {
      this.#owner.applied(bytes, this.#fedAt, restAt, !this.#hasOnlyExpiries);
      this.#hasOnlyExpiries = true;
    }
    if (this.#unitAt > restAt) this.#owner.applied(bytes, restAt, this.#unitAt, false);
    this.#fedAt = this.#unitAt;
  }

  /**
   * Runs one command or queues it for EXEC. `known` is the command, if the caller has looked it up.
   */
  #one(bytes: Uint8Array, count: number, known: Command | undefined): void {
    const engine = this.#engine;
    const session = this.#session;
    const command = this.#find(count, known);
    if (typeof command === 'string') {
      countError(engine, command);
      this.#refuse({ text: command, command: undefined, isTorn: false });
      return;
    }
    session.lastCommand = command;
    this.#hasUnitWrite ||= command.isWrite;
    const { transaction } = session;
    if (transaction !== undefined && command.name !== 'exec' && command.name !== 'discard') {
      transaction.add(command, engine.context.args, command.flags);
      return;
    }
    const { arena } = engine.keyspace;
    if (arena.isLowOnMemory && (command.flags & commandFlags.denyOom) !== 0) {
      this.#refuse({ text: replyErrors.arenaFull, command, isTorn: false });
      return;
    }
    // An admin command such as REPLCONF GETACK can report the offset. Bring the offset up to date
    // by passing all earlier bytes to the owner. Do the same before a PING, which is not written
    // to the AOF and must not count toward the offset that the AOF records for the previous write.
    if ((command.flags & commandFlags.admin) !== 0 || command.name === 'ping') this.#settle(bytes);
    if (this.#hasUnitWrite) this.#hasOnlyExpiries &&= isExpiry(engine, session, command);
    const errorsBefore = engine.stats.errorReplies;
    call(engine, session, command, false);
    // A command in the stream must never block, because the commands after it have already run on
    // the primary.
    if (session.blocked !== undefined) engine.unblock(session, undefined);
    if (engine.stats.errorReplies > errorsBefore) {
      const isTorn = command.name === 'exec';
      this.#refuse({ text: engine.stats.latestError, command, isTorn });
    }
    if (engine.blocking.hasReady) engine.blocking.serve();
  }

  /** Returns the command, or an error message if it is unknown or has the wrong arity. */
  #find(count: number, known: Command | undefined): Command | string {
    const { context, registry } = this.#engine;
    const { args } = context;
    let command = known ?? registry.find(args.bytes, args.start(0), args.end(0));
    if (command === undefined && this.#owner.knowsOriginalNames) {
      command = registry.findOriginal(args.bytes, args.start(0), args.end(0));
    }
    if (command === undefined) return unknownCommand(args);
    if (command.subcommandNames !== undefined && count > 1) {
      command = registry.findSubcommand(command, args.bytes, args.start(1), args.end(1));
      if (command === undefined) return unknownSubcommand(args);
    }
    return takes(command, args) ? command : wrongArity(command.name);
  }

  #refuse(refusal: StreamRefusal): void {
    const engine = this.#engine;
    const { command, text } = refusal;
    const name = command?.name ?? '<unknown>';
    logUnexpectedError(engine, { from: 'replica', to: 'master', text, command: name });
    if (this.#owner.needsAll !== true && shouldSkip(engine.config, refusal)) return;
    this.isBroken = true;
    this.refusal = { ...refusal, text: loggedError(engine, text) };
  }

  #fail(bytes: Uint8Array, at: number, end: number): void {
    this.isBroken = true;
    const start = latin1(bytes, at, Math.min(end, at + loggedBytesMax));
    this.#owner.reportError(
      'WARNING: Receiving inline protocol from master, master stream corruption? ' +
        `Closing the master connection and discarding the cached master. (${start.length} bytes)`,
    );
  }

  #keep(bytes: Uint8Array, from: number, end: number): void {
    const more = end - from;
    if (this.#end + more > this.#tail.length) {
      const needed = this.pendingBytes + more;
      if (needed > unitBytesMax) {
        this.isBroken = true;
        this.#owner.reportError(
          `A command or transaction from the master exceeds ${unitBytesMax} bytes`,
        );
        return;
      }
      const isRoomy = needed <= this.#tail.length;
      const wanted = Math.min(Math.max(bytesMin, 2 * needed), unitBytesMax);
      const room = isRoomy ? this.#tail : new Uint8Array(wanted);
      if (isRoomy) room.copyWithin(0, this.#start, this.#end);
      else room.set(this.#tail.subarray(this.#start, this.#end));
      this.#tail = room;
      this.#end -= this.#start;
      this.#start = 0;
    }
    this.#tail.set(bytes.subarray(from, end), this.#end);
    this.#end += more;
  }

  #shrink(): void {
    if (this.#start < this.#end) return;
    this.#start = 0;
    this.#end = 0;
    if (this.#tail.length > bytesKept) this.#tail = new Uint8Array(0);
  }
}

/** Returns true if the failed command should be skipped instead of stopping the stream. */
function shouldSkip(config: Config, { command, text }: StreamRefusal): boolean {
  if (config.enumeration('propagation-error-behavior') !== 'stop') return true;
  // On a writable replica, the error might be caused by keys that the replica's own clients wrote.
  return (
    command !== undefined && text !== replyErrors.arenaFull && !config.bool('replica-read-only')
  );
}

function isLineEnd(byte: number): boolean {
  return byte === newline || byte === carriageReturn;
}

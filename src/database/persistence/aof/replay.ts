/**
 * Executes the commands of an AOF file, which is supplied in chunks.
 *
 *   #TS:1700000000\r\n          an annotation: skipped
 *   *3\r\n$3\r\nSET\r\n…        a request: executed, or queued until the EXEC of its MULTI
 *
 * Memory use depends on the bytes received, never on a length that a header announces.
 *
 * (1) No command of a transaction runs before its EXEC has been read.
 * (2) `goodUntil` is the end of the last complete command or transaction. Anything after it may be
 *     truncated.
 * (3) A failed command stops the replay unless `propagation-error-behavior` says otherwise. The
 *     command's changes would be missing, and later commands may depend on those changes.
 */
import { assert } from '../../../common/base/assert.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import { RequestParser } from '../../../common/resp/request-parser.ts';
import { InsertPrefetch } from '../../../storage/keyspace/insert-prefetch.ts';
import { Id } from '../../../storage/structures/id.ts';
import { producedMark, readProduced } from '../../../storage/values/stream/produced-text.ts';
import { typeOf, types } from '../../../storage/values/value.ts';
import type { Args } from '../../engine/args.ts';
import type { Command } from '../../engine/command.ts';
import type { Engine } from '../../engine/engine.ts';
import { replay } from '../../engine/execute.ts';
import { takes } from '../../engine/registry/arity.ts';
import { RequestBatch } from '../../engine/request-batch.ts';
import type { Session } from '../../engine/session.ts';
import { Transaction } from '../../engine/transaction.ts';
import type { LogCut } from '../loading.ts';
import { ResumePointReader, resumePrefix } from './resume-point.ts';
import { StreamOffsets } from './stream-offsets.ts';

export type ReplayError =
  | { readonly is: 'badFormat' }
  | { readonly is: 'unknownCommand'; readonly name: string }
  | { readonly is: 'failedCommand'; readonly name: string };

const star = 42;
const hash = 35;
const newline = 10;
const carriageReturn = 13;
/** The maximum length of an annotation, including the line ending. */
const annotationBytesMax = 127;
/** See docs/formats/aof.md. */
const cutPattern = /^#CUT:([0-9a-f]{12}):(\d{12,14})\r$/;
/** The maximum number of `#CUT` annotations (backup boundaries) to keep. The oldest are dropped. */
export const cutsMax = 500;
const badFormat: ReplayError = { is: 'badFormat' };

export class Replay {
  /** File offset after the last complete command or transaction. */
  goodUntil: number;
  error: ReplayError | undefined;
  readonly offsets = new StreamOffsets();
  readonly resumePoints = new ResumePointReader();
  readonly cuts: Omit<LogCut, 'path'>[] = [];
  /** Commands that were read. */
  commands = 0;
  readonly #engine: Engine;
  readonly #session: Session;
  readonly #parser = new RequestParser({ maxBulkBytes: Number.POSITIVE_INFINITY });
  readonly #batch = new RequestBatch();
  readonly #prefetch: InsertPrefetch;
  /** File offset of the next byte to process. */
  #position: number;
  #transaction: Transaction | undefined;
  /** True once the AOF is known to lack stream entries; see `recordsMissingEntry`. */
  #lacksEntries = false;
  /** True if the current command or transaction has run a write. */
  #hasWritten = false;

  /** `position` is the file offset of the first command. */
  constructor(engine: Engine, session: Session, position: number) {
    this.#engine = engine;
    this.#session = session;
    this.#position = position;
    this.goodUntil = position;
    this.#parser.takesLines = false;
    this.#prefetch = new InsertPrefetch(engine.keyspace, this.#batch.hashes);
  }

  /** True while a MULTI is open. If the file ended here, the transaction would be truncated. */
  get isInTransaction(): boolean {
    return this.#transaction !== undefined;
  }

  /**
   * Executes up to `commandsMax` complete commands from bytes[at, end), stopping at an error.
   * Returns the position of the first unprocessed byte, where the next call must resume.
   */
  run(bytes: Uint8Array, at: number, end: number, commandsMax: number): number {
    const stopAfter = this.commands + commandsMax;
    const origin = this.#position - at;
    let from = at;
    let isComplete = true;
    while (isComplete && from < end && this.commands < stopAfter && this.error === undefined) {
      if (bytes[from] === star) isComplete = this.#requests(bytes, from, end, stopAfter);
      else if (bytes[from] === hash) isComplete = this.#annotationLine(bytes, from, end);
      else this.error = badFormat;
      from = this.#position - origin;
    }
    const isMidUnit = this.isInTransaction || this.error !== undefined;
    assert(isMidUnit || this.goodUntil === this.#position, 'replay: no complete unit is cut off');
    return from;
  }

  /** Returns false if the annotation is incomplete. */
  #annotationLine(bytes: Uint8Array, at: number, end: number): boolean {
    const lineEnd = bytes.subarray(at, Math.min(end, at + annotationBytesMax)).indexOf(newline);
    if (lineEnd < 0) {
      if (end - at >= annotationBytesMax) this.error = badFormat;
      return false;
    }
    this.#note(latin1(bytes, at, at + lineEnd), this.#position + lineEnd + 1);
    this.#advance(lineEnd + 1);
    return true;
  }

  /** Runs a batch, whose keys are prefetched together. Returns false at an incomplete request. */
  #requests(bytes: Uint8Array, at: number, end: number, stopAfter: number): boolean {
    const engine = this.#engine;
    const batch = this.#batch;
    const parser = this.#parser;
    assert(this.error === undefined, 'replay: nothing runs after a failure');
    const alone = batch.gather(engine, parser, bytes, at, end);
    if (batch.count > 1) {
      const db = engine.keyspace.databases[this.#session.database];
      batch.preload(engine, db);
      this.#prefetch.expiries(db, batch.count);
    }
    let from = at;
    // A gap before a request follows an error, or is an empty request that the batch has skipped.
    for (let i = 0; i < batch.count && batch.starts[i] === from && this.commands < stopAfter; i++) {
      batch.open(engine, i);
      from = this.#request(from, batch.commands[i]);
    }
    engine.keyspace.hasher.forget();
    if (from === batch.position && bytes[from] === star && this.commands < stopAfter) {
      if (batch.end === 'incomplete') return false;
      if (alone > 0) {
        engine.context.args.set(bytes, parser.bounds, alone);
        from = this.#request(from, undefined);
      }
    }
    parser.forget();
    if (from === at) this.error ??= badFormat;
    return true;
  }

  /** Runs the context's request, which starts at `at`. Returns its end, or `at` after an error. */
  #request(at: number, known: Command | undefined): number {
    const { args } = this.#engine.context;
    const after = args.end(args.count - 1) + 2;
    const command = this.#find(args, known);
    this.commands++;
    if (!endsLines(args) || (command !== undefined && !takes(command, args))) {
      this.error = badFormat;
    } else if (command === undefined) {
      this.error = { is: 'unknownCommand', name: latin1(args.bytes, args.start(0), args.end(0)) };
    } else {
      this.#take(command, args);
    }
    if (this.error !== undefined) return at;
    this.#advance(after - at);
    if (this.#hasWritten) this.offsets.writeEndAt = this.#position;
    this.#hasWritten = false;
    return after;
  }

  #advance(count: number): void {
    this.#position += count;
    if (this.#transaction === undefined) this.goodUntil = this.#position;
  }

  #note(annotation: string, at: number): void {
    if (annotation.startsWith(resumePrefix)) {
      this.resumePoints.read(annotation, this.#position);
      this.offsets.skip(at - this.#position);
      return;
    }
    const cut = cutPattern.exec(annotation);
    if (cut !== null) {
      this.cuts.push({ mark: cut[1], atMs: Number(cut[2]), from: this.#position, to: at });
      if (this.cuts.length > cutsMax) this.cuts.shift();
      return;
    }
    this.offsets.read(annotation, this.#position, at);
  }

  /**
   * The replication ID and offset that the loaded data corresponds to, if the file records them.
   */
  get streamPosition(): { readonly id: string; readonly offset: number } | undefined {
    return this.offsets.positionAt(this.goodUntil);
  }

  #find(args: Args, known: Command | undefined): Command | undefined {
    const { registry } = this.#engine;
    const command = known ?? registry.find(args.bytes, args.start(0), args.end(0));
    if (command?.subcommandNames === undefined || args.count === 1) return command;
    return registry.findSubcommand(command, args.bytes, args.start(1), args.end(1));
  }

  /** Executes the command, or queues it in the open transaction. */
  #take(command: Command, args: Args): void {
    const transaction = this.#transaction;
    if (transaction === undefined) {
      if (command.name === 'multi') this.#transaction = new Transaction();
      else this.#execute(command);
    } else if (command.name === 'exec') {
      this.#transaction = undefined;
      for (let i = 0; i < transaction.queue.length && this.error === undefined; i++) {
        const queued = transaction.queue.at(i, this.#engine.queuedBounds);
        args.during(queued, () => this.#execute(queued.command));
      }
      transaction.queue.release();
    } else {
      transaction.add(command, args, command.flags);
    }
  }

  #execute(command: Command): void {
    const engine = this.#engine;
    const { name } = command;
    assert(!this.isInTransaction, 'replay: a transaction runs only after its EXEC');
    this.resumePoints.point = undefined;
    this.#hasWritten ||= command.isWrite;
    if (name === 'ping') this.#lacksEntries ||= recordsMissingEntry(engine, this.#session);
    const errorsBefore = engine.stats.unexpectedErrors;
    replay(engine, this.#session, command);
    if (engine.stats.unexpectedErrors === errorsBefore) return;
    if (engine.config.enumeration('propagation-error-behavior') !== 'stop') return;
    if (this.#lacksEntries && name.startsWith('x')) return;
    this.error = { is: 'failedCommand', name };
  }
}

/**
 * Returns true if the current command is a PING that carries idempotent producer (IDMP) state, and
 * that state refers to a stream entry that the AOF never added. Earlier Starling releases wrote
 * such files while replicating from Redis 8.8. These files must still load, although the stream
 * commands that depend on the missing entries fail.
 */
function recordsMissingEntry({ context: { args }, keyspace }: Engine, session: Session): boolean {
  const text = args.count === 2 ? args.longText(1) : '';
  if (!text.startsWith(producedMark)) return false;
  const produced = readProduced(text.slice(producedMark.length));
  if (produced?.entry === undefined) return false;
  const { entry, key } = produced;
  const ref = keyspace.databases[session.database].find(key, 0, key.length);
  if (ref === 0 || typeOf(keyspace.arena, ref) !== types.stream) return true;
  return keyspace.values.streams.lastId(ref, new Id()).compare(entry) < 0;
}

/**
 * Checks the CRLF after each argument, which the parser skips without checking. This detects disk
 * pages that were only partly written.
 */
function endsLines({ bounds, bytes, count }: Args): boolean {
  for (let i = 1; i < 2 * count; i += 2) {
    const end = bounds[i];
    if (bytes[end] !== carriageReturn || bytes[end + 1] !== newline) return false;
  }
  return true;
}

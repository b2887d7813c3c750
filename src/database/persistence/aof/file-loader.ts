/**
 * Loads one AOF file by reading it in chunks and executing its commands. An incomplete tail means
 * that the server died during a write. The tail is removed if `aof-load-truncated` is enabled.
 *
 *   … SET a 1 ∙ SET b 2 ∙ MULTI ∙ SET c 3 ∙ SET d          truncated after `SET b 2`
 *   … SET a 1 ∙ SET b ∅∅∅∅∅∅∅∅∅∅∅∅∅∅∅∅∅∅∅∅∅∅∅∅∅∅∅∅          zero-filled: truncated after `SET a 1`
 *
 * Each chunk is processed in a separate callback, so clients are served in between.
 *
 * A power failure can also keep a later sector of unsynced data and lose an earlier one. That looks
 * like damage to synced data, so the file is cut at such a hole only if `Loading.holes` allows it.
 *
 * (1) A file is truncated only if its tail is the start of a valid command, possibly followed by
 *     zeros that the file system left. The cut is made after a complete command or transaction, so
 *     that later appends are parsed correctly. With any other tail the file is left unchanged and
 *     the server does not start, unless `aof-load-corrupt-tail-max-size` allows dropping that tail.
 */
import { assert } from '../../../common/base/assert.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import { Crc64 } from '../../../common/base/crc64.ts';
import type { Clock } from '../../../common/platform/clock.ts';
import type { Disk, File } from '../../../common/platform/disk.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Config } from '../../engine/config/config.ts';
import type { Engine, EngineLog } from '../../engine/engine.ts';
import { loadOptions } from '../load-options.ts';
import type { Loading } from '../loading.ts';
import { newerFile } from '../rdb/newer.ts';
import { RdbReader } from '../rdb/rdb-reader.ts';
import { headerBytes, signatures } from '../rdb/types.ts';
import { isCommandPrefix, likelyCause } from './command-prefix.ts';
import { fakeSession } from './fake-session.ts';
import type { PrefixCrc } from './file-checksum.ts';
import type { LogFile } from './manifest.ts';
import { Replay } from './replay.ts';

/** What the loader needs from the server. */
export interface LoaderHost {
  readonly engine: Engine;
  readonly config: Config;
  readonly log: EngineLog;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly loading: Loading;
  /** Runs `work` as a separate server event, like the handling of a socket read or a timer. */
  event(work: () => void): void;
}

/**
 * `truncated` means that the file was loaded except for an incomplete tail. `missing` means that
 * the file does not exist.
 */
export type FileOutcome = 'ok' | 'truncated' | 'empty' | 'missing' | 'unopened' | 'failed';

const pieceBytes = 512 * 1024;
/** Bytes of RDB data loaded per event. */
const preambleSliceBytes = 256 * 1024;
/**
 * If `key-load-delay` is set, commands run in batches whose delays add up to about this long. After
 * each batch, the loader waits for the batch's total delay, and clients are served meanwhile.
 */
const sliceUs = 10_000;
const sectorBytes = 512;

export class FileLoader {
  readonly prefixes: PrefixCrc[] = [];
  /** Undefined for a file that starts with RDB data, which has its own checksum. */
  #crc: Crc64 | undefined = new Crc64();
  readonly #host: LoaderHost;
  readonly #name: string;
  readonly #isBase: boolean;
  /** True if no later file of the AOF contains data. */
  readonly #isLast: boolean;
  readonly #path: string;
  readonly #done: (outcome: FileOutcome) => void;
  #file: File | undefined;
  #fileBytes = 0;
  /** bytes[start, end) were read but not yet executed. They end at file offset `#position`. */
  #bytes = new Uint8Array(2 * pieceBytes);
  #start = 0;
  #end = 0;
  #position = 0;
  /** Set while an RDB base or RDB preamble is being read. */
  #preamble: RdbReader | undefined;
  #replay: Replay;

  /** `done` is called once, after `run` has returned. */
  constructor(
    host: LoaderHost,
    directory: string,
    { isLast, name, role }: LogFile & { readonly isLast: boolean },
    done: (outcome: FileOutcome) => void,
  ) {
    this.#host = host;
    this.#name = name;
    this.#isBase = role === 'b';
    this.#isLast = isLast;
    this.#path = `${directory}/${name}`;
    this.#done = done;
    this.#replay = this.#replayFrom(0);
  }

  #replayFrom(position: number): Replay {
    const { engine, loading } = this.#host;
    const session = fakeSession(engine.keyspace.nowMs);
    session.carriesMemberTimes = loading.isFromNewerRedis;
    return new Replay(engine, session, position);
  }

  /** What the loaded part of the file says about its replication position. */
  get positions(): Pick<Replay, 'offsets' | 'resumePoints' | 'streamPosition'> {
    return this.#replay;
  }

  /** Makes `run` start at the end of this prefix. */
  skip(prefix: PrefixCrc): void {
    this.#position = prefix.end;
    this.#crc = Object.assign(new Crc64(), { lo: prefix.lo, hi: prefix.hi });
    this.prefixes.push(prefix);
    this.#replay = this.#replayFrom(prefix.end);
  }

  run(): void {
    const { clock, disk } = this.#host;
    const file = disk.openNow(this.#path, 'read');
    if (file instanceof Failure) {
      const outcome = this.#unopened(file);
      clock.soon(() => this.#done(outcome));
      return;
    }
    this.#file = file;
    const stat = disk.statNow(this.#path);
    if (stat instanceof Failure) {
      this.#host.log('warning', lengthUnknown(this.#name, stat));
      clock.soon(() => this.#finish('failed'));
      return;
    }
    this.#fileBytes = stat.sizeBytes;
    if (this.#fileBytes === 0) clock.soon(() => this.#finish('empty'));
    else this.#read();
  }

  #unopened({ code, message }: Failure): FileOutcome {
    const { log } = this.#host;
    if (code === 'ENOENT') {
      log('warning', `The append log file ${this.#name} doesn't exist: ${message}`);
      return 'missing';
    }
    log(
      'warning',
      `Fatal error: can't open the append log file ${this.#name} for reading: ${message}`,
    );
    return 'unopened';
  }

  /** Reads synchronously: the system reads ahead anyway, and waking a thread costs more. */
  #read(): void {
    this.#makeRoom();
    const start = this.#end;
    this.#host.clock.soon(() => {
      const count = this.#file?.readAtNow(this.#position, this.#bytes, start, start + pieceBytes);
      if (count === undefined) return;
      this.#host.event(() => {
        if (count instanceof Failure) this.#unreadable(count);
        else if (count === 0) this.#ended();
        else this.#arrived(count);
      });
    });
  }

  /** Moves the unprocessed bytes to the front and makes room for another chunk. */
  #makeRoom(): void {
    const kept = this.#end - this.#start;
    if (kept + pieceBytes <= this.#bytes.length) {
      // Skip the move if the data is already at the front, as it is while a long value is read.
      if (this.#start > 0) this.#bytes.copyWithin(0, this.#start, this.#end);
    } else {
      const grown = new Uint8Array(2 * (kept + pieceBytes));
      grown.set(this.#bytes.subarray(this.#start, this.#end));
      this.#bytes = grown;
    }
    this.#start = 0;
    this.#end = kept;
  }

  #arrived(count: number): void {
    const { loading } = this.#host;
    const isFirst = this.#position === 0;
    this.#end += count;
    this.#position += count;
    loading.loadedBytes += count;
    if (isFirst && this.#isRdb()) this.#beginPreamble();
    if (this.#crc !== undefined) {
      this.#crc.update(this.#bytes, this.#end - count, this.#end);
      this.prefixes.push({ end: this.#position, lo: this.#crc.lo, hi: this.#crc.hi });
    }
    if (this.#preamble === undefined) {
      this.#runSlice();
      return;
    }
    this.#preamble.feed(this.#bytes, this.#start, this.#end);
    this.#readPreamble(this.#preamble);
  }

  // RDB bases, and the RDB preamble of an old single-file AOF.

  get #isOld(): boolean {
    return this.#name === this.#host.config.text('appendfilename');
  }

  #beginPreamble(): void {
    const { log } = this.#host;
    const what = this.#isOld ? 'RDB preamble from AOF file' : 'RDB base file on AOF loading';
    log('notice', `Reading ${what}...`);
    this.#crc = undefined;
    this.#preamble = new RdbReader(loadOptions(this.#host));
  }

  #readPreamble(reader: RdbReader): void {
    const progress = reader.step(preambleSliceBytes);
    const { loading } = this.#host;
    loading.keysLoaded = reader.keysLoaded;
    loading.keysExpired = reader.keysExpired;
    if (progress === 'hungry') {
      this.#start = this.#end;
      this.#read();
    } else if (progress === 'more') {
      this.#host.clock.soon(() => this.#host.event(() => this.#readPreamble(reader)));
    } else if (progress === 'failed') {
      this.#preambleFailed(reader);
    } else {
      this.#preambleDone(reader);
    }
  }

  #preambleFailed({ error }: RdbReader): void {
    const { log } = this.#host;
    for (const line of error?.lines ?? []) log('warning', line);
    const what = this.#isOld ? 'RDB preamble of the AOF file' : 'RDB base file';
    log('warning', `Error reading the ${what} ${this.#name}, AOF loading aborted`);
    this.#finish('failed');
  }

  /** Continues with the commands that follow the preamble of a single-file AOF. */
  #preambleDone(reader: RdbReader): void {
    const { log } = this.#host;
    if (this.#isOld) log('notice', 'Reading the remaining AOF tail...');
    this.#preamble = undefined;
    this.#replay = this.#replayFrom(reader.position);
    const rest = reader.restBytes.slice(reader.restAt, reader.restEnd);
    if (rest.length > this.#bytes.length) this.#bytes = new Uint8Array(rest.length + pieceBytes);
    this.#bytes.set(rest);
    this.#start = 0;
    this.#end = rest.length;
    this.#runSlice();
  }

  #isRdb(): boolean {
    const text = latin1(this.#bytes, this.#start, Math.min(this.#end, this.#start + headerBytes));
    return signatures.some((signature) => text.startsWith(signature));
  }

  #runSlice(): void {
    const { clock, config, event, loading } = this.#host;
    loading.isReplaying = true;
    const replay = this.#replay;
    const delay = config.integer('key-load-delay');
    const delayUs = delay < 0 ? -1 / delay : delay;
    const commandsMax =
      delay === 0 ? Number.POSITIVE_INFINITY : Math.max(1, Math.floor(sliceUs / delayUs));
    const before = replay.commands;
    this.#start = replay.run(this.#bytes, this.#start, this.#end, commandsMax);
    const count = replay.commands - before;
    if (replay.error !== undefined) this.#wrong();
    else if (count < commandsMax) this.#read();
    else clock.after(Math.ceil((count * delayUs) / 1000), () => event(() => this.#runSlice()));
  }

  #unreadable({ message }: Failure): void {
    this.#host.log(
      'warning',
      `Unrecoverable error reading the append only file ${this.#name}: ${message}`,
    );
    this.#finish('failed');
  }

  /** Handles invalid data, or a command that is unknown or failed. */
  #wrong(): void {
    const { config, log } = this.#host;
    const { error } = this.#replay;
    if (error?.is === 'unknownCommand') {
      log('warning', `Unknown command '${error.name}' reading the append only file ${this.#name}`);
    } else if (error?.is === 'failedCommand') {
      log(
        'warning',
        `The command '${error.name}' failed at offset ${this.#replay.goodUntil} of the append ` +
          `only file ${this.#name}, so data would be missing. Fix the cause named above, or set ` +
          'propagation-error-behavior to ignore to skip commands that fail.',
      );
    } else if (this.#endsInZeros() && (config.bool('aof-load-truncated') || !this.#mayDropTail)) {
      this.#cut();
      return;
    } else if ((this.#mayDropTail && this.#dropTail()) || this.#cutsAtHole()) {
      this.#finish('truncated');
      return;
    } else {
      this.#logBadFormat();
    }
    this.#finish('failed');
  }

  /** True if `aof-load-corrupt-tail-max-size` allows dropping all that follows the valid part. */
  get #mayDropTail(): boolean {
    const { goodUntil } = this.#replay;
    // A base without any valid command may be in a format that this version does not know.
    if (!this.#isLast || (this.#isBase && goodUntil === 0)) return false;
    return (
      this.#fileBytes - goodUntil < this.#host.config.integer('aof-load-corrupt-tail-max-size')
    );
  }

  #dropTail(): boolean {
    const tailBytes = this.#fileBytes - this.#replay.goodUntil;
    this.#host.log('warning', '!!! Warning: corrupt AOF file tail!!!');
    return this.#truncate('aof-load-corrupt-tail-max-size', ` (remaining ${tailBytes})`);
  }

  #cutsAtHole(): boolean {
    const { config, loading } = this.#host;
    if (!this.#isLast || this.#isBase || !config.bool('aof-load-truncated')) return false;
    const bytes = this.#bytes;
    const offset = this.#position - this.#end;
    // The last byte of each sector.
    let at = this.#start + sectorBytes - 1 - ((offset + this.#start) % sectorBytes);
    while (at < this.#end && bytes[at] !== 0) at += sectorBytes;
    if (at >= this.#end) return false;
    while (at > this.#start && bytes[at - 1] === 0) at--;
    if (!isCommandPrefix(bytes, this.#start, at)) return false;
    const mayCut = loading.holes(this.#name, this.#replay.goodUntil);
    return mayCut && this.#truncate('aof-load-truncated');
  }

  /** Logs the likely cause of the damage, then Redis's message, which tools expect to come last. */
  #logBadFormat(): void {
    const { log } = this.#host;
    const offset = this.#position - (this.#end - this.#start);
    const header = latin1(this.#bytes, this.#start, Math.min(this.#end, this.#start + headerBytes));
    const cause = newerFile(header) ?? likelyCause(this.#bytes, this.#start, this.#end);
    log('warning', cause ?? `The data at offset ${offset} is not a valid command.`);
    log(
      'warning',
      `Bad file format reading the append only file ${this.#name}: make a backup of your AOF ` +
        'file, then use starling-check-aof --fix <filename.manifest>',
    );
  }

  #ended(): void {
    if (this.#preamble !== undefined) {
      this.#preamble.end();
      this.#preambleFailed(this.#preamble);
      return;
    }
    if (!isCommandPrefix(this.#bytes, this.#start, this.#end)) {
      this.#wrong();
      return;
    }
    const isWhole = this.#start === this.#end;
    if (isWhole && this.#replay.isInTransaction) {
      this.#host.log(
        'warning',
        `Revert incomplete MULTI/EXEC transaction in AOF file ${this.#name}`,
      );
    }
    if (isWhole && !this.#replay.isInTransaction) this.#finish('ok');
    else this.#cut();
  }

  /**
   * Returns true if the invalid data is a command prefix followed by zeros up to the file's end.
   */
  #endsInZeros(): boolean {
    const bytes = this.#bytes;
    let zerosAt = this.#end;
    while (zerosAt > this.#start && bytes[zerosAt - 1] === 0) zerosAt--;
    if (zerosAt === this.#end || !this.#restIsZero()) return false;
    // A base file was complete when it was written, so a base of only zeros has lost its data.
    if (this.#isBase && zerosAt === 0 && this.#replay.goodUntil === 0) return false;
    return isCommandPrefix(bytes, this.#start, zerosAt);
  }

  /** Returns true if the unread part of the file contains only zeros. */
  #restIsZero(): boolean {
    const piece = new Uint8Array(pieceBytes);
    for (let at = this.#position; at < this.#fileBytes;) {
      const count = this.#file?.readAtNow(at, piece, 0, piece.length) ?? 0;
      if (count instanceof Failure || count === 0) return false;
      for (let i = 0; i < count; i++) if (piece[i] !== 0) return false;
      at += count;
    }
    return true;
  }

  /** Truncates an incomplete tail if that is allowed, and otherwise fails. */
  #cut(): void {
    const { config, log } = this.#host;
    const mayTruncate = config.bool('aof-load-truncated');
    if (mayTruncate && !this.#isLast) {
      // Do not truncate this file, because later files contain data. If it were truncated, the next
      // start would load all files without noticing that writes are missing in the middle.
      log('warning', 'Fatal error: the truncated file is not the last file');
      log('warning', `The append only file ${this.#name} ends with an incomplete command.`);
      this.#finish('failed');
      return;
    }
    if (mayTruncate) {
      log('warning', `!!! Warning: short read while loading the AOF file ${this.#name}!!!`);
      if (this.#truncate('aof-load-truncated')) {
        this.#finish('truncated');
        return;
      }
    }
    log(
      'warning',
      `Unexpected end of file reading the append only file ${this.#name}. You can: 1) Make a ` +
        'backup of your AOF file, then use starling-check-aof --fix <filename.manifest>. 2) ' +
        "Alternatively you can set the 'aof-load-truncated' configuration option to yes and " +
        'restart the server.',
    );
    this.#finish('failed');
  }

  #truncate(directive: string, remark = ''): boolean {
    const { disk, log } = this.#host;
    const name = this.#name;
    const { goodUntil } = this.#replay;
    assert(this.#isLast, 'AOF: a file is truncated only if no data follows it');
    log('warning', `!!! Truncating the AOF ${name} at offset ${goodUntil}${remark} !!!`);
    const failed = truncateFile(disk, this.#path, goodUntil);
    if (failed !== undefined) {
      log('warning', `Error truncating the AOF file ${name}: ${failed.message}`);
      return false;
    }
    log('warning', `AOF ${name} loaded anyway because ${directive} is enabled`);
    return true;
  }

  #finish(outcome: FileOutcome): void {
    this.#file?.close(() => {});
    this.#file = undefined;
    this.#host.loading.isReplaying = false;
    const { cuts } = this.#replay;
    const path = this.#path;
    for (const cut of cuts) this.#host.loading.cuts.push({ ...cut, path });
    this.#done(outcome);
  }
}

function truncateFile(disk: Disk, path: string, sizeBytes: number): Failure | undefined {
  const file = disk.openNow(path, 'append');
  if (file instanceof Failure) return file;
  const failed = file.truncateNow(sizeBytes) ?? file.syncNow();
  file.closeNow();
  return failed;
}

export function lengthUnknown(name: string, { message }: Failure): string {
  return `Unable to obtain the AOF file ${name} length. stat: ${message}`;
}

/**
 * Does for the files of a data directory what the operator of a standalone server would do: reacts
 * to an RDB file that the server will not load, repairs the AOF after a power failure, and removes
 * leftovers. It compares the files with a record of the last run; see docs/formats/embedded.md.
 *
 * (1) The record is only evidence. A directory opens without it, and other servers ignore it.
 * (2) Nothing that may hold data is deleted.
 */
import * as fs from 'node:fs';
import { basename, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { byteText, unicodeText } from '../../../common/base/byte-text.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { redisVersion } from '../../../database/engine/version.ts';
import { lastIncrement } from '../../../database/persistence/aof/manifest.ts';
import { logFileOf } from '../../../database/persistence/aof/unlisted-files.ts';
import { damagedSuffix, ignoredSuffix } from '../../../database/persistence/directory/names.ts';
import { attempt, attemptVoid } from '../../../platforms/node/failures.ts';
import type { Server } from '../../../server/server.ts';
import type { ServerStart } from '../messages.ts';
import { readRecord, writeRecord } from '../records.ts';

interface LastRun {
  /** When the run started or ended, in Unix seconds. */
  readonly seconds: number;
  /** Identifies the RDB file that was there, or is empty. */
  readonly rdb: string;
  /** The last AOF file, and how much of it was on disk. */
  readonly increment: string;
  readonly syncedBytes: number;
  /** The backup directives. */
  readonly backup: string;
}

const recordName = 'last-run.json';
const headBytes = 256;

export class DataFiles {
  readonly #server: Server;
  readonly #directory: string;
  readonly #rdb: string;
  readonly #aofDirectory: string;
  readonly #logName: string;
  readonly #backup: string;
  readonly #mayCreate: boolean;
  readonly #warn: (text: string) => void;
  readonly #last: Partial<LastRun> | undefined;
  /** The RDB file at the start of this run. */
  #knownRdb = '';
  #recorded: LastRun | undefined;

  constructor(server: Server, start: ServerStart, warn: (text: string) => void) {
    const { args, directory } = start;
    const { config } = server;
    this.#server = server;
    this.#directory = directory;
    this.#rdb = join(directory, unicodeText(config.text('dbfilename')));
    this.#aofDirectory = join(directory, unicodeText(config.text('appenddirname')));
    this.#logName = unicodeText(config.text('appendfilename'));
    this.#backup = args.filter((arg) => arg.startsWith('--backup-')).join(' ');
    this.#mayCreate = start.mayCreate;
    this.#warn = warn;
    this.#last = readRecord(directory, recordName);
  }

  /** Throws if the database must not start. The caller holds the AOF's lock. */
  beforeLoad(): void {
    const { aof, dataFiles } = this.#server;
    this.#server.loading.holes = (name, at) => this.#keepTail(unicodeText(name), at);
    // With other encryption keys, for example, the backup needs a new snapshot.
    this.#server.backups.mayResume = this.#last?.backup === this.#backup;
    this.#knownRdb = dataFiles.rdb?.fingerprint ?? '';
    dataFiles.loggedRdb = this.#last === undefined ? this.#knownRdb : this.#last.rdb;
    if (fs.existsSync(join(this.#directory, this.#logName))) return;
    const names = this.#aofNames().filter((name) => logFileOf(name, this.#logName) !== undefined);
    if (names.length === 0 && !this.#mayCreate) {
      throw new Error(`${this.#aofDirectory} has no data yet. Start the application first`);
    }
    if (this.#knownRdb === '' || aof.log.readManifest() !== undefined) return;
    const { isOtherUnique, loads } = dataFiles.preview();
    if (loads === 'rdb' || !isOtherUnique) return;
    this.#reportRdb();
    // The file has a copy now.
    dataFiles.loggedRdb = this.#knownRdb;
  }

  /** Call when the AOF has just been synced. */
  record(): void {
    const { aof, engine } = this.#server;
    this.#write(Math.floor(engine.keyspace.nowMs / 1000), aof.log.writer.fileBytes);
  }

  /**
   * Keeps the record current for a run that is killed. The time stays, because a save that began
   * earlier may still replace the RDB file.
   */
  update(): void {
    const { log } = this.#server.aof;
    const seconds = this.#recorded?.seconds;
    if (seconds === undefined || log.state !== 'on') return;
    attemptVoid(() => this.#write(seconds, log.writer.syncedFileBytes));
  }

  #write(seconds: number, syncedBytes: number): void {
    const { aof, config, dataFiles, saving } = this.#server;
    // A full sync from a primary also stores an RDB file, and is followed by a rewrite.
    const hasSaved = saving.saves + aof.rewrite.count + config.savePoints().length > 0;
    const run: LastRun = {
      seconds,
      rdb: hasSaved ? (dataFiles.rdb?.fingerprint ?? '') : this.#knownRdb,
      increment: unicodeText(lastIncrement(aof.log.manifest)?.name ?? ''),
      syncedBytes,
      backup: this.#backup,
    };
    if (isDeepStrictEqual(run, this.#recorded) || !aof.log.isOurs()) return;
    this.#recorded = run;
    writeRecord(this.#directory, recordName, run);
  }

  /** Removes the files of earlier rewrites, which the server does in the background if at all. */
  removeObsolete(): void {
    const { aof, config, snapshots } = this.#server;
    const { base, increments } = aof.log.manifest;
    if (config.bool('aof-disable-auto-gc') || !aof.log.isOurs()) return;
    for (const name of this.#aofNames()) {
      const file = logFileOf(name, this.#logName);
      const first = file?.role === 'b' ? base : increments[0];
      if (file === undefined || first === undefined || file.sequence >= first.sequence) continue;
      attemptVoid(() => fs.unlinkSync(join(this.#aofDirectory, name)));
    }
    const names = attempt(() => fs.readdirSync(this.#directory));
    if (names instanceof Failure || snapshots.running !== undefined) return;
    // Other servers may share the directory, but their marks have no random part.
    for (const name of names.filter((one) => /^temp-rewriteaof-bg-\d+-\w{8}\.aof$/.test(one))) {
      attemptVoid(() => fs.unlinkSync(join(this.#directory, name)));
    }
  }

  #aofNames(): readonly string[] {
    return fs.existsSync(this.#aofDirectory) ? fs.readdirSync(this.#aofDirectory) : [];
  }

  /**
   * Another server may have used the directory and saved the file. That is impossible if the file
   * is older than the last run, or if another program saved it and the AOF has not changed.
   */
  #reportRdb(): void {
    const { increment = '', seconds = 0, syncedBytes } = this.#last ?? {};
    const head = readPart(this.#rdb, 0, headBytes);
    const timeAt = head.indexOf('\x05ctime\xc2', 0, 'latin1') + 7;
    const isOlder = timeAt >= 7 && timeAt + 4 <= head.length && head.readInt32LE(timeAt) < seconds;
    const last = fs.statSync(join(this.#aofDirectory, increment), { throwIfNoEntry: false });
    const isAlien = !head.includes(redisVersion) && last?.size === syncedBytes;
    const advice =
      `${this.#rdb} is not loaded, because the database has its data in ${this.#aofDirectory}. ` +
      'To load the file instead, move that directory away';
    if (isOlder || isAlien) throw new Error(`${advice}. To keep the data, move the file away`);
    const kept = this.#rdb + ignoredSuffix;
    const failed = this.#server.directory.keepLink(byteText(this.#rdb), byteText(basename(kept)));
    if (failed !== undefined) throw new Error(`Can't write ${kept}: ${failed.message}`);
    this.#warn(`${advice}. A copy is in ${kept}`);
  }

  /** Returns false if the hole is in data that was synced, which a power failure cannot explain. */
  #keepTail(name: string, at: number): boolean {
    if (this.#last?.increment === name && at < (this.#last.syncedBytes ?? 0)) return false;
    const kept = join(this.#directory, `${name}.${at}${damagedSuffix}`);
    const original = byteText(join(this.#aofDirectory, name));
    const failed = this.#server.directory.keepCopy(original, byteText(basename(kept)));
    if (failed !== undefined) return false;
    this.#warn(
      `${name} has a hole after offset ${at}, as a power failure leaves in unsynced writes. It is ` +
        `truncated there. The original is in ${kept}`,
    );
    return true;
  }
}

function readPart(path: string, at: number, length: number): Buffer {
  const number = fs.openSync(path, 'r');
  try {
    const bytes = Buffer.alloc(length);
    return bytes.subarray(0, fs.readSync(number, bytes, 0, length, at));
  } finally {
    fs.closeSync(number);
  }
}

/**
 * Does for the files of a data directory what the operator of a standalone server would do: repairs
 * the AOF after a power failure, and removes leftovers. Nothing that may hold data is deleted.
 */
import * as fs from 'node:fs';
import { basename, join } from 'node:path';
import { byteText, unicodeText } from '../../../common/base/byte-text.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { logFileOf } from '../../../database/persistence/aof/unlisted-files.ts';
import { damagedSuffix } from '../../../database/persistence/directory/names.ts';
import { checksumOf } from '../../../database/persistence/restart/record.ts';
import { attempt, attemptVoid } from '../../../platforms/node/failures.ts';
import type { Server } from '../../../server/server.ts';
import type { ServerStart } from '../messages.ts';

export class DataFiles {
  readonly #server: Server;
  readonly #directory: string;
  readonly #aofDirectory: string;
  readonly #logName: string;
  readonly #backup: string;
  readonly #mayCreate: boolean;
  readonly #warn: (text: string) => void;

  constructor(server: Server, start: ServerStart, warn: (text: string) => void) {
    const { args, directory } = start;
    const { config } = server;
    this.#server = server;
    this.#directory = directory;
    this.#aofDirectory = join(directory, unicodeText(config.text('appenddirname')));
    this.#logName = unicodeText(config.text('appendfilename'));
    this.#backup = checksumOf(args.filter((arg) => arg.startsWith('--backup-')).join(' '));
    this.#mayCreate = start.mayCreate;
    this.#warn = warn;
  }

  /** Throws if the database must not start. The caller holds the AOF's lock. */
  beforeLoad(): void {
    const last = this.#server.dataFiles.survey().record?.embedded;
    // A power failure cannot explain a hole in data that was synced.
    this.#server.loading.holes = (name, at) =>
      (name !== last?.increment || at >= last.syncedBytes) && this.#keepTail(unicodeText(name), at);
    // With other encryption keys, for example, the backup needs a new snapshot.
    this.#server.backups.mayResume = last?.backup === this.#backup;
    if (fs.existsSync(join(this.#directory, this.#logName))) return;
    const names = this.#aofNames().filter((name) => logFileOf(name, this.#logName) !== undefined);
    if (names.length === 0 && !this.#mayCreate) {
      throw new Error(`${this.#aofDirectory} has no data yet. Start the application first`);
    }
  }

  /** Warns once after another server has left an RDB file that the AOF may not contain. */
  afterLoad(): void {
    const { dataFiles } = this.#server;
    const { knowsAof, record } = dataFiles.survey();
    if (!knowsAof || record?.aofUse === 'sole' || !dataFiles.isRdbForeign) return;
    this.#warn(
      `${unicodeText(dataFiles.rdbPath)} is not loaded, because the database has its data in ` +
        `${this.#aofDirectory}. To load the file instead, move that directory away`,
    );
  }

  record(): void {
    this.#server.dataFiles.noteSynced(this.#backup);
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

  #keepTail(name: string, at: number): boolean {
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

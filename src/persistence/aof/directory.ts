/**
 * The AOF directory and its manifest, which is read at start-up and replaced atomically.
 *
 * A file counts as missing only if the disk reports that it does not exist. An inaccessible file
 * may hold all the data, and treating it as missing would start an empty server with a new AOF.
 */
import { fileLines } from '../../base/byte-text.ts';
import { latin1Bytes } from '../../base/bytes.ts';
import type { Config } from '../../engine/config/config.ts';
import type { EngineLog } from '../../engine/engine.ts';
import type { Disk } from '../../platform/disk.ts';
import { Failure } from '../../platform/failure.ts';
import { writeFully } from '../directory/publish.ts';
import {
  emptyManifest,
  formatManifest,
  type Manifest,
  type ManifestError,
  manifestName,
  parseManifest,
  temporaryManifestName,
} from './manifest.ts';
import { logFileOf, manifestOf } from './unlisted-files.ts';

export class AofDirectory {
  /** The directory, and the common prefix of the file names. */
  readonly path: string;
  readonly logName: string;
  readonly disk: Disk;
  /**
   * Whether a single-file AOF (the format before Redis 7) exists next to the directory. Set by
   * `read`.
   */
  hasOldLog = false;
  /** True if `read` has rebuilt a missing manifest, which has not been written yet. */
  lacksManifest = false;
  /** The last manifest that got its final name, even if `write` then failed to make it durable. */
  renamed: Manifest | undefined;
  readonly #config: Config;
  readonly #log: EngineLog;

  constructor(config: Config, disk: Disk, log: EngineLog) {
    this.path = config.text('appenddirname');
    this.logName = config.text('appendfilename');
    this.disk = disk;
    this.#config = config;
    this.#log = log;
  }

  pathOf(name: string): string {
    return `${this.path}/${name}`;
  }

  get exists(): boolean {
    const stat = this.disk.statNow(this.path);
    return !(stat instanceof Failure) && stat.kind === 'directory';
  }

  has(name: string): boolean {
    return !isMissing(this.disk.statNow(this.pathOf(name)));
  }

  /** Creates the directory if necessary. Returns false on failure. */
  make(): boolean {
    if (this.exists) return true;
    const failed = this.disk.mkdirNow(this.path) ?? this.disk.syncDirectoryNow('.');
    if (failed === undefined) return true;
    this.#log('warning', `Can't open or create append-only dir ${this.path}: ${failed.message}`);
    return false;
  }

  /**
   * Returns the manifest, which is empty if there is no AOF. Returns undefined if the file is
   * unreadable or invalid, or is missing and cannot be rebuilt.
   */
  read(): Manifest | undefined {
    const name = manifestName(this.logName);
    const old = this.disk.statNow(this.logName);
    this.hasOldLog = !isMissing(old);
    if (this.hasOldLog && old instanceof Failure) {
      this.#log('warning', `Can't stat the AOF file ${this.logName}: ${old.message}`);
      return undefined;
    }
    const text = this.disk.loadTextNow(this.pathOf(name));
    if (isMissing(text)) {
      const what = this.exists ? `manifest file ${name}` : `directory ${this.path}`;
      this.#log('debug', `The AOF ${what} doesn't exist`);
      return this.#config.bool('appendonly') ? this.#rebuild() : emptyManifest;
    }
    if (text instanceof Failure) {
      this.#log(
        'warning',
        `Fatal error: can't open the AOF manifest file ${this.pathOf(name)} for reading: ` +
          text.message,
      );
      return undefined;
    }
    const manifest = parseManifest(fileLines(text));
    if (!('error' in manifest)) return manifest;
    for (const line of errorLines(manifest)) this.#log('warning', line);
    return undefined;
  }

  #rebuild(): Manifest | undefined {
    const names = this.disk.readDirectoryNow(this.path);
    const files = (names instanceof Failure ? [] : names).flatMap((name) => {
      const file = logFileOf(name, this.logName);
      const stat = file && this.disk.statNow(this.pathOf(name));
      if (file === undefined || stat === undefined) return [];
      return { ...file, sizeBytes: stat instanceof Failure ? Number.NaN : stat.sizeBytes };
    });
    // A restore that was interrupted after it had moved only the base starts again.
    if (files.length === 1 && this.#config.text('restore-from') !== '') return emptyManifest;
    const manifest = manifestOf(files);
    if (manifest === emptyManifest) return manifest;
    const missing = `The AOF manifest ${this.pathOf(manifestName(this.logName))} is missing`;
    const list = files.map(({ name }) => name).join(', ');
    const outcome =
      manifest === undefined
        ? `, and cannot be rebuilt from ${list}. Restore it, or move ${this.path} away.`
        : `. It is rebuilt from ${list}.`;
    this.#log('warning', missing + outcome);
    this.lacksManifest = manifest !== undefined;
    return manifest;
  }

  /** Replaces the manifest atomically. Logs the error and returns false on failure. */
  write(manifest: Manifest): boolean {
    const name = manifestName(this.logName);
    const temporary = temporaryManifestName(this.logName);
    const file = this.disk.openNow(this.pathOf(temporary), 'write');
    if (file instanceof Failure) {
      return this.#refuse(`Can't open the AOF manifest file ${temporary}: ${file.message}`);
    }
    const unwritten = writeFully(file, latin1Bytes(formatManifest(manifest)));
    const synced = file.syncNow();
    file.closeNow();
    if (unwritten !== undefined) {
      return this.#refuse(
        `Error trying to write the temporary AOF manifest file ${temporary}: ${unwritten.message}`,
      );
    }
    if (synced !== undefined) {
      return this.#refuse(`Fail to fsync the temp AOF file ${temporary}: ${synced.message}.`);
    }
    const renamed = this.disk.renameNow(this.pathOf(temporary), this.pathOf(name));
    if (renamed !== undefined) {
      return this.#refuse(
        `Error trying to rename the temporary AOF manifest file ${temporary} into ${name}: ` +
          renamed.message,
      );
    }
    this.lacksManifest = false;
    this.renamed = manifest;
    const failed = this.disk.syncDirectoryNow(this.path);
    if (failed === undefined) return true;
    return this.#refuse(`Fail to fsync AOF directory ${this.pathOf(name)}: ${failed.message}.`);
  }

  #refuse(text: string): false {
    this.#log('warning', text);
    return false;
  }
}

export function isMissing(found: unknown): boolean {
  return found instanceof Failure && (found.code === 'ENOENT' || found.code === 'ENOTDIR');
}

/** Returns the log lines for an invalid manifest. */
export function errorLines({ error, line, lineNumber }: ManifestError): string[] {
  const location =
    line === undefined
      ? []
      : [`Reading the manifest file, at line ${lineNumber}\n`, `>>> '${line}'\n`];
  return ['\n*** FATAL AOF MANIFEST FILE ERROR ***\n', ...location, `${error}\n`];
}

/**
 * The AOF directory and its manifest, which is read at start-up and replaced atomically. A
 * failure's message is the line to log.
 *
 * A file counts as missing only if the disk reports that it does not exist. An inaccessible file
 * may hold all the data, and treating it as missing would start an empty server with a new AOF.
 */
import { fileLines } from '../../../common/base/byte-text.ts';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import type { Disk } from '../../../common/platform/disk.ts';
import { explained, Failure } from '../../../common/platform/failure.ts';
import type { Config } from '../../engine/config/config.ts';
import type { EngineLog } from '../../engine/engine.ts';
import { Publication, PublishFailure, type PublishStep, writeFully } from '../directory/publish.ts';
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
  /** The common prefix of the file names. */
  readonly logName: string;
  readonly disk: Disk;
  /**
   * Whether a single-file AOF (the format before Redis 7) exists next to the directory. Set by
   * `read`.
   */
  hasOldLog = false;
  /** True if `read` has rebuilt a missing manifest, which has not been written yet. */
  lacksManifest = false;
  readonly #config: Config;
  readonly #log: EngineLog;

  constructor(config: Config, disk: Disk, log: EngineLog) {
    this.logName = config.text('appendfilename');
    this.disk = disk;
    this.#config = config;
    this.#log = log;
  }

  get path(): string {
    return this.#config.text('appenddirname');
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

  /** Creates the directory if necessary. */
  make(): Failure | undefined {
    if (this.exists) return undefined;
    const failed = this.disk.mkdirNow(this.path) ?? this.disk.syncDirectoryNow('.');
    return failed && explained(`Can't open or create append-only dir ${this.path}`, failed);
  }

  /**
   * Returns the manifest, which is empty if there is no AOF. Fails if the file is unreadable or
   * invalid, or is missing and cannot be rebuilt.
   */
  read(): Manifest | Failure {
    const name = manifestName(this.logName);
    const old = this.disk.statNow(this.logName);
    this.hasOldLog = !isMissing(old);
    if (this.hasOldLog && old instanceof Failure) {
      return explained(`Can't stat the AOF file ${this.logName}`, old);
    }
    const text = this.disk.loadTextNow(this.pathOf(name));
    if (isMissing(text)) {
      const what = this.exists ? `manifest file ${name}` : `directory ${this.path}`;
      this.#log('debug', `The AOF ${what} doesn't exist`);
      return this.#config.bool('appendonly') ? this.#rebuild() : emptyManifest;
    }
    if (text instanceof Failure) {
      const path = this.pathOf(name);
      return explained(`Fatal error: can't open the AOF manifest file ${path} for reading`, text);
    }
    const manifest = parseManifest(fileLines(text));
    if (!('error' in manifest)) return manifest;
    const lines = errorLines(manifest);
    for (const line of lines.slice(0, -1)) this.#log('warning', line);
    return new Failure('EINVAL', lines[lines.length - 1]);
  }

  #rebuild(): Manifest | Failure {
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
    if (manifest === undefined) {
      const advice = `Restore it, or move ${this.path} away.`;
      return new Failure('ENOENT', `${missing}, and cannot be rebuilt from ${list}. ${advice}`);
    }
    this.#log('warning', `${missing}. It is rebuilt from ${list}.`);
    this.lacksManifest = true;
    return manifest;
  }

  /**
   * Begins to replace the manifest atomically. `obstacle` is asked just before the rename. Pass the
   * outcome to `ended`.
   */
  begin(manifest: Manifest, obstacle: () => Failure | undefined): Publication | PublishFailure {
    const from = this.pathOf(temporaryManifestName(this.logName));
    const to = this.pathOf(manifestName(this.logName));
    const renameNow = (): Failure | undefined => obstacle() ?? this.disk.renameNow(from, to);
    const bytes = latin1Bytes(formatManifest(manifest));
    return Publication.begin(this.disk, { from, to, renameNow }, (file) => writeFully(file, bytes));
  }

  /** Takes the outcome of `begin` or its publication, and gives a failure its message. */
  ended(failed: PublishFailure | undefined): PublishFailure | undefined {
    if (failed === undefined || failed.step === 'syncDirectory') this.lacksManifest = false;
    if (failed === undefined) return undefined;
    const name = manifestName(this.logName);
    const temporary = temporaryManifestName(this.logName);
    const { code, message, step } = failed;
    const what = `the temporary AOF manifest file ${temporary}`;
    const lines: Record<PublishStep, string> = {
      open: `Can't open the AOF manifest file ${temporary}: ${message}`,
      write: `Error trying to write ${what}: ${message}`,
      sync: `Fail to fsync the temp AOF file ${temporary}: ${message}.`,
      rename: `Error trying to rename ${what} into ${name}: ${message}`,
      syncDirectory: `Fail to fsync AOF directory ${this.pathOf(name)}: ${message}.`,
    };
    return new PublishFailure(step, { code, message: lines[step] });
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

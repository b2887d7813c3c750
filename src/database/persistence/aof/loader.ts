/**
 * Loads all AOF files in order: the base, then the incremental files.
 *
 * (1) A file with an incomplete tail is accepted only if no data follows it. It must be the last
 *     file, or all later files must be empty, as they are after a crash at the start of a rewrite.
 * (2) If a file that the manifest lists is missing, loading fails. The server does not start with
 *     an empty data set instead.
 * (3) Only a resume point in the first incremental file counts, and only if no data follows. A
 *     power failure may have removed the end of an earlier file without leaving a trace.
 */

import { assert } from '../../../common/base/assert.ts';
import { Crc64 } from '../../../common/base/crc64.ts';
import { checksumBase, checksumRange, type PrefixCrc } from './file-checksum.ts';
import { FileLoader, type FileOutcome, type LoaderHost, lengthUnknown } from './file-loader.ts';
import type { LogMark } from './log-mark.ts';
import { emptinessError, type LogFile, loadedFiles, type Manifest } from './manifest.ts';
import { contentsChecksum, type ResumePoint } from './resume-point.ts';

/** `none`: there is no AOF. `empty`: all of its files are empty. */
export type LoadOutcome = 'ok' | 'truncated' | 'empty' | 'none' | 'failed';

export interface Loaded {
  readonly outcome: LoadOutcome;
  /** The file sizes as measured before loading, and so before any truncation. */
  readonly totalBytes: number;
  readonly baseBytes: number;
  /** The replication position of the loaded data, if it is known exactly; see (3). */
  readonly resumePoint: ResumePoint | undefined;
  /** The checksum of the incremental file, unless there are several. */
  readonly incrementCrc: Crc64 | undefined;
}

/** Obtains the data up to a mark from elsewhere. Passes undefined if it has loaded nothing. */
export type Shortcut = (done: (mark: LogMark | undefined) => void) => void;

export class LogLoader {
  readonly #host: LoaderHost;
  readonly #directory: string;
  readonly #manifest: Manifest;
  readonly #files: readonly LogFile[];
  readonly #done: (loaded: Loaded) => void;
  readonly #sizes: number[] = [];
  #outcome: LoadOutcome = 'ok';
  #resumePoint: ResumePoint | undefined;
  #baseChecksum: number | undefined = 0;
  #incrementCrc: Crc64 | undefined = new Crc64();

  /** `done` is called once, after `run` has returned. */
  constructor(
    host: LoaderHost,
    directory: string,
    manifest: Manifest,
    done: (loaded: Loaded) => void,
  ) {
    this.#host = host;
    this.#directory = directory;
    this.#manifest = manifest;
    this.#files = loadedFiles(manifest);
    this.#done = done;
  }

  run(shortcut: Shortcut = (done) => done(undefined)): void {
    const { clock, loading } = this.#host;
    if (this.#files.length === 0) this.#outcome = 'none';
    else if (!this.#measure()) this.#outcome = 'failed';
    else if (this.#totalBytes === 0) this.#outcome = 'empty';
    if (this.#outcome !== 'ok') {
      clock.soon(() => this.#finish());
      return;
    }
    assert(this.#sizes.length === this.#files.length, 'AOF: every listed file exists');
    loading.begin(this.#totalBytes);
    shortcut((mark) => {
      if (mark === undefined) {
        this.#load(0);
        return;
      }
      const path = `${this.#directory}/${this.#files[1].name}`;
      this.#baseChecksum = mark.baseChecksum;
      loading.loadedBytes = this.#sizes[0] + mark.prefix.end;
      loading.cuts = mark.cuts.map((cut) => ({ ...cut, path }));
      this.#load(1, mark.prefix);
    });
  }

  /** Reads the size of each file. Returns false if one is missing, inaccessible or emptied. */
  #measure(): boolean {
    const { disk, log } = this.#host;
    for (const file of this.#files) {
      const { name } = file;
      const stat = disk.statNow(`${this.#directory}/${name}`);
      if (!('sizeBytes' in stat)) {
        log('warning', lengthUnknown(name, stat));
        return false;
      }
      const error = emptinessError(file, stat.sizeBytes);
      if (error !== undefined) {
        log('warning', error);
        return false;
      }
      this.#sizes.push(stat.sizeBytes);
    }
    return true;
  }

  get #totalBytes(): number {
    return this.#sizes.reduce((sum, size) => sum + size, 0);
  }

  #load(index: number, skipped?: PrefixCrc): void {
    const file = this.#files[index];
    if (file === undefined) {
      this.#finish();
      return;
    }
    assert(
      this.#resumePoint === undefined || this.#sizes[index] === 0,
      'AOF: no data follows the resume point',
    );
    const startUs = this.#host.engine.monotonicUs();
    const isLast = this.#sizes.slice(index + 1).every((size) => size === 0);
    const loader = new FileLoader(this.#host, this.#directory, { ...file, isLast }, (outcome) => {
      assert(isLast || outcome !== 'truncated', 'AOF: no data follows an incomplete tail');
      if (!this.#loaded(file, outcome, startUs)) {
        this.#finish();
        return;
      }
      const { offsets, resumePoints, streamPosition } = loader.positions;
      this.#verify(file, loader, (isIntact) => {
        const counts = isIntact && isLast && file === this.#manifest.increments[0];
        if (counts) this.#resumePoint = resumePoints.point;
        if (isIntact && streamPosition !== undefined) {
          const { id, offset } = streamPosition;
          this.#host.loading.memo('starling-ancestor', `${id} ${offset}`);
        }
        const { loading } = this.#host;
        // The commands of a base are those of the position that it states.
        if (file.role !== 'b')
          loading.position = isIntact ? offsets.dataPosition(loading.position) : '';
        this.#load(index + 1);
      });
    });
    if (skipped !== undefined) loader.skip(skipped);
    loader.run();
  }

  /** Computes a file's checksum. Passes false to `done` if it is not the stated one. */
  #verify(
    file: LogFile,
    { positions, prefixes }: FileLoader,
    done: (isIntact: boolean) => void,
  ): void {
    const host = this.#host;
    const path = `${this.#directory}/${file.name}`;
    if (file.role === 'b') {
      checksumBase(host, { path, prefixes }, (checksum) => {
        this.#baseChecksum = checksum;
        done(true);
      });
      return;
    }
    this.#incrementCrc = undefined;
    if (file !== this.#manifest.increments[0]) {
      done(true);
      return;
    }
    const base = this.#baseChecksum;
    const stated = positions.resumePoints.contents;
    const at = stated?.at ?? 0;
    checksumRange(host, { path, prefixes, start: 0, end: at, crc: new Crc64() }, (crc) => {
      if (crc === undefined || base === undefined) {
        done(stated === undefined);
        return;
      }
      const isIntact = stated === undefined || stated.checksum === contentsChecksum(base, crc);
      if (!isIntact) {
        host.log(
          'warning',
          'The AOF was modified by another program, so its replication offset is not used.',
        );
      }
      const rest = { path, prefixes, start: at, end: Number.POSITIVE_INFINITY, crc };
      checksumRange(host, rest, (whole) => {
        this.#incrementCrc = whole;
        done(isIntact);
      });
    });
  }

  /** Records a file's outcome. Returns true if loading may continue. */
  #loaded(file: LogFile, outcome: FileOutcome, startUs: number): boolean {
    const { engine, log } = this.#host;
    if (outcome === 'ok' || outcome === 'truncated') {
      const kind = file.role === 'b' ? 'base' : 'incr';
      const seconds = (engine.monotonicUs() - startUs) / 1e6;
      log(
        'notice',
        `DB loaded from ${kind} file ${file.name}: ${seconds.toFixed(3)} seconds`,
        'life',
      );
    }
    const isGood = outcome === 'ok' || outcome === 'empty' || outcome === 'truncated';
    if (!isGood) this.#outcome = 'failed';
    else if (outcome === 'truncated') this.#outcome = 'truncated';
    return isGood;
  }

  #finish(): void {
    const { loading } = this.#host;
    if (loading.isRunning) loading.end();
    this.#done({
      outcome: this.#outcome,
      totalBytes: this.#totalBytes,
      resumePoint: this.#resumePoint,
      incrementCrc: this.#incrementCrc,
      baseBytes: this.#manifest.base === undefined ? 0 : (this.#sizes[0] ?? 0),
    });
  }
}

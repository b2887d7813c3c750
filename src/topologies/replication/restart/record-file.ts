/**
 * Writes the record of the server's own files, and tracks which version of it is durable. The
 * record's modification time is its version (`files-version.ts`).
 *
 * A lost or torn record only makes the replicas behave as in Redis, so no client waits for the
 * record's fsync.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { FilesVersion } from './files-version.ts';
import { endOf, formatLastLines, formatOwnRecord, type OwnRecord } from './own-record.ts';
import {
  createdMsOf,
  placeOf,
  recordPathOf,
  type Survey,
  type SurveyHost,
  statOf,
} from './survey.ts';

type RecordVersion = Pick<FilesVersion, 'place' | 'recordMs'>;

export class RecordFile {
  readonly #host: SurveyHost;
  /** The path at start-up, which a restart probably uses again. */
  readonly #surveyedPath: string | undefined;
  /** What was found or last written. */
  #text: string;
  /** The latest modification time that the record has had. */
  #latestMs: number;
  #place = 0;
  /** The time that this run gave the record, or 0 if a restart may not find that record. */
  #writtenMs = 0;
  /** The same, once a crash cannot bring back an earlier record that matches the files. */
  #durableMs = 0;

  constructor(host: SurveyHost, survey?: Survey) {
    this.#host = host;
    this.#surveyedPath = survey?.recordPath;
    this.#text = survey?.recordText ?? '';
    this.#latestMs = survey?.recordStat?.modifiedMs ?? 0;
  }

  get exists(): boolean {
    return this.#text !== '';
  }

  /** Undefined if a restart might find an earlier record, or none. */
  get durableVersion(): RecordVersion | undefined {
    return this.#durableMs === 0 ? undefined : { place: this.#place, recordMs: this.#durableMs };
  }

  /** Called when a new RDB file or a shutdown has outdated all earlier records, synced or not. */
  outdateEarlier(): void {
    this.#durableMs = this.#writtenMs;
  }

  /** Does nothing if the record is unchanged, unless it needs a new version. */
  write(record: OwnRecord, { needsNewVersion = false } = {}): void {
    const host = this.#host;
    const { disk } = host.platform;
    const text = formatOwnRecord(record);
    if (text === this.#text && !needsNewVersion) return;
    this.#text = text;
    const path = recordPathOf(host);
    // A new file has a new creation time, even if a copy of the old one is then written over it.
    if (endOf(record.state) !== 'crash') disk.unlinkNow(path);
    const file = disk.openNow(path, 'write');
    if (file instanceof Failure) return;
    const stat = statOf(host, path);
    const bytes = latin1Bytes(text + formatLastLines(createdMsOf(host, stat), stat?.inode));
    file.writeNow(bytes, 0, bytes.length);
    // After CONFIG SET dir or dbfilename, a restart may return to the previous record.
    const writtenMs = path === this.#surveyedPath ? this.#advanceTime(path) : 0;
    this.#writtenMs = writtenMs;
    if (writtenMs !== 0) this.#place = placeOf(host);
    file.sync((failed) => {
      if (failed === undefined && this.#writtenMs === writtenMs) this.#durableMs = writtenMs;
      file.close(() => {});
    });
    disk.syncDirectory(host.platform.host.currentDirectory(), () => {});
  }

  /** Returns the new record's time, which is later than the last even if the clock went back. */
  #advanceTime(path: string): number {
    const timeOf = () => statOf(this.#host, path)?.modifiedMs ?? 0;
    if (timeOf() <= this.#latestMs) {
      // The system may round the time down.
      this.#host.platform.disk.setModifiedNow?.(path, this.#latestMs + 2);
    }
    const modifiedMs = timeOf();
    this.#latestMs = Math.max(this.#latestMs, modifiedMs);
    return modifiedMs;
  }
}

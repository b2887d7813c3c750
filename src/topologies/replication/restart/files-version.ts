/**
 * How far a primary's files have come, so that a replica can prove that they were restored.
 *
 *   PLACE.RECORD_MS.AOF_BYTES.AOF_MS
 *
 * The primary sends `#VERSION\n` between two units of the stream, and the offset does not count it.
 * The replica returns it in its next handshake, as `REPLCONF capa files=VERSION`.
 *
 * (1) Earlier files alone prove nothing: they may be a stale directory or a damaged AOF. A copy
 *     keeps its modification time from before the version, but has a change time from after it.
 * (2) A false proof loses replicated writes, whereas a missed one only undoes a restore.
 */
import type { FileStat } from '../../../common/platform/disk.ts';
import type { Survey } from './survey.ts';

export const filesCapability = 'files=';
export const versionPrefix = '#';
export const versionLineBytesMax = 80;

const pattern = /^(\d{1,10})\.(\d{1,15})\.(\d{1,16})\.(\d{1,15})$/;

export interface FilesVersion {
  /** A checksum of the record's path and its directory's creation time, or else its inode. */
  readonly place: number;
  /** The modification time of the record in `record-file.ts`. It never goes back. */
  readonly recordMs: number;
  /** The synced bytes of the AOF's last file. */
  readonly aofBytes: number;
  /** When the primary first reported that size. */
  readonly aofMs: number;
}

export function formatFilesVersion({ aofBytes, aofMs, place, recordMs }: FilesVersion): string {
  return `${place}.${recordMs}.${aofBytes}.${aofMs}`;
}

export function isFilesVersion(text: string): boolean {
  return pattern.test(text);
}

/** False if the version is invalid. */
export function provesRestore(version: string, survey: Survey): boolean {
  const [, place, recordMs, aofBytes, aofMs] = pattern.exec(version)?.map(Number) ?? [];
  const { incrementStat: increment, recordStat: record } = survey;
  if (place !== survey.place || record === undefined) return false;
  if (record.modifiedMs !== recordMs) return wasPutBack(record, recordMs);
  return increment !== undefined && increment.sizeBytes < aofBytes && wasPutBack(increment, aofMs);
}

/** See (1). */
function wasPutBack({ modifiedMs, changedMs = modifiedMs }: FileStat, afterMs: number): boolean {
  return modifiedMs < afterMs && afterMs <= changedMs;
}

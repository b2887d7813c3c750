/**
 * The names of backup files. They contain everything needed to plan a restore, so a directory
 * listing is the whole catalog:
 *
 *   2026-12-21T14-00-00.125Z-5f0c9a1e-17-250000.rdb     a snapshot at that time, 250,000 keys
 *   2026-12-21T14-00-05.130Z-5f0c9a1e-17.aof            changes, complete up to that time
 *   2026-12-21T14-00-07.130Z-5f0c9a1e-18-c0ffee012345.aof       the same, up to a mark
 *   2026-12-21T14-00-00.125Z-5f0c9a1e-3.slots           the shard's slots from that time on
 *   2026-12-21T14-07-00.125Z-5f0c9a1e-0.handover        another server should take over
 *                            stream   number
 *
 * (1) A stream is a sequence of change files from one server, numbered consecutively. A snapshot
 *     has the number of the first change file that it does not include.
 * (2) Sorting by name sorts by time.
 * (3) A mark is a point in the primary's replication stream. All servers have the same data at that
 *     point, so the change file that follows a mark can come from a different server.
 */
import { isoText, momentOf } from '../../../common/base/calendar.ts';

export interface SnapshotFile {
  readonly is: 'snapshot';
  readonly name: string;
  readonly atMs: number;
  readonly stream: string;
  readonly number: number;
  readonly keys: number;
  readonly sizeBytes: number;
}

export interface ChangesFile {
  readonly is: 'changes';
  readonly name: string;
  /** The changes are complete up to this time. */
  readonly atMs: number;
  readonly stream: string;
  readonly number: number;
  /** The mark at which the file ends, or empty if it does not end at a mark; see (3). */
  readonly mark: string;
  readonly sizeBytes: number;
}

/** A file that lists the shard's slots. `number` is the shard's config epoch at `atMs`. */
export interface SlotsFile {
  readonly is: 'slots';
  readonly name: string;
  readonly atMs: number;
  readonly stream: string;
  readonly number: number;
  readonly sizeBytes: number;
}

/**
 * A file that asks another server to take over the change log. The server that writes `stream`
 * keeps uploading until another server has taken over. A stream that only fills a gap in the log
 * also gets such a file, so that no server waits for more changes from that stream.
 */
export interface HandoverFile {
  readonly is: 'handover';
  readonly name: string;
  readonly atMs: number;
  readonly stream: string;
  readonly number: number;
  readonly sizeBytes: number;
}

export type BackupFile = SnapshotFile | ChangesFile | SlotsFile | HandoverFile;

/** The prefix of a mark in the replication stream. */
export const cutMark = 'starling:cut ';
export const markDigits = 12;

/** Validates a mark that was received from the primary. The mark becomes part of a file name. */
export function isMark(text: string): boolean {
  return /^[0-9a-f]{12}$/.test(text);
}

const pattern =
  /^(\d{4}-\d\d-\d\dT)(\d\d)-(\d\d)-(\d\d\.\d{3})Z-([0-9a-f]{8})-(\d{1,15})(?:-(\d{1,15})\.rdb|(?:-([0-9a-f]{12}))?\.(aof)|\.(slots|handover))$/;

export function snapshotName(file: Omit<SnapshotFile, 'is' | 'name' | 'sizeBytes'>): string {
  return `${stamp(file.atMs)}-${file.stream}-${file.number}-${file.keys}.rdb`;
}

export function changesName({
  atMs,
  mark = '',
  number,
  stream,
}: Omit<ChangesFile, 'is' | 'name' | 'sizeBytes' | 'mark'> & { readonly mark?: string }): string {
  const end = mark === '' ? '' : `-${mark}`;
  return `${stamp(atMs)}-${stream}-${number}${end}.aof`;
}

export function slotsName(file: Omit<SlotsFile, 'is' | 'name' | 'sizeBytes'>): string {
  return `${stamp(file.atMs)}-${file.stream}-${file.number}.slots`;
}

export function handoverName({ atMs, stream }: Pick<HandoverFile, 'atMs' | 'stream'>): string {
  return `${stamp(atMs)}-${stream}-0.handover`;
}

/** Returns the name prefix for a time. It has no colons, which some systems forbid in names. */
export function stamp(ms: number): string {
  return isoText(ms).replaceAll(':', '-');
}

/** Returns the time with which a name starts, if it does. */
export function timeOfName(name: string): number | undefined {
  const found = /^(\d{4}-\d\d-\d\dT\d\d)-(\d\d)-(\d\d\.\d{3})Z/.exec(name);
  return found === null ? undefined : momentOf(found.slice(1).join(':'));
}

/** Returns undefined if the name is not that of a backup file. */
export function parseName(name: string, sizeBytes: number): BackupFile | undefined {
  const found = pattern.exec(name);
  if (found === null) return undefined;
  const [, date, hours, minutes, seconds, stream, number, keys, mark = '', aof, kind] = found;
  const atMs = momentOf(`${date}${hours}:${minutes}:${seconds}`);
  if (atMs === undefined) return undefined;
  const common = { name, atMs, stream, number: Number(number), sizeBytes };
  if (kind === 'slots' || kind === 'handover') return { is: kind, ...common };
  if (aof !== undefined) return { is: 'changes', ...common, mark };
  return { is: 'snapshot', ...common, keys: Number(keys) };
}

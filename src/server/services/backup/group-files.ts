/**
 * The `.settings` files in the backup of a Raft group; see docs/formats/backup.md. Each holds the
 * group's users and shared directives, and its name has the group's tag:
 *
 *   2026-12-21T14-00-00.125Z-9d41c07e-12.settings
 *                            group    term
 *
 * An empty file such as `cluster-3f9a61c07e12.shard` says that the group has been a shard.
 */
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { momentOf } from '../../../common/base/calendar.ts';
import { sha256Hex } from '../../../common/base/sha256.ts';
import type { Failure } from '../../../common/platform/failure.ts';
import { damagedFile, misplacedFile } from './file-faults.ts';
import { stamp } from './names.ts';
import type { StoredFile } from './store.ts';

export interface SettingsFile extends StoredFile {
  readonly atMs: number;
  readonly group: string;
  readonly term: number;
}

const pattern =
  /^(\d{4}-\d\d-\d\dT)(\d\d)-(\d\d)-(\d\d\.\d{3})Z-([0-9a-f]{8})-(\d{1,15})\.settings$/;

export function settingsName({ atMs, group, term }: Omit<SettingsFile, keyof StoredFile>): string {
  return `${stamp(atMs)}-${group}-${term}.settings`;
}

export function clusterFileName(cluster: string): string {
  return `cluster-${cluster}.shard`;
}

/** Returns the clusters that a listing has such files of. */
export function clustersIn(stored: readonly StoredFile[]): string[] {
  return stored.flatMap(({ name }) => /^cluster-([0-9a-f]{12})\.shard$/.exec(name)?.[1] ?? []);
}

/** Returns the `.settings` files of a listing, sorted by time. */
export function settingsFiles(stored: readonly StoredFile[]): SettingsFile[] {
  const files = stored.flatMap(({ name, sizeBytes }) => {
    const [, date, hours, minutes, seconds, group, term] = pattern.exec(name) ?? [];
    const atMs = date === undefined ? undefined : momentOf(`${date}${hours}:${minutes}:${seconds}`);
    return atMs === undefined ? [] : [{ name, sizeBytes, atMs, group, term: Number(term) }];
  });
  return files.sort((a, b) => a.atMs - b.atMs);
}

/**
 * Returns the file in effect at a time, or else the first. The clocks of successive leaders differ,
 * so among the files of one group the term decides first.
 */
export function settingsAt(files: readonly SettingsFile[], atMs: number): SettingsFile | undefined {
  const earlier = files.filter((file) => file.atMs <= atMs);
  const own = earlier.filter(({ group }) => group === earlier.at(-1)?.group);
  return own.sort((a, b) => a.term - b.term).at(-1) ?? files.at(0);
}

/** Returns the files that no restore to `fromMs` or later needs. */
export function outdatedSettings(files: readonly SettingsFile[], fromMs: number): SettingsFile[] {
  const needed = settingsAt(files, fromMs);
  return files.filter((file) => file.atMs <= fromMs && file !== needed);
}

export function encodeSettings(name: string, text: string): Uint8Array {
  const body = `#FILE:${name}\n${text}\n`;
  return latin1Bytes(`${body}${sha256Hex(latin1Bytes(body))}\n`);
}

export function decodeSettings(name: string, bytes: Uint8Array): string | Failure {
  const [heading, text, digest] = latin1(bytes, 0, bytes.length).split('\n');
  if (digest !== sha256Hex(latin1Bytes(`${heading}\n${text}\n`))) return damagedFile(name);
  return heading === `#FILE:${name}` ? text : misplacedFile(name);
}

/**
 * Reads and appends to the record of a run (`record.ts`).
 *
 * The file gets a modification time in the past, which its last line states. A copy that keeps
 * times keeps that one too, and no other copy can have it. The next start thus knows whether a data
 * file's new time can be an operator's `touch`.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import type { Disk, OpenHow } from '../../../common/platform/disk.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { directoryOf, writeFully } from '../directory/publish.ts';
import {
  formatRecord,
  parseRecord,
  type RunRecord,
  recordBytesMax,
  type StoredRecord,
} from './record.ts';

/** Every archive format and file system can represent a multiple of this. */
const timeStepMs = 2000;

type Sync = 'now' | 'later' | 'never';
type RecordPlatform = Pick<Platform, 'clock' | 'disk'>;

export function readRecord(disk: Disk, path: string): StoredRecord | undefined {
  return parseRecord(readText(disk, path));
}

/** Returns an empty string unless there is a regular file of a record's size. */
export function readText(disk: Disk, path: string): string {
  const stat = disk.statNow(path);
  if (stat instanceof Failure || stat.kind !== 'file' || stat.sizeBytes > recordBytesMax) return '';
  const text = disk.loadTextNow(path);
  return text instanceof Failure ? '' : text;
}

export function writeRecord(
  platform: RecordPlatform,
  path: string,
  { record, sync }: { readonly record: RunRecord; readonly sync: Sync },
): Failure | undefined {
  const { clock, disk } = platform;
  const writtenMs = (Math.floor(clock.nowMs() / timeStepMs) - 1) * timeStepMs;
  const line = formatRecord({ ...record, writtenMs });
  const stat = disk.statNow(path);
  const isNew = stat instanceof Failure;
  const put = (how: OpenHow): Failure | undefined => {
    const file = disk.openNow(path, how);
    if (file instanceof Failure) return file;
    const failed = writeFully(file, latin1Bytes(line));
    disk.setModifiedNow?.(path, writtenMs);
    if (sync === 'later' && failed === undefined) {
      file.datasync(() => file.close(() => {}));
      if (isNew) disk.syncDirectory(directoryOf(path), () => {});
      return undefined;
    }
    const unsynced = failed ?? (sync === 'now' ? file.datasyncNow() : undefined);
    file.closeNow();
    return (
      unsynced ?? (isNew && sync === 'now' ? disk.syncDirectoryNow(directoryOf(path)) : undefined)
    );
  };
  const isFull = !isNew && stat.sizeBytes + line.length > recordBytesMax;
  const failed = isFull ? disk.replaceTextNow(path, line) : put('append');
  if (isFull) disk.setModifiedNow?.(path, writtenMs);
  // The old record would choose the wrong file. On a full disk, its space suffices for the new one.
  return failed && put('write');
}

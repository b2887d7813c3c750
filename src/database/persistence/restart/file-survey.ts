/** Identifies an RDB file or an AOF without loading it. */
import { latin1 } from '../../../common/base/bytes.ts';
import { Checksum } from '../../../common/base/checksum.ts';
import type { Disk, FileStat } from '../../../common/platform/disk.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { type AofDirectory, isMissing } from '../aof/directory.ts';
import { isEmpty, lastIncrement, loadedFiles, type Manifest } from '../aof/manifest.ts';
import type { FoundAof, FoundRdb } from './file-choice.ts';

export const trailerBytes = 8;
/** The trailer of a file that was saved with `rdbchecksum no`. */
export const noChecksum = '\0'.repeat(trailerBytes);
/** An incremental file without commands holds only a few annotations. */
const annotationsBytesMax = 1024 * 1024;
/** An RDB file without data has only aux fields, which take less than this. */
const headBytes = 4096;
/** The last aux field, directly followed by the end marker. */
const emptyRdbPattern = /aof-(?:base|preamble)\xc0.\xff.{8}$/s;

/** Returns undefined if there is no regular file. The fingerprint survives copying. */
export function surveyRdb(disk: Disk, path: string): FoundRdb | undefined {
  const stat = disk.statNow(path);
  if (stat instanceof Failure) {
    return isMissing(stat)
      ? undefined
      : { fingerprint: stat.code, isEmpty: false, modifiedMs: 0, placedMs: 0, changedMs: 0 };
  }
  if (stat.kind !== 'file') return undefined;
  const { modifiedMs, sizeBytes } = stat;
  const head = readPart(disk, path, [0, headBytes]);
  const trailer = readPart(disk, path, [sizeBytes - trailerBytes, sizeBytes]);
  // The head has the time of the save.
  const sum =
    trailer === noChecksum
      ? new Checksum().text(head).value
      : [...trailer].map((byte) => byte.charCodeAt(0).toString(16).padStart(2, '0')).join('');
  return {
    fingerprint: `${sizeBytes} ${sum}`,
    isEmpty: sizeBytes === 0 || (head.length === sizeBytes && emptyRdbPattern.test(head)),
    modifiedMs,
    placedMs: placedMsOf(stat),
    changedMs: stat.changedMs ?? modifiedMs,
  };
}

/** Returns undefined if there is no AOF. */
export function surveyAof(directory: AofDirectory, manifest: Manifest): FoundAof | undefined {
  const { disk, hasOldLog, logName } = directory;
  if (isEmpty(manifest) && !hasOldLog) return undefined;
  const files = loadedFiles(manifest);
  const paths = files.length === 0 ? [logName] : files.map(({ name }) => directory.pathOf(name));
  let bytes = 0;
  let modifiedMs = 0;
  let placedMs = 0;
  // An AOF that is empty after a rewrite records that the data was deleted.
  let isUnused = files.length === 2 && files.every(({ sequence }) => sequence === 1);
  for (const path of paths) {
    const stat = disk.statNow(path);
    if (!(stat instanceof Failure)) {
      bytes += stat.sizeBytes;
      modifiedMs = Math.max(modifiedMs, stat.modifiedMs);
      placedMs = Math.max(placedMs, placedMsOf(stat));
    }
    isUnused &&= !(stat instanceof Failure) && hasNoData(disk, path, stat.sizeBytes);
  }
  const home = disk.statNow(directory.path);
  const increment = lastIncrement(manifest)?.sequence ?? 0;
  return {
    extent: [manifest.base?.sequence ?? 0, increment, bytes],
    isUnused,
    modifiedMs,
    placedMs,
    directoryMs: home instanceof Failure ? undefined : home.createdMs,
  };
}

function placedMsOf({ createdMs = 0, modifiedMs }: FileStat): number {
  return Math.max(createdMs, modifiedMs);
}

function hasNoData(disk: Disk, path: string, sizeBytes: number): boolean {
  if (sizeBytes > annotationsBytesMax) return false;
  const text = readPart(disk, path, [0, sizeBytes]);
  return text.length === sizeBytes && (/^(?:#.*\r\n)*$/.test(text) || emptyRdbPattern.test(text));
}

/** Returns the bytes [start, end) of a file, or as many of them as can be read. */
export function readPart(
  disk: Disk,
  path: string,
  [start, end]: readonly [number, number],
): string {
  const file = disk.openNow(path, 'read');
  if (file instanceof Failure) return '';
  const bytes = new Uint8Array(end - start);
  const count = file.readAtNow(Math.max(0, start), bytes, 0, bytes.length);
  file.closeNow();
  return count instanceof Failure ? '' : latin1(bytes, 0, count);
}

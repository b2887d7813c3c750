/** Reads what is in the data directory, without loading any data. It draws no conclusions. */
import { latin1 } from '../../../common/base/bytes.ts';
import { Checksum } from '../../../common/base/checksum.ts';
import type { Disk } from '../../../common/platform/disk.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { type AofDirectory, isMissing } from '../aof/directory.ts';
import {
  emptinessError,
  isEmpty,
  lastIncrement,
  loadedFiles,
  type Manifest,
  manifestName,
  parseManifest,
} from '../aof/manifest.ts';
import { type Change, changeOf, type FoundAof, type FoundRdb, type Survey } from './file-choice.ts';
import { readOldRecords } from './old-records.ts';
import {
  checksumOf,
  parseRecord,
  type RunRecord,
  recordPathOf,
  type Stamp,
  stampOf,
} from './record.ts';
import { readText } from './record-file.ts';

export const trailerBytes = 8;
/** The trailer of a file that was saved with `rdbchecksum no`. */
export const noChecksum = '\0'.repeat(trailerBytes);
/** An incremental file without commands holds only a few annotations. */
const annotationsBytesMax = 1024 * 1024;
/** An RDB file without data has only aux fields, which take less than this. */
const headBytes = 4096;
/** The last aux field, directly followed by the end marker. */
const emptyRdbPattern = /aof-(?:base|preamble)\xc0.\xff.{8}$/s;

/** The part of a survey that needs no parsed manifest. */
export interface RecordSurvey extends Omit<Survey, 'aof'> {
  /** True if the next start could not derive `record` again, even if this one loads no file. */
  readonly mustRewrite: boolean;
  /** True if `record` is exactly what is on disk. */
  readonly isCurrent: boolean;
}

/** Reads the last run's record, and applies it to the files that are there. */
export function surveyRecord(aof: AofDirectory, directory: string, rdbName: string): RecordSurvey {
  const { disk } = aof;
  const files = { rdb: surveyRdb(disk, `${directory}/${rdbName}`), manifest: manifestStamp(aof) };
  const path = recordPathOf(directory, rdbName);
  const state = readText(disk, path);
  const stored = parseRecord(state);
  if (stored === undefined) {
    const [own, history] = ['own', 'history'].map((it) => readText(disk, `.${rdbName}.${it}`));
    const lastRun = readText(disk, '.starling/last-run.json');
    const old = readOldRecords({ state, own, history, lastRun }, files);
    const mustRewrite = old.knowsAof && files.manifest === undefined;
    return { ...files, ...old, mustRewrite, isCurrent: false };
  }
  const { writtenMs, ...written } = stored;
  const stat = disk.statNow(path);
  const hasTimes = !(stat instanceof Failure) && stat.modifiedMs === writtenMs;
  const record = applied(written, files, { hasTimes, isAofEdited: isEdited(aof, written) });
  const isCurrent = hasTimes && JSON.stringify(record) === JSON.stringify(written);
  return { ...files, record, knowsAof: true, mustRewrite: !hasTimes, isCurrent };
}

/** `hasTimes` is false if the directory was copied without its times; see `record-file.ts`. */
function applied(
  written: RunRecord,
  { manifest, rdb }: Pick<Survey, 'manifest' | 'rdb'>,
  { hasTimes, isAofEdited }: { readonly hasTimes: boolean; readonly isAofEdited: boolean },
): RunRecord {
  const { before, peers } = written;
  const isUndone =
    changeOf(rdb, written.rdb) === 'replaced' && changeOf(rdb, before?.rdb) !== 'replaced';
  const record = before && isUndone ? { ...written, ...before, rdb: before.rdb } : written;
  // A new time is no statement of the operator if the record has one too.
  const isCopy = (change: Change): boolean => !hasTimes && change === 'touched';
  const isRdbCopy = isCopy(changeOf(rdb, record.rdb));
  const isAofCopy = isCopy(changeOf(manifest, record.manifest));
  const rdbChange = isRdbCopy ? 'none' : changeOf(rdb, record.rdb);
  const aofChange = isAofCopy ? 'none' : changeOf(manifest, record.manifest);
  return {
    ...record,
    before: undefined,
    ...(isRdbCopy && { rdb: stampOf(rdb) }),
    ...(isAofCopy && { manifest }),
    ...(!hasTimes && { isCopied: true }),
    peers: peers && {
      ...peers,
      isRdbOwn: peers.isRdbOwn && rdbChange === 'none',
      isAofOwn: peers.isAofOwn && aofChange === 'none' && !isAofEdited,
      ...((isRdbCopy || isAofCopy) && { isCopied: true }),
    },
  };
}

function isEdited(directory: AofDirectory, { finalAofBytes, peers }: RunRecord): boolean {
  if (finalAofBytes === undefined || peers === undefined) return false;
  const path = directory.pathOf(manifestName(directory.logName));
  const manifest = parseManifest(readText(directory.disk, path));
  return 'error' in manifest || surveyAof(directory, manifest)?.extent[2] !== finalAofBytes;
}

export function manifestStamp(directory: AofDirectory): Stamp | undefined {
  const path = directory.pathOf(manifestName(directory.logName));
  const stat = directory.disk.statNow(path);
  if (stat instanceof Failure) return undefined;
  return { fingerprint: checksumOf(readText(directory.disk, path)), modifiedMs: stat.modifiedMs };
}

/** Returns undefined if there is no regular file. The fingerprint survives copying. */
export function surveyRdb(disk: Disk, path: string): FoundRdb | undefined {
  const stat = disk.statNow(path);
  if (stat instanceof Failure) {
    return isMissing(stat) ? undefined : { fingerprint: stat.code, isEmpty: false, modifiedMs: 0 };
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
  };
}

/** Returns undefined if there is no AOF. */
export function surveyAof(directory: AofDirectory, manifest: Manifest): FoundAof | undefined {
  const { disk, hasOldLog, logName } = directory;
  if (isEmpty(manifest) && !hasOldLog) return undefined;
  const files = loadedFiles(manifest);
  const paths = files.length === 0 ? [logName] : files.map(({ name }) => directory.pathOf(name));
  let bytes = 0;
  // An AOF that is empty after a rewrite records that the data was deleted.
  let isUnused = files.length === 2 && files.every(({ sequence }) => sequence === 1);
  let isDamaged = false;
  for (const [i, path] of paths.entries()) {
    const stat = disk.statNow(path);
    if (!(stat instanceof Failure)) bytes += stat.sizeBytes;
    isDamaged ||=
      stat instanceof Failure || Boolean(files[i] && emptinessError(files[i], stat.sizeBytes));
    isUnused &&= !(stat instanceof Failure) && hasNoData(disk, path, stat.sizeBytes);
  }
  const increment = lastIncrement(manifest)?.sequence ?? 0;
  return { extent: [manifest.base?.sequence ?? 0, increment, bytes], isUnused, isDamaged };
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

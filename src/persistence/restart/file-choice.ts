/**
 * Decides whether a server starts from its RDB file or its AOF. `appendonly` decides, unless the
 * other file is certain to be the right one. The evidence is a record that the server writes when
 * it has both; see docs/formats/aof.md.
 *
 * (1) File times never decide against a file that has data, because copying a file changes them.
 * (2) A record applies only to the files that it identifies. If it is lost or stale, `appendonly`
 *     decides, and the other file counts as unique.
 * (3) If someone has put back the file that `appendonly` selects, it is loaded. A file was put back
 *     if it was created or written after the record, or lacks the time that a shutdown gave it.
 *     Its owner, mode and links do not matter.
 */
import { assert } from '../../base/assert.ts';

const unrecordedMs = -1;

/** How far an AOF has come: the sequence numbers of its base and its last file, and its size. */
export type AofExtent = readonly [base: number, increment: number, bytes: number];

export interface FilesRecord {
  /** The fingerprint of the RDB file, or empty if there was none. */
  readonly rdb: string;
  readonly aof: AofExtent;
  /** Which of the two has all the writes of the other. */
  readonly newer: 'rdb' | 'aof' | 'same';
  /** True if CONFIG SET enabled the AOF in the last run, which had started without it. */
  readonly isSwitchedOn: boolean;
  /** A file time that tells the recorded files from later copies; see (3). */
  readonly rdbChangedMs: number;
  /** The modification time that a shutdown gave the older file. No earlier copy has it. */
  readonly markedMs?: number | undefined;
}

export interface FoundRdb {
  readonly fingerprint: string;
  readonly isEmpty: boolean;
  readonly modifiedMs: number;
  /** When it was created or last written, whichever is later. */
  readonly placedMs: number;
  readonly changedMs: number;
}

export interface FoundAof {
  readonly extent: AofExtent;
  /** True if nothing was ever written to it. */
  readonly isUnused: boolean;
  readonly modifiedMs: number;
  readonly placedMs: number;
}

export interface FoundFiles {
  readonly rdb: FoundRdb | undefined;
  readonly aof: FoundAof | undefined;
  readonly record: FilesRecord | undefined;
}

export interface FileChoice {
  readonly loads: 'rdb' | 'aof';
  /** Why `appendonly` is overruled, if it is. */
  readonly because?: string;
  /** True if the file that is not loaded may be the only copy of some data. */
  readonly isOtherUnique: boolean;
}

export function chooseFile(found: FoundFiles, appendOnly: boolean): FileChoice {
  const choice = appendOnly ? withAofEnabled(found) : withAofDisabled(found);
  const overrules = (choice.loads === 'aof') !== appendOnly;
  assert(overrules === (choice.because !== undefined), 'file choice: an exception is explained');
  if (overrules && found.aof?.isUnused === false) {
    const record = validRecord(found);
    assert(
      record !== undefined,
      'file choice: only a valid record decides between files with data',
    );
    assert(
      appendOnly || !isPutBack(found.rdb, record),
      'file choice: a restored RDB file wins over a disabled AOF',
    );
  }
  return choice;
}

/**
 * Infers `appendonly` for the first start in Raft mode. The directive has no other effect there, so
 * the configuration may omit it. Modification times decide only if the record does not.
 */
export function inferAppendOnly(found: FoundFiles, isConfigured: boolean): boolean {
  const { aof, rdb } = found;
  if (aof === undefined) return false;
  if (isConfigured || rdb === undefined) return true;
  const record = validRecord(found);
  const isRecorded = record !== undefined && compare(aof.extent, record.aof) >= 0;
  return isRecorded || aof.modifiedMs > rdb.modifiedMs;
}

/**
 * Returns a new record if the AOF is shorter than recorded. Other writes would bring it to that
 * size, and it would then seem to contain the RDB file. An extent that every AOF exceeds says that
 * each file may have data of its own.
 */
export function recordOfShortAof({ aof, record }: FoundFiles): FilesRecord | undefined {
  if (aof === undefined || record === undefined || compare(aof.extent, record.aof) >= 0) {
    return undefined;
  }
  return { ...record, aof: [0, 0, 0], newer: 'rdb' };
}

function validRecord({ rdb, record }: FoundFiles): FilesRecord | undefined {
  return record?.rdb === (rdb?.fingerprint ?? '') ? record : undefined;
}

/** See (3). A record without a time is followed, as by the release that wrote it. */
function isPutBack(file: FoundRdb | FoundAof | undefined, { rdbChangedMs }: FilesRecord): boolean {
  return file !== undefined && rdbChangedMs !== unrecordedMs && file.placedMs > rdbChangedMs;
}

/** Applies (3) to the older of the two files. */
function isRestored(older: FoundRdb | FoundAof | undefined, record: FilesRecord): boolean {
  const { markedMs = older?.modifiedMs } = record;
  return isPutBack(older, record) || older?.modifiedMs !== markedMs;
}

function withAofEnabled(found: FoundFiles): FileChoice {
  const { aof, rdb } = found;
  const record = validRecord(found);
  if (rdb === undefined) return { loads: 'aof', isOtherUnique: false };
  // An AOF that began empty beside this RDB file says that the file's keys were deleted.
  const hasArrived = record === undefined && rdb.changedMs >= (aof?.modifiedMs ?? 0);
  if (aof === undefined || (aof.isUnused && hasArrived)) {
    if (rdb.isEmpty) return { loads: 'aof', isOtherUnique: false };
    return { loads: 'rdb', because: 'there is no AOF with data', isOtherUnique: false };
  }
  const growth = record === undefined ? -1 : compare(aof.extent, record.aof);
  // Release 0.3.0 also saved when it replayed a FLUSHALL from the AOF.
  const mayBeReplayed = rdb.isEmpty && record?.rdbChangedMs === unrecordedMs;
  // If both files are new, the whole directory has been copied.
  const isChosen = record !== undefined && isRestored(aof, record) && !isPutBack(rdb, record);
  if (record?.newer === 'rdb' && growth === 0 && !mayBeReplayed && !isChosen) {
    const because = 'it was saved after the AOF had stopped';
    return { loads: 'rdb', because, isOtherUnique: !aof.isUnused };
  }
  const isContained = record?.newer !== 'rdb' && growth >= 0;
  return { loads: 'aof', isOtherUnique: !isContained && !rdb.isEmpty };
}

function withAofDisabled(found: FoundFiles): FileChoice {
  const { aof, rdb } = found;
  const record = validRecord(found);
  if (aof === undefined || aof.isUnused) return { loads: 'rdb', isOtherUnique: false };
  const growth = record === undefined ? -1 : compare(aof.extent, record.aof);
  if (record?.newer !== 'aof' && growth === 0) return { loads: 'rdb', isOtherUnique: false };
  if (record?.isSwitchedOn === true && !isRestored(rdb, record) && growth >= 0) {
    const because = 'CONFIG SET had enabled it, and it is newer than the RDB file';
    return { loads: 'aof', because, isOtherUnique: true };
  }
  // Changing `appendonly` to `no` is the usual way to go back to a snapshot.
  return { loads: 'rdb', isOtherUnique: true };
}

function compare(one: AofExtent, other: AofExtent): number {
  return one[0] - other[0] || one[1] - other[1] || one[2] - other[2];
}

export function formatRecord(record: FilesRecord): string {
  const { aof, isSwitchedOn, newer, rdb, rdbChangedMs, markedMs } = record;
  return (
    `rdb ${rdb}\naof ${aof.join(' ')}\nnewer ${newer}\nswitched-on ${Number(isSwitchedOn)}\n` +
    (rdbChangedMs === unrecordedMs ? '' : `rdb-changed ${rdbChangedMs}\n`) +
    (markedMs === undefined ? '' : `backdated ${markedMs}\n`)
  );
}

const recordPattern =
  /^rdb (.*)\naof (\d+) (\d+) (\d+)\nnewer (rdb|aof|same)\nswitched-on ([01])\n(?:rdb-changed (\d+)\n)?(?:backdated (\d+)\n)?/;

/** Returns undefined if the text is invalid or incomplete. */
export function parseRecord(text: string): FilesRecord | undefined {
  const found = recordPattern.exec(text);
  if (found === null) return undefined;
  return {
    rdb: found[1],
    aof: [Number(found[2]), Number(found[3]), Number(found[4])],
    newer: found[5] as FilesRecord['newer'],
    isSwitchedOn: found[6] === '1',
    // Release 0.3.0 wrote no such line.
    rdbChangedMs: Number(found[7] ?? unrecordedMs),
    markedMs: found[8] === undefined ? undefined : Number(found[8]),
  };
}

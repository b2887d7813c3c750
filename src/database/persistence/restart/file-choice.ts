/**
 * Decides whether a server starts from its RDB file or its AOF. `appendonly` decides, unless the
 * other file is certain to be the right one. The evidence is a record that the server writes when
 * it has both (`state-record.ts`). All functions here are pure.
 *
 * (1) File times never decide against a file that has data, because copying a file changes them.
 * (2) A record applies only to the files that it identifies. If it is lost or stale, `appendonly`
 *     decides, and the other file counts as unique.
 * (3) If someone has put back the file that `appendonly` selects, it is loaded. A file was put back
 *     if it was created or written after the record, or lacks the time that a shutdown gave it.
 *     Its owner, mode and links do not matter.
 */
import { assert } from '../../../common/base/assert.ts';
import type { AofExtent, Relation, StateRecord } from './state-record.ts';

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
  /** When its directory was created, if that is known. */
  readonly directoryMs?: number | undefined;
}

export interface FoundFiles {
  readonly rdb: FoundRdb | undefined;
  readonly aof: FoundAof | undefined;
  readonly record: StateRecord | undefined;
}

export interface FileChoice {
  readonly loads: 'rdb' | 'aof';
  /** Why `appendonly` is overruled, if it is. */
  readonly because?: string;
  /** True if the file that is not loaded may be the only copy of some data. */
  readonly isOtherUnique: boolean;
}

/** What a configuration without the AOF turns off explicitly. `both` includes the snapshots. */
export type TurnedOff = 'nothing' | 'aof' | 'both';

export function chooseFile(
  found: FoundFiles,
  appendOnly: boolean,
  off: TurnedOff = 'aof',
): FileChoice {
  const choice = appendOnly ? withAofEnabled(found) : withAofDisabled(found, off);
  const overrules = (choice.loads === 'aof') !== appendOnly;
  assert(overrules === (choice.because !== undefined), 'file choice: an exception is explained');
  if (overrules && found.rdb !== undefined && found.aof?.isUnused === false) {
    const record = validRecord(found);
    assert(
      record !== undefined,
      'file choice: only a valid record decides between files with data',
    );
    assert(
      appendOnly || !isPutBack(found.rdb, record) || (off === 'nothing' && isCopied(found, record)),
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
  return relationOf(found, aof) !== 'unknown' || aof.modifiedMs > rdb.modifiedMs;
}

/**
 * Returns a new record if the AOF is shorter than recorded. Other writes would bring it to that
 * size, and it would then seem to contain the RDB file.
 */
export function recordOfShortAof({ aof, record }: FoundFiles): StateRecord | undefined {
  if (aof === undefined || record === undefined) return undefined;
  const { relation } = record;
  const isShort = relation.is !== 'unrelated' && compare(aof.extent, relation.aof) < 0;
  return isShort ? { ...record, relation: { is: 'unrelated' } } : undefined;
}

function validRecord({ rdb, record }: FoundFiles): StateRecord | undefined {
  return record?.rdb === (rdb?.fingerprint ?? '') ? record : undefined;
}

/** See (3). A record without a time is followed, as by the release that wrote it. */
function isPutBack(file: FoundRdb | FoundAof | undefined, { rdbChangedMs }: StateRecord): boolean {
  return file !== undefined && rdbChangedMs !== undefined && file.placedMs > rdbChangedMs;
}

/** Applies (3) to the older of the two files. */
function isRestored(older: FoundRdb | FoundAof | undefined, record: StateRecord): boolean {
  const { markedMs = older?.modifiedMs } = record;
  return isPutBack(older, record) || older?.modifiedMs !== markedMs;
}

/**
 * True if the RDB file is new only because the whole directory was copied. The AOF is then older
 * than its own directory, or has been written since the RDB file arrived.
 */
function isCopied({ aof, rdb }: FoundFiles, record: StateRecord): boolean {
  if (aof === undefined) return false;
  if (aof.modifiedMs < (aof.directoryMs ?? 0)) return true;
  return isPutBack(rdb, record) && aof.modifiedMs > (rdb?.placedMs ?? 0);
}

/** Returns how the files relate now: the recorded relation, and what the AOF has gained since. */
function relationOf(found: FoundFiles, { extent }: FoundAof): Relation['is'] | 'unknown' {
  const relation = validRecord(found)?.relation;
  if (relation === undefined) return 'unknown';
  if (relation.is === 'unrelated') {
    // An empty file in the format before Redis 7 cannot have data of its own.
    return extent.every((part) => part === 0) ? 'rdb-newer' : 'unrelated';
  }
  const growth = compare(extent, relation.aof);
  if (growth < 0) return 'unknown';
  if (growth === 0) return relation.is;
  return relation.is === 'rdb-newer' ? 'unrelated' : 'aof-newer';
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
  const relation = relationOf(found, aof);
  if (record !== undefined && relation === 'rdb-newer') {
    // Release 0.3.0 also saved when it replayed a FLUSHALL from the AOF.
    const mayBeReplayed = rdb.isEmpty && record.rdbChangedMs === undefined;
    // If both files are new, the whole directory has been copied.
    const isAofChosen = isRestored(aof, record) && !isPutBack(rdb, record);
    if (!mayBeReplayed && !isAofChosen) {
      const because = 'it was saved after the AOF had stopped';
      return { loads: 'rdb', because, isOtherUnique: !aof.isUnused };
    }
  }
  const isContained = relation === 'same' || relation === 'aof-newer';
  return { loads: 'aof', isOtherUnique: !isContained && !rdb.isEmpty };
}

function withAofDisabled(found: FoundFiles, off: TurnedOff): FileChoice {
  const { aof, rdb } = found;
  const record = validRecord(found);
  if (aof === undefined || aof.isUnused) return { loads: 'rdb', isOtherUnique: false };
  const relation = relationOf(found, aof);
  if (relation === 'same' || relation === 'rdb-newer')
    return { loads: 'rdb', isOtherUnique: rdb === undefined };
  if (record?.isSwitchedOn === true && !isRestored(rdb, record) && relation !== 'unknown') {
    const because = 'CONFIG SET had enabled it, and it is newer than the RDB file';
    return { loads: 'aof', because, isOtherUnique: true };
  }
  if (rdb === undefined && off !== 'both' && !isRetired(found, aof)) {
    return { loads: 'aof', because: 'there is no RDB file', isOtherUnique: false };
  }
  const isRdbChosen = !record || (isRestored(rdb, record) && !isCopied(found, record));
  if (off === 'nothing' && relation === 'aof-newer' && !isRdbChosen) {
    return { loads: 'aof', because: 'it is newer than the RDB file', isOtherUnique: false };
  }
  // Changing `appendonly` to `no` is the usual way to go back to a snapshot.
  return { loads: 'rdb', isOtherUnique: true };
}

/** True if the server has gone on without this AOF, even if its RDB file was deleted since. */
function isRetired({ record }: FoundFiles, { extent }: FoundAof): boolean {
  return record?.relation.is === 'rdb-newer' && compare(extent, record.relation.aof) === 0;
}

function compare(one: AofExtent, other: AofExtent): number {
  return one[0] - other[0] || one[1] - other[1] || one[2] - other[2];
}

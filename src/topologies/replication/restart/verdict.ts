/**
 * Decides whether a server has started from its own files, or from files that an operator has
 * restored. Replicas may overrule the first kind, but never the second (`rollback.ts`). All
 * functions here are pure, and `situations.test.ts` lists their verdicts.
 */

import { type FoundRecord, parseOwnRecord, type RunEnd } from './own-record.ts';
import { isRecorded, type Survey, type SurveyedFile } from './survey.ts';

export type FileOrigin =
  | { readonly is: 'none' | 'own' }
  /** `because` completes the log line `The data files count as restored:`. */
  | { readonly is: 'restored'; readonly because: string };

export interface FilesVerdict {
  readonly rdb: FileOrigin;
  readonly aof: FileOrigin;
  /** Undefined if no record that can be trusted says so. */
  readonly lastEnd: RunEnd | undefined;
  /** The part of the record that still applies. The new run begins with it. */
  readonly inherited: Omit<FoundRecord, 'createdMs' | 'end' | 'fileId'>;
}

/** What start-up has made of the files. */
export interface LoadFacts {
  readonly hasLoadedRdb: boolean;
  /** True if the data came with a replication ID and offset. */
  readonly hasPosition: boolean;
  readonly isEmpty: boolean;
  /** True if the AOF is enabled, and is not one that has yet to record its first write. */
  readonly isAofUsed: boolean;
  readonly hasRestoreFrom: boolean;
  /** True with `restore-if-empty` and without `restore-to`: no operator chooses the data. */
  readonly restoresAutomatically: boolean;
}

export interface SourceVerdict {
  /** As in `StartupReport`. */
  readonly source: 'none' | 'own' | 'other';
  /** Why the data counts as restored. Without this, `other` means that its age is unknown. */
  readonly because?: string;
}

export const disprovedReason = 'a replica knows that later ones were saved';

const noRecord: FilesVerdict['inherited'] = {
  rdb: undefined,
  aof: undefined,
  sentinels: 0,
  replicas: 0,
  restoredPosition: undefined,
  primaryVersion: '',
};

/** The verdict for a server that was told to ignore its directory. */
export const noFiles: FilesVerdict = {
  rdb: { is: 'none' },
  aof: { is: 'none' },
  lastEnd: undefined,
  inherited: noRecord,
};

/** `isDisproved` is true if a replica has shown that the record is a copy (`files-version.ts`). */
export function judgeFiles(survey: Survey, { isDisproved = false } = {}): FilesVerdict {
  const record = parseOwnRecord(survey.recordText);
  if (isDisproved) return allRestored(survey, record, disprovedReason);
  if (record === undefined) {
    return allRestored(survey, record, 'this server has no record of writing them');
  }
  // A record that was restored together with the files would vouch for them.
  const { createdMs, inode } = survey.recordStat ?? {};
  if ((record.createdMs ?? createdMs) !== createdMs || (record.fileId ?? inode) !== inode) {
    return allRestored(survey, record, 'their directory has been copied, or moved to another disk');
  }
  const rdb = isRecorded(survey.rdb, record.rdb) ? survey.rdb.stamp : undefined;
  const aof = isRecorded(survey.aof, record.aof) ? survey.aof.stamp : undefined;
  const { end, primaryVersion, replicas, sentinels } = record;
  const restoredPosition = rdb && record.restoredPosition;
  return {
    rdb: originOf(survey.rdb, rdb === undefined ? replaced('RDB file') : whyRdbIsChosen(end)),
    aof: originOf(survey.aof, aof === undefined ? replaced('AOF') : whyAofIsChosen(end)),
    lastEnd: end,
    inherited: { rdb, aof, sentinels, replicas, restoredPosition, primaryVersion },
  };
}

/** Decides what the server tells its replicas about the data that it has loaded. */
export function judgeSource(files: FilesVerdict, load: LoadFacts): SourceVerdict {
  const { aof, rdb } = files;
  const source = sourceOf(files, load);
  if (source !== 'other') return { source };
  if (rdb.is === 'none' && aof.is === 'none' && load.hasRestoreFrom) {
    return { source, because: 'restore-from has taken them from a backup' };
  }
  const origin = load.hasLoadedRdb || aof.is === 'none' ? rdb : aof;
  return origin.is === 'restored' ? { source, because: origin.because } : { source };
}

function sourceOf({ aof, rdb }: FilesVerdict, load: LoadFacts): SourceVerdict['source'] {
  const { hasPosition, isEmpty, restoresAutomatically } = load;
  const isRdbSkipped = restoresAutomatically && rdb.is === 'own' && !load.hasLoadedRdb;
  if ((rdb.is === 'none' || isRdbSkipped) && aof.is === 'none') {
    if (load.hasRestoreFrom && !restoresAutomatically) return 'other';
    if (isEmpty && !hasPosition) return 'none';
    return restoresAutomatically ? 'own' : 'other';
  }
  if (load.hasLoadedRdb) return rdb.is === 'own' ? 'own' : 'other';
  if (hasPosition) return aof.is === 'own' ? 'own' : 'other';
  // A restored snapshot without keys is not loaded in place of the AOF.
  if (!isEmpty || rdb.is === 'restored') return 'other';
  return load.isAofUsed ? 'other' : 'none';
}

/** What the record says about the deployment still applies. */
function allRestored(
  survey: Survey,
  record: FoundRecord | undefined,
  because: string,
): FilesVerdict {
  const { primaryVersion, replicas, sentinels } = record ?? noRecord;
  return {
    rdb: originOf(survey.rdb, because),
    aof: originOf(survey.aof, because),
    lastEnd: undefined,
    inherited: { ...noRecord, primaryVersion, replicas, sentinels },
  };
}

function originOf({ stat }: SurveyedFile, because: string | undefined): FileOrigin {
  if (stat === undefined) return { is: 'none' };
  return because === undefined ? { is: 'own' } : { is: 'restored', because };
}

function replaced(file: string): string {
  return `the ${file} is not the one that this server left`;
}

/** Returns why an unchanged RDB file counts as restored, if it does. */
function whyRdbIsChosen(end: RunEnd | undefined): string | undefined {
  return end === 'nosave' ? 'this server was stopped with SHUTDOWN NOSAVE' : undefined;
}

/** The same for an AOF. Its stamp does not show whether commands were cut off its end. */
function whyAofIsChosen(end: RunEnd | undefined): string | undefined {
  if (end === 'saved' || end === 'unsaved') {
    return 'after a shutdown, the AOF lacks writes only if it was edited or replaced';
  }
  return whyRdbIsChosen(end);
}

/**
 * Decides whether a server has started from its own files, or from files that an operator has
 * restored. Replicas may overrule the first kind, but never the second (`rollback.ts`). All
 * functions here are pure, and `situations.test.ts` lists their verdicts.
 */

import type { Survey } from '../../../database/persistence/restart/file-choice.ts';
import type { PeerRecord, RunEnd } from '../../../database/persistence/restart/record.ts';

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
  readonly inherited: PeerRecord;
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
  /** Set for own files that were copied without their times. `complete` ones have every write. */
  readonly copy?: 'complete' | 'partial' | undefined;
}

const noRecord: PeerRecord = {
  isRdbOwn: false,
  isAofOwn: false,
  sentinels: 0,
  replicas: 0,
  end: 'crash',
};

/** The verdict for a server that was told to ignore its directory. */
export const noFiles: FilesVerdict = {
  rdb: { is: 'none' },
  aof: { is: 'none' },
  lastEnd: undefined,
  inherited: noRecord,
};

export function judgeFiles({ manifest, rdb, record }: Omit<Survey, 'aof'>): FilesVerdict {
  const peers = record?.peers;
  if (peers === undefined) {
    const because = 'this server has no record of writing them';
    return { ...noFiles, rdb: originOf(rdb, because), aof: originOf(manifest, because) };
  }
  const { end, isAofOwn, isRdbOwn } = peers;
  return {
    rdb: originOf(rdb, isRdbOwn ? whyChosen(end) : replaced('RDB file')),
    aof: originOf(manifest, isAofOwn ? whyChosen(end) : replaced('AOF')),
    lastEnd: end,
    inherited: { ...peers, restoredPosition: isRdbOwn ? peers.restoredPosition : undefined },
  };
}

/** Decides what the server tells its replicas about the data that it has loaded. */
export function judgeSource(files: FilesVerdict, load: LoadFacts): SourceVerdict {
  const { aof, rdb } = files;
  const source = sourceOf(files, load);
  if (source === 'own' && files.inherited.isCopied) {
    return { source, copy: hasEveryWrite(files, load.hasLoadedRdb) ? 'complete' : 'partial' };
  }
  if (source !== 'other') return { source };
  if (rdb.is === 'none' && aof.is === 'none' && load.hasRestoreFrom) {
    return { source, because: 'restore-from has taken them from a backup' };
  }
  const origin = load.hasLoadedRdb || aof.is === 'none' ? rdb : aof;
  return origin.is === 'restored' ? { source, because: origin.because } : { source };
}

/** Returns true if a shutdown has left all writes of the last run in the loaded file. */
export function hasEveryWrite({ lastEnd }: FilesVerdict, hasLoadedRdb: boolean): boolean {
  return lastEnd === 'saved' || (lastEnd === 'unsaved' && !hasLoadedRdb);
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

function originOf(file: object | undefined, because: string | undefined): FileOrigin {
  if (file === undefined) return { is: 'none' };
  return because === undefined ? { is: 'own' } : { is: 'restored', because };
}

function replaced(file: string): string {
  return `the ${file} is not the one that this server left`;
}

/** Returns why an unchanged file counts as restored, if it does. */
function whyChosen(end: RunEnd): string | undefined {
  return end === 'nosave' ? 'this server was stopped with SHUTDOWN NOSAVE' : undefined;
}

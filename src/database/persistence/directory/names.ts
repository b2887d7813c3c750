/** The names of the temporary and the kept files in the data directory. */
import { isoText } from '../../../common/base/calendar.ts';

/** MARK stands for `Host.fileMark`, which tells the servers in one directory apart. */
const temporaryNames = {
  sync: 'temp-NUMBER.MARK.rdb',
  save: 'temp-MARK.rdb',
  backgroundSave: 'temp-MARK-NUMBER.rdb',
  copy: 'temp-previous-MARK.rdb',
  backup: 'temp-backup-MARK.rdb',
  /** That file while it is encrypted or downloaded. */
  backupPart: 'temp-backup-MARK.rdb.part',
  reload: 'temp-reload-MARK.rdb',
  rewrite: 'temp-rewriteaof-bg-MARK.aof',
  /** Only Redis writes this one. */
  rewriteChild: 'temp-rewriteaof-MARK.aof',
  lostWrites: 'temp-lost-writes-MARK.aof',
  lostSlots: 'temp-lost-slots-MARK.aof',
  image: 'temp-MARK.image',
  probe: 'temp-probe-MARK',
  spill: 'temp-MARK-NUMBER.spill',
} as const;

/** The prefix of a restore's files. It has no mark, so the next attempt overwrites them. */
export const restoreName = 'temp-restore';

export type TemporaryKind = keyof typeof temporaryNames;

export function temporaryName(kind: TemporaryKind, fileMark: string, number = 0): string {
  return temporaryNames[kind].replace('NUMBER', String(number)).replace('MARK', fileMark);
}

/** Returns the mark, which starts with a PID, if `name` is that of a temporary file. */
export function markOf(name: string): string | undefined {
  if (!name.startsWith('temp-')) return undefined;
  for (const [kind, template] of Object.entries(temporaryNames)) {
    const pattern = template
      .replaceAll('.', '\\.')
      // The number of a sync is a Unix time, which has more digits than any PID.
      .replace('NUMBER', kind === 'sync' ? '\\d{10}' : '\\d+')
      .replace('MARK', String.raw`(\d{1,9}(?:\.\d+|-[0-9a-f]{8})?)`);
    const mark = name.match(`^${pattern}$`)?.[1];
    if (mark !== undefined) return mark;
  }
  return undefined;
}

/** Why a file or directory was kept. */
export type KeptCause =
  'replaced-data' | 'replaced-aof' | 'lost-writes' | 'ignored-rdb' | 'damaged' | 'raft-divergence';

/** The end of the replication stream at the last shutdown. */
export const streamTailName = 'replication-tail';
export const raftDirectoryName = 'raft';
export const divergenceName = 'divergence.rdb';
export const damagedSuffix = '.damaged';
/** Releases up to 0.9.0 gave this to an RDB file that an embedded database did not load. */
const ignoredSuffix = '.ignored';
/** Captures the Unix time in milliseconds, three replication offsets and a number of commands. */
export const lostWritesPattern = /^lost-writes-(\d+)-(\d+)-(\d+)-(\d+)-(\d+)\.aof$/;
const infix = '.previous-';
const stampPattern = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d\.\d{3})Z$/;

/** `numbers` are those of `lostWritesPattern`. */
export function lostWritesName(numbers: readonly number[]): string {
  return `lost-writes-${numbers.join('-')}.aof`;
}

export function rdbCopyName(original: string, atMs: number): string {
  return original + infix + isoText(atMs).replace(/[-:]/g, '');
}

export function aofCopyName(original: string, number: number): string {
  return original + infix + number;
}

/** The values of `dbfilename`, `appenddirname` and `appendfilename`. */
export interface DataNames {
  readonly rdb: string;
  readonly aofDirectory: string;
  readonly aof: string;
}

/** Recognizes a kept file by its path in the directory. `time` is ISO 8601, if the name has one. */
export function parseKeptName(
  name: string,
  { aof, aofDirectory, rdb }: DataNames,
): { readonly cause: KeptCause; readonly time?: string } | undefined {
  const after = (prefix: string): string =>
    name.startsWith(prefix) ? name.slice(prefix.length) : '';
  const stamp = after(rdb + infix);
  if (stampPattern.test(stamp)) {
    return { cause: 'replaced-data', time: stamp.replace(stampPattern, '$1-$2-$3T$4:$5:$6Z') };
  }
  const lostMs = lostWritesPattern.exec(name)?.[1];
  if (lostMs !== undefined) return { cause: 'lost-writes', time: isoText(Number(lostMs)) };
  if (/^\d+$/.test(after(aofDirectory + infix))) return { cause: 'replaced-aof' };
  if (name === rdb + ignoredSuffix) return { cause: 'ignored-rdb' };
  const inRaft = after(`${raftDirectoryName}/`);
  if (inRaft === divergenceName) return { cause: 'raft-divergence' };
  return (inRaft || after(`${aof}.`)).endsWith(damagedSuffix) ? { cause: 'damaged' } : undefined;
}

/**
 * The record that one run of a server leaves for the next, and its encoding as `.DBFILENAME.state`.
 * It identifies files by their contents, so it stays valid in a copy of the directory. No other
 * file knows the format; see docs/formats/aof.md.
 *
 * Each change appends one line with the whole record, and the last intact line applies. A crash
 * therefore leaves the new record or the previous one.
 */
import { Checksum } from '../../../common/base/checksum.ts';

export interface RunRecord {
  /** The RDB file that the run found or last wrote. */
  readonly rdb: Stamp | undefined;
  /** When that file was written. Unlike its modification time, this outlasts a copy. */
  readonly savedMs: number;
  /** What applies if a crash has undone the last save. It is dropped when that is durable. */
  readonly before?: Pick<RunRecord, 'rdb' | 'relation' | 'savedMs'> | undefined;
  /** The AOF's manifest. */
  readonly manifest: Stamp | undefined;
  readonly relation: Relation;
  readonly aofUse: AofUse;
  readonly end: RunEnd;
  /** The size of the AOF at a shutdown. With any other size, someone has edited it. */
  readonly finalAofBytes?: number | undefined;
  /** True from a copy without times, which could hide a `touch`, until a start has loaded data. */
  readonly isCopied?: boolean | undefined;
  /** The address of the first server without options whose writes may be only in the AOF. */
  readonly writer?: string | undefined;
  readonly embedded?: EmbeddedRecord | undefined;
  /** Only a server that has taken part in replication has this. */
  readonly peers?: PeerRecord | undefined;
}

/** A different modification time shows that an operator has touched the file. */
export interface Stamp {
  readonly fingerprint: string;
  readonly modifiedMs: number;
}

/** How far an AOF has come: the sequence numbers of its base and its last file, and its size. */
export type AofExtent = readonly [base: number, increment: number, bytes: number];

/** When the AOF had this extent, the newer file had all the writes of the other. */
export interface Relation {
  readonly newer: 'rdb' | 'aof' | 'same' | 'neither';
  readonly extent: AofExtent;
}

/** Whether the run had its data in the AOF, and why. */
export type AofUse =
  | 'off'
  | 'on'
  /** The AOF was on although the configuration said otherwise, as after CONFIG SET. */
  | 'switched'
  /** An embedded database or a restore has made the directory, which has no other data file. */
  | 'sole';

/** `saved` and `unsaved` are shutdowns with and without a final snapshot. */
export type RunEnd = 'crash' | 'saved' | 'unsaved' | 'nosave';

/** What an embedded database needs to do without an operator. */
export interface EmbeddedRecord {
  /** The last AOF file, and how much of it was on disk. */
  readonly increment: string;
  readonly syncedBytes: number;
  /** The checksum of the backup directives. */
  readonly backup: string;
}

export interface PeerRecord {
  /** False while a file counts as restored, which lasts until the server is in sync again. */
  readonly isRdbOwn: boolean;
  readonly isAofOwn: boolean;
  /** True from a copy without times, which could hide a `touch`, until the next sync. */
  readonly isCopied?: boolean | undefined;
  /** How many Sentinels monitor the server. After a restart, they may take a while to connect. */
  readonly sentinels: number;
  /** How many replicas the server had when it was last in sync with another. */
  readonly replicas: number;
  /** The end of the last run that was in sync with another server. */
  readonly end: RunEnd;
  /** The position that replaces the one in a restored RDB file. */
  readonly restoredPosition?: string | undefined;
}

/** A record as it is stored, with the modification time that its file was given. */
export interface StoredRecord extends RunRecord {
  readonly writtenMs: number;
}

export const noExtent: AofExtent = [0, 0, 0];

export const blankRecord: RunRecord = {
  rdb: undefined,
  savedMs: 0,
  manifest: undefined,
  relation: { newer: 'neither', extent: noExtent },
  aofUse: 'off',
  end: 'crash',
};

/** The file is started again before it exceeds this size. */
export const recordBytesMax = 64 * 1024;

export function stampOf(file: Stamp | undefined): Stamp | undefined {
  return file && { fingerprint: file.fingerprint, modifiedMs: file.modifiedMs };
}

export function recordPathOf(directory: string, rdbName: string): string {
  return `${directory}/.${rdbName}.state`;
}

/** The leading newline ends a line that a crash has cut short. */
export function formatRecord(record: StoredRecord): string {
  const json = JSON.stringify(record);
  return `\n${checksumOf(json)} ${json}\n`;
}

/** Returns undefined if no line is intact. */
export function parseRecord(text: string): StoredRecord | undefined {
  for (const line of text.split('\n').reverse()) {
    const [, checksum, json] = /^(\d+) (\{.*\})/.exec(line) ?? [];
    if (json !== undefined && checksum === checksumOf(json)) return JSON.parse(json);
  }
  return undefined;
}

export function checksumOf(text: string): string {
  return String(new Checksum().text(text).value >>> 0);
}

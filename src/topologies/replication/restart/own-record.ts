/**
 * The record of which data files a server wrote and how its run ended, and its encoding as
 * `.DBFILENAME.own`. No other file knows the format; see docs/formats/ledger.md.
 */

export type ShutdownKind =
  /** With a final snapshot. */
  | 'saved'
  /** Without a final snapshot. */
  | 'unsaved'
  /** SHUTDOWN NOSAVE, with which the operator asks for the files as they are. */
  | 'nosave'
  /** The AOF could not be written, so it may lack writes although nobody has edited it. */
  | 'aof-failed';

/** How a run ended, as far as the next start can tell. */
export type RunEnd = 'crash' | 'saved' | 'unsaved' | 'nosave';

export interface OwnRecord {
  /** The stamp (`survey.ts`) of the RDB file, if that is the server's own. */
  readonly rdb: string | undefined;
  readonly aof: string | undefined;
  /** How many Sentinels monitor the server. After a restart, they may take a while to connect. */
  readonly sentinels: number;
  /** How many replicas the server had when it was last in sync with another. */
  readonly replicas: number;
  readonly state: 'running' | ShutdownKind;
  /** The position that replaces the one in a restored RDB file. */
  readonly restoredPosition: string | undefined;
  /** On a replica, the version of its files that the primary last reported, or empty. */
  readonly primaryVersion: string;
}

/** A record as a later start reads it. */
export interface FoundRecord extends Omit<OwnRecord, 'state'> {
  /** Undefined if release 0.4.0 wrote the record. */
  readonly end: RunEnd | undefined;
  /** The creation time that the record states for itself, if its file system had one. */
  readonly createdMs: number | undefined;
  /** Its own file ID, on NTFS. */
  readonly fileId: number | undefined;
}

export const recordBytesMax = 512;

/** Release 0.4.0 wrote only the first three lines. */
const pattern =
  /^rdb (.*)\naof (.*)\nsentinel (\d+)\n(?:replicas (\d+)\nend (crash|saved|unsaved|nosave)\n(?:restored (.*)\n)?(?:primary ([\d.]+)\n)?(?:id (\d+)\n)?created (\d+)\n)?$/;

/** Returns what a start concludes if it finds the record in this state. */
export function endOf(state: OwnRecord['state']): RunEnd {
  return state === 'running' || state === 'aof-failed' ? 'crash' : state;
}

/** Returns all lines but the last ones, which can be written only once the file exists. */
export function formatOwnRecord(record: OwnRecord): string {
  const { aof = '', primaryVersion, rdb = '', replicas, restoredPosition, sentinels } = record;
  return (
    `rdb ${rdb}\naof ${aof}\nsentinel ${sentinels}\n` +
    `replicas ${replicas}\nend ${endOf(record.state)}\n` +
    (restoredPosition === undefined ? '' : `restored ${restoredPosition}\n`) +
    (primaryVersion === '' ? '' : `primary ${primaryVersion}\n`)
  );
}

/**
 * NTFS gives a recreated file its old creation time, so there the file's ID must tell them apart.
 * Such an ID has a sequence number above its 48 low bits. Other systems may renumber their files.
 */
export function formatLastLines(createdMs: number, inode = 0): string {
  return `${inode >= 2 ** 48 ? `id ${BigInt(inode)}\n` : ''}created ${createdMs}\n`;
}

/** Returns undefined if the text is invalid or incomplete. */
export function parseOwnRecord(text: string): FoundRecord | undefined {
  const found = pattern.exec(text);
  if (found === null) return undefined;
  const [, rdb, aof, sentinels, replicas = 0, end, restored, primaryVersion = ''] = found;
  const [id, created] = found.slice(8);
  return {
    rdb: rdb || undefined,
    aof: aof || undefined,
    sentinels: Number(sentinels),
    replicas: Number(replicas),
    end: end as RunEnd | undefined,
    restoredPosition: restored || undefined,
    primaryVersion,
    createdMs: Number(created) || undefined,
    fileId: Number(id) || undefined,
  };
}

/**
 * The record of how a server's AOF relates to its RDB file, and its encoding as
 * `.DBFILENAME.state`. No other file knows the format; see docs/formats/aof.md.
 */

/** How far an AOF has come: the sequence numbers of its base and its last file, and its size. */
export type AofExtent = readonly [base: number, increment: number, bytes: number];

export type Relation =
  /** When the AOF had this extent, the newer file had all the writes of the other. */
  | { readonly is: 'rdb-newer' | 'aof-newer' | 'same'; readonly aof: AofExtent }
  /** Each file may have data of its own, however the AOF grows. */
  | { readonly is: 'unrelated' };

export interface StateRecord {
  /** The fingerprint of the RDB file, or empty if there was none. */
  readonly rdb: string;
  readonly relation: Relation;
  /** True if CONFIG SET enabled the AOF in the last run, which had started without it. */
  readonly isSwitchedOn: boolean;
  /** A file time that tells the recorded files from later copies. Release 0.3.0 wrote none. */
  readonly rdbChangedMs: number | undefined;
  /** The modification time that a shutdown gave the older file. No earlier copy has it. */
  readonly markedMs?: number | undefined;
}

export const recordBytesMax = 256;

const pattern =
  /^rdb (.*)\naof (\d+) (\d+) (\d+)\nnewer (rdb|aof|same)\nswitched-on ([01])\n(?:rdb-changed (\d+)\n)?(?:backdated (\d+)\n)?/;
const newerWords = { 'rdb-newer': 'rdb', 'aof-newer': 'aof', same: 'same' } as const;
/** Earlier releases read this as an RDB file that was newer, and an AOF that has grown since. */
const unrelatedLines = 'aof 0 0 0\nnewer rdb\n';

export function formatStateRecord(record: StateRecord): string {
  const { isSwitchedOn, markedMs, rdb, rdbChangedMs, relation } = record;
  return (
    `rdb ${rdb}\n${formatRelation(relation)}switched-on ${Number(isSwitchedOn)}\n` +
    (rdbChangedMs === undefined ? '' : `rdb-changed ${rdbChangedMs}\n`) +
    (markedMs === undefined ? '' : `backdated ${markedMs}\n`)
  );
}

function formatRelation(relation: Relation): string {
  if (relation.is === 'unrelated') return unrelatedLines;
  return `aof ${relation.aof.join(' ')}\nnewer ${newerWords[relation.is]}\n`;
}

/** Returns undefined if the text is invalid or incomplete. */
export function parseStateRecord(text: string): StateRecord | undefined {
  const found = pattern.exec(text);
  if (found === null) return undefined;
  const [, rdb, base, increment, bytes, newer, switchedOn, changed, marked] = found;
  const relation: Relation = {
    is: newer === 'same' ? 'same' : newer === 'rdb' ? 'rdb-newer' : 'aof-newer',
    aof: [Number(base), Number(increment), Number(bytes)],
  };
  return {
    rdb,
    relation: formatRelation(relation) === unrelatedLines ? { is: 'unrelated' } : relation,
    isSwitchedOn: switchedOn === '1',
    rdbChangedMs: changed === undefined ? undefined : Number(changed),
    markedMs: marked === undefined ? undefined : Number(marked),
  };
}

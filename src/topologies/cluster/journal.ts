/**
 * The events of a cluster node's failover journal, and their form in its file.
 *
 * (1) Each entry is one line in the file: ID, time in milliseconds, epoch, event, node and detail.
 *     A line replaces any earlier line with the same ID. IDs continue across restarts.
 * (2) Slots lost one at a time are merged into one entry. Otherwise a single resharding would push
 *     out all earlier entries.
 */
import {
  entriesMax,
  Journal,
  type JournalEntry,
  type JournalRecord,
} from '../../common/base/journal.ts';

export const journalEvents = [
  'suspected',
  'reachable',
  'reported',
  'failed',
  'recovered',
  'election-barred',
  'election-planned',
  'election-started',
  'election-expired',
  'election-won',
  'vote-granted',
  'vote-refused',
  'vote-received',
  'manual-failover',
  'promoted',
  'demoted',
  'follows',
  'slots-taken',
  'slots-lost',
  'writes-lost',
  'writes-unsaved',
  'writes-unconfirmed',
  'writes-confirmed',
  'migration-begun',
  'migration-ended',
  'state-ok',
  'state-fail',
] as const;

export type JournalEvent = (typeof journalEvents)[number];

type ClusterRecord = JournalRecord<JournalEvent>;
type ClusterEntry = JournalEntry<JournalEvent>;

/** Slots lost within this time of each other count as one migration. */
const moveMs = 60_000;

export class ClusterJournal extends Journal<JournalEvent> {
  /** Returns the new entry, or the existing entry that the record was merged into. */
  override add(record: ClusterRecord): ClusterEntry {
    const moveAt = record.event === 'slots-lost' ? this.#moveAt(record) : -1;
    if (moveAt < 0) return super.add(record);
    this.entries[moveAt] = { ...record, ...growth(this.entries[moveAt], record) };
    return this.entries[moveAt];
  }

  /**
   * Returns the index of the `slots-lost` entry to merge the record into, or -1. That entry need
   * not be the last one, because migrations to different nodes can be interleaved.
   */
  #moveAt({ atMs, detail, event, node }: JournalRecord): number {
    for (let at = this.entries.length - 1; at >= 0; at--) {
      const entry = this.entries[at];
      if (entry.event !== event || atMs - entry.atMs > moveMs) return -1;
      if (entry.node === node && lossOf(entry.detail).to === lossOf(detail).to) return at;
    }
    return -1;
  }

  /** Loads the entries from the contents of a journal file, skipping invalid lines. */
  read(text: string): void {
    const entries = new Map<number, ClusterEntry>();
    for (const line of text.split('\n')) {
      const entry = entryOf(line);
      if (entry !== undefined) entries.set(entry.entryId, entry);
    }
    this.entries = [...entries.values()].slice(-entriesMax);
  }

  /** The complete contents of the journal file. */
  get text(): string {
    return this.all.map(lineOf).join('');
  }
}

/**
 * Parses the `detail` field of a `slots-lost` entry, which has the form
 * `to=<node> count=<slots> …`.
 */
function lossOf(detail: string): { readonly to: string; readonly count: number } {
  const found = /^to=([^ ]+) count=(\d+)/.exec(detail);
  return { to: found?.[1] ?? '', count: Number(found?.[2] ?? 0) };
}

function growth(
  entry: JournalEntry,
  { detail }: JournalRecord,
): Pick<JournalEntry, 'entryId' | 'detail'> {
  const count = lossOf(entry.detail).count + lossOf(detail).count;
  return { entryId: entry.entryId, detail: detail.replace(/count=\d+/, `count=${count}`) };
}

export function lineOf({ atMs, detail, entryId, epoch, event, node }: JournalEntry): string {
  return `${entryId} ${atMs} ${epoch} ${event} ${node} ${detail}\n`;
}

function entryOf(line: string): ClusterEntry | undefined {
  const found = /^(\d+) (\d+) (\d+) ([a-z-]+) ([0-9a-f]{40}) (.*)$/.exec(line);
  const event = journalEvents.find((each) => each === found?.[4]);
  if (found === null || event === undefined) return undefined;
  const [entryId, atMs, epoch] = found.slice(1, 4).map(Number);
  return { entryId, atMs, epoch, event, node: found[5], detail: found[6] };
}

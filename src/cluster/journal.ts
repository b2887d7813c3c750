/**
 * The cluster journal records the failovers and role changes that this node observed or performed.
 * Merging the journals of all nodes gives a timeline of an incident.
 *
 * (1) The latest `entriesMax` entries are kept. IDs are consecutive, even across restarts.
 * (2) Each entry is one line in the file: ID, time in milliseconds, epoch, event, node and detail.
 *     A line replaces any earlier line with the same ID.
 * (3) Slots lost one at a time are merged into one entry. Otherwise a single resharding would push
 *     out all earlier entries.
 */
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

export interface JournalRecord {
  /** Unix milliseconds. */
  readonly atMs: number;
  readonly event: JournalEvent;
  /** ID of the node that the event concerns. */
  readonly node: string;
  /** The current epoch at the time of the event. */
  readonly epoch: number;
  readonly detail: string;
}

export interface JournalEntry extends JournalRecord {
  readonly entryId: number;
}

export const entriesMax = 1000;
/** Slots lost within this time of each other count as one migration. */
const moveMs = 60_000;

export class Journal {
  /** Oldest first. */
  #entries: JournalEntry[] = [];
  #nextId = 0;

  /** Returns the new entry, or the existing entry that the record was merged into. */
  add(record: JournalRecord): JournalEntry {
    const moveAt = record.event === 'slots-lost' ? this.#moveAt(record) : -1;
    if (moveAt >= 0) {
      const grown = { ...record, ...growth(this.#entries[moveAt], record) };
      this.#entries[moveAt] = grown;
      return grown;
    }
    const entry = { ...record, entryId: this.#nextId++ };
    this.#entries.push(entry);
    if (this.#entries.length > 2 * entriesMax) this.#entries = this.#entries.slice(-entriesMax);
    return entry;
  }

  /**
   * Returns the index of the `slots-lost` entry to merge the record into, or -1. That entry need
   * not be the last one, because migrations to different nodes can be interleaved.
   */
  #moveAt({ atMs, detail, event, node }: JournalRecord): number {
    for (let at = this.#entries.length - 1; at >= 0; at--) {
      const entry = this.#entries[at];
      if (entry.event !== event || atMs - entry.atMs > moveMs) return -1;
      if (entry.node === node && lossOf(entry.detail).to === lossOf(detail).to) return at;
    }
    return -1;
  }

  /** Returns the latest `count` entries, newest first. */
  latest(count: number): JournalEntry[] {
    return count <= 0 ? [] : this.#entries.slice(-Math.min(count, entriesMax)).reverse();
  }

  /** Loads the entries from the contents of a journal file, skipping invalid lines. */
  read(text: string): void {
    const entries = new Map<number, JournalEntry>();
    for (const line of text.split('\n')) {
      const entry = entryOf(line);
      if (entry !== undefined) entries.set(entry.entryId, entry);
    }
    this.#entries = [...entries.values()].slice(-entriesMax);
    this.#nextId = (this.#entries.at(-1)?.entryId ?? -1) + 1;
  }

  /** The complete contents of the journal file. */
  get text(): string {
    return this.#entries.slice(-entriesMax).map(lineOf).join('');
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

function entryOf(line: string): JournalEntry | undefined {
  const found = /^(\d+) (\d+) (\d+) ([a-z-]+) ([0-9a-f]{40}) (.*)$/.exec(line);
  const event = journalEvents.find((each) => each === found?.[4]);
  if (found === null || event === undefined) return undefined;
  const [entryId, atMs, epoch] = found.slice(1, 4).map(Number);
  return { entryId, atMs, epoch, event, node: found[5], detail: found[6] };
}

/**
 * A failover journal: the recent events that a cluster node, a Sentinel or a Raft member has seen.
 * Merging the journals of all of them gives the timeline of an incident.
 *
 * (1) The latest `entriesMax` entries are kept. IDs are consecutive.
 */
export interface JournalRecord<Event extends string = string> {
  /** Unix milliseconds. */
  readonly atMs: number;
  readonly event: Event;
  /** What the event concerns: a node's ID, a primary's name or a member's address. */
  readonly node: string;
  /** The epoch or term at the time of the event. */
  readonly epoch: number;
  readonly detail: string;
}

export interface JournalEntry<Event extends string = string> extends JournalRecord<Event> {
  readonly entryId: number;
}

export const entriesMax = 1000;

export class Journal<Event extends string = string> {
  /** Oldest first. It may hold more than `entriesMax`. */
  protected entries: JournalEntry<Event>[] = [];

  add(record: JournalRecord<Event>): JournalEntry<Event> {
    const entry = { ...record, entryId: (this.entries.at(-1)?.entryId ?? -1) + 1 };
    this.entries.push(entry);
    if (this.entries.length > 2 * entriesMax) this.entries = this.all;
    return entry;
  }

  /** Oldest first. */
  get all(): JournalEntry<Event>[] {
    return this.entries.slice(-entriesMax);
  }

  /** Returns the latest `count` entries, newest first. */
  latest(count: number): JournalEntry<Event>[] {
    return count <= 0 ? [] : this.entries.slice(-Math.min(count, entriesMax)).reverse();
  }
}

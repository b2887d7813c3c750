/** ACL LOG: recent denials, newest first. Repeats within a minute are merged into one entry. */
import { type HeapLog, type HeapUse, logEntryBytes } from '../../../storage/keyspace/heap-use.ts';

export type DenialReason = 'database' | 'command' | 'key' | 'channel' | 'auth' | 'tls-cert';
export type DenialContext = 'toplevel' | 'multi' | 'lua';

export interface DenialDetails {
  readonly reason: DenialReason;
  readonly context: DenialContext;
  /** The command, key, channel or database number. */
  readonly object: string;
  readonly user: string;
}

export interface DenialEntry extends DenialDetails {
  readonly id: number;
  readonly createdMs: number;
  updatedMs: number;
  count: number;
  /** The CLIENT INFO line from the latest occurrence. */
  client: string;
}

const groupingWindowMs = 60_000;
/** How many recent entries are searched for a match. */
const searchedEntriesMax = 10;

export class AclLog implements HeapLog {
  heapBytes = 0;
  readonly #heap: HeapUse;
  /** Oldest first. */
  #entries: DenialEntry[] = [];
  #lengthMax = 0;
  #nextId = 0;

  constructor(heap: HeapUse) {
    this.#heap = heap;
    heap.logs.push(this);
  }

  set lengthMax(length: number) {
    this.#lengthMax = length;
  }

  add(facts: DenialDetails, client: string, nowMs: number): void {
    const entries = this.#entries;
    const from = Math.max(0, entries.length - searchedEntriesMax);
    for (let i = entries.length - 1; i >= from; i--) {
      const entry = entries[i];
      if (!isSame(entry, facts) || Math.abs(nowMs - entry.updatedMs) > groupingWindowMs) continue;
      entry.count++;
      entry.updatedMs = nowMs;
      this.heapBytes += client.length - entry.client.length;
      entry.client = client;
      entries.splice(i, 1);
      entries.push(entry);
      this.#heap.trimLogs();
      return;
    }
    const id = this.#nextId++;
    const entry = { ...facts, id, createdMs: nowMs, updatedMs: nowMs, count: 1, client };
    entries.push(entry);
    this.heapBytes += bytesOf(entry);
    this.#drop(entries.length - this.#lengthMax);
    this.#heap.trimLogs();
  }

  dropOldest(): void {
    this.#drop(1);
  }

  #drop(count: number): void {
    for (const entry of this.#entries.splice(0, count)) this.heapBytes -= bytesOf(entry);
  }

  latest(count: number): DenialEntry[] {
    return count <= 0 ? [] : this.#entries.slice(-count).reverse();
  }

  reset(): void {
    this.#entries = [];
    this.heapBytes = 0;
  }
}

function bytesOf({ client, object, user }: DenialEntry): number {
  return logEntryBytes([client, object, user]);
}

function isSame(a: DenialDetails, b: DenialDetails): boolean {
  return (
    a.reason === b.reason && a.context === b.context && a.object === b.object && a.user === b.user
  );
}

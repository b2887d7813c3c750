/**
 * A bounded log of recent commands that were slow, had a large request or had a large reply.
 * Entries keep a truncated copy of the request, with secrets redacted.
 */
import { type HeapLog, type HeapUse, logEntryBytes } from '../../../storage/keyspace/heap-use.ts';
import type { Args } from '../args.ts';
import type { Session } from '../session.ts';

/** Limits on how much of a request is stored in an entry. */
export interface EntryLimits {
  readonly argumentsMax: number;
  readonly argumentBytesMax: number;
}

const defaultLimits: EntryLimits = { argumentsMax: 32, argumentBytesMax: 128 };
/** Entries live on the JavaScript heap, so each is capped regardless of the configuration. */
const entryBytesMax = 1 << 20;
/** Approximate overhead per argument. */
const wordOverheadBytes = 32;

export interface CommandLogEntry {
  readonly id: number;
  /** When the command ended, in Unix milliseconds. */
  readonly atMs: number;
  /** The duration in microseconds, or the size of the request or reply in bytes. */
  readonly value: number;
  readonly words: readonly string[];
  readonly address: string;
  readonly name: string;
}

export class CommandLog implements HeapLog {
  limits = defaultLimits;
  heapBytes = 0;
  readonly #heap: HeapUse;
  /** Oldest first, with consecutive ids. */
  readonly #entries = new Map<number, CommandLogEntry>();
  #lengthMax = 0;
  #nextId = 0;

  constructor(heap: HeapUse) {
    this.#heap = heap;
    heap.logs.push(this);
  }

  get length(): number {
    return this.#entries.size;
  }

  set lengthMax(entries: number) {
    this.#lengthMax = entries;
    this.#trim();
  }

  add(session: Session, args: Args, value: number, nowMs: number): void {
    if (this.#lengthMax === 0) return;
    const id = this.#nextId++;
    const entry = {
      id,
      atMs: nowMs,
      value,
      words: shownWords(args, this.limits),
      // Commands of a script have no client of their own.
      address: session.isScript ? '' : session.carrier.remoteAddress,
      name: session.name,
    };
    this.#entries.set(id, entry);
    this.heapBytes += bytesOf(entry);
    this.#trim();
    this.#heap.trimLogs();
  }

  /** Returns the latest entries, newest first. */
  latest(count: number): CommandLogEntry[] {
    const entries: CommandLogEntry[] = [];
    for (let id = this.#nextId - 1; entries.length < count; id--) {
      const entry = this.#entries.get(id);
      if (entry === undefined) break;
      entries.push(entry);
    }
    return entries;
  }

  reset(): void {
    this.#entries.clear();
    this.heapBytes = 0;
  }

  dropOldest(): void {
    const id = this.#nextId - this.#entries.size;
    this.heapBytes -= bytesOf(this.#entries.get(id) as CommandLogEntry);
    this.#entries.delete(id);
  }

  #trim(): void {
    while (this.#entries.size > this.#lengthMax) this.dropOldest();
  }
}

function bytesOf({ name, words }: CommandLogEntry): number {
  return logEntryBytes(words) + name.length;
}

/** Returns the request's arguments, truncated and redacted. */
export function shownWords(args: Args, limits = defaultLimits): string[] {
  const { argumentBytesMax, argumentsMax } = limits;
  const words: string[] = [];
  const isCut = args.count > argumentsMax;
  const shown = isCut ? argumentsMax - 1 : args.count;
  for (let i = 0, room = entryBytesMax; i < shown && room > 0; i++) {
    words.push(args.shown(i, Math.min(argumentBytesMax, room)));
    room -= words[i].length + wordOverheadBytes;
  }
  if (words.length < args.count) words.push(`... (${args.count - words.length} more arguments)`);
  return words;
}

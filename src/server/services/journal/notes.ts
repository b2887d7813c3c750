/**
 * A node's record of its own recent events: notices and warnings from its log, and events that are
 * not logged. Each entry is called a note.
 *
 * (1) The latest `entriesMax` notes are kept, each with at most `textMax` characters of text.
 * (2) A note that holds a count, such as the number of evicted keys, is updated in place for a
 *     minute. If a new note were added every second instead, these notes would push out all earlier
 *     events.
 */
import type { LogTopic } from '../../../database/engine/engine.ts';
export interface Note {
  readonly atMs: number;
  /** The type of the note. A `notice` or `warning` note holds a log line of that level. */
  readonly event: 'notice' | 'warning' | 'config' | 'evicted' | 'paused' | 'stalled';
  readonly text: string;
  readonly count: number;
  readonly topic?: Exclude<LogTopic, 'journaled'> | undefined;
}

const entriesMax = 1000;
const textMax = 512;
const growthMsMax = 60_000;

export class Notes {
  /** Oldest first. */
  #entries: Note[] = [];

  add(event: Note['event'], atMs: number, text: string, count = 1): void {
    this.addLine({ atMs, event, text }, count);
  }

  addLine(note: Omit<Note, 'count'>, count = 1): void {
    // A slice of a string keeps all of it in memory, so the part is copied.
    const text = note.text.length > textMax ? [...note.text.slice(0, textMax)].join('') : note.text;
    this.#entries.push({ ...note, text, count });
    if (this.#entries.length > 2 * entriesMax) this.#entries = this.#entries.slice(-entriesMax);
  }

  /**
   * Adds `count` to this event's latest note if that note is at most a minute old. Otherwise adds a
   * new note; see (2).
   */
  count(event: Note['event'], atMs: number, count: number): void {
    const at = this.#entries.findLastIndex((note) => note.event === event);
    const last = this.#entries[at];
    if (last === undefined || atMs - last.atMs > growthMsMax) this.add(event, atMs, '', count);
    else this.#entries[at] = { ...last, count: last.count + count };
  }

  between(fromMs: number, toMs: number): readonly Note[] {
    return this.#entries.slice(-entriesMax).filter(({ atMs }) => atMs >= fromMs && atMs <= toMs);
  }
}

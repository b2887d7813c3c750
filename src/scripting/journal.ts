/**
 * Records, in order, the external inputs of a script, such as the replies to its commands. A script
 * starts in plain mode, which is fast but cannot pause, and may have to restart from the beginning
 * in pausable mode (`lua/stop.ts`). The commands that the script has already run are not executed
 * again: the journal replays their results. Everything else in a script is deterministic.
 *
 *   off ── plain run ──▶ writing ─── restart ───▶ reading ── no more entries ──▶ off
 */
import { copyBytes } from '../base/bytes.ts';
import type { LuaValue } from '../lua/value.ts';

/**
 * The error with which a command was refused. `isCounted` is true if the error statistics already
 * include this error.
 */
interface CallError {
  readonly error: string;
  readonly isCounted: boolean;
}

/** An immutable value, the bytes of a reply, or an error to raise or return. */
export type Entry = LuaValue | Uint8Array | CallError | { readonly status: 'OK' };

/** The most common reply of write commands. */
export const okEntry: Entry = { status: 'OK' };

/** Marks a reply whose bytes are in `Journal.#replies`. The next entry is the reply's length. */
const replyEntry: Entry = { error: '', isCounted: false };

const entriesMax = 1_000_000;
const bytesMax = 128 * 1024 * 1024;
/** The capacity that the journal retains for the next script. Larger buffers are released. */
const entriesKept = 64;
const replyBytesKept = 4096;

export class Journal {
  #entries: Entry[] = [];
  #count = 0;
  #bytes = 0;
  #next = 0;
  #isWriting = false;
  /** The raw replies, concatenated. */
  #replies: Uint8Array = new Uint8Array(replyBytesKept);
  #repliesEnd = 0;
  #nextReplyAt = 0;

  get isWriting(): boolean {
    return this.#isWriting;
  }

  get isReading(): boolean {
    return this.#next < this.#count && !this.#isWriting;
  }

  /**
   * True if the journal has reached its memory limit. The script must then restart in pausable
   * mode, in which nothing more is recorded.
   */
  get isFull(): boolean {
    return this.#count > entriesMax || this.#bytes > bytesMax;
  }

  write(): void {
    this.#isWriting = true;
  }

  read(): void {
    this.#isWriting = false;
    this.#next = 0;
    this.#nextReplyAt = 0;
  }

  end(): void {
    if (this.#entries.length > entriesKept) this.#entries = [];
    else for (let i = 0; i < this.#count; i++) this.#entries[i] = undefined;
    if (this.#replies.length > replyBytesKept) this.#replies = new Uint8Array(replyBytesKept);
    this.#count = 0;
    this.#bytes = 0;
    this.#next = 0;
    this.#repliesEnd = 0;
    this.#isWriting = false;
  }

  add(entry: Entry): void {
    this.#entries[this.#count++] = entry;
    if (typeof entry === 'string') this.#bytes += entry.length;
  }

  /** Records a reply by copying the first `length` bytes of `bytes` into the journal. */
  addReply(bytes: Uint8Array, length: number): void {
    const at = this.#repliesEnd;
    const end = at + length;
    if (end > this.#replies.length) {
      const grown = new Uint8Array(Math.max(end, Math.min(2 * end, bytesMax)));
      grown.set(this.#replies);
      this.#replies = grown;
    }
    copyBytes(bytes, 0, length, this.#replies, at);
    this.#repliesEnd = end;
    this.#bytes += length;
    this.#entries[this.#count++] = replyEntry;
    this.#entries[this.#count++] = length;
  }

  next(): Entry {
    let entry = this.#take();
    if (entry === replyEntry) {
      const at = this.#nextReplyAt;
      this.#nextReplyAt = at + (this.#take() as number);
      entry = this.#replies.slice(at, this.#nextReplyAt);
    }
    if (this.#next === this.#count) this.end();
    return entry;
  }

  #take(): Entry {
    const entry = this.#entries[this.#next];
    this.#entries[this.#next++] = undefined;
    return entry;
  }
}

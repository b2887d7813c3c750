/**
 * A lock-free ring buffer of records in shared memory, with one writer and one reader thread.
 *
 *     header │ ...free... │ read next ─▶ record │ record │ record ◀─ written next │ ...free...
 *
 * A record has three parts: a word that holds the connection ID and the record's kind, the
 * payload's length, and the payload. Records never wrap around; a record of kind 0 pads the end of
 * the buffer.
 *
 * (1) The read and write positions only increase, modulo 2^32. Published data does not change until
 *     the reader has freed it.
 * (2) A reader sets its sleep flag and then checks for data again; a writer publishes and then
 *     checks the flag. Either the reader sees the data or the writer sees the flag, so no wake-up
 *     is lost. A writer that waits for space uses the same protocol.
 * (3) When the ring is full, mandatory records (`force`) are queued in the writer's own memory.
 *     Other records (`write`) are refused until that queue is empty.
 */
import { copyBytes } from '../../../common/base/bytes.ts';

/** Indexes of the header fields, each in its own cache line. */
const writtenAt = 0;
const freedAt = 16;
const isAsleepAt = 32;
const wantsRoomAt = 48;
const headerBytes = 256;

const ringBytes = 1 << 20;
const placeMask = ringBytes - 1;
const recordHeadBytes = 8;
const kindBits = 4;
const kindMask = (1 << kindBits) - 1;

/** The maximum payload of a record. */
export const recordBytesMax = 1 << 17;
/** The exclusive upper bound of connection IDs. */
export const idsMax = 1 << 16;

const filler = 0;
const nothing: Uint8Array = new Uint8Array(0);

export function makeRing(): SharedArrayBuffer {
  return new SharedArrayBuffer(headerBytes + ringBytes);
}

function sizeOf(length: number): number {
  return (recordHeadBytes + length + 7) & ~7;
}

interface Waiting {
  readonly kind: number;
  readonly id: number;
  readonly bytes: Uint8Array;
}

export class RingWriter {
  readonly #header: Int32Array;
  readonly #words: Int32Array;
  readonly #bytes: Uint8Array;
  #at = 0;
  #publishedAt = 0;
  /** A cached copy of the reader's position. */
  #freedAt = 0;
  #waiting: Waiting[] = [];
  #wasRefused = false;

  constructor(memory: SharedArrayBuffer) {
    this.#header = new Int32Array(memory, 0, headerBytes / 4);
    this.#words = new Int32Array(memory, headerBytes);
    this.#bytes = new Uint8Array(memory, headerBytes);
  }

  /**
   * Writes a record whose payload is bytes[start, end), which must not exceed `recordBytesMax`
   * bytes. Returns false if the ring is full.
   */
  write(kind: number, id: number, bytes: Uint8Array, start: number, end: number): boolean {
    if (this.#waiting.length === 0 && this.#put(kind, id, bytes, start, end)) return true;
    this.#wasRefused = true;
    return false;
  }

  /** Writes a mandatory record. If the ring is full, the bytes are copied and queued. */
  force(kind: number, id: number, bytes = nothing, start = 0, end = bytes.length): void {
    if (this.#waiting.length === 0 && this.#put(kind, id, bytes, start, end)) return;
    this.#waiting.push({ kind, id, bytes: bytes.slice(start, end) });
  }

  /** True if records are queued because the ring is full. */
  get isFull(): boolean {
    return this.#waiting.length > 0;
  }

  #put(kind: number, id: number, bytes: Uint8Array, start: number, end: number): boolean {
    const length = end - start;
    const size = sizeOf(length);
    let place = this.#at & placeMask;
    const left = ringBytes - place;
    const skipped = size > left ? left : 0;
    if (!this.#hasRoom(size + skipped)) return false;
    if (skipped > 0) {
      this.#head(place, filler, skipped - recordHeadBytes);
      place = 0;
    }
    this.#head(place, (id << kindBits) | kind, length);
    if (length > 0) copyBytes(bytes, start, end, this.#bytes, place + recordHeadBytes);
    this.#at = (this.#at + size + skipped) | 0;
    return true;
  }

  #head(place: number, word: number, length: number): void {
    this.#words[place >> 2] = word;
    this.#words[(place >> 2) + 1] = length;
  }

  #hasRoom(size: number): boolean {
    if (size <= ringBytes - ((this.#at - this.#freedAt) | 0)) return true;
    this.#freedAt = Atomics.load(this.#header, freedAt);
    return size <= ringBytes - ((this.#at - this.#freedAt) | 0);
  }

  /** Makes all records visible to the reader. Returns true if the reader must be woken. */
  publish(): boolean {
    this.#writeWaiting();
    if (this.#at === this.#publishedAt) return false;
    this.#publishedAt = this.#at;
    const header = this.#header;
    Atomics.store(header, writtenAt, this.#at);
    return (
      Atomics.load(header, isAsleepAt) === 1 &&
      Atomics.compareExchange(header, isAsleepAt, 1, 0) === 1
    );
  }

  #writeWaiting(): void {
    if (this.#waiting.length === 0) return;
    const waiting = this.#waiting;
    let done = 0;
    for (const { bytes, id, kind } of waiting) {
      if (!this.#put(kind, id, bytes, 0, bytes.length)) break;
      done++;
    }
    this.#waiting = waiting.slice(done);
  }

  /**
   * Called after `publish`. If the writer needs space, this asks the reader for a wake-up when
   * space is freed. Returns true if the reader has already freed some space.
   */
  waitsForRoom(): boolean {
    if (!this.#wasRefused && this.#waiting.length === 0) return false;
    const header = this.#header;
    Atomics.store(header, wantsRoomAt, 1);
    if (Atomics.load(header, freedAt) === this.#freedAt) return false;
    Atomics.store(header, wantsRoomAt, 0);
    return true;
  }

  /**
   * Returns true if a write was refused since the last call. The caller should then retry that
   * write.
   */
  mayRetry(): boolean {
    const wasRefused = this.#wasRefused;
    this.#wasRefused = false;
    return wasRefused;
  }

  /** True if the reader has freed every published record. */
  get isRead(): boolean {
    return Atomics.load(this.#header, freedAt) === this.#publishedAt;
  }
}

/** The reading side. Its fields describe the last record read; the payload is bytes[start, end). */
export class RingReader {
  readonly bytes: Uint8Array;
  kind = filler;
  id = 0;
  start = 0;
  end = 0;
  readonly #header: Int32Array;
  readonly #words: Int32Array;
  #at = 0;
  #freedAt = 0;
  #writtenAt = 0;

  constructor(memory: SharedArrayBuffer) {
    this.#header = new Int32Array(memory, 0, headerBytes / 4);
    this.#words = new Int32Array(memory, headerBytes);
    this.bytes = new Uint8Array(memory, headerBytes);
  }

  /** Reads the next record. Returns false if there is none. */
  next(): boolean {
    for (;;) {
      if (this.#at === this.#writtenAt) {
        this.#writtenAt = Atomics.load(this.#header, writtenAt);
        if (this.#at === this.#writtenAt) return false;
      }
      const place = this.#at & placeMask;
      const word = this.#words[place >> 2];
      const length = this.#words[(place >> 2) + 1];
      this.#at = (this.#at + sizeOf(length)) | 0;
      if (word === filler) continue;
      this.kind = word & kindMask;
      this.id = word >>> kindBits;
      this.start = place + recordHeadBytes;
      this.end = this.start + length;
      return true;
    }
  }

  /** Frees all records that were read. Returns true if the writer is waiting for space. */
  free(): boolean {
    if (this.#at === this.#freedAt) return false;
    this.#freedAt = this.#at;
    const header = this.#header;
    Atomics.store(header, freedAt, this.#at);
    return (
      Atomics.load(header, wantsRoomAt) === 1 &&
      Atomics.compareExchange(header, wantsRoomAt, 1, 0) === 1
    );
  }

  /** Requests a wake-up from the writer. Returns false if data has already arrived. */
  sleep(): boolean {
    const header = this.#header;
    Atomics.store(header, isAsleepAt, 1);
    if (Atomics.load(header, writtenAt) === this.#at) return true;
    Atomics.store(header, isAsleepAt, 0);
    return false;
  }

  /** Cancels the wake-up request, because this thread is running and will check the ring. */
  awake(): void {
    Atomics.store(this.#header, isAsleepAt, 0);
  }
}

/**
 * A session's pending output. `reply-writer.ts` encodes replies into chunks (buffers from a pool),
 * which are held here until they are sent. `ReplyChunks` is the base class of the reply writer, so
 * that the hot path reaches the current chunk without indirection.
 *
 *     full chunks, in order                     the current chunk
 *     [16 KiB ......][64 KiB ......][fitted]    [...............|          ]
 *                                                               ^ at       ^ limit
 *
 * An element that does not fit in the current chunk starts a new chunk. A *fitted* chunk is sized
 * for one long element. A *mark* is a position in the output: the number of bytes that were pending
 * when the mark was taken. It is valid within one command, unless the output is rewound past it.
 *
 * If a reply's element count is not known in advance, the writer leaves a *gap* as wide as the
 * longest header. Closing the gap writes the header and shifts the rest of that chunk left, so at
 * most one chunk is moved, however long the reply is.
 *
 * (1) A gap lies within one chunk.
 * (2) Gaps are closed in reverse order of opening, because closing one moves the bytes after it.
 * (3) The writer holds no buffer when nothing is pending.
 * (4) A chunk is returned to the pool exactly once. The exception is a chunk that the socket keeps
 *     to finish sending it later: that chunk is never returned.
 *
 * The *guard* limits the amount of pending output. If it refuses more, the writer overflows: it
 * drops everything pending and keeps overwriting one buffer. The command handler runs to
 * completion, but its reply is never sent.
 *
 * (5) The overflow state lasts until `reset`. Marks and gaps have no effect in that state.
 */
import { assert } from '../base/assert.ts';
import { copyBytes } from '../base/bytes.ts';
import { systemMemory } from '../base/system-memory.ts';
import {
  replyBacklogBytes,
  replyBufferBytes,
  replyLargeBufferBytes,
  replyPooledBytesMax,
} from './limits.ts';
import { ReplyBuffer, type ReplyBuffers } from './reply-buffers.ts';
import type { ReplyGuard, ReplySink } from './reply-sink.ts';

const noBuffer = new ReplyBuffer(0);

export class ReplyChunks {
  /** Without a guard, pending output is unlimited. */
  guard: ReplyGuard | undefined;

  protected readonly buffers: ReplyBuffers;
  protected buffer = noBuffer;
  protected bytes = noBuffer.bytes;
  protected at = 0;
  protected limit = 0;
  /** The chunks before the current one, their lengths, and their total length. */
  readonly #full: ReplyBuffer[] = [];
  readonly #fullEnds: number[] = [];
  #fullBytes = 0;
  #isOverflown = false;
  /** The last output did not fit in a small buffer, so the next reply starts in a large one. */
  #isLong = false;
  /** True if the sink (the connection) did not accept all output in the last `send`. */
  #isStalled = false;

  constructor(buffers: ReplyBuffers) {
    this.buffers = buffers;
  }

  /** Bytes pending. */
  get length(): number {
    return this.#fullBytes + this.at;
  }

  /** True if the output exceeded the guard's limit and is discarded. Handlers may stop early. */
  get isOverflown(): boolean {
    return this.#isOverflown;
  }

  /**
   * Reserves at least `length` bytes, for hot functions that encode many elements directly. Returns
   * the offset in `roomBytes` at which to write; the free space extends to `roomEnd`. After
   * writing, call `wroteTo` with the end offset.
   */
  roomFor(length: number): number {
    if (this.limit - this.at < length) this.room(length);
    return this.at;
  }

  get roomBytes(): Uint8Array {
    return this.bytes;
  }

  /** The same memory as `roomBytes`, for writing several bytes at a time. */
  get roomView(): DataView {
    return this.buffer.view;
  }

  get roomEnd(): number {
    return this.limit;
  }

  wroteTo(at: number): void {
    assert(at >= this.at && at <= this.limit, 'reply: the written bytes fit the reserved space');
    this.at = at;
  }

  /** Returns a mark for `rewind`, valid until the next `send`. */
  mark(): number {
    return this.length;
  }

  /** Discards everything written since the mark. */
  rewind(mark: number): void {
    assert(mark >= 0 && mark <= this.length, 'reply: the mark is within the pending bytes');
    if (this.#isOverflown) return;
    while (this.#fullBytes > mark) {
      this.#giveCurrent();
      const end = this.#fullEnds.pop() as number;
      this.#become(this.#full.pop() as ReplyBuffer, end);
      this.#fullBytes -= end;
    }
    this.at = mark - this.#fullBytes;
    if (this.length === 0) this.#giveCurrent();
  }

  /**
   * Like `rewind(0)`, but keeps the current buffer if it is small, as an exception to (3). Used
   * when the caller reads the reply directly from the buffer.
   */
  startOver(): void {
    if (this.#fullBytes === 0 && this.limit === replyBufferBytes) this.at = 0;
    else this.rewind(0);
  }

  /**
   * Moves everything written since the mark to an empty writer, which continues the reply. Marks
   * and gaps stay valid there, so its `length` includes the bytes before the mark.
   */
  protected moveTail(mark: number, other: ReplyChunks): void {
    assert(other.length === 0 && !this.#isOverflown, 'reply: a tail moves to an empty writer');
    const { length } = this;
    this.#endChunk();
    while (this.#fullBytes > mark) {
      let buffer = this.#full.pop() as ReplyBuffer;
      const end = this.#fullEnds.pop() as number;
      this.#fullBytes -= end;
      const kept = Math.max(0, mark - this.#fullBytes);
      if (kept > 0) {
        this.#become(buffer, kept);
        const isPooled = end - kept <= replyPooledBytesMax;
        buffer = isPooled ? this.buffers.takeLarge() : this.buffers.takeFitted(end - kept);
        copyBytes(this.bytes, kept, end, buffer.bytes, 0);
      }
      other.#full.unshift(buffer);
      other.#fullEnds.unshift(end - kept);
    }
    other.#fullBytes = length;
  }

  /** The inverse of `moveTail`. It appends the chunks without copying them. */
  protected takeChunks(other: ReplyChunks): void {
    if (!this.#isOverflown && !other.#isOverflown) {
      this.#endChunk();
      other.#endChunk();
      for (const buffer of other.#full.splice(0)) this.#full.push(buffer);
      for (const end of other.#fullEnds.splice(0)) {
        this.#fullEnds.push(end);
        this.#fullBytes += end;
      }
    }
    other.reset();
  }

  /** Drops everything pending. */
  reset(): void {
    this.#dropFull();
    this.#giveCurrent();
    this.#fullBytes = 0;
    this.#isOverflown = false;
  }

  /**
   * Writes pending chunks to the sink until it accepts no more. Returns true if everything was
   * sent; otherwise call again when the sink has drained. Bytes that the sink kept no longer count
   * in `length`. It also stops, and returns true, once fewer than `leftBytes` are left.
   */
  send(sink: ReplySink, leftBytes = 0): boolean {
    if (this.#isOverflown) this.reset();
    const full = this.#full;
    this.#isLong = this.length > replyBufferBytes;
    this.#isStalled = false;
    // Return early to avoid clearing the arrays. Setting an array's `length` takes 100 ns, even if
    // the array is already empty.
    if (full.length === 0) return this.#sendCurrent(sink);
    for (let i = 0; i < full.length; i++) {
      const buffer = full[i];
      const end = this.#fullEnds[i];
      this.#fullBytes -= end;
      const isTaken = sink.write(buffer.until(end), 0, end);
      if (isTaken) this.buffers.give(buffer);
      else this.#keptBySink(buffer);
      if (isTaken && this.length >= leftBytes) continue;
      full.splice(0, i + 1);
      this.#fullEnds.splice(0, i + 1);
      return isTaken;
    }
    full.length = 0;
    this.#fullEnds.length = 0;
    return this.#sendCurrent(sink);
  }

  /** Removes and returns all pending output as one array, for scripts and tests. */
  take(): Uint8Array {
    if (this.#isOverflown) this.reset();
    const taken = new Uint8Array(this.length);
    let at = 0;
    const isSent = this.send({
      write(bytes, start, end) {
        copyBytes(bytes, start, end, taken, at);
        at += end - start;
        return true;
      },
    });
    assert(isSent && at === taken.length, 'reply: all chunks were taken');
    return taken;
  }

  #sendCurrent(sink: ReplySink): boolean {
    const end = this.at;
    if (end === 0) {
      this.#giveCurrent();
      return true;
    }
    const buffer = this.buffer;
    this.#become(noBuffer, 0);
    if (!sink.write(buffer.until(end), 0, end)) {
      this.#keptBySink(buffer);
      return false;
    }
    this.buffers.give(buffer);
    return true;
  }

  #keptBySink(buffer: ReplyBuffer): void {
    this.#isStalled = true;
    this.buffers.abandon(buffer);
  }

  #become(buffer: ReplyBuffer, at: number): void {
    this.buffer = buffer;
    this.bytes = buffer.bytes;
    this.at = at;
    this.limit = buffer.bytes.length;
  }

  #giveCurrent(): void {
    if (this.limit > 0) this.buffers.give(this.buffer);
    this.#become(noBuffer, 0);
  }

  #endChunk(): void {
    if (this.at > 0) {
      this.#full.push(this.buffer);
      this.#fullEnds.push(this.at);
      this.#fullBytes += this.at;
      this.#become(noBuffer, 0);
    } else {
      this.#giveCurrent();
    }
  }

  /** Opens a chunk with room for `length` bytes. */
  protected room(length: number): void {
    if (this.#isOverflown) {
      this.#roomOverflown(length);
      return;
    }
    this.#endChunk();
    if (this.#isTooMuch(length)) {
      this.#dropFull();
      this.#isOverflown = true;
      this.#roomOverflown(length);
    } else if (this.#grows(length)) {
      return;
    } else if (length > replyPooledBytesMax) {
      this.#become(this.buffers.takeFitted(length), 0);
    } else if (length > replyBufferBytes || this.#full.length > 0 || this.#isLong) {
      const { buffers } = this;
      this.#become(this.#isBacklogged ? buffers.takeForBacklog() : buffers.takeLarge(), 0);
    } else {
      this.#become(this.buffers.takeSmall(), 0);
    }
  }

  /**
   * Moves a reply that has outgrown its small buffer to a large buffer. Returns false if the reply
   * is not in a small buffer, or if a large buffer has no room for `length` more bytes.
   */
  #grows(length: number): boolean {
    if (this.#full.length !== 1 || this.#fullEnds[0] !== this.#fullBytes) return false;
    const grown = this.buffers.grown(this.#full[0], this.#fullBytes + length);
    if (grown === undefined) return false;
    this.#full.pop();
    this.#become(grown, this.#fullEnds.pop() as number);
    this.#fullBytes = 0;
    return true;
  }

  #isTooMuch(length: number): boolean {
    if (this.guard === undefined) return false;
    const isFirst = this.#full.length === 0 && length <= replyBufferBytes;
    return !isFirst && !this.guard.allows(this.#fullBytes + length);
  }

  #roomOverflown(length: number): void {
    this.#fullBytes += this.at;
    if (this.limit >= length) this.at = 0;
    else this.#become(new ReplyBuffer(Math.max(length, replyBufferBytes)), 0);
  }

  #dropFull(): void {
    if (this.#full.length === 0) return;
    for (const buffer of this.#full) this.buffers.give(buffer);
    this.#full.length = 0;
    this.#fullEnds.length = 0;
  }

  /**
   * True if unsent output is piling up for a client. Always false for a writer without a guard,
   * because such a writer has no connection and its output is consumed immediately.
   */
  get #isBacklogged(): boolean {
    if (this.guard === undefined) return false;
    return this.#fullBytes >= (this.#isStalled ? replyLargeBufferBytes : replyBacklogBytes);
  }

  /**
   * True if a long element must be spread over pooled chunks. If memory is limited, that lets the
   * guard stop the element before an allocation fails.
   */
  protected get splitsElements(): boolean {
    return this.#isBacklogged || (systemMemory.isLimited && this.guard !== undefined);
  }

  /** Makes room for part of a long element. Returns the bytes available, excluding `slack`. */
  protected roomForPart(slack: number): number {
    if (this.limit - this.at <= slack) this.room(replyPooledBytesMax);
    return this.limit - this.at - slack;
  }

  /** Writes header[0, length) into the gap of `header.length` bytes at the mark, and closes it. */
  protected fillGap(mark: number, header: Uint8Array, length: number): void {
    if (this.#isOverflown) return;
    const gapBytes = header.length;
    assert(mark >= 0 && mark + gapBytes <= this.length, 'reply: the reserved gap still exists');
    let chunk = this.#full.length;
    let chunkStart = this.#fullBytes;
    while (mark < chunkStart) chunkStart -= this.#fullEnds[--chunk];
    const isCurrent = chunk === this.#full.length;
    const bytes = isCurrent ? this.bytes : this.#full[chunk].bytes;
    const end = isCurrent ? this.at : this.#fullEnds[chunk];
    const gap = mark - chunkStart;
    for (let i = 0; i < length; i++) bytes[gap + i] = header[i];
    const spare = gapBytes - length;
    bytes.copyWithin(gap + length, gap + gapBytes, end);
    if (isCurrent) {
      this.at -= spare;
    } else {
      this.#fullEnds[chunk] -= spare;
      this.#fullBytes -= spare;
    }
  }
}

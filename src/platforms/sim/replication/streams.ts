/**
 * The expected replication histories, against which servers are checked. Each replication ID has a
 * stream, whose owner is the primary that writes to it. A stream records the bytes that its owner
 * wrote and where it forked from its parent.
 *
 *     aaaa  0 ──────────── 1000 ─────────▶          parent of bbbb: aaaa at 1000
 *                            └── bbbb ──────▶
 *
 * (1) A position is a stream and an offset. A position at or before the fork belongs to the parent,
 *     so `positionOf` returns the same result for every ID that shares that point in history.
 * (2) Only the owner supplies a stream's bytes. The bytes that other servers apply are compared
 *     with the owner's bytes.
 */

/** Initial capacity of a stream's buffer. */
const bytesMin = 4096;

export interface StreamPosition {
  readonly stream: Stream;
  readonly offset: number;
}

export class Stream {
  readonly id: string;
  /** The server that appends to this stream: its name and its boot count (`ServerMember.run`). */
  readonly owner: string;
  readonly parent: StreamPosition | undefined;
  readonly number: number;
  /** The bytes at offsets [from, end) are known. Earlier ones were not observed. */
  from: number;
  end: number;
  /**
   * True if all bytes of the stream are known, starting from an empty data set or from the point
   * where the stream forked from its parent.
   */
  isWhole = true;
  /** Whether a command or a transaction begins at offset `from`. */
  beginsWithUnit = true;
  /** The owner has sent the bytes before this offset in its offer to take over. */
  promisedEnd = 0;
  #bytes = new Uint8Array(bytesMin);

  constructor(number: number, id: string, owner: string, begin: StreamPosition | number) {
    this.number = number;
    this.id = id;
    this.owner = owner;
    this.parent = typeof begin === 'number' ? undefined : begin;
    this.from = typeof begin === 'number' ? begin : begin.offset;
    this.end = this.from;
  }

  /** Appends bytes that the owner has written. */
  append(bytes: Uint8Array, start: number, end: number): void {
    const kept = this.end - this.from;
    const size = kept + end - start;
    if (size > this.#bytes.length) {
      const larger = new Uint8Array(2 * size);
      larger.set(this.#bytes.subarray(0, kept));
      this.#bytes = larger;
    }
    this.#bytes.set(bytes.subarray(start, end), kept);
    this.end += end - start;
  }

  /** Skips to `offset`, because the owner's bytes before it were not observed. */
  skipTo(offset: number): void {
    this.isWhole = false;
    this.beginsWithUnit = false;
    this.from = offset;
    this.end = offset;
  }

  /** Returns the known bytes at offsets [from, to). */
  slice(from: number, to: number): Uint8Array {
    const start = Math.max(from, this.from) - this.from;
    return this.#bytes.subarray(start, Math.max(start, to - this.from));
  }

  /** Compares the bytes with the stream at `offset`. Returns the first differing offset, if any. */
  differsAt(offset: number, bytes: Uint8Array, start: number, end: number): number | undefined {
    const skipped = Math.max(0, this.from - offset);
    let at = offset + skipped - this.from;
    for (let i = start + skipped; i < end; i++, at++) {
      if (this.#bytes[at] !== bytes[i] || at >= this.end - this.from) return this.from + at;
    }
    return undefined;
  }
}

export class Streams {
  readonly #byId = new Map<string, Stream>();

  all(): Iterable<Stream> {
    return this.#byId.values();
  }

  get(id: string): Stream | undefined {
    return this.#byId.get(id);
  }

  /** Starts a stream with a new ID, at an offset or as a fork of another stream. */
  begin(id: string, owner: string, begin: StreamPosition | number): Stream {
    const stream = new Stream(this.#byId.size, id, owner, begin);
    this.#byId.set(id, stream);
    return stream;
  }
}

/** Returns the same point in history on the oldest stream that contains it (1). */
export function positionOf(stream: Stream, offset: number): StreamPosition {
  let position: StreamPosition = { stream, offset };
  while (position.stream.parent !== undefined && offset <= position.stream.parent.offset) {
    position = { stream: position.stream.parent.stream, offset };
  }
  return position;
}

export function isSamePosition(a: StreamPosition, b: StreamPosition): boolean {
  return (
    a.offset === b.offset &&
    positionOf(a.stream, a.offset).stream === positionOf(b.stream, b.offset).stream
  );
}

/** Returns true if the history up to `early` is a prefix of the history up to `late`. */
export function leadsTo(early: StreamPosition, late: StreamPosition): boolean {
  return early.offset <= late.offset && isSamePosition(early, { ...late, offset: early.offset });
}

/**
 * Returns the chain of streams from the oldest ancestor to the given position. Each stream is
 * paired with the offset at which the chain leaves it or ends.
 */
export function pathTo({ offset, stream }: StreamPosition): StreamPosition[] {
  const path: StreamPosition[] = [{ stream, offset }];
  for (let { parent } = stream; parent !== undefined; parent = parent.stream.parent) {
    const [{ offset: until }] = path;
    path.unshift({ stream: parent.stream, offset: Math.min(until, parent.offset) });
  }
  return path;
}

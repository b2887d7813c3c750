/**
 * Follows the `#REPL` annotations of one AOF file while it is loaded, to find where its data and
 * its last write end in the replication stream. See docs/formats/aof.md.
 *
 * An annotation that directly follows a write gives that write's end. Otherwise the end is the
 * previous annotation's offset plus the bytes since.
 *
 * The ID of all zeros means that there is no stream. Writes under it have no position.
 */

const annotationPattern = /^#REPL:(\d{1,16})(?::-?\d+:([0-9a-f]{40}))?\r$/;
const noStream = '0'.repeat(40);

interface Position {
  readonly id: string;
  readonly offset: number;
}

export class StreamOffsets {
  /** The file offset at which the latest write ends, until an annotation follows. Otherwise -1. */
  writeEndAt = -1;
  /** `at` is the file offset at which the annotation ends, plus any resume points after it. */
  #annotation: (Position & { at: number }) | undefined;
  /** The latest position that has all writes so far. `lost` if a write has none. */
  #data: Position | 'lost' | undefined;
  #lastWriteOffset: number | undefined;

  /** Reads any annotation, which is at [from, to) in the file. */
  read(line: string, from: number, to: number): void {
    const found = annotationPattern.exec(line);
    const id = found?.[2] ?? this.#annotation?.id;
    if (found === null || id === undefined) return;
    if (this.writeEndAt === from) this.writeEndAt = to;
    else this.#placeWrite();
    // After a crash, the offsets of the next stream start again at 0.
    if (this.#annotation?.id === noStream && id !== noStream) this.#lastWriteOffset = 0;
    this.#annotation = { id, offset: Number(found[1]), at: to };
    if (id !== noStream) this.#data = this.#annotation;
    this.#placeWrite();
  }

  /** Passes over bytes that the stream does not have. */
  skip(count: number): void {
    this.#placeWrite();
    if (this.#annotation !== undefined) this.#annotation.at += count;
  }

  /** Returns the position that corresponds to a file offset after the latest annotation. */
  positionAt(fileAt: number): Position | undefined {
    if (this.#annotation === undefined) return undefined;
    const { at, id, offset } = this.#annotation;
    return { id, offset: offset + fileAt - at };
  }

  /**
   * Returns the value of the aux field `starling-position` for the data at the end of this file,
   * given that for its start. An empty string means that the data has no position.
   */
  dataPosition(before: string): string {
    this.#placeWrite();
    const data = this.#data;
    if (data === undefined) return before;
    if (data === 'lost') return '';
    const last = this.#lastWriteOffset ?? before.split(':').at(2);
    return last === undefined ? `${data.id}:${data.offset}` : `${data.id}:${data.offset}:${last}`;
  }

  #placeWrite(): void {
    if (this.writeEndAt < 0) return;
    const end = this.positionAt(this.writeEndAt);
    this.writeEndAt = -1;
    this.#data = end === undefined || end.id === noStream ? 'lost' : end;
    this.#lastWriteOffset = this.#data === 'lost' ? 0 : this.#data.offset;
  }
}

/**
 * Reads an RDB file in units. A unit is a piece of data that is decoded in one call, such as a
 * length or a string. If the buffer holds only part of a unit, more of the file is loaded and the
 * unit is decoded again. A compressed file is decompressed as it is read.
 */
import { Crc64 } from '../../common/base/crc64.ts';
import { Decompressor } from '../../database/persistence/compression/decompressor.ts';
import type { Expansion } from '../../database/persistence/rdb/expansion.ts';
import { missing, RdbInput, tooLong } from '../../database/persistence/rdb/rdb-input.ts';
import { compressedSignature } from '../../database/persistence/rdb/types.ts';
import type { Input } from '../file-input.ts';

/**
 * An error in the file. `isEnd` selects how the error is reported:
 *
 * - If true, `reason` is printed unchanged. This applies to errors in the file's structure and to
 *   the generic "Unexpected EOF" error.
 * - If false, the report also includes Redis's "Terminating server" warning. This applies if a
 *   value is corrupt, or if the file ends where Redis has a specific message (see `read`).
 */
export class Fault {
  readonly reason: string;
  readonly isEnd: boolean;

  constructor(reason: string, isEnd: boolean) {
    this.reason = reason;
    this.isEnd = isEnd;
  }
}

export class RdbSource {
  readonly input = new RdbInput();
  readonly crc = new Crc64();
  readonly #file: Input;
  /** The checksum covers the input up to this offset. */
  #summedAt = 0;
  #position = 0;
  readonly #decompressor: Decompressor | undefined;

  constructor(file: Input, expansion: Expansion) {
    this.#file = file;
    const { position } = file;
    const { length } = compressedSignature;
    const isCompressed = file.take(length, length).text === compressedSignature;
    file.position = position;
    file.isAtEnd = false;
    this.#decompressor = isCompressed ? new Decompressor(expansion) : undefined;
  }

  get hasFrameChecksum(): boolean {
    return this.#decompressor?.hasChecksum === true;
  }

  /** Reads the rest of a compressed frame, which includes its checksum. */
  finish(): void {
    if (this.#decompressor === undefined) return;
    if (this.input.at < this.input.end || this.#piece().length > 0) {
      throw new Fault('Unexpected data after the end of a compressed RDB', true);
    }
    this.#position = this.#decompressor.input.position;
  }

  /** Returns the next bytes of RDB data, or an empty array at their end. */
  #piece(): Uint8Array {
    const source = this.#decompressor;
    if (source === undefined) return this.#file.piece();
    for (;;) {
      const outcome = source.next();
      if (typeof outcome !== 'string') throw new Fault(outcome.lines.join(' '), true);
      if (outcome === 'done') return new Uint8Array(0);
      if (outcome === 'block' && source.block.length > 0) return source.block;
      if (outcome === 'block') continue;
      const piece = this.#file.piece();
      if (piece.length === 0) throw new Fault('Unexpected EOF reading RDB file', true);
      source.input.feed(piece, 0, piece.length);
    }
  }

  /** The number of bytes read. If the file ended early, this is the offset of the missing item. */
  get position(): number {
    return this.#position;
  }

  /**
   * Calls `unit` to decode one unit, and returns its non-negative result. Throws a `Fault` if the
   * data is invalid or ends early. `ended` is the message that Redis prints if the file ends at
   * this point. Omit it if Redis has no specific message.
   */
  read(unit: () => number, ended?: string): number {
    const { input } = this;
    input.mark();
    for (;;) {
      const outcome = unit();
      this.#position = input.position;
      if (outcome >= 0) return outcome;
      // Treat an oversized string as an early end of the file. On such a string Redis would either
      // hit EOF or run out of memory, and it reports both in the same way.
      const isShort = outcome === missing || input.reason === tooLong;
      if (!isShort) throw new Fault(input.reason, input.isRefused);
      if (outcome !== missing || !this.#feedAgain()) {
        throw new Fault(ended ?? 'Unexpected EOF reading RDB file', ended === undefined);
      }
    }
  }

  fail(reason: string): never {
    throw new Fault(reason, false);
  }

  /** Adds all bytes read so far to the checksum. */
  sum(): void {
    const { at, bytes } = this.input;
    this.crc.update(bytes, this.#summedAt, at);
    this.#summedAt = at;
  }

  /** Rewinds to the unit's start and loads enough to retry it. Returns false at end of file. */
  #feedAgain(): boolean {
    const { input } = this;
    input.rewind();
    this.sum();
    input.release();
    do {
      const piece = this.#piece();
      if (piece.length === 0) return false;
      input.feed(piece, 0, piece.length);
      if (!input.isFilled) input.release();
    } while (!input.isFilled);
    this.#summedAt = input.at;
    return true;
  }
}

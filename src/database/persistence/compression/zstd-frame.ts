/**
 * Reads one Zstandard frame (RFC 8878). The library fzstd decodes the blocks. This file gives it
 * one block at a time, so that the output stays bounded, and adds what the library lacks: limits
 * on the window and on the work per block, and verification of the checksum.
 */
import { Decompress } from 'fzstd';
import { joinBytes } from '../../../common/base/bytes.ts';
import { missing, type RdbInput } from '../rdb/rdb-input.ts';
import { more, whole } from '../rdb/value-builder.ts';
import type { FrameReader } from './decompressor.ts';
import { Xxh64 } from './xxhash.ts';
import { blockBytesMax, ZstdBlockCheck } from './zstd-block-check.ts';

const magic = 0xfd2f_b528 | 0;
const flagBits = { dictionary: 3, checksum: 4, reserved: 8, singleSegment: 32 } as const;
/** The largest window that the RFC asks decoders to support. Levels 1 to 19 stay within it. */
const windowBytesMax = 8 * 1024 * 1024;
const blockHeadBytes = 3;
/** The type of a block that stores one byte and repeats it. */
const repeatedBlock = 1;
const compressedBlock = 2;
const checksumBytes = 4;

export class ZstdFrame implements FrameReader {
  block: Uint8Array = new Uint8Array(0);
  hasChecksum = false;
  #hasHeader = false;
  readonly #content = new Xxh64();
  readonly #check = new ZstdBlockCheck();
  readonly #output: Uint8Array[] = [];
  readonly #decoder = new Decompress((block) => this.#output.push(block));

  step(input: RdbInput): number {
    if (!this.#hasHeader) return this.#header(input);
    if (!input.has(blockHeadBytes)) return missing;
    const { at, bytes } = input;
    const head = bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16);
    const isLast = (head & 1) !== 0;
    if (head >> 3 > blockBytesMax) return input.fail('A Zstandard block is too long');
    const type = (head >> 1) & 3;
    const length = blockHeadBytes + (type === repeatedBlock ? 1 : head >> 3);
    const isSummed = isLast && this.hasChecksum;
    if (input.skip(length + (isSummed ? checksumBytes : 0)) < 0) return missing;
    const block = bytes.subarray(at, at + length);
    const isBounded =
      type !== compressedBlock || this.#check.accepts(block.subarray(blockHeadBytes));
    if (!isBounded || !this.#decode(block, isLast)) {
      return input.fail('Invalid Zstandard block');
    }
    if (this.hasChecksum) this.#content.update(this.block);
    if (isSummed && this.#content.digest() !== input.int32(-checksumBytes)) {
      return input.fail('Wrong Zstandard checksum');
    }
    return isLast ? whole : more;
  }

  #header(input: RdbInput): number {
    if (!input.has(6)) return missing;
    const { at, bytes } = input;
    const flags = bytes[at + 4];
    if (input.int32(0) !== magic || (flags & flagBits.reserved) !== 0) {
      return input.fail('Invalid Zstandard frame header');
    }
    if ((flags & flagBits.dictionary) !== 0) return input.refuse('it needs a Zstandard dictionary');
    const isSingle = (flags & flagBits.singleSegment) !== 0;
    const sizeBytes = flags >> 6 === 0 ? Number(isSingle) : 1 << (flags >> 6);
    if (input.skip((isSingle ? 5 : 6) + sizeBytes) < 0) return missing;
    const header = Uint8Array.from(bytes.subarray(at, input.at));
    // The window of a single segment is the size of the content.
    const windowBytes = isSingle
      ? header.subarray(5).reduceRight((size, byte) => size * 256 + byte, 0)
      : 2 ** (10 + (header[5] >> 3)) * (1 + (header[5] & 7) / 8);
    if (windowBytes > windowBytesMax) {
      return input.refuse(`its Zstandard window of ${windowBytes} bytes exceeds 8 MiB`);
    }
    this.#hasHeader = true;
    this.hasChecksum = (flags & flagBits.checksum) !== 0;
    header[4] &= ~flagBits.checksum;
    return this.#decode(header, false) ? more : input.fail('Invalid Zstandard frame header');
  }

  /** Passes bytes to the library and sets `block`. Returns false if the library rejects them. */
  #decode(bytes: Uint8Array, isLast: boolean): boolean {
    try {
      // The library can keep the bytes, so it needs its own copy.
      this.#decoder.push(new Uint8Array(bytes), isLast);
    } catch {
      return false;
    }
    this.block = joinBytes(this.#output.splice(0));
    return true;
  }
}

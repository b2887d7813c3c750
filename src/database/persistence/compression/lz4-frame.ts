/**
 * Reads one frame in the LZ4 frame format, with linked or independent blocks, and verifies all of
 * its checksums.
 *
 * (1) `#window` holds the last 64 KiB of output, which a linked block can refer to, followed by
 *     the current block.
 */
import { assert } from '../../../common/base/assert.ts';
import { missing, type RdbInput } from '../rdb/rdb-input.ts';
import { more, whole } from '../rdb/value-builder.ts';
import type { FrameReader } from './decompressor.ts';
import { Xxh32 } from './xxhash.ts';

const magic = 0x184d_2204;
const flagBits = {
  dictionary: 1,
  contentSum: 4,
  contentSize: 8,
  blockSums: 16,
  independent: 32,
} as const;
/** The version bits and the reserved bit of the flags, and their required value. */
const fixedMask = 0xc2;
const fixedBits = 0x40;
const historyBytes = 64 * 1024;
const matchBytesMin = 4;
/** Copies up to this length are faster byte by byte. */
const shortBytes = 32;

export class Lz4Frame implements FrameReader {
  block = new Uint8Array(0);
  hasChecksum = false;
  #flags = 0;
  #blockBytesMax = 0;
  #window = new Uint8Array(0);
  /** The end of the output in `#window`. */
  #windowEnd = 0;
  readonly #content = new Xxh32();

  step(input: RdbInput): number {
    if (this.#flags === 0) return this.#header(input);
    if (!input.has(4)) return missing;
    const word = input.int32(0);
    if (word === 0) return this.#trailer(input);
    const length = word & 0x7fff_ffff;
    if (length > this.#blockBytesMax) return input.fail('An LZ4 block is too long');
    const sumBytes = (this.#flags & flagBits.blockSums) === 0 ? 0 : 4;
    const start = input.at + 4;
    if (input.skip(4 + length + sumBytes) < 0) return missing;
    const stored = input.bytes.subarray(start, start + length);
    if (sumBytes > 0 && new Xxh32().update(stored).digest() !== input.int32(-4)) {
      return input.fail('Wrong LZ4 block checksum');
    }
    const at = this.#keepHistory();
    assert(at + this.#blockBytesMax <= this.#window.length, 'LZ4: a block fits after the history');
    const target = this.#window.subarray(0, at + this.#blockBytesMax);
    if (word < 0) target.set(stored, at);
    this.#windowEnd = word < 0 ? at + length : decodeBlock(stored, target, at);
    if (this.#windowEnd < 0) return input.fail('Invalid LZ4 block');
    this.block = this.#window.subarray(at, this.#windowEnd);
    if ((this.#flags & flagBits.contentSum) !== 0) this.#content.update(this.block);
    return more;
  }

  #header(input: RdbInput): number {
    if (!input.has(6)) return missing;
    const { at, bytes } = input;
    const flags = bytes[at + 4];
    const sizeCode = bytes[at + 5] >> 4;
    const isValid = input.int32(0) === magic && (flags & fixedMask) === fixedBits;
    if (!isValid || sizeCode < 4 || sizeCode > 7) return input.fail('Invalid LZ4 frame header');
    if ((flags & flagBits.dictionary) !== 0) return input.refuse('it needs an LZ4 dictionary');
    if (input.skip((flags & flagBits.contentSize) === 0 ? 7 : 15) < 0) return missing;
    const sum = new Xxh32().update(bytes.subarray(at + 4, input.at - 1)).digest();
    if (((sum >> 8) & 0xff) !== bytes[input.at - 1]) return input.fail('Wrong LZ4 header checksum');
    this.#flags = flags;
    this.hasChecksum = (flags & (flagBits.blockSums | flagBits.contentSum)) !== 0;
    this.#blockBytesMax = 1 << (8 + 2 * sizeCode);
    this.#window = new Uint8Array(historyBytes + this.#blockBytesMax);
    return more;
  }

  #trailer(input: RdbInput): number {
    const hasSum = (this.#flags & flagBits.contentSum) !== 0;
    if (input.skip(hasSum ? 8 : 4) < 0) return missing;
    this.block = this.#window.subarray(0, 0);
    const isRight = !hasSum || this.#content.digest() === input.int32(-4);
    return isRight ? whole : input.fail('Wrong LZ4 content checksum');
  }

  /** Moves the output that the next block can refer to to the front. Returns its length. */
  #keepHistory(): number {
    if ((this.#flags & flagBits.independent) !== 0) return 0;
    const kept = Math.min(this.#windowEnd, historyBytes);
    this.#window.copyWithin(0, this.#windowEnd - kept, this.#windowEnd);
    return kept;
  }
}

/** Decodes a block into `target` from offset `first`. Returns the end of the output, or -1. */
function decodeBlock(block: Uint8Array, target: Uint8Array, first: number): number {
  let at = 0;
  let to = first;
  /** Completes a length of 4 bits. The result is NaN if the block ends within the length. */
  const lengthOf = (bits: number): number => {
    let length = bits;
    for (let goesOn = bits === 15; goesOn; goesOn = block[at++] === 255) length += block[at];
    return length;
  };
  for (;;) {
    const token = block[at++];
    const literals = lengthOf(token >> 4);
    if (!(at + literals <= block.length && to + literals <= target.length)) return -1;
    if (literals > shortBytes) target.set(block.subarray(at, at + literals), to);
    else for (let i = 0; i < literals; i++) target[to + i] = block[at + i];
    at += literals;
    to += literals;
    if (at === block.length) return to;
    const distance = block[at] | (block[at + 1] << 8);
    at += 2;
    const end = to + matchBytesMin + lengthOf(token & 15);
    if (distance === 0 || distance > to || at >= block.length || !(end <= target.length)) return -1;
    for (; to < end; to++) target[to] = target[to - distance];
  }
}

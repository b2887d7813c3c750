/**
 * Decodes chunks of samples, in the format described in `chunk-encoder.ts`. A chunk is either in
 * the arena (the off-heap memory that holds the data) or has just been read from a file.
 */
import { deltaWidths } from './chunk-encoder.ts';
import { chunkWords } from './layout.ts';
import type { Samples } from './samples.ts';

/** If a chunk is corrupt, the decoder can read up to this many bytes past the chunk's last bit. */
export const overreadBytes = 32;

const double = new Float64Array(1);
const doubleHalves = new Int32Array(double.buffer);

/**
 * Replaces the contents of `out` with the samples of the chunk whose header starts at word `head`.
 * Returns false if the data ends before the last sample.
 */
export function decodeChunk(words: Int32Array, head: number, out: Samples): boolean {
  const count = words[head + chunkWords.count];
  out.count = 0;
  out.reserve(count);
  out.count = count;
  if (words[head + chunkWords.isCompressed] !== 0) return decompress(words, head, out);
  const { halves, values } = out;
  for (let i = 0, at = head + chunkWords.data; i < count; i++, at += 4) {
    halves[2 * i] = words[at];
    halves[2 * i + 1] = words[at + 1];
    doubleHalves[0] = words[at + 2];
    doubleHalves[1] = words[at + 3];
    values[i] = double[0];
  }
  return true;
}

/**
 * Returns the 32 bits at bit offset `bit` in the chunk's data. The data starts at `words[data]`.
 */
function peek(words: Int32Array, data: number, bit: number): number {
  const at = data + (bit >>> 5);
  return (words[at] >>> bit) | ((words[at + 1] << 1) << ~bit);
}

/** @hot bench/time-series.ts */
function decompress(words: Int32Array, head: number, { count, halves, values }: Samples): boolean {
  const data = head + chunkWords.data;
  const bits = words[head + chunkWords.bits];
  let timeLow = words[head + chunkWords.firstTime];
  let timeHigh = words[head + chunkWords.firstTime + 1];
  let valueLow = words[head + chunkWords.firstValue];
  let valueHigh = words[head + chunkWords.firstValue + 1];
  let deltaLow = 0;
  let deltaHigh = 0;
  let leading = 0;
  let trailing = 0;
  let bit = 0;
  for (let i = 0; bit <= bits;) {
    halves[2 * i] = timeLow;
    halves[2 * i + 1] = timeHigh;
    doubleHalves[0] = valueLow;
    doubleHalves[1] = valueHigh;
    values[i] = double[0];
    if (++i >= count) return true;
    let control = peek(words, data, bit);
    if ((control & 1) === 0) {
      bit++;
      control >>= 1;
    } else {
      const zeros = ~control | 64;
      const ones = 31 - Math.clz32(zeros & -zeros);
      const width = deltaWidths[ones];
      bit += ones === 6 ? 6 : ones + 1;
      const low = (peek(words, data, bit) << -width) >> -width;
      const high = ones === 6 ? peek(words, data, bit + 32) : low >> 31;
      deltaLow = (deltaLow + low) | 0;
      deltaHigh = (deltaHigh + high + (deltaLow >>> 0 < low >>> 0 ? 1 : 0)) | 0;
      bit += width;
      control = peek(words, data, bit);
    }
    timeLow = (timeLow + deltaLow) | 0;
    timeHigh = (timeHigh + deltaHigh + (timeLow >>> 0 < deltaLow >>> 0 ? 1 : 0)) | 0;
    bit++;
    if ((control & 1) === 0) continue;
    bit++;
    if ((control & 2) !== 0) {
      leading = (control >>> 2) & 31;
      trailing = 63 - leading - ((control >>> 7) & 63);
      if (trailing < 0) return false;
      bit += 11;
    }
    if (trailing >= 32) {
      valueHigh ^= (peek(words, data, bit) << trailing) & (-1 >>> leading);
    } else {
      valueLow ^= peek(words, data, bit) << trailing;
      valueHigh ^= peek(words, data, bit + 32 - trailing) & (-1 >>> leading);
    }
    bit += 64 - leading - trailing;
  }
  return false;
}

/**
 * Estimates how much smaller uncompressed RDB data would be with `rdbcompression`. It compresses a
 * small sample at regular positions of the input, so each string counts according to its size.
 */
import { lzfCompress } from '../../../common/base/lzf.ts';

/** A prime, so that the samples do not keep hitting the same part of equally large records. */
const strideBytes = 65_521;
const sampleBytesMax = 4096;
/** Shorter strings are never compressed. */
const stringBytesMin = 21;

export class CompressionGauge {
  savedBytes = 0;
  /** The position of the next sample in the whole input. */
  #nextAt = strideBytes >> 1;
  readonly #scratch = new Uint8Array(sampleBytesMax);

  /** Takes the string bytes[start, end), which ends at `endAt` in the whole input. */
  sample(bytes: Uint8Array, start: number, end: number, endAt: number): void {
    for (; this.#nextAt < endAt; this.#nextAt += strideBytes) {
      const at = end - (endAt - this.#nextAt);
      if (at < start || end - start < stringBytesMin) continue;
      const from = Math.max(start, Math.min(at, end - sampleBytesMax));
      const length = Math.min(end - from, sampleBytesMax);
      const compressed = lzfCompress(bytes, from, from + length, this.#scratch, 0, length);
      if (compressed > 0) this.savedBytes += strideBytes * (1 - compressed / length);
    }
  }
}

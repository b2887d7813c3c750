/**
 * Decides which strings of a snapshot are worth trying to compress. LZF is slowest on data that it
 * cannot compress, and then takes most of a snapshot's time. After several consecutive samples that
 * saved almost nothing, the next strings are written as they are. The skipped part grows slowly, so
 * that little is lost if compressible and incompressible values alternate.
 */
const sampleBytes = 64 * 1024;
const skippedSamplesMax = 15;
const savedShareMin = 1 / 32;

export class CompressionSampler {
  #triedBytes = 0;
  #savedBytes = 0;
  #skippedBytesLeft = 0;
  #poorSamples = 0;

  /** A string that is larger than the rest of the skipped part begins the next sample. */
  skips(length: number): boolean {
    this.#skippedBytesLeft = Math.max(0, this.#skippedBytesLeft - length);
    return this.#skippedBytesLeft > 0;
  }

  tried(length: number, savedBytes: number): void {
    this.#triedBytes += length;
    this.#savedBytes += savedBytes;
    if (this.#triedBytes < sampleBytes) return;
    const isPoor = this.#savedBytes < savedShareMin * this.#triedBytes;
    this.#poorSamples = isPoor ? this.#poorSamples + 1 : 0;
    this.#skippedBytesLeft = Math.min(this.#poorSamples >> 2, skippedSamplesMax) * sampleBytes;
    this.#triedBytes = 0;
    this.#savedBytes = 0;
  }
}

/**
 * A set of block references that are taken out in the order of their addresses. It has one bit for
 * each possible reference into a chunk, which is at most 1/64 of the chunk's size.
 *
 * (1) Nothing is added after the first `take`.
 */
const chunkShift = 22;
const chunkWords = 1 << (chunkShift - 5);
const chunks = 1 << (32 - chunkShift);
const noBits = new Int32Array(0);

export class RefSet {
  readonly #bits = Array.from({ length: chunks }, () => noBits);
  /** All bits before this position are clear. */
  #chunk = 0;
  #word = 0;

  add(refs: Int32Array, count: number): void {
    const bits = this.#bits;
    for (let i = 0; i < count; i++) {
      const ref = refs[i];
      const chunk = ref >>> chunkShift;
      if (bits[chunk] === noBits) bits[chunk] = new Int32Array(chunkWords);
      bits[chunk][(ref >>> 5) & (chunkWords - 1)] |= 1 << (ref & 31);
    }
  }

  /** Moves the lowest references of one chunk to `refs`. Returns their number: 0 at the end. */
  take(refs: Int32Array): number {
    for (; this.#chunk < chunks; this.#chunk++) {
      const count = this.#takeFromChunk(refs);
      if (count > 0) return count;
      this.#bits[this.#chunk] = noBits;
      this.#word = 0;
    }
    return 0;
  }

  #takeFromChunk(refs: Int32Array): number {
    const bits = this.#bits[this.#chunk];
    const first = this.#chunk << chunkShift;
    let word = this.#word;
    let count = 0;
    while (word < bits.length && count < refs.length) {
      const set = bits[word];
      if (set === 0) {
        word++;
        continue;
      }
      const rest = set & (set - 1);
      bits[word] = rest;
      refs[count++] = first | (word << 5) | (31 - Math.clz32(set ^ rest));
    }
    this.#word = word;
    return count;
  }
}

/**
 * A running hash of all effects in a simulation. An effect is anything that was sent, written,
 * logged or randomly drawn, together with the machine and the time. Two runs of one seed must end
 * with the same hash. Any difference in an effect or its timing changes the hash. The hash function
 * is not cryptographic.
 */

export class EffectHash {
  #a = 0x243f6a88;
  #b = 0x85a308d3;

  addNumber(value: number): void {
    this.#add(value | 0);
    this.#add(Math.floor(value / 0x1_0000_0000) | 0);
  }

  addText(text: string): void {
    this.#add(text.length);
    for (let i = 0; i < text.length; i++) this.#add(text.charCodeAt(i));
  }

  addBytes(bytes: Uint8Array, start: number, end: number): void {
    this.#add(end - start);
    let at = start;
    if (end - start >= 8) {
      const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
      // Use two independent accumulators for speed. Most of the input is 2 KiB packets.
      let [a, b] = [this.#a, this.#b];
      for (; at + 8 <= end; at += 8) {
        a = Math.imul(a ^ view.getInt32(at, true), 0x85ebca6b);
        a = (a << 13) | (a >>> 19);
        b = Math.imul(b ^ view.getInt32(at + 4, true), 0xc2b2ae35);
        b = (b << 15) | (b >>> 17);
      }
      this.#a = a;
      this.#b = b;
    }
    for (; at < end; at++) this.#add(bytes[at]);
  }

  #add(word: number): void {
    const a = Math.imul(this.#a ^ word, 0x85ebca6b);
    this.#a = (a << 13) | (a >>> 19);
    const b = Math.imul((this.#b + word) | 0, 0xc2b2ae35);
    this.#b = b ^ (b >>> 15) ^ this.#a;
  }

  /** The hash as 16 hexadecimal digits. */
  get text(): string {
    return hex(this.#a) + hex(this.#b);
  }
}

function hex(word: number): string {
  return (word >>> 0).toString(16).padStart(8, '0');
}

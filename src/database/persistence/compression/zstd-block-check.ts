/**
 * Checks that a compressed Zstandard block (RFC 8878) takes bounded time to decode. The library
 * trusts a block in two places: it reads Huffman weights until their bits run out, which is never
 * if each takes no bits, and it copies every sequence, however far beyond the end of the block.
 */

/** A decoding table of Finite State Entropy (FSE), indexed by state. */
interface Table {
  readonly accuracy: number;
  readonly symbols: number[];
  readonly bits: number[];
  readonly bases: number[];
}

export const blockBytesMax: number = 128 * 1024;
const literalTypes = { raw: 0, repeated: 1, huffman: 2 } as const;
const modes = { predefined: 0, single: 1, described: 2 } as const;
const weightsAccuracyMax = 6;
const symbolsMax = 256;

const repeat = (count: number, value: number): number[] => new Array(count).fill(value);
/** The number of extra bits of each length code, and the shortest length that it stands for. */
const literalBits = [
  ...repeat(16, 0),
  1,
  1,
  1,
  1,
  2,
  2,
  3,
  3,
  4,
  6,
  7,
  8,
  9,
  10,
  11,
  12,
  13,
  14,
  15,
  16,
];
const matchBits = [
  ...repeat(32, 0),
  1,
  1,
  1,
  1,
  2,
  2,
  3,
  3,
  4,
  4,
  5,
  7,
  8,
  9,
  10,
  11,
  12,
  13,
  14,
  15,
  16,
];
const literalBases = basesOf(literalBits, 0);
const matchBases = basesOf(matchBits, 3);

/** Literal lengths, offsets and match lengths, in the order of their tables. */
const kinds = [
  {
    accuracyMax: 9,
    predefined: tableOf(6, [
      4,
      3,
      ...repeat(11, 2),
      1,
      1,
      1,
      ...repeat(9, 2),
      3,
      2,
      ...repeat(5, 1),
      ...repeat(4, -1),
    ]),
  },
  {
    accuracyMax: 8,
    predefined: tableOf(5, [...repeat(6, 1), 2, 2, 2, ...repeat(15, 1), ...repeat(5, -1)]),
  },
  {
    accuracyMax: 9,
    predefined: tableOf(6, [1, 4, 3, ...repeat(6, 2), ...repeat(37, 1), ...repeat(7, -1)]),
  },
];

/** Must see every compressed block of a frame, because a block can reuse the previous tables. */
export class ZstdBlockCheck {
  readonly #tables: (Table | undefined)[] = [];
  #bytes: Uint8Array = new Uint8Array(0);
  #bitAt = 0;

  /** `bytes` is the block without its header. */
  accepts(bytes: Uint8Array): boolean {
    this.#bytes = bytes;
    this.#bitAt = 0;
    if (!this.#skipLiterals()) return false;
    const first = this.#next(8);
    if (first === 0) return true;
    let count = first;
    if (first === 255) count = 0x7f00 + this.#next(16);
    else if (first >= 128) count = ((first - 128) << 8) + this.#next(8);
    const allModes = this.#next(8);
    for (const [i, { accuracyMax, predefined }] of kinds.entries()) {
      const mode = (allModes >> (6 - 2 * i)) & 3;
      if (mode === modes.predefined) this.#tables[i] = predefined;
      else if (mode === modes.described) this.#tables[i] = this.#table(accuracyMax);
      else if (mode === modes.single) {
        this.#tables[i] = { accuracy: 0, symbols: [this.#next(8)], bits: [0], bases: [0] };
      }
    }
    return this.#sequencesFit(count);
  }

  #skipLiterals(): boolean {
    const type = this.#next(2);
    const format = this.#next(2);
    let storedBytes: number;
    if (type <= literalTypes.repeated) {
      const length =
        (format & 1) === 0 ? (format >> 1) + 2 * this.#next(4) : this.#next(format === 1 ? 12 : 20);
      if (length > blockBytesMax) return false;
      storedBytes = type === literalTypes.raw ? length : 1;
    } else {
      const sizeBits = [10, 10, 14, 18][format];
      if (this.#next(sizeBits) > blockBytesMax) return false;
      storedBytes = this.#next(sizeBits);
    }
    const endAt = this.#bitAt + 8 * storedBytes;
    if (type === literalTypes.huffman && this.#next(8) < 128) {
      const weights = this.#table(weightsAccuracyMax);
      if (weights === undefined || weights.bits.every((bits) => bits === 0)) return false;
    }
    this.#bitAt = endAt;
    return true;
  }

  /** Reads the probabilities of a table's symbols. -1 stands for "less than 1". */
  #table(accuracyMax: number): Table | undefined {
    const accuracy = 5 + this.#next(4);
    if (accuracy > accuracyMax) return undefined;
    const probabilities: number[] = [];
    for (let left = 1 << accuracy; left > 0;) {
      const bits = highestBit(left + 1);
      // The values below this number are written with one bit less.
      const shortValues = (2 << bits) - 2 - left;
      let value = this.#next(bits);
      if (value >= shortValues && this.#next(1) === 1) value += (1 << bits) - shortValues;
      probabilities.push(value - 1);
      left -= Math.abs(value - 1);
      for (let zeros = value === 1 ? 3 : 0; zeros === 3 && probabilities.length <= symbolsMax;) {
        zeros = this.#next(2);
        probabilities.push(...repeat(zeros, 0));
      }
      if (probabilities.length > symbolsMax) return undefined;
    }
    this.#bitAt = (this.#bitAt + 7) & ~7;
    return tableOf(accuracy, probabilities);
  }

  /** Adds up the lengths of the sequences, which are read backwards from the end of the block. */
  #sequencesFit(count: number): boolean {
    const [literals, offsets, matches] = this.#tables;
    if (literals === undefined || offsets === undefined || matches === undefined) return false;
    const startAt = this.#bitAt;
    const last = this.#bytes.length - 1;
    this.#bitAt = 8 * last + highestBit(this.#bytes[last]);
    let literal = this.#previous(literals.accuracy);
    let offset = this.#previous(offsets.accuracy);
    let match = this.#previous(matches.accuracy);
    let total = 0;
    for (let left = count; left > 0; left--) {
      const literalCode = literals.symbols[literal];
      const matchCode = matches.symbols[match];
      if (literalCode >= literalBits.length || matchCode >= matchBits.length) return false;
      this.#bitAt -= offsets.symbols[offset];
      total += matchBases[matchCode] + this.#previous(matchBits[matchCode]);
      total += literalBases[literalCode] + this.#previous(literalBits[literalCode]);
      if (total > blockBytesMax || this.#bitAt < startAt) return false;
      if (left === 1) break;
      literal = literals.bases[literal] + this.#previous(literals.bits[literal]);
      match = matches.bases[match] + this.#previous(matches.bits[match]);
      offset = offsets.bases[offset] + this.#previous(offsets.bits[offset]);
    }
    return this.#bitAt === startAt;
  }

  #next(count: number): number {
    const value = this.#peek(count);
    this.#bitAt += count;
    return value;
  }

  #previous(count: number): number {
    this.#bitAt -= count;
    return this.#peek(count);
  }

  /** Reads up to 24 bits. Bits outside the block are 0. */
  #peek(count: number): number {
    const bytes = this.#bytes;
    const at = this.#bitAt >> 3;
    const word = bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24);
    return (word >>> (this.#bitAt & 7)) & ((1 << count) - 1);
  }
}

function tableOf(accuracy: number, probabilities: readonly number[]): Table {
  const size = 1 << accuracy;
  const symbols = repeat(size, 0);
  let rareAt = size;
  for (const [symbol, probability] of probabilities.entries()) {
    if (probability < 0) symbols[--rareAt] = symbol;
  }
  const step = (size >> 1) + (size >> 3) + 3;
  let at = 0;
  for (const [symbol, probability] of probabilities.entries()) {
    for (let i = 0; i < probability; i++) {
      symbols[at] = symbol;
      do at = (at + step) % size;
      while (at >= rareAt);
    }
  }
  const counters = probabilities.map(Math.abs);
  const ranks = symbols.map((symbol) => counters[symbol]++);
  const bits = ranks.map((rank) => accuracy - highestBit(rank));
  return { accuracy, symbols, bits, bases: ranks.map((rank, i) => (rank << bits[i]) - size) };
}

function basesOf(bits: readonly number[], first: number): number[] {
  return bits.map((_, code) => bits.slice(0, code).reduce((sum, n) => sum + (1 << n), first));
}

function highestBit(value: number): number {
  return 31 - Math.clz32(value);
}

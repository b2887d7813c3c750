/**
 * Tracks which keys may have changed since two replication histories diverged. Each promotion of a
 * replica starts a *record*: a bitmap in which every later change sets one bit, chosen by the hash
 * of the key. The numbers in the diagram are replication offsets.
 *
 *     promotion at 700            promotion at 1500
 *     ├── record since 700 ───────┼── record since 1500 ──────▶
 *
 * A key that has changed since 700 is in at least one of the two records. The keys that have
 * changed since 600 are unknown, because no record starts that early.
 *
 * (1) There are no false negatives. The false positive rate is 2% with 100,000 changed keys and 21%
 *     with a million.
 * (2) At most `recordsMax` records exist; adding another merges the two oldest. The records are
 *     saved with the data set.
 */
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { halfSipHash } from '../../../common/base/half-siphash.ts';
import type { KeyObserver } from '../../../storage/keyspace/observers.ts';
import type { StreamPosition } from './lost-writes.ts';

const bitsLog2 = 22;
const bytesPerRecord = 2 ** (bitsLog2 - 3);
const recordsMax = 3;
const radix = 36;
/** A record with more set bits than this is serialized as a raw bitmap. */
const listedMax = 100_000;

interface ChangeRecord {
  /** The position at which the record starts, with the replication ID from before the promotion. */
  readonly since: StreamPosition;
  readonly bits: Uint8Array;
  /** Any key may have changed: a database was flushed or swapped, or a command named no keys. */
  isAll: boolean;
}

export type MayHaveChanged = (database: number, key: Uint8Array) => boolean;

export class ChangedKeys implements KeyObserver {
  readonly #records: ChangeRecord[] = [];

  get isOn(): boolean {
    return this.#records.length > 0;
  }

  /** Starts a record at a position where histories may diverge. */
  begin(since: StreamPosition): void {
    this.#records.push({ since, bits: new Uint8Array(bytesPerRecord), isAll: false });
    if (this.#records.length <= recordsMax) return;
    const [first, second] = this.#records.splice(0, 2);
    for (let i = 0; i < bytesPerRecord; i++) first.bits[i] |= second.bits[i];
    first.isAll ||= second.isAll;
    this.#records.unshift(first);
  }

  /** Drops all records, because the data set has been replaced. */
  clear(): void {
    this.#records.length = 0;
  }

  changed(database: number, key: Uint8Array, start: number, end: number): void {
    const record = this.#records[this.#records.length - 1];
    if (record === undefined) return;
    const bit = bitOf(database, key, start, end);
    record.bits[bit >>> 3] |= 1 << (bit & 7);
  }

  flushing(): void {
    this.allChanged();
  }

  swapping(): void {
    this.allChanged();
  }

  allChanged(): void {
    const record = this.#records.at(-1);
    if (record !== undefined) record.isAll = true;
  }

  /**
   * Returns a function that tells whether a key may have changed after the position, or undefined
   * if the records do not reach back that far.
   */
  after({ id, offset }: StreamPosition): MayHaveChanged | undefined {
    const first = this.#records.findLastIndex(
      ({ since }) => since.id === id && since.offset <= offset,
    );
    if (first < 0) return undefined;
    const records = this.#records.slice(first);
    return (database, key) => {
      const bit = bitOf(database, key, 0, key.length);
      return records.some(({ bits, isAll }) => isAll || (bits[bit >>> 3] & (1 << (bit & 7))) !== 0);
    };
  }

  /** Like `begin`, for a position in the form `<id>:<offset>`. */
  parted(text: string): void {
    const position = parsePosition(text);
    if (position !== undefined) this.begin(position);
  }

  /** Each record, serialized as a Latin-1 string. */
  get texts(): string[] {
    return this.#records.map(({ bits, isAll, since }) => {
      const listed = isAll ? '' : listOf(bits);
      const form = isAll ? 'all' : listed === undefined ? 'bits' : 'list';
      return `${since.id}:${since.offset} ${form} ${listed ?? latin1(bits, 0, bits.length)}`;
    });
  }

  /** Adds a record in the format of `texts`. Invalid input is ignored. */
  read(text: string): void {
    const [, position, form, content] = /^([0-9a-f:]+) (all|bits|list) (.*)$/s.exec(text) ?? [];
    const since = parsePosition(position ?? '');
    if (since === undefined) return;
    this.begin(since);
    const record = this.#records[this.#records.length - 1];
    if (form === 'all') {
      record.isAll = true;
    } else if (form === 'bits') {
      record.bits.set(latin1Bytes(content.slice(0, bytesPerRecord)));
    } else {
      let bit = -1;
      for (const word of content === '' ? [] : content.split(',')) {
        bit += Number.parseInt(word, radix);
        if (bit >= 0 && bit < 8 * bytesPerRecord) record.bits[bit >>> 3] |= 1 << (bit & 7);
      }
    }
  }
}

/** Parses `<id>:<offset>`. */
export function parsePosition(text: string): StreamPosition | undefined {
  const found = /^([0-9a-f]{40}):(\d{1,16})$/.exec(text);
  return found === null ? undefined : { id: found[1], offset: Number(found[2]) };
}

/** The hash must be the same on all servers, because they exchange records. */
function bitOf(database: number, key: Uint8Array, start: number, end: number): number {
  return halfSipHash(key, start, end, database, 0) >>> (32 - bitsLog2);
}

/** Returns the deltas between set bits, or undefined if there are too many. */
function listOf(bits: Uint8Array): string | undefined {
  const words = new Uint32Array(bits.buffer, bits.byteOffset, bits.length >>> 2);
  const distances: string[] = [];
  let last = -1;
  for (let i = 0; i < words.length; i++) {
    if (words[i] === 0) continue;
    for (let bit = 32 * i; bit < 32 * (i + 1); bit++) {
      if ((bits[bit >>> 3] & (1 << (bit & 7))) === 0) continue;
      distances.push((bit - last).toString(radix));
      last = bit;
    }
    if (distances.length > listedMax) return undefined;
  }
  return distances.join(',');
}

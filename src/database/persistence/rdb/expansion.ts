/**
 * Limits how much data a small input can turn into. Whole-file compression, Roaring bitmaps (which
 * are loaded as strings) and hash templates can each expand a few bytes into gigabytes.
 *
 * The input may expand as much as LZF can expand it, plus `rdb-expansion-limit` bytes.
 */
import { expansionMax } from './rdb-input.ts';

/** The default of `rdb-expansion-limit`. */
export const expansionBytesDefault = 2 ** 30;

export const expansionRefusal =
  "the data expands to far more than its stored size. To load it, raise 'rdb-expansion-limit'";

export class Expansion {
  readonly #limitBytes: number;
  readonly #source: { readonly position: number };
  #expandedBytes = 0;

  /** `source.position` is the number of stored bytes that have been read. */
  constructor(limitBytes: number, source: { readonly position: number }) {
    this.#limitBytes = limitBytes;
    this.#source = source;
  }

  /** Counts bytes that are about to be created. Returns false if they exceed the limit. */
  allows(bytes: number): boolean {
    this.#expandedBytes += bytes;
    return this.#expandedBytes <= this.#limitBytes + expansionMax * this.#source.position;
  }
}

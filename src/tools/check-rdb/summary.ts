/** Summarizes an RDB file: keys and bytes by type, and the largest keys. */

import { quoteText } from '../../common/base/words.ts';
import type { FoundKey } from './check.ts';

/** The number of largest keys to report. */
const largestKeysMax = 10;

interface Share {
  keys: number;
  fileBytes: number;
  memoryBytes: number;
}

export class Summary {
  readonly #shares = new Map<string, Share>();
  /** The largest keys, largest first. */
  readonly #largest: FoundKey[] = [];

  add(key: FoundKey): void {
    const kind = key.typeName;
    let share = this.#shares.get(kind);
    if (share === undefined) {
      share = { keys: 0, fileBytes: 0, memoryBytes: 0 };
      this.#shares.set(kind, share);
    }
    share.keys++;
    share.fileBytes += key.fileBytes;
    share.memoryBytes += key.memoryBytes;
    const largest = this.#largest;
    if (largest.length === largestKeysMax && sizeOf(key) <= sizeOf(largest[largestKeysMax - 1]))
      return;
    const at = largest.findIndex((other) => sizeOf(other) < sizeOf(key));
    largest.splice(at < 0 ? largest.length : at, 0, key);
    if (largest.length > largestKeysMax) largest.pop();
  }

  lines(): string[] {
    const rows = [...this.#shares].sort(([a], [b]) => (a < b ? -1 : 1));
    return [
      ...rows.map(
        ([kind, { fileBytes, keys, memoryBytes }]) =>
          `[summary] ${kind}: keys=${keys}, file_bytes=${fileBytes}, memory_bytes=${memoryBytes}`,
      ),
      ...this.#largest.map(
        ({ database, fileBytes, memoryBytes, name, typeName }) =>
          `[biggest] ${quoteText(name)} db=${database}, type=${typeName}, ` +
          `file_bytes=${fileBytes}, memory_bytes=${memoryBytes}`,
      ),
    ];
  }
}

/**
 * Returns the size by which keys are ranked: the memory usage, or the size in the file if the value
 * was skipped instead of loaded.
 */
function sizeOf({ fileBytes, memoryBytes }: FoundKey): number {
  return memoryBytes === 0 ? fileBytes : memoryBytes;
}

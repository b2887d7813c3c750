/**
 * Predicts the size of the next snapshot from the latest one that this process has read or written.
 *
 * (1) A file is often many times smaller than the data in memory, so only the growth of the data
 *     since that snapshot counts in full.
 * (2) The memory usage in a file's header is of no use here. It includes buffers, and may be that
 *     of Redis. The data is therefore measured in this process's arena.
 */
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';

/** An RDB file with or without `rdbcompression`, or an AOF base that consists of commands. */
export type SnapshotForm = 'compressed' | 'uncompressed' | 'commands';

export interface SnapshotSize {
  readonly fileBytes: number;
  /** The memory that the file's data takes in the arena. */
  readonly dataBytes: number;
}

export class SnapshotSizes {
  readonly #latest = new Map<SnapshotForm, SnapshotSize>();

  /** A file does not say whether it was compressed, so it may be as small as its data can get. */
  loaded(size: SnapshotSize): void {
    this.#latest.clear();
    this.#latest.set('compressed', size);
  }

  /** Called when a snapshot is taken. The result must be called with the finished file's size. */
  taken({ arena, databases }: Keyspace, form: SnapshotForm): (fileBytes: number) => void {
    // FLUSHALL saves before its values are freed.
    const dataBytes = databases.some(({ size }) => size > 0) ? arena.usedBytes : 0;
    return (fileBytes) => this.#latest.set(form, { dataBytes, fileBytes });
  }

  /** `dataBytes` is the arena's current usage. */
  nextBytes(form: SnapshotForm, dataBytes: number): number {
    const latest = this.#latest.get(form);
    if (latest === undefined) {
      return form === 'compressed'
        ? dataBytes
        : Math.max(dataBytes, this.nextBytes('compressed', dataBytes));
    }
    const { fileBytes } = latest;
    if (dataBytes >= latest.dataBytes) return fileBytes + dataBytes - latest.dataBytes;
    // The deleted data may be the part that compressed best.
    return Math.max(Math.min(fileBytes, dataBytes), (fileBytes * dataBytes) / latest.dataBytes);
  }
}

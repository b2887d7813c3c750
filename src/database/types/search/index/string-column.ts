/**
 * Stores an optional byte string for each document of an index. A document is identified by its
 * slot, a small integer that serves as an array index.
 */
import type { StateOf } from '../../../../storage/memory/saved-state.ts';
import type { BytePool } from './byte-pool.ts';
import { IntColumn } from './columns.ts';

export class StringColumn {
  readonly #pool: BytePool;
  /** The address and the length of each string. */
  readonly #blocks = new IntColumn();
  #count = 0;

  constructor(pool: BytePool) {
    this.#pool = pool;
  }

  /** The memory used, excluding the strings themselves, which the pool accounts for. */
  get bytes(): number {
    return 8 * this.#count;
  }

  get(slot: number): string | undefined {
    const address = this.#blocks.get(2 * slot);
    return address === 0 ? undefined : this.#pool.text(address, this.#blocks.get(2 * slot + 1));
  }

  save() {
    return {
      count: this.#count,
      blocks: this.#blocks.save(),
    };
  }

  restore(saved: StateOf<StringColumn>): void {
    this.#count = saved.count;
    this.#blocks.restore(saved.blocks);
  }

  /** See `BytePool.compact`. */
  relocate(slot: number): void {
    const blocks = this.#blocks;
    const address = blocks.get(2 * slot);
    if (address !== 0) blocks.set(2 * slot, this.#pool.move(address, blocks.get(2 * slot + 1)));
  }

  set(slot: number, text: string | undefined): void {
    const blocks = this.#blocks;
    this.#count += Number(text !== undefined) - Number(blocks.get(2 * slot) !== 0);
    this.#pool.free(blocks.get(2 * slot), blocks.get(2 * slot + 1));
    blocks.set(2 * slot, text === undefined ? 0 : this.#pool.putText(text));
    blocks.set(2 * slot + 1, text?.length ?? 0);
  }
}

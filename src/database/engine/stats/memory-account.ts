/**
 * The one account of the server's memory. INFO and eviction both read it, so a buffer that is
 * registered here needs no other bookkeeping. The heap limit (`keyspace/heap-use.ts`) needs none
 * either, because it measures the heap.
 *
 * Data is what eviction can free: the arena, search indexes and similar state, and the tracking
 * table. Everything else is a buffer.
 */
import type { Engine } from '../engine.ts';

type MemoryAccountEngine = Pick<Engine, 'keyspace' | 'tracking'>;

export interface AccountedBuffer {
  /** Its part of `used_memory`. */
  bytes(): number;
  /** Without this, no key is evicted for the buffer. */
  readonly limited?: {
    /** What counts toward `maxmemory`. It is read for each write, so it must be cheap. */
    bytes(): number;
    /** Its part of `mem_not_counted_for_evict`. */
    exemptBytes(): number;
  };
}

export class MemoryAccount {
  readonly #engine: MemoryAccountEngine;
  readonly #buffers: AccountedBuffer[] = [];
  readonly #limited: (() => number)[] = [];

  constructor(engine: MemoryAccountEngine) {
    this.#engine = engine;
  }

  register(buffer: AccountedBuffer): void {
    this.#buffers.push(buffer);
    if (buffer.limited !== undefined) this.#limited.push(buffer.limited.bytes);
  }

  get dataBytes(): number {
    const { keyspace, tracking } = this.#engine;
    return keyspace.arena.usedBytes + keyspace.auxiliary.heapBytes + tracking.usedBytes;
  }

  get bufferBytes(): number {
    return this.#buffers.reduce((sum, buffer) => sum + buffer.bytes(), 0);
  }

  /** The bytes of buffers that count toward `maxmemory`. */
  get limitedBytes(): number {
    let bytes = 0;
    for (let i = 0; i < this.#limited.length; i++) bytes += this.#limited[i]();
    return bytes;
  }

  get exemptBytes(): number {
    return this.#buffers.reduce((sum, one) => sum + (one.limited?.exemptBytes() ?? one.bytes()), 0);
  }
}

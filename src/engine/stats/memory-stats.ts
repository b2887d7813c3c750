/**
 * A breakdown of the server's memory usage, in bytes. `used` is the sum of:
 *
 * - the exact size of the allocations in the arena, which holds the data outside the JavaScript
 *   heap;
 * - the heap memory of data other than keys, such as search indexes;
 * - client memory, which is the actual buffers plus an estimate per session;
 * - the tracking table;
 * - the output buffer that all replicas share.
 *
 * Any other memory that the JavaScript engine uses appears only in `resident`.
 */
import type { Host } from '../../platform/host.ts';
import { memoryOf, overflowBytes } from '../client-line.ts';
import type { Engine } from '../engine.ts';

export interface MemoryMetrics {
  readonly used: number;
  readonly arena: number;
  readonly active: number;
  /** Memory obtained from the system for the arena and not yet returned. */
  readonly mapped: number;
  readonly clients: number;
  /** Non-empty databases only. */
  readonly databases: readonly DatabaseMemory[];
  readonly keys: number;
  readonly overhead: number;
  readonly dataset: number;
  readonly resident: number;
  readonly startup: number;
  readonly peak: number;
  /** Unix milliseconds. */
  readonly peakAtMs: number;
  readonly system: number;
}

export interface DatabaseMemory {
  readonly index: number;
  /** Bytes of the main key table and of the expiry table. */
  readonly keyTable: number;
  readonly expiryTable: number;
}

export class MemoryWatch {
  readonly #engine: Engine;
  readonly #host: Host;
  /** Size of the buffer that all replicas share. */
  readonly #sharedBytes: () => number;
  /** Usage before any key or client existed. */
  readonly startupBytes: number;
  #peakBytes = 0;
  #peakAtMs = 0;

  constructor(engine: Engine, host: Host, sharedBytes: () => number) {
    this.#engine = engine;
    this.#host = host;
    this.#sharedBytes = sharedBytes;
    this.startupBytes = engine.keyspace.arena.usedBytes;
  }

  get usedBytes(): number {
    const { arena, auxiliary } = this.#engine.keyspace;
    const shared = this.#sharedBytes() + this.#engine.tracking.usedBytes;
    return arena.usedBytes + auxiliary.heapBytes + this.#clientBytes() + shared;
  }

  /** Updates the peak. Must be called in every tick (round of periodic work). */
  sample(): void {
    this.#notePeak(this.usedBytes);
  }

  #notePeak(bytes: number): void {
    if (bytes <= this.#peakBytes) return;
    this.#peakBytes = bytes;
    this.#peakAtMs = this.#engine.keyspace.nowMs;
  }

  figures(): MemoryMetrics {
    const { keyspace } = this.#engine;
    const { arena } = keyspace;
    const clients = this.#clientBytes();
    const shared = this.#sharedBytes() + this.#engine.tracking.usedBytes;
    const used = arena.usedBytes + keyspace.auxiliary.heapBytes + clients + shared;
    this.#notePeak(used);
    const databases = this.#databases();
    const startup = this.startupBytes;
    let overhead = startup + clients + shared;
    for (const { expiryTable, keyTable } of databases) overhead += keyTable + expiryTable;
    return {
      used,
      arena: arena.usedBytes,
      active: arena.activeBytes,
      mapped: arena.residentBytes,
      clients,
      databases,
      keys: keyspace.databases.reduce((keys, { size }) => keys + size, 0),
      overhead,
      dataset: Math.max(0, used - overhead),
      resident: this.#host.memory().rssBytes,
      startup,
      peak: this.#peakBytes,
      peakAtMs: this.#peakAtMs,
      system: this.#host.systemMemoryBytes,
    };
  }

  #databases(): DatabaseMemory[] {
    return this.#engine.keyspace.databases
      .filter(({ size }) => size > 0)
      .map(({ index, tableBytes: { expiring, keys } }) => ({
        index,
        keyTable: keys,
        expiryTable: expiring,
      }));
  }

  #clientBytes(): number {
    let bytes = 0;
    for (const session of this.#engine.sessions.values()) {
      bytes += memoryOf(session);
      // A replica's pending output is in the shared buffer.
      if (session.isReplica) bytes -= overflowBytes(session);
    }
    return bytes;
  }
}

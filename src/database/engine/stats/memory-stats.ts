/**
 * A breakdown of the memory account, in bytes. Memory that the JavaScript engine uses for anything
 * else appears only in `resident` and `unaccounted`.
 */
import type { Host } from '../../../common/platform/host.ts';
import type { Engine } from '../engine.ts';

type MemoryStatsEngine = Pick<Engine, 'account' | 'keyspace' | 'tracking'>;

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
  readonly unaccounted: UnaccountedMemory;
}

/** What `resident` includes besides `used` and the arena's free space. */
export interface UnaccountedMemory {
  /** Free space in search indexes. */
  readonly indexes: number;
  /** The JavaScript heap of the main thread, and the executable with its libraries. */
  readonly heap: number;
  readonly code: number;
  /** The remainder: the C heap, other threads, pools, garbage and a running snapshot's copies. */
  readonly other: number;
}

/** The buffers in `used` that do not belong to ordinary clients. */
export interface BufferMetrics {
  readonly backlog: number;
  /** The part of the replication buffer that is kept only because replicas have not read it. */
  readonly replicas: number;
  readonly fullSync: number;
  readonly clusterLinks: number;
  readonly aof: number;
  readonly backups: number;
  readonly raft: number;
  /** The source code of cached scripts, and of function libraries. */
  readonly scripts: number;
  readonly functions: number;
}

export interface DatabaseMemory {
  readonly index: number;
  /** Bytes of the main key table and of the expiry table. */
  readonly keyTable: number;
  readonly expiryTable: number;
}

export class MemoryWatch {
  readonly #engine: MemoryStatsEngine;
  readonly #host: Host;
  readonly #clientBytes: () => number;
  /** Usage before any key or client existed. */
  readonly startupBytes: number;
  /** The most that buffers outside `maxmemory` have held, at the times of the samples. */
  exemptPeakBytes = 0;
  #peakBytes = 0;
  #peakAtMs = 0;

  constructor(engine: MemoryStatsEngine, host: Host, clientBytes: () => number) {
    this.#clientBytes = clientBytes;
    this.#engine = engine;
    this.#host = host;
    this.startupBytes = engine.keyspace.arena.usedBytes;
  }

  get usedBytes(): number {
    const { account } = this.#engine;
    return account.dataBytes + account.bufferBytes;
  }

  /** Updates the peak. Must be called in every tick (round of periodic work). */
  sample(): void {
    this.#notePeak(this.usedBytes);
    this.exemptPeakBytes = Math.max(this.exemptPeakBytes, this.#engine.account.exemptBytes);
  }

  #notePeak(bytes: number): void {
    if (bytes <= this.#peakBytes) return;
    this.#peakBytes = bytes;
    this.#peakAtMs = this.#engine.keyspace.nowMs;
  }

  figures(): MemoryMetrics {
    const { account, keyspace, tracking } = this.#engine;
    const { arena } = keyspace;
    const { bufferBytes } = account;
    const used = account.dataBytes + bufferBytes;
    this.#notePeak(used);
    const databases = this.#databases();
    const startup = this.startupBytes;
    let overhead = startup + bufferBytes + tracking.usedBytes;
    for (const { expiryTable, keyTable } of databases) overhead += keyTable + expiryTable;
    const { fileBytes: code = 0, heapResidentBytes, heapUsedBytes, rssBytes } = this.#host.memory();
    const heap = heapResidentBytes ?? heapUsedBytes;
    const indexes = keyspace.auxiliary.spareBytes;
    const known = used + arena.residentBytes - arena.usedBytes + indexes + heap + code;
    return {
      unaccounted: { indexes, heap, code, other: Math.max(0, rssBytes - known) },
      used,
      arena: arena.usedBytes,
      active: arena.activeBytes,
      mapped: arena.residentBytes,
      clients: this.#clientBytes(),
      databases,
      keys: keyspace.databases.reduce((keys, { size }) => keys + size, 0),
      overhead,
      dataset: Math.max(0, used - overhead),
      resident: rssBytes,
      startup,
      peak: this.#peakBytes,
      peakAtMs: this.#peakAtMs,
      system: this.#host.systemMemoryBytes,
    };
  }

  #databases(): DatabaseMemory[] {
    const { databases, tables } = this.#engine.keyspace;
    return databases
      .filter(({ size }) => size > 0)
      .map(({ expiringRoot, index, keysRoot }) => ({
        index,
        keyTable: tables.bytesUsed(keysRoot),
        expiryTable: tables.bytesUsed(expiringRoot),
      }));
  }
}

/**
 * Memory that the arena does not need any more goes back to the system. The runtime would do that
 * when it collects garbage, which it may never do: its own heap hardly grows.
 *
 * A collection at once stops the server for some milliseconds, 20 while it is busy. So those that
 * nobody waits for are done in steps. They are rare: the next one comes after a second, or sooner
 * where much was dropped, but never takes more than a small share of the time.
 *
 * V8 keeps up to 32 MiB for new objects, even when the server is idle. It gives them back in a
 * collection that finds few new objects since the last one, if that was five seconds ago. So when
 * the server has become quiet there are two collections.
 */
import type { Engine } from '../engine/engine.ts';
import type { Host } from '../platform/host.ts';

const pauseUs = 1_000_000;
/** Less than this share of the data is not worth a wait: it goes back when the server is quiet. */
const littleShare = 0.01;
const muchBytes = 256 * 1024 * 1024;
/** Collections take at most one part of so many. */
const shareMin = 20;
/** A server is quiet when it has run few commands in such a period. */
const quietPeriodUs = 5_500_000;
const quietCommandsMax = 600;
const quietCollections = 2;
/** A larger heap takes longer, and may be that of the program around an embedded server. */
const quietHeapBytesMax = 64 * 1024 * 1024;

export class MemoryReturn {
  readonly #engine: Engine;
  readonly #host: Host;
  readonly #forget: () => void;
  /** When the last collection ended, and how long it took. */
  #lastUs = Number.NEGATIVE_INFINITY;
  #tookUs = 0;
  #quietSinceUs: number;
  #commandsBefore = 0;
  /** Collections that are still to come when the server is quiet. */
  #quietLeft = quietCollections;

  /** `forget` lets go of what only the latest command needed. */
  constructor(engine: Engine, host: Host, forget: () => void) {
    this.#engine = engine;
    this.#host = host;
    this.#forget = forget;
    this.#quietSinceUs = engine.monotonicUs();
  }

  tick(): void {
    const { droppedBytes, usedBytes } = this.#engine.keyspace.arena;
    if (droppedBytes <= usedBytes * littleShare) {
      if (droppedBytes > 0) this.#quietLeft = Math.max(1, this.#quietLeft);
      this.#collectWhenQuiet();
      return;
    }
    const sinceUs = this.#engine.monotonicUs() - this.#lastUs;
    const isDue = sinceUs >= pauseUs || droppedBytes >= muchBytes;
    if (!isDue || sinceUs < shareMin * this.#tookUs) return;
    this.#forget();
    this.#collect(false);
  }

  /** MEMORY PURGE: all that can go, now. */
  purge(): void {
    const { arena } = this.#engine.keyspace;
    arena.purge();
    if (arena.droppedBytes > 0) this.#collect(true);
  }

  #collectWhenQuiet(): void {
    const { monotonicUs, stats } = this.#engine;
    if (monotonicUs() - this.#quietSinceUs < quietPeriodUs) return;
    const isQuiet = Math.abs(stats.commandsRun - this.#commandsBefore) <= quietCommandsMax;
    this.#beginPeriod();
    if (!isQuiet) {
      this.#quietLeft = quietCollections;
    } else if (this.#quietLeft > 0 && this.#host.memory().heapUsedBytes < quietHeapBytesMax) {
      const left = this.#quietLeft - 1;
      this.#forget();
      this.#collect(true);
      this.#quietLeft = left;
    }
  }

  #beginPeriod(): void {
    this.#quietSinceUs = this.#engine.monotonicUs();
    this.#commandsBefore = this.#engine.stats.commandsRun;
  }

  #collect(isAtOnce: boolean): void {
    const { keyspace, monotonicUs } = this.#engine;
    const startUs = monotonicUs();
    if (isAtOnce) this.#host.releaseMemory();
    else this.#host.releaseMemorySoon();
    keyspace.arena.droppedBytes = 0;
    this.#lastUs = monotonicUs();
    this.#tookUs = this.#lastUs - startUs;
    this.#quietLeft = Math.max(1, this.#quietLeft);
    this.#beginPeriod();
  }
}

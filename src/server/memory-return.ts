/**
 * Returns unused memory to the operating system. When the arena (the allocator for the data set) no
 * longer needs a buffer, it drops its reference to the buffer. Only a garbage collection returns
 * this *dropped* memory. V8 might never start a collection on its own, because its heap hardly
 * grows.
 *
 * A synchronous collection stalls the server for a few milliseconds, or 20 ms under load, so the
 * routine collections that return dropped memory are incremental. They run at most once a second,
 * unless a lot of memory was dropped. They never take more than a small share of the server's time.
 *
 * V8 keeps up to 32 MiB for new objects, even when the server is idle. A collection releases that
 * memory only if the previous collection was at least 5 seconds earlier and little has been
 * allocated since. To meet that condition, two collections run more than 5 seconds apart after the
 * server becomes idle.
 *
 * A heap that is shared with an application is the application's to collect. The server only tells
 * the runtime about its dropped memory, in the amounts at which V8 reacts to ordinary buffers.
 */

import type { Host } from '../common/platform/host.ts';
import type { Engine } from '../database/engine/engine.ts';

type MemoryReturnEngine = Pick<Engine, 'account' | 'keyspace' | 'monotonicUs' | 'stats'>;

const pauseUs = 1_000_000;
/**
 * If the dropped memory is at most this fraction of the data size, it is not worth a garbage
 * collection pause. It is then returned when the server is idle.
 */
const negligibleShare = 0.01;
const negligibleBytes = 4 * 1024 * 1024;
const sharedHeapNegligibleBytes = 64 * 1024 * 1024;
const significantBytes = 256 * 1024 * 1024;
/** Collections take at most 1 / `shareMin` of the time. */
const shareMin = 20;
/** The server counts as idle if it runs at most `quietCommandsMax` commands in this period. */
const quietPeriodUs = 5_500_000;
const quietCommandsMax = 600;
const quietCollections = 2;
/** Idle collections would take too long with a larger JavaScript heap. */
const quietHeapBytesMax = 64 * 1024 * 1024;
/** The C heap is checked this often, and trimmed if the runtime has grown by this much. */
const trim = { periodUs: 10_000_000, growthBytesMin: 8 * 1024 * 1024 };

export class MemoryReturn {
  readonly #engine: MemoryReturnEngine;
  readonly #host: Host;
  readonly #forget: () => void;
  /** When the last collection ended, and how long it took. */
  #lastUs = Number.NEGATIVE_INFINITY;
  #tookUs = 0;
  #trimDueUs = 0;
  /** The least size of the runtime since the last trim. */
  #runtimeFloorBytes = Number.POSITIVE_INFINITY;
  #quietSinceUs: number;
  #commandsBefore = 0;
  /** The number of collections still to run once the server is idle. */
  #quietLeft = quietCollections;

  /** `forget` drops references to the buffers of the last command. */
  constructor(engine: MemoryReturnEngine, host: Host, forget: () => void) {
    this.#engine = engine;
    this.#host = host;
    this.#forget = forget;
    this.#quietSinceUs = engine.monotonicUs();
  }

  /**
   * `isWorking` is true during background work, such as building an index. The server does not
   * count as idle during such work.
   */
  tick(isWorking: boolean): void {
    this.#trimIfGrown();
    if (isWorking) this.collectWhenIdle();
    const { droppedBytes, spareBytes, usedBytes } = this.#engine.keyspace.arena;
    const bytesMin = this.#sharesHeap ? sharedHeapNegligibleBytes : negligibleBytes;
    if (droppedBytes <= Math.max(bytesMin, usedBytes * negligibleShare)) {
      if (droppedBytes + spareBytes > 0) this.#quietLeft = Math.max(1, this.#quietLeft);
      if (!this.#sharesHeap) this.#collectWhenQuiet();
      return;
    }
    const sinceUs = this.#engine.monotonicUs() - this.#lastUs;
    const isDue = sinceUs >= pauseUs || droppedBytes >= significantBytes;
    if (!isDue || sinceUs < shareMin * this.#tookUs) return;
    this.#forget();
    this.#collect('incremental');
  }

  /** MEMORY PURGE: returns as much memory as possible, immediately. */
  purge(): void {
    const { arena } = this.#engine.keyspace;
    arena.purge();
    if (arena.droppedBytes + arena.spareBytes > 0) this.#collect('thorough');
    else this.#host.trimCHeap?.();
  }

  /** Called after work that has left garbage without running commands. */
  collectWhenIdle(): void {
    this.#beginPeriod();
    this.#quietLeft = quietCollections;
  }

  /** Called under memory pressure. */
  collectUrgently(): void {
    this.#collect(this.#sharesHeap ? 'incremental' : 'thorough');
  }

  get #sharesHeap(): boolean {
    return this.#host.sharing === 'heap';
  }

  /** glibc keeps what the compilers, the threads of jobs and dead buffers have freed. */
  #trimIfGrown(): void {
    const { account, keyspace, monotonicUs } = this.#engine;
    if (this.#host.trimCHeap === undefined || monotonicUs() < this.#trimDueUs) return;
    this.#trimDueUs = monotonicUs() + trim.periodUs;
    const dataBytes = account.dataBytes + keyspace.arena.compaction.wastedBytes;
    const bytes = this.#host.memory().rssBytes - dataBytes;
    this.#runtimeFloorBytes = Math.min(this.#runtimeFloorBytes, bytes);
    if (bytes - this.#runtimeFloorBytes < trim.growthBytesMin) return;
    this.#host.trimCHeap();
    this.#runtimeFloorBytes = bytes;
    // The next reading shows what the trim has left.
    this.#trimDueUs = monotonicUs() + pauseUs;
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
      this.#collect('full');
      this.#host.trimCHeap?.();
      this.#quietLeft = left;
    }
  }

  #beginPeriod(): void {
    this.#quietSinceUs = this.#engine.monotonicUs();
    this.#commandsBefore = this.#engine.stats.commandsRun;
  }

  #collect(how: 'incremental' | 'full' | 'thorough'): void {
    const { keyspace, monotonicUs } = this.#engine;
    const startUs = monotonicUs();
    if (how === 'incremental') this.#host.releaseMemorySoon();
    else this.#host.releaseMemory(how === 'thorough');
    keyspace.arena.droppedBytes = 0;
    keyspace.arena.spareBytes = 0;
    this.#lastUs = monotonicUs();
    this.#tookUs = this.#lastUs - startUs;
    this.#quietLeft = Math.max(1, this.#quietLeft);
    this.#beginPeriod();
  }
}

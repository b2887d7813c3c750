/**
 * The scheduler's tasks that maintain the keyspace: expiry, eviction, lazy freeing, returning free
 * pages, and the work of value types, such as building search indexes. Each tick starts them, so a
 * task that cannot run at present simply ends.
 */
import type { Task } from '../database/engine/scheduling/scheduler.ts';
import { registeredTypes } from '../database/types/registry.ts';
import type { Server } from './server.ts';

export class BackgroundWork {
  readonly #server: Server;
  readonly #tasks: readonly Task[];

  constructor(server: Server) {
    const { engine } = server;
    this.#server = server;
    this.#tasks = [
      this.#returnPages,
      this.#evict,
      this.#expire,
      this.#workOnTypes,
      this.#free,
      this.#indexCache,
    ];
    engine.hasWork = () => engine.scheduler.add(this.#workOnTypes);
    engine.memoryLimit.hasMore = () => engine.scheduler.add(this.#evict);
  }

  /** True while the value types have work. */
  get isIndexing(): boolean {
    return this.#server.engine.scheduler.has(this.#workOnTypes);
  }

  tick(): void {
    this.#server.engine.scheduler.runNow(this.#tasks);
  }

  /** Starts active expiry without waiting for the tick. */
  expire(): void {
    this.#server.engine.scheduler.runNow([this.#expire]);
  }

  get #isPaused(): boolean {
    const { gates, switches } = this.#server.engine;
    return gates.busy !== undefined || switches.pausesCron;
  }

  readonly #expire: Task = () => {
    if (this.#isPaused || this.#server.writePace.isWaiting) return false;
    const { keyspace, latency, monotonicUs, scheduler } = this.#server.engine;
    const { activeExpiry, nowMs } = keyspace;
    const { timeUsedUs } = activeExpiry;
    const hasMore = activeExpiry.cycle(monotonicUs, scheduler.leftUs);
    const us = activeExpiry.timeUsedUs - timeUsedUs;
    if (us > 0) latency.sample('expire-cycle', us, nowMs);
    return hasMore;
  };

  /** Copying a chunk is optional, so each step of that waits for the next tick. */
  readonly #returnPages: Task = () => {
    const { keyspace, scheduler } = this.#server.engine;
    return !this.#isPaused && keyspace.arena.decaySlice(scheduler.isOver);
  };

  readonly #evict: Task = () => this.#server.engine.memoryLimit.evictSome();

  readonly #indexCache: Task = () => {
    const { keyspace, scheduler } = this.#server.engine;
    while (!this.#isPaused && keyspace.eviction.indexCacheKeys())
      if (scheduler.isOver()) return true;
    return false;
  };

  readonly #free: Task = () => {
    const { keyspace, scheduler } = this.#server.engine;
    return !this.#isPaused && !keyspace.isKept && keyspace.reclaimer.freeUntil(scheduler.isOver);
  };

  readonly #workOnTypes: Task = () => {
    const { engine } = this.#server;
    const { auxiliary, values } = engine.keyspace;
    if (engine.isLoading || this.#isPaused) return false;
    let hasMore = false;
    for (const type of registeredTypes) {
      const hasState = type.auxiliary?.some((kind) => auxiliary.has(kind));
      if (!(hasState ?? values.hasStore(type.tag))) continue;
      if (type.implementation().work?.(engine, engine.scheduler.isOver) === true) hasMore = true;
    }
    if (engine.blocking.hasReady) engine.blocking.serve();
    return hasMore;
  };
}

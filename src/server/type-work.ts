/**
 * Runs the background work of registered types, such as building search indexes. It starts in each
 * tick, and continues in every turn of the event loop while there is more.
 */
import { registeredTypes } from '../types/registry.ts';
import type { Server } from './server.ts';

export class TypeWork {
  readonly #server: Server;
  #isScheduled = false;

  constructor(server: Server) {
    this.#server = server;
    server.engine.hasWork = () => this.#schedule();
  }

  /** True while slices run back to back. */
  get isBusy(): boolean {
    return this.#isScheduled;
  }

  run(): void {
    const { engine } = this.#server;
    // If a slice is already scheduled, the tick must not run a second one in the same turn.
    if (this.#isScheduled) return;
    if (engine.isLoading || engine.gates.busy !== undefined || engine.switches.pausesCron) return;
    for (const type of registeredTypes) {
      if (type.auxiliary?.some((kind) => engine.keyspace.auxiliary.has(kind)) !== true) continue;
      if (type.implementation().work?.(engine) === true) this.#schedule();
    }
    if (engine.blocking.hasReady) engine.blocking.serve();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#server.platform.clock.soon(() => {
      this.#isScheduled = false;
      this.#server.event(() => this.run());
    });
  }
}

/** Uses a server's command statistics to detect that the server has executed a write to a key. */
import { commandFlags } from '../../../database/engine/command.ts';
import type { Engine } from '../../../database/engine/engine.ts';

type WriteCounterEngine = Pick<Engine, 'registry' | 'stats'>;

/** These writes are not counted: they take no key and run in any cluster state, as in Redis. */
const keyless = ['flushall', 'flushdb'];

export class WriteCounter {
  readonly #engine: WriteCounterEngine;
  readonly #commandIds: number[] = [];
  #dirty: number;
  #commandsRun: number;
  #writes: number;

  constructor(engine: WriteCounterEngine) {
    this.#engine = engine;
    for (let id = 0; id < engine.registry.idCount; id++) {
      const { flags, name } = engine.registry.byId(id);
      if ((flags & commandFlags.write) !== 0 && !keyless.includes(name)) this.#commandIds.push(id);
    }
    this.#dirty = engine.stats.dirty;
    this.#commandsRun = engine.stats.commandsRun;
    this.#writes = this.#countWrites();
  }

  /**
   * Returns true if the server has executed a write since the last call. Keys that the server
   * deletes because it has lost their slot do not count.
   */
  hasWritten(): boolean {
    const { commandsRun, dirty } = this.#engine.stats;
    const writes = commandsRun === this.#commandsRun ? this.#writes : this.#countWrites();
    const hasWritten = dirty > this.#dirty && writes > this.#writes;
    this.#dirty = dirty;
    this.#commandsRun = commandsRun;
    this.#writes = writes;
    return hasWritten;
  }

  #countWrites(): number {
    const { calls } = this.#engine.stats.commands;
    let sum = 0;
    for (const id of this.#commandIds) sum += calls[id];
    return sum;
  }
}

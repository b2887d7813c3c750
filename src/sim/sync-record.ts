/**
 * Reads a server's replication state from its log. Checks use this when they must not rely on the
 * server's own opinion of whether it may be promoted.
 */
import type { Machine } from './machine.ts';

const synced = /sync: Finished with success|sync: Master accepted a Partial|MASTER MODE enabled/;
const flushed = /sync: Flushing old data/;

export class SyncRecord {
  readonly #machine: Machine;
  #linesRead: number;
  #state: 'unsynced' | 'synced' | 'flushed' = 'unsynced';

  /** Covers what the machine logs from now on. */
  constructor(machine: Machine) {
    this.#machine = machine;
    this.#linesRead = machine.lines.length;
  }

  /**
   * `synced`: a sync was completed, or the server was promoted. `flushed`: it has discarded its
   * data for a full sync that has not been completed.
   */
  get state(): 'unsynced' | 'synced' | 'flushed' {
    const { lines } = this.#machine;
    for (; this.#linesRead < lines.length; this.#linesRead++) {
      const line = lines[this.#linesRead];
      if (synced.test(line)) this.#state = 'synced';
      else if (flushed.test(line)) this.#state = 'flushed';
    }
    return this.#state;
  }
}

/**
 * Derives a server's replication state from its log. The simulator's checks use this state to
 * decide whether a replica is fit for promotion, without relying on the server's own decision.
 */
import type { Machine } from './machine.ts';

const synced = /sync: Finished with success|sync: Master accepted a Partial|MASTER MODE enabled/;
const flushed = /sync: Flushing old data/;

export class SyncRecord {
  readonly #machine: Machine;
  #linesRead: number;
  #state: 'unsynced' | 'synced' | 'flushed' = 'unsynced';

  /** Tracks only the lines that the machine logs after this call. */
  constructor(machine: Machine) {
    this.#machine = machine;
    this.#linesRead = machine.lines.length;
  }

  /**
   * The state according to the log so far. `synced` means that the server has completed a sync or
   * was promoted. `flushed` means that it has discarded its data for a full sync that is
   * incomplete.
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

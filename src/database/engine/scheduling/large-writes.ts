/**
 * Keeps writes from outrunning eviction, which gives way to clients. One large value can displace
 * thousands of small keys, and evicting an indexed document can take longer than indexing it.
 *
 * (1) Nothing waits while the excess that writes have added is small compared with the free
 *     memory.
 * (2) A write waits only until it has made room for itself, so other writers cannot starve it.
 * (3) A pause, a shutdown or a change of role ends the waits, because it waits for these writes
 *     only for a limited time.
 */
import type { Command } from '../command.ts';
import type { Engine } from '../engine.ts';
import type { Session } from '../session.ts';

type LargeWritesEngine = Pick<Engine, 'keyspace' | 'memoryLimit' | 'waits'>;

/** How many bytes of memory a byte of input is assumed to take. */
export const inputFactor = 4;
const requestBytesMin = 1024;
/**
 * A small container is always under pressure. Outside a snapshot, a burst of smaller writes may
 * therefore use the free memory, apart from what a snapshot needs to begin.
 */
const burst = { requestBytesMax: 256 * 1024, reserveBytes: 48 * 1024 * 1024 };
const excessBytesMin = 2 * 1024 * 1024;
/**
 * A snapshot can begin at any time. Evicting a byte then takes this much for copies and streams.
 */
const evictionFactor = 2;

export class LargeWrites {
  /** How much more memory the process may use, in all and before there is pressure. */
  freeBytes = Number.POSITIVE_INFINITY;
  spareBytes = Number.POSITIVE_INFINITY;
  readonly #engine: LargeWritesEngine;

  constructor(engine: LargeWritesEngine) {
    this.#engine = engine;
  }

  /**
   * Called after an eviction cycle that ran out of time. Returns true if it has made the request in
   * the context wait.
   */
  delays(session: Session, command: Command, bytes: number): boolean {
    const { memoryLimit, waits } = this.#engine;
    if (bytes < requestBytesMin || waits.resuming?.reason === 'eviction') return false;
    let owedBytes = inputFactor * bytes - memoryLimit.freedBytes;
    if (owedBytes <= 0 || !this.#isBehind(bytes)) return false;
    const run = (): void => {
      const evicts = this.#isBehind(bytes) && memoryLimit.keep() === 'runs';
      owedBytes -= memoryLimit.freedBytes;
      if (!evicts || owedBytes <= 0) waits.resume(wait);
    };
    const wait = waits.begin(session, command, 'eviction', { work: { run } });
    return true;
  }

  #isBehind(requestBytes: number): boolean {
    const { keyspace, memoryLimit, waits } = this.#engine;
    const { freeBytes, spareBytes } = this;
    const isBurst = requestBytes < burst.requestBytesMax && !keyspace.isKept;
    const toleratedBytes = isBurst
      ? Math.min(freeBytes / evictionFactor, freeBytes - burst.reserveBytes)
      : spareBytes / evictionFactor;
    const isBehind = memoryLimit.addedExcessBytes > Math.max(excessBytesMin, toleratedBytes);
    return isBehind && !waits.hasEvent;
  }
}

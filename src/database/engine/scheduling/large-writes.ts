/**
 * Makes large writes wait while eviction is behind and the process has little memory left. Eviction
 * gives way to clients, and one large value can displace thousands of small keys.
 */
import type { Command } from '../command.ts';
import type { Engine } from '../engine.ts';
import type { Session } from '../session.ts';
import type { Wait } from '../waiting/wait.ts';

type LargeWritesEngine = Pick<Engine, 'keyspace' | 'memoryLimit' | 'monotonicUs' | 'waits'>;

const requestBytesMin = 256 * 1024;
const excessBytesMax = 2 * 1024 * 1024;
/** During a snapshot, evicting a byte takes about this much for copies and the stream. */
const evictionFactor = 2;
/** Other clients, or a lower `maxmemory`, can keep eviction behind for a long time. */
const waitUsMax = 2_000_000;

export class LargeWrites {
  /** How much more memory the process may use before there is pressure. Set by the server. */
  spareBytes = Number.POSITIVE_INFINITY;
  readonly #engine: LargeWritesEngine;
  /** When the next write is admitted, even if eviction is still behind. */
  #deadlineUs = 0;

  constructor(engine: LargeWritesEngine) {
    this.#engine = engine;
  }

  /** Called while eviction runs. Returns true if it has made the request in the context wait. */
  delays(session: Session, command: Command, bytes: number): boolean {
    const { monotonicUs, waits } = this.#engine;
    if (bytes < requestBytesMin || waits.resuming?.reason === 'eviction') return false;
    if (!this.#isBehind) return false;
    if (waits.commandBytes('eviction') === 0) this.#deadlineUs = monotonicUs() + waitUsMax;
    const wait = waits.begin(session, command, 'eviction', {
      work: { run: () => this.#serve(wait) },
    });
    return true;
  }

  get #isBehind(): boolean {
    const { keyspace, memoryLimit } = this.#engine;
    const { excessBytes } = memoryLimit;
    const neededBytes = keyspace.isKept ? evictionFactor * excessBytes : 0;
    return excessBytes > excessBytesMax && neededBytes > this.spareBytes;
  }

  #serve(wait: Wait): void {
    const { memoryLimit, monotonicUs, waits } = this.#engine;
    const mustWait = this.#isBehind && monotonicUs() < this.#deadlineUs;
    if (mustWait && memoryLimit.keep() === 'runs') return;
    this.#deadlineUs = monotonicUs() + waitUsMax;
    waits.resume(wait);
  }
}

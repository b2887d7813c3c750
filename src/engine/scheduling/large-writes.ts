/**
 * Parks large writes (parking.ts) while eviction is behind and the process has little memory left.
 * Eviction gives way to clients, and one large value can displace thousands of small keys.
 */
import type { Command } from '../command.ts';
import type { Engine } from '../engine.ts';
import type { Session } from '../session.ts';

const requestBytesMin = 256 * 1024;
const excessBytesMax = 2 * 1024 * 1024;
/** Other clients, or a lower `maxmemory`, can keep eviction behind for a long time. */
const waitUsMax = 2_000_000;

export class LargeWrites {
  /** Set by the server's response to memory pressure. */
  hasPressure = false;
  readonly #engine: Engine;
  /** The parked clients in their order of arrival, each with the end of its wait. */
  readonly #deadlinesUs = new Map<Session, number>();
  #admitted: Session | undefined;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** Called while eviction runs. Returns true if it has parked the request in the context. */
  postpones(session: Session, command: Command, bytes: number): boolean {
    if (bytes < requestBytesMin || session === this.#admitted || !this.#isBehind) return false;
    const { blocking, context, monotonicUs, scheduler } = this.#engine;
    this.#deadlinesUs.set(session, monotonicUs() + waitUsMax);
    blocking.park(session, command, context.args, {
      left: () => this.#deadlinesUs.delete(session),
    });
    scheduler.add(this.#serve);
    return true;
  }

  get #isBehind(): boolean {
    return this.hasPressure && this.#engine.memoryLimit.excessBytes > excessBytesMax;
  }

  readonly #serve = (): boolean => {
    const { memoryLimit, monotonicUs, scheduler, turns } = this.#engine;
    const [first] = this.#deadlinesUs;
    if (first === undefined) return false;
    const [session, deadlineUs] = first;
    if (this.#isBehind && monotonicUs() < deadlineUs && memoryLimit.keep() === 'runs') return true;
    this.#admitted = session;
    turns.resume(session);
    this.#admitted = undefined;
    scheduler.resumeClients();
    return this.#deadlinesUs.size > 0;
  };
}

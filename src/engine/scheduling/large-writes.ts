/**
 * Parks large writes (parking.ts) while eviction is behind and the process has little memory left.
 * Eviction gives way to clients, and one large value can displace thousands of small keys.
 */
import type { Command } from '../command.ts';
import type { Engine } from '../engine.ts';
import type { Session } from '../session.ts';

const requestBytesMin = 256 * 1024;
const excessBytesMax = 2 * 1024 * 1024;
/** During a snapshot, evicting a byte takes about this much for copies and the stream. */
const evictionFactor = 2;
/** Other clients, or a lower `maxmemory`, can keep eviction behind for a long time. */
const waitUsMax = 2_000_000;

export class LargeWrites {
  /** How much more memory the process may use before there is pressure. Set by the server. */
  spareBytes = Number.POSITIVE_INFINITY;
  readonly #engine: Engine;
  /** The parked clients in their order of arrival, and the end of the first one's wait. */
  readonly #queue = new Set<Session>();
  #deadlineUs = 0;
  #admitted: Session | undefined;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** Called while eviction runs. Returns true if it has parked the request in the context. */
  postpones(session: Session, command: Command, bytes: number): boolean {
    if (bytes < requestBytesMin || session === this.#admitted || !this.#isBehind) return false;
    const { blocking, context, monotonicUs, scheduler } = this.#engine;
    if (this.#queue.size === 0) this.#deadlineUs = monotonicUs() + waitUsMax;
    this.#queue.add(session);
    blocking.park(session, command, context.args, { left: () => this.#queue.delete(session) });
    scheduler.add(this.#serve);
    return true;
  }

  get #isBehind(): boolean {
    const { keyspace, memoryLimit } = this.#engine;
    const { excessBytes } = memoryLimit;
    const neededBytes = keyspace.isKept ? evictionFactor * excessBytes : 0;
    return excessBytes > excessBytesMax && neededBytes > this.spareBytes;
  }

  readonly #serve = (): boolean => {
    const { memoryLimit, monotonicUs, scheduler, turns } = this.#engine;
    const [session] = this.#queue;
    if (session === undefined) return false;
    const mustWait = this.#isBehind && monotonicUs() < this.#deadlineUs;
    if (mustWait && memoryLimit.keep() === 'runs') return true;
    this.#deadlineUs = monotonicUs() + waitUsMax;
    this.#admitted = session;
    turns.resume(session);
    this.#admitted = undefined;
    scheduler.resumeClients();
    return this.#queue.size > 0;
  };
}

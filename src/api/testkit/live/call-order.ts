/**
 * Keeps the calls of all clients of a server in program order while a client is connecting. ioredis
 * queues a new client's commands until its handshake ends, and later commands of other clients
 * would overtake them. Tests that were written for a mock often do not await a write.
 *
 * (1) Calls are held for at most one iteration of the event loop. A handshake takes longer only if
 *     the test has injected a fault, and the client must then see that fault.
 */
import { setImmediate } from '../../../platforms/node/timers.ts';

export class CallOrder {
  readonly #connecting = new Set<object>();
  readonly #held: (() => void)[] = [];

  get isHolding(): boolean {
    return this.#connecting.size > 0;
  }

  /** True if a call would overtake an earlier one. */
  get hasCalls(): boolean {
    return this.#held.length > 0;
  }

  run(call: () => void): void {
    if (this.isHolding) this.#held.push(call);
    else call();
  }

  connecting(client: object): void {
    if (!this.isHolding) setImmediate(() => this.#release());
    this.#connecting.add(client);
  }

  /** The client's handshake has ended or failed. */
  settled(client: object): void {
    if (this.#connecting.delete(client) && !this.isHolding) this.#release();
  }

  #release(): void {
    this.#connecting.clear();
    for (const call of this.#held.splice(0)) call();
  }
}

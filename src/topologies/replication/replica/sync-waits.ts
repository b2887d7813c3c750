/**
 * The waits of a full sync before it replaces the replica's data. They come in this order:
 *
 *   a slow script ends ──▶ the ledger is stored ──▶ a copy of the data is kept
 *
 * (1) At most one wait is in progress. A script may start during another wait, so all conditions
 *     are checked again after each.
 * (2) Payload that arrives during a wait is held here, until the link takes it back.
 */
import type { ReplicationHost, Successor } from '../host.ts';
import { loadsFromSocket } from './payload-receiver.ts';

export class SyncWaits {
  /** Describes the data of the current full sync, while it calls for a copy of ours. */
  lesserData: Successor | undefined;
  readonly #server: ReplicationHost;
  readonly #link: { readonly hasOwnData: boolean };
  /** Ends the wait that is in progress. */
  #cancel: (() => void) | undefined;
  #afterScript: (() => void) | undefined;
  readonly #heldPayload: Uint8Array[] = [];

  constructor(server: ReplicationHost, link: { readonly hasOwnData: boolean }) {
    this.#server = server;
    this.#link = link;
  }

  get isWaiting(): boolean {
    return this.#cancel !== undefined;
  }

  /** True if the ledger or a copy has yet to be written. */
  get keepsData(): boolean {
    return this.lesserData !== undefined || this.#server.replication.ledger.isDeferred;
  }

  /**
   * Returns true if the local data is saved first, because the full sync would lose some of it.
   * `next` is then called when all waits are over.
   */
  awaitsCopy(next: () => void): boolean {
    const { previousData, replication } = this.#server;
    const resume = (): void => {
      this.#cancel = undefined;
      if (!this.awaitsCopy(next)) next();
    };
    if (this.awaitsScript(resume)) return true;
    const successor = this.lesserData;
    if (replication.ledger.isDeferred) this.#cancel = replication.ledger.store(resume);
    else if (successor !== undefined) {
      this.lesserData = undefined;
      if (!this.#link.hasOwnData) return false;
      this.#cancel = previousData.keep(successor, loadsFromSocket(this.#server), resume);
    }
    return this.isWaiting;
  }

  /** Returns true if a slow script is running, whose data a full sync must not replace. */
  awaitsScript(next: () => void): boolean {
    if (this.#server.engine.gates.busy === undefined || this.isWaiting) return false;
    this.#afterScript = next;
    this.#cancel = () => {
      this.#afterScript = this.#cancel = undefined;
    };
    return true;
  }

  /**
   * Ends the wait for a script that has ended, and returns the function that continues the sync.
   */
  takeAfterScript(): (() => void) | undefined {
    const next = this.#afterScript;
    if (next === undefined || this.#server.engine.gates.busy !== undefined) return undefined;
    this.#cancel?.();
    return next;
  }

  /** Keeps a copy of bytes that arrived before the connection was paused; see (2). */
  holdPayload(bytes: Uint8Array, at: number, end: number): void {
    this.#heldPayload.push(new Uint8Array(bytes.subarray(at, end)));
  }

  takeHeldPayload(): Uint8Array[] {
    return this.#heldPayload.splice(0);
  }

  /** Called when the sync is abandoned. */
  cancel(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    this.#heldPayload.length = 0;
  }
}

/**
 * A `Carrier` is the engine's interface to a session's connection. This one belongs to the session
 * in which a replica runs its primary's commands. It sends no replies, but it can be closed.
 */

import type { Address, Connection } from '../../../common/platform/network.ts';
import type { Carrier } from '../../../database/engine/session.ts';

export class LinkCarrier implements Carrier {
  connection: Connection | undefined;
  isDestroyed = false;
  readonly isLocal = true;
  readonly isDraining = false;
  readonly queryArgumentBytes = 0;
  readonly queryFreeBytes = 0;
  readonly heldBytes = 0;
  readonly replyShareBytes = 0;
  readonly replyPeakBytes = 0;
  readonly #closed: () => void;
  readonly #pendingBytes: () => number;

  /** `pendingBytes` returns the size of the input that has not been applied. */
  constructor(closed: () => void, pendingBytes: () => number = () => 0) {
    this.#closed = closed;
    this.#pendingBytes = pendingBytes;
  }

  get queryBytes(): number {
    return this.#pendingBytes();
  }

  get outputBytes(): number {
    return this.connection?.pendingBytes ?? 0;
  }

  get thread(): number | undefined {
    return this.connection?.thread;
  }

  get remoteAddress(): string {
    return addressText(this.connection?.remote);
  }

  get localAddress(): string {
    return addressText(this.connection?.local);
  }

  get isUnixSocket(): boolean {
    return false;
  }

  get descriptor(): number {
    return this.connection?.descriptor ?? -1;
  }

  wake(): void {}

  close(): void {
    this.#closed();
  }

  setSuspended(): void {}
}

function addressText(address: Address | undefined): string {
  if (address === undefined) return '';
  if (address.kind === 'unix') return `${address.path}:0`;
  return `${address.host}:${address.port}`;
}

/**
 * Accepts TCP connections by direct system calls, without creating Node's internal socket objects
 * (handles).
 *
 * An accepted socket inherits the listener's options, so options are set on the listener where
 * possible. That saves five system calls per connection.
 */
import { closeSync, openSync } from 'node:fs';
import { constants } from 'node:os';
import { Failure } from '../../../common/platform/failure.ts';
import { attempt } from '../failures.ts';
import type { Handle, HandleAddress } from '../network/socket-internals.ts';
import { DirectHandle, setKeepAlive } from './direct-handle.ts';
import type { DirectSockets } from './direct-sockets.ts';
import { readable } from './poller.ts';
import { wouldBlock } from './system.ts';

/**
 * The most connections accepted per poll. With this limit, a burst of new connections delays the
 * existing clients by at most a few milliseconds.
 */
const acceptsMax = 64;
const noDelay = [6, 1] as const;
const { ECONNABORTED, EMFILE, ENFILE } = constants.errno;

type Accepted = (result: Handle | number) => void;

/**
 * A spare descriptor. If the process runs out of descriptors, the spare is closed so that waiting
 * clients can be accepted and then disconnected.
 */
let spare: number | Failure | undefined;

function reserve(): void {
  if (typeof spare !== 'number') spare = attempt(() => openSync('/', 'r'));
}

/** Listens on a duplicate of the descriptor. Returns undefined if that is not possible. */
export function listenDirectly(
  sockets: DirectSockets,
  original: number,
  accepted: Accepted,
): DirectListener | undefined {
  const { poller, system } = sockets;
  const fd = system.duplicate(original);
  if (fd < 0) return undefined;
  const listener = new DirectListener(sockets, fd, accepted);
  reserve();
  if (system.setOption(fd, noDelay, 1) === 0 && poller.watch(listener, readable) === 0) {
    return listener;
  }
  listener.close();
  return undefined;
}

export class DirectListener {
  fd: number;
  interest = 0;
  readonly #sockets: DirectSockets;
  readonly #accepted: Accepted;
  /**
   * The listener's keepalive time. It is 0 if keepalive is off, and -1 if setting the time failed.
   */
  #keepAliveSeconds = 0;
  /** False while the accept queue may hold sockets that inherited an earlier keepalive time. */
  #isSettled = true;
  #acceptsMax = 1;
  #lastRound = -1;

  constructor(sockets: DirectSockets, fd: number, accepted: Accepted) {
    this.#sockets = sockets;
    this.fd = fd;
    this.#accepted = accepted;
  }

  accept(): void {
    const { poller, system } = this.#sockets;
    // An `accept` on an empty queue is expensive, because the kernel first creates a socket. The
    // number of attempts therefore starts at 1, and doubles only if the listener was also ready in
    // the previous poll.
    const isBurst = poller.round === this.#lastRound + 1;
    this.#lastRound = poller.round;
    this.#acceptsMax = isBurst ? Math.min(2 * this.#acceptsMax, acceptsMax) : 1;
    const count = this.#isSettled ? this.#acceptsMax : acceptsMax;
    for (let i = 0; i < count && this.fd >= 0; i++) {
      const peer: HandleAddress = { address: '', port: 0 };
      const result = system.accept(this.fd, peer);
      if (result >= 0) {
        const keepAliveSeconds = this.#isSettled ? this.#keepAliveSeconds : -1;
        const origin = { listener: this, peer, keepAliveSeconds };
        this.#accepted(new DirectHandle(this.#sockets, result, origin));
      } else if (result !== -ECONNABORTED) {
        this.#stopped(result);
        return;
      }
    }
  }

  #stopped(error: number): void {
    this.#lastRound = -1;
    if (error === wouldBlock) this.#isSettled = true;
    else if (error === -EMFILE || error === -ENFILE) this.#refuseWaiting();
    else this.#accepted(error);
  }

  /** Sets the keepalive time on the listener, so that sockets accepted later inherit it. */
  expectKeepAlive(seconds: number): void {
    if (seconds === this.#keepAliveSeconds || this.fd < 0) return;
    const isSet = setKeepAlive(this.#sockets.system, this.fd, seconds) === 0;
    this.#keepAliveSeconds = isSet ? seconds : -1;
    this.#isSettled = false;
  }

  /**
   * Accepts and closes waiting connections when the process is out of descriptors. Otherwise the
   * clients would hang, and the listener would stay ready and keep the event loop spinning.
   */
  #refuseWaiting(): void {
    const { system } = this.#sockets;
    if (spare !== undefined && !(spare instanceof Failure)) closeSync(spare);
    spare = undefined;
    for (let i = 0; i < acceptsMax; i++) {
      const fd = system.accept(this.fd, {});
      if (fd < 0) break;
      system.close(fd);
    }
    reserve();
  }

  close(): void {
    if (this.fd < 0) return;
    this.#sockets.poller.watch(this, 0);
    this.#sockets.system.close(this.fd);
    this.fd = -1;
  }
}

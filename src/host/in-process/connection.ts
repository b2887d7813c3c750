/**
 * One end of a connection in memory. It behaves as a TCP connection does, as far as
 * `platform/network.ts` can tell.
 *
 *   write ──▶ unsent ranges ──▶ the peer's inbox ──▶ soon ──▶ the peer's handler
 *
 * (1) An inbox holds at most `windowBytes`. The rest of a write stays in the writer's buffer.
 * (2) Every callback of the handler comes from `#step`, which only `soon` calls, or from `deliver`.
 */
import { failureTexts } from '../../common/platform/failure.ts';
import type { Address, Connection, ConnectionHandler } from '../../common/platform/network.ts';

const windowBytes = 256 * 1024;
const inboxBytesMin = 1024;
const loopBytesMax = 96;
const noBytes = new Uint8Array(0);
const noHandler: ConnectionHandler = { received() {}, drained() {}, closed() {} };

export type Soon = (run: () => void) => void;

export class InProcessConnection implements Connection {
  handler = noHandler;
  readonly local: Address;
  readonly remote: Address;
  readonly descriptor = -1;
  pendingBytes = 0;
  /** If set, it provides a new inbox for each delivery, which the handler may keep. */
  allocate: ((length: number) => Uint8Array) | undefined;
  readonly #soon: Soon;
  readonly #peer: InProcessConnection;
  #inbox: Uint8Array = noBytes;
  #inboxEnd = 0;
  /** Becomes the inbox while the handler reads the previous one. */
  #spare: Uint8Array = noBytes;
  #unsent: Uint8Array[] = [];
  #owesDrain = false;
  #isDue = false;
  #isPaused = false;
  /** True after `halfClose`, `end` or `destroy`. */
  #isShut = false;
  #isReading = true;
  #wasFinished = false;
  /** True if a write found that the peer no longer reads. */
  #isReset = false;
  #isClosed = false;

  /** Without `peer`, creates the other end too. */
  constructor(soon: Soon, local: Address, remote: Address, peer?: InProcessConnection) {
    this.#soon = soon;
    this.local = local;
    this.remote = remote;
    this.#peer = peer ?? new InProcessConnection(soon, remote, local, this);
  }

  get peer(): InProcessConnection {
    return this.#peer;
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    if (this.#isShut || start === end) return true;
    const peer = this.#peer;
    if (!peer.#isReading) {
      this.#reset();
      return true;
    }
    const at = this.pendingBytes === 0 ? peer.#take(bytes, start, end) : start;
    if (at === end) return true;
    this.#unsent.push(bytes.subarray(at, end));
    this.pendingBytes += end - at;
    this.#owesDrain = true;
    return false;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#wake();
  }

  setKeepAlive(): void {}

  /** Passes the waiting data to the handler at once. It must not be called from that handler. */
  deliver(): void {
    if (this.#inboxEnd > 0 && !this.#isPaused) this.#receive();
  }

  /** Sends the pending data and nothing more, but continues to receive. */
  halfClose(): void {
    this.#isShut = true;
    this.#owesDrain = false;
    this.#peer.#wake();
  }

  end(): void {
    this.halfClose();
    this.#isReading = false;
    this.#inbox = this.#spare = noBytes;
    this.#inboxEnd = 0;
    if (this.#peer.pendingBytes > 0) this.#peer.#reset();
    this.#wake();
  }

  destroy(): void {
    this.#dropUnsent();
    this.end();
  }

  #dropUnsent(): void {
    this.#unsent = [];
    this.pendingBytes = 0;
    this.#owesDrain = false;
  }

  #reset(): void {
    this.#dropUnsent();
    this.#isReset = true;
    this.#wake();
  }

  /** Copies as much of bytes[start, end) as the window allows. Returns the end of that part. */
  #take(bytes: Uint8Array, start: number, end: number): number {
    const at = this.#inboxEnd;
    const length = Math.min(end - start, windowBytes - at);
    if (at + length > this.#inbox.length) this.#grow(at + length);
    copyRange(bytes, start, start + length, this.#inbox, at);
    this.#inboxEnd = at + length;
    this.#wake();
    return start + length;
  }

  #grow(length: number): void {
    const used = this.#inboxEnd;
    const size = Math.min(windowBytes, Math.max(inboxBytesMin, 2 * length));
    // Most deliveries are one write, which then fills its inbox exactly.
    const larger = this.allocate?.(used === 0 ? length : size) ?? new Uint8Array(size);
    if (used > 0) copyRange(this.#inbox, 0, used, larger, 0);
    this.#inbox = larger;
  }

  /** Moves unsent data to the peer's inbox, which has become empty. */
  #sendMore(): void {
    const unsent = this.#unsent;
    let sent = 0;
    for (; sent < unsent.length; sent++) {
      const range = unsent[sent];
      const taken = this.#peer.#take(range, 0, range.length);
      this.pendingBytes -= taken;
      if (taken < range.length) {
        unsent[sent] = range.subarray(taken);
        break;
      }
    }
    unsent.splice(0, sent);
    if (unsent.length === 0) this.#wake();
  }

  #wake(): void {
    if (this.#isDue || this.#isClosed) return;
    // `resume` runs on the application's stack, where this call may overflow.
    this.#soon(this.#step);
    this.#isDue = true;
  }

  /** Delivers one event. The next step is scheduled first, because the handler may throw. */
  readonly #step = (): void => {
    this.#isDue = false;
    if (this.#isClosed) return;
    const peer = this.#peer;
    if (!this.#isReading) {
      if (this.pendingBytes === 0) this.#close('');
    } else if (this.#owesDrain && this.pendingBytes === 0) {
      this.#owesDrain = false;
      this.#wake();
      this.handler.drained();
    } else if (this.#inboxEnd > 0 && !this.#isPaused) {
      if (peer.#isShut || this.#isReset) this.#wake();
      this.#receive();
    } else if (this.#isReset) this.#close(failureTexts.ECONNRESET);
    else if (peer.#isShut && !this.#isPaused) this.#finish();
  };

  #receive(): void {
    const bytes = this.#inbox;
    const end = this.#inboxEnd;
    this.#inbox = this.#spare;
    this.#inboxEnd = 0;
    if (this.allocate === undefined) this.#spare = bytes;
    if (this.#peer.pendingBytes > 0) this.#peer.#sendMore();
    this.handler.received(bytes, end);
  }

  #finish(): void {
    if (this.handler.finished === undefined || this.#isShut) this.#close('');
    else if (!this.#wasFinished) {
      this.#wasFinished = true;
      this.handler.finished();
    }
  }

  #close(reason: string): void {
    this.#isClosed = true;
    this.destroy();
    this.handler.closed(reason);
  }
}

/**
 * Copies source[start, end) to `target` at `at`. `copyBytes` caches views of a few long-lived
 * buffers, and the buffers of connections would displace them with every request.
 */
function copyRange(
  source: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
  at: number,
): void {
  if (end - start === source.length) target.set(source, at);
  else if (end - start > loopBytesMax) target.set(source.subarray(start, end), at);
  else for (let i = start; i < end; i++) target[at++] = source[i];
}

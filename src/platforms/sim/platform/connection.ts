/**
 * One end of a simulated connection. The window limits the number of bytes that have been sent but
 * not yet read by the peer.
 *
 *     write → pending (caller's buffer) → in flight (copied, up to the window) → waiting → received
 *
 * (1) Bytes that fit in the window are copied immediately. The rest are pending and are read from
 *     the caller's buffer later. A caller that reuses its buffer too early therefore sends wrong
 *     bytes, as on a real system.
 * (2) Writes are split into pieces at random, and pieces that are waiting to be read are merged at
 *     random.
 * (3) The receive buffer is overwritten after each call to `handler.received`, so a handler that
 *     keeps a reference to the buffer reads garbage.
 * (4) The end of the stream arrives after the data. Data that reaches a destroyed connection causes
 *     a reset, which is delivered to the sender even if it has paused reading.
 * (5) Only `halfClose` makes the peer's connection half-open. A full close is reported to the peer
 *     as `closed`. To simulate a full close that the peer cannot tell from a half-close, call
 *     `halfClose` and then `destroy`.
 */
import { assert } from '../../../common/base/assert.ts';
import type { Prng } from '../../../common/base/prng.ts';
import type { Address, Connection, ConnectionHandler } from '../../../common/platform/network.ts';
import type { SimProcess } from '../machine.ts';

const noHandler: ConnectionHandler = { received() {}, drained() {}, closed() {} };

/** The byte that overwrites a buffer once the program is no longer allowed to read it; see (3). */
const spoiled = 0xdb;

const burstBytes = 16 * 1024;

/** A range of the caller's buffer that has not been fully sent. */
interface Pending {
  readonly bytes: Uint8Array;
  start: number;
  readonly end: number;
}

export class SimConnection implements Connection {
  handler: ConnectionHandler = noHandler;
  readonly remote: Address;
  readonly local: Address;
  readonly descriptor = -1;
  isTls = false;
  readonly #simProcess: SimProcess;
  readonly #random: Prng;
  /** Receive window: how many bytes may be in flight to this end or waiting here. */
  #windowBytes: number;
  #peer: SimConnection | undefined;
  #isOpen = true;
  #isClosed = false;
  #isEnding = false;
  #isPaused = false;
  /** False on the connecting side until the program has been notified of the connection. */
  #isEstablished = true;
  #isDeliveryDue = false;

  readonly #pending: Pending[] = [];
  /**
   * True if the pending bytes were written inside the network's `batchWrites`, and no attempt to
   * send them has been made yet.
   */
  #isPostponed = false;
  #pendingBytes = 0;
  /** Bytes sent from this end that are in flight or waiting at the peer. */
  #inFlightBytes = 0;
  /** Deliveries in flight, oldest first. */
  readonly #flight: (() => void)[] = [];
  /** The arrival time of the last piece sent. No later piece is scheduled to arrive before it. */
  #lastArrivalUs = 0;

  readonly #waiting: Uint8Array[] = [];
  #isPeerDone = false;
  /** The peer has half-closed, and the handler does not know it yet. */
  #isPeerFinished = false;
  /** After `halfClose`, this is `finishing` until the pending bytes have been sent. */
  #sending: 'open' | 'finishing' | 'finished' = 'open';

  constructor(simProcess: SimProcess, local: Address, remote: Address, random: Prng) {
    this.#simProcess = simProcess;
    this.local = local;
    this.remote = remote;
    this.#random = random;
    this.#windowBytes = 1 << (12 + random.below(7));
    simProcess.atEnd(this.#die);
  }

  joinWith(peer: SimConnection): void {
    this.#peer = peer;
    peer.#peer = this;
    const { machine } = this.#simProcess;
    const windowBytes = machine.world.wire.windowBytes(machine, peer.#simProcess.machine);
    if (windowBytes === undefined) return;
    this.#windowBytes = windowBytes;
    peer.#windowBytes = windowBytes;
  }

  /**
   * Calls `run` after `delayUs` to report the connection to the connecting side. No data is
   * delivered to that side before the call.
   */
  openAfter(delayUs: number, run: () => void): void {
    this.#isEstablished = false;
    const peer = this.#peer as SimConnection;
    peer.#send(delayUs, () => {
      if (this.#simProcess.isOver) return;
      this.#isEstablished = true;
      run();
      this.#deliverSoon();
    });
  }

  get pendingBytes(): number {
    return this.#isClosed ? 0 : this.#pendingBytes;
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    assert(start <= end && end <= bytes.length, 'write: a range of the buffer');
    if (!this.#isOpen || start === end) return true;
    assert(this.#sending === 'open', 'write: the connection is not half-closed');
    this.sendPostponed();
    const { machine } = this.#simProcess;
    machine.world.noteBytes(machine.name, 'writes', bytes, start, end);
    const to = (this.#peer as SimConnection).#simProcess.machine;
    machine.world.wire.tap?.(machine, to, bytes.subarray(start, end));
    this.#pending.push({ bytes, start, end });
    this.#pendingBytes += end - start;
    // If earlier bytes are pending, these bytes wait too. `drained` is called once all are sent.
    if (this.#pending.length > 1) return false;
    const { batch } = machine.world.wire;
    if (batch !== undefined) {
      this.#isPostponed = true;
      batch.push(this);
      return true;
    }
    this.#push();
    return this.#pendingBytes === 0;
  }

  /** Sends the bytes written inside `batchWrites`, if they have not been sent yet. */
  sendPostponed(): void {
    if (!this.#isPostponed) return;
    this.#isPostponed = false;
    if (this.#pending.length === 0) return;
    const { bytes, end, start } = this.#pending[0];
    this.#push();
    if (this.#pendingBytes > 0) this.handler.cut?.(bytes.subarray(start, end));
  }

  /** Sends as many pending bytes as the window allows. */
  #push(): void {
    const peer = this.#peer as SimConnection;
    while (this.#pending.length > 0 && this.#inFlightBytes < peer.#windowBytes) {
      const first = this.#pending[0];
      const wanted = this.#pieceLength(first.end - first.start, peer.#windowBytes);
      const length = this.#passing(wanted);
      const piece = this.#simProcess.machine.world.wire.copy(first.bytes, first.start, length);
      first.start += length;
      if (first.start === first.end) this.#pending.shift();
      this.#pendingBytes -= length;
      this.#inFlightBytes += length;
      if (length > 0) this.#send(0, () => peer.#arrived(piece), length);
      if (length < wanted) this.#break();
    }
    if (this.#sending === 'finishing' && this.#isOpen && this.#pending.length === 0) {
      this.#sending = 'finished';
      this.#send(0, () => peer.#peerFinished());
    }
  }

  /** Returns how many of the next `length` bytes get through before the connection breaks. */
  #passing(length: number): number {
    const from = this.#simProcess.machine;
    const to = (this.#peer as SimConnection).#simProcess.machine;
    return from.world.wire.passing(from, to, length);
  }

  /** Resets both ends. The peer first receives the bytes that got through. */
  #break(): void {
    this.#sendReset();
    this.#forget();
    this.#simProcess.after(0, () => this.#close('Connection reset by peer'));
  }

  #pieceLength(length: number, windowBytes: number): number {
    const room = Math.min(length, windowBytes - this.#inFlightBytes);
    // Random cuts would shrink the pieces of a long transfer, and multiply its events.
    if (this.#simProcess.machine.world.environment.conditions !== undefined)
      return Math.min(length, burstBytes);
    const style = this.#random.below(8);
    if (style === 0) return 1;
    return style < 3 ? 1 + this.#random.below(room) : room;
  }

  /** Runs `run` at the peer, after everything that this end has already sent. */
  #send(leastUs: number, run: () => void, bytes = 0): void {
    const peer = this.#peer as SimConnection;
    const [from, to] = [this.#simProcess.machine, peer.#simProcess.machine];
    const { world } = from;
    const travelUs = leastUs > 0 ? leastUs : world.wire.delayUs(from, to);
    const sentUs = world.wire.transmit(from, to, bytes) + this.#simProcess.blockedUs;
    this.#lastArrivalUs = Math.max(this.#lastArrivalUs, sentUs + travelUs);
    this.#flight.push(run);
    // Each arrival delivers the oldest item in flight, which preserves the order even after a
    // partition.
    const arrival = (): void => this.#flight.shift()?.();
    world.after(this.#lastArrivalUs - world.nowUs, () => world.wire.arrive(from, to, arrival));
  }

  #arrived(piece: Uint8Array): void {
    if (!this.#isOpen && !this.#isEnding) {
      if (this.#simProcess.machine.isPowered) this.#sendReset();
      return;
    }
    this.#waiting.push(piece);
    this.#deliver();
  }

  #sendReset(): void {
    const peer = this.#peer as SimConnection;
    this.#send(0, () => peer.#close('Connection reset by peer'));
  }

  /** Delivers the waiting bytes, then the end of the stream. */
  #deliver(): void {
    if (this.#simProcess.isPaused) {
      this.#deliverSoon();
      return;
    }
    this.#simProcess.machine.world.acting = this.#simProcess.machine;
    while (this.#mayReceive() && this.#waiting.length > 0) this.#receive(this.#gather());
    if (!this.#mayReceive()) return;
    if (this.#isPeerDone) this.#close('');
    else if (this.#isPeerFinished) {
      this.#isPeerFinished = false;
      if (this.handler.finished === undefined) this.#close('');
      else this.handler.finished();
    }
  }

  #mayReceive(): boolean {
    return this.#isOpen && !this.#isPaused && this.#isEstablished;
  }

  #deliverSoon(): void {
    if (this.#isDeliveryDue) return;
    this.#isDeliveryDue = true;
    this.#simProcess.after(0, () => {
      this.#isDeliveryDue = false;
      this.#deliver();
    });
  }

  /** Copies one waiting piece, or randomly several, into the receive buffer. */
  #gather(): number {
    const { received } = this.#simProcess.machine.world.wire;
    let end = 0;
    do {
      const piece = this.#waiting[0];
      const length = Math.min(piece.length, received.length - end);
      received.set(length === piece.length ? piece : piece.subarray(0, length), end);
      end += length;
      if (length === piece.length) this.#waiting.shift();
      else this.#waiting[0] = piece.subarray(length);
    } while (end < received.length && this.#waiting.length > 0 && this.#random.chance(0.7));
    return end;
  }

  #receive(end: number): void {
    const { received } = this.#simProcess.machine.world.wire;
    (this.#peer as SimConnection).#acknowledge(end);
    this.handler.received(received, end);
    received.fill(spoiled, 0, end);
  }

  /** Reopens the window after the peer has read `length` bytes. */
  #acknowledge(length: number): void {
    this.#inFlightBytes -= length;
    if (this.#pendingBytes === 0) return;
    this.#simProcess.after(this.#random.below(50), () => {
      const wasPending = this.#pendingBytes > 0;
      this.#push();
      if (wasPending && this.#pendingBytes === 0) this.#drained();
    });
  }

  #drained(): void {
    if (this.#isEnding) this.destroy();
    else if (this.#isOpen) this.handler.drained();
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#deliverSoon();
  }

  setKeepAlive(): void {}

  /** Closes the sending side after the pending bytes, like `shutdown(SHUT_WR)`; see (5). */
  halfClose(): void {
    if (!this.#isOpen || this.#sending !== 'open') return;
    this.sendPostponed();
    this.#sending = 'finishing';
    if (this.#pending.length === 0) this.#push();
  }

  end(): void {
    if (!this.#isOpen) return;
    this.sendPostponed();
    this.#isOpen = false;
    this.#isEnding = true;
    if (this.#pendingBytes === 0) this.destroy();
  }

  destroy(): void {
    this.#simProcess.after(0, () => this.#close(''));
    this.#shut();
  }

  /** Closes a connection that the program cancelled before it was established. */
  abandon(): void {
    this.handler = noHandler;
    this.destroy();
  }

  /** Stops receiving and sending, and notifies the peer; see (4). */
  #shut(): void {
    if (!this.#isOpen && !this.#isEnding) return;
    this.#forget();
    if (this.#waiting.length > 0) {
      this.#sendReset();
      return;
    }
    // The end of the stream is sent only once.
    if (this.#sending === 'finished') return;
    const peer = this.#peer as SimConnection;
    this.#send(0, () => peer.#peerEnded());
  }

  #peerFinished(): void {
    this.#isPeerFinished = true;
    this.#deliver();
  }

  #peerEnded(): void {
    this.#isPeerDone = true;
    this.#deliver();
  }

  #forget(): void {
    this.#isOpen = false;
    this.#isEnding = false;
    this.#pending.length = 0;
    this.#pendingBytes = 0;
  }

  #close(reason: string): void {
    if (this.#isClosed || this.#simProcess.isOver) return;
    if (this.#simProcess.isPaused) {
      this.#simProcess.after(0, () => this.#close(reason));
      return;
    }
    this.#isClosed = true;
    this.#shut();
    this.#simProcess.notAtEnd(this.#die);
    const { machine } = this.#simProcess;
    machine.world.acting = machine;
    machine.world.note(machine.name, `closed ${reason}`, 0);
    this.handler.closed(reason);
    this.handler = noHandler;
  }

  /**
   * Called when the process exits. If the machine still has power, its kernel closes the
   * connection.
   */
  readonly #die = (): void => {
    this.#isClosed = true;
    if (this.#simProcess.machine.isPowered) this.#shut();
    else this.#forget();
    this.handler = noHandler;
  };
}

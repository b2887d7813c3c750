/**
 * The server's end of a carried session (sessions/wire.ts), as the link of an ordinary connection.
 * A session that was handed over has no socket until its client returns, and its output is kept.
 *
 * (1) Input is confirmed only when the connection has taken it, so it has either run or is in the
 *     query buffer. The client keeps the rest.
 * (2) Output is kept until the kernel has it. The client can read it there after the server's end.
 * (3) The client hears from the server regularly while it waits for anything.
 */
import type { Clock, Timer } from '../../../common/platform/clock.ts';
import type { Address, Connection, ConnectionHandler } from '../../../common/platform/network.ts';
import type { ClientConnection } from '../../../server/clients/connection.ts';
import { Backlog } from '../sessions/backlog.ts';
import type { SavedStreams, WaitingInput } from '../sessions/handover-file.ts';
import { encodeAnswer, encodeFrame, frameKinds, payloadOf } from '../sessions/wire.ts';

export interface LinkHost {
  readonly clock: Clock;
  readonly address: Address;
  readonly run: string;
  /** Called at least once when a link has ended. */
  ended(link: CarriedLink): void;
}

const statusMsMax = 1000;
/** Input is confirmed at once if the client has to keep this much of it. */
const unconfirmedBytesMax = 256 * 1024;
const noHandler: ConnectionHandler = { received() {}, drained() {}, closed() {} };

export class CarriedLink implements Connection {
  handler = noHandler;
  /** Undefined if the server has refused the client. */
  connection: ClientConnection | undefined;
  readonly remote: Address;
  readonly local: Address;
  /** The streams as this server has received them. */
  readonly given: SavedStreams;
  readonly #host: LinkHost;
  readonly #output: Backlog;
  #socket: Connection | undefined;
  #timer: Timer | undefined;
  #arrivedBytes: number;
  #confirmedBytes: number;
  #owesDrain = false;
  #isOver = false;

  constructor(host: LinkHost, given: SavedStreams) {
    this.#host = host;
    this.remote = this.local = host.address;
    this.given = { ...given, output: [] };
    this.#output = new Backlog(given.outputAt);
    for (const piece of given.output) this.#output.append(piece);
    this.#arrivedBytes = this.#confirmedBytes = given.readBytes;
  }

  get isAttached(): boolean {
    return this.#socket !== undefined;
  }

  /** See (1). */
  get #readBytes(): number {
    return this.given.readBytes + (this.connection?.session.bytesRead ?? 0);
  }

  /** Answers the greeting of a client that has `receivedBytes`. Returns false if it lacks more. */
  attach(socket: Connection, receivedBytes: number): boolean {
    const output = this.#output;
    if (this.isAttached || !output.has(receivedBytes)) return false;
    output.dropUntil(receivedBytes);
    this.#socket = socket;
    socket.handler = {
      received: (bytes, end) => this.receive(bytes, end),
      drained: () => this.#drained(),
      finished: () => (this.handler.finished === undefined ? this.end() : this.handler.finished()),
      closed: (reason) => {
        this.#stop();
        this.handler.closed(reason);
      },
    };
    const answer = encodeAnswer(this.#host.run, this.#readBytes);
    socket.write(answer, 0, answer.length);
    for (const piece of output.pieces) this.#send(frameKinds.working, piece);
    // This also tells the client that a restored command is pending.
    this.#send(frameKinds.working);
    return true;
  }

  receive(bytes: Uint8Array, end: number): void {
    this.#arrivedBytes += end;
    this.handler.received(bytes, end);
    if (this.#readBytes - this.#confirmedBytes < unconfirmedBytesMax) this.#reportLater();
    else this.#send(frameKinds.working);
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    if (this.#isOver || start === end) return true;
    const frame = encodeFrame(frameKinds.working, this.#readBytes, bytes.subarray(start, end));
    const earlierEnd = this.#output.end;
    this.#output.append(payloadOf(frame));
    if (this.#socket === undefined) return true;
    const isTaken = this.#write(frame);
    // The latest write may be in a batch, which `pendingBytes` does not count.
    this.#output.dropUntil(earlierEnd - this.#socket.pendingBytes);
    this.#owesDrain ||= !isTaken;
    return isTaken;
  }

  #send(kind: number, payload?: Uint8Array): void {
    this.#write(encodeFrame(kind, this.#readBytes, payload));
  }

  #write(frame: Buffer): boolean {
    if (this.#isOver) return true;
    this.#confirmedBytes = this.#readBytes;
    if (frame[0] === frameKinds.working) this.#reportLater();
    return this.#socket?.write(frame, 0, frame.length) ?? true;
  }

  #drained(): void {
    if (!this.#owesDrain) return;
    this.#owesDrain = false;
    this.handler.drained();
  }

  #reportLater(): void {
    if (this.#timer !== undefined || this.#isOver) return;
    const delayMs = Math.min(statusMsMax, Math.ceil(this.given.timeoutMs / 4));
    this.#timer = this.#host.clock.after(delayMs, () => this.#report());
  }

  /** See (3). */
  #report(): void {
    this.#timer = undefined;
    const { connection, pendingBytes } = this;
    this.#output.dropUntil(this.#output.end - pendingBytes);
    const isWorking =
      this.#arrivedBytes > this.#readBytes ||
      connection?.session.blocked !== undefined ||
      (connection !== undefined && connection.queryBytes + connection.outputBytes > 0);
    if (pendingBytes > 0) this.#reportLater();
    else this.#send(isWorking ? frameKinds.working : frameKinds.idle);
  }

  /** Call when the server stops, after the last output. `input` is what it has not run. */
  leave(input: WaitingInput): SavedStreams {
    this.#send(frameKinds.farewell);
    const { pieces: output, start: outputAt } = this.#output;
    const continued = this.isAttached && { run: this.#host.run, input };
    return { ...this.given, ...continued, readBytes: this.#readBytes, output, outputAt };
  }

  get descriptor(): number {
    return this.#socket?.descriptor ?? -1;
  }

  get pendingBytes(): number {
    return this.#isOver ? 0 : (this.#socket?.pendingBytes ?? this.#output.length);
  }

  pause(): void {
    this.#socket?.pause();
  }

  resume(): void {
    this.#socket?.resume();
  }

  setKeepAlive(): void {}

  end(): void {
    this.#stop();
    this.#socket?.end();
  }

  destroy(): void {
    this.#stop();
    this.#socket?.destroy();
  }

  #stop(): void {
    this.#isOver = true;
    this.#timer?.cancel();
    this.#output.dropUntil(this.#output.end);
    this.#host.ended(this);
  }
}

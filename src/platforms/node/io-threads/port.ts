/**
 * One thread's end of the channel between the main thread and an I/O thread. The channel consists
 * of one ring buffer in each direction. Sockets travel separately, through a pipe, as handles
 * (Node's internal socket objects).
 */
import { RingReader, RingWriter } from './ring.ts';

/** The records that the main thread sends for a connection. */
export const order = {
  /** Start serving a connection. Its handle is being sent through the pipe. */
  open: 1,
  send: 2,
  /** Send a `taken` report once all earlier output has been written to the kernel. */
  ask: 3,
  pause: 4,
  resume: 5,
  /** Payload: the TCP keepalive time in seconds (4 bytes). */
  keepAlive: 6,
  end: 7,
  destroy: 8,
  /** The handle could not be sent. */
  lost: 9,
  /** Return the handle to the main thread. */
  giveBack: 10,
  /**
   * Like `open`, with a TLS handshake. The server's TLS settings get a new version number whenever
   * they change. Payload: the lowest version number that this connection may use (4 bytes).
   */
  openTls: 11,
} as const;

/** The records that an I/O thread sends for a connection. */
export const report = {
  /** Payload: the descriptor in the I/O thread (4 bytes). */
  opened: 1,
  received: 2,
  taken: 3,
  /** Payload: the reason in Latin-1. No record follows for this ID until the next `open`. */
  closed: 4,
  /** The handle is being returned to the main thread. All received data has been reported. */
  left: 5,
  /** The handle is not returned, because output is pending. */
  stays: 6,
  /** The TLS handshake has completed. */
  secured: 7,
  /** The TLS handshake failed and the connection is closed. Payload: the reason in Latin-1. */
  refused: 8,
  /** The peer has closed its sending side. The socket stays open until an order closes it. */
  finished: 9,
} as const;

export class Port {
  readonly reader: RingReader;
  readonly writer: RingWriter;
  readonly #wakeOther: () => void;

  constructor(read: SharedArrayBuffer, write: SharedArrayBuffer, wakeOther: () => void) {
    this.reader = new RingReader(read);
    this.writer = new RingWriter(write);
    this.#wakeOther = wakeOther;
  }

  /**
   * Called at the end of an event loop iteration. Frees the records that were read, publishes those
   * that were written, and wakes the other thread if needed. Returns true if more work is ready.
   */
  settle(): boolean {
    const { reader, writer } = this;
    const isWaitedFor = reader.free();
    const isAsleep = writer.publish();
    if (isAsleep || isWaitedFor) this.#wakeOther();
    const hasRoom = writer.waitsForRoom();
    return !reader.sleep() || hasRoom;
  }
}

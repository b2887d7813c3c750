/**
 * The code of an I/O thread. It reads and writes sockets and leaves everything else to the main
 * thread. The two threads communicate through two ring buffers (see `port.ts`). The main thread
 * sends its instructions, called orders, through the order ring. The I/O thread sends received data
 * and events back through the report ring. In each event loop iteration, the I/O thread reports
 * what it has read from its sockets and carries out the orders. It then sleeps until a socket or
 * the main thread wakes it.
 *
 * (1) While the report ring is full, each socket is paused after its next read.
 */

import type { TLSSocket } from 'node:tls';
import { parentPort } from 'node:worker_threads';
import { copyBytes, latin1Bytes } from '../../../common/base/bytes.ts';
import type { NetworkBackend, TakeShortRead } from '../../../common/platform/network.ts';
import { openDirect } from '../direct/start.ts';
import { HandleConnection } from '../network/handle-connection.ts';
import {
  findSocketInternals,
  type Handle,
  type SocketInternals,
} from '../network/socket-internals.ts';
import { TlsConnection } from '../network/tls-connection.ts';
import { type Exchange, Turn } from '../turn.ts';
import { connectToThread, findPipes, type HandlePipe } from './handle-pipe.ts';
import { type HandshakeOwner, Handshakes } from './handshakes.ts';
import type { IoThreadMemory, TlsMessage } from './io-thread.ts';
import { order, Port, report } from './port.ts';
import { Served } from './served.ts';

export interface IoThreadStart extends IoThreadMemory {
  /** The path of the pipe through which this thread receives socket handles. */
  readonly path: string;
  /** The network backend to use. The main thread has already checked that it works. */
  readonly backend: NetworkBackend;
}

const nothing: Uint8Array = new Uint8Array(0);

/**
 * The size of the buffer that collects output. A pending write to a slow client can keep one such
 * buffer alive.
 */
const outboxBytes = 16 * 1024;

export function serveSockets(start: IoThreadStart): void {
  const internals = findSocketInternals();
  const pipes = findPipes();
  if (internals === undefined || pipes === undefined) throw new Error('sockets cannot move');
  connectToThread(pipes, start.path, (pipe) => new IoThread(start, internals, pipe));
}

export class IoThread implements Exchange, HandshakeOwner {
  readonly take: TakeShortRead;
  readonly #internals: SocketInternals;
  readonly #pipe: HandlePipe;
  readonly #turn = new Turn();
  readonly #port: Port;
  readonly #taken: Int32Array;
  /** Indexed by connection ID. */
  readonly #served: (Served | undefined)[] = [];
  /**
   * The version of the TLS settings that each connection was accepted under, or 0 without TLS. The
   * connection's handshake waits until this thread has that version or a later one.
   */
  readonly #settings: number[] = [];
  readonly #handshakes = new Handshakes(this);
  /** Handles that arrived before their `open` order. */
  readonly #early = new Map<number, Handle | undefined>();
  #outbox = new Uint8Array(outboxBytes);
  #outboxAt = 0;
  #touched: Served[] = [];
  #stalled: Served[] = [];
  readonly #value = new Int32Array(1);
  readonly #valueBytes = new Uint8Array(this.#value.buffer);

  constructor(memory: IoThreadStart, internals: SocketInternals, pipe: HandlePipe) {
    internals.direct = openDirect(internals, this.#turn, memory.backend);
    this.#internals = internals;
    this.#pipe = pipe;
    this.#taken = new Int32Array(memory.taken);
    this.#port = new Port(memory.orders, memory.reports, () => parentPort?.postMessage(0));
    this.take = (id, bytes, start, end) => this.report(report.received, id, bytes, start, end);
    this.#turn.exchange = this;
    parentPort?.on('message', (message: 0 | TlsMessage) => {
      if (message === 0) this.#turn.endsSoon();
      else this.#handshakes.follow(message);
    });
    pipe.receive((id, handle) => this.#arrived(id, handle));
    // The main thread sends wake-ups only after this thread has first gone to sleep.
    this.#turn.endsSoon();
  }

  // Handles.

  /** `handle` is undefined if the process has run out of descriptors. */
  #arrived(id: number, handle: Handle | undefined): void {
    const served = this.#served[id];
    if (served === undefined) this.#early.set(id, handle);
    else this.#start(served, id, handle);
  }

  #open(id: number, settings: number): void {
    const served = new Served(this, id);
    this.#served[id] = served;
    this.#settings[id] = settings;
    if (!this.#early.has(id)) return;
    const handle = this.#early.get(id);
    this.#early.delete(id);
    this.#start(served, id, handle);
  }

  #start(served: Served, id: number, handle: Handle | undefined): void {
    if (handle === undefined) {
      this.closed(id, nothing);
      return;
    }
    this.#value[0] = handle.fd ?? -1;
    this.report(report.opened, id, this.#valueBytes);
    const settings = this.#settings[id];
    if (settings > 0) this.#handshakes.begin({ id, handle, settings });
    else this.#serve(served, new HandleConnection(handle, this.#internals, ''));
  }

  #serve(served: Served, connection: HandleConnection | TlsConnection): void {
    connection.handler = served;
    served.start(connection);
    connection.start();
  }

  secured(id: number, socket: TLSSocket): void {
    const served = this.#served[id];
    if (served === undefined) {
      socket.destroy();
      return;
    }
    this.report(report.secured, id);
    const connection = new TlsConnection(socket, this.#internals.inbox, '');
    connection.useInternals(this.#internals);
    this.#serve(served, connection);
  }

  refused(id: number, why: string): void {
    this.report(report.refused, id, latin1Bytes(why));
  }

  lost(id: number): void {
    this.closed(id, nothing);
  }

  // Called in each event loop iteration.

  awake(): void {
    this.#port.reader.awake();
  }

  receive(): void {
    const { outbox } = this.#internals;
    outbox.isOpen = true;
    const { reader } = this.#port;
    while (reader.next()) {
      const served = this.#served[reader.id];
      if (served !== undefined) this.#handleMessage(served);
      else if (reader.kind === order.open) this.#open(reader.id, 0);
      else if (reader.kind === order.openTls) this.#open(reader.id, this.#readValue());
    }
    outbox.isOpen = false;
    outbox.send();
    this.#outboxAt = 0;
    for (const served of this.#touched) served.countTaken();
    this.#touched = [];
  }

  #readValue(): number {
    const { bytes, end, start } = this.#port.reader;
    this.#valueBytes.set(bytes.subarray(start, end));
    return this.#value[0];
  }

  #handleMessage(served: Served): void {
    const { bytes, end, id, kind, start } = this.#port.reader;
    switch (kind) {
      case order.send:
        this.#send(served, bytes, start, end);
        break;
      case order.ask:
        served.ask();
        break;
      case order.pause:
        served.pause();
        return;
      case order.resume:
        served.resume();
        return;
      case order.keepAlive:
        served.setKeepAlive(this.#readValue());
        return;
      case order.end:
        served.end();
        break;
      case order.destroy:
        served.destroy();
        return;
      case order.giveBack:
        this.#giveBack(served, id);
        return;
      default:
        this.closed(id, nothing);
        return;
    }
    this.#touched.push(served);
  }

  #giveBack(served: Served, id: number): void {
    const handle = served.leave();
    if (handle === undefined) {
      this.report(report.stays, id);
      return;
    }
    this.#served[id] = undefined;
    this.report(report.left, id);
    // Once the handle is sent, the main thread has its own descriptor.
    this.#pipe.send(handle, id, () => handle.close(() => {}));
  }

  /** Copies the data before sending it, so that the ring's memory can be freed. */
  #send(served: Served, bytes: Uint8Array, start: number, end: number): void {
    const length = end - start;
    if (length > outboxBytes) {
      served.send(bytes.slice(start, end), 0, length);
      return;
    }
    if (this.#outboxAt + length > outboxBytes) {
      this.#internals.outbox.send();
      this.#outboxAt = 0;
    }
    const at = this.#outboxAt;
    this.#outboxAt += length;
    copyBytes(bytes, start, end, this.#outbox, at);
    served.send(this.#outbox, at, at + length);
  }

  send(): boolean {
    const isMore = this.#port.settle();
    if (this.#stalled.length > 0 && !this.#port.writer.isFull) {
      const stalled = this.#stalled;
      this.#stalled = [];
      for (const served of stalled) served.stall(false);
    }
    return isMore;
  }

  // Called by connections.

  report(kind: number, id: number, bytes = nothing, start = 0, end = bytes.length): void {
    const { writer } = this.#port;
    writer.force(kind, id, bytes, start, end);
    const served = this.#served[id];
    if (writer.isFull && served !== undefined) {
      served.stall(true);
      this.#stalled.push(served);
    }
    this.#turn.endsSoon();
  }

  reportTaken(id: number, bytes: number): void {
    Atomics.store(this.#taken, id, bytes);
  }

  /** Called when a pending write references `range`. Stops reusing the buffer that holds it. */
  lose(range: Uint8Array): void {
    if (range.buffer !== this.#outbox.buffer) return;
    this.#outbox = new Uint8Array(outboxBytes);
    this.#outboxAt = 0;
  }

  closed(id: number, reason: Uint8Array): void {
    this.report(report.closed, id, reason);
    this.#served[id] = undefined;
  }
}

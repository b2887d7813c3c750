/**
 * Represents an I/O thread, and that thread's connections, on the main thread. The two threads
 * exchange records through two ring buffers in shared memory (see `port.ts`). The main thread's
 * records are called orders, and the I/O thread's records are called reports.
 *
 * (1) An ID identifies one connection from its `open` order until its `closed` or `left` report.
 *     All other records for that connection come between those two records, in order.
 * (2) If an I/O thread exits, only its own connections are closed.
 */
import type { Worker } from 'node:worker_threads';
import { copyBytes, latin1 } from '../../../common/base/bytes.ts';
import { Failure } from '../../../common/platform/failure.ts';
import {
  type Connection,
  shortReadBytesMax,
  type TakeShortRead,
} from '../../../common/platform/network.ts';
import type { Handle } from '../network/socket-internals.ts';
import type { TlsServerParts } from '../network/tls.ts';
import type { Turn } from '../turn.ts';
import { Crossings } from './crossings.ts';
import type { HandlePipe } from './handle-pipe.ts';
import { IoThreadConnection, type IoThreadSocket } from './io-thread-connection.ts';
import { order, Port, report } from './port.ts';
import { idsMax, recordBytesMax } from './ring.ts';

/**
 * Limits the bytes taken from one I/O thread in each event loop iteration, so that the other I/O
 * threads are not starved.
 */
const receivedBytesMax = 2 * recordBytesMax;
/** Each record counts this many bytes towards `receivedBytesMax`, in addition to its payload. */
const readBytes = 64;

/**
 * Short reads (under 4 KiB) can bypass a connection's handler and go to a callback, along with a
 * token that identifies the connection. This value marks a connection without that fast path. All
 * of its reads go to its handler.
 */
const noToken = -1;

const noOwner: TakeShortRead = () => {};

/** A message with TLS settings for the I/O thread. All other posted messages are wake-ups. */
export interface TlsMessage {
  /** The version, incremented for each change of the settings. */
  readonly number: number;
  readonly parts: TlsServerParts;
}

/** The memory that both threads share. */
export interface IoThreadMemory {
  /** The rings: `orders` to the I/O thread, and `reports` from it. */
  readonly orders: SharedArrayBuffer;
  readonly reports: SharedArrayBuffer;
  /** For each connection ID, the bytes written to the kernel, modulo 2^32. */
  readonly taken: SharedArrayBuffer;
}

/** A client whose TLS handshake is in progress. */
export interface Securing {
  /** The version of the TLS settings that apply to it. */
  readonly settings: number;
  readonly announce: (connection: Connection) => void;
  readonly refused: (why: Failure) => void;
}

export interface IoThreadParts {
  /** The thread's number for display, starting at 1. */
  readonly number: number;
  readonly memory: IoThreadMemory;
  readonly worker: Worker;
  readonly pipe: HandlePipe;
  readonly turn: Turn;
  /** A buffer that input is copied into, so that a connection's handler finds it at offset 0. */
  readonly inbox: Uint8Array;
}

export class IoThread {
  readonly number: number;
  readonly turn: Turn;
  connections = 0;
  /** Totals since the thread started. */
  reads = 0;
  writes = 0;
  readonly #worker: Worker;
  readonly #crossings: Crossings;
  readonly #port: Port;
  readonly #taken: Int32Array;
  readonly #inbox: Uint8Array;
  /** Indexed by connection ID. */
  readonly #known: (IoThreadConnection | undefined)[] = [];
  readonly #tokens: number[] = [];
  readonly #freeIds: number[] = [];
  readonly #takes: TakeShortRead[] = [];
  readonly #securing = new Map<number, Securing>();
  /**
   * An entry for each connection that is returning to the main thread. The value is the socket's
   * handle if the handle arrived before the `left` report, or 'awaited' if the report came first.
   */
  readonly #handles = new Map<number, Handle | 'awaited' | undefined>();
  /** Connections with output that did not fit into the ring. */
  #waiting = new Set<IoThreadConnection>();
  readonly #value = new Int32Array(1);
  readonly #valueBytes = new Uint8Array(this.#value.buffer);

  constructor({ inbox, memory, number, pipe, turn, worker }: IoThreadParts) {
    this.number = number;
    this.turn = turn;
    this.#inbox = inbox;
    this.#worker = worker;
    this.#crossings = new Crossings(pipe);
    pipe.receive((id, handle) => this.#returned(id, handle));
    this.#port = new Port(memory.reports, memory.orders, () => worker.postMessage(0));
    this.#taken = new Int32Array(memory.taken);
  }

  // Called in each event loop iteration.

  awake(): void {
    this.#port.reader.awake();
  }

  receive(): void {
    const { reader, writer } = this.#port;
    const { bytes } = reader;
    for (let room = receivedBytesMax; room > 0 && reader.next();) {
      const { end, id, kind, start } = reader;
      room -= end - start + readBytes;
      if (kind !== report.received) {
        this.#handleReport(kind, id, bytes.subarray(start, end));
        continue;
      }
      this.reads++;
      const token = this.#tokens[id];
      if (token !== noToken && end - start < shortReadBytesMax) {
        this.#takes[id](token, bytes, start, end);
      } else {
        this.#known[id]?.received(bytes, start, end);
      }
    }
    if (this.#waiting.size > 0 && writer.mayRetry()) this.#sendWaiting();
  }

  #handleReport(kind: number, id: number, bytes: Uint8Array): void {
    const connection = this.#known[id] as IoThreadConnection;
    if (kind === report.opened) {
      this.#valueBytes.set(bytes);
      connection.opened(this.#value[0]);
      this.#crossings.ended(id);
    } else if (kind === report.taken) {
      connection.taken();
    } else if (kind === report.finished) {
      connection.finished();
    } else if (kind === report.stays) {
      connection.stays();
    } else if (kind === report.left) {
      this.#left(id);
    } else if (kind === report.secured) {
      this.#securing.get(id)?.announce(connection);
      this.#securing.delete(id);
    } else if (kind === report.refused) {
      this.#securing.get(id)?.refused(new Failure('EPROTO', latin1(bytes, 0, bytes.length)));
    } else {
      this.#forget(id);
      connection.closed(bytes);
      this.#crossings.ended(id);
    }
  }

  /**
   * Handles a `left` report. The socket's handle travels separately, through the pipe, so it can
   * arrive before or after the report.
   */
  #left(id: number): void {
    if (this.#handles.has(id)) this.#giveBack(id);
    else this.#handles.set(id, 'awaited');
  }

  #returned(id: number, handle: Handle | undefined): void {
    const isAwaited = this.#handles.get(id) === 'awaited';
    this.#handles.set(id, handle);
    if (isAwaited) this.#giveBack(id);
  }

  #giveBack(id: number): void {
    const handle = this.#handles.get(id) as Handle | undefined;
    this.#handles.delete(id);
    const connection = this.#known[id] as IoThreadConnection;
    this.#forget(id);
    connection.left(handle);
  }

  #sendWaiting(): void {
    const waiting = this.#waiting;
    this.#waiting = new Set();
    for (const connection of waiting) connection.sendLeft();
  }

  /** Returns true if more work is ready immediately. */
  send(): boolean {
    return this.#port.settle();
  }

  // Connections.

  /** Hands a socket to the I/O thread. Returns false if the thread has no free ID. */
  open(socket: IoThreadSocket, announce: (connection: Connection) => void): boolean {
    const connection = this.#open(socket, order.open);
    if (connection !== undefined) announce(connection);
    return connection !== undefined;
  }

  /** Like `open`, for a TLS client. `securing.announce` is called after the handshake. */
  openTls(socket: IoThreadSocket, securing: Securing): boolean {
    const connection = this.#open(socket, order.openTls, securing.settings);
    if (connection !== undefined) this.#securing.set(connection.id, securing);
    return connection !== undefined;
  }

  #open(socket: IoThreadSocket, kind: number, value?: number): IoThreadConnection | undefined {
    const id = this.#freeIds.pop() ?? this.#known.length;
    if (id === idsMax) return undefined;
    const connection = new IoThreadConnection(this, id, socket);
    this.#known[id] = connection;
    this.#tokens[id] = noToken;
    this.#takes[id] = noOwner;
    this.connections++;
    Atomics.store(this.#taken, id, 0);
    this.order(kind, id, value);
    this.#crossings.send(socket.handle, id, () => this.order(order.lost, id));
    return connection;
  }

  #forget(id: number): void {
    this.#known[id] = undefined;
    this.#tokens[id] = noToken;
    this.#securing.delete(id);
    this.#freeIds.push(id);
    this.connections--;
  }

  /** Terminates the I/O thread immediately. */
  stop(): void {
    this.#worker.terminate();
  }

  /** Called after the I/O thread has exited. Closes all of that thread's connections. */
  died(): void {
    this.#crossings.cancel();
    for (const [id, connection] of this.#known.entries()) {
      if (connection === undefined) continue;
      this.#forget(id);
      connection.ended('the I/O thread has ended');
    }
  }

  /** Sends new TLS settings to the I/O thread. */
  secure(told: TlsMessage): void {
    this.#worker.postMessage(told);
  }

  // Called by connections.

  giveShortReads(id: number, take: TakeShortRead, token: number): void {
    this.#takes[id] = take;
    this.#tokens[id] = token;
  }

  keepShortReads(id: number): void {
    this.#tokens[id] = noToken;
  }

  /** Copies bytes[start, end) to the start of `#inbox`, a buffer that no other thread writes to. */
  copied(bytes: Uint8Array, start: number, end: number): Uint8Array {
    copyBytes(bytes, start, end, this.#inbox, 0);
    return this.#inbox;
  }

  takenBytes(id: number): number {
    return this.#taken[id];
  }

  /** Returns false if the ring is full; see `waitsForRoom`. */
  write(id: number, bytes: Uint8Array, start: number, end: number): boolean {
    if (!this.#port.writer.write(order.send, id, bytes, start, end)) return false;
    this.writes++;
    this.turn.endsSoon();
    return true;
  }

  /** Arranges for `sendLeft` to be called when the ring has space. */
  waitsForRoom(connection: IoThreadConnection): void {
    this.#waiting.add(connection);
    this.turn.endsSoon();
  }

  order(kind: number, id: number, value?: number): void {
    if (value === undefined) this.#port.writer.force(kind, id);
    else {
      this.#value[0] = value;
      this.#port.writer.force(kind, id, this.#valueBytes);
    }
    this.turn.endsSoon();
  }

  /** True if the I/O thread has processed all orders. */
  get isDone(): boolean {
    return this.#port.writer.isRead;
  }
}

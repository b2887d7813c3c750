/**
 * Tracks the open connections of an HTTP listener. Limits their number, and runs the requests of
 * each connection one at a time.
 *
 * When pipelined requests arrive together, `node:http` starts them all and keeps every response
 * in memory. A single packet could thus start thousands of metrics scrapes, so requests are queued
 * here.
 */
import type { Socket } from 'node:net';
import type { HttpLimits } from './limits.ts';

/** The callbacks through which a request reports its progress to its connection. */
export interface RequestTurn {
  /**
   * The whole request has arrived. If a connection must be closed to make room for a new one,
   * connections that are idle or still receiving a request are closed first.
   */
  received(): void;
  /** The response has been sent, or the connection is closed. */
  finished(): void;
}

type Start = (turn: RequestTurn) => void;

interface Entry {
  readonly key: string;
  readonly socket: Socket;
  readonly waiting: Start[];
  state: 'idle' | 'receiving' | 'responding';
}

export class HttpConnections {
  readonly #limits: HttpLimits;
  /** Least recently used first. */
  readonly #entries = new Map<string, Entry>();
  #waitingCount = 0;

  constructor(limits: HttpLimits) {
    this.#limits = limits;
  }

  add(socket: Socket): Entry {
    const key = keyOf(socket);
    const previous = this.#entries.get(key);
    if (previous !== undefined) this.#remove(previous);
    if (this.#entries.size >= this.#limits.connectionsMax) this.#evict();
    const entry: Entry = { key, socket, waiting: [], state: 'idle' };
    this.#entries.set(key, entry);
    socket.once('close', () => this.#remove(entry));
    return entry;
  }

  /** Calls `start` once the connection's earlier requests have been answered. */
  enqueue(socket: Socket, start: Start): void {
    if (socket.destroyed) return;
    const entry = this.#entries.get(keyOf(socket)) ?? this.add(socket);
    if (entry.state === 'idle') this.#start(entry, start);
    else if (this.#waitingCount >= this.#limits.waitingRequestsMax) this.#close(entry);
    else {
      entry.waiting.push(start);
      this.#waitingCount++;
    }
  }

  closeAll(): void {
    for (const entry of this.#entries.values()) this.#close(entry);
  }

  #start(entry: Entry, start: Start): void {
    entry.state = 'receiving';
    start({
      received: () => {
        entry.state = 'responding';
      },
      finished: () => this.#next(entry),
    });
  }

  #next(entry: Entry): void {
    if (this.#entries.get(entry.key) !== entry) return;
    this.#entries.delete(entry.key);
    this.#entries.set(entry.key, entry);
    entry.state = 'idle';
    const start = entry.waiting.shift();
    if (start === undefined) return;
    this.#waitingCount--;
    this.#start(entry, start);
  }

  #evict(): void {
    const all = [...this.#entries.values()];
    this.#close(all.find(({ state }) => state !== 'responding') ?? all[0]);
  }

  #close(entry: Entry): void {
    this.#remove(entry);
    entry.socket.destroy();
  }

  #remove(entry: Entry): void {
    if (this.#entries.get(entry.key) === entry) this.#entries.delete(entry.key);
    this.#waitingCount -= entry.waiting.splice(0).length;
  }
}

/**
 * Identifies a connection by its addresses. The socket object cannot serve as the key, because with
 * TLS a request's socket is a different object from the accepted socket.
 */
function keyOf({ localAddress, remoteAddress, remotePort }: Socket): string {
  return `${localAddress} ${remoteAddress} ${remotePort}`;
}

/**
 * Tracks the open connections of an HTTP listener. Limits their number, and runs the requests of
 * each connection one at a time.
 *
 * `node:http` starts all pipelined requests of a read at once and keeps every response in memory.
 * One packet could then ask for thousands of metrics scrapes, so requests are queued here.
 */
import type { Socket } from 'node:net';
import type { HttpLimits } from './limits.ts';

/** The callbacks through which a request reports its progress to its connection. */
export interface RequestTurn {
  /** The request is complete, and the connection no longer counts as idle. */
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

  /** Calls `start` once the earlier requests of the connection have their responses. */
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
 * Identifies a connection by its addresses, because with TLS a request's socket object is not the
 * one that was accepted.
 */
function keyOf({ localAddress, remoteAddress, remotePort }: Socket): string {
  return `${localAddress} ${remoteAddress} ${remotePort}`;
}

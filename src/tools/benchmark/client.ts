/**
 * One benchmark connection. It sends a batch of requests, waits for all replies, and repeats until
 * no requests remain.
 *
 * (1) Setup commands (AUTH, SELECT, ...) are sent first, on their own, and are not measured.
 * (2) A batch's latency is the time to its first reply, and is recorded for each of its requests.
 */

import { connect, type Socket } from 'node:net';
import { performance } from 'node:perf_hooks';
import { connectTls } from '../client/tls.ts';
import type { TlsOptions } from '../client/tls-options.ts';
import { ReplyCounter } from './reply-counter.ts';
import type { Request } from './request.ts';

export type Target = { readonly host: string; readonly port: number } | { readonly path: string };

/** The settings and callbacks that all clients of one test share. */
export interface Run {
  readonly preparation: Uint8Array;
  readonly preparationReplies: number;
  readonly pipeline: number;
  readonly keepAlive: boolean;
  readonly tls: TlsOptions;
  /**
   * Fills in the placeholders of the client's next batch, and counts its requests as issued.
   * Returns false if no requests remain.
   */
  next(client: Client): boolean;
  /** Called for each reply. `error` is set if any reply in the same read was an error. */
  replied(latencyUs: number, client: Client, error: string | undefined): void;
  /** Called if the connection closes unexpectedly. */
  lost(reason: string): void;
}

/** All connections share one buffer, because each read is processed before the next. */
const received = new Uint8Array(64 * 1024);

export class Client {
  readonly request: Request;
  readonly target: Target;
  readonly #run: Run;
  readonly #counter = new ReplyCounter();
  #socket: Socket | undefined;
  #sentMs = 0;
  #latencyUs = -1;
  #replies = 0;
  #isPreparing = false;

  constructor(run: Run, target: Target, request: Request) {
    this.#run = run;
    this.target = target;
    this.request = request;
  }

  /** Connects, and resolves when the connection is established. */
  open(): Promise<void> {
    return new Promise((resolve, reject) => {
      const onread = {
        buffer: received,
        callback: (length: number): boolean => {
          this.#receive(length);
          return true;
        },
      };
      const { tls } = this.#run;
      const at = { ...this.target, onread };
      const socket = tls.isOn ? connectTls(tls, at) : connect(at);
      socket.setNoDelay(true);
      this.#socket = socket;
      socket.once('error', reject);
      socket.once(tls.isOn ? 'secureConnect' : 'connect', () => {
        socket.off('error', reject);
        socket.on('error', (error) => this.#lose(socket, error.message));
        socket.on('close', () => this.#lose(socket, 'Server closed the connection'));
        resolve();
      });
    });
  }

  start(): void {
    const { preparation, preparationReplies } = this.#run;
    this.#isPreparing = preparationReplies > 0;
    if (!this.#isPreparing) this.#send();
    else {
      this.#replies = preparationReplies;
      this.#socket?.write(preparation);
    }
  }

  close(): void {
    const socket = this.#socket;
    this.#socket = undefined;
    socket?.destroy();
  }

  #send(): void {
    if (!this.#run.next(this)) return;
    this.#replies = this.#run.pipeline;
    this.#latencyUs = -1;
    this.#sentMs = performance.now();
    this.#socket?.write(this.request.bytes);
  }

  #receive(length: number): void {
    if (this.#latencyUs < 0) this.#latencyUs = (performance.now() - this.#sentMs) * 1000;
    const counter = this.#counter;
    counter.feed(received, length);
    const { count, error } = counter;
    counter.count = 0;
    counter.error = undefined;
    this.#replies -= count;
    if (!this.#isPreparing || error !== undefined) {
      for (let i = 0; i < count; i++) this.#run.replied(this.#latencyUs, this, error);
    }
    if (this.#replies > 0) return;
    const wasPreparing = this.#isPreparing;
    this.#isPreparing = false;
    if (this.#run.keepAlive || wasPreparing) this.#send();
    else this.#reconnect();
  }

  #reconnect(): void {
    this.close();
    this.open().then(
      () => this.start(),
      (error: Error) => this.#run.lost(error.message),
    );
  }

  /** Reports a lost connection, unless this client closed or replaced the socket itself. */
  #lose(socket: Socket, reason: string): void {
    if (this.#socket !== socket) return;
    this.#socket = undefined;
    this.#run.lost(reason);
  }
}

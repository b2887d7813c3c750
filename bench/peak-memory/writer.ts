/** A client that keeps a limited number of pipelined requests in flight, and counts the replies. */
import { connect, type Socket } from 'node:net';
import { ReplyCount } from '../harness/reply-count.ts';
import type { Requests } from './shapes.ts';

const inFlightMax = 800;

export class Writer {
  sent = 0;
  answered = 0;
  /** The first error reply. */
  refusal: string | undefined;
  readonly #socket: Socket;
  #wake = (): void => {};

  constructor(port: number) {
    const replies = new ReplyCount();
    this.#socket = connect({ port, host: '127.0.0.1', noDelay: true });
    this.#socket.on('data', (bytes: Buffer) => {
      this.answered += replies.take(bytes, bytes.length);
      if (bytes.includes('-')) this.refusal ??= /^-([A-Z]+) /m.exec(bytes.toString('latin1'))?.[1];
      this.#wake();
    });
    this.#socket.on('error', () => {}).on('close', () => this.#wake());
  }

  async send(requests: Requests, items: number, nextItem: () => number): Promise<void> {
    this.#socket.write(requests.block(items, nextItem));
    this.sent += items * requests.commandsPerItem;
    await this.drain(inFlightMax);
  }

  async drain(left = 0): Promise<void> {
    while (this.sent - this.answered > left) {
      if (this.#socket.destroyed) throw new Error('the server closed the connection');
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }
}

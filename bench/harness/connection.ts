/**
 * A connection that sends a series of requests and waits for all replies. Instead of counting
 * replies, it appends an ECHO command and waits for the reply to the ECHO. If any reply is an
 * error, the call that sent the requests rejects.
 */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { blocks, type Command, type CommandStream, encode } from './commands.ts';

const endWord = 'starling-bench-end';
const endReply = `$${endWord.length}\r\n${endWord}\r\n`;

export class Connection {
  readonly #socket: Socket;
  readonly #endRequest: string;
  /** Rejects when the connection is closed or fails. */
  readonly #lost: Promise<never>;
  #heard: (text: string) => void = () => {};

  private constructor(socket: Socket, endCommand: string) {
    this.#endRequest = encode([endCommand, endWord]);
    this.#socket = socket;
    this.#lost = new Promise((_, reject) => {
      socket.once('error', reject);
      socket.once('close', () => reject(new Error('the server closed the connection')));
    });
    this.#lost.catch(() => {});
    socket.setEncoding('latin1');
    socket.on('data', (text: string) => this.#heard(text));
  }

  /** A Sentinel has no ECHO, so it needs PING, which a server refuses while it loads its data. */
  static async open(port: number, endCommand: 'ECHO' | 'PING' = 'ECHO'): Promise<Connection> {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true });
    await once(socket, 'connect');
    return new Connection(socket, endCommand);
  }

  /** Sends one command and waits for its reply. Throws on an error reply. */
  async run(command: Command): Promise<void> {
    await this.load({ command, count: 1 });
  }

  /** Returns the raw reply to one command. */
  async ask(command: Command): Promise<string> {
    let reply = '';
    const answered = this.#answered((text) => {
      reply += text;
    });
    this.#socket.write(encode(command) + this.#endRequest, 'latin1');
    await Promise.race([answered, this.#lost]);
    return reply.slice(0, -endReply.length);
  }

  async load(stream: CommandStream): Promise<void> {
    await this.send(blocks(stream));
  }

  /** Sends requests that are already encoded. */
  async send(requests: Iterable<Uint8Array>): Promise<void> {
    const answered = this.#answered();
    answered.catch(() => {});
    for (const block of requests) {
      if (!this.#socket.write(block)) {
        await Promise.race([once(this.#socket, 'drain'), this.#lost, failureOf(answered)]);
      }
    }
    this.#socket.write(this.#endRequest, 'latin1');
    await Promise.race([answered, this.#lost]);
  }

  close(): void {
    this.#socket.destroy();
  }

  #answered(received: (text: string) => void = () => {}): Promise<void> {
    let tail = '\r\n';
    return new Promise((resolve, reject) => {
      this.#heard = (text) => {
        received(text);
        const seen = tail + text;
        const error = /\r\n(-[^\r]*)/.exec(seen);
        if (error !== null) reject(new Error(`the server answers ${error[1]}`));
        else if (seen.endsWith(endReply)) resolve();
        tail = seen.slice(-endReply.length);
      };
    });
  }
}

/** Returns a promise that rejects if `promise` rejects, and otherwise stays pending forever. */
function failureOf(promise: Promise<void>): Promise<void> {
  return promise.then(() => new Promise<void>(() => {}));
}

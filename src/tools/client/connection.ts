/**
 * A connection for command-line tools: send commands, then await the replies one at a time.
 *
 *   socket ──bytes──▶ parser ──replies──▶ queue ──next()──▶ the caller
 *
 * (1) Replies are returned in order of arrival. Those that arrived before the connection was lost
 *     can still be read.
 * (2) Once the queue of a lost connection is empty, every `next` throws the same `ConnectionLost`.
 * (3) Reading stops while `queueRepliesMax` replies are queued, so a fast server cannot exhaust
 *     memory.
 * (4) Between `stopParsing` and `resumeParsing`, raw bytes are returned. This is for the RDB
 *     payload of a sync, which is not a RESP reply.
 */
import { connect, type Socket } from 'node:net';
import { unicodeText } from '../../common/base/byte-text.ts';
import type { Reply } from '../../common/resp/reply.ts';
import { ReplyParser } from '../../common/resp/reply-parser.ts';
import { encodeRequest } from '../../common/resp/request-writer.ts';
import type { TlsOptions } from './tls-options.ts';

/**
 * The address to connect to. The strings hold one character per byte. A socket path takes
 * precedence over host and port.
 */
export interface Target {
  readonly host: string;
  readonly port: number;
  readonly socketPath: string | undefined;
  readonly tls?: TlsOptions;
}

/**
 * The connection is unusable. `byPeer` means that the server closed or reset it, so reconnecting
 * may help.
 */
export class ConnectionLost {
  readonly message: string;
  readonly byPeer: boolean;
  constructor(message: string, byPeer: boolean) {
    this.message = message;
    this.byPeer = byPeer;
  }
}

const keepAliveMs = 15_000;
const queueRepliesMax = 1024;

export class Connection {
  /** If set, push messages are passed to it as they arrive, and are not queued. */
  onPush: ((items: readonly Reply[]) => void) | undefined;
  readonly #socket: Socket;
  readonly #parser = new ReplyParser();
  readonly #queue: Reply[] = [];
  /** Unread raw data while parsing is stopped; see (4). */
  #pieces: Uint8Array[] | undefined;
  #lost: ConnectionLost | undefined;
  #change: Promise<void> | undefined;
  #wake: (() => void) | undefined;
  #wakeWriter: (() => void) | undefined;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.setKeepAlive(true, keepAliveMs);
    socket.setNoDelay(true);
    socket.on('data', (bytes: Buffer) => this.#receive(bytes));
    socket.on('end', () => this.#lose(new ConnectionLost('Server closed the connection', true)));
    socket.on('error', (error) => this.#lose(lossOf(error)));
    socket.on('close', () => this.#lose(new ConnectionLost('Server closed the connection', true)));
    socket.on('drain', () => this.#wakeWriter?.());
  }

  /**
   * Connects, or rejects with a `ConnectionLost`. The error's message gives only the reason, such
   * as "Connection refused". Without `limitMs`, the system's connect timeout applies, which is two
   * minutes or more.
   */
  static async open(target: Target, limitMs?: number): Promise<Connection> {
    const { port, tls } = target;
    const host = unicodeText(target.host);
    const path = target.socketPath === undefined ? undefined : unicodeText(target.socketPath);
    const at = path === undefined ? { host, port } : { path };
    const isTls = tls?.isOn === true;
    const socket = isTls ? (await import('./tls.ts')).connectTls(tls, at) : connect(at);
    return new Promise((resolve, reject) => {
      const failed = (error: Error) => reject(lossOf(error));
      const gaveUp = (): void => {
        socket.destroy();
        reject(silence(limitMs ?? 0));
      };
      socket.once('error', failed);
      const limit = limitMs === undefined ? undefined : setTimeout(gaveUp, limitMs);
      socket.once('close', () => clearTimeout(limit));
      socket.once(isTls ? 'secureConnect' : 'connect', () => {
        clearTimeout(limit);
        socket.off('error', failed);
        resolve(new Connection(socket));
      });
    });
  }

  /** For reading the peer's address and certificate. */
  get socket(): Socket {
    return this.#socket;
  }

  get lost(): ConnectionLost | undefined {
    return this.#queue.length === 0 ? this.#lost : undefined;
  }

  /** Sends a command. Each word holds one character per byte. */
  send(words: readonly string[]): void {
    this.#transmit(encodeRequest(words));
  }

  /** Sends several commands in one write. */
  sendAll(commands: readonly (readonly string[])[]): void {
    this.#transmit(Buffer.concat(commands.map(encodeRequest)));
  }

  /** Sends raw bytes. Resolves when the socket accepts more or the connection is lost. */
  async write(bytes: Uint8Array): Promise<void> {
    if (this.#transmit(bytes)) return;
    await new Promise<void>((resolve) => {
      this.#wakeWriter = resolve;
    });
    this.#wakeWriter = undefined;
  }

  /** Returns the next reply or push message. Throws `ConnectionLost`; see (2). */
  async next(): Promise<Reply> {
    while (this.#queue.length === 0) {
      if (this.#lost !== undefined) throw this.#lost;
      await this.changed();
    }
    return this.take() as Reply;
  }

  /** Returns the next reply if one is queued. */
  take(): Reply | undefined {
    const reply = this.#queue.shift();
    if (this.#queue.length < queueRepliesMax && this.#socket.isPaused()) this.#socket.resume();
    return reply;
  }

  /** Switches to raw mode; see (4). All expected replies must have been read. */
  stopParsing(): void {
    this.#pieces = [];
  }

  /** Returns the next raw bytes. Throws `ConnectionLost`; see (2). */
  async nextBytes(): Promise<Uint8Array> {
    for (;;) {
      const piece = this.#pieces?.shift();
      if (piece !== undefined) return piece;
      if (this.#lost !== undefined) throw this.#lost;
      this.#socket.resume();
      await this.changed();
    }
  }

  /** Resumes parsing replies, starting with the bytes in `rest`. */
  resumeParsing(rest: Uint8Array): void {
    const pieces = [rest, ...(this.#pieces ?? [])];
    this.#pieces = undefined;
    for (const piece of pieces) this.#receive(piece);
    this.#socket.resume();
  }

  /** Resolves when a reply or raw data is available, or the connection is lost. */
  changed(): Promise<void> {
    const waiting = this.#pieces ?? this.#queue;
    if (waiting.length > 0 || this.#lost !== undefined) return Promise.resolve();
    this.#change ??= new Promise((resolve) => {
      this.#wake = resolve;
    });
    return this.#change;
  }

  /**
   * Closes the connection immediately and reports it as lost. `afterMs` is the timeout that has
   * expired, for the error message.
   */
  giveUp(afterMs: number): void {
    this.#lose(silence(afterMs));
    this.#socket.destroy();
  }

  /** Closes the connection. A pending `next` throws. */
  close(): void {
    this.#lose(new ConnectionLost('Connection closed', false));
    this.#socket.destroy();
  }

  /** Returns false if the socket's buffer is full. On Deno, an empty write over TLS is an error. */
  #transmit(bytes: Uint8Array): boolean {
    return this.#lost !== undefined || bytes.length === 0 || this.#socket.write(bytes);
  }

  #receive(bytes: Uint8Array): void {
    if (this.#pieces !== undefined) {
      this.#pieces.push(bytes);
      this.#socket.pause();
      this.#wakeUp();
      return;
    }
    let at = 0;
    while (at < bytes.length) {
      const reply = this.#parser.next(bytes, at, bytes.length);
      if (reply === undefined) break;
      if (reply.is === 'broken') {
        this.#lose(new ConnectionLost(`Protocol error, ${reply.reason}`, false));
        this.#socket.destroy();
        break;
      }
      if (reply.is === 'push' && this.onPush !== undefined) this.onPush(reply.items);
      else this.#queue.push(reply.is === 'attribute' ? reply.reply : reply);
      at = this.#parser.position;
    }
    if (this.#queue.length >= queueRepliesMax) this.#socket.pause();
    this.#wakeUp();
  }

  #lose(lost: ConnectionLost): void {
    this.#lost ??= lost;
    this.#wakeUp();
    this.#wakeWriter?.();
  }

  #wakeUp(): void {
    this.#wake?.();
    this.#wake = undefined;
    this.#change = undefined;
  }
}

/** Returns the error for a timeout. */
export function silence(limitMs: number): ConnectionLost {
  return new ConnectionLost(`No answer within ${limitMs / 1000} seconds`, false);
}

/** The C library's messages for Node's error codes. */
const reasons = new Map([
  ['ECONNREFUSED', 'Connection refused'],
  ['ECONNRESET', 'Connection reset by peer'],
  ['EPIPE', 'Broken pipe'],
  ['ETIMEDOUT', 'Connection timed out'],
  ['EHOSTUNREACH', 'No route to host'],
  ['ENETUNREACH', 'Network is unreachable'],
  ['EADDRNOTAVAIL', 'Cannot assign requested address'],
  ['EACCES', 'Permission denied'],
  ['ENOENT', 'No such file or directory'],
  ['ENOTFOUND', 'Name or service not known'],
  ['EAI_AGAIN', 'Temporary failure in name resolution'],
]);

function lossOf(error: Error): ConnectionLost {
  const first = error instanceof AggregateError ? (error.errors[0] as Error) : error;
  const code = (first as NodeJS.ErrnoException).code ?? '';
  return new ConnectionLost(
    reasons.get(code) ?? first.message,
    code === 'ECONNRESET' || code === 'EPIPE',
  );
}

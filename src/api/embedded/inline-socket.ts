/**
 * A client's connection to a server on the same thread. Any library may get one, so it adds what
 * `InProcessSocket` lacks of a real socket's behavior.
 *
 * (1) It keeps the process alive while it is open and referenced.
 * (2) Its end is reported by the event loop. node-redis listens for it only some promise jobs after
 *     `connect`.
 */
import { Stream } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import { delayMsMax } from '../../common/platform/clock.ts';
import { InProcessSocket } from '../../host/in-process/socket.ts';
import {
  clearTimeout,
  queueMicrotask,
  setImmediate,
  setTimeout,
} from '../../platforms/node/timers.ts';

export class InlineSocket extends InProcessSocket {
  /** While the process exits, a listener that throws would change the exit code. */
  static isMuted = false;
  readonly pipe = Stream.prototype.pipe;
  readonly #hold = setTimeout(() => {}, delayMsMax);
  #isPaused = false;
  #decoder: StringDecoder | undefined;

  override emit(name: string | symbol, value?: unknown): boolean {
    if (InlineSocket.isMuted) return false;
    if (name === 'data') return super.emit(name, this.#decoder?.write(value as Buffer) ?? value);
    if (name === 'connect') return [name, 'ready'].map((one) => super.emit(one))[0];
    if (name !== 'end' && name !== 'error' && name !== 'close') return super.emit(name, value);
    setImmediate(() => super.emit(name, value));
    return true;
  }

  override write(data: string | Uint8Array, encoding?: unknown, done = encoding): boolean {
    const isEncoded = typeof encoding === 'string' && typeof data === 'string';
    const bytes = isEncoded ? Buffer.from(data, encoding as BufferEncoding) : data;
    if (typeof done !== 'function') return super.write(bytes);
    queueMicrotask(() => done());
    // After the callback, the caller may reuse its buffer.
    return super.write(typeof bytes === 'string' ? bytes : Buffer.from(bytes));
  }

  override end(data?: unknown): this {
    if (typeof data === 'string' || data instanceof Uint8Array) this.write(data);
    return super.end();
  }

  destroySoon(): void {
    this.end();
  }

  setEncoding(encoding?: BufferEncoding): this {
    this.#decoder = new StringDecoder(encoding);
    return this;
  }

  override pause(): this {
    this.#isPaused = true;
    return super.pause();
  }

  override resume(): this {
    this.#isPaused = false;
    return super.resume();
  }

  isPaused(): boolean {
    return this.#isPaused;
  }

  override ref(): this {
    this.#hold.ref();
    return this;
  }

  override unref(): this {
    this.#hold.unref();
    return this;
  }

  override destroy(error?: Error): this {
    clearTimeout(this.#hold);
    return super.destroy(error);
  }
}

/**
 * Makes an application's `net.Socket` the outer end of a connection to a database that may not be
 * open yet. The inner end is whatever `net.connect` returns for the database's path: a real socket,
 * or one in memory. The outer one stays a real stream, so any library can use it.
 *
 * (1) A write is passed on at once, without backpressure, because the database sends what its own
 *     sockets still hold when the process exits. For the same reason, the inner end is only ever
 *     ended: `destroy` must not drop a write that was reported as done.
 * (2) The idle timeout does not apply while the database opens. Loading can take longer than a
 *     library's connection timeout.
 */
import net, { type Socket } from 'node:net';

type Written = (error?: Error | null) => void;

/** The undocumented parts of a socket. */
interface Internals {
  connecting: boolean;
  _onTimeout(): void;
  _unrefTimer?(): void;
  _undestroy?(): void;
}

/** Connects `socket` when `address` resolves. */
export function joinSocket(socket: Socket, address: Promise<string>): Socket {
  const join = new Join(socket as Socket & Internals);
  address.then((path) => join.connect(path)).catch((error: Error) => join.fail(error));
  return socket;
}

class Join {
  readonly #outer: Socket & Internals;
  #inner: Socket | undefined;
  /** What the stream has asked for while there is no inner end. It asks for one thing at a time. */
  #waiting: (() => void) | undefined;
  #isReferenced = true;
  #isPaused = false;
  /** True once the outer end is destroyed. It may then be connected again, by another `Join`. */
  #isOver = false;

  constructor(outer: Socket & Internals) {
    this.#outer = outer;
    if (outer.destroyed) outer._undestroy?.();
    // Node replaces this method when the peer has closed.
    Reflect.deleteProperty(outer, 'write');
    outer.connecting = true;
    const { _destroy, _onTimeout } = outer;
    const methods = {
      _write: (chunk: unknown, encoding: BufferEncoding, done: Written) =>
        this.#write([{ chunk, encoding }], done),
      _writev: (entries: readonly Entry[], done: Written) => this.#write(entries, done),
      _final: (done: Written) => this.#final(done),
      _read: () => this.#setPaused(false),
      _destroy: (error: Error | null, done: Written) => {
        for (const name of Object.keys(methods)) Reflect.deleteProperty(outer, name);
        this.#end();
        reportCloseAsUsual(outer, error !== null);
        _destroy.call(outer, error, done);
      },
      // See (2).
      _onTimeout: () => void (outer.connecting || _onTimeout.call(outer)),
      ref: () => this.#setReferenced(true),
      unref: () => this.#setReferenced(false),
    };
    Object.assign(outer, methods);
    // A timer that is already running has the original method.
    if (outer.timeout) outer.setTimeout(outer.timeout);
  }

  connect(path: string): void {
    if (this.#isOver) return;
    const outer = this.#outer;
    // `open` replaces this function, so it is looked up only now.
    const inner = net.connect({ path });
    this.#inner = inner;
    if (!this.#isReferenced) inner.unref();
    let hasEnded = false;
    inner.once('connect', () => {
      if (this.#isOver) return;
      outer.connecting = false;
      outer._unrefTimer?.();
      outer.emit('connect');
      outer.emit('ready');
    });
    inner.on('data', (bytes: Buffer) => {
      if (this.#isOver) return;
      outer._unrefTimer?.();
      if (isReadAtOnce(outer)) outer.emit('data', bytes);
      else if (!outer.push(bytes)) this.#setPaused(true);
    });
    inner.once('end', () => {
      hasEnded = true;
      if (this.#isOver) return;
      outer.push(null);
      outer.read(0);
    });
    inner.on('error', (error: Error) => this.fail(error));
    inner.once('close', () => void (hasEnded || this.fail()));
    this.#waiting?.();
  }

  fail(error?: Error): void {
    if (!this.#isOver) this.#outer.destroy(error);
  }

  /** See (1). */
  #write(entries: readonly Entry[], done: Written): void {
    const inner = this.#inner;
    if (inner === undefined) {
      this.#waiting = () => this.#write(entries, done);
      return;
    }
    this.#outer._unrefTimer?.();
    if (entries.length > 1) inner.cork();
    for (const entry of entries) inner.write(dataOf(entry));
    if (entries.length > 1) inner.uncork();
    done();
  }

  #final(done: Written): void {
    if (this.#inner === undefined) this.#waiting = () => this.#final(done);
    else {
      this.#inner.end();
      done();
    }
  }

  /** See (1). */
  #end(): void {
    this.#isOver = true;
    this.#setPaused(false);
    this.#inner?.unref();
    this.#inner?.end();
  }

  #setPaused(isPaused: boolean): void {
    if (isPaused === this.#isPaused || (isPaused && this.#isOver)) return;
    this.#isPaused = isPaused;
    if (isPaused) this.#inner?.pause();
    else this.#inner?.resume();
  }

  #setReferenced(isReferenced: boolean): Socket {
    this.#isReferenced = isReferenced;
    if (isReferenced) this.#inner?.ref();
    else this.#inner?.unref();
    return this.#outer;
  }
}

interface Entry {
  readonly chunk: unknown;
  readonly encoding: BufferEncoding;
}

/** `push` overlooks a prepended listener, as ioredis has, and would delay each reply by a tick. */
function isReadAtOnce(socket: Socket): boolean {
  const isEmpty = socket.readableLength === 0 && socket.readableEncoding === null;
  return isEmpty && socket.readableFlowing === true && socket.listenerCount('data') > 0;
}

/**
 * A socket without a handle does not say with `close` whether an error has preceded it.
 * node-redis would then reconnect twice.
 */
function reportCloseAsUsual(socket: Socket, hadError: boolean): void {
  const { emit } = socket;
  socket.emit = (name: string | symbol, ...args: unknown[]): boolean => {
    if (name !== 'close') return Reflect.apply(emit, socket, [name, ...args]);
    socket.emit = emit;
    return socket.emit('close', hadError);
  };
}

/** Bytes are copied, because their owner may reuse them as soon as the write is done. */
function dataOf({ chunk, encoding }: Entry): string | Uint8Array {
  if (typeof chunk !== 'string') return Buffer.from(chunk as Uint8Array);
  return encoding === 'utf8' ? chunk : Buffer.from(chunk, encoding);
}

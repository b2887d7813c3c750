/**
 * Connects the application's sockets to the simulated network. `net.connect`,
 * `net.createConnection` and `new net.Socket()` all use `net.Socket.prototype.connect`. That method
 * is patched to create a simulated connection when it is called by a *program*, which is
 * application code that runs on a simulated machine.
 */
import net from 'node:net';
import { TLSSocket } from 'node:tls';
import { Failure } from '../../../common/platform/failure.ts';
import type {
  Connecting,
  Connection,
  ConnectionHandler,
  ConnectTo,
} from '../../../common/platform/network.ts';
import type { ExchangeReader } from './journal.ts';
import { OutsideError } from './outside.ts';
import { currentProgram, type Program } from './program.ts';

type Callback = (error?: Error | null) => void;
type Entrance = (work: () => void) => void;

/** The simulated connection of one `net.Socket`. */
class SimLine implements ConnectionHandler {
  readonly #socket: net.Socket;
  readonly #program: Program;
  readonly #enter: Entrance;
  readonly #to: ConnectTo & { readonly port: number };
  readonly #connecting: Connecting;
  connection: Connection | undefined;
  readonly #reader: ExchangeReader | undefined;
  /** The pending write callback, called when the connection drains. */
  #written: Callback | undefined;
  bytesRead = 0;
  bytesWritten = 0;

  constructor(socket: net.Socket, program: Program, to: { host: string; port: number }) {
    this.#socket = socket;
    this.#program = program;
    this.#enter = program.entrance();
    this.#to = to;
    const destination = program.destinationOf(to);
    this.#reader = program.journal?.reader(program.machine.name, destination.host);
    this.#connecting = program.platform.network.connect(destination, this, (result) => {
      this.#enter(() => this.#connected(result));
    });
  }

  #connected(result: Connection | Failure): void {
    const socket = this.#socket as Writeable<net.Socket>;
    if (socket.destroyed) {
      if (!(result instanceof Failure)) result.destroy();
      return;
    }
    socket.connecting = false;
    if (result instanceof Failure) {
      const { host, port } = this.#to as { host: string; port: number };
      const text = `connect ${result.code} ${host}:${port}`;
      socket.destroy(systemError(text, result.code, 'connect', { address: host, port }));
      return;
    }
    this.connection = result;
    keepAwake(this.#socket);
    socket.emit('connect');
    socket.emit('ready');
    if (!socket.isPaused()) socket.read(0);
  }

  received(bytes: Uint8Array, end: number): void {
    const copy = Buffer.from(bytes.subarray(0, end));
    this.bytesRead += end;
    this.#reader?.got(copy);
    this.#enter(() => {
      keepAwake(this.#socket);
      if (!this.#socket.push(copy)) this.connection?.pause();
    });
  }

  drained(): void {
    const written = this.#written;
    this.#written = undefined;
    if (written !== undefined) this.#enter(() => written());
  }

  closed(reason: string): void {
    this.connection = undefined;
    const written = this.#written;
    this.#written = undefined;
    this.#enter(() => {
      const socket = this.#socket;
      if (socket.destroyed) return;
      if (reason !== '') {
        const error = systemError('read ECONNRESET', 'ECONNRESET', 'read', {});
        if (written === undefined) socket.destroy(error);
        else written(error);
        return;
      }
      written?.();
      socket.push(null);
      // Makes the socket emit `end` even if nothing is reading from it.
      socket.read(0);
    });
  }

  write(bytes: Buffer, done: Callback): void {
    keepAwake(this.#socket);
    this.bytesWritten += bytes.length;
    this.#reader?.sent(bytes);
    const { connection } = this;
    if (connection === undefined) {
      done(systemError('write EPIPE', 'EPIPE', 'write', {}));
    } else if (connection.write(bytes, 0, bytes.length)) {
      done();
    } else {
      this.#written = done;
    }
  }

  end(): void {
    this.connection?.end();
  }

  destroy(): void {
    this.#connecting.cancel();
    this.connection?.destroy();
    this.connection = undefined;
  }

  get localPort(): number | undefined {
    const local = this.connection?.local;
    return local?.kind === 'tcp' ? local.port : undefined;
  }

  get localAddress(): string {
    return this.#program.machine.address;
  }

  get remote(): { readonly host: string; readonly port: number } {
    return this.#to as { host: string; port: number };
  }
}

type Writeable<Type> = { -readonly [Name in keyof Type]: Type[Name] };

function systemError(text: string, code: string, syscall: string, more: object): Error {
  return Object.assign(new Error(text), { code, syscall, ...more });
}

const lines = new WeakMap<net.Socket, SimLine>();

function lineOf(socket: net.Socket): SimLine {
  return lines.get(socket)!;
}

/** Methods that override those of `net.Socket` in a simulated socket's prototype chain. */
const simulated = {
  _read(this: net.Socket): void {
    lineOf(this).connection?.resume();
  },
  _write(this: net.Socket, data: Buffer | string, encoding: BufferEncoding, done: Callback): void {
    if (this.connecting) {
      this.once('connect', () => this._write(data, encoding, done));
      return;
    }
    lineOf(this).write(typeof data === 'string' ? Buffer.from(data, encoding) : data, done);
  },
  _writev(this: net.Socket, chunks: readonly Chunk[], done: Callback): void {
    const parts = chunks.map(({ chunk, encoding }) =>
      typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk,
    );
    this._write(Buffer.concat(parts), 'utf8', done);
  },
  _final(this: net.Socket, done: Callback): void {
    if (this.connecting) {
      this.once('connect', () => this._final(done));
      return;
    }
    lineOf(this).end();
    done();
  },
  _destroy(this: Writeable<net.Socket>, error: Error | null, done: Callback): void {
    this.connecting = false;
    setIdleTime(this, 0);
    lineOf(this).destroy();
    done(error);
    process.nextTick(() => this.emit('close', error !== null));
  },
  ref: returnThis,
  unref: returnThis,
  setNoDelay: returnThis,
  setKeepAlive: returnThis,
  address(this: net.Socket): object {
    const { localAddress, localPort } = lineOf(this);
    return { address: localAddress, family: 'IPv4', port: localPort };
  },
  resetAndDestroy(this: net.Socket): net.Socket {
    return this.destroy();
  },
};

interface Chunk {
  readonly chunk: Buffer | string;
  readonly encoding: BufferEncoding;
}

function returnThis(this: net.Socket): net.Socket {
  return this;
}

const getters: Readonly<Record<string, (this: net.Socket) => unknown>> = {
  pending() {
    return lineOf(this).connection === undefined;
  },
  readyState() {
    if (this.connecting) return 'opening';
    if (this.readable) return this.writable ? 'open' : 'readOnly';
    return this.writable ? 'writeOnly' : 'closed';
  },
  bytesRead() {
    return lineOf(this).bytesRead;
  },
  bytesWritten() {
    return lineOf(this).bytesWritten;
  },
  localAddress() {
    return lineOf(this).localAddress;
  },
  localPort() {
    return lineOf(this).localPort;
  },
  remoteAddress() {
    return lineOf(this).remote.host;
  },
  remotePort() {
    return lineOf(this).remote.port;
  },
  remoteFamily() {
    return 'IPv4';
  },
};

const prototype = Object.create(net.Socket.prototype, {
  ...Object.getOwnPropertyDescriptors(simulated),
  ...Object.fromEntries(
    Object.entries(getters).map(([name, get]) => [name, { get, configurable: true }]),
  ),
}) as net.Socket;

// The idle timers that emit a socket's `timeout` event.

const idleTimers = new WeakMap<net.Socket, NodeJS.Timeout>();

function setIdleTime(socket: net.Socket, ms: number): void {
  clearTimeout(idleTimers.get(socket));
  idleTimers.delete(socket);
  if (ms > 0) {
    const timer = setTimeout(() => socket.emit('timeout'), ms);
    idleTimers.set(socket, timer);
  }
}

function keepAwake(socket: net.Socket): void {
  idleTimers.get(socket)?.refresh();
}

/** Routes programs' sockets to the simulated network. Returns a function that undoes this. */
export function connectPrograms(): () => void {
  const { Server, Socket } = net;
  const { connect, setTimeout: setSocketTimeout } = Socket.prototype;
  const { listen } = Server.prototype;
  Socket.prototype.connect = function (this: net.Socket, ...args: unknown[]): net.Socket {
    const program = currentProgram();
    if (program === undefined) return Reflect.apply(connect, this, args);
    open(this, program, args);
    return this;
  } as typeof connect;
  Socket.prototype.setTimeout = function (ms: number, done?: () => void): net.Socket {
    if (currentProgram() === undefined) return setSocketTimeout.call(this, ms, done);
    if (this.destroyed) return this;
    (this as Writeable<net.Socket>).timeout = ms;
    setIdleTime(this, ms);
    if (done !== undefined && ms === 0) this.removeListener('timeout', done);
    else if (done !== undefined) this.once('timeout', done);
    return this;
  };
  Server.prototype.listen = function (this: net.Server, ...args: unknown[]): net.Server {
    const program = currentProgram();
    if (program !== undefined) throw refuse(program, 'listens for connections');
    return Reflect.apply(listen, this, args);
  } as typeof listen;
  return () => {
    Object.assign(Socket.prototype, { connect, setTimeout: setSocketTimeout });
    Object.assign(Server.prototype, { listen });
  };
}

function open(socket: net.Socket, program: Program, args: readonly unknown[]): void {
  const { done, host, path, port } = targetOf(args);
  if (socket instanceof TLSSocket) throw refuse(program, 'uses TLS');
  if (path !== undefined) throw refuse(program, `connects to the socket file ${path}`);
  const { world } = program.machine;
  if (world.machineAt(host) === undefined && world.machineNamed(host) === undefined) {
    throw refuse(program, `connects to ${host}:${port}`);
  }
  if (done !== undefined) socket.once('connect', done);
  Object.setPrototypeOf(socket, prototype);
  (socket as Writeable<net.Socket>).connecting = true;
  lines.set(socket, new SimLine(socket, program, { host, port }));
}

/** Fails the test and returns an error to throw. The test fails even if the error is caught. */
function refuse(program: Program, what: string): Error {
  const error = new OutsideError(what);
  program.fail(error);
  return error;
}

interface Target {
  readonly host: string;
  readonly port: number;
  readonly path?: string | undefined;
  readonly done?: (() => void) | undefined;
}

/** Parses the arguments of `connect`. `net.connect` passes them as one array. */
function targetOf(args: readonly unknown[]): Target {
  const [first, second] = Array.isArray(args[0]) ? (args[0] as unknown[]) : args;
  const last = (Array.isArray(args[0]) ? (args[0] as unknown[]) : args).at(-1);
  const done = typeof last === 'function' ? (last as () => void) : undefined;
  if (typeof first === 'object' && first !== null) {
    const { host = 'localhost', path, port } = first as Partial<Target>;
    return { host, port: Number(port), path, done };
  }
  if (typeof first === 'string' && !(Number(first) >= 0)) {
    return { host: '', port: 0, path: first, done };
  }
  return { host: typeof second === 'string' ? second : 'localhost', port: Number(first), done };
}

/**
 * A server process with a small heap, and a client for it. The client does not parse replies, which
 * would cost more than the commands: it sends a PING after the requests and reads up to its reply.
 */
import { mkdtempSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ServerProcess } from '../server-process.ts';
import { freePort } from '../system/ports.ts';
import { encode } from './template.ts';

export interface ServerOptions {
  readonly program: string;
  readonly heapMb: number;
  /** Options for Node.js, which replace the one that sets `heapMb`. */
  readonly nodeOptions?: readonly string[];
}

/** A server that is silent for this long counts as hanging. */
const silenceMsMax = 600_000;
/** Each marker differs, because SLOWLOG GET can quote earlier ones. */
let markers = 0;
const settings = `--bind 127.0.0.1 --enable-debug-command yes --repl-diskless-sync-delay 0
  --repl-timeout 3600 --repl-ping-replica-period 3600 --busy-reply-threshold 3600000`;

export class Server {
  readonly port: number;
  readonly #command: readonly string[];
  #process: ServerProcess;

  private constructor(options: ServerOptions, port: number, args: readonly string[]) {
    const { heapMb, nodeOptions = [`--max-old-space-size=${heapMb}`], program } = options;
    const directory = mkdtempSync(join(tmpdir(), 'starling-sweep-'));
    writeFileSync(join(directory, 'server.conf'), '');
    const all = ['server.conf', '--port', `${port}`, '--save', '', ...settings.split(/\s+/)];
    this.port = port;
    this.#command = [process.execPath, ...nodeOptions, program, ...all, ...args];
    this.#process = this.#spawn(directory);
  }

  static async start(
    options: ServerOptions,
    args: readonly string[] = [],
    port?: number,
  ): Promise<Server> {
    const server = new Server(options, port ?? (await freePort()), args);
    await server.#ready();
    return server;
  }

  /** Kills the server, and starts it again from the files that it has written. */
  async restart(): Promise<void> {
    const old = this.#process;
    const directory = mkdtempSync(join(tmpdir(), 'starling-sweep-'));
    old.signal('SIGKILL');
    await old.end();
    renameSync(old.directory, directory);
    await old.stop();
    // CONFIG REWRITE has recorded the former directory.
    const file = join(directory, 'server.conf');
    writeFileSync(file, readFileSync(file, 'latin1').replace(/^dir .*/m, ''), 'latin1');
    this.#process = this.#spawn(directory);
    await this.#ready();
  }

  #spawn(directory: string): ServerProcess {
    const environment = { STARLING_WARM_UP: 'no' };
    return new ServerProcess(this.#command, { directory, environment, ownsDirectory: true });
  }

  #ready(): Promise<void> {
    const isSentinel = this.#command.includes('--sentinel');
    return this.#process.line(isSentinel ? 'Sentinel ID is' : 'Ready to accept connections');
  }

  get log(): string {
    return this.#process.log;
  }

  /** Kills the server. Returns the lines of its log that explain a failure, if there are any. */
  async stop(): Promise<string | undefined> {
    await this.#process.stop();
    const failure = /(FATAL ERROR|\w+Error:|Bug:|CRITICAL|Evicting).{0,200}(\n.* at .*){0,2}/;
    return failure.exec(this.#process.log)?.[0];
  }
}

export class Client {
  readonly #socket: Socket;
  readonly #chunks: AsyncIterator<Buffer>;

  constructor({ port }: Pick<Server, 'port'>) {
    this.#socket = connect({ host: '127.0.0.1', port, noDelay: true });
    // The next read reports the error.
    this.#socket.on('error', () => {});
    this.#chunks = this.#socket[Symbol.asyncIterator]();
  }

  /** Sends requests and returns the bytes of their replies. */
  async exchange(requests: readonly Buffer[]): Promise<Buffer> {
    const socket = this.#socket;
    const marker = `end-of-the-step-${++markers}`;
    const markerReply = `$${marker.length}\r\n${marker}\r\n`;
    socket.cork();
    for (const bytes of [...requests, ...encode(`PING ${marker}`, 0)]) socket.write(bytes);
    socket.uncork();
    const timer = setTimeout(() => socket.destroy(new Error('no reply')), silenceMsMax);
    const chunks: Buffer[] = [];
    try {
      // Invalidation messages can follow the marker.
      for (let tail = Buffer.alloc(0); !tail.includes(markerReply); timer.refresh()) {
        const { done, value } = await this.#chunks.next();
        if (done) throw new Error('the connection was closed');
        chunks.push(value);
        tail = Buffer.concat([tail.subarray(-markerReply.length), value]);
      }
    } finally {
      clearTimeout(timer);
    }
    const bytes = Buffer.concat(chunks);
    return bytes.subarray(0, bytes.lastIndexOf(markerReply));
  }

  /** Sends requests whose replies may never come. */
  send(requests: readonly Buffer[]): Promise<unknown> {
    return new Promise((resolve) => this.#socket.write(Buffer.concat(requests), resolve));
  }

  async run(request: string): Promise<string> {
    return (await this.exchange(encode(request, 0))).toString('latin1');
  }

  async info(section: string, field: string): Promise<number> {
    return Number((await this.run(`INFO ${section}`)).split(`\n${field}:`)[1].split('\r')[0]);
  }

  close(): void {
    this.#socket.destroy();
  }
}

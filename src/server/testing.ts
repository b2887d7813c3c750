/**
 * An in-memory server for tests of connections and clients. Connections (`TestLink`) need no
 * network, the test advances the clock, and the log is an array.
 *
 *   const test = new TestServer();
 *   const client = test.connect();
 *   client.say('PING');
 *   assert.equal(client.heard(), '+PONG\r\n');
 *
 * (1) A link follows the contract of platform/network.ts: its `closed` and `drained` callbacks are
 *     never called synchronously while the server is calling the link. They are called later, from
 *     `settle` and `read`.
 * (2) Received bytes are overwritten once the server has seen them.
 */
import { assert } from '../common/base/assert.ts';
import { latin1, latin1Bytes } from '../common/base/bytes.ts';
import { Prng } from '../common/base/prng.ts';
import type { Address, Connection, ConnectionHandler } from '../common/platform/network.ts';
import type { Platform } from '../common/platform/platform.ts';
import { encodeRequest } from '../common/resp/request-writer.ts';
import { Config } from '../database/engine/config/config.ts';
import { Registry } from '../database/engine/registry/registry.ts';
import { adminFamilies, families } from './families.ts';
import { LogLines } from './log-lines.ts';
import { Server } from './server.ts';
import { startTicking } from './tick.ts';

const overwritten = 0xa5;
const readBytesMax = 64 * 1024;
const firstMs = 1_700_000_000_000;
/** The simulated heap limit. Client state may use a quarter of it. */
const testHeapBytes = 4 * 1024 * 1024;
const noHandler: ConnectionHandler = { received() {}, drained() {}, closed() {} };

/** Both ends of a connection: the server writes to it, and the test is the peer. */
export class TestLink implements Connection {
  handler: ConnectionHandler = noHandler;
  readonly remote: Address;
  readonly local: Address;
  readonly descriptor = -1;
  /** The free space in the simulated socket buffer, in bytes. */
  room = Number.POSITIVE_INFINITY;
  keepAliveSeconds = 0;
  isOpen = true;
  /** The server has asked not to get input. A test may deliver some anyway. */
  isPaused = false;
  readonly #turnEnds: () => void;
  #isCloseReported = false;
  #taken = '';
  readonly #waiting: { readonly bytes: Uint8Array; start: number; readonly end: number }[] = [];

  /**
   * `turnEnds` ends the server's turn (one iteration of its event loop), so that replies are sent.
   * It is called after each event, as if no other event were ready.
   */
  constructor(remote: Address, turnEnds: () => void) {
    this.remote = remote;
    this.#turnEnds = turnEnds;
    this.local = remote.kind === 'unix' ? remote : { kind: 'tcp', host: '127.0.0.1', port: 6379 };
  }

  get pendingBytes(): number {
    if (!this.isOpen) return 0;
    return this.#waiting.reduce((sum, { start, end }) => sum + end - start, 0);
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    if (!this.isOpen || start === end) return true;
    this.#waiting.push({ bytes, start, end });
    this.#take();
    return this.#waiting.length === 0;
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
  }

  setKeepAlive(seconds: number): void {
    this.keepAliveSeconds = seconds;
  }

  end(): void {
    assert(this.pendingBytes === 0, 'test link: nobody ends a connection that still has to send');
    this.isOpen = false;
  }

  destroy(): void {
    this.isOpen = false;
  }

  /** Returns the bytes written so far and sets the free buffer space to `room`. */
  read(room: number): string {
    const wasWaiting = this.#waiting.length > 0;
    const before = this.#taken;
    this.#taken = '';
    this.room = room;
    this.#take();
    if (wasWaiting && this.#waiting.length === 0 && this.isOpen) {
      this.handler.drained();
      this.#turnEnds();
    }
    this.settle();
    return before;
  }

  /** Delivers one read to the server, then overwrites its bytes. */
  arrive(read: Uint8Array): void {
    this.handler.received(read, read.length);
    read.fill(overwritten);
    this.#turnEnds();
  }

  /** Delivers `closed` if the server has closed the connection. */
  settle(): void {
    if (!this.isOpen) this.hangUp();
  }

  /** Closes the connection from the peer's side. */
  hangUp(): void {
    this.isOpen = false;
    if (this.#isCloseReported) return;
    this.#isCloseReported = true;
    this.handler.closed('');
    this.handler = noHandler;
    this.#turnEnds();
  }

  #take(): void {
    while (this.#waiting.length > 0 && this.room > 0 && this.isOpen) {
      const first = this.#waiting[0];
      const end = Math.min(first.end, first.start + this.room);
      this.#taken += latin1(first.bytes, first.start, end);
      this.room -= end - first.start;
      first.start = end;
      if (first.start === first.end) this.#waiting.shift();
    }
  }
}

export class TestClient {
  readonly link: TestLink;
  readonly id: number;

  constructor(link: TestLink, id: number) {
    this.link = link;
    this.id = id;
  }

  get isOpen(): boolean {
    return this.link.isOpen;
  }

  /** Sends one request. */
  say(...words: string[]): void {
    this.send(requestOf(...words));
  }

  /** Sends raw bytes, split into reads of at most `each` bytes. */
  send(text: string, each: number = readBytesMax): void {
    const bytes = latin1Bytes(text);
    for (let at = 0; at < bytes.length && this.link.isOpen; at += each) {
      this.link.arrive(bytes.slice(at, at + each));
    }
    this.link.settle();
  }

  /** Returns everything received since the last call. */
  heard(): string {
    const had = this.link.read(Number.POSITIVE_INFINITY);
    return had + this.link.read(Number.POSITIVE_INFINITY);
  }

  /** Sends a request and returns the reply. */
  ask(...words: string[]): string {
    this.say(...words);
    return this.heard();
  }
}

export class TestServer {
  readonly server: Server;
  readonly log: string[] = [];
  /** The monotonic clock advances by this much each time it is read. */
  readingUs = 0;
  /** The heap usage that the simulated host reports. A garbage collection resets it to 0. */
  garbageBytes = 0;
  readonly #timers: { readonly atMs: number; readonly run: () => void }[] = [];
  /** Callbacks that run at the end of the turn. */
  readonly #soon: (() => void)[] = [];
  #us = firstMs * 1000;
  #clients = 0;
  #turnContinues = false;

  /** `directives` are applied as by CONFIG SET. */
  constructor(directives: Readonly<Record<string, string>> = {}) {
    const platform = this.#platform();
    const config = new Config({
      directory: '/',
      changeDirectory: (path) => ({ path }),
      log: () => {},
    });
    let server: Server | undefined;
    const reach = (): Server => {
      assert(server !== undefined, 'test server: commands run on a server that is there');
      return server;
    };
    const log = new LogLines(platform.log, platform.clock, 1);
    const registry = new Registry([...families, ...adminFamilies(reach)]);
    log.level = 'verbose';
    server = new Server({ platform, registry, config, log });
    this.server = server;
    this.configure(directives);
    startTicking(server);
  }

  /** Moves the clock without running timers, as a slow command does. */
  stall(us: number): void {
    this.#us += us;
  }

  configure(directives: Readonly<Record<string, string>>): void {
    const failed = this.server.config.set(Object.entries(directives), {
      isLocal: true,
      isLoading: false,
    });
    assert(failed === undefined, 'test server: the directives are good');
  }

  connect(remote?: Address): TestClient {
    this.#clients++;
    const port = 50_000 + this.#clients;
    const link = new TestLink(remote ?? { kind: 'tcp', host: '127.0.0.1', port }, () =>
      this.#endTurn(),
    );
    this.server.clients.accept(link);
    this.#endTurn();
    return new TestClient(link, this.#clients);
  }

  /** Advances the clock, running timers as they become due. */
  advance(ms: number): void {
    const untilMs = this.#us / 1000 + ms;
    for (;;) {
      const due = this.#timers
        .filter(({ atMs }) => atMs <= untilMs)
        .sort((a, b) => a.atMs - b.atMs)[0];
      if (due === undefined) break;
      this.#timers.splice(this.#timers.indexOf(due), 1);
      this.#us = Math.max(this.#us, due.atMs * 1000);
      due.run();
      this.#endTurn();
    }
    this.#us = Math.max(this.#us, untilMs * 1000);
  }

  /** Runs `work` so that all of its events fall into one turn (iteration) of the event loop. */
  inOneTurn(work: () => void): void {
    this.#turnContinues = true;
    work();
    this.#turnContinues = false;
    this.#endTurn();
  }

  /** Within `inOneTurn`, ends one iteration of the event loop. Returns true if work remains. */
  iterate(): boolean {
    for (const run of this.#soon.splice(0)) run();
    return this.#soon.length > 0;
  }

  #endTurn(): void {
    while (!this.#turnContinues && this.iterate());
  }

  /** Returns a platform with only the parts that a server without persistence uses. */
  #platform(): Platform {
    const random = new Prng(1);
    const timers = this.#timers;
    const nowMs = (): number => Math.floor(this.#us / 1000);
    const platform = {
      clock: {
        nowMs,
        monotonicUs: () => {
          this.#us += this.readingUs;
          return this.#us;
        },
        utcOffsetMs: () => 0,
        after: (delayMs: number, run: () => void) => {
          timers.push({ atMs: nowMs() + delayMs, run });
          return { cancel() {} };
        },
        soon: (run: () => void) => {
          this.#soon.push(run);
        },
      },
      random: {
        next32: () => random.next32(),
        bytes: (length: number) => new Uint8Array(length),
      },
      network: { batchWrites: (work: () => void) => work() },
      host: {
        memory: () => ({
          rssBytes: 0,
          heapUsedBytes: this.garbageBytes,
          heapLimitBytes: testHeapBytes,
        }),
        releaseMemory: () => {
          this.garbageBytes = 0;
        },
        releaseMemorySoon: () => {},
        systemMemoryBytes: 0,
        memoryLimitBytes: () => 0,
        swapFreeBytes: () => 0,
        memoryChargedBytes: () => 0,
        stall: (us: number) => {
          this.#us += us;
        },
      },
      log: { write: (line: string) => this.log.push(line) },
    };
    return platform as unknown as Platform;
  }
}

export function requestOf(...words: string[]): string {
  const bytes = encodeRequest(words);
  return latin1(bytes, 0, bytes.length);
}

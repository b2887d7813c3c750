/**
 * A single simulated server for tests. It can be started, queried, killed and restarted on the same
 * disk.
 *
 *   const test = new SimServer(seed);
 *   test.start(['--appendonly', 'yes']);
 *   assert.equal(test.ask('SET', 'k', 'v'), 'OK');
 *   test.machine.crash();
 *   test.start(['--appendonly', 'yes']);
 */
import { assert } from '../base/assert.ts';
import type { Prng } from '../base/prng.ts';
import { Failure } from '../platform/failure.ts';
import type { Connection, ConnectionHandler } from '../platform/network.ts';
import type { Platform } from '../platform/platform.ts';
import { ReplyParser } from '../resp/reply-parser.ts';
import { encodeRequest, type RequestWord } from '../resp/request-writer.ts';
import type { Server } from '../server/server.ts';
import { start } from '../server/startup.ts';
import { type Answer, answerOf } from './answer.ts';
import type { Machine } from './machine.ts';
import { World } from './world.ts';

const port = 6379;
/** Anything that takes longer than this in virtual time counts as hung. */
const waitUsMax = 600_000_000;

/** Collects the replies on a connection. */
export class RequestClient implements ConnectionHandler {
  readonly replies: Answer[] = [];
  isLost = false;
  readonly #parser = new ReplyParser();

  received(bytes: Uint8Array, end: number): void {
    for (let at = 0; at < end; at = this.#parser.position) {
      const reply = this.#parser.next(bytes, at, end);
      if (reply === undefined) return;
      assert(reply.is !== 'broken', 'sim server: replies follow the protocol');
      this.replies.push(answerOf(reply));
    }
  }

  drained(): void {}

  closed(): void {
    this.isLost = true;
  }
}

export class SimServer {
  readonly world: World;
  readonly machine: Machine;
  /** The platform of the current run. */
  platform: Platform | undefined;
  configFile: string | undefined;
  readonly #client: Machine;
  readonly #clientPlatform: Platform;
  /** The server, once it accepts clients. */
  server: Server | undefined;
  #requestClient: RequestClient | undefined;
  #connection: Connection | undefined;

  constructor(seed: number) {
    this.world = new World(seed);
    this.machine = this.world.addMachine('server');
    this.#client = this.world.addMachine('client');
    this.#clientPlatform = this.#client.boot();
  }

  /** Starts the server. `prepare` may write files first, or return a replacement platform. */
  start(args: readonly string[], prepare?: (platform: Platform) => Platform | undefined): void {
    const booted = this.machine.boot();
    const platform = prepare?.(booted) ?? booted;
    this.platform = platform;
    this.server = undefined;
    const file = this.configFile === undefined ? [] : [this.configFile];
    start({
      platform,
      args: [...file, '--bind', '0.0.0.0', '--protected-mode', 'no', '--save', '', ...args],
      reportError: (text) => platform.log.write(text),
      started: (server) => {
        this.server = server;
      },
    });
    this.#requestClient = undefined;
  }

  /**
   * Runs the simulation until the server has loaded its data. Returns false if the server exits.
   */
  isReady(): boolean {
    const { lines } = this.machine;
    const from = lines.findLastIndex((line) => line.includes('is starting'));
    const isUp = (): boolean => lines.slice(from).some((line) => line.includes('Ready to accept'));
    this.world.runUntil(() => isUp() || !this.machine.isRunning, waitUsMax);
    return this.machine.isRunning;
  }

  /** Returns the reply, or undefined if the server exits or the connection is lost first. */
  ask(...words: RequestWord[]): Answer | undefined {
    this.send(words);
    return this.answers(1)[0];
  }

  /** Sends requests without waiting for their replies. */
  send(...requests: readonly (readonly RequestWord[])[]): void {
    const connection = this.#connect();
    for (const words of requests) {
      const bytes = encodeRequest(words);
      connection?.write(bytes, 0, bytes.length);
    }
  }

  /** Waits for `count` replies. Returns fewer if the server exits or disconnects first. */
  answers(count: number): Answer[] {
    const requestClient = this.#requestClient;
    if (requestClient === undefined) return [];
    this.world.runUntil(
      () =>
        requestClient.replies.length >= count || requestClient.isLost || !this.machine.isRunning,
      waitUsMax,
    );
    return requestClient.replies.splice(0, count);
  }

  /** Advances virtual time by `ms`. */
  advance(ms: number): void {
    this.world.advance(ms);
  }

  #connect(): Connection | undefined {
    if (this.#requestClient !== undefined && !this.#requestClient.isLost) return this.#connection;
    const requestClient = new RequestClient();
    this.#requestClient = requestClient;
    this.#connection = undefined;
    let isDone = false;
    const to = { host: this.machine.address, port };
    this.#clientPlatform.network.connect(to, requestClient, (result) => {
      isDone = true;
      if (result instanceof Failure) requestClient.isLost = true;
      else this.#connection = result;
    });
    this.world.runUntil(() => isDone, waitUsMax);
    return this.#connection;
  }

  // The disk.

  /** Returns the current contents of a file. */
  content(path: string): Uint8Array {
    const bytes = this.machine.disk.contentOf(path);
    assert(bytes !== undefined, 'sim server: the file is there');
    return bytes;
  }
}

/** Starts a server on another machine and waits until it accepts clients. See `SimServer.start`. */
export function startOnMachine(
  { world }: SimServer,
  machine: Machine,
  args: readonly string[],
  prepare?: (platform: Platform) => Platform,
): Server {
  const booted = machine.boot();
  const platform = prepare?.(booted) ?? booted;
  const found: Server[] = [];
  start({
    platform,
    args: ['--bind', '0.0.0.0', '--protected-mode', 'no', '--save', '', ...args],
    reportError: (text) => platform.log.write(text),
    started: (server) => found.push(server),
  });
  assert(
    world.runUntil(() => found.length > 0, waitUsMax),
    'sim server: it starts',
  );
  return found[0];
}

/** Writes a file, creating its directory if necessary. */
export function putFile(platform: Platform, path: string, bytes: Uint8Array): undefined {
  const { disk } = platform;
  const directory = path.slice(0, path.lastIndexOf('/'));
  if (directory !== '') disk.mkdirNow(directory);
  const file = disk.openNow(path, 'write');
  assert(!(file instanceof Failure), 'sim server: the file can be written');
  file.writeNow(bytes, 0, bytes.length);
  file.closeNow();
}

export function digestOf(server: SimServer): string {
  return String(server.ask('DEBUG', 'DIGEST'));
}

export type Unit = readonly (readonly RequestWord[])[];

/** Returns a random write command or transaction. Any TTL that it sets outlasts the test. */
export function someUnit(random: Prng): Unit {
  const key = (type: string): string => `${type}:${random.below(4)}`;
  const value = (): string => 'v\r\n$1\r\n*'.slice(0, random.below(9)) + random.below(1000);
  const one = (): readonly RequestWord[] => {
    const choices: readonly (readonly RequestWord[])[] = [
      ['SET', key('s'), value()],
      ['SET', key('s'), value(), 'EX', 1_000_000 + random.below(1000)],
      ['APPEND', key('s'), value()],
      ['EXPIRE', key('s'), 1_000_000],
      ['RPUSH', key('l'), value(), value()],
      ['LPOP', key('l')],
      ['HSET', key('h'), value(), value()],
      ['SADD', key('t'), random.below(20), random.below(20)],
      ['SPOP', key('t')],
      ['ZADD', key('z'), random.below(9), value()],
      ['ZPOPMIN', key('z')],
      ['DEL', key('s'), key('l')],
      ['RENAME', key('s'), key('s')],
      ['COPY', key('h'), key('h'), 'REPLACE'],
      ['SELECT', random.below(3)],
      ['SWAPDB', 0, 1],
    ];
    return choices[random.below(choices.length)];
  };
  if (!random.chance(0.3)) return [one()];
  return [['MULTI'], one(), one(), one(), ['EXEC']];
}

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
import { assert } from '../../common/base/assert.ts';
import type { Prng } from '../../common/base/prng.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { Platform } from '../../common/platform/platform.ts';
import type { RequestWord } from '../../common/resp/request-writer.ts';
import type { Server } from '../../server/server.ts';
import { start } from '../../server/startup.ts';
import type { Answer } from './answer.ts';
import type { Machine } from './machine.ts';
import { PipelinedClient } from './pipelined-client.ts';
import { World } from './world.ts';

/** Anything that takes longer than this in virtual time counts as hung. */
const waitUsMax = 600_000_000;

export class SimServer {
  readonly world: World;
  readonly machine: Machine;
  /** The platform of the current run. */
  platform: Platform | undefined;
  configFile: string | undefined;
  /** The arguments that precede those of `start`. */
  persistence: readonly string[] = ['--save', ''];
  /** Called at each start, before the data is loaded. */
  prepared: (server: Server) => void = () => {};
  readonly #clientPlatform: Platform;
  /** The server, once it accepts clients. */
  server: Server | undefined;
  #client: PipelinedClient | undefined;

  constructor(seed: number) {
    this.world = new World(seed);
    this.machine = this.world.addMachine('server');
    this.#clientPlatform = this.world.addMachine('client').boot();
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
      args: [...file, '--bind', '0.0.0.0', '--protected-mode', 'no', ...this.persistence, ...args],
      reportError: (text) => platform.log.write(text),
      prepared: this.prepared,
      started: (server) => {
        this.server = server;
      },
    });
    this.#client = undefined;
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
    const client = this.#connect();
    for (const words of requests) client.send(words);
  }

  /** Returns a function that tells which replies have come. Later requests use a new connection. */
  sendAside(...requests: readonly (readonly RequestWord[])[]): () => readonly Answer[] | 'lost' {
    const client = this.#connect();
    this.send(...requests);
    this.#client = undefined;
    this.advance(50);
    return () => (client.isLost ? 'lost' : client.replies);
  }

  /** Waits for `count` replies. Returns fewer if the server exits or disconnects first. */
  answers(count: number): Answer[] {
    const client = this.#client;
    if (client === undefined) return [];
    this.world.runUntil(
      () => client.replies.length >= count || client.isLost || !this.machine.isRunning,
      waitUsMax,
    );
    return client.replies.splice(0, count);
  }

  /** Advances virtual time by `ms`. */
  advance(ms: number): void {
    this.world.advance(ms);
  }

  #connect(): PipelinedClient {
    if (this.#client?.isLost === false) return this.#client;
    const client = PipelinedClient.open(this.#clientPlatform, this.machine.address);
    this.#client = client;
    this.world.runUntil(() => client.connection !== undefined || client.isLost, waitUsMax);
    return client;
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

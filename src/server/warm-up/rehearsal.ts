/**
 * A temporary second server in this process, with clients that send it typical requests. It shares
 * only its code with the real server. It has no timers, log or files.
 *
 * (1) The clients use real sockets, because code that V8 has compiled for another kind of
 *     connection would be discarded.
 * (2) The loopback port is open only until they have connected. No other connection gets a session.
 */

import { Failure } from '../../common/platform/failure.ts';
import type {
  Address,
  Connection,
  ConnectionHandler,
  Listening,
} from '../../common/platform/network.ts';
import type { Platform } from '../../common/platform/platform.ts';
import { encodeRequests } from '../../common/resp/request-writer.ts';
import { Config } from '../../database/engine/config/config.ts';
import { Registry } from '../../database/engine/registry/registry.ts';
import { adminFamilies, families } from '../families.ts';
import { LogLines } from '../log-lines.ts';
import { Server } from '../server.ts';
import { TypicalRequests } from './typical-requests.ts';

export interface RehearsalOwner {
  /** Called when the clients have connected, and after each step. */
  ready(): void;
  failed(why: string): void;
}

const host = '127.0.0.1';
const quit = encodeRequests([['QUIT']]);
const clientCount = 4;
const greetingStep = 30;
const stepsPerHandOver = 7;
const firstWritesStep = 80;
const backlogStep = 180;
const pipelineLines = 4;
const stepsPerTick = 64;
const connectMsMax = 2000;

export class Rehearsal {
  readonly #owner: RehearsalOwner;
  readonly #server: Server;
  readonly #requests = new TypicalRequests();
  readonly #clients: Connection[] = [];
  readonly #accepted: Connection[] = [];
  #listening: Listening | undefined;
  #state: 'connecting' | 'ready' | 'stepping' | 'closed' = 'connecting';
  #steps = 0;
  #sentBytes = 0;
  #receivedBytes = 0;

  constructor(platform: Platform, owner: RehearsalOwner) {
    const { clock, network } = platform;
    this.#owner = owner;
    this.#server = temporaryServer(platform);
    const accept = (link: Connection): void => this.#opened(link, this.#accepted);
    network.listen({ host, port: 0, backlog: clientCount }, accept, (listening) => {
      if (listening instanceof Failure) return this.#fail(listening.message);
      this.#listening = listening;
      clock.after(connectMsMax, () => {
        if (this.#state === 'connecting') this.#fail('loopback does not answer');
      });
      for (let i = 0; i < clientCount; i++) {
        network.connect({ host, port: listening.port }, this.#handler, (link) => {
          if (link instanceof Failure) this.#fail(link.message);
          else this.#opened(link, this.#clients);
        });
      }
    });
  }

  /** Sends a few requests, on one connection or on several. */
  step(): void {
    if (this.#state !== 'ready') return;
    this.#state = 'stepping';
    const step = this.#steps++;
    this.#server.event(() => this.#age(step));
    const requests = this.#requests;
    if (step === greetingStep) this.#sendEach(requests.greetings());
    else if (step % stepsPerHandOver === 0) this.#sendEach(requests.handOver());
    else if (step % 2 === 0) this.#send((step / 2) % (clientCount - 1), requests.next(1));
    else {
      const lines = [1, 1, 1, step > firstWritesStep ? pipelineLines : 1];
      this.#sendEach(lines.map((count) => requests.next(count)));
    }
  }

  #sendEach(requests: readonly Uint8Array[]): void {
    for (const [client, bytes] of requests.entries()) this.#send(client, bytes);
  }

  #send(client: number, bytes: Uint8Array): void {
    this.#sentBytes += bytes.length;
    this.#clients[client].write(bytes, 0, bytes.length);
  }

  /** Takes the server through the states in which a real one meets its first clients. */
  #age(step: number): void {
    const { backgroundWork, clients, engine, replication } = this.#server;
    if (step === firstWritesStep) {
      replication.firstWrites.early.begin();
      replication.firstWrites.recordDeletions();
    } else if (step === backlogStep) {
      replication.firstWrites.end();
      replication.firstWrites.early.discard();
      replication.producer.ensureBacklog();
    }
    if (step % stepsPerTick !== 0) return;
    clients.tick(engine.keyspace.nowMs);
    backgroundWork.tick();
  }

  close(): void {
    // A real server soon sees a client leave.
    if (this.#state === 'ready') this.#clients.shift()?.write(quit, 0, quit.length);
    this.#state = 'closed';
    this.#listening?.close();
    // The server closes the connections that it has taken over.
    for (const link of [...this.#clients, ...this.#accepted]) {
      if (link.handler === this.#handler) link.destroy();
    }
    const { keyspace } = this.#server.engine;
    keyspace.emptyAll(false);
    keyspace.arena.purge();
  }

  readonly #handler: ConnectionHandler = {
    received: (_, end) => {
      const { bytesIn, bytesOut, errorReplies, latestError } = this.#server.engine.stats;
      this.#receivedBytes += end;
      if (errorReplies > this.#requests.errorCount) this.#fail(latestError);
      if (bytesIn < this.#sentBytes || this.#receivedBytes < bytesOut) return;
      if (this.#state === 'stepping') this.#becomeReady();
    },
    drained() {},
    closed: () => this.#fail('a connection was closed'),
  };

  #opened(link: Connection, ends: Connection[]): void {
    link.handler = this.#handler;
    if (this.#state !== 'connecting' || ends.length === clientCount) link.destroy();
    else if (ends.push(link) === clientCount && this.#clients.length === this.#accepted.length) {
      this.#connected();
    }
  }

  /** See (2). */
  #connected(): void {
    this.#listening?.close();
    this.#listening = undefined;
    const own = this.#clients.map(({ local }) => textOf(local));
    if (this.#accepted.every(({ remote }) => own.includes(textOf(remote)))) {
      for (const link of this.#accepted) this.#server.clients.accept(link);
      this.#becomeReady();
    } else this.#fail('another program has connected');
  }

  #becomeReady(): void {
    this.#state = 'ready';
    this.#owner.ready();
  }

  #fail(why: string): void {
    if (this.#state !== 'closed') this.#owner.failed(why);
  }
}

function textOf(address: Address): string {
  return address.kind === 'tcp' ? `${address.host}:${address.port}` : address.path;
}

function temporaryServer(platform: Platform): Server {
  const log = new LogLines({ toFile: () => undefined, write() {} }, platform.clock, 0);
  const config = new Config({
    directory: platform.host.currentDirectory(),
    changeDirectory: () => ({ failure: 'this server has no files' }),
    memoryLimitBytes: () => platform.host.memoryLimitBytes(),
    log() {},
  });
  config.decide('repl-backlog-size', '64kb');
  const registry = new Registry([...families, ...adminFamilies(() => server)]);
  const server: Server = new Server({ platform, registry, config, log });
  return server;
}

/**
 * Fuzzes client requests, starting from the commands of the differential test. The server must
 * reply in valid RESP, keep running, and release the memory once the client and its data are gone.
 */
import assert from 'node:assert/strict';
import { latin1, latin1Bytes } from '../../src/common/base/bytes.ts';
import { ReplyParser } from '../../src/common/resp/reply-parser.ts';
import { encodeRequest } from '../../src/common/resp/request-writer.ts';
import { SimServer } from '../../src/platforms/sim/testing.ts';
import { requestOf, TestLink } from '../../src/server/testing.ts';
import { Generator } from '../compat/differential/generator.ts';
import { BorrowedPrng } from './borrowed-prng.ts';
import { joined } from './mutation.ts';
import type { Target } from './target.ts';

const requestsMax = 12;
/** The number of clients after which the server is replaced. */
const clientsEach = 1000;
/** Virtual time allowed for background work after a request. */
const momentUs = 2000;
/** The memory that a server may retain after all data is deleted. */
const growthMax = 1_000_000;
/** These limits keep strings and replies small, whatever numbers a request contains. */
const options = ['--proto-max-bulk-len', '1mb', '--maxmemory', '50mb'] as const;

/**
 * All inputs share this Prng and the generator below, so that the generator's command table is
 * compiled only once.
 */
const chance = new BorrowedPrng();
const generator = new Generator(chance, '2', () => true);

/** A server with in-memory client connections. */
class Host {
  readonly #server = new SimServer(1);
  readonly #usedBytes: number;
  clients = 0;

  constructor() {
    this.#server.start(options);
    assert(this.#server.isReady());
    this.ask(requestOf('FLUSHALL'));
    this.#usedBytes = this.#engine.keyspace.arena.usedBytes;
  }

  get #engine(): NonNullable<SimServer['server']>['engine'] {
    const { server } = this.#server;
    assert(server !== undefined);
    return server.engine;
  }

  /** Sends `text` on a new connection, in reads of `each` bytes, and returns all output. */
  ask(text: string, each = text.length): string {
    this.clients++;
    const { server, world } = this.#server;
    const settle = (): boolean => world.runUntil(() => false, momentUs);
    const link = new TestLink({ kind: 'tcp', host: '127.0.0.1', port: this.clients }, () => {});
    server?.clients.accept(link);
    const bytes = latin1Bytes(text);
    for (let at = 0; at < bytes.length && link.isOpen; at += each) {
      link.arrive(bytes.slice(at, at + each));
    }
    settle();
    const received = link.read(Number.POSITIVE_INFINITY) + link.read(Number.POSITIVE_INFINITY);
    link.hangUp();
    settle();
    return received;
  }

  /**
   * Returns true if the server can be reused, which requires that it still serves new clients. In
   * that case, also asserts that it has leaked nothing.
   */
  isClean(): boolean {
    if (!this.#server.machine.isRunning || this.clients > clientsEach) return false;
    const received = this.ask(['FLUSHALL', 'SCRIPT FLUSH', 'FUNCTION FLUSH'].map(inWords).join(''));
    if (received !== '+OK\r\n'.repeat(3)) return false;
    assert.equal(this.#engine.sessions.size, 0);
    assert.ok(this.#engine.keyspace.arena.usedBytes <= this.#usedBytes + growthMax);
    return true;
  }
}

function inWords(text: string): string {
  return requestOf(...text.split(' '));
}

let host: Host | undefined;

export const requests: Target = {
  name: 'request',
  make(random) {
    chance.source = random;
    let bytes: Uint8Array = new Uint8Array(0);
    for (let i = random.below(requestsMax); i >= 0; i--) {
      const commands = random.chance(0.1) ? generator.transaction() : generator.drawn();
      for (const { words } of commands) bytes = joined(bytes, encodeRequest(words));
    }
    return bytes;
  },
  read(bytes, random) {
    const server = host ?? new Host();
    // A server that has thrown is not reused.
    host = undefined;
    const each = random.chance(0.5) ? bytes.length + 1 : 1 + random.below(bytes.length + 1);
    const received = server.ask(latin1(bytes, 0, bytes.length), each);
    const isRefused = received.includes('-ERR Protocol error');
    assertReplies(latin1Bytes(received));
    if (server.isClean()) host = server;
    return !isRefused;
  },
};

function assertReplies(received: Uint8Array): void {
  const parser = new ReplyParser();
  for (let at = 0; at < received.length; at = parser.position) {
    const reply = parser.next(received, at, received.length);
    assert.ok(reply !== undefined, 'the last reply is whole');
    assert.ok(reply.is !== 'broken', 'replies follow the protocol');
  }
}

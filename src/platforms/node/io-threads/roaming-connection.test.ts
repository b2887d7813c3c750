/**
 * Tests connections that move between threads while in use. STARLING_MOVED_REQUESTS sets the number
 * of requests.
 */
import assert from 'node:assert/strict';
import { createServer } from 'node:net';
import { test } from 'node:test';
import { Prng } from '../../../common/base/prng.ts';
import { send, Witness } from '../../../common/platform/network.conformance.ts';
import type { Connection, ConnectionHandler } from '../../../common/platform/network.ts';
import { on, success, type Trial } from '../../../common/platform/trial.conformance.ts';
import { openDirect } from '../direct/start.ts';
import { halfClosingPeer } from '../half-closing-peer.conformance.ts';
import { nodeNetwork } from '../network/network.ts';
import { acceptHandles, findSocketInternals } from '../network/socket-internals.ts';
import { nodeTrial } from '../trial.conformance.ts';
import { Turn } from '../turn.ts';
import { Balance } from './balance.ts';
import { findPipes } from './handle-pipe.ts';
import { IoThreadPool } from './io-threads.ts';
import { RoamingConnection } from './roaming-connection.ts';

const requestsMax = Number(process.env.STARLING_MOVED_REQUESTS ?? 20_000);
const clientCount = 200;
const lengthMax = 3000;

function byteAt(position: number): number {
  return (Math.imul(position, 0x9e3779b1) >>> 24) & 0xff;
}

/** Sends requests of random lengths, and checks every byte that comes back. */
class Checker implements ConnectionHandler {
  answered = 0;
  isClosed = false;
  #connection: Connection | undefined;
  readonly #random: Prng;
  #sent = 0;
  #heard = 0;

  constructor(seed: number) {
    this.#random = new Prng(seed);
  }

  start(connection: Connection): void {
    this.#connection = connection;
    this.#ask();
  }

  #ask(): void {
    const length = 1 + this.#random.below(this.#random.chance(0.02) ? 60_000 : lengthMax);
    const bytes = new Uint8Array(length);
    for (let i = 0; i < length; i++) bytes[i] = byteAt(this.#sent++);
    this.#connection?.write(bytes, 0, length);
  }

  received(bytes: Uint8Array, end: number): void {
    for (let i = 0; i < end; i++) {
      if (bytes[i] !== byteAt(this.#heard++)) assert.fail('a byte is not the one that was sent');
    }
    if (this.#heard < this.#sent) return;
    this.answered++;
    this.#ask();
  }

  drained(): void {}

  closed(): void {
    this.isClosed = true;
  }
}

/** Echoes through its own buffers, and reuses them as early as the interface allows. */
function echo(connection: Connection): ConnectionHandler {
  let waiting: Uint8Array[] = [];
  let isDraining = false;
  const send = (bytes: Uint8Array): void => {
    if (isDraining) waiting.push(bytes);
    else if (connection.write(bytes, 0, bytes.length)) bytes.fill(0);
    else isDraining = true;
  };
  return {
    received: (bytes, end) => send(bytes.slice(0, end)),
    drained() {
      isDraining = false;
      const some = waiting;
      waiting = [];
      for (const bytes of some) send(bytes);
    },
    closed() {},
  };
}

/** Starts two I/O threads, and a listener whose connections begin on the main thread. */
async function listen(trial: Trial, accepted: (connection: RoamingConnection) => void) {
  const [internals, pipes, turn] = [findSocketInternals(), findPipes(), new Turn()];
  assert.ok(internals !== undefined && pipes !== undefined);
  internals.direct = openDirect(internals, turn, 'io_uring');
  const ended = (): void => assert.fail('a thread ended');
  const ioThreads = new IoThreadPool({ internals, pipes, turn, ended });
  await success<undefined>(trial, (done) => ioThreads.start(2, done));
  const server = createServer();
  server.listen(0, '127.0.0.1');
  await trial.until(() => server.listening);
  acceptHandles(server, (handle) => {
    assert.ok(typeof handle !== 'number');
    const connection = new RoamingConnection(handle, { internals, turn });
    accepted(connection);
    connection.start();
  });
  const { port } = server.address() as { port: number };
  return { ioThreads, port, server };
}

test(
  'nothing is lost or reordered while connections move between threads under load',
  on(
    () => nodeTrial({}),
    async (trial) => {
      const balance = new Balance();
      const { ioThreads, port, server } = await listen(trial, (connection) => {
        connection.handler = echo(connection);
        const take = (_: number, bytes: Uint8Array, start: number, end: number): void =>
          connection.handler.received(bytes.slice(start, end), end - start);
        connection.giveShortReads(take, 0);
        balance.add(connection);
      });
      const network = nodeNetwork(findSocketInternals());
      const checkers: Checker[] = [];
      const clients: Connection[] = [];
      for (let i = 0; i < clientCount; i++) {
        const checker = new Checker(i + 1);
        const client = await success<Connection>(trial, (done) => {
          network.connect({ host: '127.0.0.1', port }, checker, done);
        });
        clients.push(client);
        checkers.push(checker);
        checker.start(client);
      }
      const random = new Prng(5);
      const answered = (): number => checkers.reduce((sum, one) => sum + one.answered, 0);
      const served = [0, 0];
      for (let next = 0; next < requestsMax; next += 200) {
        await trial.until(() => answered() >= next);
        if (random.chance(0.5)) balance.spread(ioThreads.all, random.below(100));
        else balance.gather(random.below(100));
        served[ioThreads.all.some(({ connections }) => connections > 0) ? 1 : 0]++;
      }
      assert.ok(served[1] > served[0] && ioThreads.all.every(({ reads }) => reads > 100));
      assert.ok(checkers.every(({ isClosed }) => !isClosed));
      for (const client of clients) client.destroy();
      server.close();
      await trial.until(() => checkers.every(({ isClosed }) => isClosed));
    },
  ),
);

test(
  'a half-close during a move is reported once, and the connection stays writable',
  on(
    () => nodeTrial({}),
    async (trial) => {
      const accepted: RoamingConnection[] = [];
      const { ioThreads, port, server } = await listen(trial, (one) => accepted.push(one));
      for (let i = 0; i < 20; i++) {
        const [witness, peerWitness] = [new Witness(), new Witness()];
        const peer = await halfClosingPeer('plain')(
          trial,
          { host: '127.0.0.1', port },
          peerWitness,
        );
        await trial.until(() => accepted.length > i);
        const connection = accepted[i];
        let finishes = 0;
        connection.handler = Object.assign(witness, { finished: () => finishes++ });
        const move = (): void => {
          if (connection.thread === 0) connection.moveTo(ioThreads.all[0]);
          else connection.moveHome();
        };
        if (i % 2 === 1) move();
        send(peer, 'a');
        await trial.until(() => witness.text === 'a');
        send(peer, 'b');
        peer.halfClose();
        let moves = 0;
        const moveUntil = (isDone: () => boolean) =>
          trial.until(() => {
            // A connection that moves constantly may never read.
            if (moves++ < 1 + (i >> 1)) move();
            return isDone();
          });
        await moveUntil(() => finishes > 0);
        assert.equal(witness.text, 'ab');
        moves = 0;
        send(connection, 'c');
        await moveUntil(() => peerWitness.text === 'c');
        connection.end();
        await trial.until(() => witness.isClosed && peerWitness.isClosed);
        assert.deepEqual([finishes, witness.reasons], [1, ['']]);
      }
      server.close();
    },
  ),
);

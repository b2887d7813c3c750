/** Tests the network with I/O threads: the conformance suite and thread-specific behaviour. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Failure } from '../../../common/platform/failure.ts';
import { networkConformance } from '../../../common/platform/network.conformance.ts';
import type { Connection, ConnectionHandler, Listening } from '../../../common/platform/network.ts';
import { halfCloseConformance } from '../../../common/platform/network-half-close.conformance.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { on, success, type Trial } from '../../../common/platform/trial.conformance.ts';
import { halfClosingPeer } from '../half-closing-peer.conformance.ts';
import { tlsSettings } from '../tls.testing.ts';
import { nodeTrial } from '../trial.conformance.ts';
import type { IoThread } from './io-thread.ts';

const died = ({ message }: Failure): void => assert.fail(message);

/** Shared by all tests; state left by an earlier test is harmless. */
let threaded: Promise<Partial<Platform>> | undefined;

async function threadedTrial(): Promise<Trial> {
  threaded ??= withThreads(nodeTrial({}), 2);
  return nodeTrial(await threaded);
}

networkConformance('node network, with I/O threads', threadedTrial);
halfCloseConformance('node network, with I/O threads', threadedTrial, halfClosingPeer('plain'));

/** Returns a platform whose TCP connections are served by I/O threads. */
async function withThreads(trial: Trial, count: number, isTls = false): Promise<Partial<Platform>> {
  const { clock, network } = trial.platform;
  await success<undefined>(trial, (done) => network.startThreads?.(count, died, done));
  trial.close();
  if (isTls) assert.equal(network.secure(tlsSettings), undefined);
  return {
    clock,
    network: {
      threads: network.threads ?? [],
      connect: (to, own, done) => network.connect('path' in to ? to : { ...to, isTls }, own, done),
      resolve: (name, done) => network.resolve(name, done),
      secure: (settings) => network.secure(settings),
      batchWrites: (work) => network.batchWrites(work),
      listen: (at, accepted, done) => {
        network.listen('path' in at ? at : { ...at, isTls, forClients: true }, accepted, done);
      },
    },
  };
}

let secured: Promise<Partial<Platform>> | undefined;

async function securedTrial(): Promise<Trial> {
  secured ??= withThreads(nodeTrial({}), 2, true);
  return nodeTrial(await secured);
}

networkConformance('node network, with TLS in I/O threads', securedTrial);
halfCloseConformance('node network, with TLS in I/O threads', securedTrial, halfClosingPeer('tls'));

test('those tests used both threads of each pool', async () => {
  for (const both of [threaded, secured]) {
    const { threads = [] } = (await both)?.network ?? {};
    assert.equal(threads.length, 2);
    for (const { reads, writes } of threads) assert.ok(reads > 0 && writes > 0);
  }
});

/** Starts an echo server whose threads a test can stop. */
async function echo(trial: Trial, ended: (why: Failure) => void): Promise<Listening> {
  const { network } = trial.platform;
  await success<undefined>(trial, (done) => network.startThreads?.(2, ended, done));
  const accepted = (connection: Connection): void => {
    const received = (bytes: Uint8Array, end: number): void => {
      connection.write(bytes, 0, end);
    };
    connection.handler = { received, drained() {}, closed() {} };
  };
  const at = { host: '127.0.0.1', port: 0, backlog: 8, forClients: true };
  return success<Listening>(trial, (done) => network.listen(at, accepted, done));
}

test(
  'an exiting thread closes only its own connections, and new ones are served',
  on(
    () => nodeTrial({}),
    async (trial) => {
      const { network } = trial.platform;
      const ends: string[] = [];
      const { close, port } = await echo(trial, ({ message }) => ends.push(message));
      let echoed = 0;
      const clients: { connection: Connection; isClosed: boolean }[] = [];
      const connect = async (): Promise<void> => {
        const client = { isClosed: false };
        const handler: ConnectionHandler = {
          received: () => echoed++,
          drained() {},
          closed() {
            client.isClosed = true;
          },
        };
        const connection = await success<Connection>(trial, (done) => {
          network.connect({ host: '127.0.0.1', port }, handler, done);
        });
        clients.push(Object.assign(client, { connection }));
        const before = echoed;
        connection.write(Uint8Array.of(1), 0, 1);
        await trial.until(() => echoed > before);
      };
      for (let i = 0; i < 6; i++) await connect();
      (network.threads as readonly IoThread[])[0].stop();
      await trial.until(() => ends.length === 1);
      await trial.until(() => clients.filter(({ isClosed }) => isClosed).length === 3);
      assert.match(ends[0], /^I\/O thread 1: /);
      assert.equal(network.threads?.length, 1);
      echoed = 0;
      for (const { connection } of clients) connection.write(Uint8Array.of(1), 0, 1);
      await trial.until(() => echoed === 3);
      await connect();
      (network.threads as readonly IoThread[])[0].stop();
      await trial.until(() => ends.length === 2 && clients.every(({ isClosed }) => isClosed));
      await connect();
      assert.deepEqual(network.threads, []);
      clients.at(-1)?.connection.destroy();
      close();
    },
  ),
);

test(
  'threads start automatically under sustained load, and take over connections',
  on(
    () => nodeTrial({}),
    async (trial) => {
      const { clock, network } = trial.platform;
      let isStarted = false;
      network.startThreadsWhenBusy?.(1, died, (failed) => {
        assert.equal(failed, undefined);
        isStarted = true;
      });
      // Each reply is expensive, and each client sends its next request immediately.
      const accepted = (connection: Connection): void => {
        const received = (bytes: Uint8Array, end: number): void => {
          for (const fromUs = clock.monotonicUs(); clock.monotonicUs() < fromUs + 2000;);
          connection.write(bytes, 0, end);
        };
        connection.handler = { received, drained() {}, closed() {} };
      };
      const at = { host: '127.0.0.1', port: 0, backlog: 16, forClients: true };
      const { close, port } = await success<Listening>(trial, (done) => {
        network.listen(at, accepted, done);
      });
      assert.deepEqual(network.threads, []);
      const clients: Connection[] = [];
      for (let i = 0; i < 12; i++) {
        const handler: ConnectionHandler = {
          received: (bytes, end) => client.write(bytes, 0, end),
          drained() {},
          closed() {},
        };
        const client = await success<Connection>(trial, (done) => {
          network.connect({ host: '127.0.0.1', port }, handler, done);
        });
        clients.push(client);
        client.write(Uint8Array.of(1), 0, 1);
      }
      await trial.until(() => isStarted);
      await trial.until(() => network.threads?.[0]?.connections === clients.length);
      for (const client of clients) client.destroy();
      close();
    },
  ),
);

/** Tests the in-process transport: the conformance suites, the client's socket and the queue. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { networkConformance } from '../../common/platform/network.conformance.ts';
import type { Connection } from '../../common/platform/network.ts';
import { halfCloseConformance } from '../../common/platform/network-half-close.conformance.ts';
import type { Platform } from '../../common/platform/platform.ts';
import { success, type Trial } from '../../common/platform/trial.conformance.ts';
import type { InProcessConnection } from './connection.ts';
import { InProcessNetwork } from './network.ts';
import { RunQueue } from './run-queue.ts';
import { InProcessSocket } from './socket.ts';

function makeTrial(): Trial {
  const { soon } = new RunQueue(setImmediate);
  return {
    platform: { network: new InProcessNetwork(soon), clock: { soon } } as unknown as Platform,
    directory: '/nowhere',
    async until(condition) {
      for (let turn = 0; !condition(); turn++) {
        assert.ok(turn < 100, 'the condition never became true');
        await new Promise((resolve) => setImmediate(resolve));
      }
    },
    close() {},
  };
}

networkConformance('in-process network', makeTrial);
halfCloseConformance('in-process network', makeTrial, (trial, to, handler) =>
  success<InProcessConnection>(trial, (done) => {
    (trial.platform.network as InProcessNetwork).connect(to, handler, done);
  }),
);

const untimed = { after: () => assert.fail('a timer was started') };

function echoNetwork(): InProcessNetwork {
  const network = new InProcessNetwork(new RunQueue(setImmediate).soon);
  const accepted = (connection: Connection): void => {
    connection.handler = {
      received: (bytes, end) => connection.write(bytes.slice(0, end), 0, end),
      drained() {},
      finished: () => connection.end(),
      closed() {},
    };
  };
  network.listen({ host: '127.0.0.1', port: 6379, backlog: 1 }, accepted, () => {});
  return network;
}

test('a socket receives the replies to everything that it wrote before it ended', async () => {
  const socket = new InProcessSocket(echoNetwork(), { host: 'any.example', port: 6379 }, untimed);
  const parts = Array.from({ length: 400 }, (_, i) => `${i}é`.repeat(i * 7));
  const got: Buffer[] = [];
  socket.on('data', (data: Buffer) => got.push(data));
  socket.write('early');
  await once(socket, 'connect');
  for (const part of parts) socket.write(part);
  socket.end();
  assert.deepEqual(await once(socket, 'close'), [false]);
  assert.equal(Buffer.concat(got).toString(), `early${parts.join('')}`);
});

test('a socket reports a refused connection as Node.js does', async () => {
  const socket = new InProcessSocket(echoNetwork(), { host: 'localhost', port: 1 }, untimed);
  await assert.rejects(once(socket, 'connect'), {
    message: 'connect ECONNREFUSED localhost:1',
    code: 'ECONNREFUSED',
  });
});

test('the timeout of a socket restarts with each transfer, and ends with the socket', async () => {
  const timers = new Set<{ run: () => void; state: string }>();
  const after = (delayMs: number, run: () => void, hasWritten: boolean) => {
    const timer = { run, state: `${delayMs} ${hasWritten ? 'waiting' : 'idle'}` };
    timers.add(timer);
    return { cancel: () => void timers.delete(timer) };
  };
  const states = (): string[] => [...timers].map(({ state }) => state);
  const socket = new InProcessSocket(echoNetwork(), { host: 'localhost', port: 6379 }, { after });
  let timeouts = 0;
  socket.setTimeout(50, () => timeouts++);
  assert.deepEqual(states(), []);
  await once(socket, 'connect');
  assert.deepEqual(states(), ['50 idle']);
  socket.write('a');
  assert.deepEqual(states(), ['50 waiting']);
  await once(socket, 'data');
  assert.deepEqual(states(), ['50 idle']);
  for (const { run } of timers) run();
  assert.equal(timeouts, 1);
  socket.write('no listener is left');
  assert.deepEqual(states(), []);
  socket.setTimeout(70, () => {});
  assert.deepEqual(states(), ['70 idle']);
  socket.setTimeout(0);
  assert.deepEqual(states(), []);
  socket.setTimeout(70).destroy();
  assert.deepEqual(states(), []);
});

test('a loop that awaits the queue does not starve the event loop', async () => {
  const { soon } = new RunQueue(setImmediate);
  let hasTurned = false;
  setImmediate(() => {
    hasTurned = true;
  });
  let calls = 0;
  for (; !hasTurned; calls++) {
    assert.ok(calls < 100_000);
    await new Promise<void>(soon);
  }
  assert.ok(calls > 1000);
});

test('when its time is up, the queue waits for the next iteration or for `resume`', async () => {
  const iterations: (() => void)[] = [];
  let workLeft = 0;
  const queue = new RunQueue(
    (run) => iterations.push(run),
    () => workLeft <= 0,
  );
  let calls = 0;
  const work = (): void => {
    calls++;
    workLeft--;
    queue.soon(work);
  };
  queue.soon(work);
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(calls, 0);
  workLeft = 8;
  queue.resume();
  assert.equal(calls, 8);
  workLeft = 4;
  iterations[0]();
  assert.equal(calls, 12);
});

test('a callback may drain the queue, and the order is kept', () => {
  const queue = new RunQueue(setImmediate);
  const order: number[] = [];
  queue.soon(() => {
    queue.soon(() => order.push(2));
    queue.drain();
    queue.soon(() => order.push(3));
  });
  queue.soon(() => order.push(1));
  queue.drain();
  assert.deepEqual(order, [1, 2, 3]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../common/base/extent.conformance.ts';
import { fc } from '../../common/base/fast-check.conformance.ts';
import { requestOf, type TestClient, TestServer } from '../testing.ts';

const clients = 4;
const long = 'x'.repeat(600);
const key = fc.constantFrom('a', 'b');
const word = fc.constantFrom('1', '2', long);

/**
 * The data that one client sends in one step. It is usually one request, but can be two requests,
 * half of a request, or no request.
 */
const sent = fc.oneof(
  { weight: 6, arbitrary: fc.tuple(fc.constantFrom('SET', 'APPEND', 'RPUSH'), key, word) },
  { weight: 6, arbitrary: fc.tuple(fc.constantFrom('GET', 'INCR', 'LPOP', 'DEL', 'WATCH'), key) },
  { weight: 4, arbitrary: fc.tuple(fc.constant('BLPOP'), key, fc.constant('0')) },
  { weight: 3, arbitrary: fc.tuple(fc.constantFrom('MULTI', 'EXEC', 'PING', 'RESET', 'NONE')) },
  { weight: 1, arbitrary: fc.tuple(fc.constant('SELECT'), fc.constantFrom('0', '1')) },
  { weight: 1, arbitrary: fc.tuple(fc.constant('CLIENT UNBLOCK'), fc.constantFrom('1', '2', '3')) },
);
const step = fc.record({
  client: fc.nat(clients - 1),
  requests: fc.array(sent, { minLength: 1, maxLength: 2 }),
  cutBytes: fc.oneof({ weight: 4, arbitrary: fc.constant(0) }, fc.nat(12)),
});

/**
 * Runs the steps and returns each client's replies. With `together`, all steps run in one event
 * loop iteration.
 */
function receivedBy(
  steps: readonly { client: number; requests: string[][]; cutBytes: number }[],
  together: boolean,
): string[] {
  const server = new TestServer();
  const talkers: TestClient[] = [];
  for (let i = 0; i < clients; i++) talkers.push(server.connect());
  const run = (): void => {
    for (const { client, requests, cutBytes } of steps) {
      const text = requests
        .map(([name, ...rest]) => requestOf(...name.split(' '), ...rest))
        .join('');
      const blockingClient = talkers[client];
      blockingClient.send(text.slice(0, text.length - cutBytes));
      if (cutBytes > 0) blockingClient.send(text.slice(text.length - cutBytes));
    }
  };
  if (together) server.inOneTurn(run);
  else run();
  return talkers.map((blockingClient) => `${blockingClient.heard()} ${blockingClient.isOpen}`);
}

test('clients get the same replies whether their requests arrive in one turn or many', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 90 }), (steps) => {
      assert.deepEqual(receivedBy(steps, true), receivedBy(steps, false));
    }),
    { numRuns: repetitions(100) },
  );
});

test('a client killed by an earlier request of the turn runs nothing more', () => {
  const server = new TestServer();
  const [killer, killed] = [server.connect(), server.connect()];
  server.inOneTurn(() => {
    killer.say('CLIENT', 'KILL', 'ID', String(killed.id));
    killed.say('SET', 'a', '1');
  });
  assert.equal(killer.heard(), ':1\r\n');
  assert.equal(killer.ask('EXISTS', 'a'), ':0\r\n');
  assert.equal(killed.isOpen, false);
});

test('a request that was read runs, even if its client disconnects in the same turn', () => {
  const server = new TestServer();
  const [leaving, staying] = [server.connect(), server.connect()];
  server.inOneTurn(() => {
    leaving.say('SET', 'a', '1');
    leaving.link.hangUp();
  });
  assert.equal(staying.ask('GET', 'a'), '$1\r\n1\r\n');
});

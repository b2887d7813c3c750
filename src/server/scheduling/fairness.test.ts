/** A client that waits is served while the load that it waits for continues. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TestServer } from '../testing.ts';
import { ask, numbers, tinySlices } from './testing.ts';

/** Returns true if `line` is answered while each line of `load` is repeated on new connections. */
function isServed(line: string, load: readonly string[]): boolean {
  const server = new TestServer({ ...tinySlices, 'set-max-listpack-entries': '0' });
  const client = server.connect();
  for (const [key, size] of Object.entries({ a: 11, b: 17, c: 29 }))
    ask(client, `SADD ${key} ${numbers(size)}`);
  const start = (request: string, sender = server.connect()) => {
    sender.send(`${request}\r\nECHO end\r\n`);
    return sender;
  };
  let isDone = false;
  server.inOneTurn(() => {
    const others = load.map((request) => start(request));
    for (let i = 0; i < 1000 && !isDone; i++) {
      if (i === 50) start(line, client);
      server.iterate();
      for (const [k, other] of others.entries())
        if (other.heard().includes('end')) others[k] = start(load[k]);
      isDone = client.heard().includes('end');
    }
  });
  return isDone;
}

const times = (count: number, ...lines: string[]): string[] => Array(count).fill(lines).flat();

test('new connections do not starve a client that has had a turn', () => {
  assert(isServed('SORT k\r\nSORT k', times(6, 'SORT k')));
});

test('readers of single keys do not starve a reader of several', () => {
  assert(isServed('SINTER a b', times(4, 'SMEMBERS a', 'SMEMBERS b')));
});

test('writers that wait for other keys do not starve a reader', () => {
  const load = times(4, 'SMEMBERS b', 'SMOVE b a none', 'SMEMBERS c', 'SMOVE c a none');
  assert(isServed('SMEMBERS a', load));
});

test('every client that is blocked on a stream gets the entries that woke it', () => {
  const server = new TestServer(tinySlices);
  const readers = Array.from({ length: 5 }, () => server.connect());
  for (const reader of readers) ask(reader, 'XREAD BLOCK 0 STREAMS k $');
  const adds = 'XADD k * f v\r\n'.repeat(9);
  server.connect().send(`MULTI\r\n${adds}EXEC\r\nEVAL "redis.call('DEL','k')" 0\r\n`);
  for (const reader of readers) assert.match(reader.heard(), /\*9\r\n/);
});

test('a huge reply leaves in several iterations, before the connection closes', () => {
  const server = new TestServer();
  const client = server.connect();
  const value = 'v'.repeat(1000);
  ask(client, `SET k ${value}`);
  const parts: string[] = [];
  server.inOneTurn(() => {
    client.send(`MGET${' k'.repeat(6000)}\r\nQUIT\r\n`);
    for (let hasWork = true; hasWork; parts.push(client.heard())) hasWork = server.iterate();
  });
  assert(parts.every(({ length }) => length < 2_200_000));
  assert(parts.join('') === `*6000\r\n${`$1000\r\n${value}\r\n`.repeat(6000)}+OK\r\n`);
  assert(!client.isOpen);
});

test('a subscriber catches up although each iteration brings more than a slice', () => {
  const server = new TestServer({ 'client-output-buffer-limit': 'pubsub 12mb 0 0' });
  const [subscriber, publisher] = [server.connect(), server.connect()];
  ask(subscriber, 'SUBSCRIBE c');
  const burst = `MULTI\r\n${`PUBLISH c ${'v'.repeat(30_000)}\r\n`.repeat(130)}EXEC\r\n`;
  server.inOneTurn(() => {
    for (let i = 0; i < 6; i++) {
      publisher.send(burst);
      server.iterate();
    }
  });
  assert.equal(subscriber.heard().split('message').length - 1, 6 * 130);
});

test('COMMAND and COMMAND DOCS run in slices', () => {
  const [sliced, serial] = [new TestServer(tinySlices), new TestServer()];
  for (const line of ['COMMAND', 'COMMAND DOCS']) {
    assert(ask(sliced.connect(), line) === ask(serial.connect(), line));
  }
  assert.equal(sliced.server.engine.reads.suspended, 2);
});

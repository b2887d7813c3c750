/** The scheduler's budget, the clients' turns, and freeing. Time passes when the clock is read. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type TestClient, TestServer } from '../testing.ts';
import { ask, numbers, tinySlices } from './testing.ts';

const replies = (client: TestClient): number => client.heard().split('\r\n').length - 1;
const largeSet = (key: string): string => `SADD ${key} ${numbers(20_000)}`;

test('tasks share one budget, and each gets its turn', () => {
  const server = new TestServer();
  const { engine, platform } = server.server;
  const steps = [0, 0, 0];
  server.inOneTurn(() => {
    for (const i of steps.keys()) {
      engine.scheduler.add(() => {
        do platform.host.stall(100);
        while (++steps[i] < 300 && !engine.scheduler.isOver());
        return steps[i] < 300;
      });
    }
    server.iterate();
    assert.deepEqual(steps, [10, 0, 0]);
    server.iterate();
    assert.deepEqual(steps, [10, 10, 0]);
    platform.host.stall(2000);
    server.iterate();
    assert.deepEqual(steps, [10, 10, 10], 'one pause does not lengthen a slice');
    let before = 0;
    const total = (): number => steps[0] + steps[1] + steps[2];
    for (let i = 0; i < 30; i++) {
      before = total();
      platform.host.stall(2000);
      server.iterate();
    }
    assert.equal(total() - before, 20, 'tasks get as much time as other work keeps taking');
  });
  assert.deepEqual(steps, [300, 300, 300]);
});

for (const sliceUs of ['1000', '0']) {
  test(`expensive commands ${sliceUs === '0' ? 'block without slices' : 'take turns'}`, () => {
    const server = new TestServer({ 'scheduler-slice-us': sliceUs });
    const [first, second, cheap] = [server.connect(), server.connect(), server.connect()];
    server.readingUs = 30_000;
    server.inOneTurn(() => {
      first.send('SORT k\r\n'.repeat(20));
      second.send('SORT k\r\n'.repeat(3));
      cheap.send('PING\r\nSET a 1\r\nINCR a\r\n');
      server.iterate();
      assert.deepEqual(
        [first, second, cheap].map(replies),
        sliceUs === '0' ? [20, 3, 3] : [1, 0, 3],
      );
      if (sliceUs === '0') return;
      for (let i = 0; i < 8; i++) server.iterate();
      assert.equal(replies(second), 3);
      assert(replies(first) <= 5);
    });
    assert.equal(server.server.engine.gates.isOn('time'), false);
  });
}

test('a command that waited for its turn is monitored once, and EXEC still sees WATCH', () => {
  const server = new TestServer(tinySlices);
  const [monitor, client, other] = [server.connect(), server.connect(), server.connect()];
  ask(monitor, 'MONITOR');
  server.inOneTurn(() => {
    client.send('WATCH a\r\nSORT k\r\nMULTI\r\nINCR a\r\nEXEC\r\nSORT k\r\n');
    other.say('SET', 'a', '5');
  });
  assert.equal(client.heard(), '+OK\r\n*0\r\n+OK\r\n+QUEUED\r\n*-1\r\n*0\r\n');
  assert.equal(monitor.heard().split('"SORT"').length, 3);
  assert.equal(server.server.engine.waits.postponed, 2);
});

for (const line of ['DEL k', 'SET k 1', 'FLUSHDB', 'FLUSHALL SYNC', 'RENAME a k', 'EXPIRE k -1']) {
  test(`${line} takes effect at once, and only its client waits for the memory`, () => {
    const server = new TestServer({ ...tinySlices, save: '' });
    const { arena, reclaimer } = server.server.engine.keyspace;
    const [client, other] = [server.connect(), server.connect()];
    ask(client, 'SET a 1');
    const bytes = arena.usedBytes + 1000;
    ask(client, largeSet('k'));
    server.inOneTurn(() => {
      client.send(`${line}\r\nSET after 1\r\n`);
      other.send('TYPE k\r\nEXISTS after\r\n');
      for (let i = 0; i < 3; i++) server.iterate();
      assert.match(other.heard(), /^\+(none|string)\r\n:0\r\n$/);
      assert.deepEqual([client.heard(), arena.usedBytes > bytes], ['', true]);
    });
    assert.deepEqual([replies(client), arena.usedBytes > bytes], [2, false]);
    assert.deepEqual([reclaimer.pendingObjects, reclaimer.freedObjects], [0, 0]);
  });
}

test('a short deletion does not wait for a long one', () => {
  const server = new TestServer(tinySlices);
  const [long, short] = [server.connect(), server.connect()];
  ask(long, largeSet('k'));
  ask(short, `SADD s ${numbers(200)}`);
  server.inOneTurn(() => {
    long.say('DEL', 'k');
    server.iterate();
    short.say('DEL', 's');
    for (let i = 0; i < 5; i++) server.iterate();
    assert.deepEqual([long, short].map(replies), [0, 1]);
  });
});

for (const policy of ['noeviction', 'allkeys-lru']) {
  test(`memory that is about to be freed causes no error or eviction with ${policy}`, () => {
    const server = new TestServer({ ...tinySlices, 'maxmemory-policy': policy });
    const { account, keyspace } = server.server.engine;
    const [client, writer] = [server.connect(), server.connect()];
    ask(client, 'SET a 1');
    const bytes = account.dataBytes + 300_000;
    const loader = server.connect();
    ask(loader, largeSet('k'));
    loader.link.hangUp();
    for (let i = 0; i < 8; i++) ask(client, `COPY k m${i}`);
    server.readingUs = 1000;
    server.inOneTurn(() => {
      ask(client, `DEL k ${numbers(8)}`);
      server.iterate();
      server.configure({ maxmemory: `${bytes}` });
      writer.say('INCR', 'a');
    });
    assert.deepEqual([writer.heard(), keyspace.eviction.evictedKeys], [':2\r\n', 0]);
  });
}

test('a transaction that keeps replacing a large value does not pile up the old ones', () => {
  const server = new TestServer(tinySlices);
  const { arena } = server.server.engine.keyspace;
  const client = server.connect();
  ask(client, largeSet('k'));
  const bytes = arena.usedBytes;
  server.inOneTurn(() => {
    client.send(`MULTI\r\n${'COPY k c REPLACE\r\n'.repeat(20)}EXEC\r\n`);
    server.iterate();
    assert(arena.usedBytes > 2 * bytes && arena.usedBytes < 5 * bytes);
  });
});

test('the journal names the commands that blocked the server, and no read that ran in slices', () => {
  const server = new TestServer(tinySlices);
  const client = server.connect();
  ask(client, `RPUSH k ${numbers(200)}`);
  ask(client, 'CLIENT SETNAME reports');
  server.readingUs = 1000;
  ask(client, 'LRANGE k 0 -1');
  server.readingUs = 150_000;
  ask(client, 'SORT k ALPHA');
  server.readingUs = 0;
  const journal = ask(client, 'JOURNAL -1');
  assert.match(journal, /\d{3} ms: LRANGE k/);
  assert.deepEqual(journal.match(/blocked for .* by .*/g), ['blocked for 150 ms by SORT k']);
  assert.match(journal, /by SORT k\s+\S+\s+reason\s+\S+\s+client 127.0.0.1:\d+ \(reports\)/);
});

test('requests that wait for their turn stop the reading of more, and evict no key', () => {
  const server = new TestServer({
    ...tinySlices,
    maxmemory: '12mb',
    'maxmemory-policy': 'allkeys-lru',
  });
  const { keyspace, waits } = server.server.engine;
  const clients = Array.from({ length: 200 }, () => server.connect());
  ask(clients[0], 'SETRANGE kept 2000000 v');
  server.inOneTurn(() => {
    for (const client of clients) client.send(`SORT k\r\nEXISTS ${'k'.repeat(60_000)}\r\n`);
    assert(waits.count('waiting') === 199 && clients.at(-1)?.link.isPaused);
  });
  assert(clients.every((client) => client.heard() === '*0\r\n:0\r\n'));
  assert.equal(keyspace.eviction.evictedKeys, 0);
});

test('a command that is only slow because it is new does not park its clients', () => {
  const postponedAt = (readingUs: number): number => {
    const server = new TestServer();
    const client = server.connect();
    server.readingUs = readingUs;
    client.send('SORT k\r\n'.repeat(40));
    return server.server.engine.waits.postponed;
  };
  assert.equal(postponedAt(200), 0);
  assert(postponedAt(1500) > 0);
});

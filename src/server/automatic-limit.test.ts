import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Container, MB } from './container.conformance.ts';

function assertAbout(actual: number, expected: number): void {
  assert.ok(Math.abs(actual - expected) <= 1, `${actual} is not about ${expected}`);
}

test('without maxmemory, growth is refused when only the reserve is left, and reported once', () => {
  const subject = new Container();
  subject.fill(100);
  assertAbout(subject.dataMegabytes, 16);
  subject.advance(5000);
  assert.equal(subject.fill(1), 0);
  assert.equal(subject.problems.length, 1);
  assert.match(subject.problems[0], /\d\d of 64 MB are in use, 16 MB for the data\. Delete keys/);
  assert.match(subject.client.ask('INFO', 'memory'), /maxmemory:0\r.*maxmemory_automatic:16\d{6}/s);
});

test('a full server reads and deletes, also in a transaction, and reuses what was deleted', () => {
  const subject = new Container();
  const { client } = subject;
  subject.fill(100);
  client.ask('MULTI');
  assert.equal(client.ask('STRLEN', 'key:1'), '+QUEUED\r\n');
  for (let i = 0; i < 300; i += 2) client.ask('DEL', `key:${i}`);
  assert.match(client.ask('EXEC'), /^\*151\r\n:20000\r\n:1\r\n/);
  subject.advance(1000);
  assertAbout(subject.fill(100), 3);
});

test('a stated maxmemory replaces the automatic limit, even if it is 0', () => {
  assert.equal(new Container({ maxmemory: '0' }).fill(40), 40);
  assert.equal(new Container({ maxmemory: '45mb' }).fill(40), 40);
  const subject = new Container();
  subject.fill(100);
  subject.configure({ maxmemory: '0' });
  assert.equal(subject.fill(20), 20);
});

test('with ample memory no gate is on, and the memory is rarely measured', (t) => {
  const subject = new Container();
  const { engine, platform } = subject.server;
  platform.host.memoryLimitBytes = () => 4096 * MB;
  subject.fill(2);
  const { mock } = t.mock.method(engine.memoryLimit, 'setAutomatic');
  subject.fill(40);
  subject.advance(10_000);
  assert.deepEqual([mock.callCount(), engine.gates.isOn('memory')], [2, false]);
});

test('swap space counts as memory', () => {
  const subject = new Container();
  subject.swapBytes = 30 * MB;
  subject.fill(100);
  // Gaps in the arena can take a small part of the reserve.
  assert.ok(subject.dataMegabytes > 40 && subject.chargedBytes < (64 + 30 - 12) * MB);
});

test("a neighbor's peak refuses only continued growth, and only while it lasts", () => {
  const subject = new Container();
  subject.fill(8);
  subject.neighborBytes = 54 * MB;
  subject.advance(10_000);
  for (let i = 0; i < 2000; i++) {
    assert.equal(subject.client.ask('SET', `job:${i}`, 'x'.repeat(10_000)), '+OK\r\n');
    subject.client.ask('DEL', `job:${i - 50}`);
  }
  assert.deepEqual(subject.problems, []);
  assertAbout(subject.fill(100), 2);
  subject.neighborBytes = 32 * MB;
  subject.advance(100);
  assert.equal(subject.fill(4), 4);
});

test('an eviction policy applies at the automatic limit, but evicts nothing for a neighbor', () => {
  const subject = new Container({ 'maxmemory-policy': 'allkeys-lru' });
  assert.equal(subject.fill(50), 50);
  subject.neighborBytes = 46 * MB;
  subject.advance(10_000);
  assertAbout(subject.dataMegabytes, 16);
});

test('values that change their size do not use up the reserve', () => {
  const subject = new Container({ 'maxmemory-policy': 'allkeys-random' });
  for (const bytes of [2000, 3000, 5000, 7000]) assert.equal(subject.fill(16, 'key:', bytes), 16);
  assert.ok(subject.peakBytes < 57 * MB, `${subject.peakBytes / MB}`);
});

test("an application's garbage is collected before a write is refused", () => {
  const subject = new Container();
  const { host } = subject.server.platform;
  Object.assign(host, { sharing: 'heap' });
  subject.neighborBytes = 42 * MB;
  host.releaseMemory = () => {
    subject.neighborBytes = 32 * MB;
  };
  assert.equal(subject.fill(3), 3);
  assert.equal(subject.neighborBytes, 42 * MB);
  assert.equal(subject.fill(10), 10);
});

test("a neighbor's peak during a snapshot lowers the limit only while it lasts", () => {
  const subject = new Container();
  const { arena } = subject.server.engine.keyspace;
  subject.fill(4);
  Object.defineProperty(arena, 'hasSnapshot', { value: true });
  subject.neighborBytes = 80 * MB;
  assert.ok(subject.fill(100) < 4);
  subject.neighborBytes = 32 * MB;
  subject.advance(200);
  subject.fill(100);
  assertAbout(subject.dataMegabytes, 16);
});

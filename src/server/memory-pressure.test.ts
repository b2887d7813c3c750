import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { slowTest } from '../common/base/slow-test.conformance.ts';
import type { Wait } from '../database/engine/waiting/wait.ts';
import { PageCopies } from '../storage/memory/pages.ts';
import { impatient } from './scheduling/testing.ts';
import { requestOf, TestServer } from './testing.ts';

const MB = 2 ** 20;

/** A server whose arena has 15 MB of blocks with 30 MB of free pages between them. */
function fragmented(freeBytes: number) {
  const subject = new TestServer();
  const { arena } = subject.server.engine.keyspace;
  const { host } = subject.server.platform;
  const refs = Array.from({ length: 45 }, () => arena.alloc(MB));
  for (const [i, ref] of refs.entries()) {
    if (i % 3 === 0) arena.fill(ref, 0, MB, 7);
    else arena.free(ref);
  }
  const state = { garbageBytes: 0, collections: 0 };
  host.memoryLimitBytes = () => 45 * MB + freeBytes;
  host.memoryChargedBytes = () => arena.residentBytes + state.garbageBytes;
  host.releaseMemory = () => {
    state.garbageBytes = 0;
    state.collections++;
  };
  const isIntact = (ref: number, i: number): boolean =>
    i % 3 > 0 || (arena.u8(ref, 0) === 7 && arena.u8(ref, MB - 1) === 7);
  const residentAfter = (ms: number): number => {
    subject.advance(ms);
    assert.ok(refs.every(isIntact));
    return Math.floor(arena.residentBytes / MB);
  };
  return { arena, residentAfter, state, subject };
}

test('free pages are returned at once near the limit, and otherwise kept for a while', () => {
  assert.equal(fragmented(40 * MB).residentAfter(200), 15);
  assert.equal(fragmented(400 * MB).residentAfter(200), 45);
});

test('a chunk is not copied if the copy would exceed the limit', () => {
  assert.equal(fragmented(12 * MB).residentAfter(20_000), 45);
});

test('without any room, a nearly empty chunk is still renewed, even behind a fuller one', () => {
  const { arena } = new TestServer().server.engine.keyspace;
  arena.compaction.paged.renewals.roomBytes = () => -MB;
  const refs = Array.from({ length: 120 }, () => arena.alloc(MB));
  for (const ref of refs.slice(20, -1)) arena.free(ref);
  for (let period = 0; period < 3; period++) {
    arena.decay(false);
    arena.decaySlice();
  }
  assert.equal(Math.floor(arena.compaction.paged.residentBytes / MB), 64);
});

test('discarding pages needs no room, but waits for a snapshot', () => {
  const { arena, residentAfter, subject } = fragmented(MB);
  arena.compaction.paged.renewals.discard = (memory, ranges) =>
    ranges.every(([start, end]) => new Uint8Array(memory).fill(0, start, end));
  const copies = new PageCopies(arena);
  copies.begin();
  assert.equal(residentAfter(8000), 45);
  copies.end();
  subject.server.engine.stats.bytesIn += MB;
  assert.equal(residentAfter(200), 15);
});

test('garbage is collected near the limit without a snapshot, and only if there is some', () => {
  const { state, subject } = fragmented(20 * MB);
  const collectionsFor = (garbageBytes: number): number => {
    Object.assign(state, { garbageBytes, collections: 0 });
    subject.server.engine.stats.bytesIn += MB;
    subject.advance(600);
    return state.collections;
  };
  assert.deepEqual([0, 2 * MB, 12 * MB, 0].map(collectionsFor), [0, 0, 1, 0]);
});

test("a snapshot's copies are collected before the writes that waited for it run", () => {
  const { state, subject } = fragmented(20 * MB);
  const { engine, platform, writePace } = subject.server;
  const client = subject.connect();
  subject.configure({ maxmemory: '100mb' });
  subject.advance(600);
  engine.gates.set('snapshot', true);
  client.say('SET', 'key', 'v');
  const keys: number[] = [];
  platform.host.releaseMemory = () => void keys.push(engine.keyspace.databases[0].size);
  state.garbageBytes = 16 * MB;
  subject.inOneTurn(() => subject.server.event(() => writePace.end()));
  assert.deepEqual([keys, client.heard()], [[0], '+OK\r\n']);
});

test('a small server is under no pressure on a large machine with a few hundred MB free', () => {
  const { arena, residentAfter, subject } = fragmented(16_000 * MB);
  subject.server.platform.host.memoryChargedBytes = () => 15_540 * MB + arena.residentBytes;
  assert.equal(residentAfter(200), 45);
});

test("an application's memory is not taken for garbage, and its heap is not collected", (t) => {
  for (const sharing of ['process', 'heap']) {
    const { arena, state, subject } = fragmented(20 * MB);
    const { host } = subject.server.platform;
    const releaseMemorySoon = t.mock.fn();
    Object.assign(host, { sharing, releaseMemorySoon });
    const collections = (): number[] => {
      subject.server.engine.stats.bytesIn += MB;
      subject.advance(600);
      return [state.collections, releaseMemorySoon.mock.callCount()];
    };
    const before = collections();
    state.garbageBytes = 15 * MB;
    assert.deepEqual(collections(), before);
    arena.droppedBytes += 20 * MB;
    const [full, incremental] = collections();
    if (sharing === 'heap') assert.deepEqual([full, incremental], [0, before[1] + 1]);
    else assert.equal(full, before[0] + 1);
  }
});

test('clients that send long requests in turn share one query buffer', () => {
  const subject = new TestServer();
  const clients = Array.from({ length: 50 }, () => subject.connect());
  const value = (id: number): string => `${id}`.padEnd(30_000, `${id}`);
  const slow = subject.connect();
  slow.send(requestOf('SET', 'slow', value(98)), 8000);
  slow.send(requestOf('SET', 'slow', value(99)).slice(0, -2), 8000);
  for (const client of clients) client.send(requestOf('ECHO', value(client.id)), 8000);
  for (const client of clients) assert.ok(client.heard().includes(value(client.id)));
  assert.equal(Math.round(subject.server.idleQueries.release() / 30_000), 1);
  slow.send('\r\n');
  assert.ok(slow.ask('GET', 'slow').includes(value(99)));
});

test('a client with short requests is not charged for a query buffer', () => {
  const subject = new TestServer({ maxmemory: '30mb' });
  for (let i = 0; i < 100; i++) subject.connect().ask('PING');
  assert.equal(Math.round(subject.server.clientMemory.limitedBytes / 100 / 1024), 20);
});

test('long replies to many clients in one turn reuse the pooled buffers', (t) => {
  const subject = new TestServer();
  const clients = Array.from({ length: 300 }, () => subject.connect());
  subject.connect().ask('SET', 'key', 'v'.repeat(30_000));
  const { mock } = t.mock.method(subject.server.replyBuffers, 'takeLarge');
  subject.inOneTurn(() => {
    for (const client of clients) client.say('GET', 'key');
  });
  assert.ok(clients.every((client) => client.heard().length > 30_000));
  assert.equal(new Set(mock.calls.map(({ result }) => result)).size, 64);
});

test('near the limit, a chunk is copied even if only a fifth of it is free', () => {
  const { arena } = fragmented(60 * MB);
  for (let i = 0; i < 21; i++) arena.alloc(MB);
  assert.equal(arena.compaction.paged.renewals.renewSparsest(), true);
});

test('only much garbage ends the pause after a slow collection', () => {
  const { state, subject } = fragmented(20 * MB);
  const { host } = subject.server.platform;
  const { releaseMemory } = host;
  host.releaseMemory = () => releaseMemory() ?? host.stall(1_000_000);
  const collections = [0, 10, 10, 16].map((megabytes) => {
    state.garbageBytes = megabytes * MB;
    subject.server.engine.stats.bytesIn += MB;
    subject.advance(200);
    return state.collections;
  });
  assert.deepEqual(collections, [0, 1, 1, 2]);
});

test('an idle chunk is discarded in slices, which spare the pages that are allocated meanwhile', () => {
  const { arena, residentAfter, state } = fragmented(4000 * MB);
  const { renewals } = arena.compaction.paged;
  renewals.discard = (memory, ranges) =>
    ranges.every(([start, end]) => new Uint8Array(memory).fill(0, start, end));
  assert.ok(renewals.discardsLater(0));
  assert.ok(arena.decaySlice(() => true));
  assert.ok(arena.residentBytes >= 43 * MB);
  const added = Array.from({ length: 20 }, () => arena.alloc(MB));
  for (const ref of added) arena.fill(ref, 0, MB, 9);
  assert.equal(residentAfter(200), 35);
  assert.ok(added.every((ref) => arena.u8(ref, 0) === 9 && arena.u8(ref, MB - 1) === 9));
  assert.equal(state.collections + arena.droppedBytes, 0);
});

/** A full cache of small keys, which it evicts slowly. */
function fullCache(freeBytes: number): TestServer {
  const subject = new TestServer({ maxmemory: '30mb', 'maxmemory-policy': 'allkeys-random' });
  const { host } = subject.server.platform;
  host.memoryLimitBytes = () => 30 * MB + freeBytes;
  host.memoryChargedBytes = () => 30 * MB;
  const client = subject.connect();
  for (let i = 0; i < 7000; i++) client.ask('SETRANGE', `${i}`, '4000', 'v');
  subject.configure({ 'maxmemory-eviction-tenacity': '0' });
  subject.readingUs = 1;
  return subject;
}

slowTest('large writes that cannot wait outrun eviction only while memory is plentiful', () => {
  const excessWith = (freeBytes: number): number => {
    const subject = fullCache(freeBytes);
    const client = impatient(subject);
    let excessBytes = 0;
    subject.inOneTurn(() => {
      for (let i = 0; i < 24; i++) client.send(requestOf('SET', `k${i}`, 'v'.repeat(MB)), 2 * MB);
      excessBytes = subject.server.engine.memoryLimit.excessBytes;
    });
    return excessBytes / MB;
  };
  assert.ok(excessWith(400 * MB) > 14);
  assert.ok(excessWith(20 * MB) < 11);
});

slowTest('near the limit, a large write waits for eviction, and a small one does not', () => {
  const parkedWith = (freeBytes: number): boolean[] => {
    const subject = fullCache(freeBytes);
    const { sessions } = subject.server.engine;
    const clients = [subject.connect(), subject.connect()];
    const parked = () => clients.map(({ id }) => sessions.get(id)?.blocked !== undefined);
    let result: boolean[] = [];
    subject.inOneTurn(() => {
      clients[0].send(requestOf('SETRANGE', 'first', `${7 * MB}`, 'v'));
      clients[0].send(requestOf('SET', 'large', 'v'.repeat(MB)), 2 * MB);
      clients[1].send(requestOf('SET', 'small', 'v'));
      result = parked();
    });
    subject.advance(100);
    assert.deepEqual(parked(), [false, false]);
    assert.match(subject.connect().ask('INFO', 'commandstats'), /cmdstat_set:calls=2,/);
    return result;
  };
  assert.deepEqual(parkedWith(400 * MB), [false, false]);
  assert.deepEqual(parkedWith(20 * MB), [true, false]);
});

slowTest(
  'a burst of 250 KB writes waits for eviction only if the free memory cannot take it',
  (t) => {
    const peakWith = (freeBytes: number): number => {
      const subject = fullCache(freeBytes);
      const { memoryLimit } = subject.server.engine;
      const clients = Array.from({ length: 150 }, () => subject.connect());
      let peakBytes = 0;
      const keep = memoryLimit.keep.bind(memoryLimit);
      t.mock.method(memoryLimit, 'keep', () => {
        peakBytes = Math.max(peakBytes, memoryLimit.excessBytes);
        return keep();
      });
      subject.inOneTurn(() => {
        for (const client of clients) {
          client.send(requestOf('SET', `k${client.id}`, 'v'.repeat(250_000)), MB);
        }
      });
      subject.advance(1000);
      assert.ok(clients.every((client) => client.heard() === '+OK\r\n'));
      return peakBytes / MB;
    };
    const [tight, roomy] = [50 * MB, 80 * MB].map(peakWith);
    assert.ok(tight < 3 && roomy > 6, `${tight} and ${roomy} MB`);
  },
);

/** Sends a write of 300 KB after `before`, and returns the excess in MB when a wait of it ends. */
function excessAfterWait(
  t: TestContext,
  before: (subject: TestServer) => void,
  after = (_: TestServer) => {},
): number | undefined {
  const subject = fullCache(100 * MB);
  const { memoryLimit, waits } = subject.server.engine;
  const client = subject.connect();
  let excess: number | undefined;
  const resume = waits.resume.bind(waits);
  t.mock.method(waits, 'resume', (wait: Wait) => {
    if (wait.reason === 'eviction') excess = memoryLimit.excessBytes / MB;
    resume(wait);
  });
  subject.inOneTurn(() => {
    before(subject);
    client.send(requestOf('SET', 'large', 'v'.repeat(300_000)), MB);
    after(subject);
  });
  subject.advance(1000);
  assert.equal(client.heard(), '+OK\r\n');
  return excess;
}

function overfill(subject: TestServer): void {
  subject.connect().send(requestOf('SETRANGE', 'first', `${12 * MB}`, 'v'));
}

slowTest('a write does not wait because maxmemory was lowered', (t) => {
  assert.equal(
    excessAfterWait(t, (subject) => subject.configure({ maxmemory: '5mb' })),
    undefined,
  );
});

slowTest('a write waits until it has made room for itself, or until a pause waits for it', (t) => {
  const paid = excessAfterWait(t, overfill) ?? 0;
  const paused =
    excessAfterWait(t, overfill, (subject) =>
      subject.connect().say('CLIENT', 'PAUSE', '10', 'WRITE'),
    ) ?? 0;
  assert.ok(paid > 5 && paused > paid + 0.5, `${paid} and ${paused} MB`);
});

test('while writers wait for a snapshot, so does eviction', () => {
  const subject = fullCache(400 * MB);
  const { engine, writePace } = subject.server;
  engine.gates.set('snapshot', true);
  subject.configure({ maxmemory: '20mb' });
  subject.connect().ask('PING');
  subject.advance(300);
  assert.ok(engine.memoryLimit.excessBytes > 5 * MB);
  subject.server.event(() => writePace.end());
  subject.advance(300);
  assert.ok(engine.memoryLimit.excessBytes <= 0);
});

slowTest('compaction is hurried before there is pressure, if an arena with gaps grows', (t) => {
  const hurries = (freeBytes: number, grows: boolean): boolean => {
    const subject = fullCache(freeBytes);
    const client = subject.connect();
    const send = (name: string): void => {
      for (let i = 0; i < 8; i++) client.ask('SET', grows ? name + i : 'k', 'v'.repeat(MB));
    };
    for (let i = 0; i < 7000; i += 5) client.ask('DEL', `${i}`);
    subject.configure({ maxmemory: '60mb' });
    send('first');
    const { mock } = t.mock.method(subject.server.activeDefrag, 'hurry');
    send('second');
    return mock.callCount() > 0;
  };
  assert.deepEqual(
    [hurries(98 * MB, true), hurries(98 * MB, false), hurries(120 * MB, true)],
    [true, false, false],
  );
});

test('compaction is hurried once the gaps are large compared with the free memory', () => {
  const gapsWith = (freeBytes: number): number => {
    const subject = fullCache(freeBytes);
    const { activeDefrag, engine } = subject.server;
    const { arena } = engine.keyspace;
    const client = subject.connect();
    subject.configure({ maxmemory: `${engine.account.dataBytes + MB}` });
    for (let i = 0; i < 7000 && activeDefrag.cpuPercent === 0; i += 5) client.ask('DEL', `${i}`);
    assert.ok(activeDefrag.cpuPercent > 0);
    activeDefrag.hurry(250_000, freeBytes);
    return (arena.activeBytes - arena.usedBytes) / MB;
  };
  const [tight, roomy] = [2 * MB, 20 * MB].map(gapsWith);
  assert.ok(tight < roomy - 1, `${tight} and ${roomy} MB`);
});

test('no key is evicted in the middle of a slow script', () => {
  const subject = fullCache(400 * MB);
  subject.configure({ 'busy-reply-threshold': '1' });
  subject.readingUs = 100;
  const client = impatient(subject);
  const script = `local before = redis.call('DBSIZE')
    for i = 1, 3e6 do end return before - redis.call('DBSIZE')`;
  subject.inOneTurn(() => {
    client.send(requestOf('SETRANGE', 'first', `${7 * MB}`, 'v'));
    client.send(requestOf('EVAL', script, '0'));
  });
  assert.notEqual(subject.server.engine.gates.busy, undefined);
  subject.advance(3000);
  assert.equal(client.heard(), `:${7 * MB + 1}\r\n:0\r\n`);
  assert.ok(subject.server.engine.memoryLimit.excessBytes <= 0);
});

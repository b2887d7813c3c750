/** Each kind of snapshot and of writer, in the simulator, with too little memory for the copies. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../src/common/base/prng.ts';
import { digestOfRdb } from '../../src/platforms/sim/snapshots/testing.ts';
import { ClientConnection } from '../../src/server/clients/connection.ts';
import { OwnRequests } from '../../src/server/own-requests.ts';
import type { Client } from './client.ts';
import { raftGroup } from './cluster-states.ts';
import { type Node, Stage } from './stage.ts';

const MB = 2 ** 20;
const keys = 1000;
const valueBytes = 8000;
/** This is within the reserve, so a snapshot gets only the minimum of 2 MB. */
const freeBytes = 13 * MB;

function overwriteAll(node: Node, letter: string): Client {
  const value = letter.repeat(valueBytes);
  const random = new Prng(letter.charCodeAt(0));
  const order = Array.from({ length: keys }, (_, key) => [random.next32(), key]);
  order.sort(([a], [b]) => a - b);
  return node.send(order.map(([, key]) => ['SET', `key:${key}`, value]));
}

function finish(stage: Stage, client: Client, watch = () => {}): void {
  stage.until('the writes are done', () => watch() ?? client.isDone, 100);
  assert.equal(client.replies.filter(({ is }) => is !== 'error').length, keys);
}

function limitMemory(node: Node, keyDelayUs: number): void {
  const { platform, snapshots } = node.server;
  platform.host.memoryLimitBytes = () => 100 * MB;
  platform.host.memoryChargedBytes = () =>
    100 * MB - freeBytes + snapshots.copiedBytes + snapshots.reusableBytes;
  node.order(`CONFIG SET rdb-key-save-delay ${keyDelayUs}`);
}

function follow(replica: Node, primary: Node): void {
  replica.order(`REPLICAOF ${primary.machine.address} 6379`);
}

/** Each returns the server that saves, and the one that gets the writes. */
const roles: Record<string, (stage: Stage) => Node[]> = {
  'a primary': (stage) => Array(2).fill(stage.add('primary').boot()),
  'a Raft leader': (stage) => raftGroup(stage, ['m1', 'm2']),
  'a Raft follower': (stage) => raftGroup(stage, ['m1', 'm2']).reverse(),
};

for (const [role, form] of Object.entries(roles)) {
  test(`${role} slows a flood of writes, answers PING, and saves an exact file`, () => {
    const stage = new Stage(1);
    const [saver, entry] = form(stage);
    finish(stage, overwriteAll(entry, 'a'));
    stage.world.advance(1500);
    limitMemory(saver, 6000);
    const { engine, snapshots, writePace } = saver.server;
    const digest = saver.ask('DEBUG DIGEST');
    saver.order('BGSAVE');
    finish(stage, overwriteAll(entry, 'b'), () => {
      for (const { carrier } of engine.sessions.values()) assert.ok(carrier.queryBytes < 5 * MB);
      const startUs = stage.world.nowUs;
      assert.equal(saver.ask('PING'), 'PONG');
      assert.ok(stage.world.nowUs - startUs < 200_000);
    });
    saver.await('INFO persistence', /rdb_bgsave_in_progress:0/);
    assert.ok(writePace.waitedUs > 1e6, `waited ${writePace.waitedUs} µs`);
    assert.ok(snapshots.copiedBytes < 3 * MB, `copied ${snapshots.copiedBytes}`);
    assert.equal(digestOfRdb(saver.machine.disk.contentOf('/dump.rdb')!), digest);
    stage.world.advance(1500);
    assert.equal(saver.ask('DEBUG DIGEST'), entry.ask('DEBUG DIGEST'));
  });
}

test('a replica cancels its save instead of falling behind, and stays fit for a failover', () => {
  const stage = new Stage(1);
  const replica = stage.add('replica', '--save', '3600', '1').boot();
  const primary = stage.add('primary').boot();
  follow(replica, primary);
  replica.await('INFO replication', /master_link_status:up/);
  finish(stage, overwriteAll(primary, 'a'));
  stage.world.advance(1500);
  limitMemory(replica, 6000);
  replica.order('BGSAVE');
  const { replication, snapshots, writePace } = replica.server;
  for (const letter of 'bcd') {
    stage.until('the save runs', () => snapshots.running === 'rdb' && snapshots.keysSeen > 0);
    finish(stage, overwriteAll(primary, letter));
    stage.until('it has caught up', () => replication.offset === primary.server.replication.offset);
    assert.equal(writePace.waitedUs, 0);
  }
  assert.equal(writePace.cancellations, 3);
  replica.await('INFO persistence', /rdb_last_bgsave_status:err/);
  assert.equal(replica.ask('PING'), 'PONG');
  replica.order('REPLICAOF NO ONE');
  assert.equal(replica.ask('SET a 1'), 'OK');
  replica.await('INFO persistence', /rdb_last_bgsave_status:ok/);
});

test('the log reports slowed writes, and turning the pacing off releases them at once', () => {
  const stage = new Stage(1);
  const node = stage.add('primary', '--loglevel', 'warning').boot();
  finish(stage, overwriteAll(node, 'a'));
  limitMemory(node, 6000);
  node.order('BGSAVE');
  const { writePace } = node.server;
  const writer = overwriteAll(node, 'b');
  stage.until('writers have waited', () => writePace.waitedUs > 0 && writePace.isWaiting);
  const log = (): string => node.machine.lines.join('\n');
  assert.match(log(), /Slowing writes .* \d+ of 100 MB are in use.* snapshot-write-pacing/);
  node.order('CONFIG SET snapshot-write-pacing no');
  stage.world.advance(2);
  const { waitedUs } = writePace;
  finish(stage, writer);
  assert.deepEqual([writePace.waitedUs, writePace.cancellations], [waitedUs, 1]);
  assert.ok(log().includes(`They waited for ${Math.round(waitedUs / 1000)} ms`), log());
});

test('the unsent stream of a replica that is disconnected does not raise maxmemory', () => {
  const stage = new Stage(1);
  const node = stage.add('primary', '--maxmemory', '100mb').boot();
  node.ask('SET a 1');
  node.order('CONFIG SET rdb-key-save-delay 100000000');
  follow(stage.add('replica').boot(), node);
  stage.until('the sync runs', () => node.server.snapshots.keysSeen > 0);
  finish(stage, overwriteAll(node, 'a'));
  assert.equal(node.ask('CLIENT KILL TYPE replica'), '1');
  const { limitedBytes } = node.server.clientMemory;
  assert.ok(limitedBytes >= 0 && limitedBytes < MB, `${limitedBytes} bytes`);
});

/** No word is repeated, so the index is much larger than the texts. */
function writeTexts(node: Node, words: number): Client {
  const textOf = (key: number): string =>
    Array.from({ length: words }, (_, i) => `w${(words * key + i).toString(36)}`).join(' ');
  return node.send(Array.from({ length: keys }, (_, i) => ['HSET', `text:${i}`, 't', textOf(i)]));
}

const clusterArgs = ['--cluster-enabled', 'yes'];

/** Each returns the server with these arguments, the one to write to, and the one to query. */
const indexers: Record<string, (stage: Stage, args: readonly string[]) => Node[]> = {
  'a primary': (stage, args) => Array(3).fill(stage.add('primary', ...args).boot()),
  'a replica': (stage, args) => {
    const [replica, primary] = [stage.add('replica', ...args).boot(), stage.add('primary').boot()];
    follow(replica, primary);
    replica.await('INFO replication', /master_link_status:up/);
    return [replica, primary, replica];
  },
  'another shard': (stage, args) => {
    const owner = stage.add('a', ...clusterArgs, ...args).boot();
    const other = stage.add('b', ...clusterArgs).boot();
    owner.order('CLUSTER ADDSLOTSRANGE 1 16383');
    other.order('CLUSTER ADDSLOTS 0');
    other.order(`CLUSTER MEET ${owner.machine.address} 6379`);
    for (const node of [owner, other]) node.await('CLUSTER INFO', /cluster_state:ok/);
    return [owner, owner, other];
  },
};

/** Starts to build an index that exceeds `maxmemory`, and returns a function that queries it. */
function buildLargeIndex(isTight: boolean, policy: string, form = indexers['a primary']) {
  const stage = new Stage(1);
  const [node, entry, reader] = form(stage, ['--maxmemory', '8mb', '--maxmemory-policy', policy]);
  if (isTight) limitMemory(node, 0);
  stage.world.advance(6000);
  finish(stage, writeTexts(entry, 400));
  // A slice of the build ends after a number of keys, because the clock stands still.
  node.ask('DEBUG POPULATE 20000 text:other');
  entry.order('FT.CREATE i PREFIX 1 text: SCHEMA t TEXT NOSTEM');
  reader.await('FT._LIST', /i/);
  const query = (): string => {
    const client = reader.send([['FT.SEARCH', 'i', '*', 'LIMIT', '0', '0']]);
    stage.until('the query is answered', () => client.isDone, 100);
    return JSON.stringify(client.replies);
  };
  return { node, query, reader };
}

for (const [role, form] of Object.entries(indexers)) {
  test(`near the limit, ${role} stops building an index until maxmemory is raised`, () => {
    const { node, query, reader } = buildLargeIndex(true, 'noeviction', form);
    assert.match(query(), /OOM Index i cannot be built/);
    assert.match(reader.ask('FT.INFO i'), /OOM failure/);
    node.order('CONFIG SET maxmemory 80mb');
    assert.match(query(), /1000/);
  });
}

test('a transaction that builds an index stops at the same limit', () => {
  const stage = new Stage(1);
  const node = stage.add('primary', '--maxmemory', '8mb').boot();
  limitMemory(node, 0);
  stage.world.advance(6000);
  finish(stage, writeTexts(node, 400));
  const query = ['FT.SEARCH', 'i', '*', 'LIMIT', '0', '0'];
  const create = 'FT.CREATE i PREFIX 1 text: SCHEMA t TEXT NOSTEM'.split(' ');
  const client = node.send([['MULTI'], create, query, ['EXEC']]);
  stage.until('the query is answered', () => client.isDone, 100);
  assert.match(JSON.stringify(client.replies), /OOM Index i cannot be built/);
  node.order('CONFIG SET maxmemory 80mb');
  node.await(query.join(' '), /1000/);
});

test('the build of an index finishes if memory is plentiful or keys can be evicted', () => {
  assert.match(buildLargeIndex(false, 'noeviction').query(), /1000/);
  assert.doesNotMatch(buildLargeIndex(true, 'allkeys-lru').query(), /error/);
});

test('the growth of an index slows the writers during a save', () => {
  const stage = new Stage(1);
  const node = stage.add('primary').boot();
  finish(stage, overwriteAll(node, 'a'));
  node.order('FT.CREATE i PREFIX 1 text: SCHEMA t TEXT NOSTEM');
  node.order('CONFIG SET maxmemory 0');
  limitMemory(node, 6000);
  node.order('BGSAVE');
  const { engine, snapshots } = node.server;
  const { auxiliary } = engine.keyspace;
  const writer = writeTexts(node, 150);
  stage.until('half is saved', () => snapshots.keysSeen > keys / 2, 100);
  assert.ok(auxiliary.heapBytes < 3 * MB, `${auxiliary.heapBytes} bytes during the save`);
  finish(stage, writer);
  assert.ok(auxiliary.heapBytes > 6 * MB, `${auxiliary.heapBytes} bytes in the end`);
});

test('a small server completes its save on a machine that others have filled', () => {
  const stage = new Stage(1);
  const node = stage.add('primary').boot();
  finish(stage, overwriteAll(node, 'a'));
  const { platform, writePace } = node.server;
  platform.host.memoryChargedBytes = () => platform.host.memoryLimitBytes();
  let hasTrimmed = false;
  platform.host.releaseMemory = (trims) => {
    hasTrimmed ||= trims === true;
  };
  node.order('CONFIG SET rdb-key-save-delay 6000');
  node.order('BGSAVE');
  finish(stage, overwriteAll(node, 'b'));
  node.await('INFO persistence', /rdb_bgsave_in_progress:0/);
  assert.ok(writePace.waitedUs > 0 && hasTrimmed);
  assert.equal(writePace.cancellations, 0);
});

const jobs: Record<string, [start: (node: Node, stage: Stage) => void, success: string]> = {
  save: [(node) => node.order('BGSAVE'), 'Background saving terminated with success'],
  rewrite: [(node) => node.order('BGREWRITEAOF'), 'Background AOF rewrite finished successfully'],
  'full sync': [
    (node, stage) => follow(stage.add('replica').boot(), node),
    'Background RDB transfer terminated with success',
  ],
};

for (const [job, [start, success]] of Object.entries(jobs)) {
  test(`a ${job} that cannot advance is cancelled and repeated, and no write fails`, () => {
    const stage = new Stage(1);
    const node = stage.add('primary', '--save', '3600', '1').boot();
    finish(stage, overwriteAll(node, 'a'));
    limitMemory(node, 100_000_000);
    start(node, stage);
    stage.until('the job runs', () => node.server.snapshots.keysSeen > 0);
    finish(stage, overwriteAll(node, 'b'));
    assert.match(node.ask('INFO persistence'), /snapshot_memory_cancellations:1\s/);
    stage.until('the job has stopped', () => job !== 'save' || !node.server.saving.isRunning);
    if (job === 'save') assert.match(node.ask('INFO persistence'), /rdb_bgsave_in_progress:1/);
    node.order('CONFIG SET rdb-key-save-delay 0');
    stage.until('it succeeds', () => node.machine.lines.some((line) => line.includes(success)));
    stage.world.advance(2000);
    assert.equal(new Set(stage.nodes.map((one) => one.ask('DEBUG DIGEST'))).size, 1);
  });
}

/** Starts a save with 10 MB free. The result replaces 6 MB, and lets half a second pass. */
function saveBesideNeighbor(stage: Stage, node: Node, keyDelayUs: number): () => void {
  finish(stage, overwriteAll(node, 'a'));
  node.ask(`SETRANGE large ${6 * MB} x`);
  const { host } = node.server.platform;
  host.memoryChargedBytes = () =>
    host.memoryLimitBytes() - 10 * MB + node.server.snapshots.reusableBytes;
  host.memoryLimitBytes = () => 200 * MB;
  node.order(`CONFIG SET rdb-key-save-delay ${keyDelayUs}`);
  node.order('BGSAVE');
  const script = `redis.call('SETRANGE', 'large', 0, string.rep('y', ${6 * MB}))`;
  return () => {
    const client = node.send([['EVAL', script, '0']]);
    stage.until('the value is replaced', () => client.isDone);
    stage.world.advance(500);
  };
}

for (const [title, swapBytes, cancellations] of [
  ['with swap space, a save is not cancelled', 1800 * MB, 0],
  ['without swap space, the second attempt at a save succeeds', 0, 1],
] as const) {
  test(`${title} while a large value keeps changing`, () => {
    const stage = new Stage(1);
    const node = stage.add('primary').boot();
    const { platform, saving, writePace } = node.server;
    platform.host.swapFreeBytes = () => swapBytes;
    const write = saveBesideNeighbor(stage, node, 2500);
    for (let i = 0; i < 30 && saving.isInProgress; i++) write();
    assert.equal(writePace.cancellations, cancellations);
    assert.ok(node.machine.disk.contentOf('/dump.rdb'));
  });
}

test('a save that is cancelled three times has failed, until a retry succeeds', () => {
  const stage = new Stage(1);
  const node = stage.add('primary', '--save', '3600', '1').boot();
  const write = saveBesideNeighbor(stage, node, 100_000_000);
  for (let i = 0; i < 50 && node.server.saving.isOk; i++) write();
  assert.equal(node.server.writePace.cancellations, 3);
  assert.match(node.ask('INFO persistence'), /rdb_last_bgsave_status:err/);
  assert.match(node.ask('SET a 1'), /MISCONF/);
  node.order('CONFIG SET rdb-key-save-delay 0');
  node.await('SET a 1', /^OK/);
  assert.equal(node.server.snapshots.cancellationsInARow('rdb'), 0);
});

test('BLMOVE waits like other writes if it finds an element, and otherwise keeps its place', () => {
  const stage = new Stage(1);
  const node = stage.add('primary').boot();
  node.ask('RPUSH full a b');
  const { server } = node;
  server.engine.gates.set('snapshot', true);
  const [moving, blocked] = ['full', 'empty'].map((source) =>
    node.send([['BLMOVE', source, 'full', 'LEFT', 'RIGHT', '0']]),
  );
  stage.world.advance(300);
  server.event(() => new OwnRequests(server).run('RPUSH', 'empty', 'c'));
  stage.world.advance(300);
  assert.deepEqual([moving.isDone, blocked.isDone], [false, true]);
  server.event(() => server.writePace.end());
  stage.until('the element is moved', () => moving.isDone);
});

test('a light writer does not wait for the copies of others, but many together do', () => {
  const stage = new Stage(1);
  const node = floodedServer(stage, 'a primary');
  const { snapshots, writePace } = node.server;
  const counter = node.send(Array(100).fill(['SETRANGE', 'key:0', '0', 'v'.repeat(2000)]));
  stage.world.advance(50);
  assert.ok(counter.isDone && writePace.isWaiting);
  const { copiedBytes } = snapshots;
  const crowd = Array.from({ length: 200 }, (_, key) =>
    node.send([['SETRANGE', `key:${key}`, '0', 'c'.repeat(3000)]]),
  );
  stage.world.advance(300);
  assert.ok(crowd.some(({ isDone }) => !isDone) && snapshots.copiedBytes < copiedBytes + MB / 8);
});

/** Returns a server whose writers have all just begun to wait for 2 seconds. */
function waitingServer(stage: Stage, role = 'a primary'): Node {
  const node = floodedServer(stage, role);
  node.server.engine.gates.isLightWriter = undefined;
  return node;
}

function endSave(stage: Stage, node: Node): void {
  node.order('BGSAVE CANCEL');
  stage.until('no writer waits', () => node.server.engine.waits.count() === 0);
  stage.world.advance(100);
}

function floodedServer(stage: Stage, role: string): Node {
  const [node] = roles[role](stage);
  finish(stage, overwriteAll(node, 'a'));
  limitMemory(node, 100_000_000);
  node.order('BGSAVE');
  overwriteAll(node, 'b');
  stage.until('writers wait', () => node.server.writePace.isWaiting);
  return node;
}

test('a write runs if the eviction that precedes it ends the wait of the writers', () => {
  const stage = new Stage(1);
  const node = stage.add('primary', '--maxmemory-policy', 'allkeys-random').boot();
  finish(stage, overwriteAll(node, 'a'));
  node.order('CONFIG SET rdb-key-save-delay 100000000');
  node.order('BGSAVE');
  const { engine, writePace } = node.server;
  engine.gates.set('snapshot', true);
  engine.keyspace.arena.onSnapshotGrowth = () => writePace.end();
  const writer = node.send([
    ['CONFIG', 'SET', 'maxmemory', '2mb'],
    ['SET', 'last', 'v'],
  ]);
  stage.world.advance(300);
  assert.ok(!writePace.isWaiting);
  assert.ok(writer.isDone);
});

test('a write that waits again is not copied again', () => {
  const { server } = waitingServer(new Stage(1));
  const { sessions, waits } = server.engine;
  const session = [...sessions.values()].find(({ blocked }) => blocked !== undefined)!;
  const before = session.blocked!;
  server.event(() => waits.retry('snapshot'));
  assert.ok(session.blocked !== before && session.blocked?.command === before.command);
});

test('writes that take new pages are slowed within one pipeline, although they copy nothing', () => {
  const stage = new Stage(1);
  const node = stage.add('primary').boot();
  finish(stage, overwriteAll(node, 'a'));
  limitMemory(node, 100_000_000);
  node.order('BGSAVE');
  node.send(Array.from({ length: 20 }, (_, i) => ['SETRANGE', `new:${i}`, `${MB}`, 'x']));
  stage.until('writers wait', () => node.server.writePace.isWaiting);
  assert.ok(Number(node.ask('DBSIZE')) < keys + 4);
});

test('while writers wait, BLPOP times out, and takes nothing for a client that has left', () => {
  const stage = new Stage(1);
  const node = waitingServer(stage);
  const gone = node.send([['BLPOP', 'jobs', '0']]);
  const timed = node.send([['BLPOP', 'jobs', '0.1']]);
  stage.world.advance(200);
  stage.wallMs += 200;
  stage.world.advance(300);
  assert.ok(timed.isDone);
  gone.close();
  stage.world.advance(100);
  node.ask('RPUSH jobs one');
  assert.equal(node.ask('LLEN jobs'), '1');
});

test("the server's own writes, which restore an image, do not wait", () => {
  const node = waitingServer(new Stage(1));
  node.server.event(() => new OwnRequests(node.server).run('SET', 'own', '1'));
  assert.equal(node.ask('GET own'), '1');
});

for (const role of ['a primary', 'a Raft leader']) {
  test(`${role} runs the waiting writes of a connection that is reset`, () => {
    const stage = new Stage(1);
    const node = waitingServer(stage, role);
    node.send(Array(3).fill(['INCR', 'count']));
    stage.world.advance(300);
    const sessions = [...node.server.engine.sessions.values()];
    const carrier = sessions.find((one) => one.blocked?.command.command.name === 'incr')?.carrier;
    assert.ok(carrier instanceof ClientConnection);
    carrier.closed('Connection reset by peer');
    endSave(stage, node);
    assert.equal(node.ask('GET count'), '3');
    assert.ok(carrier.session.isClosed);
    stage.world.advance(8000);
    assert.equal(new Set(stage.nodes.map((one) => one.ask('DEBUG DIGEST'))).size, 1);
  });
}

test('a Raft leader runs the waiting writes of a client that a follower has lost', () => {
  const stage = new Stage(1);
  const leader = waitingServer(stage, 'a Raft leader');
  const follower = stage.nodes.find((node) => node !== leader)!;
  follower.send(Array(3).fill(['INCR', 'count']));
  stage.world.advance(300);
  const { carrier } = [...follower.server.engine.sessions.values()].at(-1)!;
  assert.ok(carrier instanceof ClientConnection);
  carrier.closed('Connection reset by peer');
  stage.world.advance(100);
  assert.ok(leader.server.engine.sessions.has(carrier.session.id));
  endSave(stage, leader);
  assert.equal(leader.ask('GET count'), '3');
  assert.ok(!leader.server.engine.sessions.has(carrier.session.id));
});

test('the waiting writes of a client that closes its side run later, with replies', () => {
  const stage = new Stage(1);
  const node = waitingServer(stage);
  const client = node.send(Array(3).fill(['INCR', 'count']));
  stage.world.advance(100);
  const { carrier } = [...node.server.engine.sessions.values()].at(-1)!;
  assert.ok(carrier instanceof ClientConnection && !client.isDone);
  carrier.finished();
  stage.world.advance(100);
  assert.ok(!client.isDone && node.server.writePace.isWaiting);
  endSave(stage, node);
  assert.ok(carrier.session.isClosed);
  assert.equal(client.replies.length, 3);
});

test('a Raft follower completes the waiting pipeline of a client that has closed its side', () => {
  const stage = new Stage(1);
  const leader = waitingServer(stage, 'a Raft leader');
  const follower = stage.nodes.find((node) => node !== leader)!;
  const client = follower.send([['INCR', 'count'], ['PING'], ['INCR', 'count']]);
  stage.world.advance(300);
  const { carrier } = [...follower.server.engine.sessions.values()].at(-1)!;
  assert.ok(carrier instanceof ClientConnection && !client.isDone);
  carrier.finished();
  stage.until('the connection is closed', () => carrier.session.isClosed && client.isDone);
  assert.equal(leader.ask('GET count'), '2');
  assert.equal(client.replies.length, 3);
});

test('a write that waits keeps its ASKING, which does not extend to the next write', () => {
  const stage = new Stage(1);
  const [source, target] = ['a', 'b'].map((name) => {
    return stage.add(name, '--cluster-enabled', 'yes').boot();
  });
  source.order('CLUSTER ADDSLOTSRANGE 0 16383');
  source.order(`CLUSTER MEET ${target.machine.address} 6379`);
  target.await('GET count', /MOVED/);
  const slot = source.ask('CLUSTER KEYSLOT count');
  target.order(`CLUSTER SETSLOT ${slot} IMPORTING ${source.ask('CLUSTER MYID')}`);
  target.server.engine.gates.set('snapshot', true);
  const incr = ['INCR', 'count'];
  const clients = [[incr], [['MULTI'], incr, ['EXEC']]].map((commands) => {
    return target.send([['ASKING'], ...commands, incr]);
  });
  stage.world.advance(300);
  assert.ok(clients.every(({ isDone }) => !isDone));
  target.server.event(() => target.server.writePace.end());
  stage.until('the writes are done', () => clients.every(({ isDone }) => isDone));
  for (const { replies } of clients) {
    const refusedAt = replies.findIndex(({ is }) => is === 'error');
    assert.equal(refusedAt, replies.length - 1);
  }
});

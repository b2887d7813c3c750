/** A connection that survives a failover or a stall keeps its guarantees, or is closed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RequestWord } from '../../../common/resp/request-writer.ts';
import type { Server } from '../../../server/server.ts';
import type { Answer } from '../answer.ts';
import type { PipelinedClient } from '../pipelined-client.ts';
import { Group } from './group.ts';
import type { RaftMember } from './member.ts';

const names = Array.from({ length: 600 }, (_, i) => `e${i}`);

function prepare(group: Group, member: RaftMember, ...requests: RequestWord[][]): PipelinedClient {
  const client = group.connect(member);
  client.send(...requests);
  assert.doesNotMatch(group.replies(client, requests.length).join('|'), /(^|\|)-/);
  return client;
}

function transfer(group: Group, to: RaftMember): void {
  assert.equal(group.ask(to, 'RAFT', 'TRANSFER', to.address), 'OK');
}

/** Stalls a member for long enough that the leader drops its sessions. */
function stall(group: Group, { machine }: RaftMember, meanwhile: () => void): void {
  machine.pause();
  group.advance(3000);
  meanwhile();
  group.advance(1000);
  machine.resume();
  group.advance(1500);
}

/** Returns all elements that a scan finds. `between` returns the client for each call. */
function scanAll(
  group: Group,
  words: string[],
  between: (call: number) => PipelinedClient,
  keep = (cursor: string) => cursor,
): string[] {
  const found = new Set<string>();
  let cursor = '0';
  for (let call = 0; call === 0 || cursor !== '0'; call++) {
    assert.ok(call < 200, 'the scan ends');
    const reply = group.ask(between(call), ...words, cursor, 'COUNT', 30);
    const [next, page] = reply as [string, string[]];
    assert.match(next, /^\d{1,14}$/);
    for (const name of page) found.add(name);
    cursor = keep(next);
  }
  return names.filter((name) => found.has(name));
}

test('no scan misses an element across a handover', () => {
  const group = new Group(1);
  const pairs = names.flatMap((name) => [name, '1']);
  const fill = [
    ['MSET', ...pairs],
    ['SADD', 'set', ...names],
    ['HSET', 'hash', ...pairs],
    ['ZADD', 'zset', ...pairs.toReversed()],
  ];
  const client = prepare(group, group.followers[0], ...fill);
  for (const words of [['SCAN'], ['SSCAN', 'set'], ['HSCAN', 'hash'], ['ZSCAN', 'zset']]) {
    const found = scanAll(group, words, (call) => {
      if (call === 8) transfer(group, group.followers[0]);
      return client;
    });
    assert.equal(found.length, names.length, words[0]);
  }
});

test('a scan is complete if its cursor passes through a Lua number or a 32-bit integer', () => {
  const group = new Group(3);
  const more = Array.from({ length: 2000 }, (_, i) => `more${i}`);
  const client = prepare(group, group.followers[0], ['SADD', 'set', ...names, ...more]);
  const conversions: ((cursor: string) => string)[] = [
    (cursor) => String(group.ask(client, 'EVAL', 'return tostring(tonumber(ARGV[1]))', 0, cursor)),
    (cursor) => String(Number(cursor) | 0),
    (cursor) => String(Number(cursor) >>> 0),
  ];
  for (const keep of conversions) {
    assert.deepEqual(
      scanAll(group, ['SSCAN', 'set'], () => client, keep),
      names,
    );
  }
  assert.equal(group.ask(client, 'SCAN', 2 ** 32 - 1), '-ERR invalid cursor');
});

test('a scan of stale reads that changes members with each call is complete', () => {
  const group = new Group(2);
  group.ask(group.leader, 'SADD', 'set', ...names);
  group.settle();
  const clients = group.members.map((member) => prepare(group, member, ['RAFT', 'STALEREADS']));
  assert.deepEqual(
    scanAll(group, ['SSCAN', 'set'], (call) => clients[call % 3]),
    names,
  );
});

test('a page or a cursor that another leader cannot continue is refused', () => {
  const group = new Group(3);
  const [follower, other] = group.followers;
  const documents = names.slice(0, 20).map((name) => ['HSET', name, 't', 'word']);
  const create = ['FT.CREATE', 'i', 'SCHEMA', 't', 'TEXT'];
  const admin = prepare(group, follower, create, ['SADD', 'set', ...names], ...documents);
  const [, id] = group.ask(admin, 'FT.AGGREGATE', 'i', '*', 'WITHCURSOR', 'COUNT', 2) as Answer[];
  const search = ['FT.SEARCH', 'i', 'word', 'NOCONTENT', 'LIMIT'];
  const pagers = [search, ['SORT', 'set', 'BY', 'nosort', 'LIMIT']].map((words) => {
    return { words, client: prepare(group, follower, [...words, 0, 5], [...words, 5, 5]) };
  });
  const restarting = prepare(group, follower, [...search, 0, 5]);
  transfer(group, other);
  assert.match(String(group.ask(admin, 'FT.CURSOR', 'READ', 'i', Number(id))), /Cursor not found/);
  for (const { client, words } of pagers) {
    assert.match(String(group.ask(client, ...words, 10, 5)), /^-ERR .* Start again at offset 0/);
    for (const offset of [0, 5]) assert.ok(Array.isArray(group.ask(client, ...words, offset, 5)));
  }
  for (const at of [0, 5]) assert.ok(Array.isArray(group.ask(restarting, ...search, at, 5)));
});

test('a stale reader with tracking gets its invalidations', () => {
  const group = new Group(4);
  const track = ['CLIENT', 'TRACKING', 'ON'];
  const client = prepare(group, group.followers[0], ['HELLO', 3], ['RAFT', 'STALEREADS'], track, [
    'GET',
    'k',
  ]);
  group.ask(group.leader, 'SET', 'k', 1);
  group.advance(100);
  assert.deepEqual(client.take(), [['invalidate', ['k']]]);
});

test('a stale reader reads what it watches from the leader', () => {
  const group = new Group(5);
  const [follower] = group.followers;
  const client = prepare(group, follower, ['RAFT', 'STALEREADS']);
  // A follower learns that an entry is committed only from the leader's next message.
  for (let i = 1; i <= 5; i++) {
    group.ask(group.leader, 'INCR', 'n');
    client.send(['WATCH', 'n'], ['GET', 'n'], ['UNWATCH']);
    assert.deepEqual(group.replies(client, 3), ['OK', `${i}`, 'OK']);
  }
  assert.equal(follower.server?.engine.keyspace.hits, 0);
});

for (const protocol of [2, 3]) {
  test(`a RESP${protocol} REDIRECT target that stalls is closed, or its cache is flushed`, () => {
    for (const isChanged of [true, false]) {
      const group = new Group(6);
      const { leader } = group;
      const [follower] = group.followers;
      const listen = protocol === 2 ? ['SUBSCRIBE', '__redis__:invalidate'] : ['HELLO', 3];
      const target = group.connect(follower);
      const id = Number(group.ask(target, 'CLIENT', 'ID'));
      group.ask(target, ...listen);
      prepare(group, leader, ['CLIENT', 'TRACKING', 'ON', 'REDIRECT', id], ['GET', 'k']);
      stall(group, follower, () => isChanged && group.ask(leader, 'SET', 'k', 1));
      assert.equal(target.isLost, isChanged);
      if (!isChanged) assert.equal((target.take()[0] as Answer[]).at(-1), null);
    }
  });
}

test('a subscriber on a follower that stalls is closed instead of skipping messages', () => {
  const group = new Group(7);
  const { leader } = group;
  const [follower] = group.followers;
  const subscriber = prepare(group, follower, ['SUBSCRIBE', 'c']);
  const monitor = prepare(group, follower, ['MONITOR']);
  const plain = prepare(group, follower, ['GET', 'k']);
  const publish = (...texts: number[]) => texts.map((n) => group.ask(leader, 'PUBLISH', 'c', n));
  publish(0, 1, 2, 3, 4);
  stall(group, follower, () => publish(5, 6, 7, 8, 9));
  publish(10);
  group.advance(100);
  const texts = subscriber.take().map((message) => (message as string[])[2]);
  assert.equal(texts.join(), '0,1,2,3,4');
  assert.deepEqual([subscriber.isLost, monitor.isLost, plain.isLost], [true, true, false]);
  assert.equal(group.info(follower).raft_clients_interrupted, '2');
});

test('a stall without writes closes a monitor, which has missed reads, but no subscriber', () => {
  const group = new Group(18);
  const [follower] = group.followers;
  const subscriber = prepare(group, follower, ['SUBSCRIBE', 'c']);
  const monitor = prepare(group, follower, ['MONITOR']);
  stall(group, follower, () => group.ask(group.leader, 'GET', 'k'));
  assert.deepEqual([subscriber.isLost, monitor.isLost], [false, true]);
  assert.equal(group.ask(follower, 'PUBLISH', 'c', 'next'), 1);
});

test('a subscriber is closed if a dying leader has sent a message only to other members', () => {
  const group = new Group(8);
  const { leader } = group;
  const [starved, other] = group.followers.map((member) => {
    return { member, client: prepare(group, member, ['SUBSCRIBE', 'c']) };
  });
  group.world.wire.cut(leader.machine, starved.member.machine);
  group.ask(leader, 'PUBLISH', 'c', 'first');
  leader.machine.crash();
  assert.equal(group.ask(group.leader, 'PUBLISH', 'c', 'second'), 1);
  group.advance(100);
  assert.deepEqual([starved.client.take(), starved.client.isLost], [[], true]);
  assert.equal(other.client.take().join(' '), 'message,c,first message,c,second');
});

test('a subscriber is closed if its messages were still on the leader when that failed', () => {
  const group = new Group(9);
  const { leader } = group;
  const client = prepare(group, group.followers[0], ['SUBSCRIBE', 'c']);
  client.connection?.pause();
  for (let i = 0; i < 10; i++) group.ask(leader, 'PUBLISH', 'c', 'x'.repeat(500_000));
  leader.machine.stop();
  group.advance(1000);
  client.connection?.resume();
  group.advance(1000);
  assert.ok(client.replies.length < 10 && client.isLost);
});

test('subscribers get every message across handovers under load', () => {
  const group = new Group(10);
  const clients = group.members.map((member) => prepare(group, member, ['SUBSCRIBE', 'c']));
  const publisher = group.connect(group.followers[0]);
  let sent = 0;
  publisher.changed = () => publisher.send(['PUBLISH', 'c', sent++]);
  publisher.changed();
  for (let i = 0; i < 3; i++) transfer(group, group.followers[i % 2]);
  publisher.changed = () => {};
  group.advance(500);
  for (const client of clients) {
    const texts = client.take().map((message) => Number((message as string[])[2]));
    assert.deepEqual([client.isLost, texts], [false, [...Array(sent).keys()]]);
  }
});

test('a client with HIMPORT field sets is closed when the leader changes', () => {
  const group = new Group(11);
  const [follower, other] = group.followers;
  const client = prepare(group, follower, ['HIMPORT', 'PREPARE', 'row', 'a', 'b']);
  transfer(group, other);
  group.until('the client is closed', () => client.isLost);
});

test('the idle timeout counts the commands that a follower answers itself', () => {
  const group = new Group(12, { args: ['--timeout', '1'] });
  const client = prepare(group, group.followers[0], ['RAFT', 'STALEREADS'], ['SET', 'k', 1]);
  for (let i = 0; i < 6; i++) {
    group.advance(800);
    assert.equal(group.ask(client, 'GET', 'k'), '1');
  }
  group.advance(2500);
  assert.ok(client.isLost);
});

for (const how of ['a handover', 'a crash']) {
  test(`CLIENT PAUSE outlasts ${how}, and CLIENT UNPAUSE ends it for good`, () => {
    const group = new Group(16);
    const [follower, other] = group.followers;
    const writer = prepare(group, follower, ['CLIENT', 'PAUSE', 60_000, 'WRITE']);
    writer.send(['INCR', 'n']);
    if (how === 'a crash') group.leader.machine.stop();
    else transfer(group, other);
    group.advance(1000);
    assert.deepEqual([group.ask(other, 'GET', 'n'), writer.replies], [null, []]);
    group.ask(other, 'CLIENT', 'UNPAUSE');
    assert.deepEqual(group.replies(writer, 1), [1]);
    const startUs = group.world.nowUs;
    transfer(group, group.followers[0]);
    assert.equal(group.ask(writer, 'INCR', 'n'), 2);
    assert.ok(group.world.nowUs - startUs < 1_000_000);
  });
}

test('CLIENT PAUSE ALL holds the stale reads of a follower until its deadline', () => {
  const group = new Group(17);
  const reader = prepare(group, group.followers[0], ['RAFT', 'STALEREADS']);
  group.ask(group.leader, 'CLIENT', 'PAUSE', 1000, 'ALL');
  group.advance(10);
  reader.send(['GET', 'k']);
  group.advance(900);
  assert.deepEqual(reader.replies, []);
  group.advance(300);
  assert.deepEqual(reader.replies, [null]);
});

/** Starts an endless read-only script on a follower. */
function spin(group: Group, member: RaftMember): PipelinedClient {
  const { engine, scripting } = member.server as Server;
  // Virtual time does not pass during an event, so the script is given a clock that does.
  const { monotonicUs } = scripting.runner.machine;
  let calls = 0;
  Object.assign(scripting.runner.machine, { monotonicUs: () => monotonicUs() + 5000 * calls++ });
  // A slice ends at its first look at the clock, so more iterations before that only cost time.
  scripting.runner.checksAlways = true;
  group.world.turnUs = 1000;
  const client = prepare(group, member, ['RAFT', 'STALEREADS']);
  group.ask(client, 'SCRIPT', 'LOAD', 'while true do end');
  client.send(['EVAL_RO', 'while true do end', 0]);
  group.until('the script is busy', () => engine.gates.busy !== undefined);
  return client;
}

test('SCRIPT KILL reaches a read-only script on a follower', () => {
  const group = new Group(13, { args: ['--busy-reply-threshold', '1'] });
  const [follower] = group.followers;
  const client = spin(group, follower);
  assert.equal(group.ask(follower, 'SCRIPT', 'KILL'), 'OK');
  assert.match(String(group.replies(client, 1)), /Script killed/);
});

test('a follower that is elected during a read-only script ends it, and serves', () => {
  const group = new Group(14, { args: ['--busy-reply-threshold', '1'] });
  const { leader } = group;
  const [follower, other] = group.followers;
  const client = spin(group, follower);
  // Only the busy follower gets this entry, so only it can win.
  group.world.wire.cut(leader.machine, other.machine);
  group.ask(leader, 'SET', 'k', 1);
  leader.machine.stop();
  assert.equal(group.ask(other, 'INCR', 'k'), 2);
  assert.match(String(group.replies(client, 1)), /Script killed/);
});

test('a leader that does not begin to serve resigns, and another one is elected', () => {
  const group = new Group(15);
  const [stuck, other] = group.followers;
  Object.assign(stuck.raft?.applier ?? {}, { advance() {} });
  group.connect(other).send(['RAFT', 'TRANSFER', stuck.address]);
  group.until('it is elected', () => stuck.raft?.consensus.leadership !== undefined);
  assert.equal(group.ask(other, 'INCR', 'n'), 1);
  assert.match(stuck.machine.lines.join('\n'), /did not begin to serve/);
});

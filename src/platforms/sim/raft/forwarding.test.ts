/** Clients of a Raft follower, and what becomes of clients in a failover. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SimConnection } from '../platform/connection.ts';
import { Group } from './group.ts';

/** Each way to lose the leader, with the member on which a client survives it. */
const failovers = {
  'the leader is killed': (group: Group) => {
    const { leader } = group;
    return { members: group.followers, fail: () => leader.machine.stop() };
  },
  'the leader hands over': (group: Group) => {
    const fail = () => group.ask(group.leader, 'RAFT', 'TRANSFER');
    return { members: group.members, fail };
  },
  'the leader is paused for a while': (group: Group) => {
    const { machine } = group.leader;
    group.world.after(2_500_000, () => machine.resume());
    return { members: group.members, fail: () => machine.pause() };
  },
};

for (const [name, failover] of Object.entries(failovers)) {
  test(`sessions keep their state when ${name}`, () => {
    const group = new Group(1);
    group.ask(group.leader, 'ACL', 'SETUSER', 'app', 'on', '>secret', '~*', '&*', '+@all');
    const { fail, members } = failover(group);
    const sessions = members.map((member, i) => {
      const [plain, subscriber, blocked, timed, multi, watcher, cache] = Array.from(
        { length: 7 },
        () => group.connect(member),
      );
      plain.send(['HELLO', 3, 'AUTH', 'app', 'secret', 'SETNAME', 'one'], ['SELECT', 2]);
      plain.send(['CLIENT', 'ID']);
      subscriber.send(['SUBSCRIBE', 'a', 'b'], ['UNSUBSCRIBE', 'b'], ['PSUBSCRIBE', 'p*']);
      blocked.send(['XREAD', 'BLOCK', 0, 'STREAMS', 's', '$'], ['PING']);
      timed.send(['BLPOP', 'none', 5]);
      multi.send(['MULTI'], ['INCR', `n${i}`]);
      watcher.send(['WATCH', 'w']);
      cache.send(['HELLO', 3], ['CLIENT', 'TRACKING', 'ON'], ['GET', 'cached']);
      return { plain, subscriber, blocked, timed, multi, watcher, cache };
    });
    const startUs = group.world.nowUs;
    group.advance(300);
    const ids = sessions.map(({ plain }) => plain.replies[2]);
    for (const session of sessions) for (const client of Object.values(session)) client.take();
    fail();
    group.advance(4000);
    const writer = group.connect(members[0]);
    writer.send(['PUBLISH', 'a', 1], ['PUBLISH', 'b', 2], ['PUBLISH', 'p', 3]);
    writer.send(['XADD', 's', '1-1', 'f', 'v']);
    assert.deepEqual(group.replies(writer, 4), [members.length, 0, members.length, '1-1']);
    for (const [i, session] of sessions.entries()) {
      const info = String(group.ask(writer, 'CLIENT', 'LIST', 'ID', String(ids[i])));
      assert.equal(session.plain.isLost, false);
      assert.match(
        info,
        new RegExp(`id=${ids[i]} addr=10.0.0.4:.* name=one .* db=2 .*user=app .*resp=3`),
      );
      assert.deepEqual(group.replies(session.subscriber, 2), [
        ['message', 'a', '1'],
        ['pmessage', 'p*', 'p', '3'],
      ]);
      assert.deepEqual(group.replies(session.blocked, 2), [[['s', [['1-1', ['f', 'v']]]]], 'PONG']);
      session.multi.send(['INCR', `n${i}`], ['EXEC']);
      assert.deepEqual(group.replies(session.multi, 2), ['QUEUED', [1, 2]]);
      session.watcher.send(['MULTI'], ['EXEC']);
      assert.deepEqual(group.replies(session.watcher, 2), ['OK', null]);
      assert.deepEqual(session.cache.take(), [['invalidate', null]]);
    }
    for (const { timed } of sessions) assert.deepEqual(group.replies(timed, 1), [null]);
    assert.ok(Math.abs(group.world.nowUs - startUs - 5_000_000) < 200_000, 'the deadline is kept');
  });
}

test('a write that the old leader did not commit is repeated, once', () => {
  const group = new Group(2);
  const old = group.leader;
  const clients = group.members.map((member) => group.connect(member));
  for (const client of clients) group.ask(client, 'GET', 'n');
  // The old leader runs the writes, but neither its entries nor its replies arrive.
  for (const { machine } of group.followers) group.world.wire.cut(old.machine, machine);
  for (const client of clients) client.send(['INCR', 'n']);
  group.advance(3000);
  group.world.wire.healAll();
  assert.deepEqual(clients.flatMap((client) => group.replies(client, 1)).sort(), [1, 2, 3]);
});

test('a write that the next leader commits is answered with the reply of the old one', () => {
  const group = new Group(3);
  const old = group.leader;
  const [follower] = group.followers;
  const client = group.connect(follower);
  group.ask(client, 'SADD', 's', 'a', 'b', 'c');
  client.send(['SPOP', 's']);
  const index = (old.raft?.log.lastIndex ?? 0) + 1;
  group.until('all have the entry', () =>
    group.members.every(({ raft }) => raft?.log.lastIndex === index),
  );
  old.machine.stop();
  const [popped] = group.replies(client, 1);
  assert.deepEqual([popped, ...(group.ask(client, 'SMEMBERS', 's') as [])].sort(), ['a', 'b', 'c']);
});

test('a write that ran but whose reply was lost closes the connection, and is not repeated', () => {
  const group = new Group(4);
  const old = group.leader;
  const [follower, other] = group.followers;
  const [writer, reader] = [group.connect(follower), group.connect(follower)];
  for (const client of [writer, reader]) group.ask(client, 'GET', 'n');
  group.world.wire.cut(old.machine, follower.machine);
  writer.send(['INCR', 'n']);
  group.advance(10);
  reader.send(['SET', 'n', 5, 'NX', 'GET']);
  group.advance(100);
  old.machine.crash();
  assert.deepEqual(group.replies(writer, 1), []);
  assert.deepEqual(group.replies(reader, 1), ['1']);
  assert.equal(group.ask(other, 'GET', 'n'), '1');
});

test('the leader sees the real client, and can kill it', () => {
  const group = new Group(5);
  const [follower, other] = group.followers;
  const client = group.connect(follower);
  group.ask(client, 'CLIENT', 'SETNAME', 'real');
  const line = String(group.ask(other, 'CLIENT', 'LIST'))
    .split('\n')
    .find((one) => /name=real/.test(one));
  const [, id] = /^id=(\d+) addr=10\.0\.0\.4:\d+ laddr=(\S+)/.exec(line ?? '') ?? [];
  assert.match(line ?? '', new RegExp(`laddr=${follower.machine.address}:6379`));
  assert.equal(group.ask(other, 'CLIENT', 'KILL', 'ID', id), 1);
  group.until('the client is closed', () => client.isLost);
});

test('a pipeline that mixes local and forwarded commands is answered in order', () => {
  const group = new Group(6);
  const [follower] = group.followers;
  const client = group.connect(follower);
  client.send(
    ['SELECT', 1],
    ['SET', 'k', 1],
    ['INFO', 'raft'],
    ['NOSUCH'],
    ['SELECT', 0],
    ['GET', 'k'],
  );
  client.send(
    ['MULTI'],
    ['ROLE'],
    ['DISCARD'],
    ['RAFT', 'STALEREADS'],
    ['SELECT', 1],
    ['INCR', 'k'],
    ['QUIT'],
  );
  const [, , info, unknown, ...rest] = group.replies(client, 14);
  assert.match(`${info}${unknown}`, /raft_role:follower.*unknown command/s);
  assert.deepEqual(rest, ['OK', null, 'OK', 'QUEUED', 'OK', 'OK', 'OK', 2, 'OK']);
});

test('replies to a client that does not read stay on the leader, within its output limit', () => {
  const group = new Group(7, {
    args: ['--client-output-buffer-limit', 'normal', '40mb', '0', '0'],
  });
  const { leader } = group;
  const [follower] = group.followers;
  const value = 'x'.repeat(1_000_000);
  group.ask(leader, 'SET', 'k', value);
  const outputOf = ({ server }: typeof leader): number =>
    Math.max(
      ...[...(server?.engine.sessions.values() ?? [])].map(({ carrier }) => carrier.outputBytes),
    );
  const client = group.connect(follower);
  const askFor = (count: number): void => {
    for (let i = 0; i < count; i++) {
      client.send(['GET', 'k']);
      group.advance(20);
    }
  };
  client.connection?.pause();
  askFor(20);
  assert.ok(outputOf(follower) < 5_000_000 && outputOf(leader) > 10_000_000);
  client.connection?.resume();
  assert.ok(group.replies(client, 20).every((reply) => reply === value));
  client.connection?.pause();
  askFor(60);
  assert.equal(leader.server?.engine.stats.outputLimitDisconnections, 1);
});

test('a slow script is abandoned when its leader is replaced, and its writes are rolled back', () => {
  const group = new Group(8, { args: ['--busy-reply-threshold', '1'] });
  const old = group.leader;
  const client = group.connect(old);
  const { engine } = old.server as NonNullable<typeof old.server>;
  // Virtual time does not pass during an event, so the script is given a clock that does.
  const { machine } = (old.server as NonNullable<typeof old.server>).scripting.runner;
  const { monotonicUs } = machine;
  let calls = 0;
  Object.assign(machine, { monotonicUs: () => monotonicUs() + 5000 * calls++ });
  group.world.turnUs = 1000;
  client.send(['EVAL', "redis.call('SET', 'k', 1) while true do end", 0]);
  group.until('the script is busy', () => engine.gates.busy !== undefined);
  group.advance(20);
  old.raft?.failLeader('the test asked for it');
  assert.deepEqual(group.replies(client, 1), []);
  group.settle();
  assert.equal(group.ask(old, 'GET', 'k'), null);
  assert.equal(group.ask(old, 'DEBUG', 'DIGEST'), '0'.repeat(40));
});

test('the requests of a client that has closed its side are not kept for the next leader', () => {
  const group = new Group(9);
  const [follower] = group.followers;
  const [early, blocked, late] = [0, 1, 2].map(() => group.connect(follower));
  blocked.send(['BRPOP', 'jobs', 0]);
  group.advance(100);
  group.isolate(follower);
  early.send(['SET', 'k', 'stale']);
  (early.connection as SimConnection).halfClose();
  group.advance(3000);
  late.send(['SET', 'k', 'stale']);
  for (const { connection } of [blocked, late]) (connection as SimConnection).halfClose();
  group.ask(group.leader, 'SET', 'k', 'new');
  group.ask(group.leader, 'LPUSH', 'jobs', 'job');
  group.world.wire.healAll();
  group.until('all are closed', () => [early, blocked, late].every(({ isLost }) => isLost));
  group.settle();
  for (const client of [early, late]) assert.match(String(client.take()), /^-NOLEADER .* closing/);
  assert.equal(group.ask(follower, 'GET', 'k'), 'new');
  assert.equal(group.ask(follower, 'LLEN', 'jobs'), 1);
});

test("a client that closes its side during a follower's long read gets all its replies", () => {
  const group = new Group(9);
  const [follower] = group.followers;
  const elements = Array.from({ length: 2000 }, (_, i) => `e${i}`);
  group.ask(follower, 'CONFIG', 'SET', 'scheduler-slice-elements', '1');
  group.ask(group.leader, 'RPUSH', 'k', ...elements);
  group.settle();
  const client = group.connect(follower);
  client.send(
    ['RAFT', 'STALEREADS'],
    ['LRANGE', 'k', 0, -1],
    ['INCR', 'n'],
    ['LRANGE', 'k', 0, -1],
  );
  (client.connection as SimConnection).halfClose();
  group.until('it is closed', () => client.isLost);
  assert.deepEqual(client.take(), ['OK', elements, 1, elements]);
});

/** A follower serves every kind of client as the leader would. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { HttpBody } from '../../../common/platform/http.ts';
import type { Connection } from '../../../common/platform/network.ts';
import type { RequestWord } from '../../../common/resp/request-writer.ts';
import { consoleHost } from '../../../server/http.ts';
import type { Server } from '../../../server/server.ts';
import { createRestApi } from '../../../server/services/rest/api.ts';
import type { Answer } from '../answer.ts';
import { goodConditions } from '../conditions/conditions.ts';
import { plainEnvironment } from '../environment.ts';
import type { PipelinedClient } from '../pipelined-client.ts';
import { serverPort } from '../simulation.ts';
import { World } from '../world.ts';
import { Group } from './group.ts';
import type { RaftMember } from './member.ts';
import { infoOf } from './outsider.ts';

const megabyte = 1024 * 1024;

function pipeline(group: Group, client: PipelinedClient, ...requests: RequestWord[][]): Answer[] {
  client.send(...requests);
  return group.replies(client, requests.length);
}

/** A connection whose bytes the test reads and writes itself. */
class Socket {
  text = '';
  isClosed = false;
  readonly #group: Group;
  #connection: Connection | undefined;

  constructor(group: Group, { machine }: RaftMember) {
    const { network } = group.world.addMachine(`socket ${group.world.nowUs}`).boot();
    this.#group = group;
    network.connect({ host: machine.address, port: serverPort }, this, (result) => {
      if (!(result instanceof Failure)) this.#connection = result;
    });
    group.until('the socket connects', () => this.#connection !== undefined);
  }

  send(text: string): this {
    this.#connection?.write(latin1Bytes(text), 0, text.length);
    return this;
  }

  /** Waits for the text, and takes all that has arrived. */
  upTo(text: string): string {
    this.#group.until(`${text} arrives`, () => this.isClosed || this.text.includes(text));
    const all = this.text;
    this.text = '';
    return all;
  }

  received(bytes: Uint8Array, end: number): void {
    this.text += latin1(bytes, 0, end);
  }

  drained(): void {}

  closed(): void {
    this.isClosed = true;
  }
}

test('WATCH on one follower sees a write through another, and transactions are atomic', () => {
  const group = new Group(1);
  const [follower, other] = group.followers;
  const client = group.connect(follower);
  const increment = [['MULTI'], ['INCR', 'n'], ['GET', 'n'], ['EXEC']];
  group.ask(client, 'WATCH', 'n');
  assert.deepEqual(pipeline(group, client, ...increment), ['OK', 'QUEUED', 'QUEUED', [1, '1']]);
  group.ask(client, 'WATCH', 'n');
  group.ask(other, 'INCR', 'n');
  assert.equal(pipeline(group, client, ...increment)[3], null);
  pipeline(group, client, ['MULTI'], ['INCR', 'n'], ['SELECT', 1], ['PING']);
  assert.equal(group.ask(other, 'GET', 'n'), '2');
  assert.deepEqual(group.ask(client, 'EXEC'), [3, 'OK', 'PONG']);
  assert.equal(group.ask(client, 'GET', 'n'), null);
  const aborted = pipeline(group, client, ['MULTI'], ['SET', 'k', 1], ['NOSUCH'], ['EXEC']);
  assert.match(String(aborted[3]), /^-EXECABORT/);
  assert.equal(group.ask(client, 'GET', 'k'), null);
});

test('scripts and functions that were loaded through a follower run through any member', () => {
  const group = new Group(2);
  const [follower, other] = group.followers;
  const sha = String(group.ask(follower, 'SCRIPT', 'LOAD', "return redis.call('INCR', KEYS[1])"));
  const body =
    "redis.register_function('up', function(keys) return redis.call('INCR', keys[1]) end)";
  assert.equal(group.ask(follower, 'FUNCTION', 'LOAD', `#!lua name=lib\n${body}`), 'lib');
  assert.equal(group.ask(other, 'EVALSHA', sha, 1, 'n'), 1);
  assert.equal(group.ask(other, 'FCALL', 'up', 1, 'n'), 2);
  const failing = "redis.call('INCR', KEYS[1]) return redis.call('LPOP', KEYS[1])";
  assert.match(String(group.ask(follower, 'EVAL', failing, 1, 'n')), /^-WRONGTYPE/);
  group.leader.machine.stop();
  assert.equal(group.ask(follower, 'EVALSHA', sha, 1, 'n'), 4);
  assert.equal(group.ask(other, 'FCALL', 'up', 1, 'n'), 5);
});

test('blocked clients of all members are served in order, and one that left takes nothing', () => {
  const group = new Group(3);
  const { leader } = group;
  const [follower, other] = group.followers;
  const [gone, ...waiting] = [other, follower, leader, other].map((member) => {
    const client = group.connect(member);
    client.send(['BLPOP', 'queue', 0]);
    group.advance(20);
    return client;
  });
  gone.close();
  group.advance(20);
  group.ask(follower, 'RPUSH', 'queue', 'a', 'b', 'c');
  const popped = waiting.map((client) => group.replies(client, 1)[0]);
  assert.deepEqual(popped.join(' '), 'queue,a queue,b queue,c');
  const [client] = waiting;
  const id = group.ask(client, 'CLIENT', 'ID') as number;
  client.send(['BZPOPMIN', 'none', 0], ['ROLE'], ['BLPOP', 'none', 0.1]);
  group.advance(20);
  assert.equal(group.ask(other, 'CLIENT', 'UNBLOCK', id, 'ERROR'), 1);
  assert.match(group.replies(client, 3).join('|'), /^-UNBLOCKED[^|]*\|master[^|]*\|$/);
});

test('subscribers on a follower get messages and keyspace events from every member', () => {
  const group = new Group(4, { args: ['--notify-keyspace-events', 'Ex'] });
  const [follower, other] = group.followers;
  const client = group.connect(follower);
  pipeline(group, client, ['SUBSCRIBE', 'a'], ['PSUBSCRIBE', '__key*'], ['SSUBSCRIBE', 's']);
  for (const [i, member] of group.members.entries()) {
    assert.equal(group.ask(member, 'PUBLISH', 'a', i), 1);
    assert.deepEqual(group.replies(client, 1), [['message', 'a', `${i}`]]);
  }
  assert.deepEqual(group.ask(other, 'PUBSUB', 'NUMSUB', 'a'), ['a', 1]);
  group.ask(other, 'SPUBLISH', 's', 'shard');
  group.ask(other, 'SET', 'k', 1, 'PX', 50);
  assert.deepEqual(group.replies(client, 2), [
    ['smessage', 's', 'shard'],
    ['pmessage', '__key*', '__keyevent@0__:expired', 'k'],
  ]);
  const [pong, info, ...rest] = pipeline(group, client, ['PING'], ['INFO'], ['RESET'], ['PING']);
  assert.deepEqual([pong, ...rest], [['pong', ''], 'RESET', 'PONG']);
  assert.match(String(info), /^-ERR Can't execute 'info'/);
  assert.equal(group.ask(other, 'PUBLISH', 'a', 'late'), 0);
});

test('a follower sends the same bytes as the leader, in RESP2 and RESP3', () => {
  const group = new Group(5);
  const lines = [
    ...['FLUSHALL', 'HSET h f v', 'HGETALL h', 'ZADD z 1.5 m', 'ZSCORE z m', 'SADD s m'],
    ...['SMEMBERS s', 'GET none', 'CONFIG GET hz', 'EVAL "return {double=2.5}" 0', 'BLPOP l 0.01'],
    ...['CLIENT REPLY SKIP', 'CONFIG GET port', 'INCR n', 'CLIENT REPLY SKIP', 'INCR n', 'ECHO e'],
    ...['CLIENT REPLY OFF', 'INCR n', 'CONFIG GET port', 'CLIENT REPLY ON', 'GET', '', 'GET n'],
    ...['SUBSCRIBE c', 'PUBLISH c m', 'CONFIG GET hz', 'PING', 'UNSUBSCRIBE', 'RESET'],
    ...['CONFIG GET hz', 'HGETALL h', '*1\r\n$x'],
  ];
  for (const protocol of [2, 3]) {
    const [expected, actual] = [group.leader, group.followers[0]].map((member) => {
      const socket = new Socket(group, member);
      socket.send(`HELLO ${protocol}\r\nPING\r\n`).upTo('PONG\r\n');
      return socket.send(`${lines.join('\r\n')}\r\n`).upTo('the end');
    });
    assert.equal(actual, expected);
    assert.equal(actual.includes('%1\r\n$1\r\nf\r\n$1\r\nv\r\n:1\r\n,1.5\r\n'), protocol === 3);
    assert.match(actual, /Protocol error/);
  }
});

test('tracking clients get invalidations, also by redirection to another member', () => {
  const group = new Group(6);
  const [follower, other] = group.followers;
  const [own, broadcast, redirected] = [1, 2, 3].map(() => group.connect(follower));
  const listener = group.connect(other);
  const [id] = pipeline(group, listener, ['CLIENT', 'ID'], ['SUBSCRIBE', '__redis__:invalidate']);
  const track = ['CLIENT', 'TRACKING', 'ON'];
  pipeline(group, own, ['HELLO', 3], track);
  pipeline(group, broadcast, ['HELLO', 3], [...track, 'BCAST', 'PREFIX', 'k']);
  assert.equal(group.ask(redirected, ...track, 'REDIRECT', id as number), 'OK');
  const expect = (keys: Answer): void => {
    for (const client of [own, broadcast]) {
      assert.deepEqual(group.replies(client, 1), [['invalidate', keys]]);
    }
    assert.deepEqual(group.replies(listener, 1), [['message', '__redis__:invalidate', keys]]);
  };
  const readAndChange = (): void => {
    for (const client of [own, redirected]) group.ask(client, 'GET', 'k');
    group.ask(other, 'INCR', 'k');
    expect(['k']);
  };
  readAndChange();
  group.leader.machine.stop();
  expect(null);
  readAndChange();
});

test('values that are larger than every forwarding buffer pass in both directions', () => {
  const group = new Group(7);
  const { term } = group.leader.raft?.consensus ?? {};
  const [follower, other] = group.followers;
  const [a, b] = ['ab', 'cd'].map((text) => text.repeat(3 * megabyte));
  const client = group.connect(follower);
  const replies = pipeline(group, client, ['SET', 'k', a], ['SET', 'k', b, 'GET'], ['GET', 'k']);
  assert.ok(replies[0] === 'OK' && replies[1] === a && replies[2] === b);
  const [, , done] = pipeline(group, client, ['MULTI'], ['APPEND', 'k', a], ['EXEC']);
  assert.deepEqual(done, [12 * megabyte]);
  assert.ok(group.ask(other, 'GET', 'k') === b + a);
  assert.equal(group.leader.raft?.consensus.term, term);
});

test('REST requests are forwarded with their user and their restrictions', () => {
  const tokens = ['--http-rest-tokens', 'all app:own', '--http-rest-readonly-tokens', 'look'];
  const group = new Group(8, { args: tokens });
  const [follower, other] = group.followers;
  group.ask(follower, 'ACL', 'SETUSER', 'app', 'on', '>secret', '~app:*', '+@all');
  const api = createRestApi(consoleHost(follower.server as Server));
  const local = { kind: 'tcp', host: follower.machine.address, port: 9121 } as const;
  /** Returns a function that waits until the response so far matches, and returns it. */
  const open = (token: string, path: string, value: unknown): ((pattern: RegExp) => string) => {
    let text = '';
    const write = (piece: HttpBody): void => {
      text += typeof piece === 'string' ? piece : latin1(piece, 0, piece.length);
    };
    const headers = new Map([['authorization', `Bearer ${token}`]]);
    const body = latin1Bytes(JSON.stringify(value) ?? '');
    api.handle(
      { method: 'POST', path, query: '', headers, local, remote: local, body },
      {
        send: (response) => write(response.body),
        stream: () => ({ write, end() {} }),
        onAbort() {},
      },
    );
    return (pattern) => {
      group.until(`the response matches ${pattern}`, () => pattern.test(text));
      return text;
    };
  };
  const post = (token: string, path: string, value: unknown): string =>
    open(token, path, value)(/}]?$/);
  assert.equal(post('own', '/', ['INCR', 'app:n']), '{"result":1}');
  assert.match(post('own', '/', ['INCR', 'n']), /NOPERM/);
  assert.equal(post('all', '/multi-exec', [['INCR', 'app:n']]), '[{"result":2}]');
  assert.match(post('look', '/', ['EVAL_RO', "return redis.call('KEYS', '*')", 0]), /"error"/);
  assert.match(post('look', '/', ['INCR', 'app:n']), /"error"/);
  const stream = open('all', '/subscribe/news', undefined);
  stream(/subscribe,news,1/);
  group.leader.machine.stop();
  assert.equal(post('look', '/pipeline', [['GET', 'app:n']]), '[{"result":"2"}]');
  assert.equal(group.ask(other, 'PUBLISH', 'news', 'hello'), 1);
  assert.match(stream(/hello/), /data: message,news,hello/);
});

test('ACL rules apply to the real client, and its user can be revoked from any member', () => {
  const group = new Group(9, { args: ['--requirepass', 'root'] });
  const [follower, other] = group.followers;
  const [admin, client] = [group.connect(other), group.connect(follower)];
  group.ask(admin, 'AUTH', 'root');
  group.ask(admin, 'ACL', 'SETUSER', 'app', 'on', '>secret', '~app:*', '+@string', '+acl|whoami');
  const replies = pipeline(
    group,
    client,
    ...[['GET', 'app:k'], ['AUTH', 'app', 'guess'], ['INFO'], ['AUTH', 'app', 'secret']],
    ...[['ACL', 'WHOAMI'], ['SET', 'app:k', 1], ['INFO'], ['GET', 'k']],
  );
  const codes = replies.map((reply) => String(reply).split(' ')[0]).join(' ');
  assert.equal(codes, '-NOAUTH -WRONGPASS -NOAUTH OK app OK -NOPERM -NOPERM');
  const real = `addr=10\\.0\\.0\\.4:\\d+ laddr=${follower.machine.address}:6379 .* user=app `;
  assert.match(String(group.ask(admin, 'CLIENT', 'LIST')), new RegExp(real));
  const [, [entry]] = pipeline(
    group,
    group.connect(group.leader),
    ['AUTH', 'root'],
    ['ACL', 'LOG', 1],
  ) as Answer[][];
  assert.match(String(entry), new RegExp(`reason,key,.*${real}`));
  assert.match(String(group.ask(admin, 'CLIENT', 'LIST')), / user=app .* tot-net-out=[1-9]/);
  group.ask(admin, 'ACL', 'SETUSER', 'app', '-set');
  assert.match(String(group.ask(client, 'SET', 'app:k', 2)), /^-NOPERM/);
  group.ask(admin, 'ACL', 'DELUSER', 'app');
  group.until('the client is closed', () => client.isLost);
});

test('a follower stops reading from a client while the leader does not keep up', () => {
  const group = new Group(10, { args: ['--raft-election-timeout', '9000'] });
  const { machine } = group.leader;
  const [follower] = group.followers;
  const client = group.connect(follower);
  const value = 'x'.repeat(megabyte / 4);
  machine.pause();
  const readBytes = (): number => follower.server?.engine.stats.bytesIn ?? 0;
  for (let i = 0; i < 80; i++) client.send(['SET', 'k', value]);
  group.advance(3000);
  assert.ok(readBytes() > 4 * megabyte && readBytes() < 6 * megabyte, `${readBytes()} bytes`);
  machine.resume();
  assert.deepEqual(group.replies(client, 80), Array(80).fill('OK'));
});

test('a subscriber that does not read is disconnected, and does not stall the others', () => {
  const limit = ['--client-output-buffer-limit', 'pubsub', '4mb', '0', '0'];
  const group = new Group(11, { args: limit });
  const [follower, other] = group.followers;
  const [slow, fast] = [group.connect(follower), group.connect(follower)];
  for (const client of [slow, fast]) group.ask(client, 'SUBSCRIBE', 'c');
  slow.connection?.pause();
  const message = 'x'.repeat(megabyte / 4);
  for (let i = 0; i < 40; i++) {
    group.ask(other, 'PUBLISH', 'c', message);
    assert.equal(group.replies(fast, 1).length, 1);
  }
  assert.equal(group.ask(other, 'PUBLISH', 'c', 'last'), 1);
  assert.equal(infoOf(group, follower).connected_clients, '2');
});

test('the writes behind unread replies run when their client disconnects', () => {
  const group = new Group(11, { args: ['--maxmemory', '8mb'] });
  group.ask(group.leader, 'SET', 'large', 'x'.repeat(megabyte / 4));
  for (const member of [group.leader, group.followers[0]]) {
    const client = group.connect(member);
    group.ask(client, 'DEL', 'last');
    client.connection?.pause();
    for (let i = 0; i < 100; i++) client.send(['GET', 'large']);
    client.send(['INCR', 'last']);
    group.advance(100);
    assert.equal(group.ask(group.leader, 'EXISTS', 'last'), 0);
    client.connection?.destroy();
    group.advance(1000);
    assert.equal(group.ask(group.leader, 'INCR', 'last'), 2);
  }
});

test("a closed client's waiting writes stay ahead of those of its next connection", () => {
  const group = new Group(11, { args: ['--scheduler-slice-elements', '1'] });
  group.ask(group.leader, 'RPUSH', 'list', ...Array.from({ length: 300 }, (_, i) => `${i}`));
  group.world.turnUs = 1000;
  for (const member of [group.leader, group.followers[0]]) {
    const [reader, closing, next] = [group.leader, member, member].map((it) => group.connect(it));
    for (const client of [closing, next]) group.ask(client, 'DEL', 'k');
    reader.send(['LRANGE', 'list', '0', '-1']);
    group.advance(20);
    closing.send(['LSET', 'list', '0', 'x'], ['SET', 'k', 'old']);
    closing.connection?.end();
    group.advance(20);
    assert.equal(group.leader.server?.engine.reads.count, 1);
    assert.equal(group.ask(next, 'SET', 'k', 'new'), 'OK');
    group.advance(1000);
    assert.equal(group.ask(next, 'GET', 'k'), 'new');
  }
});

test('every member presents itself as a writable primary', () => {
  const group = new Group(12);
  for (const member of group.members) {
    const client = group.connect(member);
    const [role, hello, info] = pipeline(
      group,
      client,
      ['ROLE'],
      ['HELLO'],
      ['INFO', 'replication'],
    );
    assert.equal((role as Answer[])[0], 'master');
    assert.match(String(hello), /mode,standalone,role,master/);
    assert.match(String(info), /^role:master\r$/m);
    assert.doesNotMatch(String(info), /master_host|master_link_status|slave_read_only/);
  }
});

test('a member whose greeting is delayed is not taken for a client', () => {
  // With conditions, the simulator sends the greeting in one packet, as a real network does.
  const group = new Group(new World(13, { ...plainEnvironment, conditions: goodConditions }));
  const [follower] = group.followers;
  const socket = new Socket(group, follower);
  group.advance(600);
  assert.equal(follower.server?.engine.sessions.size, 1);
  const groupId = follower.raft?.state.group ?? '';
  assert.ok(socket.send('RAFT LINK 1\r\n').upTo(groupId).includes(groupId), 'it is challenged');
  assert.equal(follower.server?.engine.sessions.size, 0);
  assert.equal(socket.send('PING\r\n').upTo('PONG'), '');
});

test('the snapshot that founds a group is written without pauses', () => {
  const group = new Group(14, { starts: false });
  const urgencies: boolean[] = [];
  for (const member of group.members) member.boot();
  group.until('all have started', () => group.members.every(({ server }) => server));
  for (const { server } of group.members) {
    const { threads } = (server as Server).platform;
    const run = threads.run.bind(threads);
    threads.run = (kind, ...rest) => {
      urgencies.push(kind.isUrgent === true);
      return run(kind, ...rest);
    };
  }
  group.settle();
  group.leader.raft?.snapshots.want(1);
  group.until('a second snapshot is taken', () => urgencies.length === 2);
  assert.deepEqual(urgencies, [true, false]);
});

/**
 * A real follower serves every kind of client. src/platforms/sim/raft/follower-clients.test.ts has
 * the details; this test adds real sockets and HTTP, and a standalone server to compare with.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { type Answer, answerOf } from '../../../src/platforms/sim/answer.ts';
import type { Connection } from '../../../src/tools/client/connection.ts';
import { until } from '../../until.ts';
import { testApart } from './apart.ts';
import { ask, connectTo, Daemon, infoOf, settled, starling, startGroup } from './group.ts';
import { router } from './network.ts';

const megabyte = 1024 * 1024;
const conversation = `FLUSHALL
HSET h f v
HGETALL h
ZADD z 1.5 m
ZSCORE z m
WATCH n
INCR n
MULTI
INCR n
EXEC
WATCH n
MULTI
INCR n
SELECT 1
EXEC
GET n
EVAL "return {redis.call('INCR', KEYS[1]), {double=2.5}}" 1 n
FUNCTION LOAD REPLACE "#!lua name=l\\nredis.register_function('f', function() return 7 end)"
FCALL f 0
BLPOP none 0.01
CONFIG GET databases
SUBSCRIBE c
PUBLISH c m
PING
RESET
NOSUCH
QUIT
`;

/** Sends everything at once, and returns the bytes that arrive until the server closes. */
async function converse({ host, port }: Daemon, protocol: number): Promise<string> {
  const socket = connect(port, host.address);
  socket.write(`HELLO ${protocol}\nECHO begin\n${conversation}`);
  return (await buffer(socket)).toString().split('begin')[1];
}

async function next(connection: Connection): Promise<Answer> {
  return answerOf(await connection.next());
}

async function open(server: Daemon, ...lines: string[]): Promise<Connection> {
  const connection = await connectTo(server);
  connection.sendAll(lines.map((line) => line.split(' ')));
  for (const line of lines) assert.doesNotMatch(String(await next(connection)), /^-/, line);
  return connection;
}

async function checkPushes(follower: Daemon, other: Daemon): Promise<void> {
  const subscriber = await open(follower, 'SUBSCRIBE news');
  const cache = await open(follower, 'HELLO 3', 'CLIENT TRACKING ON', 'EXISTS queue');
  const worker = await open(follower);
  worker.send(['BLPOP', 'queue', '0']);
  await until('BLPOP', async () => /cmd=blpop/.test(String(await ask(other, 'CLIENT', 'LIST'))));
  await open(other, 'PUBLISH news hello', 'RPUSH queue job');
  assert.deepEqual(await next(subscriber), ['message', 'news', 'hello']);
  assert.deepEqual(await next(cache), ['invalidate', ['queue']]);
  assert.deepEqual(await next(worker), ['queue', 'job']);
}

async function checkUsers(follower: Daemon, other: Daemon): Promise<void> {
  await open(other, 'ACL SETUSER app on >secret ~app:* +@string');
  const client = await open(follower, 'AUTH app secret', 'SET app:k 1');
  client.send(['GET', 'k']);
  assert.match(String(await next(client)), /^-NOPERM/);
  const real = new RegExp(` addr=${router}:\\d+ laddr=${follower.address} .* user=app `);
  assert.match(String(await ask(other, 'CLIENT', 'LIST')), real);
  assert.equal(await ask(other, 'CLIENT', 'KILL', 'USER', 'app'), 1);
  await assert.rejects(client.next());
}

async function checkRest({ host }: Daemon): Promise<void> {
  const post = async (token: string, path: string, body: unknown): Promise<string> => {
    const headers = { authorization: `Bearer ${token}` };
    const request = { method: 'POST', headers, body: JSON.stringify(body) };
    return (await fetch(`http://${host.address}:9121${path}`, request)).text();
  };
  assert.equal(await post('all', '/', ['INCR', 'rest']), '{"result":1}');
  assert.equal(await post('all', '/multi-exec', [['INCR', 'rest']]), '[{"result":2}]');
  assert.match(await post('own', '/', ['INCR', 'rest']), /NOPERM/);
}

async function checkLargeValues(follower: Daemon, leader: Daemon): Promise<void> {
  const value = '0123456789abcdef'.repeat(megabyte);
  assert.equal(await ask(follower, 'SET', 'large', value), 'OK');
  assert((await ask(follower, 'GET', 'large')) === value);

  // Replies that the client does not read stay on the leader.
  const reader = connect(follower.port, follower.host.address).pause();
  reader.write('CLIENT SETNAME reader\n');
  const keptOn = async (server: Daemon): Promise<number> => {
    const line = /name=reader .* omem=(\d+)/.exec(String(await ask(server, 'CLIENT', 'LIST')));
    return Number(line?.[1]);
  };
  await until('the leader to keep the replies', async () => {
    reader.write(`GETRANGE large 1 ${megabyte}\n`);
    return (await keptOn(leader)) > 8 * megabyte;
  });
  reader.write('QUIT\n');
  assert.match((await buffer(reader)).subarray(-10).toString(), /\r\n\+OK\r\n$/);

  // Requests that the leader does not take stay with the client.
  const readBytes = async (): Promise<number> =>
    Number((await infoOf(follower, 'stats')).total_net_input_bytes);
  const before = await readBytes();
  const writer = await open(follower);
  leader.signal('SIGSTOP');
  writer.sendAll(Array(32).fill(['SET', 'large', value.slice(0, megabyte)]));
  await until('the follower to read', async () => (await readBytes()) > before + 4 * megabyte);
  for (let i = 0; i < 20; i++) assert((await readBytes()) < before + 8 * megabyte);
  leader.signal('SIGCONT');
  for (let i = 0; i < 32; i++) assert.equal(await next(writer), 'OK');
}

/** The socket has been silent for long enough to be listed as a client. */
async function checkLateGreeting(follower: Daemon): Promise<void> {
  const accepted = async (): Promise<number> => {
    watcher.send(['INFO', 'stats']);
    const info = String(await watcher.next().then((reply) => answerOf(reply)));
    return Number(/total_connections_received:(\d+)/.exec(info)?.[1]);
  };
  const watcher = await open(follower);
  const before = await accepted();
  const socket = connect(follower.port, follower.host.address);
  await until('the socket to be a client', async () => (await accepted()) > before);
  socket.write('RAFT LINK 1\r\n');
  const [challenge] = await once(socket, 'data');
  assert(String(challenge).includes((await infoOf(follower)).raft_group_id));
  // A member's channel refuses what a client's connection would answer.
  socket.write('PING\r\n');
  assert.equal(String(await buffer(socket)), '');
}

testApart('a follower serves every kind of client', {}, async ({ daemons, network }) => {
  const hosts = [await network.addHost(), await network.addHost(), await network.addHost()];
  const members = startGroup(
    hosts.map((host) => ({ host, port: 6379 })),
    [
      ...['--http-port', '9121', '--http-bind', '0.0.0.0', '--http-rest-tokens', 'all app:own'],
      ...['--raft-election-timeout', '20000', '--raft-wait-timeout', '60000'],
    ],
  );
  const plain = ['--port', '6380', '--protected-mode', 'no'];
  const standalone = new Daemon({ host: hosts[0], port: 6380 }, [...starling, ...plain]);
  daemons.push(...members, standalone);
  const leader = await settled(members);
  const [follower, other] = members.filter((member) => member !== leader);
  await until('the standalone server', async () => (await ask(standalone, 'PING')) === 'PONG');
  for (const protocol of [2, 3]) {
    const expected = await converse(standalone, protocol);
    assert.match(expected, /:7\r\n.*unknown command/s);
    assert.equal(await converse(follower, protocol), expected);
  }
  assert.match(String(await ask(follower, 'ROLE')), /^master,/);
  assert.equal((await infoOf(follower, 'replication')).role, 'master');
  await checkLateGreeting(follower);
  await checkPushes(follower, other);
  await checkUsers(follower, other);
  await checkRest(follower);
  await checkLargeValues(follower, leader);
  assert.equal((await infoOf(follower)).raft_role, 'follower');
});

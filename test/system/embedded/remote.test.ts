/** Tests `open` with the URL of a server, and the types and errors of replies. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { startCluster, startSentinel, startServer } from 'starling';
import { certificate } from '../../../src/platforms/node/tls.testing.ts';
import { blocksFor } from '../../compat/manual/blocks.ts';
import { until, untilDespiteErrors } from '../../until.ts';
import { freePort } from '../ports.ts';
import { Client, scratchDirectory, startServer as startProcess } from '../program.ts';
import { Application, open, ReplyError, root } from './application.ts';

test("a server's URL gives the same methods, and survives a restart", async () => {
  const user = ['shop', 'on', '>p@ss', '~*', '+@all'];
  await using server = await startServer({ directives: { requirepass: 'other', user } });
  const url = `redis://shop:p%40ss@127.0.0.1:${server.port}/2`;
  await using db = await open(url, { inline: true });
  await using same = await open(new URL(url));
  assert.equal(same, db);
  assert.deepEqual(await db.transaction([['INCR', 'n']]), [1]);
  const redis = new Redis(db.ioredis);
  const client = await createClient(db.nodeRedis).connect();
  assert.deepEqual([await redis.incr('n'), await client.incr('n')], [2, 3]);
  await Promise.all([redis.quit(), client.close()]);
  const lost = assert.rejects(db.call('BLPOP', 'none', 0), /may or may not have run/);
  await until(async () => /blocked_clients:1/.test(await db.call<string>('INFO', 'clients')));
  await server.kill();
  await lost;
  const waiting = db.call('INCR', 'n');
  await server.restart();
  assert.equal(await waiting, 4);
  assert.match(await db.connection().call<string>('CLIENT', 'INFO'), / db=2 .* user=shop /);
  assert.deepEqual([db.url, db.isOwner], [url, false]);
  assert.throws(() => db.directory, /needs a database in a directory/);
  await assert.rejects(db.copy('copy'), /needs a database in a directory/);
  await assert.rejects(open(url, { backupTo: 'backups' }), /option backupTo needs a database/);
});

test('a server that cannot be used is reported without the password', async (t) => {
  await using server = await startServer({ directives: { requirepass: 'right' } });
  const at = `127.0.0.1:${server.port}`;
  for (const [url, error] of [
    [`redis://:secret@${at}`, /WRONGPASS/],
    [`redis://${at}`, /NOAUTH/],
    [`redis://:right@${at}/99`, /out of range/],
    [`redis://:secret@${at}?ssl=true`, /expects a URL/],
    [`redis://:secret@${at}/x`, /expects a URL/],
    [`redis://:secret@127.0.0.1:${await freePort()}`, /ECONNREFUSED/],
  ] as const) {
    await assert.rejects(
      open(url),
      ({ message }: Error) => error.test(message) && !message.includes('secret'),
    );
  }
  const code = "console.log(await (await open(directory)).call('PING'))";
  assert.deepEqual(await new Application(t, server.url, code).end(), ['0', 'PONG']);
});

test("a server's replies are those of a directory", async () => {
  await using server = await startServer();
  const commands = [
    'SET text OK',
    'GET text',
    'GET none',
    'INCRBY n 9007199254740993',
    'HSET h é 1',
    'hgetall h',
    'ZADD z 1.5 a',
    'zrange z 0 -1 WITHSCORES',
    'XADD s 1-1 f v',
    'xread STREAMS s 0',
    'EVAL return({1,{ok="é"},{err="BAD"},"2"}) 0',
    'LPOP text',
    'FLUSHALL',
  ].map((line) => line.split(' ') as [string, ...string[]]);
  const replies: unknown[][] = [];
  for (const where of [':memory:', server.url]) {
    await using db = await open(where, { inline: true });
    const texts = commands.map((words) => db.call(...words));
    const buffers = commands.map((words) => db.callBuffer(...words));
    const whole = db.transactionBuffer(commands.filter(([name]) => name !== 'LPOP'));
    replies.push(await Promise.allSettled([...texts, ...buffers, whole]));
  }
  assert.deepEqual(replies[1], replies[0]);
});

/** Passes each connection to the port that `target` has at that time, or accepts it in silence. */
async function proxy(t: TestContext, port: number) {
  const sockets: Socket[] = [];
  const listener = createServer((socket) => {
    sockets.push(socket.on('error', () => {}));
    if (state.target === undefined) return;
    const server = connect(state.target, '127.0.0.1').on('error', () => {});
    sockets.push(server);
    socket.pipe(server).on('data', (bytes) => (state.losesReplies ? cut() : socket.write(bytes)));
    server.on('end', () => socket.end());
  }).listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const cut = (): void => {
    state.losesReplies = false;
    for (const socket of sockets.splice(0)) socket.destroy();
  };
  t.after(() => {
    listener.close();
    cut();
  });
  const url = `redis://127.0.0.1:${(listener.address() as AddressInfo).port}`;
  const state = { url, cut, target: port as number | undefined, losesReplies: false };
  return state;
}

test('a write whose reply is lost is not repeated', async (t) => {
  await using server = await startServer();
  const through = await proxy(t, server.port);
  await using db = await open(through.url);
  const own = db.connection();
  await own.call('WATCH', 'n');
  for (const write of [() => db.call('INCR', 'n'), () => db.transaction([['INCR', 'n']])]) {
    await db.call('PING');
    through.losesReplies = true;
    await assert.rejects(write(), /may or may not have run/);
  }
  await assert.rejects(own.transaction([['INCR', 'n']]), /aborted by a restart/);
  assert.equal(await db.call('GET', 'n'), '2');
});

test('timeoutMs limits the wait for a silent server, but not a blocking command', async (t) => {
  await using server = await startServer();
  const through = await proxy(t, server.port);
  await using db = await open(through.url, { timeoutMs: 700 });
  assert.equal(await db.call('BLPOP', 'none', 0.8), null);
  await server.pause();
  await assert.rejects(db.call('PING'), /has not replied for 700 ms/);
  await server.resume();
  through.target = undefined;
  await assert.rejects(db.call('INCR', 'n'), /has not been ready for 700 ms/);
  through.target = server.port;
  assert.equal(await db.call('GET', 'n'), null);
});

test('a demoted primary is left, and an aborted call pops nothing', async (t) => {
  await using old = await startServer();
  await using next = await startServer();
  const through = await proxy(t, old.port);
  await using db = await open(through.url);
  await db.call('REPLICAOF', '127.0.0.1', next.port);
  through.target = next.port;
  await assert.rejects(db.call('INCR', 'n'), { code: 'READONLY' });
  assert.equal(await db.call('INCR', 'n'), 1);
  const aborter = new AbortController();
  const popped = db.call('BLPOP', 'list', 0, { signal: aborter.signal });
  await until(async () => /blocked_clients:1/.test(await db.call<string>('INFO', 'clients')));
  aborter.abort();
  await assert.rejects(popped, { name: 'AbortError' });
  assert.deepEqual([await db.call('RPUSH', 'list', 'a'), await db.call('LLEN', 'list')], [1, 1]);
});

test('calls wait while a server loads, and TLS takes options', async (t) => {
  const port = await freePort();
  const [ca, cert, key] = ['authority.crt', 'client.crt', 'client.key'].map((name) =>
    readFileSync(certificate(name)),
  );
  const args = [
    ...['--dir', scratchDirectory(t), '--tls-port', `${port}`, '--enable-debug-command', 'yes'],
    ...['--tls-cert-file', certificate('server.crt'), '--tls-key-file', certificate('server.key')],
    ...['--tls-ca-cert-file', certificate('authority.crt'), '--appendonly', 'no'],
    ...['--key-load-delay', '1000', '--loading-process-events-interval-bytes', '1024'],
  ];
  const url = `rediss://localhost:${port}`;
  const client = await Client.connect(t, (await startProcess(t, args)).port);
  await assert.rejects(open(url), /certificate/);
  await assert.rejects(open('redis://localhost:1', { tls: { ca } }), /needs a rediss/);
  await using db = await open(url, { tls: { ca, cert, key } });
  const redis = new Redis(db.ioredis);
  const other = await createClient(db.nodeRedis).connect();
  assert.deepEqual([await redis.ping(), await other.ping()], ['PONG', 'PONG']);
  await Promise.all([redis.quit(), other.close()]);
  await client.run('DEBUG', 'POPULATE', '500');
  let isLoaded = false;
  const reloaded = client.run('DEBUG', 'RELOAD').finally(() => {
    isLoaded = true;
  });
  await until(
    async () => isLoaded || /loading:1/.test(await db.call<string>('INFO', 'persistence')),
  );
  assert.equal(await db.connection().call('DBSIZE'), 500);
  await reloaded;
});

test("a cluster's keys are reached through any node, also after a failover", async (t) => {
  await using cluster = await startCluster();
  const first = cluster.primaryOf('a');
  await using db = await open(first.url);
  const keys = [...'abcdefgh'];
  assert.deepEqual(await Promise.all(keys.map((key) => db.call('INCR', key))), Array(8).fill(1));
  assert.equal(await db.call('JSON.SET', 'json', '$', '1'), 'OK');
  const incrs = (...names: string[]) => db.transaction(names.map((key) => ['INCR', key]));
  assert.deepEqual(await incrs('a', '{a}x'), [2, 1]);
  await assert.rejects(incrs(...keys), { code: 'CROSSSLOT' });
  await assert.rejects(db.call('FLUSHALL'), /only one node/);
  assert.throws(() => db.ioredis, /new Cluster/);
  await cluster.waitForReplicas();
  const lost = assert.rejects(db.call('BLPOP', '{a}list', 0), /may or may not have run/);
  await db.call('GET', 'a');
  await first.kill();
  await Promise.all([lost, cluster.waitForClusterOk()]);
  assert.equal(await untilDespiteErrors('the failover', () => db.call('GET', 'a')), '2');
  assert.equal(await db.connection().call('INCR', 'a'), 3);
  const code = "console.log(await (await open(directory)).call('GET', 'a'))";
  const application = new Application(t, cluster.primaryOf('b').url, code);
  assert.deepEqual([await application.end(), application.errors], [['0', '3'], '']);
});

test("a Sentinel's URL leads to the primary, also when both have failed", async (t) => {
  await using group = await startSentinel();
  const [sentinel] = group.sentinels;
  const url = `redis://127.0.0.1:${sentinel.port}/1`;
  await assert.rejects(open(`${url}?name=other`), /No such master/);
  await using db = await open(url);
  assert.equal(await db.call('INCR', 'n'), 1);
  const code = "console.log(await (await open(directory)).call('GET', 'n'))";
  assert.deepEqual(await new Application(t, url, code).end(), ['0', '1']);
  await group.waitForReplicas();
  await Promise.all([sentinel.close(), group.primary.kill()]);
  await group.waitForPrimary();
  assert.equal(await db.call('INCR', 'n'), 2);
  const redis = new Redis(db.ioredis);
  assert.equal(await redis.get('n'), '2');
  await redis.quit();
});

test("the manual's example of node-redis works with a directory and a URL", async (t) => {
  await using server = await startServer();
  const [code] = blocksFor('test/system/embedded/remote.test.ts', 'embedding/README.md');
  for (const DATABASE of [scratchDirectory(t), server.url]) {
    const options = { cwd: root, env: { ...process.env, DATABASE } };
    const args = ['--input-type=module', '-e', code];
    const { stdout } = await promisify(execFile)(process.execPath, args, options);
    assert.equal(stdout, "[ 'book:1' ]\n1\nadded book:1\n");
  }
});

test('replies have exact types, and an error has its code and command', async () => {
  await using db = await open(':memory:', { inline: true });
  assert.equal((await db.call('INCR', 'n')) + 1, 2);
  // @ts-expect-error: the key may be missing.
  const text: string = await db.call('GET', 'n');
  const bytes: (Buffer | null)[] = await db.callBuffer('MGET', 'n');
  assert.deepEqual([text, bytes], ['1', [Buffer.from('1')]]);
  await assert.rejects(db.call('lpop', 'n'), { code: 'WRONGTYPE', command: 'LPOP' });
  await assert.rejects(db.call('LPOP', 'n'), (error) => error instanceof ReplyError);
  await assert.rejects(db.transaction([['PING'], ['GET']]), { code: 'ERR', command: 'GET' });
  await assert.rejects(db.transaction([['PING'], ['LLEN', 'n']]), { command: 'LLEN' });
});

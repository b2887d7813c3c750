/** Tests `call`, `':memory:'`, `inline`, `await using`, the options of followers, and the tool. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { shippedProgram } from '../../../scripts/bundle.ts';
import { until } from '../../until.ts';
import { scratchDirectory } from '../program.ts';
import { Application, open, runOnce, tool } from './application.ts';

for (const inline of [false, true]) {
  test(`call runs commands and survives a restart (inline: ${inline})`, async (t) => {
    const db = await open(scratchDirectory(t), { inline, directives: { requirepass: 'pässword' } });
    const bytes = Buffer.alloc(1_000_000, '\xff\0', 'latin1');
    await db.call('SELECT', 2);
    assert.equal(await db.call('MSET', 'é', '\ufeff😀', 'bytes', bytes, 'n', 2n ** 62n), 'OK');
    assert.deepEqual(await db.call('MGET', 'é', 'none'), ['\ufeff😀', null]);
    assert.deepEqual(await db.callBuffer('GET', 'bytes'), bytes);
    assert.equal(await db.call('INCR', 'n'), 2n ** 62n + 1n);
    assert.equal(await db.call('BLPOP', 'none', 0.01), null);
    await assert.rejects(db.call('LPUSH', 'n', 1), { name: 'ReplyError', message: /^WRONGTYPE/ });
    await assert.rejects(db.call('SUBSCRIBE', 'news'), /does not support SUBSCRIBE/);
    await assert.rejects(db.call('SET', 'a', undefined as never), /got undefined/);
    const other = new Redis({ ...db.ioredis, retryStrategy: null }).on('error', () => {});
    const own = db.connection();
    await own.call('MULTI');
    const restarted = once(db, 'owner');
    other.shutdown().catch(() => {});
    await until(() => !db.isOwner);
    await until(() => db.isOwner).then(() => restarted);
    await assert.rejects(own.call('DEL', 'é'), /transaction was aborted/);
    await assert.rejects(own.call('EXEC'), /transaction was aborted/);
    const last = db.call('EXISTS', 'é');
    await db.close();
    assert.equal(await last, 1);
    await assert.rejects(db.call('PING'), /is closed/);
  });
}

test('inline, ioredis and BullMQ use no socket, and timers still run', async (t) => {
  const db = await open(scratchDirectory(t), { inline: true });
  const redis = new Redis(db.ioredis);
  assert.match(String(await redis.client('INFO')), / fd=-1 /);
  let hasFired = false;
  setTimeout(() => {
    hasFired = true;
  });
  while (!hasFired) await db.call('INCR', 'n');
  const queue = new Queue('mail', { connection: db.ioredis });
  const worker = new Worker('mail', async ({ data }) => data, { connection: db.ioredis });
  const completed = once(worker, 'completed');
  await queue.add('send', 'hello');
  assert.equal((await completed)[1], 'hello');
  await Promise.all([queue.close(), worker.close(), redis.quit()]);
  await db.close();
});

test('node-redis uses a socket only while another process is the inline owner', async (t) => {
  const directory = scratchDirectory(t);
  const owner = new Application(t, directory, 'await open(directory); console.log(1); stay();');
  await owner.line();
  const db = await open(directory, { inline: true });
  const client = await createClient(db.nodeRedis)
    .on('error', () => {})
    .connect();
  t.after(() => client.destroy());
  const info = async () => String(await client.sendCommand(['CLIENT', 'INFO']));
  assert.doesNotMatch(await info(), / fd=-1 /);
  const reconnected = new Promise((done) => client.once('ready', done));
  await owner.kill();
  await reconnected;
  assert.match(await info(), / fd=-1 /);
  const subscriber = await client
    .duplicate()
    .on('error', () => {})
    .connect();
  const received: string[] = [];
  await subscriber.subscribe('news', (message) => void received.push(message));
  await client.publish('news', 'hello');
  assert.equal(await until(() => received[0]), 'hello');
  subscriber.destroy();
  await db.close();
});

test('a client without a socket keeps the process alive until it is unreferenced', async (t) => {
  const code = `import { createClient } from 'redis';
    const db = await open(directory, { inline: true });
    const client = await createClient(db.nodeRedis).connect();
    console.log(await client.blPop('none', 0.05));
    client.unref();`;
  assert.deepEqual(await new Application(t, scratchDirectory(t), code).end(), ['0', 'null']);
});

test("':memory:' opens a private database that leaves no file", async () => {
  const [first, second] = [await open(':memory:'), await open(':memory:', { inline: true })];
  await first.call('SET', 'a', '1');
  assert.equal(await second.call('GET', 'a'), null);
  await Promise.all([first.close(), second.close()]);
  assert(![first.directory, second.directory, ':memory:'].some((path) => fs.existsSync(path)));
});

test('a URL string that names no server is refused', async () => {
  for (const url of [
    'http://user:secret@localhost',
    'redis://:secret@a:b',
    'redis://:secret@a/b',
    'file:///tmp/data',
    'file:data',
  ]) {
    await assert.rejects(
      open(url),
      ({ message }: Error) => /URL/.test(message) && !/secret/.test(message),
    );
  }
});

test('await using ends only its own open, and close ends all', async (t) => {
  const directory = scratchDirectory(t);
  const db = await open(directory, { inline: true });
  await (await open(directory))[Symbol.asyncDispose]();
  assert.equal(await db.call('PING'), 'PONG');
  await (await open(directory)).close();
  assert.equal(db.isOwner, false);
});

test('the strictest appendfsync applies, also after a takeover by another process', async (t) => {
  const directory = scratchDirectory(t);
  const lax = `const db = await open(directory, { appendfsync: 'no', inline: true });
    console.log(db.isOwner); stay();`;
  const first = new Application(t, directory, lax);
  assert.equal(await first.line(), 'true');
  const backupTo = scratchDirectory(t);
  await assert.rejects(open(directory, { backupTo }), /does not back up to/);
  const code = `await open(directory, { appendfsync: 'always', directives: { maxmemory: '1gb' } });
    console.log('open'); stay();`;
  const strict = new Application(t, directory, code);
  await strict.line();
  const ask = ['CONFIG', 'GET', 'appendfsync'] as const;
  assert.deepEqual(await runOnce(directory, ask), ['appendfsync', 'always']);
  await until(() => /whose options apply instead: maxmemory/.test(strict.errors));
  if (process.platform === 'win32') return;
  strict.child.kill('SIGSTOP');
  await first.kill();
  assert.deepEqual(await runOnce(directory, ask), ['appendfsync', 'always']);
  await strict.kill();
  assert.deepEqual(await runOnce(directory, ask), ['appendfsync', 'everysec']);
});

test('starling-cli --dir starts a stopped database, and yields to the application', async (t) => {
  const directory = scratchDirectory(t);
  const options = { directives: { appenddirname: 'log', maxmemory: 1e9 } };
  await runOnce(directory, ['SET', 'n', '1'], options);
  assert.equal(await tool('starling-cli', '--dir', directory, 'INCR', 'n'), '2\n');
  const cli = spawn(process.execPath, [await shippedProgram('starling-cli'), '--dir', directory]);
  t.after(() => cli.kill());
  cli.stdin.write('INCR n\n');
  assert.equal(String(await once(cli.stdout, 'data')), '3\n');
  const db = await open(directory, { ...options, inline: true });
  assert.deepEqual([db.isOwner, await db.call('GET', 'n')], [true, '3']);
  await db.close();
});

test('starling-cli --dir neither creates a database nor rewrites a kept log', async (t) => {
  const directory = scratchDirectory(t);
  const ask = () => tool('starling-cli', '--dir', directory, 'DBSIZE');
  // An empty database would keep the application from restoring its backup.
  await assert.rejects(open(directory, { restoreFrom: join(directory, 'none'), inline: true }));
  await assert.rejects(ask(), /has no data yet/);
  const directives = { 'auto-aof-rewrite-percentage': 0 };
  await runOnce(directory, ['SET', 'key', 'x'.repeat(500_000)], { directives });
  const names = fs.readdirSync(join(directory, 'appendonlydir'));
  assert.equal(await ask(), '1\n');
  assert.deepEqual(fs.readdirSync(join(directory, 'appendonlydir')), names);
});

const asRoot = { skip: process.geteuid?.() !== 0 && 'needs root' };

test("starling-cli --dir does not run another user's database", asRoot, async (t) => {
  const directory = scratchDirectory(t);
  await runOnce(directory, ['PING']);
  fs.chownSync(join(directory, '.starling'), 65_534, 65_534);
  await assert.rejects(tool('starling-cli', '--dir', directory, 'PING'), /as user 65534/);
});

test('without a code cache in the package, the first start saves one elsewhere', async (t) => {
  const [copy, caches] = [scratchDirectory(t), scratchDirectory(t)];
  const shipped = join(await shippedProgram('starling-cli'), '../..');
  fs.cpSync(shipped, copy, { recursive: true, filter: (path) => !/\.(?:cache|map)$/.test(path) });
  const names = fs.readdirSync(copy);
  const code = `process.env.STARLING_CACHE_DIR = ${JSON.stringify(caches)};
    import { createRequire } from 'node:module';
    import vm from 'node:vm';
    const load = createRequire(directory + '/');
    vm.Script = class extends vm.Script {
      constructor(...args) { super(...args); console.log(this.cachedDataRejected); }
    };
    load('./index.cjs');
    await load('./embedded.cjs').open(':memory:', { inline: true });`;
  assert.deepEqual(await new Application(t, copy, code).end(), ['0', 'undefined', 'undefined']);
  assert.deepEqual(await new Application(t, copy, code).end(), ['0', 'false', 'false']);
  assert.deepEqual([fs.readdirSync(caches).length, fs.readdirSync(copy)], [2, names]);
});

test('an owner that records no release is asked, and refused if it is too old', async (t) => {
  const directory = scratchDirectory(t);
  await new Application(t, directory, 'await open(directory); console.log(1); stay();').line();
  const path = join(directory, '.starling/owner.json');
  const { release, ...earlier } = JSON.parse(fs.readFileSync(path, 'utf8'));
  assert.match(String(await runOnce(directory, ['INFO'])), new RegExp(`_version:${release}\r`));
  fs.writeFileSync(path, JSON.stringify(earlier));
  assert.equal(await runOnce(directory, ['PING']), 'PONG');
  if (process.platform === 'win32') return;
  // This server takes the place of the owner's, and replies to every command as INFO of 0.8.0 does.
  const socket = join(directory, '.starling/socket');
  fs.unlinkSync(socket);
  const old = createServer((client) => {
    client.on('error', () => {});
    client.on('data', (data) => {
      const count = String(data).match(/^\*/gm)?.length ?? 0;
      client.write('$22\r\nstarling_version:0.8.0\r\n'.repeat(count));
    });
  }).listen(socket);
  t.after(() => old.close());
  await assert.rejects(open(directory), /runs Starling 0\.8\.0.* upgrade through 0\.\d+\.0/);
});

/** Tests that an application sees the same behavior with the server on its thread or another. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { until } from '../../until.ts';
import { freePort } from '../ports.ts';
import { scratchDirectory } from '../program.ts';
import { Application, open, runOnce, testModes } from './application.ts';

const onWindows = process.platform === 'win32' && 'a pipe has no descriptor';

testModes(
  'node-redis reconnects after a restart, and closes after the database',
  async (t, inline) => {
    const code = `import { createClient } from 'redis';
    const db = await open(directory, { inline: ${inline} });
    const client = await createClient(db.nodeRedis).on('error', () => {}).connect();
    for (const sender of [() => db.call('SHUTDOWN'), () => client.sendCommand(['SHUTDOWN'])]) {
      const ready = new Promise((done) => client.once('ready', done));
      await sender().catch(() => {});
      await ready;
      console.log(await client.incr('n'));
    }
    await db.close();
    await client.close();
    console.log('closed');`;
    const application = new Application(t, scratchDirectory(t), code);
    assert.deepEqual(await application.end(), ['0', '1', '2', 'closed'], application.errors);
  },
);

testModes('a listener has the async context of its own connection', async (_, inline) => {
  const storage = new AsyncLocalStorage<string>();
  const run = () => storage.getStore() ?? 'none';
  const modules = inline ? [{ name: 'm', commands: { 'm.store': { access: 'read', run } } }] : [];
  await using db = await storage.run('open', () => open(':memory:', { inline, modules }));
  const first = storage.run('first', () => new Redis(db.ioredis));
  const second = await storage.run('second', () => createClient(db.nodeRedis).connect());
  const seen = Promise.all([
    new Promise((done) => first.on('message', () => done(run()))),
    new Promise((done) => void second.subscribe('news', () => done(run()))),
  ]);
  await Promise.all([first.subscribe('news'), second.ping()]);
  await storage.run('request', async () => {
    assert.equal(await db.call('PUBLISH', 'news', 'hello'), 2);
    if (inline) assert.equal(await db.call('M.STORE'), 'none');
  });
  const stores = await seen;
  first.disconnect();
  second.destroy();
  assert.deepEqual(stores, ['first', 'second']);
});

testModes('timers run between awaited commands, and during a large DEL', async (_, inline) => {
  await using db = await open(':memory:', { inline });
  let hasFired = false;
  setTimeout(() => (hasFired = true));
  let commands = 0;
  for (; !hasFired; commands++) {
    await db.call('INCR', 'n');
    for (const endMs = performance.now() + 1; performance.now() < endMs;);
  }
  assert(commands < 20, `${commands} commands`);
  await db.call('EVAL', "for i = 1, 3e5 do redis.call('HSET', 'large', i, i) end", 0);
  let turns = 0;
  let isDeleted = false;
  const deleted = db.call('DEL', 'large').finally(() => (isDeleted = true));
  for (; !isDeleted; turns++) await new Promise(setImmediate);
  assert.equal(await deleted, 1);
  assert(turns > 1, `${turns} turns`);
});

testModes('writes just before process.exit() are kept', async (t, inline) => {
  const directory = scratchDirectory(t);
  const writers = [
    "db.call('INCR', 'n'); db.transaction([['INCR', 'n']]);",
    `const redis = connect(db);
    await redis.ping();
    redis.set('text', 'x'.repeat(50_000));
    for (let i = 0; i < 98; i++) redis.incr('n');`,
  ];
  for (const writer of writers) {
    const code = `const db = await open(directory, { inline: ${inline} }); ${writer} process.exit(3);`;
    const application = new Application(t, directory, code);
    assert.deepEqual([await application.end(), application.errors], [['3'], '']);
  }
  assert.equal(await runOnce(directory, ['GET', 'n']), '100');
});

const longWriters = {
  'db.call': `for (let i = 0; i < 2000; i++) {
      db.call('APPEND', key, i % 2 ? value : Buffer.from(value));
      db.call('GETRANGE', key, -5000, -1);
    }`,
  ioredis: `const redis = connect(db);
    await redis.ping();
    redis.append(key, value.repeat(1000));
    for (let i = 0; i < 1000; i++) redis.append(key, i % 2 ? value : Buffer.from(value));`,
  // It writes to its socket in the next iteration, and only until the socket's buffer is full.
  'node-redis': `const { createClient } = await import('redis');
    const redis = await createClient(db.nodeRedis).connect();
    redis.append(key, value.repeat(2000));
    await new Promise(setImmediate);`,
  'a prepended exit listener': `process.prependListener('exit', () => {
      db.call('APPEND', key, value.repeat(2000));
    });`,
};

async function writeAndExit(t: TestContext, directory: string, inline: boolean): Promise<void> {
  for (const [key, writer] of Object.entries(longWriters)) {
    const code = `const db = await open(directory, { inline: ${inline} });
      const [key, value] = ['${key}', 'é'.repeat(1000)];
      ${writer}
      process.exit(3);`;
    const application = new Application(t, directory, code);
    assert.deepEqual([await application.end(), application.errors], [['3'], '']);
  }
}

testModes('megabytes of writes just before process.exit() are kept', async (t, inline) => {
  if (onWindows && !inline) return t.skip(onWindows);
  const directory = scratchDirectory(t);
  await writeAndExit(t, directory, inline);
  await using db = await open(directory);
  for (const key of Object.keys(longWriters)) {
    assert((await db.call('GET', key)) === 'é'.repeat(2_000_000), key);
  }
});

test('a process that is not the owner keeps them too', { skip: onWindows }, async (t) => {
  const directory = scratchDirectory(t);
  await using db = await open(directory);
  await writeAndExit(t, directory, false);
  await until(async () => String(await db.call('INFO')).includes('connected_clients:1\r'));
  for (const key of Object.keys(longWriters)) assert.equal(await db.call('STRLEN', key), 4e6, key);
});

testModes('an owner that reads the writes only after the exit keeps them', async (t, inline) => {
  if (process.platform !== 'linux') return t.skip('the socket must hold 40 KB');
  const directory = scratchDirectory(t);
  const opening = `await open(directory, { inline: ${inline} }); console.log(''); stay();`;
  const owner = new Application(t, directory, opening);
  await owner.line();
  const code = `const db = await open(directory);
    await db.call('CLIENT', 'SETNAME', 'writer');
    process.kill(${owner.child.pid}, 'SIGSTOP');
    for (let i = 0; i < 20; i++) db.call('APPEND', 'text', 'x'.repeat(2000));
    process.exit(3);`;
  const application = new Application(t, directory, code);
  assert.deepEqual([await application.end(), application.errors], [['3'], '']);
  owner.child.kill('SIGCONT');
  await using db = await open(directory);
  await until(async () => !String(await db.call('CLIENT', 'LIST')).includes('name=writer'));
  assert.equal(await db.call('STRLEN', 'text'), 40_000);
});

/**
 * Starts an inline owner and an application. `code` runs while the owner is busy, and the owner
 * exits without reading once `code` has printed a line or ended.
 */
async function runBeforeOwnerExits(t: TestContext, directory: string, code: string) {
  const opening = `const { readSync } = await import('node:fs');
    await open(directory, { inline: true });
    console.log('');
    await once(stay(), 'data');
    console.log('busy');
    process.stdin._handle.setBlocking(true);
    readSync(0, Buffer.alloc(1));
    process.exit(3);`;
  const owner = new Application(t, directory, opening);
  await owner.line();
  const connecting = `const db = await open(directory);
    console.log(await db.call('SET', 'large', Buffer.alloc(1e6)));
    await once(stay(), 'data');`;
  const application = new Application(t, directory, `${connecting} ${code}`);
  await application.line();
  owner.child.stdin?.write('\n');
  await owner.line();
  application.child.stdin?.write('\n');
  await application.line().catch(() => {});
  owner.child.stdin?.write('\n');
  assert.deepEqual([await owner.end(), owner.errors], [['3'], '']);
  return [await application.end(), application.errors];
}

test('an inline owner that exits runs the writes of a process that has exited', async (t) => {
  if (process.platform !== 'linux') return t.skip('the socket must hold 40 KB');
  const directory = scratchDirectory(t);
  const code = `for (let i = 0; i < 20; i++) db.call('APPEND', 'text', 'x'.repeat(2000));
    process.exit(3);`;
  assert.deepEqual(await runBeforeOwnerExits(t, directory, code), [['3'], '']);
  assert.equal(await runOnce(directory, ['STRLEN', 'text']), 40_000);
});

test("it leaves a live process's commands to the next owner", { skip: onWindows }, async (t) => {
  const code = `const replies = Promise.all([db.call('GET', 'large'), db.call('INCR', 'n')]);
    console.log('sent');
    console.log(String((await replies)[1]));
    process.exit(3);`;
  assert.deepEqual(await runBeforeOwnerExits(t, scratchDirectory(t), code), [['3', '1'], '']);
});

test('a paused owner does not keep a process from exiting', { skip: onWindows }, async (t) => {
  const directory = scratchDirectory(t);
  const owner = new Application(t, directory, "await open(directory); console.log(''); stay();");
  await owner.line();
  const code = `const db = await open(directory);
    await db.call('PING');
    process.kill(${owner.child.pid}, 'SIGSTOP');
    db.call('SET', 'a', Buffer.alloc(20e6));
    process.exit(3);`;
  const application = new Application(t, directory, code);
  assert.deepEqual(await application.end(), ['3']);
  assert.match(application.errors, /failed: it did not read the last commands/);
});

testModes("writes to the database's own port are kept too", async (t, inline) => {
  if (onWindows && inline) return t.skip(onWindows);
  const directory = scratchDirectory(t);
  const port = await freePort();
  const code = `await open(directory, { inline: ${inline}, port: ${port} });
    const redis = new Redis(${port});
    await redis.ping();
    for (let i = 0; i < 100; i++) redis.incr('n');
    process.exit(3);`;
  assert.deepEqual(await new Application(t, directory, code).end(), ['3']);
  assert.equal(await runOnce(directory, ['GET', 'n']), '100');
});

testModes('the options are plain data, and db.url is as fast as they are', async (_, inline) => {
  await using db = await open(':memory:', { inline });
  const code = `const { parentPort, workerData } = require('node:worker_threads');
    const redis = new (require('ioredis'))(workerData);
    redis.ping().then((reply) => parentPort.postMessage(reply)).then(() => redis.quit());`;
  const worker = new Worker(code, { eval: true, workerData: db.ioredis });
  assert.deepEqual(await once(worker, 'message'), ['PONG']);
  await once(worker, 'exit');
  for (const redis of [new Redis(db.url), new Redis(structuredClone(db.ioredis))]) {
    assert.equal(/ fd=-1 /.test(String(await redis.client('INFO'))), inline);
    await redis.quit();
  }
  for (const options of [{ url: db.url }, structuredClone(db.nodeRedis)]) {
    const client = await createClient(options).connect();
    assert.equal((await client.clientInfo()).fd === -1, inline);
    await client.close();
  }
});

test('inline, rewrites, saves, copies and backups sync on other threads', async (t) => {
  const code = `import fs from 'node:fs';
    import { syncBuiltinESMExports } from 'node:module';
    let blocked = 0;
    for (const name of ['fsyncSync', 'fdatasyncSync']) {
      const real = fs[name];
      fs[name] = (number) => (blocked++, real(number));
    }
    syncBuiltinESMExports();
    fs.mkdirSync(directory + '/backup');
    const directives = { 'auto-aof-rewrite-min-size': '1mb', 'backup-to': directory + '/backup' };
    const db = await open(directory + '/db', { inline: true, appendfsync: 'always', directives });
    const writeUntil = async (pattern) => {
      do await db.call('INCR', 'n');
      while (!pattern.test(await db.call('INFO', 'persistence')));
    };
    console.log(blocked > 0);
    blocked = 0;
    await db.call('BGREWRITEAOF');
    await writeUntil(/aof_rewrite_in_progress:0.*aof_rewrites:1/s);
    await db.call('SET', 'large', Buffer.alloc(2e6));
    await writeUntil(/aof_rewrite_in_progress:0.*aof_rewrites:2/s);
    await db.call('BGSAVE', 'SCHEDULE');
    await writeUntil(/rdb_bgsave_in_progress:0.*rdb_saves:1/s);
    await db.copy(directory + '/copy');
    console.log(blocked);
    await db.close();`;
  const application = new Application(t, scratchDirectory(t), code);
  assert.deepEqual(await application.end(), ['0', 'true', '0'], application.errors);
});

test('inline, a reply of appendfsync always waits for an fsync on another thread', async (t) => {
  const code = `import fs from 'node:fs';
    import { syncBuiltinESMExports } from 'node:module';
    const { fdatasync, fdatasyncSync } = fs;
    let ask = (finish) => finish();
    fs.fdatasyncSync = (number) => (console.log('blocked'), fdatasyncSync(number));
    fs.fdatasync = (fd, done) => ask((error) => (error ? done(error) : fdatasync(fd, done)));
    syncBuiltinESMExports();
    const db = await open(directory, { inline: true, appendfsync: 'always' });
    db.on('error', () => {});
    const other = db.connection();
    await other.call('PING');
    for (const error of [undefined, Object.assign(new Error('EIO'), { code: 'EIO' })]) {
      const asked = new Promise((done) => (ask = done));
      const show = (call) => call.then((n) => console.log(String(n)), () => console.log('refused'));
      const write = show(db.call('INCR', 'n'));
      const finish = await asked;
      const read = show(other.call('GET', 'n'));
      for (let i = 0; i < 5; i++) await new Promise(setImmediate);
      console.log('syncing');
      finish(error);
      await Promise.all([write, read]);
    }`;
  const application = new Application(t, scratchDirectory(t), code);
  const lines = ['0', 'syncing', '1', '1', 'syncing', 'refused', 'refused'];
  assert.deepEqual(await application.end(), lines, application.errors);
});

testModes('elements arrive whole, wherever the reads divide them', async (_, inline) => {
  await using db = await open(':memory:', { inline });
  const texts = Array.from({ length: 3000 }, (_, i) =>
    ['a', 'é', '😀', '\r\n'][i % 4].repeat(i % 700),
  );
  texts.push('\ufeff');
  await db.call('RPUSH', 'list', ...texts, 1.5, 2n ** 64n, Uint8Array.of(0, 65, 65).subarray(1));
  const expected = [...texts, '1.5', '18446744073709551616', 'AA'];
  const range = ['LRANGE', 'list', 0, -1] as const;
  const [text, bytes, [nested]] = await Promise.all([
    db.call(...range),
    db.callBuffer(...range),
    db.transaction<[string[]]>([range]),
  ]);
  assert.deepEqual(text, expected);
  assert.deepEqual(nested, expected);
  assert.deepEqual(
    bytes,
    expected.map((one) => Buffer.from(one)),
  );
});

testModes('a reply with a million elements fits a heap of 256 MB', async (t, inline) => {
  const code = `const db = await open(':memory:', { inline: ${inline} });
    await db.call('EVAL', "for i = 1, 1e6 do redis.call('RPUSH', 'list', 'item:' .. i) end", 0);
    console.log((await db.call('LRANGE', 'list', 0, -1)).at(-1));
    console.log(String((await db.callBuffer('LRANGE', 'list', 0, -1)).at(-1)));`;
  const application = new Application(t, scratchDirectory(t), code, ['--max-old-space-size=256']);
  assert.deepEqual(await application.end(), ['0', 'item:1000000', 'item:1000000']);
});

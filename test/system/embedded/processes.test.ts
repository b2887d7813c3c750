/** Tests `open` as a guest of an application's process, and with several processes. */
import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { until } from '../../until.ts';
import { Client, scratchDirectory } from '../program.ts';
import { Application, open, root, runOnce, testModes } from './application.ts';

const onUnix = { skip: process.platform === 'win32' && 'needs signals' };

const ends = {
  'the end of the program': ['redis.disconnect();', '0'],
  'process.exit()': ['process.exit(3);', '3'],
  'an uncaught exception': ["throw new Error('on purpose');", '1'],
  SIGTERM: ["process.kill(process.pid, 'SIGTERM');", 'SIGTERM'],
  'kill -9': ["process.kill(process.pid, 'SIGKILL');", 'SIGKILL'],
};

testModes('acknowledged writes survive every end of the process', async (t, inline) => {
  if (onUnix.skip) return t.skip(onUnix.skip);
  const directory = scratchDirectory(t);
  for (const [i, [name, [end, status]]] of Object.entries(ends).entries()) {
    const code = `
      const redis = connect(await open(directory, { appendfsync: 'always', inline: ${inline} }));
      process.stdout.write(\`\${await redis.incr('count')}\\n\`);
      ${end}`;
    assert.deepEqual(await new Application(t, directory, code).end(), [status, `${i + 1}`], name);
  }
  const code = `
    const redis = connect(await open(directory, { inline: ${inline} }));
    console.log(await redis.incr('count'));
    process.kill(process.pid, 'SIGKILL');`;
  for (const count of ['6', '7']) {
    assert.deepEqual(await new Application(t, directory, code).end(), ['SIGKILL', count]);
  }
});

test('the process is left as it was, and is not blocked by a script', async (t) => {
  const code = `
    import assert from 'node:assert/strict';
    import v8 from 'node:v8';
    const state = () => [
      Reflect.ownKeys(globalThis), process.eventNames().map((n) => [n, process.listenerCount(n)]),
      process.title, process.cwd(), process.umask(), { ...process.env }, v8.cachedDataVersionTag(),
      process.noDeprecation, Error.stackTraceLimit, process.exitCode,
    ];
    const before = state();
    const db = await open(directory, { directives: { 'busy-reply-threshold': 1 } });
    const lines = [];
    db.on('log', (line) => lines.push(line));
    const [redis, other] = [connect(db), connect(db)];
    await other.set('large', Buffer.alloc(50_000_000));
    await other.bgsave();
    while (!lines.some((line) => line.includes('Background saving terminated'))) await other.ping();
    await other.multi().del('large').memory('PURGE').exec();
    const script = redis.eval('while true do end', 0).catch((error) => error.message);
    while (!(await other.ping().catch((error) => error.message)).startsWith('BUSY'));
    await other.script('KILL');
    assert.match(await script, /killed by user/);
    assert(lines.some((line) => line.includes('Ready to accept connections')));
    for (const client of [redis, other]) client.disconnect();
    const during = state();
    await db.close();
    assert.deepEqual(state(), before);
    assert.deepEqual(during.toSpliced(1, 1), before.toSpliced(1, 1));`;
  const application = new Application(t, scratchDirectory(t), code);
  const end = await application.end();
  assert.equal(application.errors, '');
  assert.deepEqual(end, ['0']);
});

test('a failure of the server is an event, and the server starts again', async (t) => {
  const code = `
    const directives = { 'enable-debug-command': 'yes' };
    const db = await open(directory, { directives, keepsProcess: true });
    const end = async (...command) => {
      const client = new Redis({ ...db.ioredis, retryStrategy: null }).on('error', () => {});
      const restarted = new Promise((done) => db.once('owner', done));
      client.call(...command).catch(() => {});
      await restarted;
    };
    const redis = connect(db);
    await redis.set('a', 'kept');
    await end('DEBUG', 'PANIC');
    db.on('error', (error) => console.log(error.message.split('\\n')[0].replace(directory, 'DIR')));
    await end('DEBUG', 'SEGFAULT');
    await end('SHUTDOWN');
    console.log(await redis.get('a'));
    redis.disconnect();
    await db.close();`;
  const application = new Application(t, scratchDirectory(t), code);
  const [status, error, ...rest] = await application.end();
  assert.deepEqual([status, rest], ['0', ['kept']], application.errors);
  assert.match(error, /^The database in DIR failed: .*DEBUG SEGFAULT/);
  assert.match(application.errors, /StarlingWarning: The database in .* failed: .*DEBUG PANIC/);
});

const owner = `
  const db = await open(directory);
  process.on('SIGTERM', () => db.close().then(() => console.log('closed')));
  console.log(db.isOwner);
  stay();`;

test(
  'a paused owner stays the owner, and a killed or closed one is replaced',
  onUnix,
  async (t) => {
    const directory = scratchDirectory(t);
    for (const [i, signal] of (['SIGKILL', 'SIGTERM'] as const).entries()) {
      const first = new Application(t, directory, owner);
      assert.equal(await first.line(), 'true');
      first.child.kill('SIGSTOP');
      const db = await open(directory);
      assert.equal(db.isOwner, false);
      first.child.kill('SIGCONT');
      const redis = new Redis(db.ioredis).on('error', () => {});
      const client = await createClient(db.nodeRedis)
        .on('error', () => {})
        .connect();
      assert.match(await redis.info('server'), new RegExp(`process_id:${first.child.pid}\\r`));
      await redis.incr('count');
      const reconnected = signal === 'SIGKILL' && new Promise((done) => client.once('ready', done));
      first.child.kill(signal);
      await Promise.all([new Promise<void>((done) => db.once('owner', done)), reconnected]);
      assert.equal(db.isOwner, true);
      assert.equal(await redis.get('count'), `${i + 1}`);
      assert.equal(await client.get('count'), `${i + 1}`);
      redis.disconnect();
      client.destroy();
      await db.close();
    }
  },
);

test('open gives up on an owner that does not finish loading, and names it', async (t) => {
  const directory = scratchDirectory(t);
  const db = await open(directory);
  await (await Client.connect(t, db.ioredis.path)).run('SET', 'a', '1');
  await db.close();
  const directives = "{ 'key-load-delay': 1e9, logfile: 'log' }";
  const slow = new Application(
    t,
    directory,
    `await open(directory, { directives: ${directives} });`,
  );
  await until(() => existsSync(join(directory, 'log')));
  const error = new RegExp(`owned by process ${slow.child.pid} .* for 100 ms`);
  await assert.rejects(open(directory, { timeoutMs: 100 }), error);
  await slow.kill();
});

test("the workers of Node's cluster module share one server", async (t) => {
  const directory = scratchDirectory(t);
  const worker = join(directory, 'worker.mjs');
  const entry = pathToFileURL(join(root, 'dist/package/embedded.js'));
  writeFileSync(
    worker,
    `import { open } from '${entry}';
    const db = await open(${JSON.stringify(join(directory, 'data'))});
    db.on('owner', () => process.send(true));
    process.send(db.isOwner);`,
  );
  const code = `
    import cluster from 'node:cluster';
    cluster.setupPrimary({ exec: directory, execArgv: [] });
    const workers = [1, 2, 3].map(() => cluster.fork());
    const roles = await Promise.all(workers.map(async (w) => (await once(w, 'message'))[0]));
    console.log(roles.toSorted().join());
    workers[roles.indexOf(true)].process.kill('SIGKILL');
    console.log((await once(cluster, 'message'))[1]);
    cluster.disconnect();`;
  const application = new Application(t, worker, code);
  assert.deepEqual(await application.end(), ['0', 'false,false,true', 'true'], application.errors);
});

for (const inline of [false, true]) {
  test(`every call runs once while owners come and go (inline: ${inline})`, async (t) => {
    const directory = scratchDirectory(t);
    const endings = ['', 'await db.close();', 'process.exit();', ''];
    const scripts = endings.map((end) => {
      const code = `
        const db = await open(directory, { inline: ${inline} });
        console.log(db.isOwner);
        await once(process.stdin.resume(), 'end');
        const count = () => db.call('INCR', 'n');
        let calls = 0;
        for (; calls < 60 || !db.isOwner; calls += 3) await Promise.all([1, 2, 3].map(count));
        console.log(calls);
        ${end}`;
      return new Application(t, directory, code);
    });
    for (const script of scripts) await script.line();
    for (const script of scripts) script.child.stdin?.end();
    let total = 0;
    for (const script of scripts) {
      const [status, calls] = await script.end();
      assert.equal(status, '0', script.errors);
      total += Number(calls);
    }
    assert.equal(await runOnce(directory, ['GET', 'n']), String(total));
  });
}

test('a takeover fails a transaction that depends on WATCH, and runs the calls after it', async (t) => {
  const directory = scratchDirectory(t);
  const code = `
    const db = await open(directory, { inline: true });
    console.log('open');
    while (!/blocked_clients:1/.test(await db.call('INFO', 'clients')));`;
  const owner = new Application(t, directory, code);
  await owner.line();
  const db = await open(directory, { inline: true });
  const own = db.connection();
  await own.call('WATCH', 'a');
  const begun = [['BLPOP', 'jobs', '0'], ['MULTI'], ['INCR', 'a'], ['EXEC']];
  const whole = [['MULTI'], ['INCR', 'b'], ['EXEC']];
  const results = [...begun, ...whole].map(([name, ...args]) =>
    own.call(name, ...args).catch(({ message }: Error) => message),
  );
  await until(() => db.isOwner);
  await db.call('RPUSH', 'jobs', 'job');
  assert.deepEqual(await Promise.all(results), [
    ...[['jobs', 'job'], 'OK', 'QUEUED', null],
    ...['OK', 'QUEUED', [1]],
  ]);
  await db.close();
});

test(
  'inline, a call right after a failure of the server reaches its successor',
  onUnix,
  async (t) => {
    if (!existsSync('/usr/bin/prlimit')) return t.skip('needs prlimit');
    const code = `
    import { execFileSync } from 'node:child_process';
    const db = await open(directory, { inline: true, appendfsync: 'always' });
    db.on('error', () => {});
    await db.call('SET', 'a', 1);
    process.on('SIGXFSZ', () => {});
    execFileSync('prlimit', ['--pid', String(process.pid), '--fsize=4096']);
    console.log(await db.call('SET', 'b', 'x'.repeat(5000)).catch(() => 'refused'));
    console.log(await db.call('GET', 'a'));`;
    const application = new Application(t, scratchDirectory(t), code);
    assert.deepEqual(await application.end(), ['0', 'refused', '1'], application.errors);
  },
);

test('SHUTDOWN is not repeated on the next server', async (t) => {
  for (const inline of [false, true]) {
    const db = await open(scratchDirectory(t), { inline });
    await assert.rejects(db.call('SHUTDOWN'), /may or may not have run/);
    assert.equal(await db.call('PING'), 'PONG');
    await db.close();
  }
});

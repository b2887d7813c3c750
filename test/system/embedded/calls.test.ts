/** Tests `db.call` with blocking commands, errors, an overflowing stack and fake timers. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { waitsForKey } from '../../../src/api/embedded/blocking-commands.ts';
import type { Database } from '../../../src/api/embedded/index.ts';
import { until } from '../../until.ts';
import { scratchDirectory } from '../program.ts';
import { Application, open, runOnce, testModes } from './application.ts';

const blockedCount = (db: Database, count: number) =>
  until(async () =>
    String(await db.call('INFO', 'clients')).includes(`blocked_clients:${count}\r`),
  );

testModes('a blocking call delays no other, and keeps its place among them', async (_, inline) => {
  await using db = await open(':memory:', { inline });
  await db.call('SELECT', 1);
  await db.call('RPUSH', 'list', 'stale');
  const element = Buffer.from('b');
  const replies = Promise.all([
    db.call('DEL', 'list'),
    db.call('BLPOP', 'list', 0),
    db.call('brpop', 'list', 0),
    db.call('XREAD', 'BLOCK', 0, 'STREAMS', 's', '$'),
    db.transaction([['RPUSH', 'list', 'a', element]]),
    db.call('XADD', 's', '1-1', 'f', 'v'),
  ]);
  element.fill(0);
  const entries = [['s', [['1-1', ['f', 'v']]]]];
  assert.deepEqual(await replies, [1, ['list', 'a'], ['list', 'b'], entries, [2], '1-1']);
  const connections = async () =>
    /total_connections_received:\d+/.exec(await db.call<string>('INFO'))?.[0];
  const before = await connections();
  for (let i = 0; i < 3; i++) await Promise.all([db.call('BLPOP', i, 0), db.call('LPUSH', i, i)]);
  assert.equal(await connections(), before);
});

test('each command that the server calls blocking is known to block', async () => {
  await using db = await open(':memory:', { inline: true });
  for (const [name, , flags] of await db.call<[string, number, string[]][]>('COMMAND')) {
    const isWait = name.startsWith('wait');
    assert.equal(waitsForKey([name, 'BLOCK']), flags.includes('blocking') && !isWait, name);
  }
});

testModes('a signal ends a blocking call, and no element is lost', async (_, inline) => {
  await using db = await open(':memory:', { inline });
  const reason = new Error('enough');
  for (const caller of [db, db.connection()]) {
    await assert.rejects(caller.call('INCR', 'n', { signal: AbortSignal.abort(reason) }), reason);
    for (const isBlocked of [false, true]) {
      const stop = new AbortController();
      const popped = caller.call('BLPOP', 'list', 0, { signal: stop.signal });
      const later = caller.call('EXISTS', 'n');
      if (isBlocked) await blockedCount(db, 1);
      stop.abort(reason);
      await assert.rejects(popped, reason);
      assert.equal(await later, 0);
      await db.call('RPUSH', 'list', 'job');
      assert.equal(await caller.call('LPOP', 'list'), 'job');
    }
    for (let turns = 0; turns < 8; turns++) {
      const stop = new AbortController();
      const popped = caller.call<string[]>('BLPOP', 'list', 0, stop).catch(() => []);
      await blockedCount(db, 1);
      const pushed = db.call('RPUSH', 'list', 'job');
      for (let i = 0; i < turns; i++) await new Promise(setImmediate);
      stop.abort();
      const [[, job]] = await Promise.all([popped, pushed]);
      assert.deepEqual([job, await db.call('LPOP', 'list')].filter(Boolean), ['job']);
    }
  }
  await assert.rejects(db.call('WAIT', 1, 0, new AbortController()), /db\.connection/);
  await assert.rejects(db.call('PING', { signal: 1 as never }), /must be an AbortSignal/);
});

test("a ReplyError has the reply's code and the frames of the application", async () => {
  await using db = await open(':memory:', { inline: true });
  const create = ['FT.CREATE', 'index', 'SCHEMA', 'a', 'TAG'] as const;
  await db.call(...create);
  await assert.rejects(db.call(...create), { code: 'SEARCH_INDEX_EXISTS' });
  await db.call('SET', 'text', 'a');
  for (const send of [
    () => db.call('LPOP', 'text'),
    () => db.call('BLPOP', 'text', 0),
    () => db.transaction([['LPOP', 'text']]),
    () => db.connection().transaction([['LPOP']]),
  ]) {
    const checkout = async () => void (await send());
    await assert.rejects(checkout(), { stack: /^ReplyError: .*at async checkout/s });
  }
});

testModes('a stack overflow in a write leaves the replies in order', async (t, inline) => {
  const code = `import assert from 'node:assert/strict';
    const db = await open(directory, { inline: ${inline} });
    const [redis, own] = [connect(db), db.connection()];
    // Over a socket, ioredis is left to Node's streams, as it is with Redis.
    const senders = ${inline} ? [db, own, redis] : [db, own];
    // ioredis cannot survive an overflow while its own queue grows.
    await Promise.all([own.call('PING'), ...Array.from({ length: 1024 }, () => redis.ping())]);
    // An overflow can also lose a promise that was rejected.
    process.on('unhandledRejection', (error) => assert(error instanceof RangeError));
    const sent = [];
    // Each depth near the limit makes the overflow happen at another point.
    const descend = () => {
      try { descend(); } catch {}
      for (let i = 0; i < senders.length && sent.length < 2000; i++) {
        sent[sent.length] = senders[i].call('ECHO', sent.length);
      }
    };
    descend();
    for (const [i, reply] of sent.entries()) {
      const text = await reply.catch((error) => error);
      assert(text === String(i) || text instanceof RangeError, text);
    }
    for (const sender of senders) console.log(await sender.call('ECHO', 'last'));
    await redis.quit();`;
  const application = new Application(t, scratchDirectory(t), code);
  const lines = ['0', 'last', 'last', ...(inline ? ['last'] : [])];
  assert.deepEqual(await application.end(), lines, application.errors.slice(-2000));
});

test('inline, a reply never arrives in the task that the application began', async () => {
  await using db = await open(':memory:', { inline: true });
  // Next.js renders a page in one task, and takes what is ready before the next for a constant.
  for (let i = 0; i < 3; i++) {
    let reply: Promise<unknown> | undefined;
    let isReady = false;
    setImmediate(() => {
      reply = db.call('PING').then(() => (isReady = true));
    });
    assert.equal(await new Promise((done) => setImmediate(() => done(isReady))), false);
    await reply;
  }
  let iterations = 0;
  for (let i = 0; i < 200; i++) {
    const immediate = setImmediate(() => iterations++);
    await db.call('PING');
    clearImmediate(immediate);
  }
  assert(iterations < 100, `a chain of commands waited for ${iterations} iterations`);
});

test('it does not either if setImmediate is replaced, as in Next.js', async (t) => {
  const code = `import timers from 'node:timers';
    import { createRequire } from 'node:module';
    const { setImmediate } = timers;
    let isRendering = false;
    timers.setImmediate = (run) => (isRendering ? process.nextTick(run) : setImmediate(run));
    const later = createRequire(import.meta.url)('starling/embedded');
    const db = await later.open(directory, { inline: true });
    await db.call('BLPOP', 'none', 0.01);
    for (let i = 0; i < 3; i++) await new Promise(setImmediate);
    setImmediate(() => {
      isRendering = true;
      db.call('PING').then(console.log);
    });
    setImmediate(() => {
      isRendering = false;
      console.log('rendered');
    });`;
  const application = new Application(t, scratchDirectory(t), code);
  assert.deepEqual(await application.end(), ['0', 'rendered', 'PONG'], application.errors);
});

testModes('writes in exit listeners and on new connections are kept', async (t, inline) => {
  const directory = scratchDirectory(t);
  const ends = {
    '': '0',
    'process.exit(3);': '3',
    "throw new Error('crash');": '1',
    "process.on('exit', () => process.exit(4));": '4',
  };
  for (const [end, exitCode] of Object.entries(ends)) {
    const code = `const db = await open(directory, { inline: ${inline} });
      const redis = connect(db);
      await redis.ping();
      redis.stream.unref();
      process.on('exit', () => {
        db.call('BLPOP', 'none', 0);
        for (const caller of [db, db.connection(), redis]) caller.call('INCR', 'n');
      });
      db.connection().call('INCR', 'n');
      ${end}`;
    const application = new Application(t, directory, code);
    assert.deepEqual(await application.end(), [exitCode], application.errors);
  }
  assert.equal(await runOnce(directory, ['GET', 'n']), '16');
});

testModes('an exit listener may delete the directory', async (t, inline) => {
  const directory = `${scratchDirectory(t)}/data`;
  const code = `import fs from 'node:fs';
    const db = await open(directory, { inline: ${inline} });
    await db.call('SET', 'a', 1);
    process.on('exit', () => fs.rmSync(directory, { recursive: true }));`;
  const application = new Application(t, directory, code);
  assert.deepEqual([await application.end(), application.errors], [['0'], '']);
  assert(!existsSync(directory));
});

test("node:test's mocks of timers do not stop a database that is opened later", async (t) => {
  const code = `import { mock } from 'node:test';
    mock.timers.enable();
    // Sinon's fake timers also replace this function.
    const clock = { _nextTick: process.nextTick };
    process.nextTick = Object.assign(() => {}, { clock });
    const db = await open(directory, { inline: true });
    const reply = await db.call('BLPOP', 'none', 0.01);
    await db.close();
    process.nextTick = clock._nextTick;
    console.log(reply);`;
  const application = new Application(t, scratchDirectory(t), code);
  assert.deepEqual(await application.end(), ['0', 'null'], application.errors);
});

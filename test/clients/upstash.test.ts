/** Upstash's client and rate limiter against the REST API. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { Ratelimit } from '@upstash/ratelimit';
import { Redis } from '@upstash/redis';
import { shippedProgram } from '../../scripts/bundle.ts';
import { startServer } from '../shipped.ts';
import { limit } from './server.ts';

async function start(t: TestContext) {
  const server = await startServer({ rest: true });
  t.after(() => server.close());
  return { server, redis: new Redis(server.rest) };
}

test('commands, pipelines and transactions return what was stored', limit, async (t) => {
  const { redis, server } = await start(t);
  const user = { name: 'Zoë 🐦', tags: ['a', 'b'] };
  assert.equal(await redis.set('user', user), 'OK');
  await redis.rpush('list', 'OK', 'two');
  assert.deepEqual(
    await Promise.all([redis.get('user'), redis.lrange('list', 0, -1), redis.get('absent')]),
    [user, ['OK', 'two'], null],
  );
  assert.deepEqual(await redis.multi().set('n', 1).incr('n').exec(), ['OK', 2]);
  await assert.rejects(redis.incr('list'), /WRONGTYPE/);
  const reader = new Redis({ url: server.rest.url, token: server.rest.readOnlyToken });
  assert.equal(await reader.get('n'), 2);
  await assert.rejects(reader.del('n'), /NOPERM/);
});

test('a subscriber receives published messages', limit, async (t) => {
  const { redis } = await start(t);
  const subscriber = redis.subscribe('news');
  t.after(() => subscriber.unsubscribe());
  await new Promise((resolve) => subscriber.on('subscribe', resolve));
  const received = new Promise((resolve) => subscriber.on('message', resolve));
  assert.equal(await redis.publish('news', { text: 'a,b\nc' }), 1);
  assert.deepEqual(await received, { channel: 'news', message: { text: 'a,b\nc' } });
});

test('each algorithm of the rate limiter refuses, and recovers in time', limit, async (t) => {
  const { redis, server } = await start(t);
  const limiters = [
    Ratelimit.fixedWindow(2, '1 d'),
    Ratelimit.slidingWindow(2, '1 d'),
    Ratelimit.tokenBucket(2, '1 d', 2),
  ];
  // Freeze the clock, so that no rate limit window ends in the middle of the test.
  await server.clock.freeze();
  await server.clock.travel(1);
  for (const [i, limiter] of limiters.entries()) {
    const ratelimit = new Ratelimit({ redis, limiter, prefix: `${i}`, timeout: 0 });
    const passes = async (): Promise<boolean> => (await ratelimit.limit('ada')).success;
    assert.deepEqual([await passes(), await passes(), await passes()], [true, true, false]);
    await server.clock.travel('2 days');
    assert.equal(await passes(), true);
  }
});

test('a client keeps working across faults, restart and reset', limit, async (t) => {
  const { redis, server } = await start(t);
  await server.failNext('INCR', 'ERR injected');
  await assert.rejects(redis.incr('n'), /injected/);
  await server.loseNextReply('INCR');
  await assert.rejects(redis.incr('n'), /closed the connection/);
  await server.restart();
  assert.equal(await redis.get('n'), 1);
  await server.reset();
  assert.equal(await redis.get('n'), null);
  assert.deepEqual(server.commands, [['GET', 'n']]);
});

test('starling-lab run sets the variables of Upstash and Vercel', limit, async () => {
  const script = `
    import { Redis } from '@upstash/redis';
    const { env } = process;
    await Redis.fromEnv().set('key', 'value');
    const read = (token) => new Redis({ url: env.KV_REST_API_URL, token }).get('key');
    const tokens = [env.KV_REST_API_TOKEN, env.KV_REST_API_READ_ONLY_TOKEN];
    console.log(...(await Promise.all(tokens.map(read))), String(env.KV_URL === env.REDIS_URL));`;
  const command = [process.execPath, '--input-type=module', '-e', script];
  const words = [await shippedProgram('starling-lab'), 'run', '--', ...command];
  const { stdout } = await promisify(execFile)(process.execPath, words, {
    cwd: new URL('.', import.meta.url),
  });
  assert.equal(stdout, 'value value true\n');
});

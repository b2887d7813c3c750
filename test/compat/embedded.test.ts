/** Tests an embedded database with Redis as its replica, and with the previous release. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { Application, open } from '../system/embedded/application.ts';
import { freePort } from '../system/ports.ts';
import { Client, scratchDirectory } from '../system/program.ts';
import { until } from '../until.ts';
import { Peer } from './peer.ts';
import { redisLatest, skipWithoutLatest } from './redis-latest.ts';

test('Redis replicates from an embedded database', { skip: skipWithoutLatest }, async (t) => {
  const port = await freePort();
  const directives = { 'repl-diskless-sync-delay': 0 };
  const db = await open(scratchDirectory(t), { port, directives, keepsProcess: false });
  const client = await Client.connect(t, db.ioredis.path);
  await client.run('SET', 'before', '1');
  const args = ['--replicaof', '127.0.0.1', String(port)];
  const redis = await Peer.start(t, redisLatest, scratchDirectory(t), args);
  const has = async (key: string): Promise<boolean> =>
    (await redis.run(['EXISTS', key]))[0].startsWith(':1');
  await until(() => has('before'));
  await client.run('SET', 'after', '2');
  assert.equal(await client.run('WAIT', '1', '0'), '1');
  assert(await has('after'));
  await db.close();
});

const released = process.env.STARLING_RELEASED;

test('calls run once while processes of the previous release take turns as the owner', {
  skip: released === undefined && 'needs STARLING_RELEASED',
}, async (t) => {
  const directory = scratchDirectory(t);
  const previous = pathToFileURL(join(dirname(released as string), '../embedded.js')).href;
  const start = async (from: string): Promise<Application> => {
    const code = `{
        const { open } = await import('${from}');
        const db = await open(directory, { inline: true });
        let [calls, isOver] = [0, false];
        process.stdin.resume().on('end', () => { isOver = true; });
        for (; !isOver; calls += 2) {
          await Promise.all([db.call('INCR', 'n'), db.call('INCR', 'n')]);
          if (calls === 10) console.log('running');
        }
        console.log(calls);
      }`;
    const application = new Application(t, directory, code);
    await application.line();
    return application;
  };
  let total = 0;
  const stop = async (application: Application): Promise<void> => {
    application.child.stdin?.end();
    const [status, calls] = await application.end();
    assert.equal(status, '0', application.errors);
    total += Number(calls);
  };
  const first = await start(previous);
  const second = await start('starling/embedded');
  await stop(first);
  const [third, fourth] = await Promise.all([previous, 'starling/embedded'].map(start));
  // The session of the suspended process finds an owner that cannot continue it.
  fourth.child.kill('SIGSTOP');
  await stop(second);
  await using db = await until(async () => {
    const { holder } = JSON.parse(readFileSync(join(directory, '.starling/owner.json'), 'utf8'));
    return holder.includes(` ${third.child.pid} `) && open(directory, { inline: true });
  });
  fourth.child.kill('SIGCONT');
  await stop(fourth);
  await stop(third);
  assert.equal(await db.call('GET', 'n'), `${total}`);
});

/** A real Redis replica needs no module to get the effects of its commands. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../src/common/base/prng.ts';
import { sampleNames, writeSample } from '../system/module-samples.ts';
import { Client, scratchDirectory, startServer } from '../system/program.ts';
import { until } from '../until.ts';

test("a Redis replica has the same data after the manual's commands", async (t) => {
  const directory = scratchDirectory(t);
  const common = ['--save', '', '--enable-debug-command', 'yes', '--repl-diskless-sync-delay', '0'];
  const modules = sampleNames.flatMap((name) => ['--loadmodule', writeSample(directory, name)]);
  const own = await startServer(t, [...common, ...modules]);
  const follow = ['--replicaof', '127.0.0.1', String(own.port)];
  const peer = process.env.COMPAT_PEER ?? 'redis-server';
  const redis = await startServer(t, [...common, ...follow], { peer });
  const [primary, replica] = await Promise.all(
    [own, redis].map(({ port }) => Client.connect(t, port)),
  );
  await until('the link is up', async () => /link_status:up/.test(await replica.run('INFO')));
  const random = new Prng(1);
  await primary.run('HSET', 'shop', 'apples', '200', 'pears', '50');
  for (let now = 0; now < 300; now++) {
    const take = ['STOCK.TAKE', 'shop', random.pick(['apples', 'pears']), `${random.below(4)}`];
    const bucket = ['BUCKET.TAKE', `bucket${random.below(5)}`, '3', '0.13', `${now}`];
    const words = random.pick([take, bucket]);
    const lua = ['EVAL', 'return redis.pcall(unpack(ARGV))', '0', ...words];
    const forms = [[words], [lua], [['MULTI'], take, bucket, ['EXEC']]];
    for (const command of random.pick(forms)) await primary.run(...command);
  }
  assert.equal(await primary.run('WAIT', '1', '0'), '1');
  assert.equal(await replica.run('DBSIZE'), '6');
  assert.equal(await replica.run('HGET', 'shop', 'pears'), '0');
  assert.equal(await replica.run('DEBUG', 'DIGEST'), await primary.run('DEBUG', 'DIGEST'));
});

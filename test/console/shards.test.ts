/** Tests the console on a member of a cluster of Raft groups. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Redis } from 'ioredis';
import { startRaft } from '../shipped.ts';
import { freePort } from '../system/ports.ts';
import { until } from '../until.ts';
import { openConsole, skip, startConsole } from './browser.ts';

test('a shard shows the progress of moves and the keys of all shards', { skip }, async (t) => {
  await using cluster = await startRaft({ shards: 1, members: 1 });
  const [first] = cluster.nodes;
  const redis = new Redis(first.ioredis);
  t.after(() => redis.disconnect());
  await cluster.load({ foo: 1, bar: 2 });
  await redis.call('SHARD', 'PAUSE');
  const port = await freePort();
  const { url } = await startConsole(t, [
    ...['--port', `${port}`, '--cluster-enabled', 'yes', '--raft-members', `127.0.0.1:${port}`],
    ...['--cluster-join', `${first.host}:${first.port}`],
  ]);
  await until('the shard to join', async () =>
    (await redis.info('raft')).includes('shard_count:2'),
  );
  const page = await openConsole(t, url, '#/topology');
  const shards = page.getByRole('table', { name: 'Shards' });
  await page.getByText('8192 slots are left to move. Moves are paused.').waitFor();
  await shards.getByRole('row', { name: new RegExp(`:${port} filling .*0 8,192$`) }).waitFor();
  await redis.call('SHARD', 'RESUME');
  await page.getByText('The cluster is balanced.').waitFor();
  await page.getByRole('button', { name: /leader, this node.*8,192 slots/ }).waitFor();
  await page.getByRole('button', { name: `${first.host}:${first.port} leader` }).click();
  await page.getByRole('dialog').getByText('8,192: 0–8191').waitFor();
  assert.equal(await page.getByRole('button', { name: 'Migrate slots…' }).count(), 0);
  await page.keyboard.press('Escape');

  await page.goto(`${url}#/keys`);
  for (const key of ['foo', 'bar']) await page.getByText(key, { exact: true }).waitFor();
  await page.goto(`${url}#/overview`);
  await page.getByText('2 in 2 shards').waitFor();
  assert.equal(await page.getByText(/are refused|No node serves/).count(), 0);
});

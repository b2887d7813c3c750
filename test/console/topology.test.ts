/** Tests the console on a cluster: the topology view, failover, slot migration and key search. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type * as Api from 'starling';
import { freePort } from '../system/ports.ts';
import { Client, startServer } from '../system/program.ts';
import { openConsole, skip } from './browser.ts';

/** Only the bundled package includes the console. */
const packaged = new URL('../../dist/package/index.js', import.meta.url).href;

test('failovers and slot migrations show a plan before they run', {
  skip,
}, async (t) => {
  const { startCluster } = (await import(packaged)) as typeof Api;
  const cluster = await startCluster({ primaries: 3, replicas: 1 });
  t.after(() => cluster.close());
  const port = cluster.nodes[0].port;
  const client = await Client.connect(t, port);
  const httpPort = String(await freePort());
  assert.equal(
    await client.run('CONFIG', 'SET', 'http-port', httpPort, 'http-console', 'yes'),
    'OK',
  );
  const page = await openConsole(t, `http://127.0.0.1:${httpPort}/`, '#/topology');
  await page.getByText('3 primaries, 3 replicas').waitFor();
  const followers = page.getByRole('list', { name: `Replicas of 127.0.0.1:${port}` });
  const replica = followers.getByRole('button');
  const address = (await replica.locator('b').textContent()) ?? '';
  await replica.click();
  await page.getByRole('button', { name: 'Promote to primary…' }).click();
  await page.getByText(`${address} becomes the primary.`).waitFor();
  await page.getByRole('button', { name: 'Fail over', exact: true }).click();
  const primary = page.getByRole('button', { name: `${address} primary` });
  await primary.click();
  await page.getByRole('button', { name: 'Migrate slots…' }).click();
  await page.getByRole('textbox', { name: 'Slots' }).fill('461');
  await page.getByText(/^461 slots .*will move to/).waitFor();
  await page.getByRole('button', { name: 'Start migration' }).click();
  await primary.filter({ hasText: '5,000 slots' }).waitFor();
  await page.getByText(/migration of 461 slots .* is complete/).waitFor();
});

test("the topology view shows the doctor's findings", { skip }, async (t) => {
  const { startReplicas } = (await import(packaged)) as typeof Api;
  const servers = await startReplicas({ replicas: 1 });
  t.after(() => servers.close());
  const client = await Client.connect(t, servers.primary.port);
  const httpPort = String(await freePort());
  await client.run('CONFIG', 'SET', 'http-port', httpPort, 'http-console', 'yes');
  await client.run('ACL', 'SETUSER', 'app', 'on', '>secret');
  const page = await openConsole(t, `http://127.0.0.1:${httpPort}/`, '#/topology');
  await page.getByRole('button', { name: 'Run doctor' }).click();
  await page.getByText('these users could not log in: app.').waitFor();
  await page.getByText('Outage until you promote a replica.').waitFor();
});

test('a node is added to the cluster as the replica of a primary', { skip }, async (t) => {
  const { startCluster } = (await import(packaged)) as typeof Api;
  const cluster = await startCluster({ primaries: 3, replicas: 0 });
  t.after(() => cluster.close());
  const client = await Client.connect(t, cluster.nodes[0].port);
  const httpPort = String(await freePort());
  const settings = ['http-port', httpPort, 'http-console', 'yes'];
  assert.equal(await client.run('CONFIG', 'SET', ...settings), 'OK');
  // The new node uses the default bus port, which is 10,000 above its client port.
  let port = 0;
  while (port === 0 || port > 55_000) port = await freePort();
  await startServer(t, ['--cluster-enabled', 'yes', '--port', String(port), '--save', '']);
  const page = await openConsole(t, `http://127.0.0.1:${httpPort}/`, '#/topology');
  await page.getByRole('button', { name: 'Add node…' }).click();
  await page.getByRole('textbox', { name: 'Address' }).fill(`127.0.0.1:${port}`);
  await page.getByRole('combobox', { name: 'Role' }).selectOption({ index: 1 });
  await page.getByRole('button', { name: 'Add', exact: true }).click();
  await page.getByText('3 primaries, 1 replica', { exact: true }).waitFor();
});

test('a dead former primary is reported, skipped and never a target', { skip }, async (t) => {
  const { startCluster } = (await import(packaged)) as typeof Api;
  const cluster = await startCluster({ primaries: 3, replicas: 1 });
  t.after(() => cluster.close());
  const [dead, own, third] = cluster.primaries;
  const keys = ['a', 'b', 'c'];
  for (const key of keys) {
    const client = await Client.connect(t, cluster.primaryOf(key).port);
    await client.run('SET', key, '1');
  }
  await cluster.waitForReplicas();
  await dead.kill();
  await cluster.waitForClusterOk();
  const httpPort = String(await freePort());
  const client = await Client.connect(t, own.port);
  await client.run('CONFIG', 'SET', 'http-port', httpPort, 'http-console', 'yes');
  const url = `http://127.0.0.1:${httpPort}/`;
  const page = await openConsole(t, url);
  await page.getByText(`Node 127.0.0.1:${dead.port} is down.`).waitFor();
  await page.getByText(/^Primary \S+ has no replica to fail over to/).waitFor();
  await page.getByText('3 in 3 shards').waitFor();
  await page.getByRole('heading', { name: 'This node' }).waitFor();
  assert.equal(await page.locator('.fact', { hasText: 'Backups' }).textContent(), 'Backupsoff');

  await page.goto(`${url}#/keys`);
  await page.getByText('3 found; scanned 3 of 3 keys').waitFor();
  assert.equal(await page.getByRole('alert').count(), 0);

  await page.goto(`${url}#/topology`);
  await page.getByRole('button', { name: `127.0.0.1:${own.port} primary` }).click();
  await page.getByRole('button', { name: 'Migrate slots…' }).click();
  const target = page.getByRole('combobox', { name: 'Target' });
  const offered = await target.getByRole('option').allTextContents();
  assert.equal(offered.length, 2);
  assert.ok(offered.every((text) => !text.includes(`:${dead.port},`)));

  // Make the target refuse the migration. The source still accepts the command, and the migration
  // fails afterwards.
  const refusing = await Client.connect(t, third.port);
  await refusing.run('ACL', 'SETUSER', 'default', '-cluster|syncslots');
  await target.selectOption({
    index: offered.findIndex((text) => text.includes(`:${third.port},`)),
  });
  await page.getByRole('button', { name: 'Start migration' }).click();
  await page
    .getByRole('alert')
    .getByText(/migration of .* failed: /)
    .waitFor();
});

test('the key list names a node whose keys it lacks, and has all others', { skip }, async (t) => {
  const { startCluster } = (await import(packaged)) as typeof Api;
  const cluster = await startCluster({ primaries: 3, replicas: 0 });
  t.after(() => cluster.close());
  // The search goes through the nodes in the order of their addresses.
  const nodes = [...cluster.primaries].sort((one, other) => one.port - other.port);
  for (const key of ['a', 'b', 'c']) {
    const client = await Client.connect(t, cluster.primaryOf(key).port);
    await client.run('SET', key, '1');
  }
  await nodes[0].kill();
  const httpPort = String(await freePort());
  const client = await Client.connect(t, nodes[1].port);
  await client.run('CONFIG', 'SET', 'http-port', httpPort, 'http-console', 'yes');
  const page = await openConsole(t, `http://127.0.0.1:${httpPort}/`, '#/keys');
  const warning = page.getByText(`Keys on 127.0.0.1:${nodes[0].port} are missing`);
  await page.getByText('2 found').waitFor();
  await warning.waitFor();
  await page.getByRole('button', { name: 'Largest' }).click();
  await page.getByText('Scanned 2 keys').waitFor();
  await warning.waitFor();
});

test('the analysis of memory warns of a slot that is moving, and goes on', { skip }, async (t) => {
  const { startCluster } = (await import(packaged)) as typeof Api;
  const cluster = await startCluster({ primaries: 3, replicas: 0 });
  t.after(() => cluster.close());
  const [from, to] = ['a', 'b'].map((key) => cluster.primaryOf(key).port);
  const [source, target] = await Promise.all([from, to].map((port) => Client.connect(t, port)));
  await source.run('MSET', '{a}1', '1', '{a}2', '2');
  await target.run('SET', 'b', '3');
  const ids = [await source.run('CLUSTER', 'MYID'), await target.run('CLUSTER', 'MYID')];
  const slot = await source.run('CLUSTER', 'KEYSLOT', 'a');
  await target.run('CLUSTER', 'SETSLOT', slot, 'IMPORTING', ids[0]);
  await source.run('CLUSTER', 'SETSLOT', slot, 'MIGRATING', ids[1]);
  const migrate = (key: string) => source.run('MIGRATE', '127.0.0.1', `${to}`, key, '0', '60000');
  assert.equal(await migrate('{a}1'), 'OK');
  const httpPort = String(await freePort());
  await source.run('CONFIG', 'SET', 'http-port', httpPort, 'http-console', 'yes');
  const page = await openConsole(t, `http://127.0.0.1:${httpPort}/`, '#/keys?tab=memory');
  await page.getByText('Measured 2 keys').waitFor();
  await page.getByText(/may be missing from this list: slots were moving/).waitFor();
  for (const node of [target, source])
    await node.run('ACL', 'SETUSER', 'default', '-cluster|nodes');
  await page.getByRole('button', { name: 'Measure again' }).click();
  await page.getByText(`Keys on 127.0.0.1:${to} may be missing from this list: slots`).waitFor();
  for (const node of [target, source]) await node.run('ACL', 'SETUSER', 'default', '+@all');
  await migrate('{a}2');
  for (const node of [target, source]) await node.run('CLUSTER', 'SETSLOT', slot, 'NODE', ids[1]);
  await page.getByRole('button', { name: 'Measure again' }).click();
  await page.getByText('Measured all 3 keys').waitFor();
});

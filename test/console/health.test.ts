/** Drives servers into the states in which they refuse commands, and checks the overview. */
import assert from 'node:assert/strict';
import { mkdirSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type * as Api from 'starling';
import { freePort } from '../system/ports.ts';
import { Client, scratchDirectory, startServer } from '../system/program.ts';
import { openConsole, type Page, skip, startConsole } from './browser.ts';
import { cli } from './redis-cli.ts';

const packaged = new URL('../../dist/package/index.js', import.meta.url).href;
const noSlowLog = ['--slowlog-log-slower-than', '-1'];

/** A reload saves the wait for the next poll. */
async function shows(page: Page, text: RegExp | string): Promise<void> {
  await page.reload();
  await page.getByRole('list', { name: 'Needs attention' }).getByText(text).first().waitFor();
  assert.equal(await page.getByText('No problems detected').count(), 0);
}

async function showsHealth(page: Page): Promise<void> {
  await page.reload();
  await page.getByText('No problems detected').waitFor();
}

async function refuses(port: number, command: string, code: string): Promise<void> {
  const endMs = Date.now() + 30_000;
  while (!(await cli(port, command)).includes(code)) assert.ok(Date.now() < endMs, code);
}

async function consoleOf(t: TestContext, port: number): Promise<Page> {
  const httpPort = await freePort();
  await cli(port, `CONFIG SET http-port ${httpPort} http-console yes slowlog-log-slower-than -1`);
  await cli(port, 'SLOWLOG RESET');
  return openConsole(t, `http://127.0.0.1:${httpPort}/`);
}

test('a server that refuses commands is shown with the error that clients get', {
  skip,
}, async (t) => {
  const directory = scratchDirectory(t);
  const { port, url } = await startConsole(t, [
    ...noSlowLog,
    '--dir',
    directory,
    '--save',
    '3600 1',
  ]);
  const page = await openConsole(t, url);
  await page.getByText('No problems detected').waitFor();
  const nowhere = await freePort();
  const states = [
    ['NOREPLICAS', 'CONFIG SET min-replicas-to-write 1', 'CONFIG SET min-replicas-to-write 0'],
    ['OOM', 'CONFIG SET maxmemory 1 maxmemory-policy volatile-lru', 'CONFIG SET maxmemory 0'],
    ['MASTERDOWN', `REPLICAOF 127.0.0.1 ${nowhere}`, 'REPLICAOF NO ONE'],
  ];
  await cli(port, 'CONFIG SET replica-serve-stale-data no');
  for (const [code, begin, end] of states) {
    await cli(port, begin);
    await refuses(port, code === 'MASTERDOWN' ? 'GET k' : 'SET k v', code);
    await shows(page, `are refused: ${code}`);
    await cli(port, end);
  }
  await cli(port, 'CLIENT PAUSE 600000 WRITE');
  await shows(page, 'Writes are paused');
  await cli(port, 'CLIENT UNPAUSE');
  await cli(port, 'CONFIG SET repl-sync-replicas 1');
  await shows(page, 'Writes are not confirmed');
  await cli(port, 'CONFIG SET repl-sync-replicas 0');

  mkdirSync(join(directory, 'dump.rdb'));
  await cli(port, 'BGSAVE');
  await refuses(port, 'SET k v', 'MISCONF');
  await shows(page, 'Writes are refused: MISCONF');
  rmdirSync(join(directory, 'dump.rdb'));
  await cli(port, 'SAVE');
  await showsHealth(page);
});

test("a replica's console is healthy until its primary refuses writes", { skip }, async (t) => {
  const primary = await startServer(t, ['--repl-diskless-sync-delay', '0']);
  const replicaOf = ['--replicaof', '127.0.0.1', String(primary.port)];
  const { url } = await startConsole(t, [...noSlowLog, ...replicaOf]);
  const client = await Client.connect(t, primary.port);
  await client.run('SET', 'k', 'v');
  assert.equal(await client.run('WAIT', '1', '0'), '1');
  const page = await openConsole(t, url);
  await page.getByText('No problems detected').waitFor();
  await client.run('CONFIG', 'SET', 'min-replicas-to-write', '2');
  await shows(page, `On 127.0.0.1:${primary.port}: Writes are refused: NOREPLICAS`);
});

test('a cluster with a slot that no node serves is not healthy', { skip }, async (t) => {
  const { startCluster } = (await import(packaged)) as typeof Api;
  const cluster = await startCluster({ primaries: 3, replicas: 0 });
  t.after(() => cluster.close());
  const { port } = cluster.nodes[0];
  const page = await consoleOf(t, port);
  await page.getByText('No problems detected').waitFor();
  await cli(port, 'CLUSTER DELSLOTS 0');
  await refuses(port, 'GET b', 'CLUSTERDOWN');
  await shows(page, 'Reads and writes are refused: CLUSTERDOWN');
  await cli(port, 'CONFIG SET cluster-allow-reads-when-down yes');
  await shows(page, /^Writes are refused: CLUSTERDOWN/);
  await cli(port, 'CONFIG SET cluster-require-full-coverage no');
  await refuses(port, 'SET b v', 'OK');
  await shows(page, 'No node serves 1 slot.');
});

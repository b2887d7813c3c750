/** Tests that what the console shows is complete and current, and that its controls work. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import type * as Api from 'starling';
import { shippedProgram } from '../../scripts/bundle.ts';
import type * as Embedded from '../../src/api/embedded/index.ts';
import { freePort } from '../system/ports.ts';
import { Client, scratchDirectory, startServer } from '../system/program.ts';
import { openConsole, openPage, type Page, skip, startConsole } from './browser.ts';
import { confirm, fill, openElement, press } from './dialogs.ts';
import { cli } from './redis-cli.ts';

const packaged = new URL('../../dist/package/index.js', import.meta.url).href;

async function enter(page: Page, lines: string): Promise<void> {
  const input = page.getByRole('textbox', { name: 'Command' });
  await input.fill(lines);
  await input.press('Enter');
}

test('a pasted transaction runs as a whole or not at all', { skip }, async (t) => {
  const { port, url } = await startConsole(t);
  await cli(port, 'SET k v');
  const page = await openConsole(t, url, '#/commands');
  const answers = page.getByRole('log').locator('article');
  await enter(page, 'MULTI\nDEL k\nDISCARD');
  await answers.nth(2).waitFor();
  assert.equal(await cli(port, 'EXISTS k'), '1');
  await enter(page, 'MULTI\nDEL k');
  await page.getByText('are sent when you enter EXEC').waitFor();
  assert.equal(await cli(port, 'EXISTS k'), '1');
  await enter(page, 'EXEC');
  await answers.nth(5).waitFor();
  assert.equal(await cli(port, 'EXISTS k'), '0');

  await enter(page, `NOSUCH\n${'INCR n\n'.repeat(150)}`);
  await answers.getByText('(integer) 150').waitFor();
  await answers.getByText("unknown command 'NOSUCH'").waitFor();
  await page.getByText('Not shown: the replies to 50 earlier commands').waitFor();
  const input = page.getByRole('textbox', { name: 'Command' });
  await input.fill('get');
  await input.press('Tab');
  assert.equal(await input.inputValue(), 'GET ');
});

test('an existing field is not replaced, and errors name no script', { skip }, async (t) => {
  const { port, url } = await startConsole(t);
  await cli(port, 'HSET h first 1 second 2');
  await cli(port, 'ZADD z 1 member');
  const page = await openConsole(t, url, '#/keys?key=h');
  await press(page, 'Add field…');
  await fill(page, { Field: 'first', Value: 'new' });
  assert.match(await confirm(page, 'Add'), /already exists/);
  await openElement(page, 'second');
  await fill(page, { Field: 'first' });
  assert.match(await confirm(page, 'Save'), /already exists/);
  assert.equal(await cli(port, 'HGETALL h'), '"first","1","second","2"');
  await page.goto(`${url}#/keys?key=z`);
  await press(page, 'Add member…');
  await fill(page, { Member: 'other', Score: 'many' });
  assert.equal(await confirm(page, 'Add'), 'ERR value is not a valid float');
});

test('a link and a copied command name their database', { skip }, async (t) => {
  const { port, url } = await startConsole(t);
  const fillBoth =
    "for db = 0, 3 do redis.call('SELECT', db) redis.call('SET', 'k', 'in' .. db) end";
  await cli(port, ['EVAL', fillBoth, '0']);
  const page = await openConsole(t, url, '#/keys?key=k');
  await page.locator('.value').getByText('in0').waitFor();
  await page.goto(`${url}#/keys?db=3&key=k`);
  await page.locator('.value').getByText('in3').waitFor();
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await press(page, 'Copy as command');
  await page.getByText('Copied').waitFor();
  assert.match(await page.evaluate('navigator.clipboard.readText()'), / -n 3 GET k$/);
});

test('every large element can be reached', { skip }, async (t) => {
  const { port, url } = await startConsole(t);
  const script = `for i = 1, 150 do
    redis.call('HSET', 'hash', i, string.rep('x', 30000))
    redis.call('SADD', 'set', i .. string.rep('x', 30000)) end
    redis.call('RPUSH', 'list', 'first', string.rep('x', 3000000), 'last')`;
  await cli(port, ['EVAL', script, '0']);
  const page = await openConsole(t, url, '#/keys?key=list');
  await page.getByText('Showing 3 of 3').waitFor();
  for (const key of ['hash', 'set']) {
    await page.goto(`${url}#/keys?key=${key}`);
    await page.getByText(/Showing [1-9]\d* of 150/).waitFor();
    await page.getByRole('table', { name: 'Elements' }).hover({ position: { x: 50, y: 60 } });
    const all = page.getByText('Showing 150 of 150');
    for (let turns = 0; (await all.count()) === 0; turns++) {
      assert.ok(turns < 2000, key);
      await page.mouse.wheel(0, 2000);
    }
  }
});

test('the lists follow edits, and a search finds odd names', { skip }, async (t) => {
  const { port, url } = await startConsole(t);
  await cli(port, ['MSET', 'a[1]', '1', '\0\xff', '2', 'old', '3', 'gone', '4']);
  const page = await openConsole(t, url, '#/keys?key=old');
  const keys = page.getByRole('table', { name: 'Keys' });
  await press(page, 'Rename…');
  await fill(page, { 'New name': 'renamed' });
  assert.equal(await confirm(page, 'Rename'), '');
  await keys.getByText('renamed').waitFor();
  assert.equal(await keys.getByText('old').count(), 0);
  await press(page, 'Set TTL…');
  await confirm(page, 'Set');
  await keys.getByText(/min|1 h/).waitFor();
  await cli(port, 'SET later 5');
  await press(page, 'Refresh the list');
  await keys.getByText('later').waitFor();
  for (const name of ['a[1]', '\\x00\\xff']) {
    await page.getByRole('searchbox').fill(name);
    await keys.getByText('later').waitFor({ state: 'detached' });
    await keys.getByText(name).waitFor();
  }
  await press(page, 'Memory');
  const bySize = page.getByRole('table', { name: 'Keys by size' });
  await bySize.getByText('gone').click();
  await page.getByRole('heading', { name: 'gone' }).waitFor();
  await press(page, 'Delete…');
  await confirm(page, 'Delete');
  await bySize.getByText('gone').waitFor({ state: 'detached' });
});

test("the manual's read-only user can measure the memory", { skip }, async (t) => {
  const { port, url } = await startConsole(t);
  await cli(port, 'MSET a 1 b 2');
  await cli(port, 'ACL SETUSER viewer on >secret ~* +@read +info +journal +select');
  const page = await openPage(t, `${url}#/keys?tab=memory`);
  await page.getByLabel('User').fill('viewer');
  await page.getByLabel('Password').fill('secret');
  await press(page, 'Log in');
  await page.getByText('Measured all 2 keys').waitFor();
});

test('a replica is promoted while its primary is down', { skip }, async (t) => {
  const primary = await startServer(t, ['--repl-diskless-sync-delay', '0']);
  const { port, program, url } = await startConsole(t, [
    ...['--replicaof', '127.0.0.1', String(primary.port)],
  ]);
  await program.line('Finished with success');
  primary.program.signal('SIGKILL');
  await primary.program.end();
  const page = await openConsole(t, url, '#/topology');
  await page
    .getByText(/no reply|not responding/i)
    .first()
    .waitFor();
  await page.getByRole('button', { name: `127.0.0.1:${port}` }).click();
  await press(page, 'Promote to primary…');
  await page.getByText('are lost').waitFor();
  assert.equal(await confirm(page, 'Fail over'), '');
  assert.match(await cli(port, 'ROLE'), /^"master"/);
});

test("a slow command's link leads to its client, and a cluster names its node", {
  skip,
}, async (t) => {
  const { startCluster } = (await import(packaged)) as typeof Api;
  const cluster = await startCluster({ primaries: 3, replicas: 0 });
  t.after(() => cluster.close());
  const [{ port }] = cluster.nodes;
  const httpPort = await freePort();
  await cli(port, `CONFIG SET http-port ${httpPort} http-console yes slowlog-log-slower-than 0`);
  const clients = await Promise.all([1, 2, 3].map(() => Client.connect(t, port)));
  for (const client of clients) await client.run('CLIENT', 'SETNAME', 'app');
  await clients[1].run('ECHO', 'marker');
  const id = await clients[1].run('CLIENT', 'ID');
  await cli(port, 'CONFIG SET slowlog-log-slower-than -1');
  const page = await openConsole(t, `http://127.0.0.1:${httpPort}/`, '#/commands?tab=slow');
  await page.getByText(`This shows only the node 127.0.0.1:${port}`).waitFor();
  await page.getByRole('row').filter({ hasText: 'marker' }).getByRole('button').click();
  await page.getByRole('dialog').getByRole('link', { name: 'Show client' }).click();
  const rows = page.getByRole('table', { name: 'Clients' }).getByRole('row', { name: 'app' });
  await rows.getByRole('cell', { name: id, exact: true }).waitFor();
  assert.equal(await rows.count(), 1);
  await press(page, 'Show all clients');
  await rows.nth(2).waitFor();
  await page.getByRole('link', { name: 'Overview' }).click();
  await page.getByText('slow commands cover only this node').waitFor();
});

test("an embedded database's console outlasts a restart of the application", {
  skip,
}, async (t) => {
  const { open } = (await import(packaged.replace(/index.js$/, 'embedded.js'))) as typeof Embedded;
  const directory = scratchDirectory(t);
  let db = await open(directory);
  const args = [await shippedProgram('starling-cli'), '--dir', directory, '--console'];
  const requester = spawn(process.execPath, args);
  try {
    await db.call('SET', 'before', '1');
    const [link] = await once(createInterface(requester.stdout), 'line');
    const page = await openPage(t, link);
    await page.getByRole('link', { name: 'Keys' }).click();
    await page.getByText('before').waitFor();
    assert.doesNotMatch(String(await page.locator('header.top').textContent()), /:0\b/);
    await db.close();
    db = await open(directory);
    await db.call('SET', 'after', '2');
    for (let tries = 0; (await page.getByText('after', { exact: true }).count()) === 0; tries++) {
      assert.ok(tries < 500);
      await press(page, 'Refresh the list');
    }
  } finally {
    requester.kill();
    await db.close();
  }
});

test('a transaction and SELECT outlast a visit to another view', { skip }, async (t) => {
  const { port, url } = await startConsole(t);
  await cli(port, 'SET k v');
  const page = await openConsole(t, url, '#/commands');
  await enter(page, 'SELECT 3\nMULTI');
  await page.getByText('are sent when you enter EXEC').waitFor();
  for (const name of ['Keys', 'Commands']) await page.getByRole('link', { name }).first().click();
  await enter(page, 'SET k other\nEXEC');
  await page.getByRole('log').getByText('QUEUED').waitFor();
  assert.equal(await cli(port, 'GET k'), '"v"');
});

test('a transaction whose reply is lost is not offered again', { skip }, async (t) => {
  const { port, url } = await startConsole(t);
  const page = await openConsole(t, url, '#/commands');
  await page.route('**/api/commands', async (route) => {
    if (!route.request().postData()?.includes('INCR')) return route.continue();
    // The browser sends the request again if its connection breaks.
    await route.fetch();
    await route.fulfill({ response: await route.fetch() });
  });
  await enter(page, 'MULTI\nINCR n\nEXEC');
  await page.getByText('Check whether the request has taken effect').waitFor();
  for (const name of ['Keys', 'Commands']) await page.getByRole('link', { name }).first().click();
  await page.getByText('Check whether the request has taken effect').waitFor();
  await enter(page, 'EXEC');
  await page.getByRole('log').getByText('EXEC without MULTI').waitFor();
  assert.equal(await cli(port, 'GET n'), '"1"');
});

test('a paste that ends during a visit to another view shows its effects', { skip }, async (t) => {
  const { port, url } = await startConsole(t);
  const page = await openConsole(t, url, '#/commands');
  await cli(port, 'CLIENT PAUSE 60000 WRITE');
  await enter(page, 'SET a 1\nSELECT 5');
  await page.getByRole('link', { name: 'Topology' }).first().click();
  await page.getByRole('textbox', { name: 'Command' }).waitFor({ state: 'hidden' });
  await cli(port, 'CLIENT UNPAUSE');
  await page.getByRole('link', { name: 'Commands' }).first().click();
  await page.getByText('db 5').waitFor();
  assert.equal(await page.getByRole('log').locator('article').count(), 2);
});

test('an edit outlasts a renewed TTL, and a refused one keeps its text', { skip }, async (t) => {
  const { port, url } = await startConsole(t);
  await cli(port, 'HSETEX h FIELDS 1 owner me');
  await cli(port, 'EXPIRE h 1000');
  const page = await openConsole(t, url, '#/keys?key=h');
  await press(page, 'Add field…');
  await fill(page, { Field: 'admin', Value: 'typed' });
  await page.clock.setFixedTime(Date.now() + 2_000_000);
  await cli(port, 'HSET h owner other');
  assert.match(await confirm(page, 'Add'), /changed by another client/);
  assert.equal(await cli(port, 'HLEN h'), '1');
  await page.getByRole('cell', { name: 'other' }).waitFor();
  await page.getByText('Your text is kept').waitFor();
  await press(page, 'Add field…');
  await press(page, 'Restore my text');
  await page.clock.setFixedTime(Date.now() + 4_000_000);
  await cli(port, 'EXPIRE h 5000');
  assert.equal(await confirm(page, 'Add'), '');
  assert.equal(await cli(port, 'HGET h admin'), '"typed"');
});

test('Delete spares a lock that another client has taken', { skip }, async (t) => {
  const { port, url } = await startConsole(t);
  await cli(port, 'SET lock mine EX 1000');
  const page = await openConsole(t, url, '#/keys?key=lock');
  await press(page, 'Delete…');
  await cli(port, 'SET lock your KEEPTTL');
  assert.match(await confirm(page, 'Delete'), /changed by another client/);
  await page.locator('.value').getByText('your').waitFor();
  await press(page, 'Delete…');
  assert.equal(await confirm(page, 'Delete'), '');
  assert.equal(await cli(port, 'EXISTS lock'), '0');
});

test('a user with key patterns edits their keys, also at maxmemory', { skip }, async (t) => {
  const { port, url } = await startConsole(t);
  await cli(port, 'MSET user:1 a log:1 entry');
  await cli(port, 'RPUSH user:jobs first second');
  await cli(port, ['EVAL', "redis.call('SET', 'user:ja', ('\\230\\151\\165'):rep(20000))", '0']);
  await cli(port, 'ACL SETUSER default resetkeys ~user:* %R~log:*');
  const page = await openConsole(t, url, '#/keys?key=user:1');
  await press(page, 'Edit…');
  await fill(page, { Value: 'b' });
  assert.equal(await confirm(page, 'Save'), '');
  await page.goto(`${url}#/keys?key=log:1`);
  await page.locator('.value').getByText('entry').waitFor();
  assert.equal(await page.getByRole('button', { name: '…' }).count(), 0);
  await page.goto(`${url}#/keys?key=user:ja`);
  await press(page, 'Next');
  await page
    .locator('.value')
    .getByText(/^日{9077}$/)
    .waitFor();
  await cli(port, 'CONFIG SET maxmemory 1');
  await page.goto(`${url}#/keys?key=user:jobs`);
  await openElement(page, 'second');
  await press(page, 'Remove…');
  assert.equal(await confirm(page, 'Remove'), '');
  assert.equal(await cli(port, 'LRANGE user:jobs 0 -1'), '"first"');
});

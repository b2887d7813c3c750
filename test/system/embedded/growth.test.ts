/** Tests that an application's memory and files stay bounded. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { scratchDirectory } from '../program.ts';
import { Application, open, testModes } from './application.ts';

testModes('the cache option evicts only the keys that it names', async (t, inline) => {
  await assert.rejects(open(':memory:', { cache: ['page:*'] }), /key prefixes/);
  const options = { cache: ['é:', 'page:'], directives: { maxmemory: '2mb' }, inline };
  const db = await open(scratchDirectory(t), options);
  await db.call('SET', 'lock', 'mine', 'EX', 1000);
  for (let i = 0; i < 40; i++) await db.call('SETRANGE', `é:${i}`, 100_000, 'x');
  assert.equal(await db.call('GET', 'lock'), 'mine');
  assert.ok((await db.call('DBSIZE')) < 22);
  await db.close();
});

test('an inline database returns its memory when it closes', async (t) => {
  const code = `
    const db = await open(':memory:', { inline: true });
    await db.call('SET', 'seed', 'x'.repeat(1e6));
    for (let i = 0; i < 100; i++) await db.call('COPY', 'seed', i);
    const before = process.memoryUsage.rss();
    await db.close();
    console.log((before - process.memoryUsage.rss()) / 1e6);`;
  const [status, megabytes] = await new Application(t, scratchDirectory(t), code).end();
  assert.equal(status, '0');
  // Other systems have to wait for a garbage collection.
  assert.ok(process.platform !== 'linux' || Number(megabytes) > 90, `${megabytes} MB`);
});

test('the next run does the rewrite that short runs never finish', async (t) => {
  const directory = scratchDirectory(t);
  const code = `
    const db = await open(directory, { inline: true });
    console.log(await db.call('DBSIZE'));
    for (let i = 0; i < 24; i++) await db.call('SET', i % 6, 'x'.repeat(1e6));
    process.exit();`;
  for (const keys of ['0', '6']) {
    assert.deepEqual(await new Application(t, directory, code).end(), ['0', keys]);
  }
  const home = join(directory, 'appendonlydir');
  const sizes = fs.readdirSync(home).map((name) => fs.statSync(join(home, name)).size);
  assert.ok(sizes.reduce((sum, size) => sum + size) < 31e6, `${sizes}`);
});

test("the directory of a killed ':memory:' database is removed, but no other", async (t) => {
  const home = scratchDirectory(t);
  const code = `
    Object.assign(process.env, { TMPDIR: directory, TEMP: directory });
    console.log((await open(':memory:', { inline: true })).directory);
    stay();`;
  const unmarked = join(home, 'starling-memory-new');
  fs.mkdirSync(unmarked);
  const [killed, living] = [new Application(t, home, code), new Application(t, home, code)];
  const paths = [await killed.line(), await living.line(), unmarked];
  await killed.kill();
  await new Application(t, home, code).line();
  assert.deepEqual(paths.map(fs.existsSync), [false, true, true]);
});

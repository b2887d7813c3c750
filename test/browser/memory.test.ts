/**
 * Opens a generated file in the playground, and compares its analysis with an independent count:
 * the test knows each key's prefix, type and TTL, and asks a server on Node.js for its size.
 *
 * With STARLING_THOROUGH=1, the file has two million keys.
 */
// biome-ignore-all lint/performance/useDomNodeTextContent: the tests check what a visitor sees
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { grouped } from '../../src/common/replies/units.ts';
import { type Page, skip } from '../console/browser.ts';
import { Client, scratchDirectory, startServer } from '../system/program.ts';
import { click, desktop, openPlayground } from './playground-page.ts';

/** Even the smaller file has more keys below `key:` than the list of keys holds at once. */
const count = process.env.STARLING_THOROUGH === '1' ? 2_000_000 : 140_000;
const batchKeys = 10_000;

interface Key {
  readonly name: string;
  readonly type: string;
  readonly hasTtl: boolean;
}

function keyAt(i: number): Key {
  if (i === 0) return { name: '=skewed', type: 'list', hasTtl: false };
  if (i % 10 === 0) return { name: `user:${i}:profile`, type: 'hash', hasTtl: false };
  return { name: `${i % 10 === 1 ? 'session' : 'key'}:${i}`, type: 'string', hasTtl: i % 10 === 1 };
}

const fill = `for i = tonumber(ARGV[1]), tonumber(ARGV[2]) do
  if i % 10 == 0 then redis.call('HSET', 'user:' .. i .. ':profile', 'name', i)
  elseif i % 10 == 1 then redis.call('SET', 'session:' .. i, string.rep('s', i % 97), 'EX', 40000)
  else redis.call('SET', 'key:' .. i, i) end
end`;
const fillList = `for i = 1, 20000 do redis.call('RPUSH', '=skewed', i) end
for i = 1, 10 do redis.call('RPUSH', '=skewed', string.rep('x', 1024 * 1024)) end`;

/** Returns the file, and the size of each key after the file has been loaded. */
async function generate(t: TestContext): Promise<{ path: string; sizes: number[] }> {
  const directory = scratchDirectory(t);
  const args = ['--dir', directory, '--enable-debug-command', 'yes'];
  const { port, program } = await startServer(t, args);
  const client = await Client.connect(t, port);
  await client.run('EVAL', fillList, '0');
  for (let at = 0; at < count; at += batchKeys) {
    await client.run('EVAL', fill, '0', String(at || 1), String(at + batchKeys - 1));
  }
  await client.run('DEBUG', 'RELOAD');
  const sizes: number[] = [];
  for (let at = 0; at < count; at += batchKeys) {
    const names = Array.from({ length: batchKeys }, (_, i) => keyAt(at + i).name);
    const measure = `local sizes = {}
      for i, name in ipairs(ARGV) do
        sizes[i] = redis.call('MEMORY', 'USAGE', name, 'SAMPLES', 0)
      end
      return table.concat(sizes, ' ')`;
    const reply = await client.run('EVAL', measure, '0', ...names);
    sizes.push(...String(reply).split(' ').map(Number));
  }
  program.signal('SIGKILL');
  await program.end();
  return { path: join(directory, 'dump.rdb'), sizes };
}

/** Returns the lines that the export of the totals must have. */
function totalsOf(sizes: readonly number[]): string[] {
  const totals = new Map<string, readonly [number, number]>();
  for (const [i, size] of sizes.entries()) {
    const { hasTtl, name, type } = keyAt(i);
    const prefix = `"""${name.slice(0, name.indexOf(':') + 1)}""",prefix`;
    const ttl = `${hasTtl ? '1 to 24 hours' : 'No TTL'},ttl`;
    for (const group of [prefix, `${type},type`, ttl, '0,database']) {
      const [keys, bytes] = totals.get(group) ?? [0, 0];
      totals.set(group, [keys + 1, bytes + size]);
    }
  }
  return [...totals].flatMap((row) => row.join()).sort();
}

async function exported(page: Page, button: string): Promise<string[]> {
  const [download] = await Promise.all([page.waitForEvent('download'), click(page, button)]);
  const text = readFileSync(await download.path(), 'utf8');
  return text.split('\r\n').slice(1, -1);
}

/** Continues the list of keys to its end. Returns how many keys it has shown. */
async function listAll(page: Page): Promise<number> {
  const status = page.locator('.side .status');
  const table = page.getByRole('table', { name: 'Keys', exact: true });
  for (let shown = 0; ;) {
    await status.filter({ hasText: /found/, hasNotText: 'Stop' }).waitFor();
    const text = await status.innerText();
    if (!text.includes('Continue')) shown += Number(await table.getAttribute('aria-rowcount')) - 1;
    if (!/Continue|Next keys/.test(text)) return shown;
    await status.getByRole('button').click();
    await status.filter({ hasNotText: /^(.*keys)/.exec(text)?.[1] ?? text }).waitFor();
  }
}

test('the totals of a large file are exact, and every view reaches all keys', {
  skip,
}, async (t) => {
  const { path, sizes } = await generate(t);
  const page = await openPlayground(t, 'keys', desktop);
  page.setDefaultTimeout(280_000);
  await page.getByText('this is the sample data').waitFor();
  await page.evaluate(`globalThis.shares = new Set(); globalThis.longestMs = 0;
    new MutationObserver(() => shares.add(document.querySelector('.memory progress')?.value))
      .observe(document.body, { subtree: true, childList: true, attributes: true });
    new PerformanceObserver((list) => {
      longestMs = Math.max(longestMs, ...list.getEntries().map((entry) => entry.duration));
    }).observe({ type: 'longtask' })`);
  const startMs = performance.now();
  await page.locator('input[type=file]').setInputFiles(path);
  await page.getByText(`Measured all ${grouped(count)} keys`).waitFor();
  const bySize = page.getByRole('table', { name: 'Keys by size' }).locator('tr.opens');
  assert.match(await bySize.first().innerText(), /^=skewed\s+list\s+1\d(\.\d)? MB\s+none/);
  t.diagnostic(`loaded and analyzed in ${Math.round(performance.now() - startMs)} ms`);
  assert.ok((await page.evaluate<number>('shares.size')) > 2, 'the page drew during the scan');
  assert.deepEqual((await exported(page, 'Export totals')).sort(), totalsOf(sizes));

  const rows = await exported(page, 'Export keys');
  const expected = new Set(
    sizes.map((size, i) => `"""${keyAt(i).name}""",0,${keyAt(i).type},${size}`),
  );
  assert.ok(rows.every((row) => expected.delete(row.replace(/,\d*$/, ''))));
  assert.equal(expected.size, 0);
  const pages = page.getByRole('group', { name: 'Pages of keys' });
  await pages.getByLabel('Page').fill(String(count / 100));
  await pages.getByLabel('Page').press('Enter');
  await bySize.getByText(`${rows[count - 100].split('"""')[1]}`, { exact: true }).waitFor();

  await click(page, 'No TTL');
  await page.getByRole('row', { name: /^session:/ }).waitFor({ state: 'detached' });
  await page.getByRole('table', { name: 'Memory by prefix' }).getByText('user:').click();
  await page.getByText(`of ${grouped(Math.ceil((count / 10 - 1) / 12))}`).waitFor();
  await bySize.first().click();
  await page.getByRole('table', { name: 'Elements' }).getByText('name').waitFor();

  await click(page, 'Largest');
  await page
    .locator('.side .status')
    .filter({ hasText: /Scanned (.+) of \1 keys/, hasNotText: 'Stop' })
    .waitFor();
  assert.match(await page.locator('.side tr.opens').first().innerText(), /^=skewed\s+list\s+1\d/);
  await page.getByRole('button', { name: 'All', exact: true }).click();
  await page.getByRole('button', { name: /^▸ key: [\d.]+ [kM]$/ }).click();
  await page.getByRole('button', { name: 'Continue' }).waitFor();
  assert.equal(await listAll(page), 0.8 * count);
  t.diagnostic(`the longest task of the page took ${await page.evaluate('longestMs')} ms`);
});

/**
 * Tests searching, viewing and editing keys in the console, and checks the results against the
 * server's data.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { Client } from '../system/program.ts';
import { openConsole, openPage, skip, startConsole } from './browser.ts';

test('a user logs in with a password, and out again', { skip }, async (t) => {
  const { port, url } = await startConsole(t, ['--requirepass', 'secret']);
  const client = await Client.connect(t, port);
  assert.equal(await client.run('AUTH', 'secret'), 'OK');
  const page = await openPage(t, url);
  await page.getByLabel('Password').fill('wrong');
  await page.getByRole('button', { name: 'Log in' }).click();
  await page.getByText('WRONGPASS').waitFor();
  await page.getByLabel('Password').fill('secret');
  await page.getByRole('button', { name: 'Log in' }).click();
  await page.getByRole('button', { name: 'Log out' }).click();
  await page.getByLabel('Password').waitFor();
});

test('names and values that look like markup stay text', { skip }, async (t) => {
  const { port, url } = await startConsole(t);
  const client = await Client.connect(t, port);
  const markup = '<img src=x onerror="document.title=1"><script>document.title=1</script>';
  await client.run('HSET', markup, markup, markup);
  await client.run('SET', '\x00\xff\u0001', '\x00\xfe\r\n');
  await client.run('SET', 'a\xe2\x80\xaeb', 'x');
  const page = await openConsole(t, url, '#/keys');
  const keys = page.getByRole('table', { name: 'Keys' });
  await keys.getByText(markup).click();
  const elements = page.getByRole('table', { name: 'Elements' });
  await elements.getByText(markup).first().waitFor();
  assert.equal(await elements.getByText(markup).count(), 2);
  assert.equal(await page.locator('img, main script').count(), 0);
  await keys.getByText('\\x00\\xff\\x01').click();
  await page.getByText('\\x00\\xfe\\r').waitFor();
  await keys.getByText('a\\xe2\\x80\\xaeb').waitFor();
});

test('binary values are edited with escapes, and nothing else changes', {
  skip,
}, async (t) => {
  const { port, url } = await startConsole(t);
  const client = await Client.connect(t, port);
  await client.run('SET', 'k', '\x00é\r\n\\"', 'EX', '1000');
  const page = await openConsole(t, url, '#/keys?key=k');
  await page.getByRole('button', { name: 'Edit…' }).click();
  const field = page.getByRole('textbox', { name: 'Value' });
  const before = await field.inputValue();
  await field.fill(`${before}\\x01`);
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  assert.equal(await client.run('GET', 'k'), '\x00é\r\n\\"\x01');
  assert.ok(Number(await client.run('TTL', 'k')) > 900);
});

test('a value that another client has changed is not overwritten', {
  skip,
}, async (t) => {
  const { port, url } = await startConsole(t);
  const client = await Client.connect(t, port);
  await client.run('RPUSH', 'jobs', 'first', 'second');
  const page = await openConsole(t, url, '#/keys?key=jobs');
  await page.getByRole('button', { name: '1', exact: true }).click();
  await client.run('LPUSH', 'jobs', 'new');
  await page.getByRole('textbox', { name: 'Value' }).fill('changed');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByText('was changed by another client').waitFor();
  client.send('LRANGE', 'jobs', '0', '-1');
  const reply = await client.next();
  assert.ok(reply.is === 'array');
  assert.deepEqual(
    reply.items.map((item) => item.is === 'bulk' && Buffer.from(item.bytes).toString()),
    ['new', 'first', 'second'],
  );
});

test('pasted lines are separate commands, and Memory covers all databases', {
  skip,
}, async (t) => {
  const { port, url } = await startConsole(t);
  const client = await Client.connect(t, port);
  const fill = "for i = 1, 30000 do redis.call('HSET', 'big:hash', i, string.rep('x', i % 99)) end";
  await client.run('EVAL', fill, '0');
  const page = await openConsole(t, url, '#/commands');
  const input = page.getByRole('textbox', { name: 'Command' });
  await input.fill('SET a:1 x\nSELECT 3\nSET a:1 y EX 5000');
  await input.press('Enter');
  await page.getByRole('log').locator('article').nth(2).waitFor();
  assert.equal(await client.run('GET', 'a:1'), 'x');

  await page.getByRole('link', { name: 'Keys' }).click();
  await page.getByRole('button', { name: 'Memory' }).click();
  await page.getByText('Measured all 3 keys').waitFor();
  const exact = Number(await client.run('MEMORY', 'USAGE', 'big:hash', 'SAMPLES', '0'));
  const byPrefix = page.getByRole('table', { name: 'Memory by prefix' });
  await byPrefix.getByTitle(`${exact.toLocaleString('en-US')} bytes`).waitFor();
  await page.getByRole('button', { name: '1 to 24 hours' }).click();
  await byPrefix.getByText('big:').waitFor({ state: 'detached' });
  await page.getByRole('table', { name: 'Keys by size' }).getByText('a:1').click();
  await page.locator('.value').getByText('y', { exact: true }).waitFor();
});

/** Opens an element, fills in fields by their labels, and saves. */
async function edit(
  page: Page,
  element: string,
  values: Readonly<Record<string, string>>,
): Promise<void> {
  await page
    .getByRole('table', { name: 'Elements' })
    .getByRole('button', { name: element, exact: true })
    .click();
  for (const [name, value] of Object.entries(values)) {
    await page.getByRole('textbox', { name }).fill(value);
  }
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
}

for (const [how, rule] of [
  ['with', '+eval'],
  ['without', '-eval'],
]) {
  test(`edits keep the TTLs of hash fields and keys, ${how} scripts`, { skip }, async (t) => {
    const { port, url } = await startConsole(t);
    const client = await Client.connect(t, port);
    const time = '4000000000123';
    await client.run('HSETEX', 'h', 'PXAT', time, 'FIELDS', '1', 'token', 'old');
    await client.run('PEXPIREAT', 'h', time);
    await client.run('ACL', 'SETUSER', 'default', rule);
    const page = await openConsole(t, url, '#/keys?key=h');
    await page
      .getByRole('row')
      .filter({ hasText: /token.*old.*\d+ d/ })
      .waitFor();
    await edit(page, 'token', { Value: 'new' });
    await page.getByRole('cell', { name: 'new', exact: true }).waitFor();
    await edit(page, 'token', { Field: 'renamed' });
    client.send('HPEXPIRETIME', 'h', 'FIELDS', '2', 'token', 'renamed');
    const reply = await client.next();
    assert.ok(reply.is === 'array');
    assert.deepEqual(
      reply.items.map((item) => item.is === 'integer' && String(item.value)),
      ['-2', time],
    );
    assert.equal(await client.run('HGET', 'h', 'renamed'), 'new');
    assert.equal(String(await client.run('PEXPIRETIME', 'h')), time);
  });
}

test('arrays, vector sets and consumer groups are shown', { skip }, async (t) => {
  const { port, url } = await startConsole(t);
  const client = await Client.connect(t, port);
  await client.run('ARSET', 'sparse', '5', 'five');
  await client.run('ARSET', 'sparse', '18446744073709551614', 'last');
  for (let i = 10; i < 35; i++) {
    await client.run('VADD', 'points', 'VALUES', '2', '1', '0.5', `p${i}`, 'NOQUANT');
  }
  await client.run('XADD', 'orders', '1-1', 'item', 'book');
  await client.run('XGROUP', 'CREATE', 'orders', 'billing', '0');
  await client.run('XREADGROUP', 'GROUP', 'billing', 'worker-1', 'STREAMS', 'orders', '>');
  const page = await openConsole(t, url, '#/keys');
  const open = (key: string) => page.getByRole('table', { name: 'Keys' }).getByText(key).click();

  await open('sparse');
  await edit(page, '18446744073709551614', { Value: 'edited' });
  assert.equal(await client.run('ARGET', 'sparse', '18446744073709551614'), 'edited');

  await open('points');
  await page.getByText('Showing 25 of 25').waitFor();
  await page
    .getByRole('row')
    .filter({ hasText: /p10.*1, 0\.5/ })
    .waitFor();
  await edit(page, 'p10', { Attributes: '{"year":1999}' });
  assert.equal(await client.run('VGETATTR', 'points', 'p10'), '{"year":1999}');

  await open('orders');
  await page.getByRole('table', { name: 'Consumer groups' }).getByText('billing').click();
  await page.getByRole('table', { name: 'Consumers' }).getByText('worker-1').waitFor();
});

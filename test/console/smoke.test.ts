/** What CI runs in a browser if a change touches neither the pages nor the console's service. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listen, scriptPage, withLibrary } from '../browser/site.ts';
import { smoke, smokeResults } from '../browser/smoke.ts';
import { Client } from '../system/program.ts';
import { openConsole, openPage, skip, startConsole } from './browser.ts';

test('the console shows a value, and saves an edit', { skip }, async (t) => {
  const { port, url } = await startConsole(t);
  const client = await Client.connect(t, port);
  await client.run('SET', 'k', 'old');
  const page = await openConsole(t, url, '#/keys?key=k');
  await page.getByRole('button', { name: 'Edit…' }).click();
  const field = page.getByRole('textbox', { name: 'Value' });
  assert.equal(await field.inputValue(), 'old');
  await field.fill('new');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  assert.equal(await client.run('GET', 'k'), 'new');
});

test('the server runs in a page', { skip }, async (t) => {
  const page = await openPage(t, await listen(t, withLibrary({ 'index.html': scriptPage })));
  assert.deepEqual(await page.evaluate(`(${smoke})(Starling.open)`), smokeResults);
});

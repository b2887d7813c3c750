/** Makes `docs/images/playground.png`: the election that follows a partition in Raft mode. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { click, desktop, openPlayground } from './playground-page.ts';

const path = join(import.meta.dirname, '../../docs/images/playground.png');

// The helpers clean up at the end of a test.
test('take the picture of the playground', async (t) => {
  const page = await openPlayground(t, 'partition-raft', { ...desktop, deviceScaleFactor: 1.5 });
  await page
    .locator('.counters dd')
    .first()
    .filter({ hasText: /^([2-9]\d|\d{3})$/ })
    .waitFor();
  await click(page, 'Cut off the leader');
  await page.getByRole('button', { name: 'Watch the client' }).waitFor();
  assert.equal(await page.locator('[data-counter=lost]').textContent(), '0');
  await page.screenshot({ path });
});

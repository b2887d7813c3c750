/** Makes `docs/images/playground.png`: the partition under Sentinel, while it has two primaries. */
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { playgroundFiles, playgroundSite } from '../../scripts/playground.ts';
import { openPage } from '../console/browser.ts';
import { listen } from './site.ts';

const path = fileURLToPath(new URL('../../../docs/images/playground.png', import.meta.url));

// The helpers clean up at the end of a test.
test('take the picture of the playground', async (t) => {
  const root = await listen(t, playgroundSite(await playgroundFiles()));
  const options = { viewport: { width: 1280, height: 800 }, deviceScaleFactor: 1.5 };
  const page = await openPage(t, `${root}playground/#/partition-sentinel`, options);
  await page.getByRole('button', { name: 'Cut off the primary' }).click();
  await page.getByRole('button', { name: 'Heal the partition' }).waitFor();
  const input = page.getByRole('combobox', { name: 'Command', exact: true });
  const lost = /write:\d+/.exec(String(await page.locator('.counters').textContent()));
  for (const [i, node] of ['node-1', 'node-2'].entries()) {
    await page.getByLabel('Send a command to').selectOption(node);
    await input.fill(`EXISTS ${lost}`);
    await input.press('Enter');
    await page.getByRole('log').locator('pre').nth(i).waitFor();
  }
  await input.blur();
  await page.screenshot({ path });
});

/**
 * Opens the playground in Chromium.
 *
 * (1) The test fails if the page or a worker requests anything but the playground's own files.
 */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { playgroundFiles, playgroundSite } from '../../scripts/playground.ts';
import { openPage, type Page } from '../console/browser.ts';
import { listen } from './site.ts';

const files = await playgroundFiles();

export const desktop = { viewport: { width: 1280, height: 800 } };
export const phone = { viewport: { width: 390, height: 664 }, hasTouch: true, isMobile: true };

export async function openPlayground(
  t: TestContext,
  view: string,
  device: object = desktop,
): Promise<Page> {
  const root = await listen(t, playgroundSite(files));
  const page = await openPage(t, 'about:blank', {
    ...device,
    permissions: ['clipboard-read', 'clipboard-write'],
    // Animations cost a software renderer much CPU time.
    reducedMotion: 'reduce',
  });
  page.setDefaultTimeout(120_000);
  const others: string[] = [];
  page.context().on('request', (request) => {
    const isOwn = request.url().startsWith(`${root}playground/`) && request.method() === 'GET';
    if (!isOwn) others.push(request.url());
  });
  t.after(() => assert.deepEqual(others, []));
  await page.goto(`${root}playground/#/${view}`);
  return page;
}

export const click = (page: Page, name: string): Promise<void> =>
  page.getByRole('button', { name }).first().click();

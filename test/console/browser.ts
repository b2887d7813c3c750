/**
 * Runs the system's Chromium in headless mode for the console tests.
 *
 * (1) A script error or a Content Security Policy violation on any page is recorded, and makes the
 *     test fail at its end.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { after, type TestContext } from 'node:test';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { freePort } from '../system/ports.ts';
import { type Program, startServer } from '../system/program.ts';

export type { Page };

/** Keeps Chromium's own services from making requests. */
const quiet = ['--disable-background-networking', '--disable-component-update', '--disable-sync'];
const names = ['chromium', 'chromium-browser', 'google-chrome'];
const executablePath = names
  .map((name) => spawnSync('which', [name], { encoding: 'utf8' }).stdout.trim())
  .find((path) => path !== '');

/** The `skip` option for tests that need the browser. */
export const skip = executablePath === undefined ? 'no Chromium is installed' : false;

/** Chromium's sandbox refuses to run as root. */
export const launchOptions = {
  executablePath: executablePath ?? '',
  args: ['--no-sandbox', '--disable-quic', ...quiet],
};

let browser: Promise<Browser> | undefined;
after(async () => (await browser)?.close());

export interface Console {
  readonly program: Program;
  /** The server's RESP port. */
  readonly port: number;
  readonly url: string;
}

/** A server with a console. */
export async function startConsole(t: TestContext, args: readonly string[] = []): Promise<Console> {
  const httpPort = await freePort();
  const all = ['--http-port', String(httpPort), '--http-console', 'yes', ...args];
  const { port, program } = await startServer(t, all);
  return { program, port, url: `http://127.0.0.1:${httpPort}/` };
}

/** Opens a page in a new browser context, without logging in. */
export async function openPage(
  t: TestContext,
  url: string,
  options: BrowserContextOptions = {},
): Promise<Page> {
  assert(executablePath !== undefined);
  browser ??= chromium.launch(launchOptions);
  const context = await (await browser).newContext(options);
  const page = await context.newPage();
  const wrong: string[] = [];
  page.on('pageerror', (error) => wrong.push(String(error)));
  page.on('console', (message) => {
    if (/content security policy/i.test(message.text())) wrong.push(message.text());
  });
  t.after(async () => {
    await context.close();
    assert.deepEqual(wrong, []);
  });
  await page.goto(url);
  return page;
}

/** Opens a page and logs in as the default user, which has no password. */
export async function openConsole(t: TestContext, url: string, view = ''): Promise<Page> {
  const page = await openPage(t, url + view);
  await page.getByRole('button', { name: 'Open the console' }).click();
  await page.getByRole('navigation', { name: 'Views' }).waitFor();
  return page;
}

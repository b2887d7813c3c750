/** Drives the playground in Chromium, at the sizes of a desktop and of a phone. */
// biome-ignore-all lint/performance/useDomNodeTextContent: the tests check what a visitor sees
import assert from 'node:assert/strict';
import { truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { ScenarioName } from '../../src/apps/playground/model/catalog.ts';
import { examples } from '../../src/apps/playground/model/samples.ts';
import { type Page, skip } from '../console/browser.ts';
import { Client, scratchDirectory, startServer } from '../system/program.ts';
import { click, desktop, openPlayground, phone } from './playground-page.ts';

const redisFile = join(import.meta.dirname, '../golden/rdb/redis-7.2.rdb');

/** Returns the reply to the command that `send` causes. */
async function replyAfter(page: Page, send: () => Promise<void>): Promise<string> {
  const exchanges = page.getByRole('log').locator('article');
  const count = await exchanges.count();
  await send();
  return exchanges.nth(count).locator('pre').innerText();
}

function run(page: Page, line: string): Promise<string> {
  const input = page.getByRole('textbox', { name: 'Command', exact: true });
  return replyAfter(page, () => input.fill(line).then(() => input.press('Enter')));
}

const lostOf = async (page: Page): Promise<number> =>
  Number(await page.locator('[data-counter=lost]').innerText());

/** Checks that the whole drawing, the explanation and its button are on the screen. */
async function assertInSight(page: Page): Promise<void> {
  const parts = await page.locator('.drawing button, .guide > p, .guide .main').all();
  const { height = 0, width = 0 } = page.viewportSize() ?? {};
  for (const box of await Promise.all(parts.map((part) => part.boundingBox()))) {
    const isInside =
      box && box.y >= 0 && box.y + box.height <= height && box.x + box.width <= width;
    assert.ok(isInside, `${JSON.stringify(box)} in ${await page.locator('.guide').innerText()}`);
  }
}

/** Returns the guide's explanations. It continues with the keyboard, whose focus must stay. */
async function follow(page: Page): Promise<string> {
  const guide = page.getByRole('region', { name: 'Guide' });
  await click(page, '25×');
  await guide.getByRole('button').focus();
  await page.evaluate("document.querySelector('main').scrollTo(0, 0)");
  for (let step = 2; (await guide.getAttribute('data-state')) === 'waiting'; step++) {
    await assertInSight(page);
    await page.keyboard.press('Enter');
    await guide.getByRole('heading', { name: new RegExp(`Step ${step}|Outcome`) }).waitFor();
  }
  assert.equal(await guide.getAttribute('data-state'), 'finished');
  await assertInSight(page);
  const manual = await guide.getByRole('link', { name: 'Read the manual' }).getAttribute('href');
  const response = await page.request.get(new URL(manual ?? '', page.url()).href);
  const headings = (await response.text()).toLowerCase().replaceAll(' ', '-').split('\n');
  assert.ok(headings.some((line) => line.endsWith(`#-${manual?.split('#')[1]}`)));
  return (await guide.textContent()) ?? '';
}

/** Stops the clock, opens the run's link, and checks that the page then shows the same again. */
async function assertReplays(page: Page): Promise<void> {
  const shown = (): Promise<string[]> =>
    page.locator('.counters, .drawing, .events ol, .transcript, .guide > p').allInnerTexts();
  await page.getByRole('button', { name: 'Run clock' }).waitFor();
  const before = await shown();
  await click(page, 'Copy link');
  await page.getByText('Copied').waitFor();
  const link = await page.evaluate<string>('navigator.clipboard.readText()');
  await page.goto('about:blank');
  await page.goto(link);
  const ended = page.getByText('It matched the original run exactly');
  const skipper = page.getByRole('button', { name: 'Skip to the end' });
  await ended.or(skipper).waitFor();
  // A short replay may end at any moment, so this must not wait for the button.
  await page.evaluate("document.querySelector('.replay button')?.click()");
  await ended.waitFor();
  assert.deepEqual(await shown(), before);
}

test('the prompt runs its examples, gives hints, and keeps text as text', { skip }, async (t) => {
  const page = await openPlayground(t, '');
  await page.getByText(/is ready, with \d+ keys/).waitFor();
  // The page says so after the replies to the commands that store the sample data.
  t.diagnostic(
    `ready ${await page.evaluate('Math.round(performance.now())')} ms after the request`,
  );
  for (const [title] of examples) {
    assert.doesNotMatch(await replyAfter(page, () => click(page, title)), /error|nil|empty/, title);
  }
  const replies: string[] = [];
  for (const line of ['MULTI', 'INCR visits', 'EXEC']) replies.push(await run(page, line));
  assert.deepEqual(replies, ['OK', 'QUEUED', '1) (integer) 2']);
  assert.match(await run(page, 'SUBSCRIBE news'), /not supported in the playground/);
  await page.getByRole('textbox', { name: 'Command' }).fill('ZADD board ');
  await page.getByText('score member').waitFor();
  const input = page.getByRole('textbox', { name: 'Command' });
  await input.clear();
  const pasted = `${'INCR pasted\r\n'.repeat(40)}\r\nGET "open\r\nDEL pasted`;
  await page.evaluate(`navigator.clipboard.writeText(${JSON.stringify(pasted)})`);
  await input.press('ControlOrMeta+v');
  await input.press('Enter');
  await page.getByText('(integer) 40').waitFor();
  assert.equal(await input.inputValue(), 'GET "open\nDEL pasted');

  const markup = '<img src=x onerror=alert(1)>';
  await run(page, `SET "${markup}" "${markup}"`);
  assert.equal(await run(page, `GET "${markup}"`), `"${markup}"`);
  await page.getByRole('link', { name: 'Open dump.rdb' }).click();
  await click(page, markup);
  await page.locator('.value').getByText(markup).waitFor();
  assert.equal(await page.locator('img').count(), 0);
});

test('a file of 100 MB opens, and a damaged or oversized one is refused', { skip }, async (t) => {
  const directory = scratchDirectory(t);
  const args = ['--dir', directory, '--enable-debug-command', 'yes', '--rdbcompression', 'no'];
  const { port, program } = await startServer(t, args);
  const client = await Client.connect(t, port);
  await client.run('DEBUG', 'POPULATE', '20000', 'key', '5000');
  await client.run('SETRANGE', 'largest', '5000000', '!');
  await client.run('SAVE');
  program.signal('SIGKILL');
  await program.end();

  const page = await openPlayground(t, 'keys');
  const input = page.locator('input[type=file]');
  await input.setInputFiles(redisFile);
  await page.getByText(/Loaded \d+ keys from redis-7.2.rdb/).waitFor();
  // Polling could miss a quick load.
  await page.evaluate(`new MutationObserver(() => {
    globalThis.share = document.querySelector('progress')?.value ?? globalThis.share;
  }).observe(document.body, { subtree: true, childList: true, attributes: true })`);
  await input.setInputFiles(join(directory, 'dump.rdb'));
  await page.getByText('from dump.rdb (100 MB)').waitFor();
  assert.equal(await page.evaluate('typeof share'), 'number');

  const text = join(directory, 'notes.txt');
  writeFileSync(text, 'This is some other file.');
  await input.setInputFiles(text);
  await page.getByText('notes.txt is not an RDB file or an AOF.').waitFor();
  truncateSync(join(directory, 'dump.rdb'), 100_000);
  await input.setInputFiles(join(directory, 'dump.rdb'));
  await page.getByText(/dump.rdb is damaged.*Unexpected EOF/s).waitFor();
  // The file is sparse, and the page does not read it.
  truncateSync(text, 3 * 1024 ** 3);
  await input.setInputFiles(text);
  await page.getByText('notes.txt is too large').waitFor();

  await click(page, 'Largest');
  const first = page.locator('tr.opens').first().filter({ hasText: 'largest' });
  assert.match(await first.innerText(), /^largest\s+string\s+[\d.]+ MB/);
});

const outcomes: Readonly<Record<ScenarioName, readonly [events: RegExp, lost: RegExp]>> = {
  resync: [/node-2 has replaced its data in a full sync.*caught up with a partial sync/s, /^0$/],
  'power-rdb': [/has loaded \d+ keys.*loses power.*saved a snapshot/s, /^4\d$/],
  'power-aof': [/loses power.*has loaded \d+ keys.*loses power/s, /^1?\d$/],
  failover: [/node-1 becomes a replica.*becomes a primary.*elected.*ODOWN.*SDOWN/s, /^0$/],
  'partition-sentinel': [/node-1 has replaced its data.*becomes a primary/s, /^\d{2,}$/],
  'partition-raft': [/is reconnected.*is elected as the leader/s, /^0$/],
  'slot-move': [/^/, /^0$/],
};

test('each scenario fits on a phone, and a link replays one', { skip }, async (t) => {
  const page = await openPlayground(t, 'scenarios', phone);
  await page.getByRole('link', { name: 'A replica catches up' }).click();
  for (const [name, [events, lost]] of Object.entries(outcomes)) {
    await page.getByRole('heading', { name: 'Step 1' }).waitFor();
    const explanations = await follow(page);
    // The newest event is first.
    assert.match(await page.getByRole('region', { name: 'Events' }).innerText(), events, name);
    assert.match(String(await lostOf(page)), lost, name);
    if (name === 'power-aof') assert.match(explanations, /This power failure lost 0 /);
    if (name === 'partition-sentinel') await assertReplays(page);
    if (name !== 'slot-move') await page.getByRole('link', { name: 'Next:' }).click();
  }
  const replies = await page.getByRole('log').innerText();
  assert.match(replies, /MOVED 5474 10.0.0.2.*ASK 5474 10.0.0.3.*"Ada".*MOVED 5474 10.0.0.3/s);
});

test('the guide keeps up with the clock, a step back and a reload', { skip }, async (t) => {
  const page = await openPlayground(t, 'failover');
  const guide = page.locator('.guide > p');
  const shown = (): Promise<string[]> =>
    page.locator('.counters, .drawing, .events ol, .guide > p, [role=timer]').allInnerTexts();
  await click(page, '5×');
  await click(page, 'Kill the primary');
  await guide.getByText('subjectively down').waitFor();
  await page.locator('.signal[data-kind="down?"]').first().waitFor();
  const atSuspicion = await shown();
  await click(page, 'Run clock');
  await guide.getByText('subjectively down').waitFor({ state: 'detached' });
  await page.locator('.guide[data-state=waiting]').waitFor();
  await click(page, 'Step back');
  await guide.getByText('subjectively down').waitFor();
  await page.getByText('Restoring the run').waitFor({ state: 'detached' });
  assert.deepEqual(await shown(), atSuspicion);

  const toPrompt = () => page.getByRole('link', { name: 'Prompt' }).click();
  const leaveAndReturn = () =>
    toPrompt()
      .then(() => page.getByText('is ready').waitFor())
      .then(() => page.goBack());
  for (const interrupt of [leaveAndReturn, () => page.reload()]) {
    await interrupt();
    await page.getByRole('button', { name: 'Run clock' }).waitFor();
    assert.deepEqual(await shown(), atSuspicion);
  }
  // Only the clock's button is used, so the guide must continue without its own.
  while (!/is the new primary/.test(await guide.innerText())) {
    const step = await guide.innerText();
    await click(page, 'Run clock');
    await page.locator('.guide[data-state=waiting] > p').filter({ hasNotText: step }).waitFor();
  }
  assert.match(await guide.innerText(), /outage of [23]\.\d seconds/);
  await click(page, 'Votes');
  await page.getByText('votes for').first().waitFor();

  await page.getByLabel('Send a command to').selectOption('node-2');
  await run(page, 'SUBSCRIBE news');
  await run(page, 'PUBLISH news hello');
  await page.locator('.transcript .message').getByText('"hello"').waitFor();
  await click(page, 'Partition');
  await page.locator('.partition .fill').waitFor();
  await guide.getByText('the guide ends here').waitFor();
});

test('a link outlasts a step back, and the page says when it is left', { skip }, async (t) => {
  const actions = [
    [0, 'command', 'node-2', 'ECHO before'],
    [50, 'power', 'node-2'],
  ];
  actions.push([100, 'start', 'node-2'], [1000, 'command', 'node-2', 'ECHO after']);
  const link = new URLSearchParams({ run: JSON.stringify([20_000, 'unknown', ...actions]) });
  const page = await openPlayground(t, `replicas?${link}`);
  await page.getByRole('log').getByText('"after"').waitFor();
  await click(page, 'Step back');
  await page.getByRole('button', { name: 'Run clock' }).waitFor();
  await click(page, 'Skip to the end');
  await page.getByText('The replay has ended').waitFor();
  assert.match(await page.getByRole('timer').innerText(), /^20\.00 s/);
  await run(page, 'ECHO mine');
  await page.reload();
  await page.getByText("You have left the link's run").waitFor();
  await click(page, 'Replay the link');
  await page.getByText('Replaying a link').waitFor();
  assert.doesNotMatch(await page.getByRole('log').innerText(), /mine/);
});

test('the files of an AOF are loaded, and an emptied base is named', { skip }, async (t) => {
  const page = await openPlayground(t, 'keys');
  const choose = (base: Buffer): Promise<void> =>
    page.locator('input[type=file]').setInputFiles([
      { name: 'a.1.base.rdb', mimeType: '', buffer: base },
      {
        name: 'a.1.incr.aof',
        mimeType: '',
        buffer: Buffer.from('*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n'),
      },
    ]);
  await choose(Buffer.alloc(0));
  await page.getByText('The RDB base file a.1.base.rdb is empty').waitFor();
  await choose(Buffer.from(`REDIS0009\xfe\0\0\x01k\x011\xff${'\0'.repeat(8)}`, 'latin1'));
  await page.getByText('Loaded 2 keys').waitFor();
});

test('the fault buttons are in sight below the tallest drawing', { skip }, async (t) => {
  const page = await openPlayground(t, 'cluster');
  const box = await page.getByRole('button', { name: 'Kill' }).boundingBox();
  assert.ok(box !== null && box.y + box.height <= desktop.viewport.height);
});

test("a cluster can be broken at a phone's width, and a link replays it", { skip }, async (t) => {
  const page = await openPlayground(t, 'cluster', { viewport: { width: 360, height: 800 } });
  await click(page, '5×');
  await click(page, 'node-2');
  await click(page, 'Kill');
  await page.getByText('wins the election').waitFor();
  await click(page, 'Restart');
  await page.getByRole('button', { name: /^node-2 replica of node-/ }).waitFor();
  await click(page, 'Stop clock');
  await page.getByRole('button', { name: 'Run clock' }).waitFor();
  assert.match(await run(page, 'ROLE'), /"slave"/);
  for (const fault of ['Partition', 'Pause']) await click(page, fault);
  await page.getByRole('button', { name: /^node-2 .*paused, cut off/ }).waitFor();
  await assertReplays(page);

  for (const view of ['prompt', 'keys', 'scenarios', 'failover']) {
    await page.goto(page.url().replace(/#.*/, `#/${view}`));
    await page.locator('.terminal, .split, .scenarios').waitFor();
    const widths = "[...document.querySelectorAll('html, main')].map((it) => it.scrollWidth)";
    assert.ok(Math.max(...(await page.evaluate<number[]>(widths))) <= 360, view);
  }
  await page.goto(page.url().replace(/#.*/, '#/raft?run=[10'));
  await page.getByText('This link is damaged').waitFor();
});

/** Tests the console's views other than keys and topology. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client } from '../system/program.ts';
import { openConsole, openPage, skip, startConsole } from './browser.ts';

test('a slow command is shown on the overview, and links to its entry', { skip }, async (t) => {
  const { port, url } = await startConsole(t, ['--slowlog-log-slower-than', '10000']);
  const client = await Client.connect(t, port);
  await client.run('CONFIG', 'SET', 'enable-debug-command', 'yes');
  const script = 'local n = 0 for i = 1, 20000000 do n = n + i end return n';
  await client.run('EVAL', script, '0');
  const page = await openConsole(t, url);
  await page.getByRole('figure').filter({ hasText: 'Hit rate' }).waitFor();
  const finding = page.getByRole('listitem').filter({ hasText: 'EVAL blocked the server' });
  await finding.getByRole('link', { name: 'Details' }).click();
  await page.getByRole('table', { name: 'Slow log' }).getByText('local n = 0').waitFor();
});

test('the overview shows no health and no numbers that it could not read', { skip }, async (t) => {
  const { port, program, url } = await startConsole(t, [
    '--busy-reply-threshold',
    '1',
    '--slowlog-log-slower-than',
    '-1',
  ]);
  const [runner, other] = await Promise.all([1, 2].map(() => Client.connect(t, port)));
  await runner.run('SET', 'k', 'v');
  const page = await openConsole(t, url);
  const healthy = page.getByText('No problems detected');
  await healthy.waitFor();
  const script = runner.run('EVAL', 'while true do end', '0');
  await program.line('Slow script detected');
  await page.reload();
  await page.getByRole('alert').getByText('BUSY').waitFor();
  assert.doesNotMatch(
    String(await page.getByRole('main').textContent()),
    /NaN|No problems|Keys\s*0/,
  );
  await other.run('SCRIPT', 'KILL');
  await script;
  await page.reload();
  await page.locator('.fact', { hasText: /^Keys1$/ }).waitFor();
  await other.run('CONFIG', 'SET', 'http-port', '0');
  await page.getByRole('alert').getByText('not responding').waitFor();
  assert.equal(await healthy.count(), 0);
});

test('a server that is stopped with SIGSTOP is not shown as healthy', { skip }, async (t) => {
  const { program, url } = await startConsole(t, ['--slowlog-log-slower-than', '-1']);
  const page = await openConsole(t, url);
  const healthy = page.getByText('No problems detected');
  await healthy.waitFor();
  program.signal('SIGSTOP');
  // This must appear long before the requests fail, which takes 30 seconds.
  const alert = page.getByRole('alert').getByText('slow or not responding');
  await alert.waitFor().finally(() => program.signal('SIGCONT'));
  await alert.waitFor({ state: 'detached' });
});

test('charts appear although the clock of the browser is behind', { skip }, async (t) => {
  const { url } = await startConsole(t);
  const page = await openConsole(t, url, '#/commands');
  await page.clock.setSystemTime(Date.now() - 3_600_000);
  const response = page.waitForResponse(/api\/history/);
  await page.getByRole('link', { name: 'Overview' }).click();
  assert.equal(((await (await response).json()) as { step: number }).step, 1000);
  await page.getByRole('figure').filter({ hasText: 'Hit rate' }).waitFor();
});

test('the prompt completes commands, hints at arguments and shows replies', { skip }, async (t) => {
  const { port, url } = await startConsole(t);
  const client = await Client.connect(t, port);
  const page = await openConsole(t, url, '#/commands');
  const line = page.getByRole('textbox', { name: 'Command' });
  await line.fill('zaddd');
  await line.press('Backspace');
  await page.getByText('[NX|XX]').waitFor();
  await line.fill('config ge');
  await page.getByRole('option', { name: 'CONFIG GET' }).waitFor();
  await line.press('Tab');
  assert.equal(await line.inputValue(), 'CONFIG GET ');
  // The arrow keys cycle through the two completions and "none selected".
  await line.fill('config re');
  const completions = page.locator('#candidates').getByRole('option');
  await completions.getByText('CONFIG REWRITE').waitFor();
  const moves = { ArrowDown: [0, 1, -1], ArrowUp: [1, 0, -1] };
  for (const [key, indexes] of Object.entries(moves)) {
    for (const index of indexes) {
      await line.press(key);
      if (index >= 0) await page.locator(`#candidate-${index}[aria-selected=true]`).waitFor();
      else await page.locator('#command:not([aria-activedescendant])').waitFor();
    }
  }
  await line.fill('SET "a b" "\\x00é"');
  await line.press('Enter');
  const replies = page.getByRole('log');
  await replies.getByText('OK', { exact: true }).waitFor();
  assert.equal(await client.run('GET', 'a b'), Buffer.from('\x00é').toString('latin1'));
  await line.fill('NOSUCH');
  await line.press('Enter');
  await replies.getByText("unknown command 'NOSUCH'").waitFor();
});

test('actions that a user may not perform are not offered', { skip }, async (t) => {
  const { port, url } = await startConsole(t);
  const client = await Client.connect(t, port);
  await client.run('SET', 'key', 'value');
  const rules = ['on', '>secret', '~*', '+@read', '+info'];
  assert.equal(await client.run('ACL', 'SETUSER', 'viewer', ...rules), 'OK');
  const page = await openPage(t, url);
  await page.getByLabel('User').fill('viewer');
  await page.getByLabel('Password').fill('secret');
  await page.getByRole('button', { name: 'Log in' }).click();
  const views = page.getByRole('navigation', { name: 'Views' });
  await views.getByRole('link', { name: 'Keys' }).click();
  await page.getByRole('table', { name: 'Keys' }).getByText('key', { exact: true }).click();
  await page.getByText('value', { exact: true }).waitFor();
  assert.equal(await page.getByRole('button', { name: 'Edit…' }).count(), 0);
  assert.equal(await page.getByRole('button', { name: 'Delete…' }).count(), 0);
  assert.equal(await views.getByRole('link', { name: 'Users' }).count(), 0);
});

test('the commands of one client can be watched', { skip }, async (t) => {
  const { port, url } = await startConsole(t);
  const client = await Client.connect(t, port);
  await client.run('CLIENT', 'SETNAME', 'worker');
  const page = await openConsole(t, url, '#/commands?tab=clients');
  await page.getByRole('table', { name: 'Clients' }).getByText('worker').click();
  await page.getByRole('button', { name: 'Monitor for' }).click();
  const commands = page.getByRole('table', { name: 'Client commands' });
  await commands.waitFor();
  await client.run('SET', 'watched', '<b>1</b>');
  await commands.getByText('<b>1</b>').waitFor();
});

test('a time range of events has a link', { skip }, async (t) => {
  const { port, url } = await startConsole(t);
  const client = await Client.connect(t, port);
  await client.run('CONFIG', 'SET', 'maxmemory', '100mb');
  const page = await openConsole(t, url, '#/events');
  const events = page.getByRole('table', { name: 'Events' });
  await events.getByText('maxmemory').first().click();
  await page.getByRole('button', { name: 'Show surrounding events' }).click();
  await page.waitForURL(/#\/events\?from=\d+&to=\d+/);
  await page.reload();
  await events.getByText('maxmemory').first().waitFor();
});

test('operators see what a user may do without doing it', { skip }, async (t) => {
  const { port, url } = await startConsole(t);
  const client = await Client.connect(t, port);
  await client.run('ACL', 'SETUSER', 'app', 'on', '>secret', '~app:*', '+get');
  const page = await openConsole(t, url, '#/users?user=app');
  const line = page.getByLabel('Command to test');
  await line.fill('GET app:1');
  await page.getByRole('button', { name: 'Test' }).click();
  await page.getByRole('listitem').filter({ hasText: 'GET app:1 Allowed.' }).waitFor();
  await line.fill('GET other');
  await page.getByRole('button', { name: 'Test' }).click();
  await page.getByText("no permissions to access the 'other' key").waitFor();
  assert.equal(await page.getByText('secret').count(), 0);
});

/** Tests the console on a follower of a Raft group. */
import { test } from 'node:test';
import { kill, startRaftGroup } from '../system/raft-group.ts';
import { openConsole, skip } from './browser.ts';

test('a group shows its members, elections and the loss of its majority', { skip }, async (t) => {
  const [first, own, third] = await startRaftGroup(t);
  const page = await openConsole(t, own.url, '#/topology');
  await page.getByText('3 members').waitFor();
  await page.getByRole('button', { name: `${first.address} leader` }).waitFor();
  await page.getByRole('button', { name: `${third.address} follower` }).click();
  await page.getByRole('button', { name: 'Make leader…' }).click();
  await page.getByRole('button', { name: 'Fail over', exact: true }).click();
  await page.getByRole('button', { name: `${third.address} leader` }).waitFor();
  const elections = page.getByRole('list', { name: 'Elections' });
  await elections.getByText(/won term \d+ .*the leader handed over/).waitFor();

  await page.getByRole('button', { name: 'Add node…' }).click();
  await page.getByRole('textbox', { name: 'Address' }).fill('127.0.0.1:99999');
  await page.getByRole('button', { name: 'Add', exact: true }).click();
  await page.getByText('The address must be host:port').waitFor();
  await page.keyboard.press('Escape');

  await kill(first);
  await page.getByRole('button', { name: /follower, this node.*not safe to stop/ }).waitFor();
  await page.goto(`${own.url}#/overview`);
  await page.getByText(`Node ${first.address} is down.`).waitFor();
  await page.getByText(`Raft follower of ${third.address}, 3 members`).waitFor();
  await page.getByText(/^\d+ commands? sent to the leader/).waitFor();
  await page.getByText('One more failure would stop the group.').waitFor();

  await kill(third);
  await page.getByText(/^Commands cannot run: the Raft group has no majority/).waitFor();
  await page.goto(`${own.url}#/events`);
  // The member also logs this if it starts long before the others.
  await page.getByText(`${own.address} cannot reach a majority`).first().waitFor();
  await page.getByText(`${third.address} is the leader in term`).first().waitFor();
});

test("a killed leader's page no longer says that the group is serving", { skip }, async (t) => {
  const [leader] = await startRaftGroup(t);
  const page = await openConsole(t, leader.url, '#/topology');
  const serving = page.getByText('The group is serving');
  await serving.waitFor();
  await kill(leader);
  await page
    .getByRole('alert')
    .getByText(/not responding.*last read at/)
    .waitFor();
  await serving.waitFor({ state: 'detached' });
  await page.getByText('safe to stop').first().waitFor({ state: 'hidden' });
});

/** The command-line tools and the HTTP port of a Raft group, through two failures. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { shippedProgram } from '../../scripts/bundle.ts';
import { until } from '../until.ts';
import { Client, startServer } from './program.ts';
import { kill, leaderOf, type Member, startRaftGroup } from './raft-group.ts';

const program = await shippedProgram('starling-cli');

function cli(...words: readonly string[]): { status: number | null; text: string } {
  const { status, stderr, stdout } = spawnSync(process.execPath, [program, ...words]);
  return { status, text: `${stdout}${stderr}` };
}

async function get({ url }: Member, path: string): Promise<string> {
  const response = await fetch(url + path);
  return `${response.status} ${await response.text()}`;
}

test('an operator can tell whether a member is safe to stop, and what happened', async (t) => {
  const members = await startRaftGroup(t);
  const [first, second, third] = members;
  const at = ['-p', String(second.port)];
  const report = cli(...at, '--no-raw', 'RAFT', 'STATUS').text;
  assert.match(report, new RegExp(`^The group is serving. ${first.address} leads term .*\nMEM`));
  assert.match(report, /\nThis member is safe to stop.\n$/);
  assert.deepEqual(cli(...at, 'RAFT', 'CANSTOP'), { status: 0, text: 'OK\n' });
  assert.equal(await get(second, 'readyz'), '200 ready\n');

  await kill(first);
  const leader = await leaderOf(members);
  const risk = 'only 1 of 3 voters would be up and in sync, which is no majority';
  await until('a refusal', () => cli(...at, 'raft', 'canstop').text.includes(risk));
  assert.equal(cli(...at, 'raft', 'canstop').status, 1);
  assert.equal(cli(...at, 'RAFT', 'CANSTOP', first.address).status, 0);
  assert.equal(cli(...at, 'RAFT', 'CANSTOP', 'unknown:1').status, 1);
  assert.equal(cli('-p', String(first.port), 'RAFT', 'CANSTOP').status, 1);
  const metrics = await get(leader, 'metrics');
  assert.match(metrics, new RegExp(`^starling_raft_member_up.member="${first.address}".* 0$`, 'm'));
  const journal = cli('--cluster', 'journal', second.address);
  t.diagnostic(journal.text);
  assert.equal(journal.status, 0);
  assert.match(journal.text, /Events reported by 2 of 3 members/);
  assert.match(journal.text, new RegExp(`${first.address} is no longer the leader .*closed`));
  assert.equal(journal.text.split(`${leader.address} IS THE LEADER`).length, 2);
  assert.match(journal.text, /Current state\nThe group is serving/);

  await kill(third);
  await until('no majority', async () => /^503 .*no majority/.test(await get(second, 'readyz')));
  await until('the journal has the loss of the majority', async () => {
    return /CANNOT REACH A MAJORITY/.test(cli('--cluster', 'journal', second.address).text);
  });
  assert.match(cli(...at, 'RAFT', 'STATUS').text, /^The group is NOT serving: .*no majority/);
});

test('a server that is not in Raft mode does not know SENTINEL', async (t) => {
  const client = await Client.connect(t, (await startServer(t, [])).port);
  assert.match(await client.run('SENTINEL', 'MASTERS'), /^-ERR unknown command 'SENTINEL'/);
});

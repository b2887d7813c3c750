/** Opens directories that earlier releases wrote. Never regenerate them; add a new one instead. */
import assert from 'node:assert/strict';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { freePort } from './ports.ts';
import { Client, Program, scratchDirectory } from './program.ts';

test('a Raft directory of format 1 opens with the content of its snapshot and its log', async (t) => {
  const [directory, port] = [scratchDirectory(t), await freePort()];
  const golden = new URL('../golden/raft-1', import.meta.url);
  cpSync(golden, join(directory, 'raft'), { recursive: true });
  const args = ['--port', `${port}`, '--raft-members', `127.0.0.1:${port}`];
  await new Program(t, args, { directory }).line('is the Raft leader');
  const client = await Client.connect(t, port);
  assert.deepEqual(
    [await client.run('GET', 'in'), await client.run('GET', 'n')],
    ['snapshot', '2'],
  );
  assert.equal(await client.run('EVALSHA', 'e0e1f9fabfc9d4800c877a703b823ac0578ff8db', '0'), '1');
  assert.equal(await client.run('EVALSHA', '7f923f79fe76194c868d7e1d0820de36700eb649', '0'), '2');
  assert.match(await client.run('INFO', 'memory'), /maxmemory_policy:allkeys-lru/);
  assert.match(await client.run('INFO', 'raft'), /raft_version:2/);
  assert.match(readFileSync(join(directory, 'raft/state'), 'latin1'), /^starling-raft 2\n/);
  await client.run('SELECT', '3');
  assert.equal(await client.run('LINDEX', 'list', '1'), 'b');
  for (const user of ['early', 'late']) assert.equal(await client.run('AUTH', user, 'pw'), 'OK');
});

/** Tests backups that are started on demand with `starling-backup now`. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { shippedProgram } from '../../scripts/bundle.ts';
import { setUserOf } from './manual-users.ts';
import { freePort } from './ports.ts';
import { Client, Program, scratchDirectory, startServer } from './program.ts';

const tool = await shippedProgram('starling-backup');

/** Runs `starling-backup now` and returns its exit code and output. */
function now(port: number): Promise<string> {
  return new Promise((resolve) =>
    execFile(process.execPath, [tool, 'now', `127.0.0.1:${port}`], (error, stdout, stderr) =>
      resolve(`${error?.code ?? 0} ${stdout}${stderr}`),
    ),
  );
}

test('now finds the replica that makes the backups, and reports the result', async (t) => {
  const destination = scratchDirectory(t);
  const primary = await startServer(t, ['--repl-diskless-sync-delay', '0']);
  assert.match(await now(primary.port), /^1 Neither 127\.0\.0\.1:\d+ nor a server/);
  const follows = ['--replicaof', `127.0.0.1 ${primary.port}`];
  const backsUp = [
    '--backup-to',
    destination,
    '--backup-name',
    'one',
    '--backup-changes-every',
    '0',
  ];
  const replica = await startServer(t, [...follows, ...backsUp]);
  await replica.program.line('Backup done');
  const client = await Client.connect(t, primary.port);
  await client.run('SET', 'a', '1');
  assert.equal(await client.run('WAIT', '1', '0'), '1');
  assert.match(await now(primary.port), new RegExp(`^0 127.0.0.1:${replica.port}: stored a snap`));
  const names = readdirSync(join(destination, 'one'))
    .filter((name) => !name.startsWith('.history'))
    .sort();
  assert.deepEqual(
    names.map((name) => name.split('-').at(-1)),
    ['0.rdb', '1.rdb'],
  );
  renameSync(destination, join(scratchDirectory(t), 'unmounted'));
  assert.match(await now(primary.port), /^1 The backup on \S+ failed: .*does not exist/);
  const unusedPort = await freePort();
  assert.match(await now(unusedPort), new RegExp(`^1 .*127.0.0.1:${unusedPort}`));
});

test('SIGUSR2 makes starling-backup run store a snapshot', async (t) => {
  const { port } = await startServer(t, ['--repl-diskless-sync-delay', '0']);
  const args = ['run', '--from', `127.0.0.1:${port}`, '--to', scratchDirectory(t)];
  const run = new Program(t, [tool, ...args], { peer: process.execPath });
  await run.line('Backup done');
  run.signal('SIGUSR2');
  await run.line('Backup done', 2);
  run.signal('SIGTERM');
  assert.equal((await run.end()).code, 0);
});

test("the manual's backup user makes a backup that can be restored", async (t) => {
  const { port } = await startServer(t, ['--repl-diskless-sync-delay', '0']);
  const client = await Client.connect(t, port);
  assert.equal(await client.run(...setUserOf('backups', 'backup')), 'OK');
  await client.run('ACL', 'SETUSER', 'default', 'off');
  await client.run('SET', 'k', 'kept');
  const [destination, restored] = [scratchDirectory(t), scratchDirectory(t)];
  const start = (...args: string[]) => new Program(t, [tool, ...args], { peer: process.execPath });
  const run = start(
    'run',
    '--from',
    `redis://backup:PASSWORD@127.0.0.1:${port}`,
    '--to',
    destination,
  );
  await run.line('Backup done');
  run.signal('SIGTERM');
  assert.equal((await run.end()).code, 0);
  assert.match(await client.run('INFO', 'stats'), /acl_access_denied_cmd:0/);
  const restore = start('restore', destination, restored);
  assert.equal((await restore.end()).code, 0, restore.complaints);
  const isLog = restore.output.includes('--appendonly yes');
  const again = await startServer(t, ['--dir', restored, '--appendonly', isLog ? 'yes' : 'no']);
  assert.equal(await (await Client.connect(t, again.port)).run('GET', 'k'), 'kept');
});

/** The manual's procedure for restoring a file, with real files. */
import assert from 'node:assert/strict';
import { cpSync, readdirSync, renameSync, statSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { Client, scratchDirectory, startServer } from './program.ts';

/** Runs a primary with a replica until a crash. Returns its verdict on its files, and its data. */
async function runOnce(t: TestContext, args: readonly string[]): Promise<string> {
  const { port, program } = await startServer(t, [...args, '--repl-diskless-sync-delay', '0']);
  const replica = await startServer(t, ['--replicaof', '127.0.0.1', `${port}`]);
  await replica.program.line('Finished with success');
  const client = await Client.connect(t, port);
  const runs = await client.run('INCR', 'runs');
  await client.run('SAVE');
  const [, source] = /startup_data_source:(\w+)/.exec(await client.run('INFO')) ?? [];
  program.signal('SIGKILL');
  await program.end();
  return `${source}, run ${runs}`;
}

for (const [name, appendonly] of [
  ['dump.rdb', 'no'],
  ['appendonlydir', 'yes'],
]) {
  test(`${name} counts as restored once it is replaced and touched, and not before`, async (t) => {
    const [dir, elsewhere] = [scratchDirectory(t), scratchDirectory(t)];
    const [path, backup] = [join(dir, name), join(elsewhere, 'backup')];
    const args = ['--dir', dir, '--appendonly', appendonly];
    const copying = { recursive: true, preserveTimestamps: true };
    await runOnce(t, args);
    cpSync(path, backup, copying);
    assert.equal(await runOnce(t, args), 'own, run 2');

    renameSync(path, join(elsewhere, 'replaced'));
    cpSync(backup, path, copying);
    const files = statSync(path).isFile() ? [''] : readdirSync(path);
    for (const file of files) utimesSync(join(path, file), new Date(), new Date());
    assert.equal(await runOnce(t, args), 'other, run 2');
    assert.equal(await runOnce(t, args), 'own, run 3');
  });
}

/** Who can read the files that a server creates. */
import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Client, scratchDirectory, startServer } from './program.ts';

test("with the usual umask, a server's group can read its files, and others cannot", async (t) => {
  const umask = process.umask(0o022);
  t.after(() => process.umask(umask));
  const directory = scratchDirectory(t);
  chmodSync(directory, 0o755);
  mkdirSync(join(directory, 'backups'));
  const args = ['--appendonly', 'yes', '--backup-to', 'backups', '--pidfile', 'pid'];
  const { port, program } = await startServer(t, args, { directory });
  const client = await Client.connect(t, port);
  await client.run('SET', 'k', 'v');
  await client.run('SAVE');
  await program.line('Backup done');
  const modeOf = (name: string): number | undefined => {
    return statSync(join(directory, name), { throwIfNoEntry: false })?.mode;
  };
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  const data = names.filter((name) => /^(dump\.rdb|appendonlydir|backups\/)/.test(name));
  assert.ok(data.length > 6, data.join());
  for (const name of data) assert.equal((modeOf(name) ?? 0o040) & 0o047, 0o040, name);
  assert.equal(modeOf('pid')! & 0o777, 0o644);
});

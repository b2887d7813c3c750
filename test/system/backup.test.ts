/** Tests the backups of a real server, and restoring them with `starling-backup`. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import {
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { shippedProgram } from '../../scripts/bundle.ts';
import { until } from '../until.ts';
import { Client, scratchDirectory, startServer } from './program.ts';

const program = await shippedProgram('starling-backup');
const run = promisify(execFile);

interface ToolResult {
  readonly stdout: string;
  readonly stderr: string;
  readonly code?: number;
}

function backup(...args: string[]): Promise<ToolResult> {
  return run(process.execPath, [program, ...args]).catch((error: ToolResult) => error);
}

function filesIn(...path: string[]): string[] {
  return readdirSync(join(...path)).filter((name) => name !== '.writers');
}

async function sent(client: Client): Promise<void> {
  for (let text = ''; !/backup_changes_status:ok/.test(text);) {
    text = await client.run('INFO', 'persistence');
  }
}

test('a FLUSHALL is undone by restoring to just before it', async (t) => {
  const directory = scratchDirectory(t);
  const place = join(directory, 'backups');
  mkdirSync(place);
  const args = ['--backup-to', place, '--backup-name', 'one', '--backup-changes-every', '1'];
  const server = await startServer(t, [...args, '--save', '']);
  const client = await Client.connect(t, server.port);
  await client.run('SET', 'first', '1');
  await sent(client);
  await client.run('MSET', 'second', '2', 'third', '3');
  await client.run('FLUSHALL');
  await client.run('SET', 'later', '4');
  client.send('SHUTDOWN');
  assert.equal((await server.program.end()).code, 0);

  assert.match(
    (await backup('list', place)).stdout,
    /^Backups of one, in UTC:\n {2}\S+Z {2}\d keys/,
  );
  assert.match((await backup('check', place)).stdout, /^good {2}\S+\.rdb\n$/);
  const target = join(directory, 'restored');
  const none = await backup('restore', place, target, '--before', 'HSET');
  assert.match(none.stderr, /^No HSET command was found after the snapshot of /);
  const result = await backup('restore', place, target, '--before', 'flushall');
  assert.match(result.stdout, /--appendonly yes\n$/, result.stderr);
  const again = await startServer(t, ['--dir', target, '--appendonly', 'yes']);
  const reader = await Client.connect(t, again.port);
  assert.equal(await reader.run('DBSIZE'), '3');
  assert.equal(await reader.run('GET', 'third'), '3');

  const refused = await backup('restore', place, target);
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /is not empty/);
  for (const name of filesIn(place, 'one')) truncateSync(join(place, 'one', name), 60);
  const bad = await backup('check', place);
  assert.equal(bad.code, 1);
  assert.match(bad.stdout, /^BAD /);
});

test('a shutdown uploads the last writes, and a command chooses between two histories', async (t) => {
  const place = scratchDirectory(t);
  const args = ['--backup-to', place, '--backup-name', 'one'];
  for (const value of ['first', 'second']) {
    const server = await startServer(t, args);
    await (await Client.connect(t, server.port)).run('SET', 'key', value);
    server.program.signal('SIGTERM');
    assert.equal((await server.program.end()).code, 0);
  }
  const { stdout } = await backup('check', place);
  const [, id] = /holds 2 histories.*\n +(\w{8}) /.exec(stdout) ?? assert.fail(stdout);
  assert.match((await backup('choose', place)).stderr, /requires a history/);
  assert.match((await backup('choose', `${place}/one@${id}`)).stdout, /Set aside, but not deleted/);
  const { port } = await startServer(t, [...args, '--restore-from', place]);
  assert.equal(await (await Client.connect(t, port)).run('GET', 'key'), 'first');
});

test('backup files are no more readable than the data', async (t) => {
  const modeOf = (...path: string[]): number => statSync(join(...path)).mode & 0o777;
  const place = scratchDirectory(t);
  for (const mode of [0o700, 0o750]) {
    const [directory, name] = [scratchDirectory(t), `mode${mode}`];
    chmodSync(directory, mode);
    const args = ['--backup-to', place, '--backup-name', name];
    await (await startServer(t, args, { directory })).program.line('Backup done');
    assert.equal(modeOf(place, name), mode);
    const modes = filesIn(place, name).map((file) => modeOf(place, name, file));
    assert.deepEqual([...new Set(modes)], [mode & 0o666]);
  }
  const restored = join(scratchDirectory(t), 'restored');
  await backup('restore', join(place, `mode${0o700}`), restored);
  assert.equal(modeOf(restored), 0o700);
});

/** A key pair from age-keygen, for this test only. */
const publicKey = 'age1qladms6xhqqycurm8aw9j6uulmksdd2z3me6zvyzqw4w4s7cdyrs78033s';
const secretKey = 'AGE-SECRET-KEY-15NG0CW4K5CGXA6GQQKST0TCDVRAXMA5XRR6AVYY90M5GW7K9E8SS03X406';

test('an encrypted backup is restored with its secret key, and with no other', async (t) => {
  const directory = scratchDirectory(t);
  const place = join(directory, 'backups');
  mkdirSync(place);
  const keyFile = join(directory, 'key.txt');
  writeFileSync(keyFile, `# a comment\n${secretKey}\n`);
  const debug = ['--enable-debug-command', 'yes', '--save', ''];
  const args = ['--backup-to', place, '--backup-name', 'one', '--backup-recipients', publicKey];
  const server = await startServer(t, [...debug, ...args, '--backup-changes-every', '1']);
  const client = await Client.connect(t, server.port);
  assert.match(
    await client.run('CONFIG', 'SET', 'backup-recipients', 'age1x'),
    /^-ERR .*public key/,
  );
  await client.run('DEBUG', 'POPULATE', '20000', 'plainly');
  await sent(client);
  await client.run('SET', 'plainly', 'visible');
  const digest = await client.run('DEBUG', 'DIGEST');
  client.send('SHUTDOWN');
  await server.program.end();
  const files = filesIn(place, 'one');
  assert(files.length >= 2);
  for (const name of files) {
    assert.match(name, /\.age$/);
    assert(!readFileSync(join(place, 'one', name)).includes('plainly'));
  }
  assert.match((await backup('check', place, '--identity', keyFile)).stdout, /^good/);
  assert.equal((await backup('check', place)).code, 1);
  const keyless = await backup('restore', place, join(directory, 'keyless'));
  assert.match(keyless.stderr, /^The backup is encrypted\. Specify .* --identity/);
  const from = ['--restore-from', place, '--restore-identity', keyFile];
  const again = await startServer(t, [...debug, ...from]);
  const reader = await Client.connect(t, again.port);
  assert.equal(await reader.run('DEBUG', 'DIGEST'), digest);
});

/**
 * Never regenerate this fixture. The backup's first part is unencrypted, its second part is
 * encrypted with one key, and its last part with another key.
 */
const golden = join(import.meta.dirname, '../golden/backup/');

test('a version 1 backup is restored, whichever key it was encrypted for', async (t) => {
  const ring = join(golden, 'key-ring.txt');
  const place = join(golden, 'files');
  const keyFile = join(scratchDirectory(t), 'key.txt');
  writeFileSync(keyFile, readFileSync(ring, 'latin1').trim().split('\n').at(-1) ?? '');
  for (const line of readFileSync(join(golden, 'seconds.txt'), 'latin1').trim().split('\n')) {
    const [time, key, digest] = line.split(' ');
    // From the first snapshot encrypted with the second key onward, only that key is needed.
    const keys = key === 'second' ? keyFile : ring;
    const from = ['--restore-from', place, '--restore-to', time, '--restore-identity', keys];
    const server = await startServer(t, ['--enable-debug-command', 'yes', ...from]);
    const client = await Client.connect(t, server.port);
    assert.equal(await client.run('DEBUG', 'DIGEST'), digest, line);
  }
  assert.equal((await backup('check', place, '--identity', ring)).code, undefined);
  assert.equal((await backup('check', place, '--identity', keyFile)).code, 1);
});

test('a key change starts a snapshot, and leaves no gap', async (t) => {
  const place = scratchDirectory(t);
  const args = ['--backup-to', place, '--backup-name', 'one', '--backup-changes-every', '60'];
  const server = await startServer(t, [...args, '--save', '']);
  const client = await Client.connect(t, server.port);
  await sent(client);
  await client.run('SET', 'before', 'the change');
  await client.run('CONFIG', 'SET', 'backup-recipients', publicKey);
  const names = (): string[] => filesIn(place, 'one').sort();
  const has = (ending: string): boolean => names().some((name) => name.endsWith(ending));
  await until(() => has('.rdb.age'));
  client.send('SHUTDOWN');
  await server.program.end();
  const snapshots = names().filter((name) => name.includes('.rdb'));
  const streams = snapshots.map((name) => /Z-([0-9a-f]{8})-/.exec(name)?.[1]);
  assert.deepEqual(streams, [streams[0], streams[0]]);
  for (const name of names()) assert(!readFileSync(join(place, 'one', name)).includes('before'));
});

test('with backup-by replica the primary takes backups only while it has no replica', async (t) => {
  const directory = scratchDirectory(t);
  const args = ['--backup-by', 'replica', '--save', '', '--enable-protected-configs', 'yes'];
  const { port } = await startServer(t, args);
  const primary = await Client.connect(t, port);
  await primary.run('SET', 'a', '1');
  const more = ['--replicaof', '127.0.0.1', String(port), '--repl-diskless-sync-delay', '0'];
  const replica = await startServer(t, [...args, ...more, '--backup-to', directory]);
  const other = await Client.connect(t, replica.port);
  const made = async (client: Client): Promise<boolean> =>
    /backup_last_time:[1-9]/.test(await client.run('INFO', 'persistence'));
  await until(async () => /state=online/.test(await primary.run('INFO', 'replication')));
  await primary.run('CONFIG', 'SET', 'backup-to', directory);
  await until(() => made(other));
  const [name] = readdirSync(directory);
  const files = readdirSync(join(directory, name)).filter((file) => file.endsWith('.rdb'));
  assert.match(files.join(), /-1\.rdb$/, 'it had the data of its primary');
  assert.equal(files.length, 1);
  assert(!(await made(primary)));
  other.send('SHUTDOWN');
  await replica.program.end();
  await until(() => made(primary));
  assert.equal(readdirSync(directory).length, 2);
});

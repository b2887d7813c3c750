/** Tests that two server processes cannot write one AOF. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { shippedProgram } from '../../scripts/bundle.ts';
import { until } from '../until.ts';
import { freePort } from './ports.ts';
import { Client, Program, scratchDirectory, startServer } from './program.ts';

const on = ['--appendonly', 'yes', '--save', ''];

test('a second server names the first and exits, until the first is killed', async (t) => {
  const directory = join(scratchDirectory(t), 'd'.repeat(200));
  mkdirSync(directory);
  const args = [...on, '--pidfile', 'pid'];
  const first = await startServer(t, args, { directory });
  await (await Client.connect(t, first.port)).run('SET', 'a', '1');
  first.program.signal('SIGSTOP');
  const second = new Program(t, ['--port', String(await freePort()), ...args], { directory });
  assert.equal((await second.end()).code, 1);
  const holder = `in use by process ${first.program.pid} on .* \\(port ${first.port}\\)`;
  assert.match(second.output, new RegExp(holder));
  assert.equal(readFileSync(join(directory, 'pid'), 'latin1'), `${first.program.pid}\n`);
  first.program.signal('SIGKILL');
  await first.program.end();
  const third = await startServer(t, args, { directory });
  assert.equal(await (await Client.connect(t, third.port)).run('GET', 'a'), '1');
  third.program.signal('SIGTERM');
  await third.program.end();
  assert.deepEqual(readdirSync(directory), ['.dump.rdb.state', 'appendonlydir']);
});

test('a copy of a directory without the lock starts while the original is in use', async (t) => {
  const [directory, copy] = [scratchDirectory(t), scratchDirectory(t)];
  const first = await startServer(t, on, { directory });
  await (await Client.connect(t, first.port)).run('SET', 'a', '1');
  cpSync(directory, copy, { recursive: true, filter: (path) => !path.endsWith('.lock') });
  const second = await startServer(t, on, { directory: copy });
  assert.equal(await (await Client.connect(t, second.port)).run('GET', 'a'), '1');
});

test('servers share a directory, but cannot enable or rewrite the AOF of another', async (t) => {
  const directory = scratchDirectory(t);
  const connect = async (args: readonly string[]): Promise<Client> =>
    Client.connect(t, (await startServer(t, args, { directory })).port);
  const first = await connect(on);
  await connect([...on, '--appendfilename', 'other.aof']);
  await connect([...on, '--appenddirname', 'other']);
  const second = await connect(['--save', '']);
  assert.match(await second.run('CONFIG', 'SET', 'appendonly', 'yes'), /in use by process \d+/);
  assert.match(await second.run('INFO', 'persistence'), /aof_enabled:0/);
  assert.match(await second.run('BGREWRITEAOF'), /Can't execute an AOF background rewriting/);
  assert.equal(await first.run('CONFIG', 'SET', 'appendonly', 'no'), 'OK');
  assert.equal(await second.run('CONFIG', 'SET', 'appendonly', 'yes'), 'OK');
  assert.match(await first.run('CONFIG', 'SET', 'appendonly', 'yes'), /in use by process \d+/);
});

const container = ['--user', '--map-root-user', '--pid', '--net', '--fork', '--kill-child'];
const skip = spawnSync('unshare', [...container, 'true']).status !== 0 && 'needs namespaces';

test('a server in other PID and network namespaces sees the lock', { skip }, async (t) => {
  const directory = scratchDirectory(t);
  const { program } = await startServer(t, on, { directory });
  const server = [process.execPath, await shippedProgram('starling-server'), ...on];
  const options = { cwd: directory, encoding: 'utf8', timeout: 60_000 } as const;
  const { status, stdout } = spawnSync('unshare', [...container, ...server], options);
  assert.equal(status, 1);
  assert.match(stdout, new RegExp(`in use by process ${program.pid} `));
});

const onUnix = { skip: process.platform === 'win32' && 'a directory in use cannot be removed' };

test('a server whose directory is replaced leaves the new one alone', onUnix, async (t) => {
  for (const args of [on, ['--save', '']]) {
    const directory = join(scratchDirectory(t), 'data');
    mkdirSync(directory);
    const old = await Client.connect(t, (await startServer(t, args, { directory })).port);
    await old.run('SET', 'a', 'old');
    renameSync(directory, `${directory}.moved`);
    mkdirSync(directory);
    await startServer(t, on, { directory });
    const files = readdirSync(directory, { recursive: true });
    if (args === on) assert.match(await old.run('SET', 'a', 'lost'), /^-MISCONF .* was deleted/);
    for (const command of ['SAVE', 'BGREWRITEAOF']) await old.run(command);
    assert.deepEqual(readdirSync(directory, { recursive: true }), files);
  }
});

test('a server that takes over a deleted lock has every acknowledged write', onUnix, async (t) => {
  const directory = scratchDirectory(t);
  const old = await Client.connect(t, (await startServer(t, on, { directory })).port);
  let acknowledged = await old.run('INCR', 'a');
  rmSync(join(directory, '.appendonlydir-appendonly.aof.lock'), { recursive: true });
  const successor = startServer(t, on, { directory });
  try {
    for (;;) {
      const reply = await old.run('INCR', 'a');
      if (reply.startsWith('-MISCONF')) break;
      acknowledged = reply;
    }
  } catch {
    // The server disconnects a client whose write it can no longer append.
  }
  const next = await Client.connect(t, (await successor).port);
  assert.equal(await next.run('GET', 'a'), acknowledged);
});

test('a server whose directory is only renamed keeps its lock and its AOF', onUnix, async (t) => {
  const directory = join(scratchDirectory(t), 'data');
  const moved = `${directory}.moved`;
  mkdirSync(directory);
  const { port, program } = await startServer(t, on, { directory });
  const client = await Client.connect(t, port);
  renameSync(directory, moved);
  const second = new Program(t, [...on, '--port', String(await freePort())], { directory: moved });
  assert.equal((await second.end()).code, 1);
  await client.run('INCR', 'a');
  await client.run('BGREWRITEAOF');
  await until(() => program.output.includes('AOF rewrite finished successfully'));
  await client.run('INCR', 'a');
  program.signal('SIGTERM');
  await program.end();
  assert(!readdirSync(moved).some((name) => name.endsWith('.lock')));
  const next = await startServer(t, on, { directory: moved });
  assert.equal(await (await Client.connect(t, next.port)).run('INCR', 'a'), '3');
});

test('the data can be downloaded from a server whose directory was deleted', onUnix, async (t) => {
  const [directory, rescue] = [join(scratchDirectory(t), 'data'), scratchDirectory(t)];
  mkdirSync(directory);
  const { port } = await startServer(t, [...on, '--repl-diskless-sync-delay', '0'], { directory });
  await (await Client.connect(t, port)).run('SETRANGE', 'a', '9999999', 'x');
  rmSync(directory, { recursive: true });
  const args = [await shippedProgram('starling-cli'), '-p', String(port), '--rdb', 'dump.rdb'];
  assert.equal(spawnSync(process.execPath, args, { cwd: rescue, timeout: 60_000 }).status, 0);
  const next = await startServer(t, [], { directory: rescue });
  assert.equal(await (await Client.connect(t, next.port)).run('STRLEN', 'a'), '10000000');
});

test('a Raft member that loses its directory exits, and leaves no socket', onUnix, async (t) => {
  const [directory, port] = [scratchDirectory(t), await freePort()];
  const args = ['--port', String(port), '--raft-members', `127.0.0.1:${port}`];
  const program = new Program(t, args, { directory });
  await until(() => program.output.includes('Ready to accept connections'));
  renameSync(join(directory, 'raft'), join(directory, 'moved'));
  assert.equal((await program.end()).code, 1);
  assert(!readdirSync(directory).includes('.raft.lock'));
});

const hasTmpfiles = spawnSync('systemd-tmpfiles', ['--version']).status === 0;

test('systemd-tmpfiles keeps a lock', { skip: !hasTmpfiles && 'needs systemd' }, async (t) => {
  const directory = scratchDirectory(t);
  await startServer(t, on, { directory });
  const lock = join(directory, '.appendonlydir-appendonly.aof.lock');
  const names = readdirSync(lock);
  writeFileSync(join(lock, 'old.holder'), '');
  spawnSync('systemd-tmpfiles', ['--clean', '-'], { input: `e ${lock} - - - 0\n` });
  assert.deepEqual(readdirSync(lock), names);
});

test('a replica without options keeps its own files in the directory of its primary', async (t) => {
  const directory = scratchDirectory(t);
  const ports = [await freePort(), await freePort()];
  const start = async (i: number): Promise<[Program, Client]> => {
    const args = ['--port', `${ports[i]}`, '--bind', '127.0.0.1'];
    const program = new Program(t, [...args, '--repl-diskless-sync-delay', '0'], { directory });
    await program.line('Ready to accept connections');
    return [program, await Client.connect(t, ports[i])];
  };
  const [[primary, first], [replica, second]] = [await start(0), await start(1)];
  await first.run('SET', 'k', 'primary');
  await second.run('REPLICAOF', '127.0.0.1', `${ports[0]}`);
  await replica.line('Background AOF rewrite finished successfully');
  await second.run('REPLICAOF', 'NO', 'ONE');
  await second.run('SET', 'k', 'replica');
  await second.run('SAVE');
  const twin = new Program(t, ['--port', `${ports[0]}`, '--bind', '127.0.0.1'], { directory });
  assert.equal((await twin.end()).code, 1);
  assert.match(twin.output, /Address already in use/i);
  for (const program of [primary, replica]) {
    program.signal('SIGKILL');
    await program.end();
  }
  // The other order must not exchange their files.
  const [[, asReplica], [, asPrimary]] = [await start(1), await start(0)];
  assert.equal(await asPrimary.run('GET', 'k'), 'primary');
  assert.equal(await asReplica.run('GET', 'k'), 'replica');
});

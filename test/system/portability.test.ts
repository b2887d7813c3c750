/** Cases in which macOS or Windows is stricter than Linux. `test/emulation` adds their rules. */
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { shippedProgram } from '../../scripts/bundle.ts';
import { startRaft, startServer } from '../../src/api/testkit/index.ts';
import { until } from '../until.ts';
import { open } from './embedded/application.ts';
import { Client, scratchDirectory, startServer as startProgram } from './program.ts';

const setCommand = '*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n';

test('a killed server refuses clients, and gets its port back', async (t) => {
  await using server = await startServer();
  for (const revive of ['restart', 'reset'] as const) {
    await server.kill();
    const [error] = await once(connect(server.port, server.host), 'error');
    assert.equal(error.code, 'ECONNREFUSED');
    await server[revive]();
    assert.equal(await (await Client.connect(t, server.port)).run('PING'), 'PONG');
  }
});

test('a cluster node on a free port has the usual bus port', async (t) => {
  await using server = await startServer({ directives: { 'cluster-enabled': 'yes' } });
  const nodes = await (await Client.connect(t, server.port)).run('CLUSTER', 'NODES');
  assert.match(nodes, new RegExp(`:${server.port}@${server.port + 10_000}\\b`));
});

test('a Raft group takes a write', async (t) => {
  await using group = await startRaft();
  assert.equal(await (await Client.connect(t, group.port)).run('SET', 'a', '1'), 'OK');
});

test('a touched file counts as restored', async (t) => {
  const dir = scratchDirectory(t);
  const args = ['--dir', dir, '--save', '', '--repl-diskless-sync-delay', '0'];
  const run = async (): Promise<string | undefined> => {
    const { port, program } = await startProgram(t, args);
    const replica = await startProgram(t, ['--replicaof', '127.0.0.1', `${port}`]);
    await replica.program.line('Finished with success');
    const client = await Client.connect(t, port);
    await client.run('INCR', 'runs');
    await client.run('SAVE');
    const [, source] = /startup_data_source:(\w+)/.exec(await client.run('INFO')) ?? [];
    await assert.rejects(client.run('SHUTDOWN', 'SAVE'));
    await program.end();
    return source;
  };
  await run();
  assert.equal(await run(), 'own');
  utimesSync(join(dir, 'dump.rdb'), new Date(), new Date());
  assert.equal(await run(), 'other');
});

test('a torn AOF loads', async (t) => {
  const dir = scratchDirectory(t);
  writeFileSync(join(dir, 'appendonly.aof'), setCommand + setCommand.slice(0, 10));
  await using server = await startServer({ directives: { dir, appendonly: 'yes' } });
  assert.equal(await (await Client.connect(t, server.port)).run('GET', 'a'), '1');
});

test('the AOF is turned on although the first attempt fails', async (t) => {
  await using server = await startServer();
  const client = await Client.connect(t, server.port);
  const has = async (field: string) => (await client.run('INFO', 'persistence')).includes(field);
  await server.fillDisk();
  assert.equal(await client.run('CONFIG', 'SET', 'appendonly', 'yes'), 'OK');
  await until(() => has('aof_last_bgrewrite_status:err'));
  await server.freeDisk();
  await until(async () => {
    await client.run('BGREWRITEAOF');
    return has('aof_last_bgrewrite_status:ok');
  });
});

test('open locks its directory, and finds its data again', async (t) => {
  const dir = scratchDirectory(t);
  for (const count of [1, 2]) {
    await using db = await open(dir);
    assert.equal(await db.call('INCR', 'count'), count);
    await assert.rejects(startServer({ directives: { dir, appendonly: 'yes' } }), /in use by/);
  }
});

test('a backup is restored to a point in time', async (t) => {
  const golden = join(import.meta.dirname, '../golden/backup');
  const seconds = readFileSync(join(golden, 'seconds.txt'), 'latin1').split('\n');
  const [time, , digest] = seconds[1].split(' ');
  const directives = {
    dir: scratchDirectory(t),
    'enable-debug-command': 'yes',
    'restore-from': join(golden, 'files'),
    'restore-to': time,
    'restore-identity': join(golden, 'key-ring.txt'),
  };
  await using server = await startServer({ directives });
  assert.equal(await (await Client.connect(t, server.port)).run('DEBUG', 'DIGEST'), digest);
});

test('a save succeeds while a replica receives the previous file', async (t) => {
  const directives = { 'repl-diskless-sync': 'no', rdbcompression: 'no' };
  await using server = await startServer({ directives });
  const client = await Client.connect(t, server.port);
  // The file is larger than the buffers of a connection that is not read.
  await client.run('SETRANGE', 'large', '30000000', 'x');
  const replica = connect(server.port, server.host).on('error', () => {});
  t.after(() => replica.destroy());
  replica.write('SYNC\r\n');
  const isSending = async () => (await client.run('INFO', 'replication')).includes('send_bulk');
  await until(isSending);
  await client.run('DEL', 'large');
  assert.equal(await client.run('SAVE'), 'OK');
  assert(await isSending());
  await client.run('CLIENT', 'KILL', 'TYPE', 'replica');
  if (process.platform !== 'linux') return;
  const isPayload = (name: string): boolean =>
    (statSync(`/proc/self/fd/${name}`, { throwIfNoEntry: false })?.size ?? 0) > 30_000_000;
  await until('the file is closed', () => !readdirSync('/proc/self/fd').some(isPayload));
});

test('starling-check-aof replaces the file that it checks', async (t) => {
  const path = join(scratchDirectory(t), 'appendonly.aof');
  writeFileSync(path, setCommand.replaceAll('\r', ''));
  const tool = await shippedProgram('starling-check-aof');
  execFileSync(process.execPath, [tool, '--fix', path], { input: 'y\n' });
  assert.equal(readFileSync(path, 'latin1'), setCommand);
});

test("the tools write their files under Node's permission model", async (t) => {
  const flags = ['--permission', '--allow-net'];
  flags.push('--allow-fs-read=*', '--allow-fs-write=*', '--no-warnings');
  // The emulation of other systems needs bindings that the permission model forbids.
  const env = { ...process.env, NODE_OPTIONS: '' };
  const path = join(scratchDirectory(t), 'data');
  writeFileSync(path, setCommand.replaceAll('\r', ''));
  const fix = [await shippedProgram('starling-check-aof'), '--fix', path];
  execFileSync(process.execPath, [...flags, ...fix], { env, input: 'y\n' });
  assert.equal(readFileSync(path, 'latin1'), setCommand);

  await using server = await startServer({ directives: { 'repl-diskless-sync': 'no' } });
  const save = [await shippedProgram('starling-cli'), '-u', server.url, '--rdb', path];
  await promisify(execFile)(process.execPath, [...flags, ...save], { env });
  assert.match(readFileSync(path, 'latin1'), /^REDIS/);
});

/** Tests saving and loading RDB files with real processes, and rejecting corrupt files. */
import assert from 'node:assert/strict';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { getPriority } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { freePort } from './ports.ts';
import { Client, Program, scratchDirectory, startServer } from './program.ts';

const debug = ['--enable-debug-command', 'yes', '--appendonly', 'no'];

/** Returns a field of INFO persistence. */
async function info(client: Client, name: string): Promise<string> {
  const text = await client.run('INFO', 'persistence');
  return new RegExp(`^${name}:(.*)\r$`, 'm').exec(text)?.[1] ?? '';
}

async function saved(client: Client): Promise<void> {
  while ((await info(client, 'rdb_bgsave_in_progress')) !== '0');
}

test('saved data survives a restart', async (t) => {
  const directory = scratchDirectory(t);
  const first = await startServer(t, debug, { directory });
  const client = await Client.connect(t, first.port);
  await client.run('DEBUG', 'POPULATE', '10000');
  await client.run('RPUSH', 'list', 'a', 'b', '3');
  await client.run('SET', 'later', 'x', 'EX', '1000');
  assert.equal(await client.run('SAVE'), 'OK');
  await client.run('SADD', 'set', '1', '2');
  assert.equal(await client.run('BGSAVE'), 'Background saving started');
  assert.match(await client.run('BGSAVE'), /^-ERR Background save already in progress/);
  await saved(client);
  assert.equal(await info(client, 'rdb_last_bgsave_status'), 'ok');
  assert.equal(await info(client, 'rdb_changes_since_last_save'), '0');
  await client.run('HSET', 'hash', 'f', 'v');
  const digest = await client.run('DEBUG', 'DIGEST');
  client.send('SHUTDOWN');
  assert.equal((await first.program.end()).code, 0);
  assert.deepEqual(readdirSync(directory), ['dump.rdb']);
  const second = await startServer(t, debug, { directory });
  const again = await Client.connect(t, second.port);
  assert.equal(await again.run('DEBUG', 'DIGEST'), digest);
  assert.equal(await info(again, 'rdb_last_load_keys_loaded'), '10004');
  assert.equal(await again.run('DEBUG', 'RELOAD'), 'OK');
  assert.equal(await again.run('DEBUG', 'DIGEST'), digest);
});

test('SHUTDOWN and FLUSHALL abort a running save', async (t) => {
  const directory = scratchDirectory(t);
  const delay = ['--rdb-key-save-delay', '100000', '--save', ''];
  const { port, program } = await startServer(t, [...debug, ...delay], { directory });
  const client = await Client.connect(t, port);
  await client.run('DEBUG', 'POPULATE', '1000');
  await client.run('SET', 'a', 'b');
  await client.run('BGSAVE');
  assert.equal(await info(client, 'rdb_bgsave_in_progress'), '1');
  await client.run('FLUSHALL');
  await saved(client);
  assert.notEqual(await info(client, 'rdb_changes_since_last_save'), '0');
  assert.equal(await info(client, 'rdb_last_bgsave_status'), 'ok');
  await client.run('DEBUG', 'POPULATE', '1000');
  await client.run('BGSAVE');
  while ((await info(client, 'current_save_keys_processed')) === '0');
  assert.notDeepEqual(readdirSync(directory), []);
  client.send('SHUTDOWN', 'NOSAVE');
  assert.equal((await program.end()).code, 0);
  assert.deepEqual(readdirSync(directory), []);
});

const onLinux = { skip: process.platform !== 'linux' };

test("a save's thread has the priority of the main thread", onLinux, async (t) => {
  const { port, program } = await startServer(t, [...debug, '--rdb-key-save-delay', '100000']);
  const client = await Client.connect(t, port);
  await client.run('DEBUG', 'POPULATE', '10000');
  await client.run('BGSAVE');
  while ((await info(client, 'current_save_keys_processed')) === '0');
  const threads = readdirSync(`/proc/${program.pid}/task`);
  assert.equal(new Set(threads.map((id) => getPriority(Number(id)))).size, 1);
});

test('a second Ctrl-C stops a saving server, and leaves no partial file', async (t) => {
  const directory = scratchDirectory(t);
  const delay = ['--rdb-key-save-delay', '100000', '--save', '900 1'];
  const { port, program } = await startServer(t, [...debug, ...delay], { directory });
  const client = await Client.connect(t, port);
  await client.run('DEBUG', 'POPULATE', '1000');
  const presses = setInterval(() => program.signal('SIGINT'), 50);
  t.after(() => clearInterval(presses));
  assert.equal((await program.end()).code, 1);
  assert.match(program.output, /Saving the final RDB snapshot.*You insist\.\.\. exiting now\./s);
  assert.deepEqual(readdirSync(directory), []);
});

test('write commands are refused after a failed save', async (t) => {
  const directory = scratchDirectory(t);
  const { port } = await startServer(t, ['--save', '900 1'], { directory });
  const client = await Client.connect(t, port);
  mkdirSync(join(directory, 'dump.rdb'));
  await client.run('SET', 'a', 'b');
  await client.run('BGSAVE');
  await saved(client);
  assert.equal(await info(client, 'rdb_last_bgsave_status'), 'err');
  assert.match(await client.run('SET', 'a', 'c'), /^-MISCONF Redis is configured to save RDB/);
  assert.match(await client.run('PING'), /^-MISCONF /);
  assert.equal(await client.run('GET', 'a'), 'b');
  await client.run('CONFIG', 'SET', 'stop-writes-on-bgsave-error', 'no');
  assert.equal(await client.run('SET', 'a', 'c'), 'OK');
  await client.run('CONFIG', 'SET', 'stop-writes-on-bgsave-error', 'yes');
  assert.match(await client.run('SET', 'a', 'd'), /^-MISCONF /);
  assert.match(await client.run('SAVE'), /^-ERR Error moving temp DB file .*: Is a directory$/);
  rmdirSync(join(directory, 'dump.rdb'));
  assert.equal(await client.run('SAVE'), 'OK');
  assert.equal(await client.run('SET', 'a', 'd'), 'OK');
});

test('a server that cannot read its file does not start', async (t) => {
  const directory = scratchDirectory(t);
  const path = join(directory, 'dump.rdb');
  const first = await startServer(t, debug, { directory });
  const client = await Client.connect(t, first.port);
  await client.run('DEBUG', 'POPULATE', '1000');
  await client.run('SAVE');
  first.program.signal('SIGKILL');
  await first.program.end();
  const whole = readFileSync(path);
  const args = ['--port', String(await freePort()), '--bind', '127.0.0.1'];
  const ends = async (log: RegExp): Promise<void> => {
    const program = new Program(t, args, { directory });
    assert.equal((await program.end()).code, 1);
    assert.match(program.output, log);
    assert.ok(existsSync(path));
  };
  truncateSync(path, whole.length >> 1);
  await ends(/Unexpected EOF reading RDB file/);
  truncateSync(path, 0);
  await ends(/Unexpected EOF reading RDB file/);
  const flipped = Uint8Array.from(whole);
  flipped[whole.length - 3] ^= 1;
  writeFileSync(path, flipped);
  await ends(/Wrong RDB checksum expected/);
  writeFileSync(path, 'no such file');
  await ends(/Fatal error loading the DB, check server logs\. Exiting\./);
});

test('while a file is loaded only some commands are answered', async (t) => {
  const directory = scratchDirectory(t);
  const first = await startServer(t, debug, { directory });
  const client = await Client.connect(t, first.port);
  await client.run('DEBUG', 'POPULATE', '20000', 'key', '100');
  client.send('SHUTDOWN');
  await first.program.end();
  const port = await freePort();
  const slow = ['--key-load-delay', '1000', '--loading-process-events-interval-bytes', '1024'];
  const args = ['--port', String(port), '--bind', '127.0.0.1', ...slow];
  const program = new Program(t, args, { directory });
  await program.line('Loading RDB produced by version');
  const early = await Client.connectSoon(t, port);
  assert.equal(await info(early, 'loading'), '1');
  assert.match(await early.run('GET', 'key:1'), /^-LOADING Redis is loading the dataset in memory/);
  assert.match(await early.run('PING'), /^-LOADING /);
  assert.notEqual(await info(early, 'loading_total_bytes'), '');
  assert.match(await early.run('CONFIG', 'SET', 'appendonly', 'yes'), /loading/);
  await early.run('CONFIG', 'SET', 'key-load-delay', '0');
  await early.run('CONFIG', 'SET', 'loading-process-events-interval-bytes', '1000000');
  await program.line('Ready to accept connections');
  assert.equal(await early.run('DBSIZE'), '20000');
  assert.equal(await info(early, 'loading'), '0');
});

test('a kept file is as private as the AOF, and INFO lists it', async (t) => {
  const directory = scratchDirectory(t);
  const { port } = await startServer(t, ['--appendonly', 'yes'], { directory });
  const client = await Client.connect(t, port);
  chmodSync(join(directory, 'appendonlydir'), 0o700);
  writeFileSync(join(directory, 'dump.rdb'), 'foreign');
  assert.equal(await client.run('SAVE'), 'OK');
  const name = /bytes=7,name=(\S+)/.exec(await client.run('INFO', 'kept'))?.[1] ?? '';
  assert.equal(readFileSync(join(directory, name), 'latin1'), 'foreign');
  if (process.platform !== 'win32') assert.equal(statSync(join(directory, name)).mode & 0o77, 0);
});

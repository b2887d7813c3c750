/** Tests how `starling-backup` finds the recovery point that a user means. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { startCluster } from 'starling';
import { shippedProgram } from '../../scripts/bundle.ts';
import { until } from '../until.ts';
import { Client, Program, scratchDirectory, startServer } from './program.ts';

const program = await shippedProgram('starling-backup');

/** Returns the exit code, followed by the output. */
function tool(...args: string[]): Promise<string> {
  return new Promise((resolve) =>
    execFile(process.execPath, [program, ...args], (error, stdout, stderr) =>
      resolve(`${error?.code ?? 0} ${stdout}${stderr}`),
    ),
  );
}

/** A server that `starling-backup run` backs up. */
async function backedUp(t: TestContext, everySeconds: number) {
  const destination = scratchDirectory(t);
  const { port } = await startServer(t, ['--repl-diskless-sync-delay', '0']);
  const address = `127.0.0.1:${port}`;
  const args = ['--from', address, '--to', destination, '--backup-changes-every'];
  const run = new Program(t, [program, 'run', ...args, `${everySeconds}`], {
    peer: process.execPath,
  });
  // The full sync and the snapshot each start a thread, which is slow on a busy machine.
  const isDone = (): Promise<unknown> => run.line('Backup done');
  await isDone().catch(isDone).catch(isDone).catch(isDone);
  const client = await Client.connect(t, port);
  const send = async (...lines: string[]): Promise<void> => {
    for (const line of lines) await client.run(...line.split(' '));
  };
  const restore = (...more: string[]): Promise<string> =>
    tool('restore', destination, '--into', address, ...more);
  return { client, destination, restore, run, send };
}

describe('recovery points', { concurrency: 4 }, () => {
  test('--before and --to now wait for changes that have not been uploaded', async (t) => {
    const { client, restore, run, send } = await backedUp(t, 4);
    await send('SET k old', 'DEL k');
    assert.match(await restore('--only', 'k', '--before', 'DEL', '--dry-run'), /^0 /);
    await send('SET k new', 'DEL k');
    assert.match(await restore('--only', 'k', '--before', 'DEL'), /^0 /);
    assert.equal(await client.run('GET', 'k'), 'new');
    assert.match(await restore('--only', 'k', '--to', 'now'), /^0 .*1 unchanged/s);
    run.signal('SIGKILL');
    const stopped = await restore('--only', 'k', '--before', 'DEL');
    assert.match(stopped, /the change log ends at 20\S+, so a later DEL would not be found/);
  });

  test('--since undoes a bulk deletion from its first command', async (t) => {
    const { client, restore, send } = await backedUp(t, 1);
    const keys = Array.from({ length: 200 }, (_, i) => `order:${i}`);
    await send('SET other 1', 'DEL other', `MSET ${keys.join(' paid ')} paid`);
    await send(...keys.map((key) => `UNLINK ${key}`));
    const output = await restore('--match', 'order:*', '--before', 'DEL', '--since', '1 hour ago');
    assert.match(output, /^0 .*just before UNLINK order:0\n.*200 created/s);
    assert.equal(await client.run('DBSIZE'), '200');
  });

  test('--into takes RDB files, and writes nothing if one is damaged', async (t) => {
    const directory = scratchDirectory(t);
    const { port } = await startServer(t, ['--dir', directory]);
    const client = await Client.connect(t, port);
    const [one, two, cut] = ['one', 'two', 'cut'].map((name) => join(directory, `${name}.rdb`));
    for (const path of [one, two]) {
      await client.run('SET', path, 'value', 'PXAT', '99999999999999');
      await client.run('SAVE');
      copyFileSync(join(directory, 'dump.rdb'), path);
      await client.run('DEL', path);
    }
    writeFileSync(cut, readFileSync(two).subarray(0, -12));
    const into = ['--into', `127.0.0.1:${port}`];
    assert.match(await tool('restore', one, cut, ...into), /^1 .*cut.rdb cannot be loaded/s);
    assert.equal(await client.run('DBSIZE'), '0');
    assert.match(await tool('restore', one, two, ...into), /^0 .*1 key .*1 key /s);
    assert.equal(await client.run('PEXPIRETIME', two), '99999999999999');
  });

  test('a change is found by the command that was typed, or by its ID', async (t) => {
    const { client, destination, restore, send } = await backedUp(t, 1);
    await send('MSET a 1 b 2 c 3', 'DEL a', 'SET a 4', 'UNLINK a', 'GETDEL b', 'EXPIRE c 0');
    await send('SET d first', 'SET d second', 'SET other d', 'COPY d e', 'SET d third');
    const cases = { a: 'DEL', b: 'GETDEL', c: 'EXPIRE' };
    const outputs = await Promise.all(
      Object.entries(cases).map(([key, name]) => restore('--only', key, '--before', name)),
    );
    for (const output of outputs) assert.match(output, /^0 /);
    assert.match(outputs[1], /taking DEL b at \S+ for GETDEL/);
    const values: string[] = [];
    for (const key of ['a', 'b', 'c']) values.push(await client.run('GET', key));
    assert.deepEqual(values, ['4', '2', '3']);

    const listed = await tool('changes', destination, '--only', 'd', '--limit', '2', '--json');
    const { changes } = JSON.parse(listed.slice(2)).backups[0];
    const commands = changes.map(({ command }: { command: string[] }) => command.join(' '));
    assert.deepEqual(commands, ['SET d second', 'SET d third']);
    const byId = await restore('--only', 'd', '--replace', '--before', changes[0].id);
    assert.match(byId, /^0 .*just before SET d second/);
    assert.equal(await client.run('GET', 'd'), 'first');
    assert.match(await restore('--before', `${changes[0].id}1`), /^1 No restorable change with/);
  });

  test('a restored key has its NO-EVICT mark, or a warning says that it has not', async (t) => {
    const { client, restore, send } = await backedUp(t, 1);
    await send('MSET a 1 b 2', 'BLESS SET a NO-EVICT', 'DEL a b');
    assert.match(await restore('--before', 'DEL'), /^0 /);
    assert.match(await client.run('INFO'), /blessed_keys:1\r/);
    await send('ACL SETUSER default -bless', 'FLUSHALL');
    assert.match(await restore('--before', 'DEL'), /^0 .*1 key without the NO-EVICT mark/s);
    assert.equal(await client.run('GET', 'a'), '1');
  });

  test('--before FT.DROPINDEX stops before the documents were deleted', async (t) => {
    const { client, restore, send } = await backedUp(t, 1);
    const fill = "for i = 1, 2000 do redis.call('HSET', 'doc:' .. i, 't', i) end";
    await send('FT.CREATE idx PREFIX 1 doc: SCHEMA t TAG', 'SET gone 1');
    await client.run('EVAL', fill, '0');
    await send('DEL gone', 'FT.DROPINDEX idx DD');
    const internal = await restore('--before', 'FT._DROPINDEXIFX', '--dry-run');
    assert.match(internal, /^0 \S+ 2000 keys/);
    assert.match(await restore('--before', 'FT.DROPINDEX'), /^0 \S+ 2000 keys/);
    assert.match(await client.run('FT.CREATE', 'idx', 'SCHEMA', 't', 'TAG'), /already exists/);
  });

  test('--before FT.DROPINDEX works on each shard, with many documents or few', async (t) => {
    const destination = scratchDirectory(t);
    const directives = { 'backup-to': destination, 'backup-changes-every': 1 };
    const cluster = await startCluster({ primaries: 3, replicas: 0, directives });
    t.after(() => cluster.close());
    for (const node of cluster.nodes) {
      const client = await Client.connect(t, node.port);
      await until(async () =>
        (await client.run('INFO', 'persistence')).includes('changes_status:ok'),
      );
    }
    const fill = "for i = 1, ARGV[1] do redis.call('HSET', KEYS[1] .. i, 't', i) end";
    for (const [tag, count] of Object.entries({ '{a}': '800', '{b}': '20' })) {
      const owner = await Client.connect(t, cluster.primaryOf(tag).port);
      await owner.run('EVAL', fill, '1', tag, count);
    }
    const { port } = cluster.nodes[0];
    const client = await Client.connect(t, port);
    await client.run('FT.CREATE', 'idx', 'SCHEMA', 't', 'TAG');
    assert.equal(await client.run('FT.DROPINDEX', 'idx', 'DD'), 'OK');
    const into = ['--into', `127.0.0.1:${port}`, '--match', '*'];
    const output = await tool('restore', destination, ...into, '--before', 'FT.DROPINDEX');
    assert.match(output, /^0 .*\n820 created/s);
  });
});

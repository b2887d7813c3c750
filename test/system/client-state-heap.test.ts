/** Large tracking tables and ledgers must not need an object for each element. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Client, scratchDirectory, startServer } from './program.ts';

const environment = { NODE_OPTIONS: '--max-old-space-size=48' };
const args = ['--save', '', '--repl-diskless-sync-delay', '0'];

/** Pipelines `thousands` thousand requests. */
async function repeat(
  client: Client,
  thousands: number,
  request: (i: number) => string[],
): Promise<void> {
  for (let from = 0; from < 1000 * thousands; from += 1000) {
    for (let i = 0; i < 1000; i++) client.send(...request(from + i));
    for (let i = 0; i < 1000; i++) assert.notEqual((await client.next()).is, 'error');
  }
}

test('the tracking table is outside the heap, and part of used_memory', async (t) => {
  const client = await Client.connect(t, (await startServer(t, args, { environment })).port);
  await client.run('CLIENT', 'TRACKING', 'ON');
  await repeat(client, 1, (i) => ['EXISTS', ...Array.from({ length: 300 }, (_, j) => `${i}:${j}`)]);
  const info = await client.run('INFO');
  assert.match(info, /tracking_total_keys:300000\r/);
  assert.ok(Number(/used_memory:(\d+)/.exec(info)?.[1]) > 300_000 * 40);
});

test('a large ledger is written after a crash, previewed and replayed', async (t) => {
  const options = { directory: scratchDirectory(t), environment };
  const logged = [...args, '--appendonly', 'yes', '--appendfsync', 'always'];
  const former = await startServer(t, logged, options);
  const replicaOf = (port: number): string[] => ['--replicaof', '127.0.0.1', String(port)];
  const promoted = await startServer(t, [...args, ...replicaOf(former.port)], { environment });
  const writer = await Client.connect(t, former.port);
  const operator = await Client.connect(t, promoted.port);
  await promoted.program.line('Finished with success');
  await writer.run('SET', 'shared', '1');
  await writer.run('WAIT', '1', '0');
  await operator.run('REPLICAOF', 'NO', 'ONE');
  await repeat(writer, 80, (i) => ['INCR', `k${i}`]);
  former.program.signal('SIGKILL');
  await former.program.end();
  const { program } = await startServer(t, [...logged, ...replicaOf(promoted.port)], options);
  await program.line('Lost writes: 80000 commands');
  const [name] = readdirSync(options.directory).filter((each) => each.startsWith('lost-writes'));
  const ledger = readFileSync(join(options.directory, name), 'latin1');
  operator.send('REPLICATION', 'PREVIEW', ledger);
  const preview = await operator.next();
  assert.equal(preview.is === 'array' && preview.items.length, 1001);
  assert.equal(await operator.run('REPLICATION', 'REPLAY', ledger), '80000');
  assert.equal(await operator.run('DBSIZE'), '80001');
});

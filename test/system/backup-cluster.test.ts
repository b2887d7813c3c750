/** Restores the backups of a cluster into another cluster with more nodes. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { startCluster } from 'starling';
import { shippedProgram } from '../../scripts/bundle.ts';
import { certificate } from '../../src/platforms/node/tls.testing.ts';
import { until } from '../until.ts';
import { freePort } from './ports.ts';
import { Client, Program, scratchDirectory, startServer } from './program.ts';

const program = await shippedProgram('starling-backup');
const run = promisify(execFile);

test('all shards are restored to the same second, into a cluster of another size', async (t) => {
  const place = join(scratchDirectory(t), 'backups');
  mkdirSync(place);
  const directives = { 'backup-to': place, 'backup-changes-every': 1 };
  const cluster = await startCluster({ primaries: 3, replicas: 0, directives });
  t.after(() => cluster.close());
  const clients = await Promise.all(cluster.nodes.map(({ port }) => Client.connect(t, port)));
  const ask = async (key: string, ...words: string[]): Promise<string> => {
    return clients[cluster.nodes.indexOf(cluster.primaryOf(key))].run(...words);
  };
  for (let i = 0; i < 300; i++) await ask(`key:${i}`, 'SET', `key:${i}`, `value ${i}`);
  await ask('soon', 'SET', 'soon', 'x', 'EX', '1000');
  const [first] = clients;
  const library = '#!lua name=lib\nredis.register_function("f", function() return 7 end)';
  await first.run('FUNCTION', 'LOAD', library);
  await first.run('FT.CREATE', 'idx', 'SCHEMA', 'n', 'NUMERIC');
  for (const client of clients) {
    const isSent = async (): Promise<boolean> => {
      const info = await client.run('INFO', 'persistence');
      return /changes_status:ok\r/.test(info) && /changes_unsent_bytes:0\r/.test(info);
    };
    await until(() => isSent());
  }
  assert.equal(readdirSync(place).filter((name) => name.startsWith('shard-')).length, 3);

  const other = await startCluster({ primaries: 4, replicas: 0 });
  t.after(() => other.close());
  const args = [program, 'restore', place, '--into', `127.0.0.1:${other.nodes[2].port}`];
  const { stdout } = await run(process.execPath, args);
  assert.match(stdout, /^(shard-[0-9a-f]{12}: \d+ keys as of 20\S+Z\n){3}$/);
  let keys = 0;
  for (const node of other.nodes) {
    const client = await Client.connect(t, node.port);
    keys += Number(await client.run('DBSIZE'));
    assert.equal(await client.run('FCALL', 'f', '0'), '7');
    assert.match(await client.run('FT.EXPLAIN', 'idx', '@n:[1 2]'), /^NUMERIC/);
  }
  assert.equal(keys, 301);
  const owner = await Client.connect(t, other.primaryOf('key:77').port);
  assert.equal(await owner.run('GET', 'key:77'), 'value 77');
  const again = await run(process.execPath, args).catch((error: { stderr: string }) => error);
  assert.match(again.stderr, /is not empty\. Nothing was restored/);
});

test('a restore waits while the cluster is down for a moment', async (t) => {
  const directory = scratchDirectory(t);
  const backed = await startServer(t, ['--backup-to', directory, '--backup-name', 'one']);
  const writer = await Client.connect(t, backed.port);
  await writer.run('MSET', 'a', '1', 'b', '2');
  await writer.run('BGBACKUP');
  await until(async () => /backup_request_status:ok/.test(await writer.run('INFO', 'persistence')));

  const bus = ['--cluster-enabled', 'yes', '--cluster-port', String(await freePort())];
  const node = await startServer(t, [...bus, '--cluster-require-full-coverage', 'yes']);
  const client = await Client.connect(t, node.port);
  await client.run('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
  await until(async () => /cluster_state:ok/.test(await client.run('CLUSTER', 'INFO')));
  // The pause holds the tool's first write until the cluster is down.
  await client.run('CLIENT', 'PAUSE', '600000', 'WRITE');
  const args = [program, 'restore', directory, '--into', `127.0.0.1:${node.port}`];
  const restoring = run(process.execPath, args);
  await until(async () => /^blocked_clients:1/m.test(await client.run('INFO', 'clients')));
  await client.run('CLUSTER', 'DELSLOTS', '0');
  await until(async () => /cluster_state:fail/.test(await client.run('CLUSTER', 'INFO')));
  await client.run('CLIENT', 'UNPAUSE');
  await until(async () => /errorstat_CLUSTERDOWN/.test(await client.run('INFO', 'errorstats')));
  await client.run('CLUSTER', 'ADDSLOTS', '0');
  assert.match((await restoring).stdout, /^one: 2 keys as of /);
  assert.equal(await client.run('DBSIZE'), '2');
});

const tlsFiles = {
  'tls-cert-file': 'server.crt',
  'tls-key-file': 'server.key',
  'tls-ca-cert-file': 'authority.crt',
};

test('a backup is restored into a server and a cluster that use TLS', async (t) => {
  const directory = scratchDirectory(t);
  const backed = await startServer(t, ['--backup-to', directory, '--backup-name', 'one']);
  const writer = await Client.connect(t, backed.port);
  for (let i = 0; i < 100; i++) await writer.run('RPUSH', `key:${i}`, 'a', String(i));
  await writer.run('SET', 'soon', 'x', 'PXAT', '4102444800000');
  await writer.run('CONFIG', 'SET', 'backup-schedule', '10s');
  const made = join(directory, 'one');
  const isMade = (): boolean =>
    existsSync(made) && readdirSync(made).some((name) => name.endsWith('-101.rdb'));
  await until(() => isMade());

  /** Each node's TLS port, and a client on its plain port. */
  const nodes: { readonly port: number; readonly client: Client }[] = [];
  for (const isCluster of [false, true, true]) {
    const [port, plain] = [await freePort(), await freePort()];
    const words = ['--bind', '127.0.0.1', '--port', String(plain), '--tls-port', String(port)];
    const bus = ['--cluster-enabled', 'yes', '--tls-cluster', 'yes'];
    const busPort = isCluster ? [...bus, '--cluster-port', String(await freePort())] : [];
    const files = Object.entries(tlsFiles).flatMap(([name, file]) => [
      `--${name}`,
      certificate(file),
    ]);
    const program = new Program(t, [...words, ...busPort, ...files]);
    await program.line('Ready to accept connections tls');
    nodes.push({ port, client: await Client.connect(t, plain) });
  }
  const [single, ...members] = nodes;
  for (const [i, { client }] of members.entries()) {
    const slots = i === 0 ? ['0', '8191'] : ['8192', '16383'];
    assert.equal(await client.run('CLUSTER', 'ADDSLOTSRANGE', ...slots), 'OK');
  }
  const [first, second] = members;
  const info = await second.client.run('CLUSTER', 'NODES');
  const [, busPort] = /@(\d+)/.exec(info) ?? [];
  await first.client.run('CLUSTER', 'MEET', '127.0.0.1', String(second.port), busPort);
  for (const { client } of members) {
    await until(async () => /cluster_state:ok/.test(await client.run('CLUSTER', 'INFO')));
  }

  const files = ['--cacert', 'authority.crt', '--cert', 'client.crt', '--key', 'client.key'];
  const tls = ['--tls', ...files.map((word) => (word.startsWith('-') ? word : certificate(word)))];
  for (const { port } of [single, first]) {
    const args = [program, 'restore', directory, '--into', `127.0.0.1:${port}`];
    await assert.rejects(run(process.execPath, args), 'without TLS');
    const { stdout } = await run(process.execPath, [...args, ...tls]);
    assert.match(stdout, /^one: 101 keys as of /);
  }
  assert.equal(await single.client.run('LINDEX', 'key:42', '1'), '42');
  assert.equal(await single.client.run('PEXPIRETIME', 'soon'), '4102444800000');
  let keys = 0;
  for (const { client } of members) keys += Number(await client.run('DBSIZE'));
  assert.equal(keys, 101);
});

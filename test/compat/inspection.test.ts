/** `starling doctor` and `starling compare` on real Redis and Valkey servers. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { defaultTlsOptions } from '../../src/tools/client/tls-options.ts';
import { diagnose } from '../../src/tools/doctor/rules/diagnosis.ts';
import { survey } from '../../src/tools/doctor/rules/survey.ts';
import { socketTransport } from '../../src/tools/doctor/transport.ts';
import { compare, equal, runStarling, urlOf } from '../system/inspection/program.ts';
import { freePort } from '../system/ports.ts';
import { until } from '../until.ts';
import { changes, everyType } from './every-type.ts';
import { linked, type Node, nodeOf } from './nodes.ts';
import { Peer, starling } from './peer.ts';
import { redisLatest, skipWithoutLatest } from './redis-latest.ts';
import { skipWithoutValkey, valkey } from './valkey.ts';

const peers = [
  ['Redis 8.8', redisLatest, skipWithoutLatest],
  ['Valkey', valkey, skipWithoutValkey],
  ['the installed Redis', 'redis-server', false],
] as const;

async function replicaOf(
  t: TestContext,
  primary: Node,
  kind: string,
  args: string[] = [],
): Promise<Node> {
  const replica = await nodeOf(t, kind, ['--replicaof', '127.0.0.1', `${primary.port}`, ...args]);
  await linked(replica);
  return replica;
}

async function sentinelOf(t: TestContext, { kind, port: primaryPort }: Node): Promise<Node> {
  const lines = [`sentinel monitor ours 127.0.0.1 ${primaryPort} 2`];
  const { peer, port } = await Peer.startSentinel(t, [kind, 'sentinel.conf', '--sentinel'], lines);
  await until('the Sentinel has reached the replica', async () =>
    /flags\s+\$5\s+slave\s.*master-link-status\s+\$2\s+ok/s.test(
      await peer.text('SENTINEL', 'REPLICAS', 'ours'),
    ),
  );
  return { kind, port, peer };
}

for (const [name, kind, skip] of peers.slice(0, extent(2, 3))) {
  test(`the doctor passes a sound server of ${name}, and finds mistakes`, { skip }, async (t) => {
    const primary = await nodeOf(t, kind, ['--appendonly', 'yes']);
    await primary.peer.text('SET', 'k', 'v');
    const sound = await runStarling('doctor', urlOf(primary));
    assert.match(sound.out, /would work on Starling\.\n(?:.*\n)?No problems found\.\n$/);
    assert.equal(sound.code, 0);
    await replicaOf(t, primary, kind, ['--maxmemory', '50mb']);
    const sentinel = await sentinelOf(t, primary);
    await primary.peer.text('ACL', 'SETUSER', 'app', 'on', '>secret');
    await primary.peer.text('CONFIG', 'SET', 'masterauth', 'secret');
    const { code, out } = await runStarling(
      'doctor',
      urlOf(sentinel),
      '--json',
      '--ignore',
      'placement',
    );
    const { findings, notChecked, summary } = JSON.parse(out);
    assert.deepEqual(
      [code, notChecked, summary],
      [1, [], 'Found 2 servers and 1 Sentinel on 1 machine.'],
    );
    assert.equal(
      findings
        .map(({ rule }: { rule: string }) => rule)
        .sort()
        .join(' '),
      'maxmemory persistence quorum replication-login settings unsaved-config users',
    );
    assert.doesNotMatch(out, /secret|[0-9a-f]{64}/);
  });

  test(`the doctor notices paused writes on ${name}`, { skip }, async (t) => {
    const primary = await nodeOf(t, kind);
    const nodes = [primary, await replicaOf(t, primary, kind)];
    for (const { peer } of nodes) await peer.text('CLIENT', 'PAUSE', '600000', 'WRITE');
    const { out } = await runStarling('doctor', urlOf(primary));
    for (const { peer } of nodes) await peer.text('CLIENT', 'UNPAUSE');
    assert.match(out, /^The deployment does not work now.*Writes fail now.*cannot apply writes/s);
  });

  test(`a Starling replica in a cluster of ${name} has the same settings`, { skip }, async (t) => {
    const args = ['--cluster-enabled', 'yes'];
    const [primary, replica] = [await nodeOf(t, kind, args), await nodeOf(t, starling, args)];
    await primary.peer.text('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
    await replica.peer.text('CLUSTER', 'MEET', '127.0.0.1', `${primary.port}`);
    const [id] = /\w{40}/.exec(await primary.peer.text('CLUSTER', 'MYID')) ?? assert.fail();
    await until(async () => (await replica.peer.text('CLUSTER', 'NODES')).includes(id));
    await replica.peer.text('CLUSTER', 'REPLICATE', id);
    await linked(replica);
    await until(async () => (await primary.peer.text('CLUSTER', 'NODES')).includes('slave'));
    await until(async () => (await primary.peer.text('CLUSTER', 'INFO')).includes('state:ok'));
    const { out } = await runStarling('doctor', urlOf(primary));
    assert.match(out, /^The deployment accepts writes now.*\nFound 2 servers/);
    assert.doesNotMatch(out, /\[settings|\[migration|NOT CHECKED/);
  });

  test(`${name} equals its Starling replica with other encodings, until it changes`, {
    skip,
  }, async (t) => {
    const primary = await nodeOf(t, kind);
    // Commands that the server lacks fail, and create nothing.
    await primary.peer.run(
      ...everyType('a', () => true),
      ...everyType('b', () => true),
      ...changes('b', () => true),
    );
    const limits = [
      'hash-max-listpack-entries',
      'zset-max-listpack-entries',
      'set-max-intset-entries',
    ];
    const replica = await replicaOf(
      t,
      primary,
      starling,
      limits.flatMap((limit) => [`--${limit}`, '0']),
    );
    await replica.peer.text('REPLICAOF', 'NO', 'ONE');
    await replica.peer.run(
      ['PFCOUNT', 'a:hyperloglog:dense'],
      ['PFDEBUG', 'TODENSE', 'a:hyperloglog:sparse'],
    );
    assert.deepEqual(await compare(urlOf(primary), urlOf(replica)), equal);
    await primary.peer.text('HSET', 'a:hash:large', 'f600', 'other');
    assert.deepEqual((await compare(urlOf(replica), urlOf(primary))).different, [
      'a:hash:large value',
    ]);
  });
}

test('the doctor reports a certificate shortly before it expires', async (t) => {
  const [caFile, certificate, key] = ['authority.crt', 'server.crt', 'server.key'].map((name) =>
    join(import.meta.dirname, `../certificates/${name}`),
  );
  const port = await freePort();
  await nodeOf(t, starling, [
    '--tls-port',
    `${port}`,
    '--tls-cert-file',
    certificate,
    '--tls-key-file',
    key,
    '--tls-auth-clients',
    'no',
  ]);
  const tls = { ...defaultTlsOptions(), isOn: true, caFile };
  const transport = socketTransport({ user: undefined, password: undefined, tls });
  const findings = async () =>
    diagnose(await survey(transport, `127.0.0.1:${port}`), ['persistence']).findings;
  assert.deepEqual(await findings(), []);
  const endMs = Date.parse(new X509Certificate(readFileSync(certificate)).validTo);
  t.mock.method(Date, 'now', () => endMs - 9.5 * 86_400_000);
  assert.match((await findings())[0].text, /expires in 9 d/);
});

test('compare warns if its reads change the order of eviction', async (t) => {
  const args = ['--maxmemory-policy', 'allkeys-lru'];
  const nodes = [await nodeOf(t, 'redis-server', args), await nodeOf(t, starling, args)];
  // A later version of Redis then behaves like 7.0, which lacks CLIENT NO-TOUCH.
  await nodes[0].peer.text('ACL', 'SETUSER', 'default', '-client', '+client|tracking');
  const { code, errors } = await runStarling(
    'compare',
    ...nodes.map((node) => urlOf(node)),
    '--settle=0',
  );
  assert.match(errors, new RegExp(`not available on 127.0.0.1:${nodes[0].port}\\. .* LRU`));
  assert.equal(code, 0);
});

test('the doctor lists a command that blocked the server, and still passes', async (t) => {
  const node = await nodeOf(t, starling, ['--appendonly', 'yes', '--enable-debug-command', 'yes']);
  await node.peer.text('DEBUG', 'SLEEP', '0.2');
  const { code, out } = await runStarling('doctor', urlOf(node));
  assert.match(out, /ago: the server was blocked for .* by DEBUG/i);
  assert.equal(code, 0, out);
});

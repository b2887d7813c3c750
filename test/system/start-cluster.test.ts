/** Tests an in-process cluster with cluster clients. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { Cluster, Redis } from 'ioredis';
import { createCluster } from 'redis';
import { type RunningCluster, type StartClusterOptions, startCluster } from 'starling';
import { shippedProgram } from '../../scripts/bundle.ts';
import { freePort } from './ports.ts';

async function started(t: TestContext, options?: StartClusterOptions): Promise<RunningCluster> {
  const cluster = await startCluster(options);
  t.after(() => cluster.close());
  return cluster;
}

function clientOf(
  t: TestContext,
  { nodes }: RunningCluster,
  options: ConstructorParameters<typeof Cluster>[1] = {},
): Cluster {
  const client = new Cluster(nodes, options);
  t.after(() => client.disconnect());
  return client;
}

test('a started cluster is complete, for both client libraries', async (t) => {
  const cluster = await started(t);
  assert.equal(cluster.nodes.length, 6);
  const ioredis = clientOf(t, cluster);
  const nodeRedis = createCluster({
    rootNodes: cluster.nodes.map(({ host, port }) => ({ socket: { host, port } })),
  });
  await nodeRedis.connect();
  t.after(() => nodeRedis.destroy());
  for (let i = 0; i < 50; i++) await ioredis.set(`key:${i}`, i);
  for (let i = 0; i < 50; i++) assert.equal(await nodeRedis.get(`key:${i}`), `${i}`);
  assert.match(String(await ioredis.cluster('INFO')), /cluster_state:ok[\s\S]*cluster_size:3/);
  const rows = (await ioredis.cluster('SLOTS')) as [number, number, ...unknown[]][];
  assert.deepEqual(
    rows.map(([first, last, ...nodes]) => [first, last, nodes.length]).sort(([a], [b]) => a - b),
    [
      [0, 5460, 2],
      [5461, 10_922, 2],
      [10_923, 16_383, 2],
    ],
  );
});

test('a cluster starts without waiting for the pings of its primaries', async (t) => {
  const { nodes } = await started(t, { directives: { 'repl-ping-replica-period': 3600 } });
  const client = new Redis(nodes[0].port, nodes[0].host);
  t.after(() => client.disconnect());
  const shards = JSON.stringify(await client.cluster('SHARDS'));
  assert.equal(shards.match(/"health","online"/g)?.length, 6, shards);
});

test('a replica takes over from a node that was closed', async (t) => {
  const cluster = await started(t, { directives: { 'cluster-node-timeout': 1000 } });
  const client = clientOf(t, cluster, {
    // After a node fails, clients are redirected repeatedly until its replica is promoted.
    maxRedirections: 1000,
    retryDelayOnFailover: 20,
    retryDelayOnClusterDown: 20,
  });
  // `a` is slot 15495, on the last primary.
  const owner = new Redis({ ...cluster.nodes[2], retryStrategy: () => null });
  t.after(() => owner.disconnect());
  await owner.set('a', 'before');
  assert.equal(await owner.wait(1, 0), 1);
  await cluster.nodes[2].close();
  assert.equal(await client.append('a', ' and after'), 'before and after'.length);
  // CLUSTER SHARDS lists the failed node in the same shard as the promoted replica, and can list
  // the failed node first.
  const witness = new Redis({ ...cluster.nodes[0] });
  t.after(() => witness.disconnect());
  const shards = (await witness.cluster('SHARDS')) as unknown as [string, number[]][];
  assert.deepEqual(
    shards.map(([, slots]) => slots).sort(([one], [other]) => one - other),
    [
      [0, 5460],
      [5461, 10_922],
      [10_923, 16_383],
    ],
  );
});

test('a script with a shebang is limited to one slot, unless its flags allow more', async (t) => {
  const cluster = await started(t, { replicas: 0 });
  const node = new Redis({ ...cluster.nodes[2] });
  t.after(() => node.disconnect());
  // This node owns both keys, but they are in different slots.
  const body = "redis.call('SET', 'foo', 1) redis.call('SET', 'a', 1) return 'OK'";
  const crossed = /keys that do not hash to the same slot/;
  await assert.rejects(node.eval(`#!lua\n${body}`, 0), crossed);
  await assert.rejects(node.eval("#!lua\nreturn redis.call('GET', 'foo')", 1, 'a'), crossed);
  assert.equal(await node.eval(`#!lua flags=allow-cross-slot-keys\n${body}`, 0), 'OK');
  assert.equal(await node.eval(body, 0), 'OK');
});

test("a script's commands are limited to local keys in one slot", async (t) => {
  const cluster = await started(t, { replicas: 0 });
  const node = new Redis({ ...cluster.nodes[2] });
  t.after(() => node.disconnect());
  const elsewhere = /Script attempted to access a non local key in a cluster node/;
  await assert.rejects(node.eval("return redis.call('MGET', 'foo', 'a')", 0), elsewhere);
  await node.config('SET', 'cluster-require-full-coverage', 'no');
  // Unassign the slot of `foo`.
  await node.cluster('DELSLOTS', 12182);
  await assert.rejects(node.eval("return redis.call('GET', 'foo')", 0), elsewhere);
});

test('a replica runs read-only scripts, and redirects others', async (t) => {
  const cluster = await started(t);
  // The last primary owns the slot of `a`.
  const replica = new Redis({ ...cluster.nodes[5] });
  t.after(() => replica.disconnect());
  await replica.readonly();
  assert.equal(
    await replica.eval("#!lua flags=no-writes\nreturn redis.call('GET', 'a')", 1, 'a'),
    null,
  );
  await assert.rejects(
    replica.eval("#!lua\nreturn redis.call('DEL', 'a')", 1, 'a'),
    /^ReplyError: MOVED 15495 /,
  );
});

test('invalid options are refused, and a port in use is named', async (t) => {
  const cluster = await started(t, { primaries: 3, replicas: 0, port: await freePort(3) });
  const [{ port }] = cluster.nodes;
  assert.deepEqual(
    cluster.nodes.map((node) => node.port),
    [port, port + 1, port + 2],
  );
  await assert.rejects(startCluster({ replicas: 0, port }), /could not start.*\n?.*in use/);
  await assert.rejects(startCluster({ primaries: 2 }), TypeError);
  await assert.rejects(startCluster({ replicas: 0.5 }), TypeError);
  await assert.rejects(startCluster({ primaries: 90 }), TypeError);
  await assert.rejects(startCluster({ port: 60_000 }), TypeError);
  await assert.rejects(startCluster({ directives: { dir: '/tmp' } }), TypeError);
  // @ts-expect-error: this is for callers without types.
  const refused = startCluster({ nodes: 6 });
  const message = "startCluster has no option 'nodes'. Use primaries and replicas";
  await assert.rejects(refused, { name: 'TypeError', message });
});

test('the program names an unknown option, with a suggestion', async () => {
  const program = await shippedProgram('starling-cluster');
  const meant = { nodes: 'primaries and --replicas', maxmemmory: 'maxmemory', replica: 'replicas' };
  for (const [written, name] of Object.entries(meant)) {
    const { status, stderr } = spawnSync(process.execPath, [program, `--${written}`, '6']);
    const text = `starling-cluster: there is no option --${written}. Did you mean --${name}?\n`;
    assert.deepEqual([status, String(stderr)], [1, text]);
  }
});

test('one command starts a cluster, and Ctrl-C ends it', async (t) => {
  const port = await freePort(6);
  const program = await shippedProgram('starling-cluster');
  const args = [program, '--port', `${port}`, '--maxmemory', '100mb'];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  t.after(() => child.kill('SIGKILL'));
  const [text] = await once(child.stdout, 'data');
  assert.match(String(text), new RegExp(`6 nodes, ports ${port} to ${port + 5}`));
  const client = new Cluster([{ host: '127.0.0.1', port }]);
  assert.equal(await client.set('greeting', 'hello'), 'OK');
  const [node] = client.nodes('master');
  assert.deepEqual(await node.config('GET', 'maxmemory'), ['maxmemory', `${100 * 1024 * 1024}`]);
  client.disconnect();
  child.kill('SIGINT');
  assert.deepEqual(await once(child, 'close'), [0, null]);
});

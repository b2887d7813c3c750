/**
 * Tests `starling-backup` with real Redis and Valkey servers: backing them up, and restoring keys.
 */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { shippedProgram } from '../../scripts/bundle.ts';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { freePort } from '../system/ports.ts';
import { Client, Program, scratchDirectory } from '../system/program.ts';
import { until } from '../until.ts';
import { info, type Node, nodeOf, replicateFrom, settled } from './nodes.ts';
import { skipWithoutValkey, valkey } from './valkey.ts';

const program = await shippedProgram('starling-backup');
const redis = process.env.STARLING_REDIS_LATEST ?? '';
const hasRedis = redis !== '' && spawnSync(redis, ['--version']).status === 0;
const kinds = [
  { name: 'Redis', kind: redis, skip: hasRedis ? false : 'no Redis in STARLING_REDIS_LATEST' },
  { name: 'Valkey', kind: valkey, skip: skipWithoutValkey },
];
const farMs = '4102444800123';

interface Output {
  readonly stdout: string;
  readonly stderr: string;
  readonly code?: number;
}

function tool(...args: string[]): Promise<Output> {
  return promisify(execFile)(process.execPath, [program, ...args]).catch((error: Output) => error);
}

async function succeed(...args: string[]): Promise<string> {
  const { code, stderr, stdout } = await tool(...args);
  assert.equal(code, undefined, stdout + stderr);
  return stdout;
}

function startRun(t: TestContext, from: string, destination: string): Program {
  const args = ['run', '--from', from, '--to', destination, '--backup-changes-every', '1'];
  return new Program(t, [program, ...args], { peer: process.execPath });
}

function filesIn(destination: string, ending: string): string[] {
  const paths = readdirSync(destination, { recursive: true, encoding: 'utf8' });
  return paths.filter((path) => path.endsWith(ending)).map((path) => join(destination, path));
}

/** Stops the backup tool once `count` change files contain `word`, which was written last. */
async function stopRun(
  run: Program,
  destination: string,
  [word, count]: [string, number],
): Promise<void> {
  const hasWord = (path: string): boolean => readFileSync(path, 'latin1').includes(word);
  await until(
    `${word} is uploaded`,
    async () => filesIn(destination, '.aof').filter(hasWord).length >= count,
  );
  run.signal('SIGTERM');
  assert.equal((await run.end()).code, 0, run.output + run.complaints);
}

async function backUpServer(t: TestContext, kind: string): Promise<void> {
  const destination = scratchDirectory(t);
  const { peer, port } = await nodeOf(t, kind);
  await peer.text(
    'ACL',
    'SETUSER',
    'backup',
    'on',
    '>se:cret',
    '+psync',
    '+replconf',
    '+ping',
    '+info',
  );
  await peer.run(['MSET', 'user:1', 'Ada', 'user:2', 'Bob', 'user:3', 'Cy', 'other', 'x']);
  const run = startRun(t, `redis://backup:se%3Acret@127.0.0.1:${port}`, destination);
  await run.line('Backup done');
  await peer.run(['HSET', 'user:4', 'name', 'Di', 'token', 't'], ['PEXPIREAT', 'user:4', farMs]);
  await peer.text('HPEXPIREAT', 'user:4', farMs, 'FIELDS', '1', 'token');
  await peer.run(['SET', 'session', 's', 'PX', '1100'], ['HSET', 'mixed', 'a', '1', 'b', '2']);
  await peer.run(['HPEXPIRE', 'mixed', '1100', 'FIELDS', '1', 'a'], ['DEL', 'user:1', 'user:4']);
  await peer.run(['UNLINK', 'session', 'mixed'], ['SET', 'user:2', 'Eve']);
  assert.equal(await peer.text('WAIT', '1', '1200'), '0', 'it is not a copy that WAIT can rely on');
  assert.match(await peer.text('INFO', 'replication'), /slave0:ip=127\.0\.0\.1,port=0,/);
  await peer.text('DEL', 'other');
  await stopRun(run, destination, ['other', 1]);
  await succeed('check', destination);

  const into = ['restore', destination, '--into', `redis://127.0.0.1:${port}`];
  const users = [...into, '--match', 'user:*', '--before', 'DEL'];
  const dry = JSON.parse((await tool(...users, '--dry-run', '--json')).stdout);
  const actions = dry.keys.map((one: Record<string, string>) => `${one.key} ${one.action}`).sort();
  assert.deepEqual(actions, [
    'user:1 create',
    'user:2 conflict',
    'user:3 unchanged',
    'user:4 create',
  ]);
  assert.equal(await peer.text('EXISTS', 'user:1'), '0');
  assert.equal((await tool(...users)).code, 1, 'a conflict is not a success');
  assert.deepEqual(
    [await peer.text('GET', 'user:1'), await peer.text('GET', 'user:2')],
    ['Ada', 'Eve'],
  );
  assert.match(await succeed(...users, '--replace'), /^0 created, 1 replaced, 3 unchanged$/m);
  assert.equal(await peer.text('GET', 'user:2'), 'Bob');
  assert.deepEqual(
    await peer.run(
      ['PEXPIRETIME', 'user:4'],
      ['HPEXPIRETIME', 'user:4', 'FIELDS', '2', 'name', 'token'],
    ),
    [`:${farMs}\r\n`, `*2\r\n:-1\r\n:${farMs}\r\n`],
  );

  const expired = [...into, '--only', 'session', '--only', 'mixed', '--before', 'UNLINK'];
  assert.match(await succeed(...expired), /expired +db0 "session"/);
  assert.deepEqual(await peer.run(['EXISTS', 'session'], ['HLEN', 'mixed']), [':0\r\n', ':1\r\n']);
  await succeed(...expired, '--keep-expired', '--replace');
  assert.deepEqual(await peer.run(['TTL', 'session'], ['HLEN', 'mixed']), [':-1\r\n', ':2\r\n']);

  await peer.text('FLUSHALL');
  assert.match(await succeed(...into, '--before', 'HSET'), /: 5 keys as of .*, just before HSET/);
  assert.equal(await peer.text('PEXPIRETIME', 'user:4'), farMs);
  assert.equal(await peer.text('HEXISTS', 'user:4', 'token'), '1');
}

async function backUpSentinelGroup(t: TestContext, kind: string): Promise<void> {
  const destination = scratchDirectory(t);
  const [primary, replica] = [await nodeOf(t, kind), await nodeOf(t, kind)];
  await replicateFrom(replica, primary);
  const port = await freePort();
  const file = join(scratchDirectory(t), 'sentinel.conf');
  const watch = `sentinel monitor orders 127.0.0.1 ${primary.port} 1`;
  writeFileSync(
    file,
    `port ${port}\nbind 127.0.0.1\n${watch}\nsentinel down-after-milliseconds orders 1500\n`,
  );
  await new Program(t, [file, '--sentinel'], { peer: kind }).line('+slave');
  const run = startRun(t, `redis://127.0.0.1:${port}`, destination);
  await run.line('Backup done');
  await primary.peer.text('SET', 'before', '1');
  await settled([primary, replica]);
  primary.peer.kill();
  await run.line(`The primary is now 127.0.0.1:${replica.port}`);
  await run.line('Backup done', 2);
  await replica.peer.text('SET', 'after', '2');
  await stopRun(run, destination, ['after', 1]);
  assert.deepEqual(readdirSync(destination), ['orders']);
  await succeed('check', destination);
  await replica.peer.text('FLUSHALL');
  assert.match(await succeed('restore', destination, '--into', `127.0.0.1:${port}`), /2 keys/);
  assert.equal(await (await Client.connect(t, replica.port)).run('GET', 'after'), '2');
}

async function untilUp(nodes: readonly Node[]): Promise<void> {
  for (const { peer } of nodes) {
    await until('the cluster is up', async () =>
      /state:ok/.test(await peer.text('CLUSTER', 'INFO')),
    );
  }
}

/** Two primaries, and a replica of the first. */
async function startCluster(t: TestContext, kind: string): Promise<readonly Node[]> {
  const nodes: Node[] = [];
  const busPorts = [await freePort(), await freePort(), await freePort()].map(String);
  for (const bus of busPorts)
    nodes.push(
      await nodeOf(t, kind, [
        '--cluster-enabled',
        'yes',
        '--cluster-port',
        bus,
        '--cluster-node-timeout',
        '5000',
      ]),
    );
  for (const [i, { peer }] of nodes.entries())
    await peer.text('CLUSTER', 'SET-CONFIG-EPOCH', `${i + 1}`);
  await nodes[0].peer.text('CLUSTER', 'ADDSLOTSRANGE', '0', '8191');
  await nodes[1].peer.text('CLUSTER', 'ADDSLOTSRANGE', '8192', '16383');
  for (const [i, j] of [
    [1, 0],
    [2, 0],
    [2, 1],
  ]) {
    await nodes[i].peer.text('CLUSTER', 'MEET', '127.0.0.1', `${nodes[j].port}`, busPorts[j]);
  }
  await untilUp(nodes);
  await nodes[2].peer.text('CLUSTER', 'REPLICATE', await nodes[0].peer.text('CLUSTER', 'MYID'));
  await until(
    'the replica is in sync',
    async () => (await info(nodes[2], 'master_link_status')) === 'up',
  );
  const knowsReplica = async () => (await nodes[1].peer.text('CLUSTER', 'NODES')).includes('slave');
  await until('the replica is known', knowsReplica);
  return nodes;
}

async function backUpCluster(t: TestContext, kind: string): Promise<void> {
  const destination = scratchDirectory(t);
  const [first, second, replica] = await startCluster(t, kind);
  const run = startRun(t, `127.0.0.1:${second.port}`, destination);
  await run.line('Backup done', 2);
  // The slots of these keys are 3300, 15495 and 7365.
  await first.peer.text('SET', 'b', '1');
  await second.peer.text('SET', 'a', '2');
  await settled([first, replica]);
  first.peer.kill();
  // An outage between two of the tool's ticks leaves no gap, so no snapshot would follow it.
  await until(async () => (await replica.peer.text('CLUSTER', 'NODES')).includes('fail?'));
  await replica.peer.text('CLUSTER', 'FAILOVER', 'TAKEOVER');
  await run.line(`The primary is now 127.0.0.1:${replica.port}`);
  await run.line('Backup done', 3);
  // A primary that was in a minority refuses commands for one more node timeout.
  await untilUp([second, replica]);
  await replica.peer.text('SET', 'c', '3');

  const [from, to] = [
    await second.peer.text('CLUSTER', 'MYID'),
    await replica.peer.text('CLUSTER', 'MYID'),
  ];
  const ok = async ({ peer }: Node, ...words: string[]): Promise<void> =>
    assert.equal(await peer.text(...words), 'OK', words.join(' '));
  await ok(replica, 'CLUSTER', 'SETSLOT', '15495', 'IMPORTING', from);
  await ok(second, 'CLUSTER', 'SETSLOT', '15495', 'MIGRATING', to);
  await ok(second, 'MIGRATE', '127.0.0.1', `${replica.port}`, 'a', '0', '5000');
  for (const node of [replica, second]) await ok(node, 'CLUSTER', 'SETSLOT', '15495', 'NODE', to);
  await until(
    'both shards record the migration',
    async () => filesIn(destination, '.slots').length >= 5,
  );
  await second.peer.text('SET', 'd', '4');
  for (const { peer } of [replica, second]) await peer.text('FLUSHALL');
  await stopRun(run, destination, ['FLUSHALL', 2]);

  assert.doesNotMatch(run.output, /Cannot store the shard's slots/);
  assert.equal(JSON.parse(await succeed('list', destination, '--json')).backups.length, 2);
  assert.match(await succeed('check', destination), /^good {2}shard-/);
  await succeed(
    'restore',
    destination,
    '--into',
    `127.0.0.1:${second.port}`,
    '--before',
    'FLUSHALL',
  );
  assert.deepEqual(
    [await replica.peer.text('DBSIZE'), await second.peer.text('DBSIZE')],
    ['3', '1'],
  );
  assert.equal(await replica.peer.text('GET', 'a'), '2');
}

// The cases mostly wait for failovers and uploads.
describe('starling-backup', { concurrency: 2 }, () => {
  for (const { kind, name, skip } of kinds.slice(0, extent(1, 2))) {
    test(`backs up a ${name} server and restores keys into it`, { skip }, (t) =>
      backUpServer(t, kind),
    );
    test(`follows a failover of a ${name} Sentinel group`, { skip }, (t) =>
      backUpSentinelGroup(t, kind),
    );
    test(`follows a failover and a slot migration in a ${name} cluster`, { skip }, (t) =>
      backUpCluster(t, kind),
    );
  }
});

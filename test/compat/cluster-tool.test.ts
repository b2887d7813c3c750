/**
 * Compares `starling-cli --cluster` with `redis-cli --cluster` on clusters of real nodes. Slots
 * must end up on the same nodes, and no key may be lost, even if the tool is killed midway.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { Cluster } from 'ioredis';
import { shippedProgram } from '../../scripts/bundle.ts';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { Prng } from '../../src/common/base/prng.ts';
import { freePort } from '../system/ports.ts';
import { scratchDirectory } from '../system/program.ts';
import { until } from '../until.ts';
import { Peer, starling } from './peer.ts';

const ownPath = await shippedProgram('starling-cli');
const kind = process.env.COMPAT_CLUSTER_NODES ?? 'redis-server';
const kills = Number(process.env.COMPAT_CLUSTER_KILLS ?? extent(2, 5));

const tools = {
  'redis-cli': ['redis-cli'],
  'starling-cli': [process.execPath, ownPath],
} as const;
type Tool = keyof typeof tools;

interface Node {
  readonly port: number;
  readonly place: string;
  readonly peer: Peer;
}

async function nodeOf(
  t: TestContext,
  directives: readonly string[] = [],
  server = kind,
): Promise<Node> {
  const port = await freePort();
  const args = ['--port', `${port}`, '--bind', '127.0.0.1', ...directives];
  const peer = await Peer.start(t, server, scratchDirectory(t), args);
  return { port, place: `127.0.0.1:${port}`, peer };
}

async function clusterNodes(t: TestContext, count: number, server = kind): Promise<Node[]> {
  const nodes: Node[] = [];
  for (let i = 0; i < count; i++) {
    const bus = ['--cluster-port', `${await freePort()}`, '--cluster-node-timeout', '5000'];
    nodes.push(await nodeOf(t, ['--cluster-enabled', 'yes', ...bus], server));
  }
  return nodes;
}

interface Outcome {
  readonly code: number | null;
  readonly output: string;
}

interface Run {
  readonly input?: string;
  /** Kills the tool after this many lines of output. */
  readonly killAtLine?: number;
}

function run(tool: Tool, words: readonly string[], { input = '', killAtLine }: Run = {}) {
  const [program, ...first] = tools[tool];
  const env = { ...process.env, TERM: 'dumb' };
  const child = spawn(program, [...first, '--cluster', ...words], { env });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (bytes) => {
      output += String(bytes);
      if (killAtLine !== undefined && output.split('\n').length > killAtLine) child.kill('SIGKILL');
    });
  }
  child.stdin.on('error', () => undefined);
  child.stdin.end(input);
  return new Promise<Outcome>((done, failed) => {
    child.on('error', failed);
    child.on('close', (code) => done({ code, output }));
  });
}

/** Runs the tool, asserts that it succeeds, and returns its output. */
async function succeed(tool: Tool, ...words: readonly string[]): Promise<string> {
  const { code, output } = await run(tool, words);
  assert.equal(code, 0, output);
  return output;
}

async function create(nodes: readonly Node[], ...options: readonly string[]): Promise<void> {
  const places = nodes.map(({ place }) => place);
  await succeed('starling-cli', 'create', ...places, ...options, '--cluster-yes');
  // No polling is needed, because the tool has waited for the cluster state to be `ok`.
  for (const { peer } of nodes) {
    assert.match(await peer.text('CLUSTER', 'INFO'), /cluster_state:ok/);
  }
}

async function serving(nodes: readonly Node[]): Promise<void> {
  for (const { peer } of nodes) {
    await until('the cluster serves', async () =>
      (await peer.text('CLUSTER', 'INFO')).includes('cluster_state:ok'),
    );
  }
}

/** Returns the slots that each node claims for itself. */
function slotTable(nodes: readonly Node[]): Promise<string[]> {
  return Promise.all(
    nodes.map(async ({ peer }) => {
      const lines = (await peer.text('CLUSTER', 'NODES')).split('\n');
      const own = lines.find((line) => line.includes('myself')) ?? '';
      return own.split(' ').slice(8).join(' ');
    }),
  );
}

const idOf = ({ peer }: Node): Promise<string> => peer.text('CLUSTER', 'MYID');

/** Sends every SET to every node. Only the slot's owner accepts it. */
async function fill(nodes: readonly Node[], count: number, tag = ''): Promise<void> {
  const commands = Array.from({ length: count }, (_, i) => ['SET', `${tag}key:${i}`, `${i}`]);
  for (const { peer } of nodes) await peer.run(...commands);
  assert.equal(await countKeys(nodes), count);
}

async function countKeys(nodes: readonly Node[]): Promise<number> {
  const sizes = await Promise.all(nodes.map(({ peer }) => peer.run(['DBSIZE'])));
  return sizes.reduce((sum, [reply]) => sum + Number(reply.slice(1)), 0);
}

test('both tools create, reshard and rebalance a cluster identically', async (t) => {
  const tables: string[][][] = [];
  for (const tool of ['redis-cli', 'starling-cli'] as const) {
    const nodes = await clusterNodes(t, 5);
    const [first, second, third, fourth, fifth] = nodes;
    const seen: string[][] = [];
    const members = nodes.slice(0, 4);
    const note = async (): Promise<void> => {
      await serving(members);
      seen.push(await slotTable(members));
    };
    await succeed(tool, 'create', ...members.map(({ place }) => place), '--cluster-yes');
    await note();
    const target = ['--cluster-to', await idOf(second), '--cluster-yes'];
    await succeed(
      tool,
      'reshard',
      first.place,
      '--cluster-from',
      'all',
      '--cluster-slots',
      '500',
      ...target,
    );
    await note();
    const from = `${await idOf(third)},${await idOf(fourth)}`;
    await succeed(
      tool,
      'reshard',
      first.place,
      '--cluster-from',
      from,
      '--cluster-slots',
      '77',
      ...target,
    );
    await note();
    await succeed(tool, 'add-node', fifth.place, first.place);
    members.push(fifth);
    await note();
    const weight = `${(await idOf(first)).slice(0, 10)}=2.5`;
    await succeed(
      tool,
      'rebalance',
      first.place,
      '--cluster-use-empty-masters',
      '--cluster-weight',
      weight,
    );
    await note();
    tables.push(seen);
  }
  assert.deepEqual(tables[1], tables[0]);
});

test('replicas are assigned, and a node that is not empty does not join', async (t) => {
  const nodes = await clusterNodes(t, 7);
  await create(nodes.slice(0, 6), '--cluster-replicas', '1');
  const output = await succeed('redis-cli', 'info', '127.0.0.1', `${nodes[0].port}`);
  assert.equal(output.match(/\| 1 slaves\./g)?.length, 3, output);
  const [stranger] = nodes.slice(6);
  const refused = await run('starling-cli', ['add-node', nodes[5].place, nodes[0].place]);
  assert.equal(refused.code, 1);
  assert.match(
    refused.output,
    /\[ERR\] Node \S+ is not empty\. Either the node already knows other/,
  );
  await succeed('starling-cli', 'add-node', stranger.place, nodes[0].place, '--cluster-slave');
  await succeed('starling-cli', 'del-node', nodes[0].place, await idOf(stranger));
  const full = await run('starling-cli', ['del-node', nodes[0].place, await idOf(nodes[1])]);
  assert.equal(full.code, 1);
  assert.match(full.output, /is not empty! Reshard data away and try again\./);
});

test('a node that is down is removed, unless it has slots', async (t) => {
  const nodes = await clusterNodes(t, 4);
  const [first, , owner, replica] = nodes;
  await create(nodes.slice(0, 3));
  await succeed('starling-cli', 'add-node', replica.place, first.place, '--cluster-slave');
  const [ownerId, replicaId] = [await idOf(owner), await idOf(replica)];
  for (const { peer } of [owner, replica]) peer.kill();
  const refused = await run('starling-cli', ['del-node', first.place, ownerId]);
  assert.match(refused.output, /is not empty!/);
  await succeed('starling-cli', 'del-node', first.place, replicaId);
  const again = await run('starling-cli', ['del-node', nodes[1].place, replicaId]);
  assert.match(again.output, /No such node ID/);
});

test('a reshard prompts for missing arguments, and shows its plan', async (t) => {
  const nodes = await clusterNodes(t, 3);
  await create(nodes);
  await fill(nodes, 3000);
  const ids = await Promise.all(nodes.map(idOf));
  const words = ['reshard', nodes[0].place];
  const answers = ['0', '20000', '100', '', ids[2], ids[2], ids[0], 'done'];
  const declined = await run('starling-cli', words, { input: [...answers, 'no\n'].join('\n') });
  assert.equal(declined.code, 1, declined.output);
  const before = await slotTable(nodes);
  const accepted = await run('starling-cli', words, { input: [...answers, 'yes\n'].join('\n') });
  assert.equal(accepted.code, 0, accepted.output);
  for (const text of [
    'How many slots do you want to move (from 1 to 16384)? ',
    'What is the receiving node ID? ',
    "Type 'all' to use all the nodes as source nodes for the hash slots.",
    'Source node #1: ',
    '*** It is not possible to use the target node as source node.',
    'Ready to move 100 slots.',
    `    Moving slot 99 from ${ids[0]}`,
    'Do you want to proceed with the proposed reshard plan (yes/no)? ',
    `Moving slot 99 from ${nodes[0].place} to ${nodes[2].place}: `,
  ]) {
    assert.ok(accepted.output.includes(text), text);
  }
  assert.deepEqual(before, ['0-5460', '5461-10922', '10923-16383']);
  assert.deepEqual(await slotTable(nodes), ['100-5460', '5461-10922', '0-99 10923-16383']);
  assert.equal(await countKeys(nodes), 3000);
});

test('a reshard that is killed anywhere leaves a cluster that fix repairs', async (t) => {
  const random = new Prng(Number(process.env.COMPAT_SEED ?? 1));
  const nodes = await clusterNodes(t, 3);
  await create(nodes);
  await fill(nodes, 30_000);
  const ids = await Promise.all(nodes.map(idOf));
  for (let i = 0; i < kills; i++) {
    const [to, from] = [random.below(3), random.below(2)];
    const plan = ['--cluster-to', ids[to], '--cluster-from', ids[(to + 1 + from) % 3]];
    const words = ['reshard', nodes[0].place, ...plan, '--cluster-slots', '300', '--cluster-yes'];
    // The tool prints one line per slot in the plan, then one per migrated slot.
    const killAtLine = 330 + random.below(300);
    const { output } = await run('starling-cli', words, { killAtLine });
    const fixed = await run('starling-cli', ['fix', nodes[i % 3].place]);
    assert.equal(await countKeys(nodes), 30_000, `${output.slice(-500)}\n${fixed.output}`);
    const checked = await succeed('redis-cli', 'check', nodes[0].place);
    assert.match(
      checked,
      /All nodes agree about slots configuration\.[\s\S]*All 16384 slots covered/,
    );
    assert.doesNotMatch(checked, /WARNING/);
  }
});

test('redis-cli fixes a migration between Starling nodes, whichever has more keys', async (t) => {
  const nodes = await clusterNodes(t, 3, starling);
  const [source, target] = nodes;
  await create(nodes);
  const tags = { b: 7, f: 3 };
  for (const [tag, movedCount] of Object.entries(tags)) {
    const keys = Array.from({ length: 10 }, (_, i) => `{${tag}}${i}`);
    const slot = (await source.peer.run(['CLUSTER', 'KEYSLOT', tag]))[0].slice(1, -2);
    await source.peer.text('MSET', ...keys.flatMap((key) => [key, key]));
    await target.peer.text('CLUSTER', 'SETSLOT', slot, 'IMPORTING', await idOf(source));
    await source.peer.text('CLUSTER', 'SETSLOT', slot, 'MIGRATING', await idOf(target));
    const migrate = ['MIGRATE', '127.0.0.1', `${target.port}`, '', '0', '9000', 'KEYS'];
    await source.peer.text(...migrate, ...keys.slice(0, movedCount));
    await succeed('redis-cli', 'fix', source.place);
    await succeed('redis-cli', 'check', source.place);
    const owner = movedCount > 5 ? target : source;
    assert.deepEqual(await owner.peer.run(['EXISTS', ...keys]), [':10\r\n']);
  }
});

test('clients keep working while a reshard is killed and fix repairs the cluster', async (t) => {
  const nodes = await clusterNodes(t, 3);
  await create(nodes);
  const client = new Cluster(nodes.map(({ port }) => ({ host: '127.0.0.1', port })));
  t.after(() => client.disconnect());
  const written = new Map<string, string>();
  let isOver = false;
  const write = async (writer: number): Promise<void> => {
    for (let i = 0; !isOver; i++) {
      const key = `${writer}:${i % 500}`;
      const before = written.get(key) ?? null;
      assert.equal(await client.getset(key, `${i}`), before, key);
      written.set(key, `${i}`);
    }
  };
  const writers = Promise.all(Array.from({ length: 10 }, (_, writer) => write(writer)));
  const target = ['--cluster-to', await idOf(nodes[0]), '--cluster-yes'];
  const words = ['reshard', nodes[0].place, ...target, '--cluster-from', 'all'];
  await succeed('starling-cli', ...words, '--cluster-slots', '300');
  await run('starling-cli', [...words, '--cluster-slots', '1000'], { killAtLine: 1300 });
  const fixed = await run('starling-cli', ['fix', nodes[1].place]);
  assert.equal(fixed.code, 0, fixed.output);
  await succeed('starling-cli', 'rebalance', nodes[2].place);
  isOver = true;
  await writers;
  assert.ok(written.size > 1000);
  for (const [key, value] of written) assert.equal(await client.get(key), value, key);
});

test('fix assigns owners to uncovered slots', async (t) => {
  const nodes = await clusterNodes(t, 3);
  await create(nodes);
  await fill(nodes, 1000, '{foo}');
  for (const { peer } of nodes) await peer.run(['CLUSTER', 'DELSLOTS', '12182', '1', '2']);
  const broken = await run('starling-cli', ['check', nodes[0].place]);
  assert.equal(broken.code, 1);
  assert.match(broken.output, /\[ERR\] Not all 16384 slots are covered by nodes\./);
  const { code, output } = await run('starling-cli', ['fix', nodes[0].place], {
    input: 'yes\nyes\n',
  });
  assert.equal(code, 0, output);
  assert.match(output, /have no keys across the cluster:\n\[1-2\]\n/);
  assert.match(output, /have keys in just one node:\n\[12182\]\n/);
  await serving(nodes);
  await succeed('redis-cli', 'check', nodes[1].place);
  assert.equal(await countKeys(nodes), 1000);
});

test('data is imported from a standalone server, and backed up to files', async (t) => {
  const nodes = await clusterNodes(t, 3);
  await create(nodes);
  const source = await nodeOf(t);
  await source.peer.run(...Array.from({ length: 2500 }, (_, i) => ['SET', `k${i}`, 'v']));
  const words = ['import', nodes[0].place, '--cluster-from', source.place];
  await succeed('starling-cli', ...words, '--cluster-copy');
  assert.equal(await countKeys(nodes), 2500);
  const busy = await run('starling-cli', words);
  assert.equal(busy.code, 1);
  assert.match(busy.output, /replied with error:\nERR Target instance replied with error: BUSYKEY/);
  await succeed('starling-cli', ...words, '--cluster-replace');
  assert.equal(await countKeys([source]), 0);
  const [one, other] = [scratchDirectory(t), scratchDirectory(t)];
  await succeed('starling-cli', 'backup', nodes[0].place, one);
  await succeed('redis-cli', 'backup', nodes[0].place, other);
  const layout = (directory: string): string => readFileSync(join(directory, 'nodes.json'), 'utf8');
  assert.equal(layout(one), layout(other));
  for (const { name, port } of JSON.parse(layout(one)) as { name: string; port: number }[]) {
    assert.ok(existsSync(join(one, `redis-node-127.0.0.1-${port}-${name}.rdb`)));
  }
});

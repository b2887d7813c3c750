/** Tests `starling-cli --cluster spread`, and the placement by zone, on real clusters. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { describe, type TestContext, test } from 'node:test';
import { Cluster } from 'ioredis';
import { shippedProgram } from '../../scripts/bundle.ts';
import { Client, type Program, startServer } from '../system/program.ts';
import { until } from '../until.ts';

const cli = await shippedProgram('starling-cli');
const redis = process.env.STARLING_REDIS_LATEST ?? 'redis-server';
const valkey = process.env.STARLING_VALKEY;

interface Node {
  readonly address: string;
  readonly port: number;
  readonly zone: string;
  readonly client: Client;
  readonly program: Program;
}

/** Starts a node in each of `zones`. Redis has no directive for its zone. */
async function startNodes(t: TestContext, zones: string, peer?: string): Promise<Node[]> {
  const nodes: Node[] = [];
  for (const zone of zones) {
    const args = ['--cluster-enabled', 'yes', '--save', '', '--repl-diskless-sync-delay', '0'];
    args.push('--enable-debug-command', 'yes');
    // Redis announces some changes only with its heartbeats, whose period is half of this.
    args.push('--cluster-node-timeout', '8000');
    if (peer !== redis) args.push('--availability-zone', zone);
    const { port, program } = await startServer(t, args, { peer });
    const client = await Client.connect(t, port);
    nodes.push({ address: `127.0.0.1:${port}`, port, zone, client, program });
  }
  return nodes;
}

const zoneOption = (nodes: readonly Node[], zones = nodes.map(({ zone }) => zone).join('')) => [
  '--cluster-zone',
  ...nodes.map(({ address }, i) => `${address}=${zones[i]}`),
];

class Tool {
  readonly child;
  output = '';
  readonly #closed: Promise<unknown[]>;

  constructor(...words: readonly string[]) {
    this.child = spawn(process.execPath, [cli, '--cluster', ...words]);
    this.#closed = once(this.child, 'close');
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream.on('data', (bytes) => {
        this.output += String(bytes);
      });
    }
  }

  async printed(text: string): Promise<void> {
    await until(text, () => this.output.includes(text) || this.child.exitCode !== null);
    assert.ok(this.output.includes(text), this.output);
  }

  /** Answers the prompt, if there is one, and returns the output. */
  async exits(code: number | null, answer = 'yes'): Promise<string> {
    this.child.stdin.on('error', () => undefined);
    this.child.stdin.end(`${answer}\n`);
    assert.equal((await this.#closed)[0], code, this.output);
    return this.output;
  }
}

const replication = ({ client }: Node): Promise<string> => client.run('INFO', 'replication');

/** Returns the zones of each shard, such as `ab`, beginning with the primary's. */
async function layoutOf(nodes: readonly Node[]): Promise<string[]> {
  const infos = await Promise.all(nodes.map(replication));
  const replicasOf = ({ port }: Node): Node[] =>
    nodes.filter((_, i) => infos[i].includes(`master_port:${port}\r`));
  return nodes
    .filter((_, i) => infos[i].includes('role:master'))
    .map((primary) => [primary, ...replicasOf(primary)].map(({ zone }) => zone).join(''))
    .sort();
}

async function primaryZones(nodes: readonly Node[]): Promise<string> {
  return (await layoutOf(nodes)).map(([zone]) => zone).join('');
}

async function synced(nodes: readonly Node[]): Promise<void> {
  for (const node of nodes) {
    await until('in sync', async () => /role:master|link_status:up/.test(await replication(node)));
  }
}

/** Creates a cluster whose primaries are the first three nodes, whatever their zones. */
async function createSkewed(nodes: readonly Node[]): Promise<void> {
  const addresses = nodes.map(({ address }) => address);
  const zones = zoneOption(nodes, 'xyzxyz');
  await new Tool('create', ...addresses, '--cluster-replicas', '1', ...zones).exits(0);
  await synced(nodes);
  for (const { client } of nodes) {
    const replicas = async () => (await client.run('CLUSTER', 'NODES')).match(/\bslave\b/g)?.length;
    await until('all replicas are known', async () => (await replicas()) === nodes.length / 2);
  }
}

/** Increments counters in all shards. The result checks that no increment was lost or repeated. */
function startWrites(t: TestContext, [{ port }]: readonly Node[]): () => Promise<void> {
  const client = new Cluster([{ host: '127.0.0.1', port }]);
  t.after(() => client.disconnect());
  let isOver = false;
  const writers = Promise.all(
    ['a', 'b', 'c'].map(async (key) => {
      let count = 0;
      while (!isOver) assert.equal(await client.incr(key), ++count, key);
      assert.equal(await client.get(key), `${count}`);
    }),
  );
  writers.catch(() => undefined);
  return async () => {
    isOver = true;
    await writers;
  };
}

describe('spread moves primaries to other zones and loses no write', { concurrency: true }, () => {
  for (const [name, peer] of Object.entries({
    Starling: undefined,
    Redis: redis,
    Valkey: valkey,
  })) {
    const skip = name === 'Valkey' && valkey === undefined && 'STARLING_VALKEY is not set';
    test(name, { skip }, async (t) => {
      const nodes = await startNodes(t, 'aaabbc', peer);
      await createSkewed(nodes);
      const stopWrites = startWrites(t, nodes);
      const words = ['spread', nodes[4].address, ...(peer === redis ? zoneOption(nodes) : [])];
      const plan = await new Tool(...words, '--cluster-simulate').exits(0);
      assert.match(plan, /Zone a: 3 primaries, 1 afterwards\n.*The plan has 2 failovers/s);
      await new Tool(...words).exits(1, 'no');
      assert.equal(await primaryZones(nodes), 'aaa');
      await new Tool(...words).exits(0);
      assert.deepEqual(await layoutOf(nodes), ['ab', 'ba', 'ca']);
      assert.doesNotMatch(await new Tool(...words).exits(0), /replaces/);
      await stopWrites();
    });
  }
});

test('spread works around replicas that are not ready, and can be interrupted and repeated', async (t) => {
  const nodes = await startNodes(t, 'aaabbc');
  await createSkewed(nodes);
  const [first, , , , , last] = nodes;
  const stopWrites = startWrites(t, nodes);
  const spread = (...words: string[]): Tool => new Tool('spread', first.address, ...words);

  // The only replica in zone c cannot log in to its primary.
  await last.client.run('CONFIG', 'SET', 'masterauth', 'wrong');
  await last.client.run('CLIENT', 'KILL', 'TYPE', 'master');
  const partial = await spread('--cluster-simulate').exits(0);
  assert.ok(partial.includes(`leaves out ${last.address}: it is not in sync`), partial);
  assert.match(partial, /1 failover:.*Zone a has 2 of the 3 primaries/s);
  await last.client.run('CONFIG', 'SET', 'masterauth', '');
  await synced(nodes);

  // It stops applying writes while the operator reads the plan.
  const late = spread('--cluster-timeout', '3000');
  await late.printed('(type');
  await last.client.run('CLIENT', 'PAUSE', '600000', 'WRITE');
  const output = await late.exits(1);
  assert.ok(output.includes(`${last.address} was not promoted: it lags`), output);
  assert.match(output, /An even spread needs 1 more failover/);
  assert.equal(await primaryZones(nodes), 'aab');
  await last.client.run('CLIENT', 'UNPAUSE');

  const killed = spread('--cluster-yes');
  await last.program.line('Manual failover user request accepted');
  killed.child.kill('SIGKILL');
  await until('the nodes finish the failover', async () => (await primaryZones(nodes)) === 'abc');
  await synced(nodes);
  assert.doesNotMatch(await spread().exits(0), /replaces/);
  await stopWrites();
});

test('spread reports a failover that times out, and leaves out a failed node', async (t) => {
  const nodes = await startNodes(t, 'aaabbc');
  await createSkewed(nodes);
  const [first, , , fourth, fifth, last] = nodes;
  const stopWrites = startWrites(t, nodes);
  for (const { program } of [fourth, fifth]) await program.stop();
  const primaries = nodes.slice(0, 3);
  for (const { client } of [...primaries, last]) {
    assert.equal(await client.run('CONFIG', 'SET', 'cluster-manual-failover-timeout', '300'), 'OK');
  }
  const voteType = '6';
  assert.equal(await last.client.run('DEBUG', 'DROP-CLUSTER-PACKET-FILTER', voteType), 'OK');
  const output = await new Tool('spread', first.address).exits(1);
  assert.match(output, /leaves out 2 failed or unreachable nodes.*the failover timed out/s);
  assert.equal(await primaryZones([...primaries, last]), 'aaa');
  await stopWrites();
});

test('create and add-node place replicas by zone', async (t) => {
  const nodes = await startNodes(t, 'aabbccc');
  const [added, ...founders] = nodes.toReversed();
  const addresses = founders.map(({ address }) => address);
  const output = await new Tool('create', ...addresses, '--cluster-replicas', '1').exits(0);
  assert.match(output, /Zone a: 1 primary, 1 replica\n/);
  const layout = await layoutOf(founders);
  assert.equal(await primaryZones(founders), 'abc');
  for (const [primary, replica] of layout) assert.notEqual(primary, replica);
  await until('the replicas are known', async () => {
    return (await founders[0].client.run('CLUSTER', 'NODES')).match(/slave/g)?.length === 3;
  });
  await new Tool('add-node', added.address, addresses[0], '--cluster-slave').exits(0);
  assert.ok((await layoutOf(nodes)).some((zones) => new Set(zones).size === 3));

  const refusal = (...words: string[]) => new Tool('spread', addresses[0], ...words).exits(1);
  assert.match(await refusal('--cluster-zone', 'a'), /Invalid --cluster-zone a:/);
  assert.match(await refusal('--cluster-zone', 'h=a', 'h=b'), /h is given two zones/);
  await added.client.run('CONFIG', 'SET', 'availability-zone', '');
  assert.ok((await refusal()).includes(`No zone is known for ${added.address}.`));
});

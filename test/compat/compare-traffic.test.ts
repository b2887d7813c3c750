/**
 * Generated cases for `starling compare` under traffic, on real processes. In most cases one side
 * loses one write, and the data must never be reported as equal. The other cases must show no
 * difference, and must pass if each key rests at some time.
 *
 * COMPARE_SEED sets the first seed, and COMPARE_CASES the number of cases for each deployment.
 */
import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { Prng } from '../../src/common/base/prng.ts';
import { compare, equal, urlOf } from '../system/inspection/program.ts';
import { freePort } from '../system/ports.ts';
import { Client, startServer } from '../system/program.ts';
import { until } from '../until.ts';
import { redisLatest } from './redis-latest.ts';

const firstSeed = Number(process.env.COMPARE_SEED ?? 0);
const cases = Number(process.env.COMPARE_CASES ?? extent(3, 30));
const roundsMax = 1_000_000;

/** The traffic repeats one row. That never repairs the loss of the row's first command. */
const workloads = [
  ['INCR {t}hot'],
  ['INCR {t}hot', 'DECR {t}hot'],
  ['DECR {t}hot', 'INCR {t}hot', 'INCR {t}hot'],
  ['HINCRBY {t}hot f 1', 'HINCRBY {t}hot f -1'],
  ['ZINCRBY {t}hot 1 m'],
  ['RPUSH {t}hot job', 'LPOP {t}hot'],
  ['APPEND {t}hot x'],
  ['XADD {t}hot MAXLEN 3 1-* f v'],
];
const coldWrites = ['SET {t}cold 2', 'DEL {t}cold', 'EXPIRE {t}cold 99999', 'SET {t}new 1'];

interface Node {
  readonly port: number;
  run(line: string): Promise<string>;
}

interface Sides {
  /** The first two are compared. */
  readonly nodes: readonly Node[];
  write(line: string): Promise<unknown>;
  /** Writes to the first side only. */
  lose(line: string): Promise<unknown>;
  /** Does the next step of a migration of the keys' slot. Returns true after the last one. */
  move?(): Promise<boolean>;
}

type Start = (args?: string) => Promise<Node>;

const deployments: Record<string, (start: Start) => Promise<Sides>> = {
  async 'a primary and its replica'(start) {
    const primary = await start();
    const replica = await start(`--replicaof 127.0.0.1 ${primary.port}`);
    await primary.run('SET ready 1');
    await until(async () => (await replica.run('GET ready')) === '1');
    const unreplicated = 'redis.set_repl(redis.REPL_NONE);redis.call(unpack(ARGV))';
    const lose = (line: string) => primary.run(`EVAL ${unreplicated} 0 ${line}`);
    return { nodes: [primary, replica], write: primary.run, lose };
  },

  async 'two servers that a client writes to'(start) {
    const nodes = [await start(), await start()];
    return {
      nodes,
      write: (line) => Promise.all(nodes.map(({ run }) => run(line))),
      lose: nodes[0].run,
    };
  },

  async 'a server and a cluster whose slots move'(start) {
    const [single, shards] = [await start(), await clusterOf(start)];
    let [owner, other] = shards;
    const slot = await owner.run('CLUSTER KEYSLOT t');
    const set = async (on: Node, state: string, node: Node) =>
      on.run(`CLUSTER SETSLOT ${slot} ${state} ${await node.run('CLUSTER MYID')}`);
    const steps = [
      () => set(other, 'IMPORTING', owner),
      () => set(owner, 'MIGRATING', other),
      ...['hot', 'cold', 'new'].map(
        (key) => () => owner.run(`MIGRATE 127.0.0.1 ${other.port} {t}${key} 0 90000`),
      ),
      async () => {
        for (const node of [other, owner]) await set(node, 'NODE', other);
        [owner, other] = [other, owner];
        await agreement(shards);
      },
    ];
    let done = 0;
    const toCluster = async (line: string): Promise<void> => {
      if (!(await owner.run(line)).startsWith('-ASK')) return;
      await other.run('ASKING');
      await other.run(line);
    };
    return {
      nodes: [single, ...shards],
      write: (line) => Promise.all([single.run(line), toCluster(line)]),
      lose: single.run,
      move: () => steps[done++ % steps.length]().then(() => done % steps.length === 0),
    };
  },
};

function starter(t: TestContext, peer: string | undefined): Start {
  return async (args = '') => {
    const words = `--repl-diskless-sync-delay 0 ${args}`.trim().split(' ');
    const { port } = await startServer(t, words, { peer });
    const client = await Client.connect(t, port);
    await client.run(...'ACL SETUSER untracked on nopass ~* +@all -client|tracking'.split(' '));
    const run = async (line: string): Promise<string> => {
      const reply = await client.run(...line.split(' '));
      assert.doesNotMatch(reply, /^-(?!\d|ASK|LOADING)/, line);
      return reply;
    };
    return { port, run };
  };
}

/** The first node has the slot of `{t}`. */
async function clusterOf(start: Start): Promise<Node[]> {
  const buses = [await freePort(), await freePort()];
  const nodes = await Promise.all(
    buses.map((bus) => start(`--cluster-enabled yes --cluster-port ${bus}`)),
  );
  for (const [i, range] of ['8192 16383', '0 8191'].entries()) {
    await nodes[i].run(`CLUSTER SET-CONFIG-EPOCH ${i + 1}`);
    await nodes[i].run(`CLUSTER ADDSLOTSRANGE ${range}`);
  }
  await nodes[0].run(`CLUSTER MEET 127.0.0.1 ${nodes[1].port} ${buses[1]}`);
  await agreement(nodes);
  return nodes;
}

function agreement(nodes: readonly Node[]): Promise<boolean> {
  return until('the nodes agree', async () => {
    const infos = await Promise.all(nodes.map(({ run }) => run('CLUSTER INFO')));
    const [first, second] = infos.map((info) => /state:ok.*current_epoch:(\d+)/s.exec(info)?.[1]);
    return first !== undefined && first === second;
  });
}

function draw(seed: number, isHealthy: boolean) {
  const random = new Prng(seed);
  const pick = <T>(list: readonly T[]): T => list[random.below(list.length)];
  const workload = pick(workloads);
  return {
    seed,
    workload,
    lost: isHealthy ? undefined : random.chance(0.75) ? workload[0] : pick(coldWrites),
    periodMs: pick(isHealthy ? [10, 50] : [0, 2, 10, 50]),
    isReversed: random.chance(0.5),
    login: random.chance(0.2) ? 'untracked:@' : '',
    moveChance: pick(isHealthy ? [0, 0.5] : [0.02, 0.5]),
  };
}

/** Each key is written once, so the result does not depend on the speed of the host. */
const ordinary = { ...draw(0, true), workload: ['INCR {t}#'], login: '', moveChance: 0 };

/** Returns the exit code. */
async function runCase(sides: Sides, plan: ReturnType<typeof draw>): Promise<unknown> {
  const random = new Prng(plan.seed);
  await sides.write('DEL {t}hot {t}new');
  await sides.write('SET {t}cold 1');
  if (plan.lost !== undefined) await sides.lose(plan.lost);
  const urls = sides.nodes.slice(0, 2).map((node) => urlOf(node, plan.login));
  if (plan.isReversed) urls.reverse();
  let isDone = false;
  let tick = (): void => {};
  const pace = setInterval(() => tick(), plan.periodMs);
  const comparing = compare(...urls, '--settle', '1000').finally(() => (isDone = true));
  try {
    for (let i = 0; !isDone && i < roundsMax; i++) {
      await sides.write(plan.workload[i % plan.workload.length].replace('#', `${i}`));
      if (random.chance(plan.moveChance)) await sides.move?.();
      if (plan.periodMs > 0) await new Promise<void>((done) => (tick = done));
    }
  } finally {
    clearInterval(pace);
  }
  while ((await sides.move?.()) === false);
  // A key that only the second side has would survive the next case's DEL on a primary.
  await sides.write('SET {t}hot 0');
  const result = await comparing;
  const allowed = plan.lost === undefined ? [0, 3] : [1, 3];
  assert.ok(allowed.includes(Number(result.code)), JSON.stringify({ plan, result }));
  return result.code;
}

// A case spends most of its time in the pauses of the comparison.
describe('under traffic', { concurrency: 2 }, () => {
  let deploymentCount = 0;
  for (const [product, peer] of [
    ['Starling', undefined],
    ['Redis', redisLatest || 'redis-server'],
  ]) {
    for (const [name, deploy] of Object.entries(deployments)) {
      const offset = 1000 * deploymentCount++;
      test(`${product}: ${name} are equal only if no write is lost`, async (t) => {
        const sides = await deploy(starter(t, peer));
        const codes: string[] = [];
        for (let i = 0; i < cases; i++) {
          const isHealthy = i % 3 === 0;
          const code = await runCase(sides, draw(firstSeed + offset + i, isHealthy));
          codes.push(`${isHealthy ? 'healthy' : 'lost'}:${code}`);
        }
        assert.equal(await runCase(sides, ordinary), 0);
        t.diagnostic(codes.join(' '));
      });
    }
  }
});

test('clusters that close idle clients are compared', async (t) => {
  const clusters = await Promise.all(
    [undefined, 'redis-server'].map((peer) => clusterOf(starter(t, peer))),
  );
  for (const [first, second] of clusters) {
    await first.run('SET a 1');
    await second.run('SET b 1');
    for (const node of [first, second]) await node.run('CONFIG SET timeout 1');
  }
  assert.deepEqual(await compare(...clusters.map(([node]) => urlOf(node)), '--settle=3500'), equal);
});

/** Workloads on three primaries and three replicas. One operation is in flight at a time. */
import { Cluster, Redis } from 'ioredis';
import { untilIdle } from '../applications/groups.ts';
import { report } from '../figures/summary.ts';
import { type Clients, cpuMeasurement, stopAll } from '../harness/cpu-time.ts';
import { startCluster } from '../harness/deployments.ts';
import type { Peers } from '../harness/peers.ts';
import { type Server, starlingProgram } from '../harness/server.ts';
import { type Groups, measureIdle, measureTurns } from '../harness/turns.ts';
import { reshard } from './reshard.ts';

interface Row {
  readonly title: string;
  /** In each round. */
  readonly operations: number;
  readonly open: (nodes: readonly Server[]) => Promise<Clients>;
}

const host = '127.0.0.1';
const message = 'x'.repeat(200);
/** One key for each primary, in the order of the primaries. */
const keys = ['b', 'c', 'a'];
const scrape = [
  'CONFIG GET *',
  'INFO ALL',
  'CLUSTER INFO',
  'LATENCY LATEST',
  'SLOWLOG LEN',
  'CLIENT LIST',
];

const rows: Readonly<Record<string, Row>> = {
  publish: {
    title: 'PUBLISH, with subscribers on three nodes',
    operations: 2000,
    open: (nodes) => messages(nodes.slice(0, 3), ''),
  },
  spublish: {
    title: 'SPUBLISH, with subscribers on the primary and its replica',
    operations: 2000,
    open: (nodes) => messages([nodes[0], nodes[3]], 's'),
  },
  client: { title: 'A new ioredis client that reads three keys', operations: 30, open: newClients },
  info: { title: 'INFO', operations: 500, open: (nodes) => commands(nodes[0], ['INFO']) },
  scrape: { title: 'A scrape', operations: 100, open: (nodes) => commands(nodes[0], scrape) },
};

export async function measureSixNodes(
  peers: Peers,
  isWanted: (row: string) => boolean,
): Promise<void> {
  const programs = [starlingProgram, ...peers.values()];
  const groups: Server[][] = [];
  for (const program of programs) groups.push(await startCluster(program));
  await untilIdle(groups.flat());
  for (const [name, { open, operations, title }] of Object.entries(rows)) {
    if (!isWanted(name)) continue;
    const clients = await Promise.all(groups.map(open));
    report(cpuMeasurement(title, await measureTurns(groups, clients, operations), peers));
  }
  if (isWanted('idle')) {
    await untilIdle(groups.flat());
    const ms = (await measureIdle(groups)).map((shares) => shares.map((share) => 1000 * share));
    report({ ...cpuMeasurement('An idle node, per second', ms, peers), unit: 'ms' });
  }
  if (isWanted('reshard')) await measureReshard(groups, peers);
  await stopAll(groups.flat().reverse());
}

async function measureReshard(groups: Groups, peers: Peers): Promise<void> {
  const seconds = groups.map((): number[] => []);
  for (const from of [0, 1]) {
    for (const [i, nodes] of groups.entries()) {
      seconds[i].push(await reshard(nodes[from], nodes[1 - from]));
    }
  }
  report({ ...cpuMeasurement('Resharding 300 slots, elapsed', seconds, peers), unit: 's' });
}

/** Publishes on the first node. `prefix` is `s` for a shard channel. */
async function messages(nodes: readonly Server[], prefix: '' | 's'): Promise<Clients> {
  const publisher = new Redis(nodes[0].port, host);
  const subscribers = nodes.map(({ port }) => new Redis(port, host));
  for (const subscriber of subscribers) await subscriber[`${prefix}subscribe`](keys[0]);
  const arrival = (subscriber: Redis) =>
    new Promise((done) => subscriber.once(`${prefix}message`, done));
  const send = () =>
    Promise.all([...subscribers.map(arrival), publisher[`${prefix}publish`](keys[0], message)]);
  return repeating(send, [publisher, ...subscribers]);
}

async function newClients([{ port }]: readonly Server[]): Promise<Clients> {
  return repeating(async () => {
    const client = new Cluster([{ host, port }]);
    for (const key of keys) await client.get(key);
    await client.quit();
  });
}

async function commands({ port }: Server, lines: readonly string[]): Promise<Clients> {
  const client = new Redis(port, host);
  const calls = lines.map((line) => line.split(' '));
  return repeating(async () => {
    for (const [name, ...args] of calls) await client.callBuffer(name, ...args);
  }, [client]);
}

function repeating(operation: () => Promise<unknown>, connections: readonly Redis[] = []): Clients {
  return {
    async run(count) {
      for (let i = 0; i < count; i++) await operation();
    },
    close() {
      for (const connection of connections) connection.disconnect();
    },
  };
}

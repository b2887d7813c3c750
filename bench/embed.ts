/**
 * Benchmarks embedded servers in a process that has already loaded the package. It measures:
 *
 * - the time until a server's first reply, or until a replicated setup or cluster is ready;
 * - the operations that tests use (`fork`, `reset` and `restore`), on 100,000 keys;
 * - the real time that a failover takes when the servers' clock is fast-forwarded.
 *
 * CPU time is that of the whole process. It is less sensitive to machine load than wall time.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { performance } from 'node:perf_hooks';
import { bundleIfOld } from '../scripts/bundle.ts';
import type { RunningServer } from '../src/api/index.ts';

const runsUsual = 60;
const runsOfGroups = 20;
const keys = 100_000;

await bundleIfOld();
/**
 * The package name is kept in a variable. If `import()` were given a string literal, the compiler
 * would look for the package's type declarations, which are not built yet.
 */
const packageName: string = 'starling';
const { startCluster, startReplicas, startSentinel, startServer } = (await import(
  packageName
)) as typeof import('../src/api/index.ts');

interface Step<Before, Made> {
  readonly runs?: number;
  /** `before` and `after` are not measured. */
  readonly before: () => Promise<Before>;
  readonly work: (before: Before) => Promise<Made>;
  readonly after: (made: Made) => Promise<void>;
}

async function measure<Before, Made>(
  name: string,
  { after, before, runs = runsUsual, work }: Step<Before, Made>,
): Promise<void> {
  const times: number[] = [];
  const cpuTimes: number[] = [];
  for (let i = 0; i < runs; i++) {
    const given = await before();
    const startMs = performance.now();
    const used = process.cpuUsage();
    const made = await work(given);
    times.push(performance.now() - startMs);
    const { system, user } = process.cpuUsage(used);
    cpuTimes.push((system + user) / 1000);
    await after(made);
  }
  const [median, least] = figures(times);
  const [processor] = figures(cpuTimes);
  console.log(
    `${name.padEnd(36)} median ${median} ms, least ${least} ms, processor ${processor} ms`,
  );
}

function figures(times: number[]): readonly [median: string, least: string] {
  times.sort((a, b) => a - b);
  return [times[times.length >> 1].toFixed(1), times[0].toFixed(1)];
}

async function answered(): Promise<RunningServer> {
  const server = await startServer();
  const client = connect(server.port, server.host);
  client.write('PING\r\n');
  await once(client, 'data');
  client.destroy();
  return server;
}

const before = async (): Promise<void> => {};
const after = (started: { close(): Promise<void> }): Promise<void> => started.close();
await measure('startServer() to the first reply', { before, work: answered, after });

const server = await startServer();
await server.load(
  Object.fromEntries(Array.from({ length: keys }, (_, i) => [`key:${i}`, `value-${i}`])),
);
const snapshot = await server.snapshot();
const restore = (): Promise<void> => server.restore(snapshot);
const reset = (): Promise<void> => server.reset();
await measure('fork()', { before, work: () => server.fork(), after });
await measure('reset()', { before: restore, work: reset, after: before });
await measure('restore()', { before: reset, work: restore, after: before });
await server.close();

const runs = runsOfGroups;
const twoReplicas = () => startReplicas({ replicas: 2 });
const twoForSentinels = () => startSentinel({ replicas: 2 });
await measure('a primary and 2 replicas', { runs, before, work: twoReplicas, after });
await measure('3 Sentinels, 1 + 2 servers', { runs, before, work: twoForSentinels, after });
await measure('a cluster of 3 + 3', { runs, before, work: () => startCluster(), after });
await measure('failover by Sentinels', {
  runs,
  before: twoForSentinels,
  work: async (group) => {
    await group.primary.kill();
    await group.waitForPrimary();
    return group;
  },
  after,
});
await measure('failover of a cluster', {
  runs,
  before: () => startCluster(),
  work: async (cluster) => {
    await cluster.nodes[0].kill();
    await cluster.waitForClusterOk();
    return cluster;
  },
  after,
});

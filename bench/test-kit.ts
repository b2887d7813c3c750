/**
 * Benchmarks the test kit's servers in a process that has already loaded the package. It measures:
 *
 * - the time until a server's first reply, or until a replicated setup or cluster is ready;
 * - the operations that tests use (`fork`, `reset` and `restore`), on 100,000 keys;
 * - the real time that a failover takes when the servers' clock is fast-forwarded.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { performance } from 'node:perf_hooks';
import { bundleIfOld } from '../scripts/bundle.ts';
import type { RunningServer } from '../src/api/testkit/index.ts';
import { sized } from './figures/measurement.ts';
import { report } from './figures/summary.ts';

const runsUsual = sized(60, 2);
const runsOfGroups = sized(20, 1);
const keys = sized(100_000, 100);

await bundleIfOld();
/**
 * The package name is kept in a variable. If `import()` were given a string literal, the compiler
 * would look for the package's type declarations, which are not built yet.
 */
const packageName: string = 'starling';
const { startCluster, startReplicas, startSentinel, startServer } = (await import(
  packageName
)) as typeof import('../src/api/testkit/index.ts');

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
  for (let i = 0; i < runs; i++) {
    const given = await before();
    const startMs = performance.now();
    const made = await work(given);
    times.push(performance.now() - startMs);
    await after(made);
  }
  report({ name, unit: 'ms', better: 'lower', own: times });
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
await measure('`startServer()` until the first reply', { before, work: answered, after });

const server = await startServer();
await server.load(
  Object.fromEntries(Array.from({ length: keys }, (_, i) => [`key:${i}`, `value-${i}`])),
);
const snapshot = await server.snapshot();
const restore = (): Promise<void> => server.restore(snapshot);
const reset = (): Promise<void> => server.reset();
await measure('`fork()` with 100,000 keys', { before, work: () => server.fork(), after });
await measure('`reset()` with 100,000 keys', { before: restore, work: reset, after: before });
await measure('`restore()` with 100,000 keys', { before: reset, work: restore, after: before });
await server.close();

const runs = runsOfGroups;
const twoReplicas = () => startReplicas({ replicas: 2 });
const twoForSentinels = () => startSentinel({ replicas: 2 });
await measure('Start of a primary and 2 replicas', { runs, before, work: twoReplicas, after });
await measure('The same with 3 Sentinels', { runs, before, work: twoForSentinels, after });
await measure('Start of a cluster of 6 nodes', { runs, before, work: () => startCluster(), after });
await measure('Sentinel failover', {
  runs,
  before: twoForSentinels,
  work: async (group) => {
    await group.primary.kill();
    await group.waitForPrimary();
    return group;
  },
  after,
});
await measure('Cluster failover', {
  runs,
  before: () => startCluster(),
  work: async (cluster) => {
    await cluster.nodes[0].kill();
    await cluster.waitForClusterOk();
    return cluster;
  },
  after,
});

/**
 * Measures the cost of waiting for a replica by comparing asynchronous writes, writes followed by
 * WAIT, and semi-synchronous writes. Starling and Redis each run as a primary with one replica.
 *
 *   node dist/bench/promises.js [ROUNDS]
 *
 * Each of 50 clients sends a batch, waits for all its replies and sends the next. Latency is per
 * batch. The client, the primary and the replica are all busy, so none is pinned to a core. Each
 * round measures every configuration once, and each result is the median over the rounds.
 */
import { runClosedLoop } from './harness/closed-loop.ts';
import { encode } from './harness/commands.ts';
import { Connection } from './harness/connection.ts';
import { Server, type ServerName } from './harness/server.ts';
import { median } from './harness/statistics.ts';

const rounds = Number(process.argv[2] ?? 5);
const connections = 50;
const batchesAlone = 12_000;
const batchesOf16 = 5_000;
const poolBatches = 1000;
const keys = 100_000;

type Mode = 'at once' | 'WAIT 1 0' | 'semi-synchronous';

interface Row {
  readonly server: ServerName;
  readonly mode: Mode;
  readonly depth: number;
  readonly perSecond: number[];
  readonly p50Ms: number[];
  readonly p99Ms: number[];
}

/** Starts a primary and a replica, and returns the primary once they are in sync. */
async function startPair(name: ServerName): Promise<Server> {
  const [primary, replica] = [
    await Server.start(name, { usesBothCores: true }),
    await Server.start(name, { usesBothCores: true }),
  ];
  const follower = await Connection.open(replica.port);
  await follower.run(['REPLICAOF', '127.0.0.1', `${primary.port}`]);
  follower.close();
  const client = await Connection.open(primary.port);
  await client.run(['SET', 'first', 'value']);
  await client.run(['WAIT', '1', '0']);
  client.close();
  return primary;
}

function batch(mode: Mode, depth: number): string {
  const set = (): string => {
    const key = `key:${String(Math.floor(Math.random() * keys)).padStart(12, '0')}`;
    return encode(['SET', key, 'y'.repeat(64)]);
  };
  const sets = Array.from({ length: depth }, set).join('');
  return mode === 'WAIT 1 0' ? sets + encode(['WAIT', '1', '0']) : sets;
}

async function measure({ port }: Server, row: Row): Promise<void> {
  const { depth, mode, server } = row;
  if (server === 'starling') {
    const client = await Connection.open(port);
    const replicas = mode === 'semi-synchronous' ? '1' : '0';
    await client.run(['CONFIG', 'SET', 'repl-sync-replicas', replicas]);
    client.close();
  }
  const batches = Array.from({ length: poolBatches }, () => Buffer.from(batch(mode, depth)));
  let sent = 0;
  const replyBytes = depth * '+OK\r\n'.length + (mode === 'WAIT 1 0' ? ':1\r\n'.length : 0);
  const figures = await runClosedLoop({
    port,
    connections,
    pipeline: 1,
    requests: depth === 1 ? batchesAlone : batchesOf16,
    batches: () => () => batches[sent++ % poolBatches],
    reply: { bytes: replyBytes },
  });
  row.perSecond.push(figures.requestsPerSecond * depth);
  row.p50Ms.push(figures.p50Ms);
  row.p99Ms.push(figures.p99Ms);
}

const rows: Row[] = [];
for (const depth of [1, 16]) {
  for (const server of ['redis', 'starling'] as const) {
    const modes: Mode[] = ['at once', 'WAIT 1 0'];
    if (server === 'starling') modes.push('semi-synchronous');
    for (const mode of modes) {
      rows.push({ server, mode, depth, perSecond: [], p50Ms: [], p99Ms: [] });
    }
  }
}
const primaries = { redis: await startPair('redis'), starling: await startPair('starling') };
for (let round = 0; round < rounds; round++) {
  for (const row of rows) await measure(primaries[row.server], row);
}
console.log('| Writes | P | Server | Writes/s | p50 ms | p99 ms |');
console.log('| --- | --- | --- | --- | --- | --- |');
for (const { depth, mode, p50Ms, p99Ms, perSecond, server } of rows) {
  const thousands = `${(median(perSecond) / 1000).toFixed(1)} k`;
  const times = `${median(p50Ms).toFixed(2)} | ${median(p99Ms).toFixed(2)}`;
  console.log(`| ${mode} | ${depth} | ${server} | ${thousands} | ${times} |`);
}
process.exit(0);

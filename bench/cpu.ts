/**
 * Compares Starling's CPU time per operation with that of Redis and Valkey.
 *
 *   node bench/cpu.ts traffic|aof|aof-cost|cold|vectors|commands [--rows TEXT] [--peer WORDS]
 *
 * `aof-cost` compares Starling's default, the AOF, with Starling under `appendonly no`.
 *
 * `--rows` selects the rows whose names contain the text; for vectors, the kind of data. `--peer`
 * names a program to compare with instead, such as `node
 * OTHER/dist/package/bin/starling-server.js`.
 */
import { parseArgs } from 'node:util';
import { report } from './figures/summary.ts';
import { commandRows } from './harness/command-rows.ts';
import { Connection } from './harness/connection.ts';
import { aofRows, coldRows, trafficRows } from './harness/cpu-rows.ts';
import {
  type CpuRow,
  cpuMeasurement,
  measureCold,
  measureWarm,
  startAll,
  stopAll,
} from './harness/cpu-time.ts';
import { type Peers, usualPeers } from './harness/peers.ts';
import { exitOnSignals, moveToClientCore, type Server, starlingProgram } from './harness/server.ts';
import { measureVectors, vectorKinds } from './harness/vectors.ts';

const { positionals, values: options } = parseArgs({
  options: { rows: { type: 'string', default: '' }, peer: { type: 'string' } },
  allowPositionals: true,
});
const peers: Peers = options.peer ? new Map([['Peer', options.peer.split(' ')]]) : usualPeers;
const isWanted = (name: string): boolean => name.toLowerCase().includes(options.rows.toLowerCase());

/** Rows share servers if possible, so that V8 does not optimize for a single workload. */
async function warm(rows: readonly CpuRow[], others = peers): Promise<void> {
  let shared: Server[] | undefined;
  for (const row of rows.filter(({ name }) => isWanted(name))) {
    const servers = (row.server === undefined && shared) || (await startAll(others, row));
    if (row.server === undefined) shared = servers;
    for (const { port } of servers) {
      const connection = await Connection.open(port);
      await connection.run(['FLUSHALL', 'SYNC']);
      connection.close();
    }
    report(cpuMeasurement(row.name, await measureWarm(row, servers), others));
    if (servers !== shared) await stopAll(servers);
  }
}

function aofCost(): Promise<void> {
  const rows = aofRows.map((row) => ({ ...row, server: {}, ownArgs: row.server?.args ?? [] }));
  return warm(rows, new Map([['`appendonly no`', starlingProgram]]));
}

async function cold(): Promise<void> {
  for (const row of coldRows.filter(({ name }) => isWanted(name))) {
    report(cpuMeasurement(row.name, await measureCold(row, peers), peers));
  }
}

async function vectors(): Promise<void> {
  const withVectorSets = new Map([...peers].filter(([name]) => name !== 'Valkey'));
  for (const kind of vectorKinds.filter(isWanted)) {
    for await (const measurement of measureVectors(kind, withVectorSets)) report(measurement);
  }
}

const groups = new Map([
  ['traffic', () => warm(trafficRows)],
  ['aof', () => warm(aofRows)],
  ['aof-cost', aofCost],
  ['cold', cold],
  ['vectors', vectors],
  ['commands', () => warm(commandRows)],
]);
const group = groups.get(positionals[0]);
if (group === undefined) {
  console.error(`usage: cpu.js ${[...groups.keys()].join('|')} [--rows TEXT] [--peer WORDS]`);
  process.exit(2);
}
exitOnSignals();
moveToClientCore();
await group();
process.exit(0);

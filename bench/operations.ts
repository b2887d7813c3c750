/**
 * Measures the elapsed time of AOF replay, BGSAVE, full syncs and a restart, beside the peers.
 *
 *   node bench/operations.ts [--megabytes 500] [--data json,random,short,hashes,collections]
 *     [--operations replay,save,sync,diskless,restart,base] [--peers Redis,Valkey]
 *     [--value-bytes 2000]
 *
 * The size is the data set's memory in Redis. A peer can also be the path of another build's
 * starling-server.js, and `--peers ''` measures Starling alone.
 *
 * Each server replays the same AOF, saves, syncs two new replicas of its own kind in turn, and
 * restarts from its own RDB file, alone and as the base of an AOF. All processes may use both
 * cores, and files are in the page cache. The times of loading include the start of the process.
 * `--value-bytes` is the mean size of the incompressible values.
 */
import { existsSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { bundleIfOld } from '../scripts/bundle.ts';
import { sized } from './figures/measurement.ts';
import { report } from './figures/summary.ts';
import type { Command } from './harness/commands.ts';
import { Connection } from './harness/connection.ts';
import {
  aofPath,
  type DataSet,
  dataSets,
  incompressible,
  useAsBase,
  writeAof,
} from './harness/data-sets.ts';
import { usualPeers } from './harness/peers.ts';
import { exitOnSignals, Server, starlingProgram, temporaryDirectory } from './harness/server.ts';
import { warmFile, warmMemory } from './harness/warm-memory.ts';

const titles: Readonly<Record<string, string>> = {
  replay: 'AOF replay',
  save: 'BGSAVE',
  restart: 'Restart',
  base: 'Loading an AOF with an RDB base',
  sync: 'Full sync',
  diskless: 'Full sync with `repl-diskless-load`',
};
const pollMs = 10;
const operationMsMax = 300_000;

const { values: options } = parseArgs({
  options: {
    megabytes: { type: 'string', default: '500' },
    data: { type: 'string', default: Object.keys(dataSets).join() },
    'value-bytes': { type: 'string' },
    operations: { type: 'string', default: Object.keys(titles).join() },
    peers: { type: 'string', default: [...usualPeers.keys()].join() },
  },
});
const megabytes = sized(Number(options.megabytes), 1);
const operations = chosen(options.operations, titles);
const peers = options.peers.split(',').filter((name) => name !== '');

function chosen(list: string, known: object): string[] {
  const names = list.split(',');
  if (names.every((name) => Object.hasOwn(known, name))) return names;
  throw new Error(`${list}: choose from ${Object.keys(known).join()}`);
}

async function measure(dataSet: DataSet, files: string): Promise<void> {
  const keys = Math.ceil((megabytes * 1e6) / dataSet.keyBytes);
  writeAof(files, dataSet, keys);
  const programs = peers.map((name) => usualPeers.get(name) ?? [process.execPath, name]);
  const all: Record<string, number>[] = [];
  for (const program of [starlingProgram, ...programs]) all.push(await run(program, files, keys));
  for (const operation of operations) {
    const [own, ...others] = all.map((seconds) => [seconds[operation]]);
    report({
      name: `${titles[operation]}, ${dataSet.title}`,
      unit: 's',
      better: 'lower',
      own,
      peers: Object.fromEntries(peers.map((name, i) => [name, others[i]])),
    });
  }
}

/** Returns the seconds that each operation takes on one kind of server. */
async function run(
  program: readonly string[],
  files: string,
  keys: number,
): Promise<Record<string, number>> {
  const seconds: Record<string, number> = {};
  const timed = async (operation: string, work: () => Promise<Server>): Promise<Server> => {
    warmMemory(megabytes);
    const startMs = performance.now();
    const server = await work();
    seconds[operation] = (performance.now() - startMs) / 1000;
    const size = await ask(server, ['DBSIZE']);
    if (size !== `:${keys}\r\n`) throw new Error(`${operation}: expected ${keys} keys: ${size}`);
    return server;
  };
  const kind = { program, usesBothCores: true };
  const args = ['--appendonly', 'yes', '--auto-aof-rewrite-percentage', '0'];
  warmFile(join(files, aofPath));
  const primary = await timed('replay', () => Server.start('redis', { ...kind, files, args }));
  await ask(primary, ['CONFIG', 'SET', 'appendonly', 'no', 'repl-diskless-sync-delay', '0']);
  const saved = join(files, 'dump.rdb');
  if (['save', 'restart', 'base'].some((name) => operations.includes(name))) {
    await timed('save', () => save(primary));
    await untilInfo(primary, 'persistence', 'rdb_bgsave_in_progress:0');
    renameSync(join(primary.directory, 'dump.rdb'), saved);
  }
  for (const [operation, load] of Object.entries({ sync: 'disabled', diskless: 'swapdb' })) {
    if (!operations.includes(operation)) continue;
    const replica = await Server.start('redis', { ...kind, args: ['--repl-diskless-load', load] });
    await timed(operation, () => sync(replica, primary));
    await replica.stop();
  }
  await primary.stop();
  if (operations.includes('restart')) {
    warmFile(saved);
    const restarted = await timed('restart', () => Server.start('redis', { ...kind, files }));
    await restarted.stop();
  }
  if (operations.includes('base')) {
    const other = temporaryDirectory();
    warmFile(saved);
    useAsBase(saved, other);
    const loaded = await timed('base', () =>
      Server.start('redis', { ...kind, files: other, args }),
    );
    await loaded.stop();
    rmSync(other, { recursive: true });
  }
  rmSync(saved, { force: true });
  return seconds;
}

/** Polls the file, because the servers differ in how soon they notice that a save has finished. */
async function save(server: Server): Promise<Server> {
  await ask(server, ['BGSAVE']);
  await until(() => existsSync(join(server.directory, 'dump.rdb')));
  return server;
}

async function sync(replica: Server, primary: Server): Promise<Server> {
  await ask(replica, ['REPLICAOF', '127.0.0.1', String(primary.port)]);
  await untilInfo(replica, 'replication', 'master_link_status:up');
  return replica;
}

async function ask({ port }: Server, command: Command): Promise<string> {
  const connection = await Connection.open(port);
  return connection.ask(command).finally(() => connection.close());
}

async function untilInfo({ port }: Server, section: string, line: string): Promise<void> {
  const connection = await Connection.open(port);
  await until(async () => (await connection.ask(['INFO', section])).includes(line));
  connection.close();
}

async function until(isDone: () => boolean | Promise<boolean>): Promise<void> {
  const deadlineMs = performance.now() + operationMsMax;
  while (!(await isDone())) {
    if (performance.now() > deadlineMs) throw new Error('the operation timed out');
    await sleep(pollMs);
  }
}

exitOnSignals();
await bundleIfOld();
const directory = temporaryDirectory();
process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
const valueBytes = options['value-bytes'];
const sets: typeof dataSets = {
  ...dataSets,
  ...(valueBytes && { random: incompressible(Number(valueBytes)) }),
};
for (const name of chosen(options.data, sets)) await measure(sets[name], directory);
process.exit(0);

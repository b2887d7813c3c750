/**
 * Measures the features that share the code for saving and loading, beside another Starling build.
 * Each starts from the same RDB file.
 *
 *   node dist/bench/snapshot-users.js OTHER_CHECKOUT [--megabytes 200] [--data json,hashes]
 */
import { execFileSync } from 'node:child_process';
import { cpSync, renameSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { untilPrecisely } from '../test/until.ts';
import { report } from './figures/summary.ts';
import { Connection } from './harness/connection.ts';
import { dataSets, writeAof } from './harness/data-sets.ts';
import { exitOnSignals, freePort, Server, temporaryDirectory } from './harness/server.ts';
import { warmMemory } from './harness/warm-memory.ts';

const rounds = 3;
const { positionals, values: options } = parseArgs({
  allowPositionals: true,
  options: {
    megabytes: { type: 'string', default: '200' },
    data: { type: 'string', default: 'json,hashes' },
  },
});
if (positionals.length !== 1) throw new Error('name the checkout of the other build');
const checkouts = [fileURLToPath(new URL('../..', import.meta.url)), resolve(positionals[0])];
const megabytes = Number(options.megabytes);
const files = temporaryDirectory();
const servers: Server[] = [];
let keys = 0;

async function start(checkout: string, args: string[], more = {}): Promise<Server> {
  const program = [process.execPath, join(checkout, 'dist/package/bin/starling-server.js')];
  const server = await Server.start('starling', { program, args, usesBothCores: true, ...more });
  servers.push(server);
  return server;
}

async function ask({ port }: Server, ...command: string[]): Promise<string> {
  const connection = await Connection.open(port);
  return connection.ask(command).finally(() => connection.close());
}

async function until(server: Server, command: string, reply: RegExp): Promise<void> {
  const answer = () => ask(server, ...command.split(' ')).catch(String);
  await untilPrecisely(async () => reply.test(await answer()));
}

async function timed(work: () => unknown): Promise<number> {
  warmMemory(megabytes);
  const startMs = performance.now();
  await work();
  return (performance.now() - startMs) / 1000;
}

async function backUp(checkout: string, directory: string): Promise<number> {
  const server = await start(checkout, ['--enable-protected-configs', 'yes'], { files });
  return timed(async () => {
    await ask(server, 'CONFIG', 'SET', 'backup-to', directory);
    await until(server, 'INFO everything', /backup_last_time:[1-9]/);
  });
}

async function moveSlots(checkout: string): Promise<number> {
  const busPort = String(await freePort());
  const args = ['--cluster-enabled', 'yes', '--cluster-port'];
  const source = await start(checkout, [...args, busPort], { files });
  const target = await start(checkout, [...args, String(await freePort())]);
  await ask(target, 'CLUSTER', 'MEET', '127.0.0.1', String(source.port), busPort);
  const id = (await ask(target, 'CLUSTER', 'MYID')).split('\r\n')[1];
  await until(source, 'CLUSTER NODES', new RegExp(id));
  await until(target, 'CLUSTER INFO', /cluster_state:ok/);
  return timed(async () => {
    await ask(source, 'CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', '0', '8191', 'NODE', id);
    await until(source, 'CLUSTER GETSLOTMIGRATIONS', /success/);
  });
}

async function formGroup(checkout: string): Promise<number> {
  const port = await freePort();
  return timed(async () => {
    const member = await start(checkout, ['--raft-members', `127.0.0.1:${port}`], { files, port });
    await until(member, 'INFO raft', /raft_snapshot_bytes:\d{6}/);
    await until(member, 'DBSIZE', new RegExp(`^:${keys}\r`));
  });
}

function open(checkout: string, directory: string): Promise<number> {
  const code = `const db = await (await import('starling/embedded')).open(process.argv[1]);
    if ((await db.call('DBSIZE')) !== ${keys}) process.exitCode = 1;
    await db.close();`;
  const args = ['--input-type=module', '--eval', code, directory];
  const run = () => execFileSync(process.execPath, args, { cwd: checkout });
  cpSync(files, directory, { recursive: true });
  // The first run converts the RDB file to an AOF.
  run();
  return timed(run);
}

const features = {
  'A backup to a directory': backUp,
  'Moving half of the slots': moveSlots,
  'Loading and the first snapshot of a Raft group': formGroup,
  'open() and close()': open,
};

async function inDirectory<T>(work: (directory: string) => Promise<T>): Promise<T> {
  const directory = temporaryDirectory();
  try {
    return await work(directory);
  } finally {
    for (const server of servers.splice(0)) await server.stop();
    rmSync(directory, { recursive: true });
  }
}

exitOnSignals();
process.once('exit', () => rmSync(files, { recursive: true }));
for (const dataSet of options.data.split(',').map((name) => dataSets[name])) {
  keys = Math.ceil((megabytes * 1e6) / dataSet.keyBytes);
  await inDirectory(async (directory) => {
    writeAof(directory, dataSet, keys);
    const server = await start(checkouts[0], ['--appendonly', 'yes'], { files: directory });
    await ask(server, 'SAVE');
    renameSync(join(server.directory, 'dump.rdb'), join(files, 'dump.rdb'));
  });
  for (const [title, measure] of Object.entries(features)) {
    const seconds: number[][] = [[], []];
    for (let run = 0; run < 2 * rounds; run++) {
      seconds[run % 2].push(await inDirectory((path) => measure(checkouts[run % 2], path)));
    }
    const [own, other] = seconds;
    report({
      name: `${title}, ${dataSet.title}`,
      unit: 's',
      better: 'lower',
      own,
      peers: { other },
    });
  }
}

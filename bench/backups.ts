/**
 * Measures the overhead of backups to a directory, and the time to restore from a bucket on a local
 * S3 server.
 *
 *   node dist/bench/backups.js [KEYS] [requests|memory|pause|restore|loss]...
 *
 * Comparisons use pairs of consecutive runs, one with backups and one without.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { linkSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Connection } from './harness/connection.ts';
import { OpenLoop } from './harness/open-loop.ts';
import { familyBytes } from './harness/process-stats.ts';
import {
  freePort,
  moveToClientCore,
  onClientCore,
  Server,
  temporaryDirectory,
} from './harness/server.ts';
import { spreadOf } from './harness/statistics.ts';

const comparedMs = 3000;
const checkIntervalMs = 20;
const everySeconds = 2;
const kills = 8;
const bucket = 's3://backups';
const directory = temporaryDirectory();
process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
const number = '__rand_int__';

const words = process.argv.slice(2);
const keys = Number(words.find((word) => /^\d+$/.test(word)) ?? 1_000_000);
/** Large data sets are slow to load, so they get fewer pairs of runs. */
const pairs = keys > 2_000_000 ? 2 : 3;
const parts = words.filter((word) => !/^\d+$/.test(word));
const isAsked = (part: string): boolean => parts.length === 0 || parts.includes(part);

async function startBucket(): Promise<void> {
  const path = createRequire(import.meta.url).resolve('@20minutes/s3rver');
  const port = await freePort();
  const directory = temporaryDirectory();
  const configureBuckets = [{ name: 'backups' }];
  const options = { address: '127.0.0.1', port, silent: true, directory, configureBuckets };
  const code = `const S3rver = require(${JSON.stringify(path)});
    new S3rver(${JSON.stringify(options)}).run().then(() => console.log('ready'));`;
  const child = spawn(process.execPath, ['-e', code], { stdio: ['ignore', 'pipe', 'inherit'] });
  process.once('exit', () => {
    child.kill('SIGKILL');
    rmSync(directory, { recursive: true, force: true });
  });
  await once(child.stdout, 'data');
  // The servers inherit these variables.
  process.env.AWS_ENDPOINT_URL = `http://127.0.0.1:${port}`;
  process.env.AWS_ACCESS_KEY_ID = 'S3RVER';
  process.env.AWS_SECRET_ACCESS_KEY = 'S3RVER';
}

/** Creates a directory with the RDB file that all servers load. */
async function makeData(): Promise<string> {
  const directory = temporaryDirectory();
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  const server = await Server.start('starling', { usesBothCores: true });
  const connection = await Connection.open(server.port);
  const command = ['SET', 'key:__each_int__', `${number.repeat(5)}text`];
  await connection.load({ command, count: keys });
  await connection.run(['SAVE']);
  connection.close();
  linkSync(join(server.directory, 'dump.rdb'), join(directory, 'dump.rdb'));
  await server.stop();
  return directory;
}

const protectedArgs = ['--enable-protected-configs', 'yes'];

async function infoOf(connection: Connection, field: string): Promise<string> {
  const info = await connection.ask(['INFO']);
  return new RegExp(`^${field}:(.*)\\r$`, 'm').exec(info)?.[1] ?? '';
}

/** Enables backups and waits until the first snapshot is stored. */
async function firstBackup(connection: Connection, look: () => void = () => {}): Promise<void> {
  await connection.run(['CONFIG', 'SET', 'backup-changes-every', '5', 'backup-to', directory]);
  while ((await infoOf(connection, 'backup_changes_status')) !== 'ok') {
    look();
    await sleep(checkIntervalMs);
  }
}

/** Waits for the next scheduled snapshot. */
async function nextBackup(connection: Connection): Promise<void> {
  const last = await infoOf(connection, 'backup_last_time');
  await connection.run(['CONFIG', 'SET', 'backup-schedule', '10s']);
  while ((await infoOf(connection, 'backup_last_time')) === last) await sleep(checkIntervalMs);
  await connection.run(['CONFIG', 'SET', 'backup-schedule', '1h']);
}

async function endBackups(connection: Connection): Promise<void> {
  await connection.run(['CONFIG', 'SET', 'backup-to', '']);
}

function print(what: string, values: readonly number[], unit: string): void {
  const { max, median, min } = spreadOf(values);
  const texts = [median, min, max].map((value) => value.toFixed(2));
  console.log(`${what}: ${texts[0]} ${unit} (${texts[1]} to ${texts[2]})`);
}

/** Measures SET throughput at full load, relative to the throughput without backups. */
async function requests(files: string): Promise<void> {
  const server = await Server.start('starling', {
    files,
    usesBothCores: true,
    args: protectedArgs,
  });
  const connection = await Connection.open(server.port);
  const options = ['-p', String(server.port), '-c', '50', '-d', '64', '-r', String(keys)];
  const load = onClientCore(['redis-benchmark', ...options, '-n', '1000000000', '-t', 'set', '-q']);
  const client = spawn(load[0], load.slice(1), { stdio: 'ignore' });
  const rateOf = async (work: () => Promise<unknown>): Promise<number> => {
    const startMs = performance.now();
    const start = Number(await infoOf(connection, 'total_commands_processed'));
    await work();
    const end = Number(await infoOf(connection, 'total_commands_processed'));
    return (end - start) / (performance.now() - startMs);
  };
  await sleep(comparedMs);
  const [snapshots, changes]: [number[], number[]] = [[], []];
  for (let pair = 0; pair < pairs; pair++) {
    const without = await rateOf(() => sleep(comparedMs));
    snapshots.push((await rateOf(() => firstBackup(connection))) / without);
    const during = await rateOf(() => sleep(2 * comparedMs));
    await endBackups(connection);
    await sleep(comparedMs / 3);
    changes.push((2 * during) / (without + (await rateOf(() => sleep(comparedMs)))));
  }
  client.kill('SIGKILL');
  await server.stop();
  print('Requests per second while a snapshot is made and sent', snapshots, 'of those without');
  print('Requests per second while changes are sent', changes, 'of those without');
}

/** Measures memory growth during a backup, on a server that receives no writes. */
async function memory(files: string): Promise<void> {
  const server = await Server.start('starling', {
    files,
    usesBothCores: true,
    args: protectedArgs,
  });
  const connection = await Connection.open(server.port);
  await sleep(comparedMs);
  const before = familyBytes(server.pid);
  let most = before;
  await firstBackup(connection, () => {
    most = Math.max(most, familyBytes(server.pid));
  });
  connection.close();
  await server.stop();
  print(
    'Memory while a backup is made and read back',
    [(100 * (most - before)) / before],
    '% more',
  );
}

/**
 * Measures the maximum latency during a backup and during BGSAVE, for a client that sends 20,000
 * writes per second.
 */
async function pause(files: string): Promise<void> {
  const server = await Server.start('starling', {
    files,
    usesBothCores: true,
    args: protectedArgs,
  });
  const connection = await Connection.open(server.port);
  const load = await OpenLoop.start(server.port, keys);
  await firstBackup(connection);
  const [backups, saves]: [number[], number[]] = [[], []];
  for (let pair = 0; pair < pairs; pair++) {
    await load.longestMs();
    await nextBackup(connection);
    backups.push(await load.longestMs());
    await connection.run(['BGSAVE']);
    while ((await infoOf(connection, 'rdb_bgsave_in_progress')) === '1')
      await sleep(checkIntervalMs);
    saves.push(await load.longestMs());
  }
  load.stop();
  connection.close();
  await server.stop();
  print('Longest wait of a client during a backup', backups, 'ms');
  print('Longest wait of a client during BGSAVE', saves, 'ms');
}

/** Measures the time from start-up to the first reply. */
async function restore(files: string): Promise<void> {
  await startBucket();
  const source = await Server.start('starling', { files, args: protectedArgs });
  const connection = await Connection.open(source.port);
  await connection.run(['CONFIG', 'SET', 'backup-name', 'one']);
  await connection.run(['CONFIG', 'SET', 'backup-to', bucket]);
  while ((await infoOf(connection, 'backup_last_time')) <= '0') await sleep(checkIntervalMs);
  await source.stop();
  const [fromDisk, fromBucket]: [number[], number[]] = [[], []];
  for (let pair = 0; pair < pairs; pair++) {
    for (const isBucket of pair % 2 === 0 ? [false, true] : [true, false]) {
      const from = isBucket ? { args: ['--restore-from', `${bucket}/one`] } : { files };
      const startMs = performance.now();
      const server = await Server.start('starling', { ...from, usesBothCores: true });
      (isBucket ? fromBucket : fromDisk).push((performance.now() - startMs) / 1000);
      await server.stop();
    }
  }
  print('Start from the RDB file', fromDisk, 's');
  print('Start from the bucket', fromBucket, 's');
}

/**
 * Measures how many seconds of writes are lost if the server is killed with `kill -9` and must be
 * restored from its backup alone.
 */
async function loss(): Promise<void> {
  const lost: number[] = [];
  for (let run = 0; run < kills; run++) {
    const place = ['--backup-to', directory, '--backup-name', `loss-${run}`];
    const server = await Server.start('starling', {
      args: [...place, '--backup-changes-every', String(everySeconds)],
    });
    const connection = await Connection.open(server.port);
    // Each run ends at a different point in the upload interval.
    const endMs = Date.now() + everySeconds * 1000 * (2 + run / kills);
    let writtenMs = 0;
    for (; writtenMs < endMs; await sleep(1)) {
      writtenMs = Date.now();
      await connection.run(['SET', 'time', String(writtenMs)]);
    }
    connection.close();
    process.kill(server.pid, 'SIGKILL');
    await server.stop();
    const from = ['--restore-from', join(directory, `loss-${run}`)];
    const restored = await Server.start('starling', { args: from });
    const reader = await Connection.open(restored.port);
    lost.push((writtenMs - Number((await reader.ask(['GET', 'time'])).split('\r\n')[1])) / 1000);
    reader.close();
    await restored.stop();
  }
  print(`Writes lost by kill -9, with changes every ${everySeconds} s`, lost, 's');
}

moveToClientCore();
const files = await makeData();
console.log(`${keys} keys of 16 bytes with values of 64, ${pairs} pairs`);
if (isAsked('requests')) await requests(files);
if (isAsked('memory')) await memory(files);
if (isAsked('pause')) await pause(files);
if (isAsked('restore')) await restore(files);
if (isAsked('loss')) await loss();
process.exit(0);

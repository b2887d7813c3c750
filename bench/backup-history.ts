/**
 * Measures how a backup's age affects its server, and a restore from a distant bucket.
 *
 *   node dist/bench/backup-history.js bucket|directory [HOURS] [SERVER-SCRIPT]
 *   node dist/bench/backup-history.js restore [SECONDS] [SERVER-SCRIPT]
 *
 * The history has one change file per second. `directory` really creates them.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { bundleIfOld } from '../scripts/bundle.ts';
import { type History, historyNames, startAgedBucket } from './harness/aged-bucket.ts';
import { Connection } from './harness/connection.ts';
import { cpuSeconds, familyBytes } from './harness/process-stats.ts';
import { Server, starlingProgram, temporaryDirectory } from './harness/server.ts';

const [part = 'bucket', size, script = starlingProgram[1]] = process.argv.slice(2);
const windowMs = 2000;
/** A backup and its pruning are over when the server uses less than this share of a core. */
const idleShare = 0.1;
const windowsMax = 60;

function historyOf(seconds: number): History {
  return { seconds, startMs: 1000 * (Math.floor(Date.now() / 1000) - seconds - 150) };
}

async function observe(what: string, { pid }: Server, connection: Connection): Promise<void> {
  const waitsMs: number[] = [];
  const startSeconds = cpuSeconds(pid);
  let peakBytes = 0;
  await connection.run(['BGBACKUP']);
  for (let window = 0, idle = 0; window < windowsMax && idle < 2; window++) {
    const before = cpuSeconds(pid);
    for (const endMs = performance.now() + windowMs; performance.now() < endMs; await sleep(4)) {
      const sentMs = performance.now();
      await connection.run(['PING']);
      if (waitsMs.push(performance.now() - sentMs) % 50 === 1)
        peakBytes = Math.max(peakBytes, familyBytes(pid));
    }
    const isStored = (await connection.ask(['INFO'])).includes('backup_request_status:ok');
    idle = isStored && 1000 * (cpuSeconds(pid) - before) < idleShare * windowMs ? idle + 1 : 0;
  }
  waitsMs.sort((a, b) => a - b);
  const [p99, max] = [0.99, 1].map((share) =>
    waitsMs[Math.ceil(share * waitsMs.length) - 1].toFixed(1),
  );
  const cpu = (cpuSeconds(pid) - startSeconds).toFixed(2);
  const memory = Math.round(peakBytes / 1e6);
  console.log(`${what}: PING p99 ${p99} ms, max ${max} ms; ${memory} MB; ${cpu} s of CPU time`);
}

async function age(hours: number): Promise<void> {
  const history = historyOf(3600 * hours);
  const directory = temporaryDirectory();
  const bucket = await startAgedBucket({ ...history, roundTripMs: 1 });
  mkdirSync(join(directory, 'one'));
  for (const name of part === 'directory' ? historyNames(history) : [])
    writeFileSync(join(directory, 'one', name), '');
  const args = [
    ...['--backup-to', part === 'directory' ? directory : 's3://bucket', '--backup-name', 'one'],
    ...['--backup-changes-every', '1', '--backup-changes-keep-days', '31'],
  ];
  const program = [process.execPath, script];
  const server = await Server.start('starling', { program, args, usesBothCores: true });
  const connection = await Connection.open(server.port);
  await observe(`${hours} h of history, first backup`, server, connection);
  await observe(`${hours} h of history, next backup`, server, connection);
  connection.close();
  await server.stop();
  await bucket.terminate();
  rmSync(directory, { recursive: true, force: true });
}

async function restore(seconds: number): Promise<void> {
  await bundleIfOld();
  const bucket = await startAgedBucket({ ...historyOf(seconds), roundTripMs: 150 });
  const directory = temporaryDirectory();
  const tool = join(dirname(script), 'starling-backup.js');
  const startMs = performance.now();
  execFileSync(process.execPath, [tool, 'restore', 's3://bucket/one', directory]);
  const took = ((performance.now() - startMs) / 1000).toFixed(1);
  console.log(`Restore of ${seconds} change files at an RTT of 150 ms: ${took} s`);
  await bucket.terminate();
  rmSync(directory, { recursive: true, force: true });
}

if (part === 'restore') await restore(Number(size ?? 3600));
else for (const hours of [1, Number(size ?? 720)]) await age(hours);

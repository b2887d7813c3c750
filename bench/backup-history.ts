/**
 * Measures how a backup's age affects its server, and a restore from a distant bucket.
 *
 *   node bench/backup-history.ts bucket|directory [HOURS] [SERVER-SCRIPT]
 *   node bench/backup-history.ts restore [SECONDS] [SERVER-SCRIPT]
 *
 * The history has one change file per second. `directory` really creates them, as hard links. The
 * history is stored as version 0.3.0 leaves it, so the first server has to index or archive it.
 */
import { execFileSync } from 'node:child_process';
import { linkSync, mkdirSync, opendirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { bundleIfOld } from '../scripts/bundle.ts';
import { type History, historyNames, startAgedBucket } from './harness/aged-bucket.ts';
import { Connection } from './harness/connection.ts';
import { familyBytes, familyCpuSeconds } from './harness/process-stats.ts';
import { freePort, Server, starlingProgram, temporaryDirectory } from './harness/server.ts';

const [part = 'bucket', size, script = starlingProgram[1]] = process.argv.slice(2);
const windowMs = 2000;
/** A backup and its pruning are over when the server uses less than this share of a core. */
const idleShare = 0.1;
const windowsMax = 600;
/** Below the limit of ext4. */
const linksPerFile = 50_000;
const unarchivedFilesMax = 4000;

function historyOf(seconds: number): History {
  return { seconds, startMs: 1000 * (Math.floor(Date.now() / 1000) - seconds - 150) };
}

/** On a busy machine, a server that still indexes or archives the history can look idle. */
async function isUpgrading(directory: string): Promise<boolean> {
  if (script !== starlingProgram[1]) return false;
  if (part === 'bucket') {
    const listing = await fetch(`${process.env.AWS_ENDPOINT_URL}/bucket?prefix=one/.index/`);
    return !(await listing.text()).includes('<Key>');
  }
  let count = 0;
  for await (const _ of opendirSync(join(directory, 'one'))) {
    if (++count > unarchivedFilesMax) return true;
  }
  return false;
}

async function observe(what: string, { pid, port }: Server, directory: string): Promise<void> {
  const connection = await Connection.open(port);
  const waitsMs: number[] = [];
  const startSeconds = familyCpuSeconds(pid);
  let peakBytes = 0;
  await connection.run(['BGBACKUP']);
  for (let window = 0, idle = 0; window < windowsMax && idle < 2; window++) {
    const before = familyCpuSeconds(pid);
    for (const endMs = performance.now() + windowMs; performance.now() < endMs; await sleep(4)) {
      const sentMs = performance.now();
      await connection.run(['PING']);
      if (waitsMs.push(performance.now() - sentMs) % 50 === 1)
        peakBytes = Math.max(peakBytes, familyBytes(pid));
    }
    const isStored = (await connection.ask(['INFO'])).includes('backup_request_status:ok');
    idle =
      isStored && 1000 * (familyCpuSeconds(pid) - before) < idleShare * windowMs ? idle + 1 : 0;
    if (idle > 0 && (await isUpgrading(directory))) idle = 0;
  }
  connection.close();
  waitsMs.sort((a, b) => a - b);
  const [p99, max] = [0.99, 1].map((share) =>
    waitsMs[Math.ceil(share * waitsMs.length) - 1].toFixed(1),
  );
  const cpu = (familyCpuSeconds(pid) - startSeconds).toFixed(2);
  const memory = Math.round(peakBytes / 1e6);
  console.log(`${what}: PING p99 ${p99} ms, max ${max} ms; ${memory} MB; ${cpu} s of CPU time`);
}

function writeHistory(directory: string, history: History): void {
  let original = '';
  let count = 0;
  mkdirSync(directory);
  for (const name of historyNames(history)) {
    const path = join(directory, name);
    if (count++ % linksPerFile > 0) linkSync(original, path);
    else {
      original = path;
      writeFileSync(path, '');
    }
  }
}

async function age(hours: number): Promise<void> {
  const history = historyOf(3600 * hours);
  const directory = temporaryDirectory();
  const bucket = await startAgedBucket({ ...history, roundTripMs: 1 });
  if (part === 'directory') writeHistory(join(directory, 'one'), history);
  const args = [
    ...['--backup-to', part === 'directory' ? directory : 's3://bucket', '--backup-name', 'one'],
    ...['--backup-changes-every', '1', '--backup-changes-keep-days', '31'],
  ];
  const program = [process.execPath, script];
  // On another port, the second server would stand by for the first.
  const port = await freePort();
  for (const backups of [['after an upgrade'], ['after a restart', 'next backup']]) {
    const server = await Server.start('starling', { program, args, port, usesBothCores: true });
    for (const what of backups) await observe(`${hours} h of history, ${what}`, server, directory);
    await server.stop();
  }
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

/**
 * Checks the sizing rule of docs/operations/raft.md: fills a group of three, overwrites its keys
 * until every member has taken some snapshots, and compares the peak disk use with
 * the rule. Exits with status 1 if it is exceeded. Needs room for three members.
 *
 *   node bench/raft-sizing.ts [--megabytes N] [--snapshots N] [--delay MICROSECONDS]
 *
 * `--delay` is `rdb-key-save-delay`, which makes the snapshots late, as on a busy host. The values
 * are random, so `rdbcompression` is off: it would cost time and save nothing.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, rmSync, statSync } from 'node:fs';
import { freemem } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import {
  ask,
  connectTo,
  type Daemon,
  exitAfter,
  infoOf,
  settled,
} from '../test/system/raft/group.ts';
import { running, startRaft, stopAll } from './harness/raft/systems.ts';

type Info = Record<string, string>;

const { values: options } = parseArgs({
  options: {
    megabytes: { type: 'string', default: '3100' },
    snapshots: { type: 'string', default: '1' },
    delay: { type: 'string', default: '0' },
  },
});
const megabyte = 1e6;
const valueBytes = 1000;
const keysPerCommand = 200;
const keys = Math.ceil((Number(options.megabytes) * megabyte) / valueBytes);
const snapshots = Number(options.snapshots);
const freeBytesMin = 1000 * megabyte;
const pipeline = 16;
const keysPerScript = 2000;
const progressRounds = 5;
let writtenKeys = 0;
let longestMs = 0;

// A run that fails or is stopped would leave three servers and tens of gigabytes behind.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
process.on('exit', () => {
  for (const server of running) server.signal('SIGKILL');
  for (const { directory } of running) rmSync(directory, { recursive: true, maxRetries: 3 });
});

await exitAfter(running, async () => {
  const raft = startRaft();
  const leader = await raft.leader();
  const { servers } = raft;
  await configure(servers, 'rdbcompression', 'no');
  await fill(leader, servers);
  await configure(servers, 'rdb-key-save-delay', options.delay);
  const before = await infosOf(servers);
  const peaks = servers.map(() => 0);
  const sampler = setInterval(() => {
    for (const [i, server] of servers.entries()) peaks[i] = Math.max(peaks[i], diskBytes(server));
  }, 100);
  let isDone = false;
  const writing = write(leader, () => isDone);
  for (let round = 1; !isDone; round++) {
    await sleep(1000);
    const infos = await infosOf(servers);
    if (round % progressRounds === 0) printProgress(infos);
    isDone = infos.every((info, i) => snapshotsOf(info) - snapshotsOf(before[i]) >= snapshots);
  }
  await writing;
  clearInterval(sampler);
  let isKept = true;
  for (const [i, server] of servers.entries()) {
    isKept = (await report(server, before[i], peaks[i])) && isKept;
  }
  console.log(`${writtenMegabytes()} MB written, longest wait ${Math.round(longestMs)} ms`);
  await stopAll();
  assert.ok(isKept, 'the sizing rule is exceeded');
});

/** Creates the keys with COPY, which logs little, and has each member take one snapshot of them. */
async function fill(leader: Daemon, servers: readonly Daemon[]): Promise<void> {
  const [, logSize] = (await ask(leader, 'CONFIG', 'GET', 'raft-log-size')) as string[];
  await configure(servers, 'raft-log-size', '1gb');
  await ask(leader, 'SET', 'key:0', randomValue());
  const script = "for i = ARGV[1], ARGV[2] do redis.call('COPY', 'key:0', 'key:' .. i) end";
  for (let from = 1; from < keys; from += keysPerScript) {
    const to = Math.min(keys, from + keysPerScript) - 1;
    assert.equal(await ask(leader, 'EVAL', script, '0', `${from}`, `${to}`), null);
  }
  await settled(servers);
  printProgress(await infosOf(servers));
  await configure(servers, 'raft-log-size', '4kb');
  const isSaved = (info: Info): boolean => Number(info.raft_snapshot_bytes) >= keys * valueBytes;
  while (!(await infosOf(servers)).every(isSaved)) await sleep(1000);
  await configure(servers, 'raft-log-size', logSize);
  printProgress(await infosOf(servers));
}

async function configure(servers: readonly Daemon[], name: string, value: string): Promise<void> {
  for (const server of servers) assert.equal(await ask(server, 'CONFIG', 'SET', name, value), 'OK');
}

/** Overwrites all keys in turn, again and again. */
async function write(server: Daemon, isDone: () => boolean): Promise<void> {
  const connection = await connectTo(server);
  let sentKeys = 0;
  while (!isDone()) {
    while (sentKeys - writtenKeys < pipeline * keysPerCommand) {
      const value = randomValue();
      const words = ['MSET'];
      for (let i = 0; i < keysPerCommand; i++) words.push(`key:${sentKeys++ % keys}`, value);
      connection.send(words);
    }
    const startMs = performance.now();
    assert.deepEqual(await connection.next(), { is: 'simple', text: 'OK' });
    longestMs = Math.max(longestMs, performance.now() - startMs);
    writtenKeys += keysPerCommand;
  }
  connection.close();
}

function writtenMegabytes(): number {
  return Math.round((writtenKeys * valueBytes) / megabyte);
}

function randomValue(): string {
  return randomBytes((valueBytes * 3) / 4).toString('base64');
}

function infosOf(servers: readonly Daemon[]): Promise<Info[]> {
  assert.ok(freemem() > freeBytesMin, 'this machine has too little memory for three members');
  return Promise.all(servers.map((server) => infoOf(server, 'everything')));
}

function snapshotsOf(info: Info): number {
  return Number(info.raft_snapshots_taken) + Number(info.raft_snapshots_received);
}

function printProgress(infos: readonly Info[]): void {
  const second = Math.round(performance.now() / 1000);
  const members = infos.map((info) => {
    const [log, snapshot, memory] = [
      info.raft_log_bytes,
      info.raft_snapshot_bytes,
      info.used_memory_rss,
    ].map((bytes) => Math.round(Number(bytes) / megabyte));
    return `${info.raft_role}: log ${log}, snapshot ${snapshot}, RSS ${memory}`;
  });
  console.log(`${second} s, ${writtenMegabytes()} MB written; ${members.join('; ')}`);
}

function diskBytes(server: Daemon): number {
  const directory = join(server.directory, 'raft');
  return readdirSync(directory).reduce((sum, name) => {
    return sum + (statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0);
  }, 0);
}

/** Returns true if the member has kept to the rule. */
async function report(server: Daemon, before: Info, peakDiskBytes: number): Promise<boolean> {
  const info = await infoOf(server, 'everything');
  const diskRule = 1.1 * (2 * Number(info.raft_snapshot_bytes) + Number(info.raft_log_limit_bytes));
  const [disk, diskMax] = [peakDiskBytes, diskRule].map((bytes) => Math.round(bytes / megabyte));
  const pausedMs = Number(info.raft_writes_paused_ms) - Number(before.raft_writes_paused_ms);
  console.log(
    `${info.raft_role.padEnd(10)}disk ${disk} of ${diskMax} MB, writes paused for ${pausedMs} ms`,
  );
  return peakDiskBytes <= diskRule;
}

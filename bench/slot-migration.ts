/**
 * Migrates 1,000 slots that hold a million keys, while 8 clients write to those slots. Measures the
 * duration and the maximum client latency, and compares both with Valkey 9.
 *
 *   STARLING_VALKEY=valkey-server node dist/bench/slot-migration.js
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Cluster, Redis } from 'ioredis';
import { bundleIfOld } from '../scripts/bundle.ts';
import { keySlot } from '../src/base/crc16.ts';
import { untilPrecisely as until } from '../test/until.ts';

const program = fileURLToPath(new URL('../package/bin/starling-server.js', import.meta.url));
const ports = [7861, 7862];
/** With this many keys spread over all 16,384 slots, the first 1,000 slots hold a million. */
const keys = 16_400_000;
const slots = 1000;
const runs = 3;

interface Writers {
  /** Discards the latencies recorded during the warm-up. */
  warmedUp(): void;
  stop(): Promise<{ longestMs: number; errors: number }>;
}

/**
 * Returns true for the keys that the clients write: those in the migrating slots, and a tenth as
 * many in slots that the migration's target node already owns.
 */
function isWritten(key: string): boolean {
  const slot = keySlot(Buffer.from(key), 0, key.length);
  return slot < slots || slot >= 16_384 - slots / 10;
}

/** Writes to the keys in turn and records the maximum latency. */
function write(names: readonly string[]): Writers {
  const client = new Cluster([{ host: '127.0.0.1', port: ports[0] }]);
  let isOver = false;
  let longestMs = 0;
  let errors = 0;
  const writer = async (from: number): Promise<void> => {
    for (let i = from; !isOver; i++) {
      const begunMs = performance.now();
      await client.set(names[i % names.length], i).catch(() => errors++);
      longestMs = Math.max(longestMs, performance.now() - begunMs);
    }
  };
  const writers = Array.from({ length: 8 }, (_, i) => writer(i));
  return {
    warmedUp: () => {
      longestMs = 0;
    },
    stop: async () => {
      isOver = true;
      await Promise.all(writers);
      client.disconnect();
      return { longestMs, errors };
    },
  };
}

async function measure(name: string, command: readonly string[]): Promise<void> {
  const directories = ports.map(() => mkdtempSync(join(tmpdir(), 'starling-slots-')));
  const servers: ChildProcess[] = ports.map((port, i) => {
    const [first, ...words] = [...command, '--port', String(port), '--cluster-enabled', 'yes'];
    const args = [...words, '--save', '', '--enable-debug-command', 'yes'];
    return spawn(first, args, { cwd: directories[i], stdio: 'ignore' });
  });
  const nodes = ports.map((port) => new Redis(port));
  for (const node of nodes) node.on('error', () => {});
  const [source, target] = nodes;
  await source.call('CLUSTER', 'ADDSLOTSRANGE', 0, 8191);
  await target.call('CLUSTER', 'ADDSLOTSRANGE', 8192, 16_383);
  await target.call('CLUSTER', 'SET-CONFIG-EPOCH', 2);
  await source.call('CLUSTER', 'MEET', '127.0.0.1', ports[1]);
  const isWhole = async (node: Redis): Promise<boolean> =>
    String(await node.call('CLUSTER', 'INFO')).includes('cluster_state:ok');
  await until(async () => (await isWhole(source)) && (await isWhole(target)));
  await source.call('DEBUG', 'POPULATE', keys, 'key', 64);
  // DEBUG POPULATE blocked the source for longer than the node timeout. Let the cluster recover.
  await new Promise((done) => setTimeout(done, 5000));
  await until(async () => (await isWhole(source)) && (await isWhole(target)));
  const names = Array.from({ length: 10_000 }, (_, i) => `writer:${i}`);
  const writers = write(names.filter(isWritten));
  await new Promise((done) => setTimeout(done, 3000));
  writers.warmedUp();
  const begunMs = performance.now();
  const to = String(await target.call('CLUSTER', 'MYID'));
  await source.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', 0, slots - 1, 'NODE', to);
  let state = '';
  await until(async () => {
    const reported = JSON.stringify(await source.call('CLUSTER', 'GETSLOTMIGRATIONS'));
    state = /"(success|failed|cancelled)"/.exec(reported)?.[1] ?? '';
    return state !== '';
  });
  const seconds = ((performance.now() - begunMs) / 1000).toFixed(1);
  const { errors, longestMs } = await writers.stop();
  const waited = `a client waited ${longestMs.toFixed(0)} ms at most, ${errors} errors`;
  console.log(`${name}: ${state} after ${seconds} s; ${waited}`);
  for (const node of nodes) node.disconnect();
  for (const server of servers) server.kill('SIGKILL');
  // Wait for the servers to exit, because the next run uses the same ports.
  await Promise.all(servers.map((server) => once(server, 'exit')));
  for (const directory of directories) rmSync(directory, { recursive: true, force: true });
}

await bundleIfOld();
const valkey = process.env.STARLING_VALKEY;
for (let i = 0; i < runs; i++) {
  await measure('starling', [process.execPath, program]);
  if (valkey !== undefined) await measure('valkey', [valkey]);
}

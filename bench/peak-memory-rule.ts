/**
 * Tests the manual's sizing rule. Each workload gets a new server that sees a cgroup of the size
 * that the rule asks for. The exit status is 1 if a server's anonymous memory leaves no room for
 * the executable's pages, or if a command or a background job fails. Needs Linux, root and 6,000
 * file descriptors.
 *
 *   node bench/peak-memory-rule.ts [NAME|SEED|FIRST-LAST]...   by default, the named workloads
 *     --megabytes 300                                               maxmemory, in MiB
 *     --node PATH                                                   the server's Node.js
 *     --server PATH/starling-server.js                              another build
 */

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { bundleIfOld } from '../scripts/bundle.ts';
import { executableBytes } from '../src/storage/memory/sizing-rule.ts';
import { Connection } from './harness/connection.ts';
import { exitOnSignals, Server, starlingProgram } from './harness/server.ts';
import { fieldBytes, limited } from './peak-memory/cache.ts';
import { runWorkload } from './peak-memory/traffic.ts';
import { describe, limitFor, namedWorkloads, workloadOf } from './peak-memory/workloads.ts';

const { positionals, values: options } = parseArgs({
  allowPositionals: true,
  options: {
    megabytes: { type: 'string', default: '300' },
    node: { type: 'string', default: starlingProgram[0] },
    server: { type: 'string', default: starlingProgram[1] },
  },
});
const MB = 1024 * 1024;
const maxmemory = Number(options.megabytes) * MB;
const hasFfi = spawnSync(options.node, ['-e', 'require("node:ffi")']).status === 0;

exitOnSignals();
if (options.server === starlingProgram[1]) await bundleIfOld();
const names = positionals.length === 0 ? Object.keys(namedWorkloads) : positionals.flatMap(expand);
const shares = new Map<string, number>();
console.log('Workload | Peak (MB) | Limit (MB) | Seconds | Result | Description');
for (const name of names) await measure(name);
names.sort((a, b) => shares.get(b)! - shares.get(a)!);
console.log(`Closest to the limit: ${names.slice(0, 3).join(',')}`);
process.exit();

function expand(word: string): string[] {
  if (!/^\d+-\d+$/.test(word)) return [word];
  const [first, last] = word.split('-').map(Number);
  return Array.from({ length: last - first + 1 }, (_, i) => `${first + i}`);
}

async function measure(name: string): Promise<void> {
  const workload = workloadOf(name);
  const limitBytes = limitFor(workload, maxmemory, hasFfi);
  const program = limited([options.node, options.server], limitBytes);
  const server = await Server.start('redis', { program, usesBothCores: true });
  const peakOf = peakReader(server);
  const startMs = performance.now();
  const [failure, info] = await Promise.race([
    runWorkload(workload, server.port, maxmemory),
    excess(server, () => peakOf() > limitBytes - executableBytes),
  ]).then(
    (text) => [undefined, text],
    (error: Error) => [error.message, ''],
  );
  const peakBytes = peakOf();
  await server.stop();
  let result = failure ?? (peakBytes > limitBytes - executableBytes ? 'OVER THE LIMIT' : 'ok');
  if (result !== 'ok') process.exitCode = 1;
  if (/^evicted_keys:0/m.test(info ?? '')) result += ', never full';
  if (/^snapshot_memory_cancellations:[1-9]/m.test(info ?? '')) result += ', a job was repeated';
  shares.set(name, peakBytes / limitBytes);
  const numbers = [peakBytes / MB, limitBytes / MB, (performance.now() - startMs) / 1000];
  console.log([name, ...numbers.map(Math.round), result, describe(workload)].join(' | '));
}

/**
 * Unlike samples, the kernel's high-water mark misses no peak. It includes the file pages of that
 * moment, which the kernel can drop later, so they are subtracted when the mark has just risen.
 */
function peakReader(server: Server): () => number {
  let [markBytes, peakBytes] = [0, 0];
  return () => {
    const status = server.isRunning ? readFileSync(`/proc/${server.pid}/status`, 'latin1') : '';
    const bytes = fieldBytes(status, /VmHWM:\s+(\d+)/);
    if (bytes > markBytes) {
      markBytes = bytes;
      peakBytes = Math.max(peakBytes, bytes - fieldBytes(status, /RssFile:\s+(\d+)/));
    }
    peakBytes = Math.max(peakBytes, fieldBytes(status, /RssAnon:\s+(\d+)/));
    return peakBytes;
  };
}

/** Rejects once the kernel would have stalled the server, and says where the memory is. */
async function excess(server: Server, isOver: () => boolean): Promise<never> {
  const connection = await Connection.open(server.port);
  while (server.isRunning && !isOver()) await sleep(20);
  const info = await connection.ask(['INFO']);
  const parts = /^(used_memory|mem_\w+|allocator_\w+_bytes|current_cow_size):(\d{7,})/gm;
  const sizes = [...info.matchAll(parts)].map(([, name, n]) => `${name} ${Math.round(+n / MB)}`);
  throw new Error(`OVER THE LIMIT (${info.match(/connected_clients:\d+/)}, ${sizes.join(', ')})`);
}

/**
 * Measures the main thread's CPU time per request with I/O threads, and compares it with that of a
 * server without them, for both network backends.
 *
 *   node bench/io-threads.ts [TEXT]       only the rows whose names contain the text
 *
 * All threads of a server run on core 0, away from the client, so throughput means nothing. They
 * run under `chrt --batch`, so that a thread that is woken does not preempt the thread that woke
 * it. This imitates a separate core for each thread.
 */
import { spawnSync } from 'node:child_process';
import { report } from './figures/summary.ts';
import { trafficRows } from './harness/cpu-rows.ts';
import { cpuMeasurement, measureWarm, stopAll } from './harness/cpu-time.ts';
import { threadCpuSeconds } from './harness/process-stats.ts';
import { exitOnSignals, moveToClientCore, Server } from './harness/server.ts';

const mixes = ['Cache mix, pipeline of 16', 'Cache mix'];
const groups = [
  { label: ', default backend', args: [], names: [...mixes, 'GET of 100 KB'] },
  { label: ', `libuv`', args: ['--network-backend', 'libuv'], names: mixes },
  // TLS always uses libuv.
  { label: '', args: [], names: ['GET over TLS'] },
];
const baseline = new Map([['`io-threads 1`', []]]);
/** The usual warm-up would mistake the I/O thread for a busy compiler, and run to its limit. */
const method = { secondsOf: threadCpuSeconds, warmUpMs: 0 };

exitOnSignals();
moveToClientCore();
for (const { args, label, names } of groups) {
  const rows = names
    .filter((name) => (name + label).includes(process.argv[2] ?? ''))
    .flatMap((name) => trafficRows.filter((row) => row.name === name));
  if (rows.length === 0) continue;
  const start = (threads: string): Promise<Server> =>
    Server.start('starling', { ...rows[0].server, args: [...args, '--io-threads', threads] });
  const servers = [await start('2'), await start('1')];
  for (const { pid } of servers) spawnSync('chrt', ['-a', '-b', '-p', '0', `${pid}`]);
  for (const row of rows) {
    report(cpuMeasurement(row.name + label, await measureWarm(row, servers, method), baseline));
  }
  await stopAll(servers);
}
process.exit(0);

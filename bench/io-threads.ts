/**
 * Measures CPU time per request with I/O threads, separately for the main thread and the other
 * threads, and compares it with redis-server's total. Uses the workloads that mix several commands,
 * without pipelining.
 *
 *   node dist/bench/io-threads.js [RUNS] [IO-THREADS] [MIX]
 *   node dist/bench/io-threads.js [RUNS] [IO-THREADS] --tls       GET and SET over TLS instead
 *
 * The defaults are 5 runs, `io-threads 2` and all mixes. The servers are measured in turn. All
 * their threads run on core 0, away from the client, so only the CPU time per thread is meaningful,
 * not the throughput. The servers also run under `chrt --batch`, so a thread that is woken does not
 * preempt the thread that woke it. This imitates a separate core for each thread. On a machine with
 * more cores, `--spread` disables both the pinning and `chrt`, which makes the throughput
 * meaningful too.
 */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { parseCpuSeconds } from './harness/process-stats.ts';
import { moveToClientCore, Server } from './harness/server.ts';
import { median } from './harness/statistics.ts';
import { measureRun, warmUp } from './harness/throughput.ts';
import { workloads } from './harness/workloads.ts';

const numbers = process.argv.slice(2).filter((word) => /^\d+$/.test(word));
const runs = Number(numbers[0] ?? 5);
const ioThreads = numbers[1] ?? '2';
const wanted = process.argv.slice(2).find((word) => /^[a-z]/.test(word)) ?? '';
const usesBothCores = process.argv.includes('--spread');
const usesTls = process.argv.includes('--tls');

interface Figures {
  /** `main` and `others` are CPU microseconds per request. */
  readonly main: number;
  readonly others: number;
  readonly perSecond: number;
}

/** Returns the CPU seconds of the main thread and of all others. */
function threadSeconds(pid: number): { readonly main: number; readonly others: number } {
  const seconds = { main: 0, others: 0 };
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    const used = parseCpuSeconds(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'latin1'));
    seconds[thread === String(pid) ? 'main' : 'others'] += used;
  }
  return seconds;
}

function show(name: string, figures: readonly Figures[]): void {
  const figure = (of: (one: Figures) => number): string => median(figures.map(of)).toFixed(2);
  const all = figure(({ main, others }) => main + others);
  const perSecond = median(figures.map((one) => one.perSecond)).toFixed(0);
  console.log(
    `  ${name.padEnd(24)} commands ${figure(({ main }) => main)} µs, others ` +
      `${figure(({ others }) => others)} µs, all ${all} µs, ${perSecond} requests/s`,
  );
}

moveToClientCore();
const options = { usesBothCores, usesTls };
const servers = [
  { name: 'redis-server', server: await Server.start('redis', options) },
  { name: 'starling', server: await Server.start('starling', options) },
  {
    name: `starling, io-threads ${ioThreads}`,
    server: await Server.start('starling', { ...options, args: ['--io-threads', ioThreads] }),
  },
];
const alone = workloads.filter(({ pipeline }) => pipeline === 1);
const mixed = alone.filter(
  ({ mix, name }) => mix !== undefined && name.toLowerCase().startsWith(wanted),
);
// These workloads use redis-benchmark as their client, for its TLS support.
const secured = alone
  .filter(({ name }) => name === 'GET' || name === 'SET')
  .map((workload) => ({ ...workload, client: 'benchmark' as const }));
const rows = usesTls ? secured : mixed;
if (!usesBothCores) {
  for (const { server } of servers) spawnSync('chrt', ['-a', '-b', '-p', '0', `${server.pid}`]);
}
for (const workload of rows) {
  const figures = servers.map((): Figures[] => []);
  for (const { server } of servers) await warmUp(server, workload);
  for (let run = 0; run < runs; run++) {
    for (const [i, { server }] of servers.entries()) {
      const before = threadSeconds(server.pid);
      const { requestsPerSecond } = await measureRun(server, workload);
      const after = threadSeconds(server.pid);
      const usOf = (seconds: number): number => (seconds * 1e6) / workload.requests;
      figures[i].push({
        main: usOf(after.main - before.main),
        others: usOf(after.others - before.others),
        perSecond: requestsPerSecond,
      });
    }
  }
  console.log(workload.name);
  for (const [i, { name }] of servers.entries()) show(name, figures[i]);
}
for (const { server } of servers) await server.stop();
process.exit();

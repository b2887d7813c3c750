/**
 * Checks the two start-up budgets: CPU time from `import` to the first reply, and the memory of an
 * idle server. Each must be at most 5% above its value in release 0.1.0.
 *
 *   node bench/startup.ts OTHER/dist/package [ROUNDS]
 *
 * OTHER is the directory of the build to compare with, normally release 0.1.0. Each round starts
 * one process for this build and one for the build in OTHER, in alternating order. The result is
 * the median of the rounds' ratios, and the exit status is 1 if a budget is exceeded.
 */
import { execFileSync } from 'node:child_process';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { bundleIfOld } from '../scripts/bundle.ts';

const ratioMax = 1.05;

const program = `
  const net = require('node:net');
  const before = process.cpuUsage();
  import(process.argv[1]).then(async ({ startServer }) => {
    const server = await startServer();
    const socket = net.connect(server.port, server.host);
    socket.write('PING\\r\\n');
    socket.once('data', () => {
      const { user, system } = process.cpuUsage(before);
      setTimeout(() => {
        const rssMb = process.memoryUsage.rss() / 1e6;
        console.log(JSON.stringify({ cpuMs: (user + system) / 1e3, rssMb }));
        process.exit();
      }, 300);
    });
  });`;

interface Sample {
  readonly cpuMs: number;
  readonly rssMb: number;
}

function sample(directory: string): Sample {
  const entry = pathToFileURL(join(directory, 'index.js')).href;
  return JSON.parse(
    execFileSync(process.execPath, ['--eval', program, entry], { encoding: 'utf8' }),
  );
}

function median(values: readonly number[]): number {
  return [...values].sort((a, b) => a - b)[values.length >> 1];
}

const [other, rounds = '41'] = process.argv.slice(2);
if (other === undefined) {
  console.error('usage: startup.js OTHER/dist/package [ROUNDS]');
  process.exit(2);
}
await bundleIfOld();
const packages = [join(import.meta.dirname, '../dist/package'), resolve(other)];
const pairs = Array.from({ length: Number(rounds) }, (_, round) =>
  round % 2 === 0 ? packages.map(sample) : packages.toReversed().map(sample).reverse(),
);
for (const [name, key] of [
  ['CPU time to the first reply, ms', 'cpuMs'],
  ['RSS of an idle server, MB', 'rssMb'],
] as const) {
  const ratio = median(pairs.map(([ours, theirs]) => ours[key] / theirs[key]));
  const [ours, theirs] = [0, 1].map((side) => median(pairs.map((pair) => pair[side][key])));
  console.log(
    `${name}: ${ours.toFixed(1)} against ${theirs.toFixed(1)}, ratio ${ratio.toFixed(3)}`,
  );
  if (ratio > ratioMax) process.exitCode = 1;
}

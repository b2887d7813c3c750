/**
 * Measures the overhead of the web console and the metrics endpoint. Compares throughput and memory
 * with and without an open console page and a Prometheus scraper, and reports the scrape time.
 *
 *   node dist/bench/console.js
 *
 * The two configurations alternate, so that a slowdown of the machine affects both.
 */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { bundleIfOld } from '../scripts/bundle.ts';

const run = promisify(execFile);
const program = fileURLToPath(new URL('../package/bin/starling-server.js', import.meta.url));
const port = 7801;
const httpPort = 7802;
const url = `http://127.0.0.1:${httpPort}`;
const rounds = 7;
const requests = 400_000;

interface Round {
  readonly requests: number;
  readonly memory: number;
  readonly scrapeMs: number;
}

/** Sends the console's requests every second, and a Prometheus scrape every 5 seconds. */
async function watch(signal: AbortSignal, scrapes: number[]): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  const login = await fetch(`${url}/api/login`, {
    method: 'POST',
    headers,
    body: JSON.stringify({ user: 'default', password: '' }),
  });
  const cookie = login.headers.get('set-cookie')?.split(';')[0] ?? '';
  for (let second = 0; !signal.aborted; second++) {
    await (
      await fetch(`${url}/api/history?since=${Date.now() - 2000}`, { headers: { cookie } })
    ).text();
    await (await fetch(`${url}/api/topology`, { headers: { cookie } })).text();
    if (second % 5 === 0) {
      const from = performance.now();
      await (await fetch(`${url}/metrics`)).text();
      scrapes.push(performance.now() - from);
    }
    await new Promise((done) => setTimeout(done, 1000));
  }
}

async function measure(isWatched: boolean): Promise<Round> {
  const more = isWatched ? ['--http-port', `${httpPort}`, '--http-console', 'yes'] : [];
  const command = [process.execPath, program, '--port', `${port}`, '--save', '', ...more];
  const child = spawn('taskset', ['-c', '0', ...command]);
  for await (const piece of child.stdout) if (String(piece).includes('Ready to accept')) break;
  child.stdout.resume();
  const end = new AbortController();
  const scrapes: number[] = [];
  const watching = isWatched ? watch(end.signal, scrapes) : undefined;
  const { stdout } = await run('taskset', [
    ...['-c', '1', 'redis-benchmark'],
    ...['-p', `${port}`, '-n', `${requests}`, '-c', '50', '-r', '100000', '-t', 'get'],
    '--csv',
  ]);
  const rate = Number(/"GET","([\d.]+)"/.exec(stdout)?.[1]);
  const status = readFileSync(`/proc/${child.pid}/status`, 'utf8');
  const memory = Number(/VmRSS:\s+(\d+)/.exec(status)?.[1]) / 1024;
  end.abort();
  await watching;
  child.kill('SIGKILL');
  await once(child, 'exit');
  return { requests: rate, memory, scrapeMs: median(scrapes) };
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0;
}

await bundleIfOld();
const without: Round[] = [];
const watched: Round[] = [];
for (let i = 0; i < rounds; i++) {
  without.push(await measure(false));
  watched.push(await measure(true));
}
const of = (all: readonly Round[], name: keyof Round): number =>
  median(all.map((one) => one[name]));
const ratios = watched.map((one, i) => one.requests / without[i].requests);
console.log(
  `requests a second: ${of(without, 'requests')} without, ${of(watched, 'requests')} with`,
);
console.log(
  `ratio: ${median(ratios).toFixed(3)}, of ${ratios.map((one) => one.toFixed(2)).join(' ')}`,
);
console.log(
  `memory: ${of(without, 'memory').toFixed(1)} and ${of(watched, 'memory').toFixed(1)} MB`,
);
console.log(`scrape: ${of(watched, 'scrapeMs').toFixed(1)} ms, with its way`);

/**
 * Makes `docs/images/console.png` (`npm run screenshots`). It starts a cluster of six server
 * processes, runs a cache-like workload against it and opens the console in the system's Chromium.
 * The console's shortest time range is ten minutes, so that is how long the workload runs.
 *
 *   npm run screenshots -- [SECONDS [FIRST_PORT]]
 */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster } from 'ioredis';
import { chromium } from 'playwright-core';
import { shippedProgram } from '../../scripts/bundle.ts';

const [seconds = 600, firstPort = 7001] = process.argv.slice(2).map(Number);
const host = '127.0.0.1';
const ports = [0, 1, 2, 3, 4, 5].map((i) => firstPort + i);
const httpPort = firstPort + 20;
const image = join(import.meta.dirname, '../../docs/images/console.png');

function findChromium(): string {
  const path = ['chromium', 'chromium-browser', 'google-chrome']
    .map((name) => spawnSync('which', [name], { encoding: 'utf8' }).stdout.trim())
    .find((found) => found !== '');
  if (path === undefined) throw new Error('Chromium is not installed');
  return path;
}

function startNode(program: string, directory: string, port: number): ChildProcess {
  const directives = {
    bind: host,
    port,
    dir: mkdtempSync(join(directory, 'node-')),
    save: '',
    'cluster-enabled': 'yes',
    'cluster-port': port + 10,
    'repl-diskless-sync-delay': 0,
    ...(port === firstPort ? { 'http-port': httpPort, 'http-console': 'yes' } : {}),
  };
  const args = Object.entries(directives).flatMap(([name, value]) => [`--${name}`, `${value}`]);
  return spawn(process.execPath, [program, ...args], { stdio: ['ignore', 'pipe', 'inherit'] });
}

/**
 * Resolves when the node accepts connections. Rejects if the node exits, as it does when its port
 * is taken, so the workload never reaches a server that this script did not start.
 */
function ready(node: ChildProcess): Promise<void> {
  return new Promise((resolve, reject) => {
    let log = '';
    node.stdout!.on('data', (chunk) => {
      log += chunk;
      if (log.includes('Ready to accept connections')) resolve();
    });
    node.on('exit', () => reject(new Error(`A node did not start:\n${log}`)));
  });
}

async function visitPage(redis: Cluster): Promise<void> {
  const product = Math.floor(Math.random() ** 3 * 20_000);
  const session = `session:${Math.floor(Math.random() * 5000)}`;
  if ((await redis.get(`product:${product}`)) === null) {
    await redis.set(`product:${product}`, 'x'.repeat(500 + (product % 1500)), 'EX', 90);
  }
  await redis.hincrby(session, 'views', 1);
  if (Math.random() < 0.3) await redis.expire(session, 60);
  if (Math.random() < 0.2) await redis.zincrby(`popular:${product % 8}`, 1, `${product}`);
}

/** The rate rises and falls, so that the charts have something to show. */
async function runWorkload(redis: Cluster, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const wave = Math.sin(Date.now() / 70_000) + Math.sin(Date.now() / 17_000) / 3;
    const visits = Array.from({ length: Math.round(120 + 50 * wave) }, () => visitPage(redis));
    await Promise.all([...visits, sleep(250)]);
  }
}

async function capture(executablePath: string): Promise<void> {
  // Chromium's sandbox refuses to run as root.
  const browser = await chromium.launch({ executablePath, args: ['--no-sandbox'] });
  try {
    const page = await browser.newPage({ viewport: { width: 1100, height: 850 } });
    // On a busy machine the overview may report a stall for some minutes.
    page.setDefaultTimeout(300_000);
    await page.goto(`http://${host}:${httpPort}/`);
    await page.getByRole('button', { name: 'Open the console' }).click();
    await page.locator('canvas').first().waitFor();
    await page.getByText('No problems detected').waitFor();
    await page.screenshot({ path: image });
  } finally {
    await browser.close();
  }
}

const browserPath = findChromium();
const server = await shippedProgram('starling-server');
const cli = await shippedProgram('starling-cli');
const directory = mkdtempSync(join(tmpdir(), 'starling-screenshots-'));
const nodes = ports.map((port) => startNode(server, directory, port));
const exits = nodes.map((node) => once(node, 'exit'));
const redis = new Cluster([{ host, port: firstPort }], { lazyConnect: true });
const stop = new AbortController();
try {
  await Promise.all(nodes.map(ready));
  const create = ['--cluster', 'create', ...ports.map((port) => `${host}:${port}`)];
  execFileSync(process.execPath, [cli, ...create, '--cluster-replicas', '1', '--cluster-yes']);
  await Promise.all([
    runWorkload(redis, stop.signal),
    sleep(seconds * 1000, undefined, { signal: stop.signal })
      .then(() => capture(browserPath))
      .finally(() => stop.abort()),
  ]);
} finally {
  stop.abort();
  redis.disconnect();
  for (const node of nodes) node.kill('SIGKILL');
  await Promise.all(exits);
  rmSync(directory, { recursive: true });
}

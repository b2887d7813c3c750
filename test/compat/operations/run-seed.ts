/**
 * Runs a seed in its own network, mount and PID namespaces. Sequences therefore share no ports, and
 * leave no process or mount behind.
 */
import { execFile, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { redisLatest } from '../redis-latest.ts';
import type { Result } from './comparison.ts';
import type { Paths } from './processes.ts';
import { drawPlan } from './variations.ts';

const asRoot = process.getuid?.() === 0 ? [] : ['--map-root-user'];
const isolated = [...asRoot, '--net', '--uts', '--pid', '--mount-proc', '--kill-child'];
const worker = join(import.meta.dirname, 'worker.ts');

/** Returns why the comparison cannot run here, or false if it can. */
export function whyImpossible(): string | false {
  const variables = ['STARLING_REDIS_LATEST', 'STARLING_RELEASED'];
  const missing = variables.find((name) => !process.env[name]);
  if (missing !== undefined) return `${missing} is not set`;
  const { status } = spawnSync('unshare', [...isolated, 'ip', 'link']);
  return status !== 0 && 'Linux namespaces and the ip command are required';
}

/** `server` is the path of a `starling-server.js`. A seed that does not pass keeps the logs. */
export async function runSeed(
  seed: number,
  server: string,
): Promise<Result & { readonly report: string }> {
  const directory = mkdtempSync(join(tmpdir(), `operations-${seed}-`));
  const paths: Paths = {
    directory,
    redis: redisLatest,
    current: server,
    previous: process.env.STARLING_RELEASED ?? '',
  };
  const node = [process.execPath, '--no-concurrent-recompilation'];
  const words = [...isolated, ...node, worker, `${seed}`, JSON.stringify(paths)];
  const result: Result = JSON.parse((await promisify(execFile)('unshare', words)).stdout);
  const { problem, steps, verdict } = result;
  if (verdict === 'passed') rmSync(directory, { recursive: true });
  const { hasTraffic, settings } = drawPlan(seed);
  const report = [
    `seed ${seed} ${verdict} at step ${steps.length}: ${problem}`,
    JSON.stringify({ ...settings, hasTraffic }),
    steps.join(', '),
    `logs: ${directory}`,
  ];
  return { ...result, report: report.join('\n  ') };
}

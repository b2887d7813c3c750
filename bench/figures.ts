/**
 * `npm run figures`: measures, and writes bench/results/README.md, docs/reference/performance.md
 * and the figures in the README. Each section runs in a process of its own. bench/README.md
 * describes the options.
 *
 * (1) The rounds of one process share its compiled code, its heap layout and the machine's speed at
 *     that time, so they vary less than two runs do. A run therefore measures each section
 *     several times and pools the rounds.
 */

import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { compareRuns, verdicts } from './figures/agreement.ts';
import { chartOf } from './figures/chart.ts';
import { type Measurement, pooled, sized } from './figures/measurement.ts';
import { performancePage, resultsPage, withReadmeFigures } from './figures/pages.ts';
import { readRun, type Setting, writeResult } from './figures/results.ts';
import { type Section, sections } from './figures/sections.ts';
import { usualPeers } from './harness/peers.ts';
import { isPinned, peerVersion, temporaryDirectory } from './harness/server.ts';

const root = join(import.meta.dirname, '..');
const published = {
  results: 'bench/results',
  sizing: 'bench/results/sizing.md',
  separate: 'bench/results/separate.md',
  all: 'bench/results/README.md',
  page: 'docs/reference/performance.md',
  readme: 'README.md',
  chart: 'docs/images/slow-command.svg',
};
const sectionMsMax = 3_600_000;

function main(): boolean {
  const { positionals: ids, values: options } = parseArgs({
    options: {
      out: { type: 'string' },
      render: { type: 'boolean' },
      compare: { type: 'string' },
      once: { type: 'boolean' },
    },
    allowPositionals: true,
  });
  const { compare, once = false, out, render } = options;
  const results = out ?? join(root, published.results);
  if (compare !== undefined) return agrees(results, compare);
  if (sized(false, true) && out === undefined) throw new Error('BENCH_TINY needs --out');
  const known = sections.map(({ id }) => id);
  if (!ids.every((id) => known.includes(id))) throw new Error(`the sections: ${known.join(', ')}`);
  if (!render) {
    const wanted = sections.filter(({ id }) => ids.length === 0 || ids.includes(id));
    measureAll(wanted, results, once);
  }
  writePages(results, out);
  return true;
}

function currentSetting(): Setting {
  if (!isPinned) throw new Error('the figures need Linux, taskset and two cores');
  const versions = [...usualPeers].map(([name, program]) => {
    const version = peerVersion(program);
    if (version.startsWith(`${name} `)) return version;
    throw new Error(`${program[0]} is not ${name}; set STARLING_REDIS_LATEST and STARLING_VALKEY`);
  });
  const git = (...args: string[]): string =>
    execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim();
  const changes = git('status', '--porcelain', '--', 'src', 'bench', `:!${published.results}`);
  return {
    commit: git('rev-parse', '--short', 'HEAD') + (changes === '' ? '' : '-dirty'),
    date: new Date().toISOString().slice(0, 10),
    machine: `Linux with ${cpus().length} cores (${cpus()[0].model.trim()})`,
    software: `Node.js ${process.versions.node}, ${versions.join(' and ')}`,
    isTiny: sized(false, true),
  };
}

/** See (1). A section whose program fails keeps its earlier results. */
function measureAll(wanted: readonly Section[], results: string, isOnePass: boolean): void {
  const passes = isOnePass ? 1 : sized(3, 1);
  const setting = { ...currentSetting(), isOnePass };
  const found = new Map(wanted.map((section) => [section, [] as Measurement[]]));
  for (let pass = 1; pass <= passes; pass++) {
    for (const [section, all] of found) {
      if (section.runsOnce && pass > 1) continue;
      console.log(`\n== ${section.id}, pass ${pass} of ${passes}`);
      const measurements = measure(section);
      if (measurements === undefined) found.delete(section);
      else all.push(...measurements);
    }
  }
  for (const [{ id }, all] of found) {
    writeResult(results, id, { setting, measurements: pooled(all) });
  }
  const failed = wanted.filter((section) => !found.has(section));
  if (failed.length > 0) throw new Error(`failed: ${failed.map(({ id }) => id).join(' ')}`);
}

/** Returns undefined if the section's program fails. */
function measure({ id, program: [name, ...args] }: Section): Measurement[] | undefined {
  const directory = temporaryDirectory();
  const samples = join(directory, 'samples');
  const startMs = performance.now();
  const { status } = spawnSync(process.execPath, [join(root, `bench/${name}.ts`), ...args], {
    env: { ...process.env, BENCH_SAMPLES: samples },
    stdio: 'inherit',
    timeout: sectionMsMax,
  });
  const lines = status === 0 ? readFileSync(samples, 'utf8').trim().split('\n') : undefined;
  rmSync(directory, { recursive: true });
  const seconds = Math.round((performance.now() - startMs) / 1000);
  console.log(`== ${id} ${status === 0 ? 'took' : 'failed after'} ${seconds} s`);
  return lines?.map((line) => JSON.parse(line));
}

function writePages(results: string, out: string | undefined): void {
  const run = readRun(results);
  const read = (path: string): string => readFileSync(join(root, path), 'utf8');
  const page = performancePage(run);
  const all = [resultsPage(run), read(published.sizing), read(published.separate)].join('\n');
  const readme = withReadmeFigures(read(published.readme), run);
  writeFileSync(out ? join(out, 'results.md') : join(root, published.all), all);
  writeFileSync(out ? join(out, 'performance.md') : join(root, published.page), page);
  writeFileSync(join(out ?? root, published.readme), readme);
  const timelines = run.get('slow-commands')?.measurements.find((one) => one.timelines)?.timelines;
  if (timelines === undefined) return;
  const chart = chartOf('Wait of a client while another runs KEYS on 3 million keys', timelines);
  writeFileSync(out ? join(out, 'slow-command.svg') : join(root, published.chart), chart);
}

function agrees(first: string, second: string): boolean {
  const all = compareRuns(readRun(first), readRun(second));
  if (all.length === 0) throw new Error(`${first} has no results`);
  const count = (wanted: string): number => all.filter(({ verdict }) => verdict === wanted).length;
  for (const { text, verdict } of all) {
    if (verdict !== 'within') console.log(`${verdict.padEnd(12)}${text}`);
  }
  console.log(verdicts.map((verdict) => `${count(verdict)} ${verdict}`).join(', '));
  return count('apart') + count('missing') === 0;
}

try {
  process.exitCode = main() ? 0 : 1;
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 2;
}

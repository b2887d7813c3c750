/**
 * Runs one job, which is a test file or a batch, in a process of its own. Given all files,
 * `node --test` would start them by name instead of the longest first.
 *
 * (1) A process that fails, or that ends without its totals, counts as at least one failed test.
 * (2) The output has no totals, so that the only totals in a log are those of the whole run.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { stripVTControlCharacters } from 'node:util';
import type { ReportedTest } from './test-reporter.ts';

export interface Job {
  /** The name in the progress report. */
  readonly name: string;
  /** Its test files, relative to the command's directory. */
  readonly files: readonly string[];
}

export interface Command {
  readonly cwd: string;
  readonly options: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly format: 'spec' | 'tap';
  /** Node's own timeout cannot stop a loop. */
  readonly timeoutMs?: number | undefined;
}

export const totalNames = ['tests', 'pass', 'fail', 'cancelled', 'skipped'] as const;
export type Totals = Record<(typeof totalNames)[number], number>;

export interface Outcome {
  readonly totals: Totals;
  /** Each test has one of the job's `files`. */
  readonly tests: readonly (ReportedTest & { readonly file: string })[];
  readonly secondsByFile: ReadonlyMap<string, number>;
  readonly seconds: number;
}

const reporterUrl = new URL('test-reporter.ts', import.meta.url).href;
const totalLine = /^[#ℹ] (tests|suites|pass|fail|cancelled|skipped|todo|duration_ms) ([\d.]+)$/;

const children = new Set<ChildProcess>();

export function killJobs(): void {
  for (const child of children) child.kill();
}

export async function runJob(
  job: Job,
  { cwd, env, format, options, timeoutMs }: Command,
  print: (line: string) => void,
): Promise<Outcome> {
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'starling-report-'));
  const report = join(scratch.path, 'tests.jsonl');
  const reporters = [
    ...[`--test-reporter=${format}`, '--test-reporter-destination=stdout'],
    ...[`--test-reporter=${reporterUrl}`, `--test-reporter-destination=${report}`],
  ];
  // A single file needs no `--test`, which the processes that it forks would inherit.
  const batch = job.files.length > 1 ? ['--test', '--test-isolation=none'] : [];
  const startMs = performance.now();
  const child = spawn(process.execPath, [...options, ...reporters, ...batch, ...job.files], {
    cwd,
    env,
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: timeoutMs,
  });
  children.add(child);
  const printed = new Map<string, number>();
  createInterface(child.stderr).on('line', print);
  createInterface(child.stdout).on('line', (line) => {
    const total = totalLine.exec(stripVTControlCharacters(line));
    if (total === null) print(line);
    else printed.set(total[1], Number(total[2]));
  });
  const [status, signal] = await once(child, 'close');
  const seconds = (performance.now() - startMs) / 1000;
  const totals = totalsOf((name) => printed.get(name) ?? 0);
  children.delete(child);
  if (child.killed || ((status !== 0 || !printed.has('pass')) && !hasFailed(totals))) {
    const end = `ended with ${signal ?? `status ${status}`} and no failed test`;
    print(`not ok 0 - ${job.name} ${child.killed ? 'timed out' : end}`);
    totals.tests++;
    totals.fail++;
  }
  const tests = testsOf(job, existsSync(report) ? readFileSync(report, 'utf8') : '');
  return { totals, tests, secondsByFile: share(seconds, job, tests), seconds };
}

export function totalsOf(count: (name: keyof Totals) => number): Totals {
  return Object.fromEntries(totalNames.map((name) => [name, count(name)])) as Totals;
}

export function hasFailed({ cancelled, fail }: Totals): boolean {
  return fail + cancelled > 0;
}

/** A test that a helper module declares is assigned to the file of the test before it. */
function testsOf({ files }: Job, report: string): Outcome['tests'] {
  let file = files[0];
  // The last line is empty, or incomplete if the process was killed.
  const lines = report.split('\n').slice(0, -1);
  return lines.map((line) => {
    const test: ReportedTest = JSON.parse(line);
    const source = test.file?.replaceAll('\\', '/');
    file = files.find((one) => source?.endsWith(`/${one}`)) ?? file;
    return { ...test, file };
  });
}

/** Each file gets the time of its tests, and an equal part of the remaining time. */
function share(seconds: number, { files }: Job, tests: Outcome['tests']): Map<string, number> {
  const own = files.map((file) =>
    tests
      .filter((test) => test.file === file && test.nesting === 0)
      .reduce((sum, { durationMs }) => sum + durationMs / 1000, 0),
  );
  const rest = (seconds - own.reduce((sum, one) => sum + one)) / files.length;
  return new Map(files.map((file, i) => [file, Math.max(0, own[i] + rest)]));
}

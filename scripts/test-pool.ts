/**
 * Runs the jobs of a group, the longest first, and reports the progress, the slowest files and the
 * totals. The totals have the form of TAP, which `ci-summary.ts` reads.
 *
 * The results directory gets the group's timings, and `tests-GROUP.tsv` with the file, name, result
 * and milliseconds of each test. A name begins with one `>` for each level of nesting.
 */
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  type Command,
  hasFailed,
  type Job,
  type Outcome,
  runJob,
  totalNames,
  totalsOf,
} from './test-process.ts';
import { Timings } from './test-timings.ts';

export interface PoolOptions {
  readonly group: string;
  readonly resultsDirectory: string;
  /** The number of jobs that run at once. */
  readonly concurrency: number;
  /** Whether to print the output of jobs that pass. */
  readonly isVerbose: boolean;
  readonly commandFor: (job: Job) => Command;
  readonly print: (line: string) => void;
}

const slowestCount = 5;
const silenceMsMax = 20_000;

/** Returns whether all jobs passed. */
export async function runPool(jobs: readonly Job[], options: PoolOptions): Promise<boolean> {
  const { commandFor, concurrency, group, isVerbose, print, resultsDirectory } = options;
  const startMs = performance.now();
  mkdirSync(resultsDirectory, { recursive: true });
  const testsPath = join(resultsDirectory, `tests-${group}.tsv`);
  writeFileSync(testsPath, '');
  const timings = new Timings(resultsDirectory, group);
  const queue = timings.longestFirst(jobs).values();
  const outcomes = new Map<Job, Outcome>();
  const isLive = isVerbose && Math.min(concurrency, jobs.length) === 1;

  const running = new Set<string>();
  const reminder = setInterval(() => {
    if (!isLive) print(`Still running: ${[...running].join(', ')}`);
  }, silenceMsMax);

  const work = async (): Promise<void> => {
    for (const job of queue) {
      const output: string[] = [];
      running.add(job.name);
      const outcome = await runJob(job, commandFor(job), isLive ? print : (it) => output.push(it));
      running.delete(job.name);
      reminder.refresh();
      outcomes.set(job, outcome);
      if (output.length > 0 && (isVerbose || hasFailed(outcome.totals))) print(output.join('\n'));
      print(`[${outcomes.size}/${jobs.length}] ${progressOf(job, outcome)}`);
      timings.record(outcome.secondsByFile);
      appendFileSync(testsPath, outcome.tests.map(rowOf).join(''));
    }
  };
  await Promise.all(Array.from({ length: concurrency }, work)).finally(() =>
    clearInterval(reminder),
  );

  print(summaryOf(outcomes).join('\n'));
  print(`# duration_ms ${Math.round(performance.now() - startMs)}`);
  return ![...outcomes.values()].some(({ totals }) => hasFailed(totals));
}

function progressOf({ name }: Job, { seconds, totals }: Outcome): string {
  const counts = [
    hasFailed(totals) && `${totals.fail + totals.cancelled} FAILED`,
    `${totals.pass} passed`,
    totals.skipped > 0 && `${totals.skipped} skipped`,
  ];
  return `${name}: ${counts.filter(Boolean).join(', ')} in ${seconds.toFixed(1)} s`;
}

function rowOf({ durationMs, file, name, nesting, result }: Outcome['tests'][number]): string {
  const title = '>'.repeat(nesting) + name.replace(/[\t\r\n]/g, ' ');
  return `${file}\t${title}\t${result}\t${Math.round(durationMs)}\n`;
}

function summaryOf(outcomes: ReadonlyMap<Job, Outcome>): string[] {
  const all = [...outcomes.values()];
  const slowest = all
    .flatMap(({ secondsByFile }) => [...secondsByFile])
    .sort(([, a], [, b]) => b - a)
    .slice(0, slowestCount)
    .map(([file, seconds]) => `${seconds.toFixed(1).padStart(7)} s  ${file}`);
  const failures = [...outcomes]
    .filter(([, { totals }]) => hasFailed(totals))
    .flatMap(([job, { tests }]) => {
      const failed = tests.filter(({ result }) => result === 'failed');
      return failed.length > 0 ? failed.map(({ file, name }) => `${file}: ${name}`) : [job.name];
    });
  const sum = totalsOf((name) => all.reduce((count, { totals }) => count + totals[name], 0));
  return [
    ...(slowest.length > 1 ? ['', 'Slowest files:', ...slowest] : []),
    ...(failures.length > 0 ? ['', 'Failures:', ...failures.map((line) => `  ${line}`)] : []),
    '',
    ...totalNames.map((name) => `# ${name} ${sum[name]}`),
  ];
}

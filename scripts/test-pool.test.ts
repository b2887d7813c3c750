import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { countTests } from './ci-summary.ts';
import { runPool } from './test-pool.ts';
import { Timings } from './test-timings.ts';

function scratch(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'starling pool #'));
  t.after(() => rmSync(directory, { recursive: true }));
  return directory;
}

/** Runs one job for each program, with the output that CI gets. */
async function run(
  directory: string,
  programs: Readonly<Record<string, string>>,
  timeoutMs?: number,
) {
  const jobs = Object.entries(programs).map(([name, code]) => {
    const file = `${name}.test.ts`;
    writeFileSync(join(directory, file), `const { test } = require('node:test'); ${code}`);
    return { name, files: [file] };
  });
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined };
  const lines: string[] = [];
  const hasPassed = await runPool(jobs, {
    group: 'sample',
    resultsDirectory: directory,
    concurrency: 2,
    isVerbose: true,
    commandFor: () => ({ cwd: directory, options: [], env, format: 'tap', timeoutMs }),
    print: (line) => lines.push(line),
  });
  return { hasPassed, log: lines.join('\n') };
}

test('the totals, failures and skips of all jobs reach the summary of CI', async (t) => {
  const directory = scratch(t);
  const { hasPassed, log } = await run(directory, {
    good: "test('one', () => {}); test('two', { skip: 'no tool' }, () => {});",
    bad: "test('three', () => {}); test('four', () => { throw new Error('wrong'); });",
  });
  assert.equal(hasPassed, false);
  const { notes, ...count } = countTests(log, 1, ['two']);
  assert.deepEqual(count, { passed: 2, failed: 1, skipped: 1 });
  assert.match(notes.join('\n'), /^failed: four: .*wrong/m);
  assert.equal(log.match(/^# pass /gm)?.length, 1);
  assert.match(log, /^Failures:\n(?:.*\n)* {2}bad.test.ts: four$/m);
  const names = readFileSync(join(directory, 'tests-sample.tsv'), 'utf8');
  assert.match(names, /^good.test.ts\t>?one\tpassed\t\d+\ngood.test.ts\t>?two\tskipped\t\d+$/m);
  assert.match(readFileSync(join(directory, 'timings-sample.tsv'), 'utf8'), /^sample\tbad.test.ts/);
});

test('a test that exits with status 0 fails its job', async (t) => {
  const exits = "test('one', () => process.exit(0)); test('two', () => {});";
  const { hasPassed, log } = await run(scratch(t), { exits });
  assert.equal(hasPassed, false);
  assert.match(log, /^not ok 0 - exits ended with status 0 and no failed test$/m);
});

test('a job that does not end is stopped and named', async (t) => {
  const { hasPassed, log } = await run(scratch(t), { hangs: 'setTimeout(() => {}, 30_000);' }, 300);
  assert.equal(hasPassed, false);
  assert.match(log, /^not ok 0 - hangs timed out$/m);
});

test('a run passes only if every process reports its tests and exits normally', async (t) => {
  const directory = scratch(t);
  const good = "test('one', () => {});";
  assert.equal((await run(directory, { good })).hasPassed, true);
  const { hasPassed, log } = await run(directory, {
    crashes: `${good} process.on('exit', () => { process.exitCode = 3; });`,
    unreported: "process.kill(process.pid, 'SIGKILL');",
  });
  assert.equal(hasPassed, false);
  assert.equal(countTests(log, 0).failed, 2);
});

test('a long report is complete', async (t) => {
  const many = 'for (let i = 0; i < 700; i++) test(`${i}`.padEnd(80, "."), () => {});';
  const { log } = await run(scratch(t), { many });
  assert.deepEqual(countTests(log, 0), { passed: 700, failed: 0, skipped: 0, notes: [] });
});

test('unknown files start first, then the longest by the most relevant timings', (t) => {
  const directory = scratch(t);
  const committed = join(directory, 'committed.tsv');
  writeFileSync(committed, 'unit\ta\t1.0\nother\ta\t90.0\nother\tb\t2.0\nunit\tc\t3.0\ndamaged\n');
  const jobs = [['a'], ['b'], ['c'], ['new'], ['a', 'c']].map((files) => ({ files }));
  const timings = () => new Timings(directory, 'unit', committed);
  const order = () =>
    timings()
      .longestFirst(jobs)
      .map(({ files }) => files.join('+'));
  assert.deepEqual(order(), ['new', 'a+c', 'c', 'b', 'a']);
  timings().record(new Map([['b', 9]]));
  timings().record(new Map([['new', 0.5]]));
  assert.deepEqual(order(), ['b', 'a+c', 'c', 'a', 'new']);
});

/**
 * Summarizes a run of `.ci/run`. The last line printed is `N passed, N failed, N skipped`, and the
 * exit status is 0 only if something passed and nothing failed.
 *
 *   node scripts/ci-summary.ts RESULTS STEP...
 *
 * RESULTS is a directory with steps.tsv (step, kind, exit status, seconds), one log per step and
 * suite/tests.tsv. Each STEP must have a result there.
 *
 * (1) A step that could not run counts as one failure.
 * (2) A skipped test is a failure unless `.ci/expected-skips.tsv` lists it. Every skipped test
 *     is named in the summary.
 * (3) A case of Redis's test suite counts as a failure if it passes in the baseline (the recorded
 *     results of Redis 7.0) but is missing or skipped in this run. Without this rule, a server that
 *     exits early could keep cases from running, and the run would still pass.
 * (4) Suite cases that differ between Redis 7.0 and 7.2, and those in
 *     `test/conformance/exceptions.tsv`, are allowed to fail or be missing.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export interface Count {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  /** One line for each failure. */
  readonly notes: readonly string[];
}

const root = join(import.meta.dirname, '..');
/** Failures beyond this number are counted but not listed. */
const notesMax = 100;

/** Reads the output of `node --test`, in TAP or spec format. */
export function countTests(
  log: string,
  status: number,
  expectedSkips: readonly string[] = [],
): Count {
  const total = (word: string): number => {
    const found = [...log.matchAll(new RegExp(`^(?:#|ℹ) ${word} (\\d+)$`, 'gm'))];
    return Number(found.at(-1)?.[1] ?? 0);
  };
  const skips = skippedTests(log);
  const unexpected = skips
    .filter(({ name }) => !expectedSkips.includes(name))
    .map(({ name, reason }) => `unexpected skip: ${name}${reason === '' ? '' : ` (${reason})`}`);
  const unnamed = Math.max(0, total('skipped') - skips.length);
  const failed = total('fail') + total('cancelled');
  const count = {
    passed: total('pass'),
    failed: failed + unexpected.length + unnamed,
    skipped: skips.length - unexpected.length,
    notes: [
      ...failedTests(log),
      ...unexpected,
      ...(unnamed > 0 ? [`unexpected skip: ${unnamed} not named in the log`] : []),
    ],
  };
  if (status !== 0 && failed === 0) return withFailure(count, exitNote(status));
  const isEmpty = count.passed + count.failed + count.skipped === 0;
  return isEmpty ? withFailure(count, 'no test ran') : count;
}

function skippedTests(log: string): { name: string; reason: string }[] {
  const tap = [...log.matchAll(/^ *ok \d+ - (.*) # SKIP ?(.*)$/gm)].map(([, name, reason]) => ({
    name: name.replace(/\\([#\\])/g, '$1'),
    reason,
  }));
  const spec = [...log.matchAll(/^ *﹣ (.*?)(?: \([\d.]+ms\))? # (?:SKIP)?(.*)$/gm)];
  return [...tap, ...spec.map(([, name, reason]) => ({ name, reason }))];
}

function withFailure(count: Count, note: string): Count {
  return { ...count, failed: count.failed + 1, notes: [...count.notes, note] };
}

function exitNote(status: number): string {
  return status === 124 ? 'timed out' : `exited with status ${status}`;
}

/**
 * The names of failed tests, each with the first line of its error if the log has one. An error
 * that quotes the output of a program is followed by that program's first error.
 */
function failedTests(log: string): string[] {
  const blocks = log.split(/^(?= *(?:not ok \d+|ok \d+|✖|✔|#|ℹ) )/m);
  const names = blocks.flatMap((block) => {
    const name = /^ *(?:not ok \d+ -|✖) (.+)$/m.exec(block)?.[1];
    if (name === undefined || name === 'failing tests:') return [];
    const error = /^ *error: (?:[|>]-?\s+)?(.+)$/m.exec(block)?.[1];
    const quoted = error && /^ +(\w*Error(?: \[\w+\])?: .+)$/m.exec(block)?.[1];
    const reasons = [...new Set([error, quoted])].filter((reason) => reason !== undefined);
    return [['failed', name, ...reasons].join(': ')];
  });
  return [...new Set(names)];
}

export interface SuiteFiles {
  readonly results: string;
  readonly baseline: string;
  readonly known: string;
  readonly exceptions: string;
  /** The list of suite files that were run. */
  readonly asked: string;
}

export function countSuite(files: SuiteFiles): Count {
  const asked = lines(files.asked).map((line) => line.trim());
  const excused = new Set([
    ...rows(files.known).map(([file, , name]) => caseId(file, name)),
    ...rows(files.exceptions).map(([file, name]) => caseId(file, name)),
  ]);
  const ran = outcomes(files.results, asked);
  const reference = outcomes(files.baseline, asked);
  const failed = [...ran]
    .filter(([id, isGood]) => !isGood && !excused.has(id))
    .map(([id]) => `failed: ${id}`);
  const lost = [...reference]
    .filter(([id, isGood]) => isGood && !ran.has(id) && !excused.has(id))
    .map(([id]) => `did not run: ${id}`);
  const silent = asked
    .filter((file) => ![...reference.keys()].some((id) => id.startsWith(`${file} `)))
    .map((file) => `not in the baseline: ${file}`);
  return {
    passed: [...ran.values()].filter((isGood) => isGood).length,
    failed: failed.length + lost.length + silent.length,
    skipped: rows(files.results).filter(([, , result]) => isSkip(result)).length,
    notes: [...failed, ...lost, ...silent],
  };
}

/** Counts a run of the suite in which the expected failures were left out, so none is excused. */
export function countCases(table: string, status: number): Count {
  const ran = rows(table).filter(([, , result]) => !isSkip(result));
  const notes = ran
    .filter(([, , result]) => result !== 'ok')
    .map(([, file, , , name]) => `failed: ${caseId(file, name)}`);
  const count = { passed: ran.length - notes.length, failed: notes.length, skipped: 0, notes };
  const isUnexplained = notes.length === 0 && (status !== 0 || ran.length === 0);
  return isUnexplained ? withFailure(count, exitNote(status)) : count;
}

function isSkip(result: string | undefined): boolean {
  return result === 'skip' || result === 'ignore';
}

/** Maps each case that was not skipped to whether it passed every time. */
function outcomes(table: string, asked: readonly string[]): Map<string, boolean> {
  const found = new Map<string, boolean>();
  for (const [, file, result, , name] of rows(table)) {
    if (file === undefined || !asked.includes(file)) continue;
    if (isSkip(result)) continue;
    const id = caseId(file, name);
    found.set(id, result === 'ok' && found.get(id) !== false);
  }
  return found;
}

/**
 * Returns an ID that is the same in every run. Some case names contain the address of the promoted
 * replica, which varies, so the address is replaced with a placeholder.
 */
function caseId(file: string | undefined, name: string | undefined): string {
  return `${file} ${name?.replace(/\b127\.0\.0\.1:\d+/, 'ADDRESS')}`;
}

function lines(text: string): string[] {
  return text.split('\n').filter((line) => line.trim() !== '' && !line.startsWith('#'));
}

/** The cells of a tab-separated table, without its header. */
function rows(text: string): string[][] {
  return lines(text)
    .slice(1)
    .map((line) => line.split('\t'));
}

const nothing: Count = { passed: 0, failed: 0, skipped: 0, notes: [] };

function read(...path: readonly string[]): string {
  return existsSync(join(...path)) ? readFileSync(join(...path), 'utf8') : '';
}

/** Counts the passed, failed and skipped tests of one CI step, given its row in steps.tsv. */
function countStep(results: string, [name, kind, statusText]: readonly string[]): Count {
  const status = Number(statusText);
  const log = read(results, `${name}.log`);
  if (kind === 'tests') {
    const expected = rows(read(root, '.ci', 'expected-skips.tsv'))
      .filter(([step]) => step === name)
      .map(([, test]) => test);
    return countTests(log, status, expected);
  }
  if (kind === 'cases') return countCases(read(results, name, 'tests.tsv'), status);
  if (kind !== 'suite') return status === 0 ? nothing : withFailure(nothing, exitNote(status));
  return countSuiteRun(join(results, 'suite'), 'files.txt', status);
}

/** `output` is the directory of the run, and `list` names its files in `test/conformance`. */
export function countSuiteRun(output: string, list: string, status: number): Count {
  const cases = read(output, 'tests.tsv');
  if (cases === '') return withFailure(nothing, `no results: ${exitNote(status)}`);
  const directory = join(root, 'test', 'conformance');
  const count = countSuite({
    results: cases,
    baseline: read(directory, 'baseline-7.0.tsv'),
    known: read(directory, 'differences-7.0-suite-on-7.2.tsv'),
    exceptions: read(directory, 'exceptions.tsv'),
    asked: read(directory, list),
  });
  // The suite runner exits with 1 if any case failed, even a case that is allowed to fail.
  return status <= 1 ? count : withFailure(count, exitNote(status));
}

function totals({ failed, passed, skipped }: Count): string {
  return `${passed} passed, ${failed} failed, ${skipped} skipped`;
}

function main(results: string, required: readonly string[]): void {
  const steps = lines(read(results, 'steps.tsv')).map((line) => line.split('\t'));
  const sum = { ...nothing };
  for (const step of steps) {
    const count = countStep(results, step);
    console.log(`${step[0]} (${step[3]} s): ${totals(count)}`);
    for (const note of count.notes.slice(0, notesMax)) console.log(`  ${note}`);
    if (count.notes.length > notesMax) console.log(`  and ${count.notes.length - notesMax} more`);
    for (const { name, reason } of skippedTests(read(results, `${step[0]}.log`))) {
      console.log(`  skipped: ${name} (${reason})`);
    }
    sum.passed += count.passed;
    sum.failed += count.failed;
    sum.skipped += count.skipped;
  }
  for (const name of required.filter((name) => !steps.some((step) => step[0] === name))) {
    console.log(`${name}: did not run`);
    sum.failed++;
  }
  console.log(totals(sum));
  process.exitCode = sum.failed === 0 && sum.passed > 0 ? 0 : 1;
}

if (import.meta.main) {
  const [results = '', ...required] = process.argv.slice(2);
  main(results, required);
}

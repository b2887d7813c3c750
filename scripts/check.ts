/**
 * `npm run check [STEP...]` is the second tier of checks; see docs/internals/checks.md. Words
 * that name no step select test files, which run after the static checks.
 *
 * (1) It installs no system package. A step whose tools are missing does not fail, and the summary
 *     says what the step needs. It does fail if the step was named.
 * (2) A failure of the static checks ends the run. Any other failure does not stop the later steps.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { countSuiteRun } from './ci-summary.ts';
import { cacheDirectory, root } from './project.ts';

/** Whether the step passed, or why it could not run. */
type Result = boolean | { readonly needs: string };

const program = 'dist/package/bin/starling-server.js';

const steps: Readonly<Record<string, (scratch: string) => Result>> = {
  tidy: () => npm('run', '-s', 'tidy') && run(process.execPath, ['scripts/plant-types.ts']),
  tests: () => npm('test', '-s', '--', '--check', ...words),
  simulator,
  differential,
  suite,
  upgrade,
};

const words: string[] = process.argv.slice(2).filter((word) => !Object.hasOwn(steps, word));

/** The tests play few seeds of these topologies. The next ones find more planted bugs. */
function simulator(): Result {
  return Object.entries({ raft: 3, shards: 2, cluster: 5 })
    .map(([name, seeds]) => npm('run', '-s', 'sim', '--', '1', '--seeds', `${seeds}`, `--${name}`))
    .every(Boolean);
}

function differential(): Result {
  if (!succeeds(process.env.COMPAT_PEER ?? 'redis-server', '--version')) {
    return { needs: 'redis-server' };
  }
  return npm('test', '-s', '--', '--compat', 'differential/differential', 'differential/coverage');
}

function suite(scratch: string): Result {
  const isolated = ['-n', '-p', '--fork', '--mount-proc', 'ip', 'link'];
  if (!succeeds('unshare', ...isolated) && !succeeds('unshare', '-U', '-r', ...isolated)) {
    return { needs: 'Linux with network namespaces and iproute2' };
  }
  // The suite's scripts split the server's command at spaces.
  if (/\s/.test(root)) return { needs: 'a clone whose path has no spaces' };
  if (!succeeds('tclsh') || !succeeds('redis-cli', '--version')) {
    return { needs: 'tclsh and redis-cli' };
  }
  if (!run('test/conformance/get-suite.sh', [cacheDirectory])) {
    return { needs: "the source package of Debian 12's Redis" };
  }
  if (!npm('run', '-s', 'bundle')) return false;
  const list = 'core-files.txt';
  const args = [
    ...['-S', join(cacheDirectory, 'redis-7.0'), '-o', scratch, '--short', '-j', '2'],
    ...['-s', `node ${join(root, program)}`, `@file:test/conformance/${list}`],
  ];
  const { status } = spawnSync(join(root, 'test/conformance/run-suite.sh'), args, {
    cwd: root,
    stdio: 'inherit',
  });
  const { failed, notes, passed } = countSuiteRun(scratch, list, status ?? 2);
  console.log([...notes, `${passed} cases passed, ${failed} failed`].join('\n'));
  return failed === 0;
}

function upgrade(scratch: string): Result {
  if (!process.env.STARLING_RELEASED) {
    if (!succeeds('.ci/build-released.sh', '--is-possible')) {
      return { needs: 'bash, and a clone whose history has the previous release' };
    }
    if (!run('.ci/build-released.sh', [scratch])) return false;
    process.env.STARLING_RELEASED = join(scratch, program);
  }
  return npm('test', '-s', '--', '--compat', 'raft-previous-release');
}

function run(command: string, args: readonly string[]): boolean {
  const shell = command === 'npm' && process.platform === 'win32';
  return spawnSync(command, args, { cwd: root, shell, stdio: 'inherit' }).status === 0;
}

function npm(...args: readonly string[]): boolean {
  return run('npm', args);
}

function succeeds(command: string, ...args: readonly string[]): boolean {
  return spawnSync(command, args, { cwd: root, stdio: 'ignore' }).status === 0;
}

/** Returns the step's line of the summary. */
function perform(name: string): string {
  console.log(`== ${name}`);
  const startMs = performance.now();
  const scratch = mkdtempSync(join(tmpdir(), 'starling-check-'));
  const result = steps[name](scratch);
  if (typeof result === 'object' || result || name !== 'suite')
    rmSync(scratch, { recursive: true });
  else console.log(`The logs are in ${scratch}`);
  if (typeof result === 'object') {
    if (named.includes(name)) process.exitCode = 1;
    return `${name} DID NOT RUN: it needs ${result.needs}`;
  }
  if (!result) process.exitCode = 1;
  const seconds = Math.round((performance.now() - startMs) / 1000);
  return `${name} ${result ? 'passed' : 'FAILED'} in ${seconds} s`;
}

const named = process.argv.slice(2).filter((word) => !words.includes(word));
const asked = new Set([...(words.length > 0 ? ['tidy', 'tests'] : []), ...named]);
const names = asked.size > 0 ? asked : Object.keys(steps);
const summary = ['== summary'];
for (const name of names) {
  summary.push(perform(name));
  if (name === 'tidy' && process.exitCode === 1) break;
}
console.log(summary.join('\n'));

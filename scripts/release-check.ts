/**
 * `npm run release-check [STEP...]` runs the checks that a release needs in addition to CI; see
 * docs/internals/making-a-release.md. A failed step does not stop the others.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const options = {
  cwd: join(import.meta.dirname, '..'),
  stdio: 'inherit',
} as const;

const firstSeed = randomInt(1e9);

const script = (name: string, ...args: string[]) => ['npm', 'run', '-s', name, '--', ...args];

/** The command of each step. */
const steps: Readonly<Record<string, readonly string[]>> = {
  occasional: [join(options.cwd, '.ci/run'), '--occasional'],
  'stored-data': ['env', 'STARLING_THOROUGH=1', ...script('test', 'stored-data')],
  frameworks: script('test', '--frameworks'),
  operations: script('operations', '--seeds', '40'),
  'generated-tests': script('generated-tests'),
  sizing: script('sizing', `${firstSeed}-${firstSeed + 9}`),
  plant: script('plant'),
  guest: script('guest'),
};

/** Builds and downloads the servers to compare with, unless the environment names them. */
function provideServers(directory: string): void {
  const { env } = process;
  if (!env.STARLING_RELEASED) {
    const release = join(directory, 'release');
    execFileSync(join(options.cwd, '.ci/build-released.sh'), [release], options);
    env.STARLING_RELEASED = join(release, 'dist/package/bin/starling-server.js');
  }
  if (env.STARLING_REDIS_LATEST && env.STARLING_REDIS && env.STARLING_VALKEY) return;
  execFileSync(join(options.cwd, '.ci/get-peers.sh'), [directory], options);
  env.STARLING_REDIS_LATEST ||= join(directory, 'latest/bin/redis-server');
  env.STARLING_REDIS ||= join(directory, 'bin/redis-server');
  env.STARLING_VALKEY ||= join(directory, 'bin/valkey-server');
}

/** Returns the step's line of the summary. */
function run(name: string): string {
  console.log(`== ${name}`);
  const startMs = performance.now();
  const [command, ...args] = steps[name];
  const { status } = spawnSync(command, args, options);
  if (status !== 0) process.exitCode = 1;
  const seconds = Math.round((performance.now() - startMs) / 1000);
  return `${name} ${status === 0 ? 'passed' : 'FAILED'} in ${seconds} s`;
}

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(steps);
if (!names.every((name) => Object.hasOwn(steps, name))) {
  console.error(`usage: npm run release-check [STEP]...    Steps: ${Object.keys(steps).join(' ')}`);
  process.exit(2);
}
const scratch = mkdtempSync(join(tmpdir(), 'release-check-'));
try {
  if (names.some((name) => /tests$|operations/.test(name))) provideServers(scratch);
  console.log(['== summary', ...names.map(run)].join('\n'));
} finally {
  rmSync(scratch, { recursive: true, force: true });
}

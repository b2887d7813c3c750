/**
 * `npm run release-check [STEP...]` runs the checks that a release needs in addition to CI; see
 * docs/internals/making-a-release.md. A failed step does not stop the others.
 */
import { execFileSync, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempDisposableSync } from 'node:fs';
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
  plant: ['nice', '-n', '19', ...script('plant')],
  guest: script('guest'),
};

/** These only compute and have no deadlines, so they run while the others wait. */
const beside = ['plant'];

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
async function run(name: string): Promise<string> {
  console.log(`== ${name}`);
  const startMs = performance.now();
  const [command, ...args] = steps[name];
  const [status] = await once(spawn(command, args, options), 'close');
  if (status !== 0) process.exitCode = 1;
  const seconds = Math.round((performance.now() - startMs) / 1000);
  return `${name} ${status === 0 ? 'passed' : 'FAILED'} in ${seconds} s`;
}

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(steps);
if (!names.every((name) => Object.hasOwn(steps, name))) {
  console.error(`usage: npm run release-check [STEP]...    Steps: ${Object.keys(steps).join(' ')}`);
  process.exit(2);
}
using scratch = mkdtempDisposableSync(join(tmpdir(), 'release-check-'));
if (names.some((name) => /tests$|operations/.test(name))) provideServers(scratch.path);
const others = names.filter((name) => beside.includes(name)).map(run);
const lines: string[] = [];
for (const name of names) if (!beside.includes(name)) lines.push(await run(name));
lines.push(...(await Promise.all(others)));
console.log(['== summary', ...lines, `${Math.round(process.uptime())} s in all`].join('\n'));

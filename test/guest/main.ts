/**
 * `npm run guest` checks the Debian package under a real kernel and systemd. Each scenario gets a
 * newly booted machine with the package installed. See docs/internals/guest.md.
 *
 *   npm run guest -- [SCENARIO...] [option]...
 *     --image DIRECTORY   the base image, which is built if absent; delete it for newer packages
 *     --deb FILE          check this package instead of building one
 *     --workloads LIST    names or seeds of `bench/peak-memory-rule.ts`, for the scenario `sizing`
 *     --seconds N         the least duration of each run of the scenario `embedded`; 600
 *     --times N           how many times its container's memory the cache is offered; 10
 *     --verbose           print the scripts and their output
 *     --shell             afterwards, run each line of standard input as root in the guest
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import { bundleIfOld } from '../../scripts/bundle.ts';
import { makeDeb } from '../../scripts/deb.ts';
import { makeExecutable } from '../../scripts/executables.ts';
import { Guest, provideImage } from './guest.ts';
import { embedded, limits, memory, sizing, swap } from './limits.ts';
import { packageLifecycle } from './package.ts';
import { powerCuts } from './power-cuts.ts';
import { ownUnit, takeover } from './units.ts';

type Options = Readonly<Record<'workloads' | 'seconds' | 'times', string>>;
type Scenario = (guest: Guest, options: Options) => Promise<void>;

const scenarios: Readonly<Record<string, Scenario>> = {
  limits,
  package: packageLifecycle,
  unit: ownUnit,
  power: powerCuts,
  takeover,
  memory,
  swap,
  sizing: (guest, { workloads }) => sizing(guest, workloads.split(',')),
  embedded,
};

const usage = `usage: npm run guest -- [OPTION...] [SCENARIO...]
options: --image DIRECTORY, --deb FILE, --workloads LIST, --seconds N, --times N, --shell, --verbose
scenarios: ${Object.keys(scenarios).join(', ')}`;

const printLogs = `
  tail -n 25 /var/log/redis/*.log || true
  journalctl -b -n 60 -u 'starling@*' -u 'redis-*'
  dmesg | tail -n 5`;

async function main(directory: string): Promise<void> {
  const { positionals, values } = parseArgs({
    allowPositionals: true,
    options: {
      image: { type: 'string' },
      deb: { type: 'string' },
      workloads: { type: 'string', default: 'large-save,growth,crowd' },
      seconds: { type: 'string', default: '600' },
      times: { type: 'string', default: '10' },
      shell: { type: 'boolean' },
      verbose: { type: 'boolean' },
    },
  });
  if (!positionals.every((name) => Object.hasOwn(scenarios, name))) throw new Error(usage);
  const names = positionals.length > 0 || values.shell ? positionals : Object.keys(scenarios);
  const tools = ['qemu-system-x86_64', 'qemu-img', 'mmdebstrap', 'mkfs.ext4'];
  if (tools.some((tool) => spawnSync(tool, ['--version']).error !== undefined)) {
    throw new Error("install Debian's qemu-system-x86, qemu-utils, mmdebstrap and e2fsprogs");
  }

  const image = resolve(values.image ?? join(homedir(), '.cache', 'starling-guest'));
  provideImage(image);
  const deb = values.deb ?? makeDeb(dirname(await makeExecutable('linux-x64')), 'linux-x64');
  await bundleIfOld();
  const guest = new Guest(directory, image, deb);
  if (values.verbose) guest.trace = console.log;
  try {
    await guest.boot();
    await guest.run('dpkg -i /payload/starling.deb');
    if (names.length > 0) await guest.checkpoint();
    for (const name of names) await check(guest, name, values);
    if (values.shell) await shell(guest);
  } finally {
    await guest.cutPower();
  }
}

async function check(guest: Guest, name: string, options: Options): Promise<void> {
  const startMs = performance.now();
  await guest.reset();
  try {
    await scenarios[name](guest, options);
    console.log(`${name}: passed in ${Math.round((performance.now() - startMs) / 1000)} s`);
  } catch (error) {
    process.exitCode = 1;
    console.log(`${name}: FAILED: ${(error as Error).message}`);
    await guest.stream(printLogs, console.log);
  }
}

async function shell(guest: Guest): Promise<void> {
  console.log('Each line of standard input now runs in the guest.');
  for await (const line of createInterface(process.stdin)) {
    if ((await guest.stream(line, console.log)) !== 0) process.exitCode = 1;
  }
}

const scratch = mkdtempSync(join(tmpdir(), 'starling-guest-'));
process.once('exit', () => rmSync(scratch, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
try {
  await main(scratch);
} catch (error) {
  console.error(`guest: ${(error as Error).message}`);
  process.exitCode = 1;
}

/**
 * Measures whole applications with an `inline` database, and with Redis over loopback. A result is
 * the elapsed time of an operation, for the application and its database together. Both databases
 * write an AOF with `appendfsync everysec`.
 *
 *   node bench/applications/inline/main.ts [ROW...] [--only SETUP] [--quick] [--cpu]
 *     [--flag] [--profiles DIRECTORY]
 *
 * A row is a key of `workloads` or `libraries`, or `call`: GET with `db.call`, beside lmdb. The
 * setups are `one` and `two`, which give all processes one core or two, and `workers`, in which
 * four processes share two cores and the database.
 *
 *   --quick      fewer and shorter rounds, which take less than three minutes together
 *   --cpu        CPU time instead of elapsed time, for a machine that has other work
 *   --flag       the application gets its database from `--import starling/register`. It has
 *                `inline` unless STARLING_OPTIONS is set, as to `{}`
 *   --profiles   saves the CPU profiles from which the floors are computed
 *
 * (1) Each row gets new processes, so its first round includes compiling their code.
 * (2) The floor is the time that would remain if the server took none; see `floor.ts`.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { bundleIfOld } from '../../../scripts/bundle.ts';
import { installLibraries } from '../../../scripts/libraries.ts';
import { sized } from '../../figures/measurement.ts';
import { report } from '../../figures/summary.ts';
import { usualPeers } from '../../harness/peers.ts';
import { cpuStopwatch } from '../../harness/process-stats.ts';
import { exitOnSignals, Server, temporaryDirectory } from '../../harness/server.ts';
import { inPairs, median, type Pair } from '../../harness/statistics.ts';
import type { Request, Round } from './application.ts';

interface Setup {
  readonly title: string;
  readonly cores: string;
  readonly processes: number;
}

/** Microseconds per operation, by the end of the row's title. */
type Samples = Map<string, readonly Pair<number>[]>;

const setups: Readonly<Record<string, Setup>> = {
  one: { title: 'one core', cores: '0', processes: 1 },
  two: { title: 'two cores', cores: '0,1', processes: 1 },
  workers: { title: 'four workers', cores: '0,1', processes: 4 },
};
/** The other workloads expect to see all events of their keys. */
const sharedRows = ['ioredis', 'limiter', 'page'];

const { positionals, values: options } = parseArgs({
  options: {
    cpu: { type: 'boolean' },
    flag: { type: 'boolean' },
    only: { type: 'string' },
    profiles: { type: 'string' },
    quick: { type: 'boolean' },
  },
  allowPositionals: true,
});
const warmUpRounds = sized(options.quick ? 3 : 12, 0);
const rounds = sized(options.quick ? 3 : 9, 1);

/** The processes of an application, and those of its database. */
class Deployment {
  readonly #children: ChildProcess[] = [];
  readonly #pids: number[] = [];
  #flags: readonly string[] = [];
  #environment = process.env;

  constructor(server?: Server) {
    if (server !== undefined) this.#pids.push(server.pid);
  }

  /** Starts an application that connects to REDIS_URL, as it would to a server. */
  startWithFlag(setup: Setup, row: string, directory: string): Promise<this> {
    this.#flags = ['--import', import.meta.resolve('../../../dist/package/register.cjs')];
    const defaults = { STARLING_OPTIONS: '{"inline":true}' };
    const noServer = { REDIS_URL: '', REDIS_HOST: '' };
    this.#environment = { ...defaults, ...process.env, ...noServer, STARLING_DIR: directory };
    return this.start(setup, row);
  }

  async start({ cores, processes }: Setup, ...args: readonly string[]): Promise<this> {
    const program = join(import.meta.dirname, 'application.ts');
    while (this.#children.length < processes) {
      const child = spawn(process.execPath, [...this.#flags, program, ...args], {
        env: this.#environment,
        stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      });
      child.on('exit', (code) => assert(child.killed, `an application has exited with ${code}`));
      this.#children.push(child);
      this.#pids.push(child.pid ?? 0);
      await once(child, 'message');
    }
    for (const pid of this.#pids) {
      assert.equal(spawnSync('taskset', ['-apc', cores, String(pid)]).status, 0, 'taskset failed');
    }
    return this;
  }

  /** The processes share the operations. */
  async run({ operations, profilePath }: Request): Promise<{ us: number; floorShare: number }> {
    const request = { operations: Math.ceil(operations / this.#children.length), profilePath };
    const cpuSeconds = cpuStopwatch(this.#pids);
    const results = await Promise.all(
      this.#children.map(async (child): Promise<Round> => {
        child.send(request);
        return (await once(child, 'message'))[0];
      }),
    );
    const ms = options.cpu ? 1000 * cpuSeconds() : Math.max(...results.map((it) => it.elapsedMs));
    return { us: (1000 * ms) / operations, floorShare: results[0].floorShare };
  }

  async stop(): Promise<void> {
    const stop = (child: ChildProcess) => child.kill('SIGKILL') && once(child, 'exit');
    await Promise.all(this.#children.map(stop));
  }
}

async function measure(row: string, setup: Setup, operations: number): Promise<Samples> {
  const directory = temporaryDirectory();
  const program = usualPeers.get('Redis') ?? [];
  const args = ['--appendonly', 'yes'];
  const redis = row === 'call' ? undefined : await Server.start('redis', { program, args });
  const peer = redis === undefined ? ['lmdb', join(directory, 'lmdb')] : [row, String(redis.port)];
  const sides = {
    redis: await new Deployment(redis).start(setup, ...peer),
    starling: await (options.flag
      ? new Deployment().startWithFlag(setup, row, join(directory, 'data'))
      : new Deployment().start(setup, row, join(directory, 'data'))),
  };
  const run = (count: number) =>
    inPairs(count, async (side) => (await sides[side].run({ operations })).us);
  const first = await run(1);
  await run(warmUpRounds);
  const later = await run(rounds);
  const samples: Samples = new Map([[setup.title, later]]);
  if (setup === setups.one && redis !== undefined) samples.set('one core, first round', first);
  if (setup === setups.one && !options.flag) {
    const profilePath = options.profiles ? join(options.profiles, `${row}.cpuprofile`) : '';
    const { floorShare } = await sides.starling.run({ operations: 2 * operations, profilePath });
    const floors = later.map((pair) => ({ ...pair, starling: pair.starling * floorShare }));
    if (redis !== undefined) samples.set('one core, floor', floors);
  }
  await Promise.all([sides.redis.stop(), sides.starling.stop()]);
  await redis?.stop();
  rmSync(directory, { recursive: true });
  return samples;
}

function reportAll(title: string, samples: Samples, peer = 'Redis'): void {
  for (const [kind, pairs] of samples) {
    const own = pairs.map(({ starling }) => starling);
    const peers = { [peer]: pairs.map(({ redis }) => redis) };
    const name = `${title}, ${kind}${options.flag ? ', with the flag' : ''}`;
    report({ name, unit: 'µs', better: 'lower', own, peers });
  }
}

/** A row's rounds count as their median. */
function geometricMean(results: readonly Samples[]): Samples {
  const meanOf = (kind: string, side: keyof Pair<number>): number =>
    results
      .map((samples) => median(samples.get(kind)?.map((pair) => pair[side]) ?? []))
      .reduce((product, us) => product * us ** (1 / results.length), 1);
  return new Map(
    [...results[0].keys()].map((kind) => [
      kind,
      [{ redis: meanOf(kind, 'redis'), starling: meanOf(kind, 'starling') }],
    ]),
  );
}

installLibraries('bench/applications');
await bundleIfOld();
const { workloads } = await import('./workloads.ts');
const { bull, redlock, streams } = (await import('../libraries.ts')).libraries;
const known = { ...workloads, bull, redlock, streams } as typeof workloads;
const rows = positionals.length > 0 ? positionals : [...Object.keys(workloads), 'call'];
for (const row of rows) {
  assert(row in known || row === 'call', `the rows are ${Object.keys(known).join(', ')}, call`);
}
assert((options.only ?? 'one') in setups, `the setups are ${Object.keys(setups).join(', ')}`);
exitOnSignals();
for (const setup of options.only ? [setups[options.only]] : Object.values(setups)) {
  const results: Samples[] = [];
  for (const row of rows) {
    if (row === 'call' || (setup === setups.workers && !sharedRows.includes(row))) continue;
    const { operations, title } = known[row];
    const share = options.quick && setup !== setups.one ? 0.5 : 1;
    results.push(await measure(row, setup, sized(share * operations, 20)));
    reportAll(title, results[results.length - 1]);
  }
  if (results.length > 1) reportAll('Geometric mean', geometricMean(results));
  if (setup === setups.one && rows.includes('call') && !options.flag) {
    reportAll('GET with `db.call`', await measure('call', setup, sized(100_000, 20)), 'lmdb');
  }
}

/**
 * Runs each operation that writes or reads the data directory once to list its disk calls, and then
 * once for each call and each fault that the call can have.
 *
 * (1) After a restart, the server has the old data or the new.
 * (2) Unless the server has died or reported a failure, the new data is durable.
 * (3) Data that the operation must keep is still on disk, unless a warning says otherwise.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { failure } from '../../platform/failure.ts';
import type { Platform } from '../../platform/platform.ts';
import type { Threads } from '../../platform/threads.ts';
import { type DiskCall, type FaultOf, FaultyDisk } from '../faulty-disk.ts';
import { putFile, SimServer, startOnMachine } from '../testing.ts';

type Files = readonly (readonly [path: string, contents?: string])[];
type Fault = 'EIO' | 'ENOSPC' | 'kill' | 'power failure';
/** These need no space, and a crash before one of them is a crash before the next change. */
const passive: readonly DiskCall[] = ['read', 'stat', 'readDirectory', 'close'];
const common = '--enable-debug-command yes --repl-diskless-sync-delay 0 --databases 1';
const precious = 'precious';

class Trial extends SimServer {
  readonly calls: { readonly call: DiskCall; readonly path: string }[] = [];
  /** Calls are counted while this is set. */
  plan: { readonly at: number; readonly fault: Fault } | undefined;
  hasCrashed = false;
  hasErrorReply = false;

  readonly #faultOf: FaultOf = (call, path) => {
    const { machine, plan } = this;
    // In the simulator, a dead process finishes its event.
    const refused = { failure: failure('EIO'), doneBytes: 0 };
    if (!machine.isRunning) return refused;
    if (plan === undefined || this.calls.push({ call, path }) !== plan.at + 1) return undefined;
    if (plan.fault === 'ENOSPC') return { failure: failure('ENOSPC'), doneBytes: 0 };
    if (plan.fault === 'kill') machine.stop();
    if (plan.fault === 'power failure') machine.crash();
    this.hasCrashed = !machine.isRunning;
    return refused;
  };

  boot(args: string): boolean {
    this.machine.stop();
    this.start(words(args), (platform) => {
      const disk = new FaultyDisk(platform.disk, this.#faultOf);
      const threads: Threads = {
        run: (kind, ...rest) =>
          platform.threads.run(
            { ...kind, begin: (data, host) => kind.begin(data, { ...host, disk }) },
            ...rest,
          ),
      };
      return { ...platform, disk, threads };
    });
    return this.isReady();
  }

  run(...commands: string[]): void {
    for (const command of commands) {
      if (!this.machine.isRunning) return;
      const reply = this.ask(...command.split(' '));
      this.hasErrorReply ||= String(reply).startsWith('-');
      this.advance(60);
    }
  }

  /** Starts another server, from an RDB file with `value` if that is given. */
  addPeer(args: string, value?: string): ReturnType<typeof startOnMachine> {
    return startOnMachine(this, this.world.addMachine('peer'), words(args), (platform) => {
      if (value !== undefined) putFile(platform, '/dump.rdb', dumpOf(value));
      return platform;
    });
  }

  until(isDone: () => boolean): void {
    assert(
      this.world.runUntil(() => isDone() || !this.machine.isRunning, 30_000_000),
      'it hangs',
    );
  }

  follow(): void {
    this.run('REPLICAOF peer 6379');
    this.until(() => this.server?.replication.link?.state === 'connected');
    this.until(() => this.server?.aof.log.state !== 'starting');
  }

  /** Returns everything on the disk. A directory has no contents. */
  files(directory = ''): Files {
    const { disk } = this.machine;
    return (disk.readDirectory(directory || '/') as string[]).flatMap((name): Files => {
      const path = `${directory}/${name}`;
      const bytes = disk.contentOf(path);
      return bytes ? [[path, String.fromCharCode(...bytes)]] : [[path], ...this.files(path)];
    });
  }

  install(files: Files): void {
    const { disk } = this.machine.boot();
    for (const [path, text] of files) {
      if (text === undefined) disk.mkdirNow(path);
      else disk.replaceTextNow(path, text);
    }
    for (const [path] of files) disk.syncDirectoryNow(`${path}/..`);
  }

  get data(): string {
    return String(this.ask('MGET', 'a', 'b'));
  }

  get warnings(): string[] {
    return this.machine.lines.flatMap((line) => line.split(' # ')[1]?.replace(/\d+/g, '') ?? []);
  }
}

const words = (args: string): string[] => `${common} ${args}`.trim().split(' ');
const set = (value: string): string => `MSET a ${value} b ${value}`;
const dumps = new Map<string, Uint8Array>();

function dumpOf(value: string): Uint8Array {
  if (!dumps.has(value)) {
    const source = new Trial(1);
    source.boot('');
    source.run(set(value), 'SAVE');
    dumps.set(value, source.content('/dump.rdb'));
  }
  return dumps.get(value) as Uint8Array;
}

interface Operation {
  /** The arguments of the first start, and of the last if they differ. */
  readonly args: string;
  readonly lastArgs?: string;
  /** Runs without faults, after the old data has been saved. */
  readonly prepare?: (trial: Trial) => void;
  /** True if `act` begins by starting the server, so that it needs only the prepared files. */
  readonly starts?: boolean;
  readonly act: (trial: Trial) => void;
  /** The durable value before the operation, if it is not `old`. */
  readonly before?: string;
  /** True if (3) applies. */
  readonly keeps?: boolean;
}

const rdb = '--save 3600 1';
const aof = '--appendonly yes --appendfsync always';

function commands(args: string, ...list: string[]): Operation {
  return { args, act: (trial) => trial.run(set('new'), ...list) };
}

/** A start either fails or has all of the data. */
function startUp(args: string, lastArgs: string, ...list: string[]): Operation {
  return {
    args,
    lastArgs,
    starts: true,
    before: 'new',
    prepare: (trial) => trial.run(set('new'), ...list),
    act(trial) {
      const data = trial.boot(lastArgs) && trial.data;
      if (trial.machine.isRunning) assert.equal(data, 'new,new');
    },
  };
}

function fullSync(args: string): Operation {
  return {
    args,
    keeps: true,
    prepare(trial) {
      trial.run(`SET c ${precious}`, 'SAVE');
      trial.addPeer('', 'new');
    },
    act: (trial) => trial.follow(),
  };
}

function restore(args: string, changesEvery: number): Operation {
  const lastArgs = `${args} --dir /new --restore-from /backups --restore-if-empty yes`;
  return {
    ...startUp('', lastArgs),
    prepare(trial) {
      for (const path of ['/backups', '/new']) trial.machine.disk.mkdir(path);
      if (changesEvery === 0) trial.run(set('new'), 'SAVE');
      trial.boot(`--backup-to /backups --backup-name one --backup-changes-every ${changesEvery}`);
      trial.advance(2000);
      trial.run(set('new'), 'SHUTDOWN');
    },
  };
}

const operations: Readonly<Record<string, Operation>> = {
  SAVE: commands(rdb, 'SAVE'),
  BGSAVE: commands(rdb, 'BGSAVE'),
  SHUTDOWN: commands(rdb, 'SHUTDOWN'),
  'DEBUG RELOAD': commands(rdb, 'DEBUG RELOAD'),
  'a write to the AOF': commands(aof),
  'an AOF rewrite': {
    ...startUp(aof, aof),
    starts: false,
    act: (trial) => trial.run('BGREWRITEAOF'),
  },
  'enabling the AOF': { ...commands(rdb, 'CONFIG SET appendonly yes'), lastArgs: aof },
  'a save over a foreign RDB file': {
    ...commands(rdb, 'SAVE'),
    before: precious,
    keeps: true,
    prepare({ platform }) {
      const text = String.fromCharCode(...dumpOf(precious));
      (platform as Platform).disk.replaceTextNow('/dump.rdb', text);
    },
  },
  'a rewrite over an AOF that was not loaded': {
    ...commands(aof, 'CONFIG SET appendonly yes'),
    keeps: true,
    prepare(trial) {
      trial.run(`SET c ${precious}`);
      trial.boot(rdb);
    },
  },
  'a start from the RDB file': startUp(rdb, rdb, 'SAVE'),
  'a start from the AOF': startUp(aof, aof),
  'a start that converts the RDB file': startUp(rdb, aof, 'SAVE'),
  'a full sync to disk': fullSync(rdb),
  'a diskless load': fullSync(`${aof} --repl-diskless-load flushdb`),
  'a full sync that loses writes': {
    args: rdb,
    keeps: true,
    before: 'new',
    prepare(trial) {
      trial.addPeer('', 'new');
      trial.follow();
      trial.run('REPLICAOF NO ONE', `SET c ${precious}`, 'SAVE');
    },
    act: (trial) => trial.follow(),
  },
  'sending an RDB file': {
    args: '--repl-diskless-sync no',
    act(trial) {
      trial.run(set('new'));
      const { engine, replication } = trial.addPeer('--replicaof server 6379');
      trial.until(() => replication.link?.state === 'connected');
      if (trial.machine.isRunning) assert.equal(engine.keyspace.databases[0].size, 2);
    },
  },
  'a restore of a snapshot': restore(rdb, 0),
  'a restore of changes to an RDB file': restore(rdb, 1),
  'a restore to an AOF': restore(aof, 1),
};

// Starting a server takes most of the time, so equal starts are not repeated.
const prepared = new Map<Operation, Files>();
const recovered = new Map<string, string>();

function setUp({ args, prepare }: Operation, trial: Trial): Trial {
  trial.boot(args);
  trial.run(set('old'), 'SAVE');
  prepare?.(trial);
  return trial;
}

function perform(operation: Operation, trial: Trial, plan: Trial['plan']): void {
  const { act, starts } = operation;
  if (starts === true) {
    const files = prepared.get(operation) ?? setUp(operation, new Trial(1)).files();
    prepared.set(operation, files);
    trial.install(files);
  } else setUp(operation, trial);
  trial.plan = plan;
  act(trial);
  trial.plan = undefined;
}

function check(operation: Operation, trial: Trial, usual: readonly string[]): void {
  const { args, before = 'old', keeps, lastArgs = args } = operation;
  const { hasCrashed, hasErrorReply, machine, warnings } = trial;
  const isReported = hasErrorReply || warnings.some((line) => !usual.includes(line));
  const hasGivenUp = warnings.some((line) => /No copy can be kept|kept in memory/.test(line));
  const hasFailed = !machine.isRunning && !warnings.some((line) => line.includes('bye bye'));
  assert(hasCrashed || isReported || !hasFailed, 'it exits without a reason');
  if (!hasCrashed) machine.crash();
  const key = JSON.stringify([lastArgs, trial.files()]);
  const data = recovered.get(key) ?? (trial.boot(lastArgs) ? trial.data : 'no start');
  recovered.set(key, data);
  if (data !== `${before},${before}` || !(hasCrashed || isReported)) assert.equal(data, 'new,new');
  assert(keeps !== true || hasGivenUp || machine.disk.keeps(precious), 'nothing was kept');
}

for (const [name, operation] of Object.entries(operations)) {
  test(`${name} leaves the old data or the new, whichever disk call fails`, () => {
    const clean = new Trial(1);
    perform(operation, clean, { at: -1, fault: 'EIO' });
    const { calls, warnings } = clean;
    assert(calls.length > 0 && !clean.hasErrorReply);
    check(operation, clean, warnings);
    const problems: string[] = [];
    for (const [at, { call, path }] of calls.entries()) {
      // A power failure loses most just before a sync.
      const crash = call.startsWith('sync') ? 'power failure' : 'kill';
      const more: Fault[] = passive.includes(call) ? [] : ['ENOSPC', crash];
      for (const fault of ['EIO', ...more] as const) {
        const trial = new Trial(1);
        try {
          perform(operation, trial, { at, fault });
          assert.deepEqual(trial.calls[at], calls[at]);
          check(operation, trial, warnings);
        } catch (error) {
          const what = `${error}; last warning: ${trial.warnings.at(-1)}`.replace(/\s+/g, ' ');
          problems.push(`${fault} at call ${at} (${call} ${path}): ${what}`);
        }
      }
    }
    assert(problems.length === 0, problems.join('\n'));
  });
}

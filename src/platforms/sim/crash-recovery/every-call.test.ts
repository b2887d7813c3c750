/**
 * Runs each operation that writes or reads the data directory once to list its disk calls, and then
 * once for each call with one of the faults that the call can have. A thorough run tries each
 * fault.
 *
 * (1) After a restart, the server has the old data or the new.
 * (2) Unless the server has died or reported a failure, the new data is durable.
 * (3) Data that the operation must keep is still on disk, unless a warning says otherwise.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { extent } from '../../../common/base/extent.conformance.ts';
import { failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Threads } from '../../../common/platform/threads.ts';
import type { Server } from '../../../server/server.ts';
import { type DiskCall, type FaultOf, FaultyDisk } from '../platform/faulty-disk.ts';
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
  only: RegExp | undefined;
  hasCrashed = false;
  hasErrorReply = false;

  readonly #faultOf: FaultOf = (call, path) => {
    const { machine, plan } = this;
    // In the simulator, a dead process finishes its event.
    const refused = { failure: failure('EIO'), doneBytes: 0 };
    if (!machine.isRunning) return refused;
    if (this.only?.test(`${call} ${path}`) === false) return undefined;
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
    const isReady = this.isReady();
    const cluster = this.server?.cluster?.cluster;
    if (cluster !== undefined) {
      this.ask('CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
      this.until(() => cluster.health.isOk);
    }
    return isReady;
  }

  /** Starts work that no command can ask for. */
  inside(work: (server: Server) => void): void {
    const { machine, server } = this;
    if (machine.isRunning) server?.event(() => work(server));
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
    return String(this.ask('MGET', 'a', '{a}b'));
  }

  get warnings(): string[] {
    return this.machine.lines.flatMap((line) => line.split(' # ')[1]?.replace(/\d+/g, '') ?? []);
  }
}

const words = (args: string): string[] => `${common} ${args}`.trim().split(' ');
const set = (value: string): string => `MSET a ${value} {a}b ${value}`;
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
  /** A file that is durable unless the server has died or reported a failure. */
  readonly leaves?: string;
  /** Selects the calls to fail, by kind and path, if other tests cover the rest. */
  readonly only?: RegExp;
  /** The arguments of a peer without which the server has no quorum. */
  readonly partner?: string;
  /** True if the server starts, but must wait for a peer to send it the data. */
  readonly isDamaged?: boolean;
}

const rdb = '--save 3600 1';
const aof = '--appendonly yes --appendfsync always';
const raft = '--raft-log-size 16kb --raft-members server:6379';
const raftPair = `${raft} peer:6379`;
const givingUp = /No copy can be kept|kept in memory|CANNOT BE SAVED/;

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

function losingSync(args: string): Operation {
  return {
    args,
    keeps: true,
    before: 'new',
    prepare(trial) {
      trial.addPeer('', 'new');
      trial.follow();
      trial.run('REPLICAOF NO ONE', `SET c ${precious}`, 'SAVE');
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

/** An operation that changes neither key. */
function aside(args: string, rest: Omit<Operation, 'args'>): Operation {
  const prepare = (trial: Trial): void => {
    trial.run(set('new'), 'SAVE');
    rest.prepare?.(trial);
  };
  return { ...rest, args, before: 'new', prepare };
}

/** Like `open()`, which gives up the original only if it has a copy. */
function keptByOpen(): Operation {
  return aside(rdb, {
    keeps: true,
    prepare: (trial) => trial.platform?.disk.replaceTextNow('/original', precious),
    act: (trial) =>
      trial.inside(({ directory }) => {
        trial.hasErrorReply = directory.keepCopy('/original', 'dump.rdb.ignored') !== undefined;
        if (!trial.hasErrorReply) directory.disk.replaceTextNow('/original', '');
      }),
  });
}

/** The node loses the slot of `d`, and then that of `c`, which has `count` keys. */
function lostSlots(count: number, only: RegExp): Operation {
  const keys = Array.from({ length: count }, (_, i) => `{c}${i}`);
  return aside(`${rdb} --cluster-enabled yes`, {
    keeps: true,
    only,
    prepare: (trial) => trial.run('SET d 1', `MSET ${keys.join(' 1 ')} ${precious}`, 'SAVE'),
    act(trial) {
      for (const slot of [11298, 7365]) {
        trial.inside(({ replication }) => replication.ledger.saveLostSlots([slot], `${slot}`));
      }
      trial.run(`DEL ${keys.join(' ')}`, 'SAVE');
    },
  });
}

function takeRaftSnapshot(trial: Trial): void {
  const { snapshots } = trial.server!.raft!;
  trial.inside(() => snapshots.want(1));
  trial.until(() => !snapshots.isWanted);
}

/** `aheadBytes` is the size of the entries between the damage and the data that must be kept. */
function damagedRaft(name: RegExp, aheadBytes: number): Operation {
  return {
    args: raft,
    starts: true,
    keeps: true,
    isDamaged: true,
    only: /^(?!stat|close).*raft/,
    prepare(trial) {
      trial.run(`SET d ${'x'.repeat(aheadBytes)}`, `SET c ${precious}`, 'SET d 1');
      const [path, text = ''] = trial.files().find(([one]) => name.test(one))!;
      trial.platform?.disk.replaceTextNow(
        path,
        text.replace(/old|snapshot/, (s) => s.toUpperCase()),
      );
    },
    act: (trial) => trial.boot(raft),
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
  'a full sync that loses writes': losingSync(rdb),
  'a diskless load that loses writes': losingSync(`${rdb} --repl-diskless-load flushdb`),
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
  'a spill': aside(
    '--repl-spill yes --repl-backlog-size 16kb --client-output-buffer-limit replica 100kb 0 0',
    {
      only: /spill/,
      act(trial) {
        trial.run('CONFIG SET rdb-key-save-delay 300000');
        const primary = trial.server!.replication;
        const peer = trial.addPeer('--replicaof server 6379 --replica-full-sync-buffer-limit 1');
        trial.until(() => trial.server?.snapshots.running !== undefined);
        trial.run(...[1, 2, 3, 4].map((i) => `SET ${i} ${'x'.repeat(30_000)}`));
        trial.until(() => peer.replication.offset === primary.offset);
        if (trial.machine.isRunning) assert.equal(peer.engine.keyspace.databases[0].size, 6);
      },
    },
  ),
  'a copy for open()': keptByOpen(),
  'losing small slots': lostSlots(1, /lost-writes/),
  'losing a large slot': lostSlots(1001, /lost-slots/),
  'a Raft snapshot': aside(raft, { only: /snapshot|syncDirectory/, act: takeRaftSnapshot }),
  'a start from a Raft snapshot': aside(raft, {
    starts: true,
    only: /snapshot/,
    prepare: takeRaftSnapshot,
    act(trial) {
      const data = trial.boot(raft) && trial.data;
      if (trial.machine.isRunning) assert.match(String(data), /^(new,new$|-)/);
    },
  }),
  'the copy before a Raft import': {
    ...fullSync(raft),
    only: /previous/,
    act(trial) {
      trial.run('REPLICAOF peer 6379');
      trial.until(() => trial.server?.engine.keyspace.databases[0].size === 2);
      trial.advance(200);
      assert(trial.hasCrashed || trial.files().some(([path]) => path.includes('.previous-')));
    },
  },
  "a diverged Raft member's copy and repair": aside(`${raftPair} --raft-priority 0`, {
    partner: raftPair,
    only: /diverge|snapshot-/,
    leaves: '/raft/divergence.rdb',
    act(trial) {
      const { repair } = trial.server!.raft!.comparison;
      trial.inside(() => repair.begin(['a key'], true));
      trial.until(() => repair.completed > 0);
    },
  }),
  'damage in the last Raft log file': damagedRaft(/log-/, 1),
  'damage in an earlier Raft log file': damagedRaft(/log-/, 5000),
  'damage in the description of a Raft snapshot': damagedRaft(/snapshot$/, 1),
};

// Starting a server takes most of the time, so equal starts are not repeated.
const prepared = new Map<Operation, Files>();
const recovered = new Map<string, string>();

function setUp({ args, partner, prepare }: Operation, trial: Trial): Trial {
  if (partner !== undefined) trial.addPeer(partner);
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
  // Raft mode refuses the SAVE of the preparation.
  if (operation.args.startsWith(raft)) trial.hasErrorReply = false;
  trial.only = operation.only;
  trial.plan = plan;
  act(trial);
  trial.plan = undefined;
}

function check(operation: Operation, trial: Trial, usual: readonly string[]): void {
  const { args, before = 'old', isDamaged, keeps, lastArgs = args, leaves } = operation;
  const { hasCrashed, hasErrorReply, machine, warnings } = trial;
  const isReported = hasErrorReply || warnings.some((line) => !usual.includes(line));
  const hasGivenUp = warnings.some((line) => givingUp.test(line));
  const hasFailed = !machine.isRunning && !warnings.some((line) => line.includes('bye bye'));
  assert(hasCrashed || isReported || !hasFailed, 'it exits without a reason');
  if (!hasCrashed) machine.crash();
  if (leaves !== undefined && !hasCrashed && !isReported) trial.content(leaves);
  const key = JSON.stringify([lastArgs, trial.files()]);
  const read = (): string => (isDamaged === true ? 'no data' : trial.data);
  const data = recovered.get(key) ?? (trial.boot(lastArgs) ? read() : 'no start');
  recovered.set(key, data);
  const isOld = data === `${before},${before}` && (hasCrashed || isReported);
  if (!isOld) assert.equal(data, isDamaged === true ? 'no data' : 'new,new');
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
      const faults: Fault[] = ['EIO', ...more];
      for (const fault of extent([faults[at % faults.length]], faults)) {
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

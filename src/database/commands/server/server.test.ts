import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BufferMetrics, MemoryMetrics } from '../../engine/stats/memory-stats.ts';
import { testEngine } from '../../engine/testing.ts';
import { stringCommands } from '../string/string.ts';
import { transactionCommands } from '../transactions/transactions.ts';
import { memoryFamily } from './memory.ts';
import { memoryReport } from './memory-report.ts';
import { type ServerMachine, serverFamily } from './server.ts';
import type { ShutdownMachine, ShutdownOptions } from './shutdown.ts';

class Machine implements ServerMachine, ShutdownMachine {
  readonly ends: string[] = [];
  isEnding = false;
  saveOutcome: ReturnType<ServerMachine['save']> = 'saved';
  besideOutcome: 'started' | 'saving' | 'rewriting' = 'started';

  lastSaveSeconds(): number {
    return 77;
  }

  /** Called on each save. */
  saved = (): void => {};

  save(): ReturnType<ServerMachine['save']> {
    this.saved();
    return this.saveOutcome;
  }

  saveInBackground(mayWait: boolean): 'started' | 'scheduled' | 'saving' | 'rewriting' {
    return mayWait && this.besideOutcome === 'rewriting' ? 'scheduled' : this.besideOutcome;
  }

  saveSoon(): 'scheduled' | 'saving' {
    return 'scheduled';
  }

  cancelSave(): ReturnType<ServerMachine['cancelSave']> {
    return 'idle';
  }

  shutDown(options: ShutdownOptions, failed: (error: string) => void): void {
    const words = Object.entries(options).filter(([, isSet]) => isSet);
    this.ends.push(words.map(([word]) => word).join(' '));
    if (options.save) failed('ERR Errors trying to SHUTDOWN. Check logs.');
  }

  abortShutdown(): boolean {
    return this.isEnding;
  }

  rewriteLog(isInTransaction: boolean) {
    return isInTransaction ? { status: 'scheduled' } : { error: 'ERR already in progress' };
  }
}

const mebibyte = 1024 * 1024;
const figures: MemoryMetrics = {
  used: 100 * mebibyte,
  arena: 99 * mebibyte,
  active: 100 * mebibyte,
  mapped: 100 * mebibyte,
  clients: mebibyte,
  databases: [{ index: 3, keyTable: 1000, expiryTable: 64 }],
  keys: 10,
  overhead: 2 * mebibyte,
  dataset: 98 * mebibyte,
  resident: 120 * mebibyte,
  startup: mebibyte,
  peak: 110 * mebibyte,
  unaccounted: { indexes: 0, heap: 3 * mebibyte, code: 0, other: 0 },
  peakAtMs: 0,
  system: 1024 * mebibyte,
};

const buffers: BufferMetrics = {
  backlog: 1,
  replicas: 2,
  fullSync: 3,
  clusterLinks: 4,
  aof: 5,
  backups: 6,
  raft: 7,
  scripts: 8,
  functions: 9,
};

function engineWith(machine: Machine) {
  return testEngine([
    serverFamily(machine),
    memoryFamily({ figures: () => figures, buffers: () => buffers, purge() {} }),
    stringCommands,
    transactionCommands,
  ]);
}

test('a rewrite of the append-only log waits for the end of a transaction', () => {
  const { run } = engineWith(new Machine());
  assert.deepEqual(run('BGREWRITEAOF'), { error: 'ERR already in progress' });
  run('MULTI');
  run('BGREWRITEAOF');
  assert.deepEqual(run('EXEC'), ['scheduled']);
});

test('the server reports its time, role, modules and last save', () => {
  const engine = engineWith(new Machine());
  engine.nowMs = 1_700_000_000_123;
  assert.match(String(engine.run('TIME')), /^1700000000,12300\d$/);
  const [module] = engine.run('MODULE', 'LIST') as unknown[];
  assert.deepEqual(module, ['name', 'vectorset', 'ver', 1, 'path', '', 'args', []]);
  assert.equal(engine.run('LASTSAVE'), 77);
});

test('MODULE LOAD and UNLOAD are known, and refused as the configuration says', () => {
  const engine = engineWith(new Machine());
  for (const words of [
    ['LOAD', 'x.so'],
    ['LOADEX', 'x.so'],
    ['UNLOAD', 'x'],
  ]) {
    const answer = engine.run('MODULE', ...words) as { error: string };
    assert.match(answer.error, /^ERR MODULE command not allowed\. If the enable-module-command /);
  }
});

test('LOLWUT draws at the requested size, and shows the version', () => {
  const { run } = engineWith(new Machine());
  assert.match(String(run('LOLWUT')), /Starling ver\. .* \(Redis ver\. 8\.8\.0\)\n$/);
  const lines = String(run('LOLWUT', 'VERSION', '6', '10', '3', '99')).split('\n');
  assert.equal(lines.length, 3 + 3);
  assert.ok(lines.slice(0, 3).every((line) => line.length <= 10));
  const noInteger = { error: 'ERR value is not an integer or out of range' };
  assert.deepEqual(run('LOLWUT', 'VERSION', 'x'), noInteger);
  assert.deepEqual(run('LOLWUT', 'VERSION', '5', 'x'), noInteger);
  assert.equal(String(run('LOLWUT', 'x', '3')).split('\n').length, 3 + 3);
});

test('SHUTDOWN takes its options in any order, and refuses conflicting ones', () => {
  const machine = new Machine();
  const { run } = engineWith(machine);
  run('SHUTDOWN', 'now', 'NOSAVE', 'force');
  run('SHUTDOWN');
  assert.deepEqual(machine.ends, ['nosave now force', '']);
  for (const options of [['SAVE', 'NOSAVE'], ['ABORT', 'NOW'], ['NONSENSE']]) {
    assert.deepEqual(run('SHUTDOWN', ...options), { error: 'ERR syntax error' });
  }
  assert.deepEqual(run('SHUTDOWN', 'SAVE'), {
    error: 'ERR Errors trying to SHUTDOWN. Check logs.',
  });
  assert.deepEqual(run('SHUTDOWN', 'ABORT'), { error: 'ERR No shutdown in progress.' });
  machine.isEnding = true;
  assert.equal(run('SHUTDOWN', 'ABORT'), 'OK');
});

test("MEMORY USAGE includes the key's entries in the tables", () => {
  const { keyspace, run } = engineWith(new Machine());
  assert.equal(run('MEMORY', 'USAGE', 'none'), null);
  const before = keyspace.arena.usedBytes;
  run('SET', 'key', 'x'.repeat(5000));
  const grown = keyspace.arena.usedBytes - before;
  assert.equal(run('MEMORY', 'USAGE', 'key', 'SAMPLES', '0'), grown + 8);
  assert.deepEqual(run('MEMORY', 'USAGE', 'key', 'SAMPLES'), { error: 'ERR syntax error' });
  assert.deepEqual(run('MEMORY', 'USAGE', 'key', 'SAMPLES', '-1'), { error: 'ERR syntax error' });
});

test('MEMORY STATS has as many pairs as its header announces', () => {
  const session = engineWith(new Machine()).session(3);
  const { map } = session.run('MEMORY', 'STATS') as { map: [string, unknown][] };
  assert.equal(map.length, 36);
  const stats = new Map(map);
  assert.equal(stats.get('clients.slaves'), buffers.replicas);
  assert.equal(stats.get('total.allocated'), figures.used);
  assert.equal(stats.get('keys.bytes-per-key'), Math.floor((99 * mebibyte) / 10));
  assert.deepEqual(stats.get('db.3'), {
    map: [
      ['overhead.hashtable.main', 1000],
      ['overhead.hashtable.expires', 64],
      ['overhead.hashtable.slot-to-keys', 0],
    ],
  });
});

test('MEMORY DOCTOR finds peaks, fragmentation and large buffers', () => {
  assert.match(memoryReport(figures, buffers, 10), /No memory issues/);
  assert.match(memoryReport({ ...figures, used: mebibyte }, buffers, 10), /too little/);
  assert.match(memoryReport({ ...figures, peak: 200 * mebibyte }, buffers, 10), /Peak memory/);
  assert.match(memoryReport({ ...figures, active: 200 * mebibyte }, buffers, 10), /Fragmentation/);
  assert.match(
    memoryReport({ ...figures, resident: 200 * mebibyte }, buffers, 10),
    /Resident memory/,
  );
  assert.match(
    memoryReport({ ...figures, used: mebibyte }, buffers, 10),
    /3\.00M +JavaScript heap/,
  );
  assert.match(memoryReport(figures, buffers, 1), /Client buffers: 1\.00M/);
});

test('MEMORY DOCTOR names the buffers of a stalled replica, and does not blame the runtime', () => {
  const unaccounted = { indexes: 0, heap: 30 * mebibyte, code: 50 * mebibyte, other: 0 };
  const stalled = { ...buffers, replicas: 46 * mebibyte };
  const report = memoryReport({ ...figures, resident: 200 * mebibyte, unaccounted }, stalled, 10);
  assert.match(report, /Replica buffers: 46\.00M/);
  assert.doesNotMatch(report, /PURGE/);
});

test('SAVE replies once the file is written, or with an error', () => {
  const machine = new Machine();
  const { run } = engineWith(machine);
  assert.equal(run('SAVE'), 'OK');
  machine.saveOutcome = { failure: 'Failed opening the file' };
  assert.deepEqual(run('SAVE'), { error: 'ERR Failed opening the file' });
  machine.saveOutcome = 'busy';
  assert.deepEqual(run('SAVE'), { error: 'ERR Background save already in progress' });
});

test('SAVE does not count as a change, although it resets the change counter', () => {
  const machine = new Machine();
  const test = engineWith(machine);
  const { stats } = test.engine;
  machine.saved = () => {
    stats.dirty = 0;
  };
  stats.dirty = 5;
  test.feed();
  test.run('SAVE');
  assert.deepEqual(test.feed(), []);
});

test('BGSAVE says whether it has started, will start, or why not', () => {
  const machine = new Machine();
  const { run } = engineWith(machine);
  assert.equal(run('BGSAVE'), 'Background saving started');
  assert.equal(run('BGSAVE', 'schedule'), 'Background saving started');
  assert.deepEqual(run('BGSAVE', 'now'), { error: 'ERR syntax error' });
  assert.deepEqual(run('BGSAVE', 'SCHEDULE', 'x'), { error: 'ERR syntax error' });
  assert.deepEqual(run('BGSAVE', 'CANCEL'), {
    error: 'ERR Background saving is currently not in progress or scheduled',
  });
  machine.besideOutcome = 'saving';
  assert.deepEqual(run('BGSAVE'), { error: 'ERR Background save already in progress' });
  machine.besideOutcome = 'rewriting';
  assert.match(JSON.stringify(run('BGSAVE')), /Another child process is active \(AOF\?\)/);
  assert.equal(run('BGSAVE', 'SCHEDULE'), 'Background saving scheduled');
  run('MULTI');
  run('BGSAVE');
  assert.deepEqual(run('EXEC'), ['Background saving scheduled']);
});

/** Which file a server starts from, and that it destroys no data set that it has not loaded. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { Failure, failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { blankRecord, parseRecord } from '../../../database/persistence/restart/record.ts';
import { FaultyDisk } from '../platform/faulty-disk.ts';
import { putFile, SimServer, startOnMachine } from '../testing.ts';

class Node extends SimServer {
  /** Kills the server if it runs, starts it with a save point, and returns its key count. */
  restart(
    appendonly: 'yes' | 'no' | 'omitted',
    prepare?: (platform: Platform) => undefined,
  ): unknown {
    if (this.machine.isRunning) this.machine.stop();
    this.machine.lines.length = 0;
    const stated = appendonly === 'omitted' ? [] : ['--appendonly', appendonly];
    this.start(['--save', '3600 1', ...stated], prepare);
    assert(this.isReady(), this.log);
    return this.ask('DBSIZE');
  }

  get log(): string {
    return this.machine.lines.join('\n');
  }

  fill(keys: number): void {
    assert.equal(this.ask('MSET', ...Array.from({ length: 2 * keys }, (_, i) => `k${i}`)), 'OK');
    this.advance(100);
  }

  setAof(value: 'yes' | 'no'): void {
    assert.equal(this.ask('CONFIG', 'SET', 'appendonly', value), 'OK');
    this.advance(2000);
  }

  names(pattern = /previous/): string[] {
    const names = this.machine.disk.readDirectory('/');
    assert(!(names instanceof Failure));
    return names.filter((name) => pattern.test(name));
  }

  /** Returns the key count of each kept RDB file. */
  keptKeys(): unknown[] {
    return this.names(/rdb\.previous/).map((name) =>
      new Node(1).restart('no', copyIn(this.content(`/${name}`))),
    );
  }

  /** Starts to replicate from a new server that has `keys` keys. */
  followStranger(keys = 1): void {
    const machine = this.world.addMachine('stranger');
    startOnMachine(this, machine, ['--repl-diskless-sync-delay', '0'], (platform) => {
      copyIn(dumpOf(keys))(platform);
      return platform;
    });
    assert.equal(this.ask('REPLICAOF', machine.address, 6379), 'OK');
  }
}

function nodeWith(keys: number, appendonly: 'yes' | 'no'): Node {
  const node = new Node(1);
  node.restart(appendonly);
  node.fill(keys);
  return node;
}

function dumpOf(keys: number): Uint8Array {
  const node = nodeWith(keys, 'no');
  node.ask('SAVE');
  return node.content('/dump.rdb');
}

function copyIn(dump: Uint8Array): (platform: Platform) => undefined {
  return (platform) => putFile(platform, '/dump.rdb', dump);
}

test('enabling the AOF in the configuration converts the RDB file', () => {
  for (const valueBytes of [1, 5_000_000]) {
    const node = nodeWith(1000, 'no');
    node.ask('SETRANGE', 'k0', valueBytes, 'x');
    node.ask('SHUTDOWN');
    assert.equal(node.restart('yes'), 1000);
    assert.match(node.log, /The data directory is \/\n.*Loaded 1000 keys from \/dump\.rdb/s);
    node.fill(1001);
    assert.equal(node.restart('yes'), 1001);
    assert.match(node.log, /Loaded 1001 keys from \/appendonlydir/);
    node.ask('SHUTDOWN');
    assert.deepEqual(node.names(), []);
  }
});

test('an RDB file wins over an unused AOF, but not over one whose keys were deleted', () => {
  const node = new Node(1);
  node.restart('yes');
  assert.equal(node.restart('yes', copyIn(dumpOf(10))), 10);
  node.ask('FLUSHDB');
  node.ask('BGREWRITEAOF');
  node.advance(2000);
  assert.equal(node.restart('yes'), 0);
});

test('replaying a FLUSHALL from the AOF leaves the RDB file alone', () => {
  const node = nodeWith(10, 'yes');
  node.ask('FLUSHALL');
  node.fill(3);
  node.ask('SHUTDOWN');
  assert.deepEqual([node.restart('yes'), node.restart('yes'), node.restart('no')], [3, 3, 3]);
});

for (const mode of ['SYNC', 'ASYNC']) {
  test(`Redis 7.2 can load the file that FLUSHALL ${mode} saves after many arrays`, () => {
    const node = nodeWith(1, 'no');
    const header = (): string => latin1(node.content('/dump.rdb'), 0, 9);
    node.ask('EVAL', "for i = 1, 20000 do redis.call('ARSET', 'a' .. i, 0, 'v') end", '0');
    node.ask('SAVE');
    assert.equal(header(), 'REDIS0014');
    node.ask('FLUSHALL', mode);
    assert.equal(header(), 'REDIS0011');
  });
}

test('the empty RDB file that 0.3.0 saved during such a replay does not win over the AOF', () => {
  const node = nodeWith(3, 'yes');
  node.setAof('no');
  node.ask('FLUSHALL');
  assert.equal(node.restart('yes', recordOf030(node, /newer rdb/)), 3);
});

/** Rewrites the state file in the format of release 0.3.0. */
function recordOf030(node: Node, expected: RegExp): (platform: Platform) => undefined {
  const { aofUse, rdb, relation } =
    parseRecord(latin1Text(node, '/.dump.rdb.state')) ?? blankRecord;
  const record =
    `rdb ${rdb?.fingerprint ?? ''}\naof ${relation.extent.join(' ')}\nnewer ${relation.newer}\n` +
    `switched-on ${Number(aofUse === 'switched')}\n`;
  assert.match(record, expected);
  return (platform) => putFile(platform, '/.dump.rdb.state', latin1Bytes(record));
}

function latin1Text(node: Node, path: string): string {
  const bytes = node.content(path);
  return latin1(bytes, 0, bytes.length);
}

test('an AOF that CONFIG SET enabled in 0.3.0 is loaded, with or without an RDB file', () => {
  for (const command of ['PING', 'SAVE']) {
    const node = nodeWith(3, 'no');
    node.ask(command);
    node.setAof('yes');
    node.fill(10);
    assert.equal(node.restart('no', recordOf030(node, /switched-on 1/)), 10);
  }
});

test('SHUTDOWN NOSAVE prefers a snapshot, if there is one, to an AOF that CONFIG SET enabled', () => {
  for (const command of ['PING', 'SAVE']) {
    const node = nodeWith(3, 'no');
    node.ask(command);
    node.setAof('yes');
    node.fill(10);
    node.ask('SHUTDOWN', 'NOSAVE');
    assert.equal(node.restart('no'), command === 'SAVE' ? 3 : 10);
  }
});

test('an AOF that is put back wins over a newer RDB file, unless both were copied', () => {
  const aof = '/appendonlydir/appendonly.aof.manifest';
  for (const paths of [[aof], ['/dump.rdb', aof]]) {
    const node = nodeWith(10, 'yes');
    node.setAof('no');
    node.fill(20);
    node.ask('SHUTDOWN');
    node.advance(10);
    const keys = node.restart('yes', (platform) => {
      for (const path of paths) putFile(platform, path, node.content(path));
    });
    assert.equal(keys, paths.length === 1 ? 10 : 20);
    node.ask('SAVE');
    assert.equal(node.names().length, 1);
  }
});

test('ordinary restarts cause no warning and no copy', () => {
  const node = nodeWith(10, 'yes');
  for (const [i, command] of ['SHUTDOWN', 'BGSAVE', 'BGREWRITEAOF', 'SAVE', 'PING'].entries()) {
    node.fill(11 + i);
    node.ask(command);
    node.advance(2000);
    assert.equal(node.restart('yes'), 11 + i);
    assert.doesNotMatch(node.log, /Not loading|although/);
  }
  assert.deepEqual(node.names(), []);
});

test('an RDB file that was saved after the AOF had stopped is loaded', () => {
  for (const restarts of [false, true]) {
    const node = nodeWith(10, 'yes');
    if (restarts) {
      node.ask('SHUTDOWN');
      node.restart('no');
    } else node.setAof('no');
    node.fill(1000);
    node.ask('SHUTDOWN');
    assert.equal(node.restart('yes'), 1000);
    assert.equal(node.restart('yes'), 1000);
    assert.deepEqual(node.names(), ['appendonlydir.previous-1']);
  }
});

test('a snapshot that began before the last write to the AOF does not win', () => {
  const node = nodeWith(10, 'yes');
  node.send(['BGSAVE'], ['SET', 'late', 1], ['CONFIG', 'SET', 'appendonly', 'no']);
  node.advance(2000);
  assert.equal(node.restart('yes'), 11);
});

/** Applies one more key, which does not fit in the AOF but does in a compressed snapshot. */
function overfillAof(node: Node): void {
  const { disk } = node.machine;
  disk.quotaBytes = disk.usedBytes + 20_000;
  assert.deepEqual(node.sendAside(['SET', 'large', 'x'.repeat(30_000)])(), []);
  assert.match(String(node.ask('INFO', 'persistence')), /aof_last_write_status:err/);
}

for (const command of ['SHUTDOWN', 'SAVE', 'BGSAVE']) {
  test(`a snapshot is kept if it has writes that the AOF could not take (${command})`, () => {
    const node = nodeWith(10, 'yes');
    overfillAof(node);
    node.ask(command);
    node.advance(2000);
    assert.equal(/The AOF lacks the last 30\d{3} bytes/.test(node.log), command === 'SHUTDOWN');
    node.machine.disk.quotaBytes = Number.POSITIVE_INFINITY;
    assert.equal(node.restart('yes'), 10);
    assert.match(node.log, /Not loading \/dump\.rdb/);
    node.ask('SAVE');
    assert.deepEqual(node.keptKeys(), [11]);
  });
}

for (const command of [['SET', 'k0', 'x'.repeat(40_000)], ['BGREWRITEAOF']]) {
  test(`such a snapshot is still kept after a restart, ${command[0]} and a crash`, () => {
    const node = nodeWith(10, 'yes');
    overfillAof(node);
    node.ask('SHUTDOWN');
    node.machine.disk.quotaBytes = Number.POSITIVE_INFINITY;
    node.restart('yes');
    node.ask(...command);
    node.advance(2000);
    assert.equal(node.restart('yes'), 10);
    node.ask('SAVE');
    assert.deepEqual(node.keptKeys(), [11]);
  });
}

test('such a snapshot is not kept once the AOF has caught up', () => {
  const node = nodeWith(10, 'yes');
  overfillAof(node);
  assert.equal(node.ask('SAVE'), 'OK');
  node.machine.disk.quotaBytes = Number.POSITIVE_INFINITY;
  node.advance(2000);
  assert.equal(node.restart('yes'), 11);
  assert.doesNotMatch(node.log, /Not loading/);
  node.ask('SAVE');
  assert.deepEqual(node.names(), []);
});

test('such a snapshot wins over an AOF that only CONFIG SET enabled', () => {
  const node = nodeWith(10, 'no');
  node.setAof('yes');
  overfillAof(node);
  node.ask('SHUTDOWN');
  node.machine.disk.quotaBytes = Number.POSITIVE_INFINITY;
  assert.equal(node.restart('no'), 11);
});

const increment = '/appendonlydir/appendonly.aof.1.incr.aof';

for (const isFull of [false, true]) {
  test(`an AOF that was cut to nothing is loaded at every start (full disk: ${isFull})`, () => {
    const node = nodeWith(10, 'yes');
    const { disk } = node.machine;
    node.ask('SHUTDOWN');
    const dump = node.content('/dump.rdb');
    const cut = (platform: Platform): undefined => {
      putFile(platform, increment, new Uint8Array(0));
      if (isFull) disk.quotaBytes = disk.usedBytes;
    };
    assert.equal(node.restart('yes', cut), 0);
    node.advance(100);
    disk.quotaBytes = Number.POSITIVE_INFINITY;
    // Writing the same bytes changes the file's status change time, as chown does.
    assert.equal(node.restart('yes', copyIn(dump)), 0);
  });
}

test('a snapshot is kept if the end of the AOF has turned into NUL bytes', () => {
  const node = nodeWith(10, 'yes');
  const { length } = node.content(increment);
  node.fill(20);
  node.ask('SHUTDOWN');
  const damaged = node.content(increment).slice().fill(0, length);
  const damage = (platform: Platform) => putFile(platform, increment, damaged);
  assert.equal(node.restart('yes', damage), 10);
  assert.equal(node.log.match(/Not loading \/dump\.rdb/g)?.length, 1);
  node.ask('SAVE');
  assert.deepEqual(node.keptKeys(), [20]);
});

for (const saves of [false, true]) {
  test(`an AOF that only CONFIG SET enabled is written after every crash (saves: ${saves})`, () => {
    const node = nodeWith(10, 'no');
    if (saves) node.ask('SAVE');
    node.setAof('yes');
    for (const keys of [1000, 1001, 1002, 1003]) {
      if (saves && keys === 1002) node.ask('SAVE');
      node.fill(keys);
      assert.equal(node.restart('no'), keys);
      assert.deepEqual(node.ask('CONFIG', 'GET', 'appendonly'), ['appendonly', 'yes']);
    }
    assert.equal(node.restart('no', copyIn(dumpOf(5))), 5);
    assert.deepEqual(node.ask('CONFIG', 'GET', 'appendonly'), ['appendonly', 'no']);
  });
}

test('a snapshot that was copied in before CONFIG SET enabled the AOF is loaded', () => {
  const node = nodeWith(10, 'no');
  copyIn(dumpOf(5))(node.platform as Platform);
  node.setAof('yes');
  assert.equal(node.restart('no'), 5);
});

test('an AOF that is the only file is loaded and written, although appendonly is no', () => {
  const node = nodeWith(10, 'yes');
  assert.equal(node.restart('no'), 10);
  assert.match(node.log, /although appendonly is no, because there is no RDB file/);
  node.ask('SAVE');
  node.fill(20);
  assert.equal(node.restart('no'), 20);
  node.fill(30);
  node.ask('SHUTDOWN');
  assert.deepEqual([node.restart('no'), node.restart('yes')], [30, 30]);
});

test('a newer AOF is loaded if appendonly is omitted, unless the RDB file was put back', () => {
  const node = nodeWith(10, 'yes');
  node.ask('SAVE');
  for (const keys of [20, 30]) {
    node.fill(keys);
    assert.equal(node.restart('omitted'), keys);
  }
  assert.equal(node.restart('yes'), 30);
  assert.equal(node.restart('omitted', copyIn(node.content('/dump.rdb'))), 10);
});

test('an AOF that the operator has given up is not loaded, even if it is the only file', () => {
  const routines: readonly ((node: Node) => unknown)[] = [
    (node) => node.setAof('no'),
    (node) => [node.setAof('no'), node.ask('BGREWRITEAOF'), node.advance(2000)],
    (node) => [node.setAof('no'), node.ask('SHUTDOWN'), node.machine.disk.unlink('/dump.rdb')],
  ];
  for (const routine of routines) {
    const node = nodeWith(10, 'yes');
    routine(node);
    assert.deepEqual([node.restart('no'), node.restart('no'), node.restart('yes')], [0, 0, 10]);
  }
});

test('a server that is configured without persistence loads no AOF', () => {
  for (const args of [['--appendonly', 'no'], []]) {
    const node = nodeWith(10, 'yes');
    node.machine.stop();
    node.start(['--save', '', ...args]);
    assert(node.isReady());
    assert.equal(node.ask('DBSIZE'), 0);
    assert.equal(node.server?.aof.log.state, 'off');
    assert.equal(node.restart('yes'), 10);
  }
});

test('an emptied AOF that CONFIG SET had enabled outlasts a start on a full disk', () => {
  const node = nodeWith(10, 'no');
  const { disk } = node.machine;
  node.ask('SAVE');
  node.ask('FLUSHDB');
  node.setAof('yes');
  const dump = node.content('/dump.rdb');
  const fill = (): undefined => {
    disk.quotaBytes = disk.usedBytes;
  };
  assert.equal(node.restart('yes', fill), 0);
  disk.quotaBytes = Number.POSITIVE_INFINITY;
  assert.equal(node.restart('yes', copyIn(dump)), 0);
});

test('a snapshot that an embedded database saved is kept if its AOF is cut', () => {
  const node = nodeWith(10, 'yes');
  const { length } = node.content(increment);
  node.fill(20);
  node.ask('SHUTDOWN');
  const cut = node.content(increment).slice(0, length);
  node.prepared = ({ aof }) => {
    aof.whyRequired = 'it is embedded';
  };
  assert.equal(
    node.restart('yes', (platform) => putFile(platform, increment, cut)),
    10,
  );
  assert.equal(node.restart('yes'), 10);
  node.ask('SAVE');
  assert.deepEqual(node.keptKeys(), [20]);
});

test('a snapshot that is put back wins over an AOF that only CONFIG SET enabled', () => {
  for (const isPutBack of [false, true]) {
    const node = nodeWith(10, 'no');
    node.ask('SAVE');
    node.setAof('yes');
    node.ask('FLUSHDB');
    const prepare = isPutBack ? copyIn(node.content('/dump.rdb')) : undefined;
    assert.equal(node.restart('no', prepare), isPutBack ? 10 : 0);
  }
});

test('keys that were deleted before the AOF was enabled stay deleted', () => {
  const node = nodeWith(10, 'no');
  node.ask('SAVE');
  node.ask('FLUSHDB');
  node.advance(10);
  node.setAof('yes');
  assert.equal(node.restart('yes'), 0);
  assert.equal(node.restart('yes'), 0);
});

test('a newer AOF that is not loaded survives saves and rewrites', () => {
  const node = nodeWith(10, 'yes');
  node.ask('SAVE');
  node.fill(1000);
  assert.equal(node.restart('no'), 10);
  assert.match(node.log, /WARNING: Not loading the AOF in \/appendonlydir/);
  node.advance(2000);
  node.ask('SHUTDOWN');
  assert.equal(node.restart('yes'), 1000);
  assert.equal(node.restart('no'), 10);
  node.setAof('yes');
  assert.equal(node.restart('yes'), 10);
  node.machine.stop();
  node.start(['--appendonly', 'yes', '--appenddirname', 'appendonlydir.previous-1']);
  assert(node.isReady());
  assert.equal(node.ask('DBSIZE'), 1000);
});

test('an RDB file that was copied in survives the shutdown', () => {
  const stopped = nodeWith(10, 'yes');
  stopped.ask('SHUTDOWN');
  assert.equal(stopped.restart('yes', copyIn(dumpOf(1000))), 10);
  assert.match(stopped.log, /WARNING: Not loading \/dump\.rdb/);
  const running = nodeWith(10, 'no');
  copyIn(dumpOf(1000))(running.platform as Platform);
  for (const node of [stopped, running]) {
    node.ask('SHUTDOWN');
    assert.deepEqual(node.keptKeys(), [1000]);
  }
});

test('the number of copies is bounded, and small ones do not displace the full one', () => {
  const node = nodeWith(10, 'no');
  for (const keys of [1000, 1, 2, 3, 4]) {
    copyIn(dumpOf(keys))(node.platform as Platform);
    node.ask('SAVE');
    node.advance(10);
  }
  assert.deepEqual(node.keptKeys(), [1000, 3, 4]);
});

for (const load of ['disabled', 'swapdb', 'flushdb']) {
  test(`REPLICAOF on the wrong server keeps the data in the background (${load})`, () => {
    const node = nodeWith(1000, 'no');
    node.ask('CONFIG', 'SET', 'repl-diskless-load', load, 'repl-timeout', 15);
    node.ask('CONFIG', 'SET', 'rdb-key-save-delay', 70_000);
    node.followStranger();
    node.advance(3000);
    assert.equal(node.server?.snapshots.running, 'previous');
    assert.match(String(node.ask('DBSIZE')), load === 'swapdb' ? /LOADING/ : /^1000$/);
    node.advance(75_000);
    assert.equal(node.ask('DBSIZE'), 1);
    assert.deepEqual(node.keptKeys(), [1000]);
    assert.equal(node.log.match(/sync started/g)?.length, 1);
    const line = /kept0:cause=replaced-data,time=\S+Z,bytes=\d+,name=dump\.rdb\.previous-\S+Z\r\n$/;
    assert.match(String(node.ask('INFO', 'kept')), line);
  });

  test(`a promotion during the copy cancels it and the sync (${load})`, () => {
    const node = nodeWith(1000, 'no');
    node.ask('CONFIG', 'SET', 'repl-diskless-load', load, 'rdb-key-save-delay', 5000);
    node.followStranger();
    node.advance(2000);
    // A swapdb replica is loading, and refuses the command.
    const isPromoted = node.ask('REPLICAOF', 'NO', 'ONE') === 'OK';
    assert.equal(isPromoted, load !== 'swapdb');
    node.advance(10_000);
    assert.equal(node.ask('DBSIZE'), isPromoted ? 1000 : 1);
    assert.equal(node.names(/temp|previous/).length, isPromoted ? 0 : 1);
  });

  test(`a copy that does not fit is given up with a warning (${load})`, () => {
    const node = nodeWith(1000, 'no');
    node.ask('CONFIG', 'SET', 'repl-diskless-load', load);
    node.machine.disk.quotaBytes = 2000;
    node.followStranger();
    node.advance(3000);
    assert.equal(node.ask('DBSIZE'), 1);
    assert.match(node.log, /WARNING: .*No copy can be kept: .*No space left/);
    assert.match(String(node.ask('INFO', 'stats')), /kept_files_dropped:1/);
    assert.deepEqual(node.names(/temp|previous/), []);
  });
}

const writers: Readonly<Record<string, (node: Node) => unknown>> = {
  SAVE: (node) => node.ask('SAVE'),
  BGSAVE: (node) => node.ask('BGSAVE'),
  'an AOF rewrite': (node) => node.ask('BGREWRITEAOF'),
  'the AOF': (node) => node.ask('SET', 'k0', 'x'.repeat(150_000)),
  'a full sync': (node) => {
    node.ask('CONFIG', 'SET', 'previous-data-copies', 0, 'appendonly', 'no');
    node.followStranger(12_000);
  },
};

for (const [name, write] of Object.entries(writers)) {
  test(`on a full disk, only as many kept files as needed give way to ${name}`, () => {
    const node = nodeWith(12_000, 'yes');
    node.ask('CONFIG', 'SET', 'appendfsync', 'always');
    const copies = [1, 2, 3].map((day) => `dump.rdb.previous-2020010${day}T000000.000Z`);
    const others = ['lost-writes-1-0-0-9-1.aof', 'other.rdb.previous-20200101T000000.000Z'];
    for (const file of [...copies, ...others]) {
      putFile(node.platform as Platform, `/${file}`, new Uint8Array(100_000));
    }
    node.machine.disk.quotaBytes = node.machine.disk.usedBytes + 1000;
    write(node);
    node.advance(3000);
    assert.deepEqual(node.names(/previous|lost/), [copies[2], ...others]);
    assert.doesNotMatch(node.log, /error/i);
    assert.match(String(node.ask('INFO', 'stats')), /kept_files_dropped:2/);
    assert.equal(node.restart(node.names(/^dump.rdb$/).length > 0 ? 'no' : 'yes'), 12_000);
  });
}

for (const command of ['SAVE', 'BGSAVE', 'BGREWRITEAOF']) {
  // Only the smaller file's missing part can be held in memory.
  for (const valueBytes of [50, 3000]) {
    test(`${command} deletes a kept copy only if it then fits (${valueBytes}-byte values)`, () => {
      const node = new Node(1);
      const { disk } = node.machine;
      node.start(['--enable-debug-command', 'yes', '--rdbcompression', 'no', '--save', '']);
      assert(node.isReady());
      node.ask('DEBUG', 'POPULATE', 5000, 'key', valueBytes);
      node.ask('SAVE');
      const { length } = node.content('/dump.rdb');
      const copy = new Uint8Array(Math.floor(0.8 * length));
      putFile(node.platform as Platform, '/dump.rdb.previous-20200101T000000.000Z', copy);
      for (const fits of [false, true]) {
        const logAt = node.log.length;
        disk.quotaBytes = disk.usedBytes + Math.floor((fits ? 0.3 : 0.1) * length);
        node.ask(command);
        node.advance(3000);
        assert.equal(node.names(/previous/).length, fits ? 0 : 1);
        assert.equal(node.log.includes('No space left', logAt), !fits);
      }
    });
  }
}

test('a copy is kept if it just fits, and displaces no ledger if it does not', () => {
  for (const share of [1.1, 0.1]) {
    const node = nodeWith(12_000, 'no');
    const { disk } = node.machine;
    node.ask('SAVE');
    node.ask('CONFIG', 'SET', 'rdb-key-save-delay', 200);
    putFile(node.platform as Platform, '/lost-writes-1-0-0-9-1.aof', new Uint8Array(70_000));
    disk.quotaBytes = disk.usedBytes + Math.ceil(share * node.content('/dump.rdb').length);
    node.followStranger();
    node.advance(8000);
    assert.equal(node.ask('DBSIZE'), 1);
    assert.deepEqual(node.keptKeys(), share > 1 ? [12_000] : []);
    assert.equal(node.names(/lost-writes-1-/).length, 1);
  }
});

for (const fits of [true, false]) {
  test(`a new copy displaces an older one only if it then fits (${fits})`, () => {
    const node = nodeWith(12_000, 'no');
    const { disk } = node.machine;
    const older = 'dump.rdb.previous-20200101T000000.000Z';
    node.ask('SAVE');
    putFile(node.platform as Platform, `/${older}`, new Uint8Array(70_000));
    disk.quotaBytes = disk.usedBytes + node.content('/dump.rdb').length - (fits ? 60_000 : 71_000);
    node.followStranger();
    node.advance(3000);
    assert.equal(node.ask('DBSIZE'), 1);
    if (fits) assert.deepEqual(node.keptKeys(), [12_000]);
    else assert.deepEqual(node.names(/temp|previous/), [older]);
    assert.match(String(node.ask('INFO', 'stats')), /kept_files_dropped:1/);
  });
}

for (const [command, path, change] of [
  ['CONFIG REWRITE', '/redis.conf', /maxclients 77/],
  ['ACL SAVE', '/users.acl', /user alice/],
] as const) {
  test(`on a full disk, ${command} keeps the old file, unless a kept file can give way`, () => {
    const node = new Node(1);
    const { disk } = node.machine;
    const text = (): string => String.fromCharCode(...node.content(path));
    node.configFile = '/redis.conf';
    node.start([], (platform) => {
      platform.disk.replaceTextNow('/redis.conf', 'aclfile /users.acl\n');
      platform.disk.replaceTextNow('/users.acl', 'user bob\n');
      return platform;
    });
    assert(node.isReady(), node.log);
    node.ask('CONFIG', 'SET', 'maxclients', 77);
    node.ask('ACL', 'SETUSER', 'alice');
    const before = [text(), node.names(/./)];
    disk.quotaBytes = disk.usedBytes + 5;
    assert.match(String(node.ask(...command.split(' '))), /^-ERR/);
    assert.match(node.log, /No space left on device/);
    assert.deepEqual([text(), node.names(/./)], before);

    disk.quotaBytes += 70_000;
    putFile(node.platform as Platform, '/dump.rdb.ignored', new Uint8Array(70_000));
    node.advance(1100);
    assert.equal(node.ask(...command.split(' ')), 'OK');
    assert.match(text(), change);
    assert.deepEqual(node.names(/ignored/), []);
  });
}

test('DEBUG RELOAD of a truncated file replies with an error', () => {
  const node = new Node(1);
  node.start(['--enable-debug-command', 'yes']);
  assert(node.isReady());
  copyIn(dumpOf(100).slice(0, -100))(node.platform as Platform);
  assert.match(String(node.ask('DEBUG', 'RELOAD', 'NOSAVE')), /^-ERR Error trying to load/);
  assert.equal(node.ask('SET', 'k', 1), 'OK');
});

test('a server without persistence writes no copy', () => {
  const node = nodeWith(1000, 'no');
  node.ask('CONFIG', 'SET', 'save', '');
  node.followStranger();
  node.advance(3000);
  assert.equal(node.ask('DBSIZE'), 1);
  assert.deepEqual(node.names(), []);
});

test('a replica that stops between its sync and its AOF rewrite loads the synced data', () => {
  const node = nodeWith(10, 'yes');
  node.ask('CONFIG', 'SET', 'rdb-key-save-delay', 1_000_000);
  node.followStranger();
  assert(node.world.runUntil(() => node.server?.aof.log.state === 'starting', 60_000_000));
  node.machine.crash();
  assert.equal(node.restart('yes'), 1);
});

test('a replica that cannot restart its AOF after a sync tries again', () => {
  const node = new Node(1);
  let faults = 2;
  node.start(['--appendonly', 'yes'], (platform) => ({
    ...platform,
    disk: new FaultyDisk(platform.disk, (call, path) => {
      const fails = call === 'open' && /temp-.*incr/.test(path) && faults-- > 0;
      return fails ? { failure: failure('EMFILE'), doneBytes: 0 } : undefined;
    }),
  }));
  assert(node.isReady());
  node.followStranger();
  node.advance(3000);
  assert.match(String(node.ask('INFO', 'persistence')), /aof_last_bgrewrite_status:err/);
  node.advance(10_000);
  assert.equal(node.server?.aof.log.state, 'on');
});

test('an AOF that a transaction enables during a rewrite has all later writes', () => {
  const node = nodeWith(10, 'no');
  node.ask('CONFIG', 'SET', 'rdb-key-save-delay', 300_000);
  // This leaves a temporary incremental file behind.
  node.setAof('yes');
  node.setAof('no');
  node.send(['BGREWRITEAOF'], ['MULTI'], ['CONFIG', 'SET', 'appendonly', 'yes'], ['EXEC']);
  node.answers(4);
  node.advance(10_000);
  node.fill(20);
  assert.equal(node.restart('yes'), 20);
});

test('the keys of a lost slot are on disk before their deletion can begin', () => {
  const node = new Node(1);
  node.start(['--cluster-enabled', 'yes']);
  assert(node.isReady());
  node.ask('CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
  node.advance(3000);
  node.ask('MSET', ...Array.from({ length: 4000 }, (_, i) => `{a}${i}`));
  const slot = Number(node.ask('CLUSTER', 'KEYSLOT', 'a'));
  node.server?.replication.ledger.saveLostSlots([slot], String(slot));
  node.machine.crash();
  const ledger = node.content(`/${node.names(/^lost-writes/)[0]}`);
  const replay = (platform: Platform): undefined => putFile(platform, '/appendonly.aof', ledger);
  assert.equal(new Node(1).restart('yes', replay), 2000);
});

test('temporary files are removed at start-up, unless they are still being written', () => {
  const node = new Node(1);
  const dead = ['temp-7-1.rdb', 'temp-7.rdb', 'temp-1700000000.7.rdb', 'temp-rewriteaof-bg-7.aof'];
  const others = ['temp-8-1.rdb', 'temp-mine.rdb'];
  node.restart('no', (platform) => {
    for (const name of [...dead, ...others]) putFile(platform, `/${name}`, new Uint8Array(1));
  });
  node.advance(1000);
  putFile(node.platform as Platform, `/${others[0]}`, new Uint8Array(2));
  node.advance(10_000);
  assert.deepEqual(node.names(/^temp/), others);
});

test('a Raft group starts from the newer AOF, although the RDB file was copied last', () => {
  const node = nodeWith(10, 'yes');
  node.ask('SAVE');
  node.fill(1000);
  node.machine.stop();
  node.advance(2000);
  node.start(['--raft-members', `${node.machine.address}:6379`], (platform) => {
    for (const path of ['/.dump.rdb.state', '/dump.rdb'])
      putFile(platform, path, node.content(path));
  });
  node.advance(5000);
  assert.equal(node.ask('DBSIZE'), 1000);
});

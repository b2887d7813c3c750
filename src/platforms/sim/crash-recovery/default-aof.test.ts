/** A server without options keeps its writes, and the routines of a server without an AOF work. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Failure, failure } from '../../../common/platform/failure.ts';
import { holderText, type Locks, lockedCode } from '../../../common/platform/locks.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { FaultyDisk } from '../platform/faulty-disk.ts';
import { putFile, SimServer } from '../testing.ts';

type Prepare = (platform: Platform) => Platform | undefined;

class Plain extends SimServer {
  override persistence = [];

  /**
   * Kills the server if it runs, and starts it. Returns its key count, or undefined if it exits.
   */
  restart(args: readonly string[] = [], prepare?: Prepare): unknown {
    if (this.machine.isRunning) this.machine.stop();
    this.machine.lines.length = 0;
    this.advance(10);
    this.start(args, prepare);
    return this.isReady() ? this.ask('DBSIZE') : undefined;
  }

  fill(keys: number): void {
    assert.equal(this.ask('MSET', ...Array.from({ length: 2 * keys }, (_, i) => `k${i}`)), 'OK');
  }

  get hasAof(): boolean {
    return this.server?.aof.log.state === 'on';
  }

  paths(directory = ''): string[] {
    const names = this.machine.disk.readDirectory(directory || '/');
    if (names instanceof Failure) return [directory];
    return names.flatMap((name) => this.paths(`${directory}/${name}`));
  }
}

/** The RDB file has 10 keys, and the AOF has 20. */
function plainServer(seed = 1, args: readonly string[] = []): Plain {
  const node = new Plain(seed);
  node.restart(args);
  node.fill(10);
  node.ask('SAVE');
  node.fill(20);
  return node;
}

function dumpOf(keys: number): Prepare {
  const node = new Plain(1);
  node.restart(['--save', '']);
  node.fill(keys);
  node.ask('SAVE');
  return (platform) => putFile(platform, '/dump.rdb', node.content('/dump.rdb'));
}

test('a server without options loses no write in a crash, and warns of nothing', () => {
  const node = new Plain(1);
  node.restart();
  for (const [i, command] of ['PING', 'SAVE', 'BGREWRITEAOF', 'SHUTDOWN', 'BGSAVE'].entries()) {
    node.fill(i + 1);
    node.ask(command);
    assert.equal(node.restart(), i + 1);
    assert.doesNotMatch(node.machine.lines.join('\n'), /Not loading|Loading \//);
  }
  assert.doesNotMatch(node.paths().join(), /previous/);
});

for (const args of [
  ['--save', ''],
  ['--save', '3600 1'],
  ['--appendonly', 'no'],
]) {
  test(`with ${args.join(' ')}, it writes no AOF and no record`, () => {
    const node = plainServer(1, args);
    assert.deepEqual(node.paths(), ['/dump.rdb']);
    assert.equal(node.restart(args), 10);
    assert.equal(node.restart(), 10);
    node.fill(30);
    assert.equal(node.restart(), 30);
  });

  test(`after a shutdown, ${args.join(' ')} takes over all data without the AOF`, () => {
    const node = plainServer();
    node.ask('SHUTDOWN');
    assert.deepEqual([node.restart(args), node.hasAof], [20, false]);
    node.fill(30);
    node.ask('SHUTDOWN', 'SAVE');
    assert.equal(node.restart(), 30);
  });
}

test('an RDB file that Redis has saved after a shutdown is loaded, and the AOF is kept', () => {
  const node = plainServer();
  node.ask('SHUTDOWN');
  assert.equal(node.restart([], dumpOf(50)), 50);
  assert.equal(node.restart(), 50);
  assert.equal(
    node.restart(['--appenddirname', 'appendonlydir.previous-1', '--appendonly', 'yes']),
    20,
  );
});

for (const [doubt, prepare, rdbKeys] of [
  ['another RDB file after a crash', dumpOf(50), 50],
  ['no record', (({ disk }) => void disk.unlinkNow('/.dump.rdb.state')) as Prepare, 10],
] as const) {
  for (const choice of ['aof', 'rdb']) {
    test(`with ${doubt}, the server waits for a choice (${choice})`, () => {
      const node = plainServer();
      assert.deepEqual([node.restart([], prepare), node.restart()], [undefined, undefined]);
      assert.match(node.machine.lines.join(), /--appendonly yes.*move \/appendonlydir away/);
      if (choice === 'aof') node.restart(['--appendonly', 'yes']);
      else node.machine.disk.rename('/appendonlydir', '/away');
      assert.equal(node.restart(), choice === 'aof' ? 20 : rdbKeys);
    });
  }
}

for (const [args, keys] of [
  [[], 20],
  [['--save', '3600 1'], 20],
  [['--appendonly', 'no'], 10],
] as const) {
  test(`a copy without times has ${keys} keys with [${args}], in any order of the files`, () => {
    for (const isReversed of [false, true]) {
      const node = plainServer();
      node.machine.stop();
      for (const path of isReversed ? node.paths().reverse() : node.paths()) {
        node.advance(7);
        node.machine.disk.setModified(path, node.world.wallMs);
      }
      assert.equal(node.restart(args), keys);
    }
  });
}

test('a copy that has rounded the times to even seconds has touched no file', () => {
  for (let delayMs = 0; delayMs < 2000; delayMs += 500) {
    const node = plainServer();
    node.advance(700 + delayMs);
    node.ask('SAVE');
    node.fill(30);
    node.machine.stop();
    const { disk } = node.machine.boot();
    for (const path of node.paths()) {
      const stat = disk.statNow(path);
      assert(!(stat instanceof Failure));
      node.machine.disk.setModified(path, 2000 * Math.ceil(stat.modifiedMs / 2000));
    }
    assert.equal(node.restart(), 30);
  }
});

for (const [end, isCopied, keys] of [
  ['SHUTDOWN', false, undefined],
  ['SHUTDOWN', true, undefined],
  ['SAVE', true, undefined],
  // A power failure explains this one.
  ['SAVE', false, 30],
] as const) {
  test(`an older AOF without a visible touch, after ${end} (copied: ${isCopied})`, () => {
    const node = plainServer();
    const increment = '/appendonlydir/appendonly.aof.1.incr.aof';
    const older = node.content(increment).slice();
    node.fill(30);
    node.ask(end);
    const putBack: Prepare = (platform) => {
      for (const path of isCopied ? node.paths() : []) {
        node.machine.disk.setModified(path, node.world.wallMs);
      }
      return putFile(platform, increment, older);
    };
    assert.deepEqual([node.restart([], putBack), node.restart()], [keys, keys]);
    if (keys !== undefined) return;
    assert.match(node.machine.lines.join(), /the AOF is shorter than the last run left it/);
    assert.deepEqual([node.restart(['--appendonly', 'yes']), node.restart()], [20, 20]);
  });
}

test('an AOF that has lost its base is not replaced by an older RDB file', () => {
  const base = '/appendonlydir/appendonly.aof.1.base.rdb';
  const damages: Prepare[] = [
    (platform) => putFile(platform, base, new Uint8Array(0)),
    ({ disk }) => void disk.unlinkNow(base),
  ];
  for (const damage of damages) {
    const node = plainServer();
    node.ask('SAVE');
    node.ask('SET', 'last', 1);
    assert.equal(node.restart([], damage), undefined);
  }
});

/** Makes it seem that the server with port 6380 is using the usual AOF. */
function besideAnother(platform: Platform): Platform {
  const { locks } = platform;
  const take: Locks['take'] = (path, detail, done) => {
    if (path.includes('dump')) locks.take(path, detail, done);
    else done(new Failure(lockedCode, holderText(1, 'host', 'port 6380')));
  };
  return { ...platform, locks: { take, takeNow: (path, detail) => locks.takeNow(path, detail) } };
}

for (const end of ['PING', 'SHUTDOWN']) {
  test(`a server whose AOF another one has taken never starts with less data (${end})`, () => {
    const node = plainServer();
    node.ask(end);
    if (node.machine.isRunning) node.machine.stop();
    node.start(['--port', '6380']);
    assert(node.isReady());
    assert.equal(node.restart([], besideAnother), end === 'SHUTDOWN' ? 20 : undefined);
    assert.equal(/start this server first/.test(node.machine.lines.join()), end === 'PING');
    assert.equal(node.restart(), 20);
  });
}

for (const end of ['stop', 'crash'] as const) {
  test(`a ${end} at any change of a file, in a first start or a save, leaves no doubt`, () => {
    const dump = dumpOf(10);
    for (let changes = 0, isComplete = false; !isComplete; changes++) {
      const node = new Plain(changes);
      const { machine } = node;
      const booted = machine.boot();
      dump(booted);
      booted.disk.replaceTextNow('/dump.rdb', String.fromCharCode(...node.content('/dump.rdb')));
      let left = changes;
      const fault = (call: string) => {
        if (machine.isRunning && /write|rename|sync/.test(call) && left-- === 0) machine[end]();
        return machine.isRunning ? undefined : { failure: failure('EIO'), doneBytes: 0 };
      };
      const args = ['--appendfsync', 'always'];
      node.restart(args, (platform) => ({
        ...platform,
        disk: new FaultyDisk(platform.disk, fault),
      }));
      let acknowledged = 10;
      for (const command of ['SAVE', 'BGSAVE']) {
        if (machine.isRunning) node.ask(command);
        if (machine.isRunning && node.ask('SET', command, 1) === 'OK') acknowledged++;
      }
      node.advance(500);
      isComplete = machine.isRunning;
      const keys = Number(node.restart(args));
      assert(keys === acknowledged || keys === acknowledged + 1, machine.lines.join('\n'));
    }
  });
}

test('CONFIG REWRITE keeps the AOF on, although it adds save points', () => {
  const node = new Plain(1);
  node.configFile = '/redis.conf';
  node.restart([], ({ disk }) => void disk.replaceTextNow('/redis.conf', 'maxclients 100\n'));
  assert.doesNotMatch(String(node.ask('INFO', 'config')), /appendonly/);
  assert.equal(node.ask('CONFIG', 'REWRITE'), 'OK');
  node.ask('SHUTDOWN');
  assert.deepEqual([node.restart(), node.hasAof], [0, true]);
});

test('servers with different RDB files do not share an AOF, even if they take turns', () => {
  const node = plainServer();
  const other = ['--dbfilename', 'other.rdb'];
  assert.equal(node.restart([...other, '--save', '3600 1']), 0);
  assert.equal(node.restart(other), 0);
  node.fill(3);
  assert.deepEqual([node.restart(), node.restart(other), node.restart()], [20, 3, 20]);
});

test('in a directory that it cannot write to, the server starts from its RDB file', () => {
  const node = new Plain(1);
  const keys = node.restart([], (platform) => {
    dumpOf(5)(platform);
    const refusal = { failure: failure('EACCES'), doneBytes: 0 };
    const fault = (call: string, path: string) =>
      call === 'open' && !path.endsWith('dump.rdb') ? refusal : undefined;
    return { ...platform, disk: new FaultyDisk(platform.disk, fault) };
  });
  assert.deepEqual([keys, node.hasAof], [5, false]);
  assert.match(node.machine.lines.join(), /The data set cannot be saved/);
});

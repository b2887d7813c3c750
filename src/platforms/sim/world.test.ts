/**
 * Features specific to the simulator: stopping and crashing machines, partitions and clock skew.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../common/base/bytes.ts';
import { fc } from '../../common/base/fast-check.conformance.ts';
import type { File } from '../../common/platform/disk.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { Connection, ConnectionHandler } from '../../common/platform/network.ts';
import type { Platform } from '../../common/platform/platform.ts';
import { succeeded } from '../../common/platform/trial.conformance.ts';
import type { Machine } from './machine.ts';
import { World } from './world.ts';

const secondUs = 1_000_000;

interface End extends ConnectionHandler {
  text: string;
  reason: string | undefined;
  connection: Connection;
}

function endOf(connection: Connection): End {
  const end: End = {
    connection,
    text: '',
    reason: undefined,
    received(bytes, length) {
      end.text += latin1(bytes, 0, length);
    },
    drained() {},
    closed(reason) {
      end.reason = reason;
    },
  };
  connection.handler = end;
  return end;
}

/** Two machines with one connection between them. */
function joined(seed: number): { world: World; a: Machine; b: Machine; near: End; far: End } {
  const world = new World(seed);
  const [a, b] = [world.addMachine('a'), world.addMachine('b')];
  const ends: End[] = [];
  b.boot().network.listen(
    { host: b.address, port: 7000, backlog: 8 },
    (connection) => ends.push(endOf(connection)),
    () => {},
  );
  const noHandler: ConnectionHandler = { received() {}, drained() {}, closed() {} };
  a.boot().network.connect({ host: b.address, port: 7000 }, noHandler, (result) => {
    ends.push(endOf(succeeded(result)));
  });
  assert.ok(world.runUntil(() => ends.length === 2, secondUs));
  const [far, near] = ends;
  return { world, a, b, near, far };
}

function send(end: End, text: string): void {
  end.connection.write(latin1Bytes(text), 0, text.length);
}

function rest(world: World): void {
  world.runUntil(() => false, 300 * secondUs);
}

function append(disk: Platform['disk'], path: string): File {
  return succeeded(disk.openNow(path, 'append'));
}

function add(file: File, text: string): void {
  file.writeNow(latin1Bytes(text), 0, text.length);
}

function contentOf(machine: Machine, path: string): string | undefined {
  const bytes = machine.disk.contentOf(path);
  return bytes === undefined ? undefined : latin1(bytes, 0, bytes.length);
}

test('a one-way partition holds bytes back in one direction, and healing delivers in order', () => {
  const { world, a, b, near, far } = joined(1);
  world.wire.cut(a, b);
  send(near, 'one ');
  send(far, 'still open');
  rest(world);
  assert.deepEqual([near.text, far.text], ['still open', '']);
  send(near, 'two ');
  world.wire.heal(a, b);
  send(near, 'three');
  rest(world);
  assert.equal(far.text, 'one two three');
});

test('a scheduled break lets exactly its number of bytes through, even at the end of a write', () => {
  for (let seed = 1; seed <= 20; seed++) {
    for (let afterBytes = 1; afterBytes < 8; afterBytes++) {
      const { world, a, b, near, far } = joined(seed);
      world.wire.snip(a, b, afterBytes);
      send(near, 'abcd');
      rest(world);
      if (near.reason === undefined) send(near, 'efgh');
      rest(world);
      assert.equal(far.text, 'abcdefgh'.slice(0, afterBytes));
      assert.equal(far.reason, 'Connection reset by peer');
    }
  }
});

test('bytes stay in order across any partitions', async () => {
  await fc.assert(
    fc.property(
      fc.nat(),
      fc.array(fc.constantFrom('cut', 'heal', 'send', 'wait')),
      (seed, acts) => {
        const { world, a, b, near, far } = joined(seed);
        let sent = '';
        for (const act of acts) {
          if (act === 'cut') world.wire.cut(a, b);
          else if (act === 'heal') world.wire.heal(a, b);
          else if (act === 'wait') world.step();
          else {
            const text = `<${sent.length}>`;
            send(near, text);
            sent += text;
          }
        }
        world.wire.heal(a, b);
        rest(world);
        assert.equal(far.text, sent);
      },
    ),
    { numRuns: 100 },
  );
});

test('a program that is stopped closes its connections, and runs nothing more', () => {
  const { world, a, near, far } = joined(2);
  let isLate = false;
  const machine = world.addMachine('c');
  machine.boot().clock.after(10, () => {
    isLate = true;
  });
  machine.stop();
  a.stop();
  rest(world);
  assert.equal(isLate, false);
  assert.deepEqual([near.reason, far.reason], [undefined, '']);
});

test('a machine without power is silent, and resets old connections once it is back', () => {
  const { world, a, near, far } = joined(3);
  a.crash();
  send(far, 'anybody?');
  rest(world);
  assert.equal(far.reason, undefined);
  a.boot();
  send(far, 'anybody now?');
  rest(world);
  assert.equal(far.reason, 'Connection reset by peer');
  assert.equal(near.reason, undefined);
});

test('pending connection attempts reach a machine that comes back', () => {
  const world = new World(5);
  const [client, server] = [world.addMachine('client'), world.addMachine('server')];
  server.boot();
  server.crash();
  let reachedUs = 0;
  const to = { host: server.address, port: 7 };
  const handler: ConnectionHandler = { received() {}, drained() {}, closed() {} };
  client.boot().network.connect(to, handler, () => {
    reachedUs = world.nowUs;
  });
  const nothing = (): void => {};
  world.after(4 * secondUs, () => {
    server.boot().network.listen({ host: '0.0.0.0', port: 7, backlog: 1 }, nothing, nothing);
  });
  assert.ok(world.runUntil(() => reachedUs > 0, 60 * secondUs));
  assert.ok(reachedUs > 4 * secondUs && reachedUs < 8 * secondUs, `${reachedUs}`);
});

test('connecting to a machine without power times out, to a stopped program is refused', () => {
  const world = new World(4);
  const [a, b] = [world.addMachine('a'), world.addMachine('b')];
  const { network } = a.boot();
  const codes: unknown[] = [];
  const handler: ConnectionHandler = { received() {}, drained() {}, closed() {} };
  const connect = (): void => {
    network.connect({ host: b.address, port: 7000 }, handler, (result) =>
      codes.push(result instanceof Failure ? result.code : 'connected'),
    );
    rest(world);
  };
  connect();
  b.boot();
  b.crash();
  connect();
  assert.deepEqual(codes, ['ECONNREFUSED', 'ETIMEDOUT']);
});

test('a crash keeps the synced data and a prefix of the rest', () => {
  const lengths = new Set<number>();
  for (let seed = 0; seed < 60; seed++) {
    const machine = new World(seed).addMachine('a');
    const { disk } = machine.boot();
    const file = append(disk, '/data');
    add(file, 'synced ');
    file.syncNow();
    disk.syncDirectoryNow('/');
    for (const text of ['not ', 'yet ', 'synced']) add(file, text);
    machine.crash();
    const left = contentOf(machine, '/data') ?? '';
    assert.ok('synced not yet synced'.startsWith(left) && left.startsWith('synced '));
    lengths.add(left.length);
  }
  assert.ok(lengths.size > 5, 'also in the middle of a write');
});

test('on some disks, zeros or later writes may follow that prefix', () => {
  const found = { zeros: 0, later: 0 };
  for (let seed = 0; seed < 60; seed++) {
    const machine = new World(seed).addMachine('a');
    machine.disk.remains = ['zeros', 'later'];
    const { disk } = machine.boot();
    const file = append(disk, '/data');
    disk.syncDirectoryNow('/');
    for (const text of ['one', 'two', 'three']) add(file, text);
    machine.crash();
    const left = contentOf(machine, '/data') ?? '';
    assert.match(left, /^(o|\0)?(n|\0)?(e|\0)?(t|\0)?(w|\0)?(o|\0)?[three\0]*$/);
    if (left.endsWith('\0')) found.zeros++;
    else if (/\0(two|three)/.test(left)) found.later++;
  }
  assert.ok(found.zeros > 5 && found.later > 5, JSON.stringify(found));
});

test('truncating at a hole leaves all synced data and a prefix of the rest', () => {
  let holes = 0;
  for (let seed = 0; seed < 30; seed++) {
    const machine = new World(seed).addMachine('a');
    machine.disk.remains = ['later'];
    const { disk } = machine.boot();
    const file = append(disk, '/data');
    add(file, 'synced ');
    file.syncNow();
    disk.syncDirectoryNow('/');
    for (const text of ['one', 'two', 'three']) add(file, text);
    machine.crash();
    const before = contentOf(machine, '/data') ?? '';
    if (before.includes('\0')) holes++;
    machine.disk.truncateAtHoles('/data');
    assert.equal(contentOf(machine, '/data'), before.split('\0')[0]);
    assert.ok(before.startsWith('synced '));
  }
  assert.ok(holes > 5);
});

test('an fsync in progress covers only the writes before it', () => {
  const world = new World(5);
  const machine = world.addMachine('a');
  const { disk } = machine.boot();
  const file = append(disk, '/data');
  disk.syncDirectoryNow('/');
  let isSynced = false;
  add(file, 'before ');
  file.sync(() => {
    isSynced = true;
  });
  world.step();
  add(file, 'x');
  assert.ok(world.runUntil(() => isSynced, secondUs));
  machine.crash();
  assert.ok(['before ', 'before x'].includes(contentOf(machine, '/data') ?? ''));
});

test('a rename is lost in a crash unless its directory was synced', () => {
  const left = new Set<string>();
  for (let seed = 0; seed < 40; seed++) {
    const machine = new World(seed).addMachine('a');
    const { disk } = machine.boot();
    disk.replaceTextNow('/conf', 'old');
    const file = succeeded(disk.openNow('/temp', 'write'));
    add(file, 'new');
    file.syncNow();
    disk.renameNow('/temp', '/conf');
    if (seed % 2 === 0) disk.syncDirectoryNow('/');
    machine.crash();
    left.add(`${seed % 2 === 0 ? 'synced' : 'not synced'}: ${contentOf(machine, '/conf')}`);
  }
  assert.deepEqual([...left].sort(), ['not synced: new', 'not synced: old', 'synced: new']);
});

test('an atomically replaced file survives a crash intact', () => {
  for (let seed = 0; seed < 20; seed++) {
    const machine = new World(seed).addMachine('a');
    machine.boot().disk.replaceTextNow('/conf', 'port 7000\n');
    machine.crash();
    assert.equal(contentOf(machine, '/conf'), 'port 7000\n');
  }
});

test('after a crash an overwritten file has its old content or a prefix of the changes', () => {
  for (let seed = 0; seed < 40; seed++) {
    const machine = new World(seed).addMachine('a');
    const { disk } = machine.boot();
    disk.replaceTextNow('/data', 'long ago');
    const file = succeeded(disk.openNow('/data', 'write'));
    add(file, 'now');
    machine.crash();
    assert.ok(['long ago', '', 'n', 'no', 'now'].includes(contentOf(machine, '/data') ?? '?'));
  }
});

test('each machine has its own wall clock over one shared time', () => {
  const world = new World(6);
  const [a, b] = [world.addMachine('a'), world.addMachine('b')];
  b.clockSkewMs = -5000;
  const [near, far] = [a.boot().clock, b.boot().clock];
  assert.equal(near.nowMs() - far.nowMs(), 5000);
  assert.equal(near.monotonicUs(), far.monotonicUs());
});

test('a signal is delivered to a program that handles it, and terminates any other', () => {
  const world = new World(7);
  const [a, b] = [world.addMachine('a'), world.addMachine('b')];
  const got: string[] = [];
  a.boot().host.onSignal('SIGTERM', () => got.push('SIGTERM'));
  b.boot();
  a.signal('SIGTERM');
  b.signal('SIGTERM');
  rest(world);
  assert.deepEqual([got, a.isRunning, b.isRunning], [['SIGTERM'], true, false]);
});

test('a disk with a quota accepts a small file when a large one does not fit', () => {
  const machine = new World(12).addMachine('a');
  const { disk } = machine.boot();
  machine.disk.quotaBytes = 100;
  const write = (path: string, bytes: number): number | Failure => {
    const file = disk.openNow(path, 'write');
    assert.ok(!(file instanceof Failure));
    return file.writeNow(new Uint8Array(bytes), 0, bytes);
  };
  assert.equal(write('large', 90), 90);
  assert.equal(write('small', 20), 10);
  assert.ok(write('more', 1) instanceof Failure);
  assert.ok(disk.replaceTextNow('text', 'text') instanceof Failure);
  assert.deepEqual(disk.readDirectoryNow('/'), ['large', 'more', 'small']);
  disk.unlinkNow('large');
  assert.equal(disk.replaceTextNow('text', 'text'), undefined);
});

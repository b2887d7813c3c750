/** The AOF of a complete server under power failures and disk errors. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import { failure } from '../../../common/platform/failure.ts';
import { type Fault, type FaultOf, FaultyDisk } from '../platform/faulty-disk.ts';
import { digestOf, SimServer, someUnit } from '../testing.ts';

const on = ['--appendonly', 'yes', '--enable-debug-command', 'yes'];

const full: Fault = { failure: failure('ENOSPC'), doneBytes: 0 };

/** Starts the server on a disk whose calls fail according to `faultOf`. */
function startOn(server: SimServer, args: readonly string[], faultOf: FaultOf): void {
  server.start(args, (platform) => ({
    ...platform,
    disk: new FaultyDisk(platform.disk, faultOf),
  }));
}

test('with appendfsync always no acknowledged change is lost, whenever the power is cut', () => {
  for (let seed = 100; seed < 100 + repetitions(15); seed++) {
    const random = new Prng(seed);
    const server = new SimServer(seed);
    server.start([...on, '--appendfsync', 'always']);
    assert(server.isReady());
    let acknowledged = 0;
    let crashed = false;
    server.world.after(1 + random.below(60_000), () => {
      crashed = true;
      server.machine.crash();
    });
    while (!crashed) {
      const count = 1 + random.below(8);
      server.send(...Array.from({ length: count }, () => ['INCR', 'n'] as const));
      for (const answer of server.answers(count)) acknowledged = Number(answer);
    }
    server.start([...on, '--appendfsync', 'always']);
    assert(server.isReady());
    const found = Number(server.ask('GET', 'n'));
    assert(found >= acknowledged, `seed ${seed}: ${found} of ${acknowledged}`);
  }
});

test('with appendfsync everysec a crash leaves a whole number of units, two seconds old at most', () => {
  for (let seed = 200; seed < 200 + repetitions(8); seed++) {
    const random = new Prng(seed);
    const server = new SimServer(seed);
    server.start(on);
    assert(server.isReady());
    const digests: string[] = [digestOf(server)];
    const times: number[] = [server.world.nowUs];
    const units = 20 + random.below(60);
    for (let i = 0; i < units; i++) {
      const unit = someUnit(random);
      server.send(...unit);
      server.answers(unit.length);
      digests.push(digestOf(server));
      times.push(server.world.nowUs);
      server.advance(random.below(200));
    }
    const crashUs = server.world.nowUs;
    server.machine.crash();
    server.start(on);
    assert(server.isReady());
    const kept = digests.lastIndexOf(digestOf(server));
    const promised = times.findLastIndex((us) => us < crashUs - 2_100_000);
    assert(kept >= promised, `seed ${seed}: ${kept} units of ${units}, promised ${promised}`);
  }
});

test('a killed server loses no acknowledged write', () => {
  for (const policy of ['everysec', 'no']) {
    const server = new SimServer(5);
    const args = [...on, '--appendfsync', policy];
    server.start(args);
    assert(server.isReady());
    for (let i = 1; i <= 50; i++) server.ask('INCR', 'n');
    server.machine.stop();
    server.start(args);
    assert(server.isReady());
    assert.equal(server.ask('GET', 'n'), '50');
  }
});

test('no acknowledged change is lost in a crash while logs are rewritten and switched', () => {
  for (let seed = 300; seed < 300 + repetitions(12); seed++) {
    const random = new Prng(seed);
    const server = new SimServer(seed);
    const args = [...on, '--appendfsync', 'always', '--rdb-key-save-delay', '2000'];
    server.start(args);
    assert(server.isReady());
    let acknowledged = 0;
    let crashed = false;
    server.world.after(1 + random.below(200_000), () => {
      crashed = true;
      server.machine.crash();
    });
    while (!crashed) {
      const count = 1 + random.below(6);
      if (random.chance(0.3)) server.ask('BGREWRITEAOF');
      if (random.chance(0.1)) server.ask('SET', `k${random.below(9)}`, 'v');
      server.send(...Array.from({ length: count }, () => ['INCR', 'n'] as const));
      for (const answer of server.answers(count)) acknowledged = Number(answer);
    }
    server.start(args);
    assert(server.isReady(), `seed ${seed}`);
    const found = Number(server.ask('GET', 'n'));
    assert(found >= acknowledged, `seed ${seed}: ${found} of ${acknowledged}`);
  }
});

/** AOF writes fail while `isFull` is set. */
function startOnDiskThatFills(server: SimServer): { isFull: boolean } {
  const disk = { isFull: false };
  startOn(server, on, (call, path) => {
    return disk.isFull && call === 'write' && path.endsWith('.incr.aof') ? full : undefined;
  });
  return disk;
}

test('while the disk is full, writes are refused with the reason', () => {
  const server = new SimServer(11);
  const disk = startOnDiskThatFills(server);
  assert(server.isReady());
  assert.equal(server.ask('SET', 'a', '1'), 'OK');
  disk.isFull = true;
  const held = server.sendAside(['SET', 'a', '2']);
  server.advance(3000);
  assert.deepEqual(held(), [], 'the client waits');
  const refusal = '-MISCONF Errors writing to the AOF file: No space left on device';
  assert.equal(server.ask('SET', 'a', '3'), refusal);
  assert.equal(server.ask('PING'), refusal);
  assert.equal(server.ask('GET', 'a'), '2');
  assert.match(String(server.ask('INFO', 'persistence')), /aof_last_write_status:err/);
  disk.isFull = false;
  server.advance(500);
  assert.deepEqual(held(), ['OK']);
  assert.equal(server.ask('SET', 'b', '3'), 'OK');
  server.machine.stop();
  server.start(on);
  assert(server.isReady());
  assert.deepEqual(server.ask('MGET', 'a', 'b'), ['2', '3']);
});

test('a long wait for the disk ends for a client that also reads, but not for one that writes', () => {
  const server = new SimServer(11);
  const disk = startOnDiskThatFills(server);
  assert(server.isReady());
  server.ask('CLIENT', 'PAUSE', 100, 'WRITE');
  const writer = server.sendAside(['INCR', 'a']);
  disk.isFull = true;
  server.send(['INCR', 'b']);
  server.advance(3000);
  const reader = server.sendAside(['GET', 'a']);
  server.advance(5000);
  assert.deepEqual([writer(), reader()], [[], []]);
  server.advance(3000);
  assert.deepEqual([writer(), reader()], [[], 'lost']);
  assert.deepEqual(server.ask('MGET', 'a', 'b'), ['1', '1']);
  disk.isFull = false;
  server.advance(500);
  assert.deepEqual(writer(), [1]);
});

test('a reply that waits for the disk is dropped if the AOF is taken from the server', () => {
  const server = new SimServer(11);
  const disk = startOnDiskThatFills(server);
  assert(server.isReady());
  disk.isFull = true;
  const held = server.sendAside(['SET', 'a', '1']);
  server.machine.disk.unlink('/appendonlydir/appendonly.aof.1.incr.aof');
  server.advance(3000);
  assert.equal(held(), 'lost');
});

test('a log that is switched off because its disk is full refuses no writes', () => {
  const server = new SimServer(17);
  const disk = startOnDiskThatFills(server);
  assert(server.isReady());
  disk.isFull = true;
  const held = server.sendAside(['SET', 'a', '1']);
  assert.match(String(server.ask('SET', 'a', '2')), /^-MISCONF Errors writing to the AOF file/);
  assert.equal(server.ask('CONFIG', 'SET', 'appendonly', 'no'), 'OK');
  assert.equal(server.ask('SET', 'a', '3'), 'OK');
  server.advance(3000);
  assert.deepEqual(held(), ['OK']);
  assert.equal(server.ask('SET', 'a', '4'), 'OK');
});

test('after a failed fsync, writes resume when the disk recovers, and nothing is lost', () => {
  const server = new SimServer(14);
  let isBroken = false;
  startOn(server, on, (call) => {
    return isBroken && call === 'sync' ? { failure: failure('EIO'), doneBytes: 0 } : undefined;
  });
  assert(server.isReady());
  isBroken = true;
  assert.equal(server.ask('SET', 'a', '1'), 'OK');
  server.advance(3000);
  const refusal = '-MISCONF Errors writing to the AOF file: Input/output error';
  assert.equal(server.ask('SET', 'a', '2'), refusal);
  isBroken = false;
  server.advance(2000);
  assert.equal(server.ask('SET', 'b', '3'), 'OK');
  server.advance(3000);
  const { lines } = server.machine;
  assert(lines.some((line) => line.includes('AOF fsync error looks solved')));
  assert(lines.some((line) => line.includes('Background AOF rewrite finished successfully')));
  server.machine.crash();
  server.start(on);
  assert(server.isReady());
  assert.deepEqual(server.ask('MGET', 'a', 'b'), ['1', '3']);
});

test('a file whose fsync failed when the next one was opened is replaced by a base', () => {
  const server = new SimServer(15);
  let failures = 1;
  startOn(server, [...on, '--appendfsync', 'no'], (call, path) => {
    const fails = call === 'sync' && path.endsWith('.1.incr.aof') && failures-- > 0;
    return fails ? { failure: failure('EIO'), doneBytes: 0 } : undefined;
  });
  assert(server.isReady());
  assert.equal(server.ask('SET', 'a', '1'), 'OK');
  server.ask('BGREWRITEAOF');
  server.advance(3000);
  assert.equal(failures, 0);
  assert.equal(server.ask('SET', 'a', '2'), 'OK');
  assert.match(String(server.ask('INFO', 'persistence')), /aof_last_write_status:ok/);
});

test('an AOF rewritten while the disk is full contains each change once', () => {
  const server = new SimServer(12);
  let isFull = false;
  let writes = 0;
  startOn(server, on, (call, path) => {
    if (!isFull || call !== 'write' || !path.endsWith('.incr.aof')) return undefined;
    // Part of a command fits, and then nothing more.
    return { ...full, doneBytes: writes++ % 2 === 0 ? 7 : 0 };
  });
  assert(server.isReady());
  for (let round = 0; round < 6; round++) {
    server.ask('INCR', 'n');
    isFull = true;
    server.sendAside(['INCR', 'n']);
    server.ask('BGREWRITEAOF');
    server.advance(300);
    isFull = false;
    server.advance(300);
    server.ask('INCR', 'n');
    if (round % 2 === 0) server.ask('BGREWRITEAOF');
  }
  server.advance(1000);
  const count = server.ask('GET', 'n');
  server.machine.stop();
  server.start(on);
  assert(server.isReady());
  assert.equal(server.ask('GET', 'n'), count);
});

test('no acknowledged write is lost, whichever disk call fails', () => {
  const args = [...on, '--appendfsync', 'always'];
  for (let failing = 0, wasReached = true; wasReached; failing++) {
    const server = new SimServer(400 + failing);
    const random = new Prng(failing);
    let calls = 0;
    startOn(server, args, () => {
      if (calls++ !== failing) return undefined;
      return {
        failure: failure(random.chance(0.5) ? 'EIO' : 'ENOSPC'),
        doneBytes: random.below(9),
      };
    });
    let acknowledged = 0;
    const isReady = server.isReady();
    wasReached = calls > failing;
    if (isReady) {
      for (let i = 0; i < 12 && server.machine.isRunning; i++) {
        if (i === 4 || i === 8) server.ask('BGREWRITEAOF');
        server.send(['INCR', 'n'], ['MULTI'], ['INCR', 'n'], ['INCR', 'n'], ['EXEC']);
        const exec = server.answers(5)[4];
        if (Array.isArray(exec)) acknowledged = Number(exec[1]);
      }
      server.advance(300);
      // An idle server checks its files on every tick, so later calls would never end.
      wasReached = calls > failing;
      // Include the replies that were in flight when the server exited.
      for (const answer of server.answers(5).flat()) {
        if (typeof answer === 'number') acknowledged = Math.max(acknowledged, answer);
      }
    }
    if (server.machine.isRunning) server.machine.crash();
    else server.machine.disk.crash();
    server.start(args);
    assert(server.isReady(), `call ${failing}`);
    const found = Number(server.ask('GET', 'n') ?? 0);
    assert(found >= acknowledged && found % 3 !== 2, `call ${failing}: ${found}, ${acknowledged}`);
  }
});

test('whichever disk call fails during start-up, the next start finds all data', () => {
  const args = [...on, '--appendfsync', 'always'];
  for (let failing = 0, wasReached = true; wasReached; failing++) {
    const server = new SimServer(500 + failing);
    server.start(args);
    assert(server.isReady());
    assert.equal(server.ask('SET', 'a', '1'), 'OK');
    server.machine.stop();
    let calls = 0;
    startOn(server, args, () => {
      return calls++ === failing ? { failure: failure('EIO'), doneBytes: 0 } : undefined;
    });
    if (server.isReady()) assert.equal(server.ask('GET', 'a'), '1', `call ${failing}, at once`);
    wasReached = calls > failing;
    server.machine.stop();
    server.start(args);
    assert(server.isReady(), `call ${failing}`);
    assert.equal(server.ask('GET', 'a'), '1', `call ${failing}`);
  }
});

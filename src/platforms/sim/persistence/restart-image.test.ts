/** A start gives the same data with a restart image as without one, whatever state it is in. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { checkArena } from '../../../storage/memory/testing.ts';
import { ImageSpoiler, imageArgs, imagePath, spoilings } from '../images.ts';
import { Group } from '../raft/group.ts';
import { digestOn } from '../raft/outsider.ts';
import { asked, Shard } from '../shard/testing.ts';
import { serverPort } from '../simulation.ts';
import { digestOf, putFile, SimServer, someUnit } from '../testing.ts';

const aof = ['--appendonly', 'yes'];
const rdb = ['--appendonly', 'no', '--save', '3600 1'];
const increment = '/appendonlydir/appendonly.aof.1.incr.aof';

class Subject extends SimServer {
  readonly random: Prng;
  readonly #args: readonly string[];
  #firstLine = 0;

  constructor(args: readonly string[] = aof, seed = 1) {
    super(seed);
    this.random = new Prng(seed);
    this.#args = ['--enable-debug-command', 'yes', ...imageArgs, ...args];
    this.restart();
  }

  /** Kills the server if it runs. Returns true if the start has used the image. */
  restart(more: readonly string[] = [], prepare?: (platform: Platform) => Platform | undefined) {
    this.machine.stop();
    this.#firstLine = this.machine.lines.length;
    this.start([...this.#args, ...more], prepare);
    assert.ok(this.isReady(), this.log);
    return this.log.includes('DB loaded from restart image');
  }

  get log(): string {
    return this.machine.lines.slice(this.#firstLine).join('');
  }

  get image(): string | undefined {
    const bytes = this.machine.disk.contentOf(`/${imagePath}`);
    return bytes && latin1(bytes, 0, bytes.length);
  }

  get usedBytes(): number {
    return this.server!.engine.keyspace.arena.usedBytes;
  }

  write(units: number): void {
    const requests = Array.from({ length: units }, () => someUnit(this.random)).flat();
    this.send(...requests);
    this.answers(requests.length);
  }

  /** Waits for the image that a server writes when it is first idle. */
  settle(): void {
    this.advance(3500);
    assert.notEqual(this.image, undefined, this.log);
  }
}

slowTest('an image that is spoiled in any way changes no data', () => {
  for (let seed = 1; seed <= repetitions(4); seed++) {
    const server = new Subject(seed % 2 === 0 ? rdb : aof, seed);
    const emptyBytes = server.usedBytes;
    const spoiler = new ImageSpoiler();
    for (const how of [undefined, ...spoilings, undefined]) {
      server.write(60);
      // Writes continue while the job reads its snapshot.
      server.world.runUntil(() => server.server!.snapshots.running === 'image', 3e6);
      server.write(60);
      server.advance(200);
      const [digest, usedBytes] = [digestOf(server), server.usedBytes];
      const isOrderly = seed % 2 === 0 || server.random.chance(0.3);
      if (isOrderly) server.ask('SHUTDOWN');
      const isUsed = server.restart([], (it) => void spoiler.apply(it, server.random, how));
      // An old image of the same AOF is only further behind.
      if (how !== 'stale') assert.equal(isUsed, how === undefined, `${how}: ${server.log}`);
      assert.equal(digestOf(server), digest);
      if (isUsed && seed % 2 === 0) assert.equal(server.usedBytes, usedBytes);
      server.write(60);
      checkArena(server.server!.engine.keyspace.arena);
    }
    server.ask('FLUSHALL');
    server.advance(200);
    assert.equal(server.usedBytes, emptyBytes);
  }
});

test('the tail after an image runs once, in its database', () => {
  const server = new Subject();
  server.send(['SELECT', 3], ['INCR', 'n'], ['FUNCTION', 'LOAD', library]);
  server.answers(3);
  server.settle();
  server.ask('INCR', 'n');
  assert.ok(server.restart());
  server.ask('SELECT', 3);
  assert.deepEqual([server.ask('GET', 'n'), server.ask('FCALL', 'one', 0)], ['2', 1]);
});

const library = "#!lua name=l\nredis.register_function('one', function() return 1 end)";

test('an edit of the AOF before the image counts, even if it keeps the size', () => {
  const server = new Subject();
  server.ask('SET', 'k', 'before');
  server.settle();
  const edited = latin1Bytes(
    latin1(server.content(increment), 0, server.content(increment).length).replace(
      'before',
      'edited',
    ),
  );
  assert.ok(!server.restart([], (platform) => putFile(platform, increment, edited)));
  assert.equal(server.ask('GET', 'k'), 'edited');
});

test('an image does not bring back writes that the AOF has lost, or outlive that start', () => {
  const server = new Subject();
  server.ask('SET', 'k', 'kept');
  const shorter = server.content(increment).slice();
  server.ask('SET', 'k', 'lost');
  server.settle();
  assert.ok(!server.restart([], (platform) => putFile(platform, increment, shorter)));
  assert.deepEqual([server.ask('GET', 'k'), server.image], ['kept', undefined]);
});

test('an RDB file that was put back is loaded instead of the image of a later one', () => {
  const server = new Subject(rdb);
  server.send(['SET', 'k', 'old'], ['SAVE'], ['SET', 'k', 'new']);
  server.answers(3);
  const old = server.content('/dump.rdb').slice();
  server.advance(1500);
  server.ask('SHUTDOWN');
  assert.notEqual(server.image, undefined);
  assert.ok(!server.restart([], (platform) => putFile(platform, '/dump.rdb', old)));
  assert.equal(server.ask('GET', 'k'), 'old');
});

slowTest('another build, and settings that shape the data, make the server load its files', () => {
  const server = new Subject();
  server.ask('HSET', 'h', 'a', 1, 'b', 2);
  for (const [args, prepare] of [
    [[], (platform: Platform) => ({ ...platform, buildId: () => 'other' })],
    [['--databases', '4']],
    [['--maxmemory-policy', 'allkeys-lfu']],
    [['--restart-image', 'no']],
    [['--hash-max-listpack-entries', '1']],
  ] as const) {
    server.restart();
    server.settle();
    assert.ok(!server.restart(args, prepare), String(args));
    assert.deepEqual([server.ask('HLEN', 'h'), server.image], [2, undefined]);
  }
  assert.equal(server.ask('OBJECT', 'ENCODING', 'h'), 'hashtable');
});

test('keys that expire while the server is down are gone, as without an image', () => {
  for (const args of [rdb, aof]) {
    const server = new Subject(args);
    server.send(['SET', 'short', 1, 'EX', 10], ['SET', 'long', 1, 'EX', 100]);
    server.answers(2);
    const deadline = server.ask('PEXPIRETIME', 'long');
    server.advance(1500);
    server.ask('SHUTDOWN');
    server.advance(20_000);
    assert.ok(server.restart());
    if (args === rdb) assert.equal(server.server!.loading.keysExpired, 1);
    assert.deepEqual(
      [server.ask('KEYS', '*'), server.ask('PEXPIRETIME', 'long')],
      [['long'], deadline],
    );
  }
});

test('a change that is kept from the AOF gets into no image until a rewrite has it', () => {
  const script = "redis.set_repl(redis.REPL_NONE) redis.call('SET', 'key:0', 1)";
  for (const change of [
    ['DEBUG', 'POPULATE', 1],
    ['EVAL', script, 0],
  ]) {
    const server = new Subject();
    server.ask(...change);
    server.advance(3500);
    server.ask('SHUTDOWN');
    assert.deepEqual([server.restart(), server.ask('DBSIZE')], [false, 0]);
    server.send(change, ['BGREWRITEAOF']);
    server.answers(2);
    server.settle();
    assert.deepEqual([server.restart(), server.ask('DBSIZE')], [true, 1]);
  }
});

test('an image has no deleted value, and goes when the AOF is rewritten', () => {
  const server = new Subject();
  const sizes = [20, 100, 3000, 40_000];
  for (const size of sizes) {
    for (const name of ['gone', 'kept']) server.ask('SET', name + size, name.repeat(size));
  }
  server.ask('DEL', ...sizes.map((size) => `gone${size}`));
  server.settle();
  assert.deepEqual(
    [server.image!.includes('keptkept'), server.image!.includes('gone')],
    [true, false],
  );
  server.ask('BGREWRITEAOF');
  server.advance(2500);
  assert.equal(server.image, undefined);
});

slowTest('a value with a chunk of its own is restored, with the writes during the job', () => {
  const server = new Subject([...aof, '--auto-aof-rewrite-percentage', '0']);
  server.ask('SETRANGE', 'big', 33 * 2 ** 20, 'end');
  assert.ok(server.world.runUntil(() => server.server!.snapshots.running === 'image', 5e6));
  server.ask('BITFIELD', 'big', 'INCRBY', 'u8', 8 * 32 * 2 ** 20, 1);
  assert.equal(server.server!.snapshots.running, 'image');
  server.advance(1000);
  assert.ok(server.restart());
  assert.deepEqual(server.ask('BITFIELD', 'big', 'GET', 'u8', 8 * 32 * 2 ** 20), [1]);
  assert.equal(server.ask('GETRANGE', 'big', -3, -1), 'end');
});

test('an image needs ample room, and is the first file to go when the disk fills', () => {
  const server = new Subject();
  const { disk } = server.machine;
  server.ask('SET', 'k', 1);
  disk.quotaBytes = disk.usedBytes + 2 * server.server!.engine.keyspace.arena.activeBytes;
  server.restart();
  server.advance(3500);
  assert.doesNotMatch(server.log, /image/i);
  disk.quotaBytes = Number.POSITIVE_INFINITY;
  server.settle();
  disk.quotaBytes = disk.usedBytes;
  assert.equal(server.ask('SET', 'k', 'x'.repeat(10_000)), 'OK');
  assert.equal(server.image, undefined);
});

test('a small data set gets no image, and BGSAVE behaves as if there were none', () => {
  const server = new Subject([...aof, '--restart-image-min-size', '32mb']);
  server.write(20);
  server.advance(3500);
  assert.equal(server.image, undefined);
  server.ask('CONFIG', 'SET', 'restart-image-min-size', 0);
  const live = server.server!;
  assert.ok(server.world.runUntil(() => live.snapshots.running === 'image', 5e6));
  server.send(['BGSAVE'], ['INFO', 'persistence']);
  const [reply, info] = server.answers(2);
  // A backup script copies the file as soon as no save is in progress.
  assert.match(String(info), /rdb_bgsave_in_progress:1/);
  assert.equal(reply, 'Background saving started');
  assert.ok(server.world.runUntil(() => !live.saving.isInProgress, 1e6));
  assert.notEqual(server.machine.disk.contentOf('/dump.rdb'), undefined);
  server.advance(500);
  assert.equal(live.saving.saves, 1);
});

test('a restart applies an encoding limit that was changed at run time', () => {
  const server = new Subject([...rdb, '--hash-max-listpack-entries', '1']);
  server.ask('HSET', 'h', 'a', 1, 'b', 2);
  server.ask('CONFIG', 'SET', 'hash-max-listpack-entries', 100);
  server.advance(1500);
  server.ask('SHUTDOWN');
  server.restart(['--hash-max-listpack-entries', '100']);
  assert.equal(server.ask('OBJECT', 'ENCODING', 'h'), 'listpack');
});

test('the flush of CLUSTER RESET, which the AOF lacks, gets into no image', () => {
  const server = new Subject([...aof, '--cluster-enabled', 'yes', '--restart-image', 'no']);
  server.ask('CLUSTER', 'ADDSLOTSRANGE', 0, 16_383);
  server.advance(2500);
  assert.equal(server.ask('SET', 'k', 1), 'OK');
  const live = server.server!;
  live.event(() => live.cluster!.run(() => live.cluster!.cluster.effect({ do: 'deleteAll' })));
  assert.equal(server.ask('DBSIZE'), 0);
  server.ask('CONFIG', 'SET', 'restart-image', 'yes');
  server.advance(3500);
  assert.equal(server.image, undefined);
});

test('an image on a file system in memory needs ample memory, and gives it back', () => {
  const server = new Subject();
  server.ask('SET', 'k', 'x'.repeat(100_000));
  const { activeBytes } = server.server!.engine.keyspace.arena;
  let freeBytes = 2 * activeBytes;
  server.restart(['--maxmemory', '0'], ({ disk, host }) => {
    disk.isInMemory = (path, done) => disk.stat(path, () => done(true));
    host.memoryLimitBytes = () => 2 ** 30;
    host.memoryChargedBytes = () => 2 ** 30 - freeBytes;
    return undefined;
  });
  server.advance(3500);
  assert.equal(server.image, undefined);
  freeBytes = 2 ** 29;
  server.settle();
  freeBytes = activeBytes / 2;
  server.advance(2500);
  assert.equal(server.image, undefined);
});

test('clients wait neither for the checks of an image nor for the removal of the old one', () => {
  const server = new Subject();
  server.ask('SET', 'k', 1);
  server.settle();
  const waits: string[] = [];
  server.restart([], ({ disk }) => {
    const [openNow, renameNow] = [disk.openNow.bind(disk), disk.renameNow.bind(disk)];
    disk.openNow = (path, how) => {
      if (path.endsWith('.base.rdb')) waits.push('open');
      return openNow(path, how);
    };
    disk.renameNow = (from, to) => {
      if (to.endsWith(imagePath) && server.image !== undefined) waits.push('replace');
      return renameNow(from, to);
    };
    return undefined;
  });
  waits.length = 0;
  server.advance(3500);
  assert.equal(waits.join(), '');
  server.ask('SET', 'k', 'x'.repeat(100_000));
  server.advance(3500);
  assert.match(server.log, /Restart image saved/);
  assert.ok(!waits.includes('replace'));
});

test('an image loses the permissions that were taken from the data files', () => {
  const server = new Subject();
  server.ask('SET', 'k', 1);
  server.settle();
  const changed: string[] = [];
  server.restart([], ({ disk }) => {
    const statNow = disk.statNow.bind(disk);
    disk.statNow = (path) => {
      const stat = statNow(path);
      const mode = path.endsWith('appendonlydir') ? 0o700 : 0o644;
      return 'mode' in stat ? { ...stat, mode } : stat;
    };
    disk.chmodNow = (path, mode) => void changed.push(`${path} ${mode.toString(8)}`);
    return undefined;
  });
  assert.match(changed.join(), /dump\.rdb\.image 600/);
});

test('an image has no deleted bytes in the unused parts of blocks', () => {
  const server = new Subject([...aof, '--restart-image', 'no']);
  const run = (...requests: (string | number)[][]): void => {
    server.send(...requests);
    server.answers(requests.length);
  };
  const text = (letter: string, length: number): string => letter.repeat(length);
  const sizes = [9, 30, 61, 300, 600, 1100, 3000, 9000, 40_000];
  // The values below reuse these blocks and their pages.
  const dead = sizes.flatMap((size) => [0, 1, 2, 3].map((i) => [`d${size}.${i}`, text('~', size)]));
  run(['MSET', ...dead.flat()], ['DEL', ...dead.map(([key]) => key)]);
  for (const size of sizes) {
    const [gone, kept] = [text('~', size), text('k', size - 7)];
    const many = Array.from({ length: 12 }, (_, i) => kept + i);
    const key = (name: string): string => name + size;
    run(
      ['SET', key('new'), kept],
      ['SET', key('shorter'), gone],
      ['SET', key('shorter'), kept],
      ['APPEND', key('grown'), kept],
      ['APPEND', key('grown'), kept],
      ['HSET', key('hash'), 'a', kept, 'b', gone, 'c', gone],
      ['HDEL', key('hash'), 'c'],
      ['HSET', key('hash'), 'b', kept],
      ['SADD', key('set'), ...many, gone],
      ['SREM', key('set'), gone],
      ['ZADD', key('zset'), ...many.flatMap((member) => [1, member]), 2, gone],
      ['ZREM', key('zset'), gone],
      ['RPUSH', key('list'), gone, gone, ...many, gone, gone, gone],
      ['LPOP', key('list')],
      ['RPOP', key('list')],
      ['LTRIM', key('list'), 1, -2],
      ['LREM', key('list'), 0, gone],
      ['XADD', key('stream'), '*', 'f', kept],
      ['JSON.SET', key('json'), '$', JSON.stringify({ a: many, b: gone })],
      ['JSON.DEL', key('json'), '$.b'],
    );
  }
  const digest = digestOf(server);
  server.ask('CONFIG', 'SET', 'restart-image', 'yes');
  server.settle();
  assert.deepEqual(server.image!.match(/.{0,12}~{4,}/gs)?.map((it) => it.slice(0, 16)) ?? [], []);
  assert.ok(server.restart(['--restart-image', 'yes']));
  assert.equal(digestOf(server), digest);
});

test('an index is restored and follows the tail, unless a rebuild would differ', () => {
  const server = new Subject();
  const schema = ['SCHEMA', 't', 'TEXT', 'SORTABLE', 'n', 'NUMERIC', 'g', 'TAG', 'p', 'GEO'];
  const put = (i: number, text: string) =>
    server.ask('HSET', `d${i}`, 't', text, 'n', i, 'g', `tag${i % 2}`, 'p', `${i},1`);
  const found = (index: string, query: string) =>
    server.ask('FT.SEARCH', index, query, 'NOCONTENT', 'SORTBY', 'n');
  server.ask('FT.CREATE', 'all', ...schema);
  for (const i of [1, 2, 3]) put(i, 'red apples');
  server.ask('FT.CREATE', 'late', 'SKIPINITIALSCAN', ...schema);
  server.settle();
  put(2, 'green pears');
  put(5, 'red apple');
  server.ask('DEL', 'd1');
  let states: unknown;
  server.prepared = (it) => {
    const { auxiliary } = it.engine.keyspace;
    const end = it.loading.end.bind(it.loading);
    it.loading.end = () => {
      end();
      states ??= auxiliary.indexes(0).map((index) => [index.name, index.checksum()]);
    };
  };
  assert.ok(server.restart());
  assert.deepEqual(states, [
    ['all', 3],
    ['late', 'building'],
  ]);
  for (const index of ['all', 'late']) {
    assert.deepEqual(found(index, 'apple @g:{tag1} @n:[2 9] @p:[4 1 200 km]'), [2, 'd3', 'd5']);
    assert.deepEqual(found(index, 'pe*'), [1, 'd2']);
  }
});

for (const appendonly of ['yes', 'no']) {
  test(`servers resync partially after a start from an image (appendonly ${appendonly})`, () => {
    const shard = new Shard(
      1,
      ['primary', 'replica'],
      [
        ['appendonly', appendonly],
        ['save', appendonly === 'yes' ? '' : '3600 1'],
        ['restart-image-min-size', '0'],
      ],
    );
    const [primary, replica] = shard.machines;
    let count = 0;
    const write = (): void => {
      asked(shard, shard.connect(primary), 'INCR', 'n');
      count++;
    };
    const rounds = [
      [replica, 'SHUTDOWN'],
      [primary, 'SHUTDOWN'],
      [replica, 'kill'],
    ] as const;
    for (const [machine, how] of rounds.slice(0, appendonly === 'yes' ? 3 : 2)) {
      write();
      shard.advance(3500);
      if (how === 'kill') machine.stop();
      else shard.connect(machine).send([how]);
      shard.until('it has exited', () => !machine.isRunning);
      if (machine === replica) write();
      shard.server(primary).engine.stats.fullSyncs = 0;
      const firstLine = machine.lines.length;
      if (machine === primary) shard.boot(machine);
      else shard.boot(machine, ['replicaof', `${primary.address} ${serverPort}`]);
      assert.match(machine.lines.slice(firstLine).join(''), /loaded from restart image/);
      shard.advance(3000);
      assert.equal(shard.server(primary).engine.stats.fullSyncs, 0);
      assert.ok(shard.isLinked(replica));
      assert.equal(asked(shard, shard.connect(replica), 'GET', 'n'), `${count}`);
    }
  });
}

test('the cuts of the change log are the same with and without an image', () => {
  const server = new Subject();
  const cut = (mark: string): void => {
    const live = server.server!;
    server.ask('INCR', 'n');
    live.event(() => live.aof.log.cutAt(mark.repeat(12), live.engine.keyspace.nowMs));
  };
  cut('a');
  server.ask('BGREWRITEAOF');
  cut('b');
  server.settle();
  cut('c');
  server.advance(200);
  assert.ok(server.restart());
  const { cuts } = server.server!.loading;
  assert.ok(!server.restart(['--restart-image', 'no']));
  assert.deepEqual([cuts.length, cuts], [2, server.server!.loading.cuts]);
});

slowTest('Raft members start from their images, with the settings and the entries since', () => {
  const group = new Group(1, { args: imageArgs });
  const write = (...words: string[]) => group.ask(group.leader, ...words);
  write('CONFIG', 'SET', 'hash-max-listpack-entries', '1');
  const sha = String(write('SCRIPT', 'LOAD', 'return redis.call("INCR", "n")'));
  write('SET', 'large', 'x'.repeat(100_000));
  write('INCR', 'n');
  for (const member of group.members) {
    // An image that was written before these changes is replaced after a restart.
    member.machine.stop();
    member.boot();
    group.settle();
  }
  group.advance(5000);
  write('INCR', 'n');
  group.advance(2000);
  const digest = digestOn(group.leader);
  let starts = 0;
  // Each boot draws whether the image is spoiled.
  for (let round = 0; round < 3; round++) {
    for (const { machine } of group.members) machine.stop();
    for (const member of group.members) member.boot();
    group.settle();
    group.advance(5000);
    starts += group.members.filter((one) => one.hasLogged(/loaded from restart image/)).length;
    assert.deepEqual(group.members.map(digestOn), [digest, digest, digest]);
  }
  assert.ok(starts >= 3, `${starts} starts`);
  assert.equal(write('EVALSHA', sha, '0'), 3);
  write('HSET', 'h', 'a', '1', 'b', '2');
  assert.equal(write('OBJECT', 'ENCODING', 'h'), 'hashtable');
  assert.deepEqual(group.alarms, []);
});

test('a Raft member writes no image during an import, whose values belong to no key', () => {
  const group = new Group(1, { args: [...imageArgs, '--restart-image', 'no'] });
  const { leader } = group;
  assert.equal(group.ask(leader, 'REPLICAOF', '10.9.9.9', '6379'), 'OK');
  assert.equal(group.ask(leader, 'CONFIG', 'SET', 'restart-image', 'yes'), 'OK');
  group.advance(4000);
  assert.ok(!leader.hasLogged(/Restart image saved/));
  group.ask(leader, 'REPLICAOF', 'NO', 'ONE');
  group.advance(4000);
  assert.ok(leader.hasLogged(/Restart image saved/));
});

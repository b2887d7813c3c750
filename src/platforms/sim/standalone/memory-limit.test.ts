/** The automatic limit and cache keys through restarts, replication and failovers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../common/base/prng.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import type { Server } from '../../../server/server.ts';
import { firstShardKey, isPrimary, TestCluster } from '../cluster/testing.ts';
import { imageArgs } from '../images.ts';
import { asked, Shard } from '../shard/testing.ts';
import { digestOf, SimServer } from '../testing.ts';

const MB = 2 ** 20;

/** The reserve is 4 MB, so 6 MB are left for the data at first. */
class Container {
  neighborBytes = 6 * MB;
  peakBytes = 0;

  readonly hold = ({ engine, platform: { host } }: Server): void => {
    const { arena } = engine.keyspace;
    arena.compaction.paged.renewals.discard = () => true;
    host.memoryLimitBytes = () => 16 * MB;
    host.memoryChargedBytes = () => {
      const bytes = this.neighborBytes + arena.residentBytes;
      this.peakBytes = Math.max(this.peakBytes, bytes);
      return bytes;
    };
  };
}

class Contained extends SimServer {
  readonly container = new Container();
  readonly #args: readonly string[];

  constructor(...args: string[]) {
    super(1);
    this.#args = ['--enable-debug-command', 'yes', '--appendonly', 'yes', ...args];
    this.prepared = this.container.hold;
    this.restart(0);
  }

  /** Returns the log of the start. */
  restart(moreNeighborBytes: number): string {
    this.machine.stop();
    const { length } = this.machine.lines;
    this.container.neighborBytes += moreNeighborBytes;
    this.container.peakBytes = 0;
    this.start(this.#args);
    assert.ok(this.isReady());
    return this.machine.lines.slice(length).join('');
  }

  grow(key: string, bytes = 100_000): boolean {
    return this.ask('SETRANGE', key, bytes - 1, 'x') === bytes;
  }

  fill(): void {
    for (let i = 0; this.grow(`key:${i}`); i++);
  }
}

test('a start with less memory evicts no loaded key for it', () => {
  const server = new Contained('--maxmemory-policy', 'allkeys-lru');
  for (let i = 0; i < 45; i++) server.grow(`key:${i}`);
  server.restart(3 * MB);
  server.advance(500);
  assert.ok(Number(server.ask('DBSIZE')) >= 44);
});

test('after a start with less memory, deletions make room, and restarts make none', () => {
  const server = new Contained();
  server.fill();
  server.restart(2 * MB);
  server.ask('DEL', 'key:0', 'key:1');
  assert.ok(server.grow('key:0'));
  server.fill();
  for (let i = 0; i < 3; i++) {
    server.restart(0);
    assert.ok(!server.grow('more'));
  }
});

test('an image is not loaded if it would leave too little memory to run', () => {
  const server = new Contained(...imageArgs);
  server.fill();
  const digest = digestOf(server);
  for (const [moreBytes, expected] of [
    [MB / 2, /DB loaded from restart image/],
    [1.5 * MB, /does not fit in the free memory/],
  ] as const) {
    server.advance(3500);
    server.ask('SHUTDOWN');
    assert.match(server.restart(moreBytes), expected);
    assert.equal(digestOf(server), digest);
  }
});

slowTest('the gaps that an AOF leaves are closed while it is replayed', () => {
  const server = new Contained('--cache-prefixes', 'page:');
  const random = new Prng(1);
  let keys = 0;
  server.ask('FT.CREATE', 'index', 'PREFIX', 1, 'doc:', 'SCHEMA', 'n', 'NUMERIC');
  for (const bytes of [1000, 1500, 2200, 3300]) {
    for (let written = 0; written < 3 * MB; written += 50 * bytes) {
      // One key in five outlives the others of its size.
      const key = (): string => `${random.chance(0.2) ? 'job' : 'page'}:${keys++}`;
      server.send(...Array.from({ length: 50 }, () => ['SET', key(), 'v'.repeat(bytes)]));
      assert.deepEqual(new Set(server.answers(50)), new Set(['OK']));
      server.ask('HSET', `doc:${keys}`, 'n', keys, 'text', 'v'.repeat(bytes));
      server.advance(20);
    }
  }
  const jobs = server.ask('KEYS', 'job:*') as string[];
  server.restart(MB);
  assert.ok(server.container.peakBytes < 15 * MB, `${server.container.peakBytes / MB} MB`);
  assert.equal(server.ask('EXISTS', ...jobs), jobs.length);
  server.advance(500);
  const found = server.ask('FT.SEARCH', 'index', '@n:[50 50]', 'RETURN', 1, 'n');
  assert.deepEqual(found, [1, 'doc:50', ['n', '50']]);
});

slowTest('in a cluster, a replica evicts only what its primary does, until it takes over', () => {
  const cluster = new TestCluster(1, 0, ['--cache-prefixes', `{${firstShardKey}}page:`]);
  const [primary, , , replica] = cluster.members;
  const small = new Container();
  small.neighborBytes = 9 * MB;
  new Container().hold(primary.server!);
  small.hold(replica.server!);
  const grow = (member: typeof primary, name: string): void => {
    const reply = cluster.ask(member, 'SETRANGE', `{${firstShardKey}}${name}`, 199_999, 'x');
    assert.doesNotMatch(reply, /^[A-Z]/);
  };
  const counts = ({ server }: typeof primary): number[] => {
    const { databases, eviction } = server!.engine.keyspace;
    return [databases[0].size - eviction.cacheKeys, eviction.cacheKeys];
  };
  for (let i = 0; i < 120; i++) grow(primary, i < 5 ? `job:${i}` : `page:${i}`);
  cluster.advance(500);
  const [jobs, pages] = counts(primary);
  assert.ok(jobs === 5 && pages > 10 && pages < 30, `${jobs} jobs, ${pages} pages`);
  assert.deepEqual(counts(replica), [jobs, pages]);
  cluster.ask(replica, 'CLUSTER', 'FAILOVER');
  cluster.until(() => isPrimary(replica) && !isPrimary(primary));
  for (let i = 120; i < 140; i++) grow(replica, `page:${i}`);
  cluster.settle();
  cluster.advance(500);
  assert.ok(counts(replica)[0] === 5 && counts(replica)[1] < pages);
  assert.deepEqual(counts(primary), counts(replica));
});

for (const load of ['disabled', 'swapdb']) {
  test(`a promoted replica with less memory evicts only cache keys (loading: ${load})`, () => {
    const shard = new Shard(
      1,
      ['primary', 'replica'],
      [
        ['cache-prefixes', 'page:'],
        ['maxmemory-policy', 'allkeys-lru'],
        ['repl-diskless-load', load],
      ],
    );
    const [primary, replica] = shard.machines;
    const [writer, reader] = shard.machines.map((machine) => shard.connect(machine));
    const small = new Container();
    small.neighborBytes = 10 * MB;
    small.hold(shard.server(replica));
    new Container().hold(shard.server(primary));
    shard.promote(replica);
    asked(shard, reader, 'SET', 'page:own', 'x');
    const write = (prefix: string, from: number, end: number): void => {
      for (let i = from; i < end; i++) asked(shard, writer, 'SETRANGE', prefix + i, 199_999, 'x');
    };
    write('job:', 0, 5);
    write('page:', 0, 5);
    shard.replicateFrom(replica, primary);
    shard.until('it has synced', () => shard.isLinked(replica));
    write('page:', 5, 120);
    write('job:', 5, 15);
    shard.advance(500);
    const [pages, copies] = shard.machines.map(
      (machine) => shard.server(machine).engine.keyspace.eviction.cacheKeys,
    );
    assert.ok(pages > 0 && pages < 15 && copies === pages, `${pages} and ${copies} pages`);
    assert.equal(asked(shard, reader, 'DBSIZE'), 15 + pages);
    shard.promote(replica);
    shard.advance(500);
    assert.deepEqual(asked(shard, reader, 'KEYS', 'page:*'), []);
    assert.equal(asked(shard, reader, 'DBSIZE'), 15);
  });
}

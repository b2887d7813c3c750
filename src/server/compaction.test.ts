import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slowTest } from '../common/base/slow-test.conformance.ts';
import { rewriteConfig } from '../database/engine/config/rewrite.ts';
import { TestServer } from './testing.ts';

const limitBytes = 32 * 1024 * 1024;
const value = new Uint8Array(3000);
/** These give blocks of both alignments. */
const oldSizes = [472, 480, 900];

/** A server that is filled to its `maxmemory`. */
class Cache extends TestServer {
  readonly keyspace = this.server.engine.keyspace;
  readonly #keys: Buffer[] = [];
  #oldest = 0;

  constructor(directives: Record<string, string> = {}) {
    super({ maxmemory: `${limitBytes}`, 'maxmemory-policy': 'allkeys-lru', ...directives });
    while (this.#isBelowLimit) this.#add(oldSizes[this.#keys.length % oldSizes.length]);
  }

  get #isBelowLimit(): boolean {
    return this.keyspace.arena.usedBytes < 0.99 * limitBytes;
  }

  get ratio(): number {
    const { compaction, usedBytes } = this.keyspace.arena;
    return (usedBytes + compaction.wastedBytes) / limitBytes;
  }

  get visits(): number {
    const { hits, misses } = this.keyspace.defragmenter.mover;
    return hits + misses;
  }

  #add(bytes: number): void {
    const key = Buffer.from(`${this.#keys.length}`.padStart(8));
    this.#keys.push(key);
    this.keyspace.databases[0].addString(key, 0, key.length, value, 0, bytes);
  }

  /** Replaces half of the data, in scattered order, with new values. Returns the peak ratio. */
  replace(...sizes: number[]): number {
    const [db] = this.keyspace.databases;
    const { length } = this.#keys;
    let peak = 0;
    for (let written = 0; written < limitBytes / 2;) {
      for (const end = written + 64 * 1024; written < end;) {
        const bytes = sizes[this.#keys.length % sizes.length];
        this.#add(bytes);
        written += bytes;
      }
      while (!this.#isBelowLimit) {
        const key = this.#keys[(this.#oldest++ * 7919) % length];
        db.delete(db.find(key, 0, key.length));
      }
      this.inOneTurn(() => {
        this.advance(1);
        this.server.event(() => {});
      });
      peak = Math.max(peak, this.ratio);
    }
    return peak;
  }
}

slowTest(
  'by default, the arena stays near maxmemory while values grow, and no key is evicted',
  () => {
    for (const directives of [{}, { activedefrag: 'yes' }]) {
      const cache = new Cache(directives);
      const peak = cache.replace(3000);
      assert.ok(peak < 1.15, `${peak}`);
      assert.equal(cache.keyspace.eviction.evictedKeys, 0);
    }
  },
);

slowTest('nothing is compacted with an explicit no, or far from a limit', () => {
  for (const directives of [{ activedefrag: 'no' }, { maxmemory: '0' }, { maxmemory: '1gb' }]) {
    const cache = new Cache(directives as Record<string, string>);
    assert.ok(cache.replace(3000) > 1.4);
    assert.equal(cache.visits, 0);
  }
});

test('a full cache whose value sizes do not change is not walked', () => {
  const cache = new Cache();
  cache.replace(...oldSizes);
  cache.advance(5000);
  assert.equal(cache.visits, 0);
});

slowTest('a few megabytes of holes start no cycle if the memory limit leaves room for them', () => {
  const visits = [20, 160].map((headroom) => {
    const cache = new Cache();
    cache.server.platform.host.memoryLimitBytes = () => limitBytes + headroom * 2 ** 20;
    cache.configure({ maxmemory: `${limitBytes + 1}` });
    cache.replace(...oldSizes, 700);
    return cache.visits;
  });
  assert.deepEqual(visits.map(Math.sign), [1, 0]);
});

slowTest('compaction waits for a snapshot, and then finishes without further writes', () => {
  const cache = new Cache();
  cache.keyspace.isKept = true;
  assert.ok(cache.replace(3000) > 1.4);
  assert.equal(cache.visits, 0);
  cache.keyspace.isKept = false;
  cache.advance(15_000);
  assert.ok(cache.ratio < 1.15, `${cache.ratio}`);
});

test('holes that cannot be closed cost one walk', () => {
  const cache = new Cache({ maxmemory: '40mb' });
  const { arena, databases } = cache.keyspace;
  const unowned = Array.from({ length: 10_000 }, () => arena.alloc(2048));
  for (const [i, ref] of unowned.entries()) if (i % 8 > 0) arena.free(ref);
  cache.advance(30_000);
  assert.equal(Math.round(cache.visits / databases[0].size), 1);
  assert.equal(cache.server.activeDefrag.cpuPercent, 0);
});

slowTest('compaction that cannot keep pace stays within its share of the time', () => {
  const cache = new Cache({ 'active-defrag-cycle-max': '10' });
  const { defragmenter } = cache.keyspace;
  const { monotonicUs } = cache.server.engine;
  const step = defragmenter.step.bind(defragmenter);
  let spentUs = 0;
  defragmenter.step = (work) => {
    cache.readingUs = 20;
    spentUs += cache.readingUs;
    monotonicUs();
    cache.readingUs = 0;
    return step(work);
  };
  const startUs = monotonicUs();
  cache.replace(3000);
  const share = spentUs / (monotonicUs() - startUs);
  assert.ok(share > 0.05 && share < 0.13, `${share}`);
});

test('CONFIG REWRITE keeps an explicit no, but not one from a failed CONFIG SET', () => {
  const server = new TestServer();
  const client = server.connect();
  const file = () =>
    rewriteConfig('', server.server.config, { providers: [], isForcingAll: false });
  assert.match(client.ask('CONFIG', 'GET', 'activedefrag'), /\nno\r\n$/);
  assert.match(client.ask('CONFIG', 'SET', 'activedefrag', 'no', 'hz', 'x'), /^-ERR/);
  assert.doesNotMatch(file(), /activedefrag/);
  client.ask('CONFIG', 'SET', 'activedefrag', 'no');
  assert.match(file(), /^activedefrag no$/m);
});

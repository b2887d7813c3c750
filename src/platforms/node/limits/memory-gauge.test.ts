import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { currentTextOf } from './kernel-text.ts';
import { MemoryGauge } from './memory-gauge.ts';

type Files = Readonly<Record<string, string>>;

const physical = 1_024_000;
const unlimitedV1 = '9223372036854771712';

/** Relative names are those of files in the cgroup mount. */
function machine(t: TestContext, groups: string) {
  const root = mkdtempSync(join(tmpdir(), 'starling-cgroup-'));
  t.after(() => rmSync(root, { recursive: true }));
  const state = { nowMs: 0, hasDescriptors: true };
  const gauge = new MemoryGauge({
    textOf: (path) => (state.hasDescriptors ? currentTextOf(join(root, path)) : assert.fail()),
    nowMs: () => state.nowMs,
    physicalBytes: () => physical,
    residentBytes: () => 7,
  });
  const after = (files: Files, ms = 1000): number[] => {
    for (const [name, text] of Object.entries({ '/proc/self/cgroup': groups, ...files })) {
      const path = join(root, name.startsWith('/') ? '' : 'sys/fs/cgroup', name);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, `${text}\n`);
    }
    state.nowMs += ms;
    return [gauge.limitBytes(), gauge.usedBytes()];
  };
  return { state, after, gauge };
}

test('the limit of cgroup v2 follows memory.max and memory.high of all ancestors', (t) => {
  const { after } = machine(t, '0::/a/b');
  assert.equal(after({ 'a/b/memory.max': 'max', 'a/b/memory.high': 'max' })[0], physical);
  assert.equal(after({ 'a/b/memory.max': '900' })[0], 900);
  assert.equal(after({ 'a/b/memory.high': '800' })[0], 800);
  assert.equal(after({ 'a/memory.max': 'max', 'a/memory.high': '700' })[0], 700);
  assert.equal(after({ 'memory.max': '600' })[0], 600);
  assert.equal(after({ 'memory.max': 'max' })[0], 700);
});

test('a container on cgroup v1 inherits the limit of an ancestor that it cannot see', (t) => {
  const { after } = machine(t, '4:memory:/ecs/task/x\n0::/');
  const stat =
    'shmem 5\nhierarchical_memory_limit 500\ntotal_cache 300\ntotal_rss 90\ntotal_shmem 5';
  assert.deepEqual(after({ 'memory/memory.limit_in_bytes': unlimitedV1 }), [physical, 7]);
  assert.deepEqual(after({ 'memory/memory.stat': stat }), [500, 95]);
  assert.deepEqual(after({ 'memory/memory.limit_in_bytes': '400' }), [400, 95]);
});

test('usage omits page cache, and includes what others take from a shared limit', (t) => {
  const { after } = machine(t, '0::/a');
  const stat = 'anon 100\nfile 380\nsock 3\nanon_thp 50\nfile_dirty 20\nslab_reclaimable 9';
  assert.deepEqual(after({ 'a/memory.max': '500', 'a/memory.stat': stat }), [500, 103]);
  assert.deepEqual(after({ 'memory.max': '2000', 'memory.stat': 'anon 1000' }), [500, 103]);
  assert.deepEqual(after({ 'memory.stat': 'anon 1950' }), [500, 450]);
});

test('the growth of the process shows before the cgroup is read again', (t) => {
  const { after } = machine(t, '0::/');
  after({
    'memory.max': '9000',
    'memory.stat': 'anon 2000',
    '/proc/self/status': 'RssAnon:\t1 kB',
  });
  assert.deepEqual(after({ '/proc/self/status': 'RssAnon:\t3 kB' }, 5), [9000, 4048]);
});

test('without a cgroup, the limit and the usage are those of the machine', (t) => {
  const { after } = machine(t, '');
  assert.deepEqual(after({}), [physical, 7]);
  assert.equal(after({ '/proc/meminfo': 'MemAvailable: 800 kB\nSwapFree: 100 kB' })[1], 102_400);
  assert.equal(after({ '/proc/spl/kstat/zfs/arcstats': 'size    4    2400' })[1], 100_000);
});

test('the limit stays while the process is out of file descriptors', (t) => {
  const { after, state } = machine(t, '0::/');
  after({ 'memory.max': '500', 'memory.stat': 'anon 100' });
  state.hasDescriptors = false;
  assert.deepEqual(after({}), [500, 100]);
});

test('swap space counts as far as the machine and every cgroup allow it', (t) => {
  const { after, gauge } = machine(t, '0::/a');
  const swap = (files: Files): number => after(files) && gauge.swapBytes();
  assert.deepEqual(after({ 'a/memory.max': '500', 'a/memory.stat': 'anon 490' }), [500, 490]);
  assert.equal(swap({ 'a/memory.swap.max': 'max' }), 0);
  // The other processes, which have 483 bytes, are swapped out first.
  assert.equal(swap({ '/proc/meminfo': 'SwapFree: 2 kB' }), 2048 - 483);
  assert.equal(gauge.usedBytes(), 7);
  assert.equal(swap({ 'memory.swap.max': '300', 'memory.swap.current': '100' }), 0);
  assert.equal(gauge.usedBytes(), 290);
  assert.equal(swap({ 'a/memory.stat': 'anon 7' }), 200);
  assert.equal(swap({ 'a/memory.swap.max': '0' }), 0);
  assert.equal(swap({ 'a/memory.swap.max': 'max', '/proc/sys/vm/swappiness': '0' }), 0);
});

test('the swap space of cgroup v1 is the difference between its two limits', (t) => {
  const { after, gauge } = machine(t, '4:memory:/');
  after({ 'memory/memory.limit_in_bytes': '500', '/proc/meminfo': 'SwapFree: 2 kB' });
  const swap = ['500', '900', unlimitedV1].map((sum) => {
    const stat = `hierarchical_memory_limit 500\nhierarchical_memsw_limit ${sum}\ntotal_swap 50`;
    after({ 'memory/memory.stat': stat });
    return gauge.swapBytes();
  });
  assert.deepEqual(swap, [0, 350, 2048]);
});

/** The real server with simulated I/O threads, which deliver events late and in batches. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { startServer } from '../server.ts';
import { type SimulationEnd, simulate } from '../simulation.ts';
import { SimServer } from '../testing.ts';

function run(seed: number): SimulationEnd & { readonly readsByThreads: number } {
  let served: Platform | undefined;
  const end = simulate({
    seed,
    clients: 6,
    requestsEach: 80,
    startServer: (platform) => {
      served = platform;
      startServer(platform, () => {}, ['--io-threads', '3']);
    },
  });
  const threads = served?.network.threads ?? [];
  return { ...end, readsByThreads: threads.reduce((sum, { reads }) => sum + reads, 0) };
}

test('every request is answered in order, whatever the seed', () => {
  for (let seed = 1; seed <= repetitions(20); seed++) {
    const { answered, readsByThreads, violations } = run(seed);
    assert.deepEqual([answered, violations], [480, []], `seed ${seed}`);
    assert.ok(readsByThreads > 50, `seed ${seed}`);
  }
});

test('the same seed gives the same run', () => {
  for (let seed = 1; seed <= repetitions(3); seed++) assert.deepEqual(run(seed), run(seed));
});

test('a dying thread closes its clients, and the server continues without it', () => {
  for (let seed = 1; seed <= repetitions(10); seed++) {
    const server = new SimServer(seed);
    server.start(['--io-threads', '3']);
    assert.ok(server.isReady());
    assert.equal(server.ask('INCR', 'n'), 1);
    for (let left = 2; left > 0; left--) {
      const threads = server.platform?.network.threads ?? [];
      assert.equal(threads.length, left);
      const line = String(server.ask('CLIENT', 'INFO'));
      const number = Number(/ io-thread=(\d)/.exec(line)?.[1]);
      const serving = threads.find((thread) => thread.number === number);
      assert.ok(serving !== undefined && 'stop' in serving);
      (serving.stop as () => void)();
      assert.equal(server.ask('INCR', 'n'), undefined);
      assert.equal(server.ask('GET', 'n'), '1');
    }
    assert.match(String(server.ask('CLIENT', 'INFO')), / io-thread=0 /);
    const reported = server.machine.lines.filter((text) =>
      text.includes('Its connections were closed'),
    );
    assert.equal(reported.length, 2);
  }
});

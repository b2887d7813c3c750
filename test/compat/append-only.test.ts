/**
 * Exchanges AOFs with a real Redis in both directions: each server loads the other's AOF and
 * appends to it. `COMPAT_REDIS` lists servers to test in addition to the one in PATH.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../src/common/base/prng.ts';
import { someUnit } from '../../src/platforms/sim/testing.ts';
import { freePort } from '../system/ports.ts';
import { scratchDirectory } from '../system/program.ts';
import { until } from '../until.ts';
import type { Words } from './differential/wire.ts';
import { Peer, starling } from './peer.ts';
import { dataSet } from './rdb-data.ts';

const programs = ['redis-server', ...(process.env.COMPAT_REDIS?.split(':') ?? [])];
const unitsPerLife = 60;

/** Returns random writes of all kinds, including transactions. */
function changes(random: Prng): Words[] {
  return Array.from({ length: unitsPerLife }, () => someUnit(random))
    .flat()
    .map((words) => words.map(String));
}

async function rewritten(peer: Peer): Promise<void> {
  await until(
    async () =>
      !/aof_rewrite_(in_progress|scheduled):1/.test(await peer.text('INFO', 'persistence')),
  );
}

for (const program of programs) {
  for (const [seed, args] of [
    [1, []],
    [2, ['--aof-use-rdb-preamble', 'no', '--aof-timestamp-enabled', 'yes']],
  ] as const) {
    test(`log ${seed} is written alternately by ${program} and Starling`, async (t) => {
      const directory = scratchDirectory(t);
      const random = new Prng(seed);
      const all = ['--appendonly', 'yes', ...args, '--rdb-version', '10'];
      let digest = '';
      for (let life = 0; life < 6; life++) {
        const isOurs = life % 2 === 1;
        const own = isOurs ? all : all.slice(0, -2);
        const peer = await Peer.start(t, isOurs ? starling : program, directory, own);
        if (life > 0) assert.equal(await peer.text('DEBUG', 'DIGEST'), digest, `life ${life}`);
        if (life < 2) await peer.run(['FLUSHALL'], ...dataSet(seed + life, 20));
        await peer.run(...changes(random));
        if (life > 1) {
          await peer.text('BGREWRITEAOF');
          await peer.run(...changes(random));
          await rewritten(peer);
        }
        digest = await peer.text('DEBUG', 'DIGEST');
        await peer.end();
      }
    });
  }
}

test('a replica resumes from its AOF after a restart, and Redis loads that AOF', async (t) => {
  const random = new Prng(3);
  const port = String(await freePort());
  const primary = await Peer.start(t, 'redis-server', scratchDirectory(t), [
    ...['--bind', '127.0.0.1', '--port', port],
    ...['--repl-diskless-sync-delay', '0'],
  ]);
  const directory = scratchDirectory(t);
  const args = ['--appendonly', 'yes', '--rdb-version', '10'];
  const replicaOf = ['--replicaof', '127.0.0.1', port];
  for (let start = 0; start < 2; start++) {
    const replica = await Peer.start(t, starling, directory, [...args, ...replicaOf]);
    await until(async () =>
      /master_link_status:up/.test(await replica.text('INFO', 'replication')),
    );
    await rewritten(replica);
    await primary.run(...changes(random), ['SELECT', '0'], ['SET', 'start', String(start)]);
    await until(async () => (await replica.text('GET', 'start')) === String(start));
    await replica.end();
  }
  assert.match(await primary.text('INFO', 'stats'), /sync_full:1\r\nsync_partial_ok:1\r\n/);
  const redis = await Peer.start(t, 'redis-server', directory, ['--appendonly', 'yes']);
  assert.equal(await redis.text('DEBUG', 'DIGEST'), await primary.text('DEBUG', 'DIGEST'));
});

/**
 * Checks that starling-benchmark and redis-benchmark send the same commands and print the same
 * formats.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { shippedProgram } from '../../scripts/bundle.ts';
import { nodeOf } from './nodes.ts';

const ownPath = await shippedProgram('starling-benchmark');
const waitMs = 60_000;
// The benchmark tests that Redis 7.0 has. The XADD test was added later.
const tests =
  'ping,set,get,incr,lpush,rpush,lpop,rpop,sadd,hset,spop,zadd,zpopmin,lrange,mset'.split(',');

const programs = [['redis-benchmark'], [process.execPath, ownPath]] as const;

test('both send the same commands', async (t) => {
  const counts: string[][] = [];
  for (const [program, ...first] of programs) {
    const node = await nodeOf(t, 'redis-server');
    for (const more of [
      ['-t', tests.join()],
      ['-k', '0', 'PING'],
      ['-P', '10', 'INCR', 'n'],
    ]) {
      const args = ['-p', `${node.port}`, '-n', '1000', '-r', '50', '--csv', ...more];
      const { status, stderr } = spawnSync(program, [...first, ...args], { timeout: waitMs });
      assert.equal(status, 0, String(stderr));
    }
    const stats = await node.peer.text('INFO', 'commandstats');
    const lines = [...stats.matchAll(/cmdstat_(\w+):calls=(\d+)/g)];
    const commands = lines.filter(([, name]) => !['info', 'config|get'].includes(name));
    counts.push(commands.map(([, name, calls]) => `${name} ${calls}`).sort());
    assert.ok(Number(await node.peer.text('DBSIZE')) > 50);
  }
  assert.deepEqual(counts[1], counts[0]);
});

test('both print the same output formats', async (t) => {
  const { port } = await nodeOf(t, 'redis-server');
  for (const form of [['-q'], ['--csv'], []]) {
    const [theirs, ours] = programs.map(([program, ...first]) => {
      const args = ['-p', `${port}`, '-n', '2000', '-t', 'set,get', ...form];
      const { stdout } = spawnSync(program, [...first, ...args], { timeout: waitMs });
      return shapeOf(String(stdout));
    });
    assert.deepEqual(ours, theirs);
  }
});

/** Returns the lines without their numbers, and without the tables, whose length varies. */
function shapeOf(output: string): string[] {
  return output
    .split('\n')
    .map((line) => line.slice(line.lastIndexOf('\r') + 1))
    .filter((line) => !line.includes('% <= '))
    .map((line) => line.replace(/ *\d+(\.\d+)?/g, ' #'));
}

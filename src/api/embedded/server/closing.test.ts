/** The steps of `close()`, on a simulated server. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { imageArgs } from '../../../platforms/sim/images.ts';
import { SimServer } from '../../../platforms/sim/testing.ts';
import { closeServer } from './closing.ts';

test('a restart image in progress does not prevent the rewrite of the AOF', () => {
  const server = new SimServer(1);
  server.start(['--appendonly', 'yes', ...imageArgs]);
  assert.ok(server.isReady());
  const live = server.server!;
  server.ask('SETRANGE', 'k', 12 * 2 ** 20, 'x'.repeat(300_000));
  assert.ok(server.world.runUntil(() => live.snapshots.running === 'image', 5e6));
  closeServer(live, { isExiting: false, compacted() {} }, assert.fail);
  assert.ok(server.world.runUntil(() => !server.machine.isRunning, 5e6));
  assert.equal(live.aof.rewrite.count, 1);
});

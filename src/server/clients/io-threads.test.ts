import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Config } from '../../database/engine/config/config.ts';
import type { Runtime } from '../runtime.ts';
import { startIoThreads } from './io-threads.ts';

/** Reports how I/O threads are started for a given number of cores and `io-threads` value. */
function startedWith(cpus: number, ioThreads?: string): readonly string[] {
  const config = new Config({ directory: '/', changeDirectory: (path) => ({ path }), log() {} });
  if (ioThreads !== undefined) {
    const { slot } = config.find('io-threads') ?? assert.fail();
    config.give(slot, [ioThreads], 'file');
  }
  const started: string[] = [];
  const network = {
    startThreads: (count: number) => started.push(`${count} at once`),
    startThreadsWhenBusy: (count: number) => started.push(`${count} when busy`),
  };
  const platform = { host: { processors: cpus }, network };
  startIoThreads({ config, platform } as unknown as Runtime, () => started.push('ready'));
  return started;
}

test('without io-threads a busy server gets threads if the machine has spare CPUs', () => {
  assert.deepEqual(startedWith(2), ['ready']);
  assert.deepEqual(startedWith(4), ['3 when busy', 'ready']);
  assert.deepEqual(startedWith(64), ['5 when busy', 'ready']);
});

test('io-threads counts the main thread, so 0 and 1 mean none', () => {
  assert.deepEqual(startedWith(64, '0'), ['ready']);
  assert.deepEqual(startedWith(64, '1'), ['ready']);
  assert.deepEqual(startedWith(2, '4'), ['3 at once']);
});

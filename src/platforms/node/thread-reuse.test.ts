import assert from 'node:assert/strict';
import { EventEmitter, on } from 'node:events';
import { type TestContext, test } from 'node:test';
import type { Worker } from 'node:worker_threads';
import { Prng } from '../../common/base/prng.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { JobKind, ThreadData } from '../../common/platform/threads.ts';
import { JobProgress } from '../../database/persistence/job-progress.ts';
import { pieceMemory, streamJob } from '../../database/persistence/stream-job.ts';
import { Keyspace } from '../../storage/keyspace/keyspace.ts';
import { PageCopies } from '../../storage/memory/pages.ts';
import { exposeGarbageCollector } from './garbage-collector.ts';
import { type Ending, reuseJob } from './reuse-job.conformance.ts';
import { type FromWorker, nodeThreads } from './threads.ts';

const skip =
  ('bun' in process.versions || 'deno' in process.versions) && 'the flags are for Node.js';

function setUp(t: TestContext, idleMs = 60_000) {
  exposeGarbageCollector();
  const threads = nodeThreads({ keepsProcess: true, idleMs });
  const emitter = new EventEmitter();
  const events = on(emitter, 'event', { signal: AbortSignal.timeout(120_000) });
  const watch = (worker: Worker): void => {
    worker.on('message', ({ says }: FromWorker) => says === 'idle' && emitter.emit('event', says));
    worker.on('exit', () => emitter.emit('event', 'exit'));
  };
  process.on('worker', watch);
  // A thread without a job does not keep the process alive.
  const keepAlive = setInterval(() => {}, 1000);
  t.after(() => {
    process.off('worker', watch);
    clearInterval(keepAlive);
  });
  const nextEvent = async () => (await events.next()).value?.[0];
  const start = <Data extends ThreadData>(kind: JobKind<Data>, data: Data) => {
    const reports: ThreadData[] = [];
    const results: unknown[] = [];
    const owner = { reported: (message: ThreadData) => reports.push(message) };
    const job = threads.run(kind, data, owner, (result) => results.push(result?.code));
    assert.ok(!(job instanceof Failure));
    return { job, reports, results };
  };
  return { nextEvent, start };
}

const dataFor = (ending: Ending) => ({ ending, memory: new SharedArrayBuffer(4096) });

test('the next job reuses the thread, out of reach of the previous owner', { skip }, async (t) => {
  const { nextEvent, start } = setUp(t);
  const first = start(reuseJob, dataFor('releases'));
  assert.equal(await nextEvent(), 'idle');
  const second = start(reuseJob, dataFor('releases'));
  first.job.send('late');
  first.job.cancel();
  assert.equal(await nextEvent(), 'idle');
  assert.deepEqual(second.reports, first.reports);
  assert.deepEqual([first.results, second.results], [[undefined], [undefined]]);

  const urgent = start({ ...reuseJob, isUrgent: true }, dataFor('releases'));
  assert.equal(await nextEvent(), 'exit', 'the idle thread makes room');
  assert.equal(await nextEvent(), 'exit');
  assert.notDeepEqual(urgent.reports, first.reports);
});

for (const ending of ['keeps shared memory', 'keeps own memory', 'throws'] as const) {
  test(`a thread exits if its job ${ending}`, { skip }, async (t) => {
    const { nextEvent, start } = setUp(t);
    const { results } = start(reuseJob, dataFor(ending));
    assert.equal(await nextEvent(), 'exit');
    assert.deepEqual(results, [ending === 'throws' ? 'EJOB' : undefined]);
  });
}

test('a snapshot is released, and the idle thread exits in time', { skip }, async (t) => {
  const { nextEvent, start } = setUp(t, 0);
  const { arena, databases } = new Keyspace({ databases: 1, random: new Prng(1) });
  const bytes = new Uint8Array(20_000);
  for (const length of [1, 100, 20_000]) databases[0].addString(bytes, 0, length, bytes, 0, length);
  const options = { compresses: true, sums: true, nowMs: 0, lfuDecayMinutes: 1, aux: [] };
  start(streamJob, {
    memory: new PageCopies(arena).begin(),
    pieces: pieceMemory(0),
    databases: [{ ...databases[0].roots }],
    format: { ...options, version: 11, clocks: 'none' },
    progress: new JobProgress().memory,
    keyDelay: new SharedArrayBuffer(4),
  });
  assert.equal(await nextEvent(), 'idle');
  assert.equal(await nextEvent(), 'exit');
});

/** A job queue with many blocked workers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Plain, testEngine } from '../../engine/testing.ts';
import { streamCommands } from './stream.ts';
import { StreamWaiter } from './stream-waiter.ts';

function jobQueue() {
  const made = testEngine([streamCommands]);
  made.run('XGROUP', 'CREATE', 's', 'g', '$', 'MKSTREAM');
  const workers = Array.from({ length: 50 }, (_, i) => {
    const worker = made.session();
    worker.send('XREADGROUP', 'GROUP', 'g', `c${i}`, 'BLOCK', 0, 'COUNT', 1, 'STREAMS', 's', '>');
    return worker;
  });
  const add = () => made.run('XADD', 's', '*', 'f', 'v');
  const idleMs = (name: string) =>
    (made.run('XINFO', 'CONSUMERS', 's', 'g') as Plain[][]).find((one) => one[1] === name)?.[5];
  add();
  return { add, idleMs, made, workers };
}

test('an entry serves the next worker without asking the others', (t) => {
  const { add, workers } = jobQueue();
  const { mock } = t.mock.method(StreamWaiter.prototype, 'keepsWaiting');
  for (let i = 0; i < 10; i++) add();
  assert.equal(mock.callCount(), 20);
  const served = workers.map((worker) => worker.received().length);
  assert.deepEqual(served, [...Array(11).fill(1), ...Array(39).fill(0)]);
});

test('waiting workers count as seen, and a deleted one is created again', () => {
  const { add, idleMs, made } = jobQueue();
  made.nowMs += 100;
  add();
  assert.equal(idleMs('c40'), 0);
  made.run('XGROUP', 'DELCONSUMER', 's', 'g', 'c40');
  add();
  assert.equal(idleMs('c40'), 0);
});

test('a reader behind the workers gets each entry', () => {
  const { add, made } = jobQueue();
  made.run('XGROUP', 'CREATE', 's', 'other', '$');
  const reader = made.session();
  for (const read of [
    ['XREADGROUP', 'GROUP', 'other', 'c', 'BLOCK', 0, 'STREAMS', 's', '>'],
    ['XREAD', 'BLOCK', 0, 'STREAMS', 's', '$'],
  ]) {
    reader.send(...read);
    assert.equal(reader.received().length, 0);
    add();
    assert.equal(reader.received().length, 1);
  }
});

/** This runner runs consecutive tests in one iteration of the event loop. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import Redis from 'starling/ioredis';

const redis = new Redis();

function compute() {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
}

for (let i = 1; i <= 8; i++) {
  test(`a script that is not awaited has its reply by the next tick in test ${i}`, async () => {
    await redis.flushall();
    compute();
    let reply;
    redis.eval('return 1', 0).then((value) => (reply = value));
    await new Promise(process.nextTick);
    assert.equal(reply, 1);
  });
}

test('a timer ends a busy loop', async () => {
  let hasFired = false;
  setTimeout(() => (hasFired = true), 10);
  for (let jobs = 0; !hasFired && jobs < 20; jobs++) {
    await redis.lpop('jobs');
    compute();
  }
  assert(hasFired);
});

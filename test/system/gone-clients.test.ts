/**
 * Tests clients that disconnect while blocked: new data must go to the remaining clients. The
 * server has to see the disconnection before the new data, which requires two precautions:
 *
 * (1) Linux reports the most recently active connection first. So one client checks that the worker
 *     is blocked, and a different client adds the job.
 * (2) `io-threads` is 1, because two I/O threads can reorder events that are microseconds apart.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { test } from 'node:test';
import { freePort } from './ports.ts';
import { Client, Program } from './program.ts';

const times = 50;

test('a job pushed right after its worker disconnects stays in the queue', async (t) => {
  const port = await freePort();
  const program = new Program(t, ['--port', String(port), '--save', '', '--io-threads', '1']);
  await program.line('Ready to accept connections');
  const [observer, producer] = [await Client.connect(t, port), await Client.connect(t, port)];
  for (let i = 1; i <= times; i++) {
    const worker = connect(port, '127.0.0.1');
    await once(worker, 'connect');
    worker.write('BRPOP queue 0\r\n');
    while (!(await observer.run('INFO', 'clients')).includes('blocked_clients:1')) {}
    worker.destroy();
    assert.equal(await producer.run('LPUSH', 'queue', `job ${i}`), '1');
    assert.equal(await producer.run('RPOP', 'queue'), `job ${i}`);
  }
});

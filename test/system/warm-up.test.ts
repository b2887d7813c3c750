/** The warm-up with real sockets and threads. Other system tests turn it off. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client, startServer } from './program.ts';

test('an idle server completes its warm-up, and then serves, saves and stops', async (t) => {
  const environment = { STARLING_WARM_UP: 'yes' };
  const { port, program } = await startServer(t, ['--loglevel', 'verbose'], { environment });
  await program.line('The warm-up');
  assert.match(program.output, /The warm-up is complete/);
  const client = await Client.connect(t, port);
  assert.match(await client.run('INFO', 'stats'), /^total_commands_processed:0\r$/m);
  assert.equal(await client.run('DBSIZE'), '0');
  await client.run('BGSAVE');
  await program.line('Background saving terminated with success');
  program.signal('SIGTERM');
  assert.deepEqual(await program.end(), { code: 0, signal: null });
  assert.equal(program.complaints, '');
});

/** Tests connecting to a name that has an IPv4 and an IPv6 address. */
import assert from 'node:assert/strict';
import { createHook } from 'node:async_hooks';
import dns from 'node:dns';
import { once } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import { type AddressInfo, createServer } from 'node:net';
import { test } from 'node:test';
import { Failure } from '../../../common/platform/failure.ts';
import type { Connection } from '../../../common/platform/network.ts';
import { noHandler } from '../inbox.ts';
import { findSocketInternals } from './socket-internals.ts';

// The server listens first, because `listen` looks its address up too.
const server = createServer((socket) => socket.on('error', () => {})).listen(0, '127.0.0.1');
await once(server, 'listening');

/** Resolves every name to two addresses. */
const lookup = (_name: string, _options: object, done: (error: null, all: object) => void) => {
  const all = [
    { address: '127.0.0.1', family: 4 },
    { address: '::1', family: 6 },
  ];
  process.nextTick(done, null, all);
};
Object.assign(dns, { lookup });
syncBuiltinESMExports();
const { nodeNetwork } = await import('./network.ts');

/** The kernel retransmits a lost SYN after this time. */
const retransmissionMs = 1000;

test('each address of a name has time for a retransmitted SYN', async (t) => {
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;

  // Node abandons an address when a timer fires, so the test inspects that timer.
  const timersMs: number[] = [];
  const hook = createHook({
    init(_id, type, _trigger, resource) {
      if (type === 'Timeout') timersMs.push((resource as { _idleTimeout: number })._idleTimeout);
    },
  }).enable();
  const connection = await new Promise<Connection | Failure>((done) => {
    nodeNetwork(findSocketInternals()).connect({ host: 'far.example', port }, noHandler, done);
  });
  hook.disable();
  if (connection instanceof Failure) assert.fail(connection.message);
  assert.equal(connection.remote.kind === 'tcp' && connection.remote.host, '127.0.0.1');
  connection.destroy();
  assert.ok(timersMs.length > 0 && Math.min(...timersMs) > retransmissionMs, `${timersMs}`);
});

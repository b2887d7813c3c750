/**
 * Tests connecting to a name whose IPv4 address is slow and whose IPv6 address does not respond.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import dns from 'node:dns';
import { once } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import { connect } from 'node:net';
import { type TestContext, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { Failure } from '../../platform/failure.ts';
import type { Connection } from '../../platform/network.ts';
import { noHandler } from '../inbox.ts';
import { findSocketInternals } from './socket-internals.ts';

/** Resolves every name to one slow address and one without a listener. */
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

/** Longer than Node's default timeout per address. */
const farMs = 400;
const tooLongMs = 100;

/**
 * Starts a server process, suspends it and fills its listen backlog. A new connection succeeds only
 * after the server resumes and the kernel retransmits the SYN, which it does after 1 s.
 */
async function farServer(t: TestContext): Promise<{ port: number; goesOn: () => void }> {
  const program = `require('net').createServer((socket) => socket.on('error', () => {}))
    .listen({ host: '127.0.0.1', port: 0, backlog: 1 }, function () {
      console.log(this.address().port);
    })`;
  const child = spawn(process.execPath, ['-e', program]);
  t.after(() => child.kill('SIGKILL'));
  const [text] = await once(child.stdout, 'data');
  child.kill('SIGSTOP');
  const port = Number(text);
  for (let isFull = false; !isFull; ) {
    const socket = connect(port, '127.0.0.1');
    socket.on('error', () => {});
    t.after(() => socket.destroy());
    const connected = once(socket, 'connect').then(() => false);
    isFull = await Promise.race([connected, setTimeout(tooLongMs, true)]);
  }
  return { port, goesOn: () => child.kill('SIGCONT') };
}

test('a distant address has time to connect', { skip: process.platform !== 'linux' }, async (t) => {
  const { goesOn, port } = await farServer(t);
  const network = nodeNetwork(findSocketInternals());
  const connected = new Promise<Connection | Failure>((done) => {
    network.connect({ host: 'far.example', port }, noHandler, done);
  });
  await setTimeout(farMs);
  goesOn();
  const connection = await connected;
  if (connection instanceof Failure) assert.fail(connection.message);
  assert.equal(connection.remote.kind === 'tcp' && connection.remote.host, '127.0.0.1');
  connection.destroy();
});

/**
 * Tests clients that send their requests and half-close, as `nc -N` and health checks do. They must
 * get all replies, whichever thread serves the socket.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { freePort, Program } from './program.ts';

const times = 20;
const certificates = fileURLToPath(new URL('../../../test/certificates/', import.meta.url));
const threads = ['--io-threads', '2'];

/** Returns everything received until the connection closes. */
async function receivedBy(socket: Socket): Promise<string> {
  let received = '';
  socket.on('error', () => {});
  socket.on('data', (bytes) => {
    received += String(bytes);
  });
  await once(socket, 'close');
  return received;
}

for (const [name, args] of Object.entries({ 'one thread': [], 'I/O threads': threads })) {
  for (const isTls of [false, true]) {
    test(`${name}${isTls ? ' and TLS' : ''}: a half-closed client gets its replies`, async (t) => {
      const port = await freePort();
      const tls = [
        ...['--port', '0', '--tls-port', String(port), '--tls-auth-clients', 'no'],
        ...['--tls-cert-file', `${certificates}server.crt`],
        ...['--tls-key-file', `${certificates}server.key`],
        ...['--tls-ca-cert-file', `${certificates}authority.crt`],
      ];
      const listen = isTls ? tls : ['--port', String(port)];
      const program = new Program(t, ['--save', '', ...args, ...listen]);
      await program.line('Ready to accept connections');
      const at = { host: '127.0.0.1', port, allowHalfOpen: true };
      for (let i = 0; i < times; i++) {
        const socket = isTls ? connectTls({ ...at, rejectUnauthorized: false }) : connect(at);
        await once(socket, isTls ? 'secureConnect' : 'connect');
        // A single request runs on arrival. A long pipeline waits until the event loop iteration
        // ends.
        const requests = i % 2 === 0 ? 1 : 1000;
        const received = receivedBy(socket);
        socket.end('PING\r\n'.repeat(requests));
        assert.equal(await received, '+PONG\r\n'.repeat(requests));
      }
    });
  }
}

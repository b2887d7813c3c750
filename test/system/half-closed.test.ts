/**
 * Tests clients that send their requests and half-close, as `nc -N` and health checks do. They must
 * get all replies, and none too early, whichever thread serves the socket.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { freePort } from './ports.ts';
import { Client, Program, scratchDirectory } from './program.ts';

const times = 20;
/** More than the kernel's socket buffers hold. */
const longBytes = 12 << 20;
const certificates = join(import.meta.dirname, '../certificates/');
const host = '127.0.0.1';

/** Opens a connection, sends the requests and half-closes. */
type Send = (requests: string) => Promise<Socket>;

/** Returns everything received until the connection closes. */
async function receivedBy(socket: Socket): Promise<string> {
  let received = '';
  socket.on('data', (bytes) => {
    received += String(bytes);
  });
  await once(socket, 'close');
  return received;
}

/** Starts a server, and returns a client and a way to half-close on each transport. */
async function start(t: TestContext, threads: string) {
  const [port, tlsPort] = [await freePort(), await freePort()];
  const path = join(scratchDirectory(t), 'socket');
  const hasUnixSockets = process.platform !== 'win32';
  const program = new Program(t, [
    ...['--save', '', '--io-threads', threads, '--port', String(port)],
    ...(hasUnixSockets ? ['--unixsocket', path] : []),
    ...['--tls-port', String(tlsPort), '--tls-auth-clients', 'no'],
    ...['--tls-cert-file', `${certificates}server.crt`],
    ...['--tls-key-file', `${certificates}server.key`],
    ...['--tls-ca-cert-file', `${certificates}authority.crt`],
  ]);
  await program.line('Ready to accept connections');
  const sender =
    (open: () => Socket, event: string): Send =>
    async (requests) => {
      const socket = open();
      t.after(() => socket.destroy());
      await once(socket, event);
      return socket.end(requests);
    };
  const tls = (maxVersion: 'TLSv1.2' | 'TLSv1.3'): Send => {
    const options = { host, port: tlsPort, maxVersion, rejectUnauthorized: false };
    return sender(() => connectTls(options), 'secureConnect');
  };
  const transports = {
    TCP: sender(() => connect({ host, port }), 'connect'),
    'TLS 1.2': tls('TLSv1.2'),
    'TLS 1.3': tls('TLSv1.3'),
    ...(hasUnixSockets ? { 'Unix socket': sender(() => connect({ path }), 'connect') } : {}),
  };
  return { admin: await Client.connect(t, port), transports };
}

/** Waits until the server has seen the half-close of a client that it cannot free yet. */
async function untilClosing(admin: Client): Promise<void> {
  while (!/flags=\w*c/.test(await admin.run('CLIENT', 'LIST'))) {}
}

for (const threads of ['1', '3']) {
  test(`io-threads ${threads}: half-closed clients`, async (t) => {
    const { admin, transports } = await start(t, threads);
    await admin.run('SETRANGE', 'long', String(longBytes - 1), 'x');
    for (const [name, send] of Object.entries(transports)) {
      await t.test(`${name}: short replies arrive`, async () => {
        for (let i = 0; i < times; i++) {
          // A single request runs when the event loop iteration ends, a long pipeline on arrival.
          const requests = i % 2 === 0 ? 1 : 1000;
          const socket = await send('PING\r\n'.repeat(requests));
          assert.equal(await receivedBy(socket), '+PONG\r\n'.repeat(requests));
        }
      });

      await t.test(`${name}: a long reply arrives whole`, async () => {
        const received = await receivedBy(await send('GET long\r\nPING\r\n'));
        assert.equal(received.length, `$${longBytes}\r\n`.length + longBytes + 9);
        assert.ok(received.endsWith('x\r\n+PONG\r\n'));
      });

      await t.test(`${name}: a write that no replica confirms gets an error`, async () => {
        await admin.run('CONFIG', 'SET', 'repl-sync-replicas', '1', 'repl-sync-timeout-ms', '50');
        const received = await receivedBy(await send('SET k v\r\n'));
        await admin.run('CONFIG', 'SET', 'repl-sync-replicas', '0');
        assert.match(received, /^-UNCONFIRMED/);
      });

      await t.test(`${name}: a client that goes away without reading is freed`, async () => {
        const socket = await send('GET long\r\n');
        await untilClosing(admin);
        socket.destroy();
        while (!(await admin.run('INFO', 'clients')).includes('connected_clients:1\r')) {}
      });
    }
  });
}

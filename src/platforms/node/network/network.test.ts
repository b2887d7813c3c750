/**
 * Tests Node's network with and without the internal socket API, and behaviour that only the real
 * network has.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { statSync } from 'node:fs';
import { test } from 'node:test';
import { Failure } from '../../../common/platform/failure.ts';
import { networkConformance } from '../../../common/platform/network.conformance.ts';
import {
  type Connection,
  type ConnectionHandler,
  type Listening,
  type Network,
  shortReadBytesMax,
} from '../../../common/platform/network.ts';
import { halfCloseConformance } from '../../../common/platform/network-half-close.conformance.ts';
import { on, success } from '../../../common/platform/trial.conformance.ts';
import { departedPeerConformance } from '../departed-peer.conformance.ts';
import { halfClosingPeer } from '../half-closing-peer.conformance.ts';
import { tlsSettings } from '../tls.testing.ts';
import { nodeTrial } from '../trial.conformance.ts';
import { onWindows } from '../working-directory.ts';
import { nodeNetwork } from './network.ts';
import { findSocketInternals } from './socket-internals.ts';

// A test that is known to fail on these runtimes is skipped if it would wait for its timeout.
const onBun = 'bun' in process.versions;
const onDeno = 'deno' in process.versions;

const handler: ConnectionHandler = { received() {}, drained() {}, closed() {} };

for (const [name, network, transport] of [
  ['with socket internals', () => nodeNetwork(findSocketInternals()), 'plain'],
  ['documented sockets', () => nodeNetwork(undefined), 'plain'],
  ['over TLS', secureNetwork, 'tls'],
] as const) {
  const make = () => nodeTrial({ network: network() });
  networkConformance(`node network, ${name}`, make);
  halfCloseConformance(`node network, ${name}`, make, halfClosingPeer(transport));
  if (transport === 'plain') departedPeerConformance(`node network, ${name}`, make);
}

/** Returns a network that uses TLS for all TCP connections. */
function secureNetwork(): Network {
  const network = nodeNetwork(findSocketInternals());
  assert.equal(network.secure(tlsSettings), undefined);
  return {
    ...network,
    batchWrites: (work) => network.batchWrites(work),
    listen: (at, accepted, done) =>
      network.listen('path' in at ? at : { ...at, isTls: true }, accepted, done),
    connect: (to, own, done) =>
      network.connect('path' in to ? to : { ...to, isTls: true }, own, done),
  };
}

test('this version of Node has all socket internals', () => {
  assert.ok(findSocketInternals() !== undefined);
});

test(
  'a Unix socket file has the requested mode, and replaces a stale one',
  { skip: onWindows && 'a pipe has no file' },
  on(
    () => nodeTrial({}),
    async (trial) => {
      const path = `${trial.directory}/socket`;
      trial.platform.disk.replaceTextNow(path, 'left by a crash');
      const listening = await success<Listening>(trial, (done) =>
        trial.platform.network.listen({ path, mode: 0o750, backlog: 8 }, () => {}, done),
      );
      assert.equal(statSync(path).mode & 0o777, 0o750);
      listening.close();
    },
  ),
);

test(
  'a Unix socket in a missing directory is refused with that reason',
  { skip: onWindows && 'a pipe has no directory' },
  on(
    () => nodeTrial({}),
    async (trial) => {
      const at = { path: `${trial.directory}/none/socket`, backlog: 8 };
      const refused = await new Promise((done) => {
        trial.platform.network.listen(at, () => {}, done);
      });
      assert.ok(refused instanceof Failure);
      assert.equal(refused.code, 'ENOENT');
    },
  ),
);

test(
  'IPv6 and IPv4 can listen separately on one port',
  on(
    () => nodeTrial({}),
    async (trial) => {
      const { network } = trial.platform;
      const hosts: string[] = [];
      const accepted = (connection: Connection): void => {
        connection.handler = handler;
        if (connection.remote.kind === 'tcp') hosts.push(connection.remote.host);
      };
      const six = await success<Listening>(trial, (done) =>
        network.listen({ host: '::', port: 0, backlog: 8 }, accepted, done),
      );
      const { port } = six;
      const four = await success<Listening>(trial, (done) =>
        network.listen({ host: '0.0.0.0', port, backlog: 8 }, accepted, done),
      );
      for (const host of ['127.0.0.1', '::1']) {
        const client = await success<Connection>(trial, (done) => {
          network.connect({ host, port }, handler, done);
        });
        await trial.until(() => hosts.includes(host));
        client.destroy();
      }
      assert.deepEqual(hosts, ['127.0.0.1', '::1']);
      six.close();
      four.close();
    },
  ),
);

test(
  'short reads after the first go to their handler by token, and long ones do not',
  { skip: (onWindows || onBun || onDeno) && 'socket internals are not used there' },
  on(
    () => nodeTrial({ network: nodeNetwork(findSocketInternals()) }),
    async (trial) => {
      const { network } = trial.platform;
      const short: string[] = [];
      const longBytes: number[] = [];
      const accepted = (connection: Connection): void => {
        const token = short.push('') - 1;
        longBytes.push(0);
        connection.handler = {
          ...handler,
          received(_, end) {
            longBytes[token] += end;
          },
        };
        const take = (to: number, bytes: Uint8Array, start: number, end: number): void => {
          short[to] += String.fromCharCode(...bytes.subarray(start, end));
        };
        connection.giveShortReads?.(take, token);
      };
      const { close, port } = await success<Listening>(trial, (done) => {
        network.listen({ host: '127.0.0.1', port: 0, backlog: 8 }, accepted, done);
      });
      const clients: Connection[] = [];
      for (const text of ['first', 'second']) {
        const client = await success<Connection>(trial, (done) => {
          network.connect({ host: '127.0.0.1', port }, handler, done);
        });
        clients.push(client);
        const bytes = Uint8Array.from(text, (character) => character.charCodeAt(0));
        client.write(bytes, 0, 1);
        await trial.until(() => longBytes.at(-1) === 1);
        client.write(bytes, 0, bytes.length);
        await trial.until(() => short.includes(text));
      }
      clients[0].write(new Uint8Array(shortReadBytesMax), 0, shortReadBytesMax);
      await trial.until(() => longBytes[0] + short[0].length === shortReadBytesMax + 6);
      assert.deepEqual(short.slice(1), ['second']);
      assert.ok(longBytes[0] > 1 && longBytes[1] === 1);
      for (const client of clients) client.destroy();
      close();
    },
  ),
);

/** An echo program with few file descriptors. It prints its port and each refused connection. */
const echoProgram = `
  import { findSocketInternals } from '${new URL('./socket-internals.ts', import.meta.url).href}';
  import { nodeNetwork } from '${new URL('./network.ts', import.meta.url).href}';
  const network = nodeNetwork(findSocketInternals());
  const at = { host: '127.0.0.1', port: 0, backlog: 511, refused: (why) => console.log(why.code) };
  const accepted = (connection) => {
    const received = (bytes, end) => connection.write(bytes, 0, end);
    connection.handler = { received, drained() {}, closed() {} };
  };
  // Exit with the test process, even if a test fails before it kills this one.
  process.stdin.on('end', () => process.exit()).resume();
  network.listen(at, accepted, ({ port }) => console.log('port ' + port));`;

test(
  'simultaneous connections queue at a busy server, beyond the requested backlog',
  { skip: process.platform !== 'linux' || onDeno },
  on(
    () => nodeTrial({}),
    async (trial) => {
      const program = echoProgram.replace('backlog: 511', 'backlog: 1');
      const child = spawn(process.execPath, ['--input-type=module', '-e', program]);
      let output = '';
      child.stdout.on('data', (text) => {
        output += text;
      });
      await trial.until(() => output.includes('port '));
      // Stop the server from accepting, as if it were busy.
      child.kill('SIGSTOP');
      const port = Number(output.split(' ')[1]);
      const clients: Connection[] = [];
      for (let i = 0; i < 100; i++) {
        trial.platform.network.connect({ host: '127.0.0.1', port }, handler, (result) => {
          if (!(result instanceof Failure)) clients.push(result);
        });
      }
      await trial.until(() => clients.length === 100);
      for (const client of clients) client.destroy();
      child.kill('SIGKILL');
    },
  ),
);

test(
  'running out of file descriptors refuses connections, and the server continues',
  { skip: onWindows || onBun || onDeno },
  on(
    () => nodeTrial({}),
    async (trial) => {
      const command = `ulimit -n 48; exec "${process.execPath}" --input-type=module -e "$PROGRAM"`;
      const child = spawn('sh', ['-c', command], { env: { ...process.env, PROGRAM: echoProgram } });
      let output = '';
      child.stdout.on('data', (text) => {
        output += text;
      });
      await trial.until(() => output.includes('port '));
      const port = Number(output.split(' ')[1]);
      const { network } = trial.platform;
      let closed = 0;
      let echoed = 0;
      const counting: ConnectionHandler = {
        received: () => echoed++,
        drained() {},
        closed: () => closed++,
      };
      const clients: Connection[] = [];
      for (let i = 0; i < 100; i++) {
        network.connect({ host: '127.0.0.1', port }, counting, (result) => {
          if (!(result instanceof Failure)) clients.push(result);
        });
      }
      await trial.until(() => closed > 30 && clients.length === 100);
      for (const client of clients) client.write(Uint8Array.of(1), 0, 1);
      await trial.until(() => echoed > 0 && echoed + closed === 100);
      for (const client of clients) client.destroy();
      await trial.until(() => closed === 100);
      const late = await success<Connection>(trial, (done) => {
        network.connect({ host: '127.0.0.1', port }, counting, done);
      });
      const before = echoed;
      late.write(Uint8Array.of(1), 0, 1);
      await trial.until(() => echoed > before);
      late.destroy();
      child.kill();
    },
  ),
);

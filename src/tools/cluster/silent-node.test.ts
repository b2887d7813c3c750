/** Tests the cluster tool against a node that accepts connections but never replies. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { Connection, ConnectionLost } from '../client/connection.ts';
import { defaultTlsOptions } from '../client/tls-options.ts';

const program = join(import.meta.dirname, '../../apps/bin/starling-cli.ts');
const [nearId, silentId] = ['a', 'b'].map((letter) => letter.repeat(40));

async function listen(t: TestContext, answer: (request: string) => string): Promise<number> {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => socket.destroy());
    socket.on('data', (bytes) => socket.write(answer(bytes.toString('latin1').toLowerCase())));
  });
  t.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  return (server.address() as AddressInfo).port;
}

function bulk(text: string): string {
  return `$${text.length}\r\n${text}\r\n`;
}

async function run(...args: readonly string[]): Promise<string> {
  const child = spawn(process.execPath, [program, '--cluster', ...args]);
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (bytes: Buffer) => {
      output += bytes.toString('latin1');
    });
  }
  await new Promise((done) => child.on('close', done));
  return output;
}

test('an unresponsive node is named, and the others are read in time', async (t) => {
  const silent = await listen(t, () => '');
  let nodes = '';
  const near = await listen(t, (request) => {
    if (request.includes('journal')) {
      const entry = ['timestamp-ms', 0, 'event', 'failed', 'node', silentId, 'detail', ''];
      const items = entry.map((each) => (typeof each === 'number' ? `:${each}\r\n` : bulk(each)));
      return `*1\r\n*${items.length}\r\n${items.join('')}`;
    }
    if (request.includes('nodes')) return bulk(nodes);
    if (request.includes('shards')) return '*0\r\n';
    if (request.includes('dbsize')) return ':7\r\n';
    return bulk('redis_mode:cluster\r\ncluster_enabled:1\r\n');
  });
  const lineOf = (id: string, port: number, flags: string, slots: string): string =>
    `${id} 127.0.0.1:${port}@1 ${flags} - 0 0 1 connected ${slots}\n`;
  nodes =
    lineOf(nearId, near, 'myself,master', '0-8191') +
    lineOf(silentId, silent, 'master', '8192-16383');
  const startMs = performance.now();
  const [journal, check] = await Promise.all([
    run('journal', `127.0.0.1:${near}`),
    run('check', `127.0.0.1:${near}`),
  ]);
  assert.match(journal, new RegExp(`127.0.0.1:${silent} IS MARKED AS FAILED`));
  assert.match(check, /7 keys in 1 masters/);
  const complaint = new RegExp(`node 127.0.0.1:${silent}: No answer within 5 seconds`);
  for (const output of [journal, check]) assert.match(output, complaint);
  const seconds = (performance.now() - startMs) / 1000;
  assert.ok(seconds < 30, `${seconds} seconds`);
});

test('a connection attempt times out', async (t) => {
  const port = await listen(t, () => '');
  const tls = { ...defaultTlsOptions(), isOn: true };
  const opening = Connection.open({ host: '127.0.0.1', port, socketPath: undefined, tls }, 50);
  await assert.rejects(opening, (error) => {
    return error instanceof ConnectionLost && error.message === 'No answer within 0.05 seconds';
  });
});

/**
 * Tests TLS between a server process and typical clients, with the certificates in
 * `test/certificates`.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { connect, type TLSSocket } from 'node:tls';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { shippedProgram } from '../../scripts/bundle.ts';
import { certificate } from '../../src/platforms/node/tls.testing.ts';
import { freePort } from './ports.ts';
import { Client, Program, scratchDirectory } from './program.ts';

const cliPath = await shippedProgram('starling-cli');
const ca = readFileSync(certificate('authority.crt'));

function clientOptions(name: string) {
  const file = (end: string) => readFileSync(certificate(`${name}.${end}`));
  return { ca, cert: file('crt'), key: file('key') };
}

const own = clientOptions('client');

async function startTls(
  t: TestContext,
  ...args: readonly string[]
): Promise<{ port: number; program: Program }> {
  const port = await freePort();
  const files = {
    'tls-cert-file': 'server.crt',
    'tls-key-file': 'server.key',
    'tls-ca-cert-file': 'authority.crt',
  };
  const program = new Program(t, [
    ...['--bind', '127.0.0.1', '--port', '0', '--tls-port', String(port)],
    ...Object.entries(files).flatMap(([name, file]) => [`--${name}`, certificate(file)]),
    ...args,
  ]);
  await program.line('Ready to accept connections tls');
  return { port, program };
}

/** Sends PING and returns the reply, or nothing if the connection closes first. */
function ping(port: number, options: object): Promise<string> {
  return new Promise((done) => {
    const at = { host: '127.0.0.1', port, ca, checkServerIdentity: () => undefined };
    const socket: TLSSocket = connect({ ...at, ...options }, () => {
      socket.write('PING\r\n');
    });
    let received = '';
    socket.on('data', (bytes) => {
      received += String(bytes);
      socket.end();
    });
    socket.on('error', () => {});
    socket.on('close', () => done(received));
  });
}

function ioredis(t: TestContext, port: number): Redis {
  const redis = new Redis({ host: '127.0.0.1', port, tls: own });
  t.after(() => redis.disconnect());
  return redis;
}

test('ioredis and node-redis work over TLS, with long values, too', async (t) => {
  const { port } = await startTls(t);
  const redis = ioredis(t, port);
  const long = Buffer.alloc(3_000_000, 'starling ');
  assert.equal(await redis.set('long', long), 'OK');
  assert.deepEqual(await redis.getBuffer('long'), long);
  const client = createClient({ socket: { host: '127.0.0.1', port, tls: true, ...own } });
  t.after(() => client.destroy());
  await client.connect();
  const replies = await Promise.all(Array.from({ length: 1000 }, () => client.incr('n')));
  assert.deepEqual(
    replies,
    Array.from({ length: 1000 }, (_, i) => i + 1),
  );
  assert.equal(await client.strLen('long'), long.length);
});

test('a client certificate is needed if required, and must always be valid', async (t) => {
  const { port, program } = await startTls(t);
  const redis = ioredis(t, port);
  const stranger = clientOptions('stranger');
  const received = async (): Promise<string[]> => [
    await ping(port, own),
    await ping(port, {}),
    await ping(port, { ...stranger, ca }),
  ];
  assert.deepEqual(await received(), ['+PONG\r\n', '', '']);
  await program.line('Error accepting a client connection: ');
  await redis.config('SET', 'tls-auth-clients', 'optional');
  assert.deepEqual(await received(), ['+PONG\r\n', '+PONG\r\n', '']);
  await redis.config('SET', 'tls-auth-clients', 'no');
  assert.deepEqual(await received(), ['+PONG\r\n', '+PONG\r\n', '+PONG\r\n']);
});

test('a client is the user that its certificate names, with I/O threads too', async (t) => {
  const { port } = await startTls(t, '--io-threads', '2', '--tls-auth-clients-user', 'CN');
  const whoAmI = async (): Promise<unknown> => {
    const redis = ioredis(t, port);
    const name = await redis.call('ACL', 'WHOAMI');
    redis.disconnect();
    return name;
  };
  const redis = ioredis(t, port);
  assert.equal(await whoAmI(), 'default', 'there is no such user');
  await redis.call('ACL', 'SETUSER', 'client', 'allkeys', '+@all');
  assert.equal(await whoAmI(), 'default', 'it is off');
  const [[, count, , reason]] = (await redis.call('ACL', 'LOG')) as unknown[][];
  assert.ok(Number(count) >= 2);
  assert.equal(reason, 'tls-cert');
  await redis.call('ACL', 'SETUSER', 'client', 'on');
  assert.equal(await whoAmI(), 'client');
  await redis.config('SET', 'tls-auth-clients-user', 'off');
  assert.equal(await whoAmI(), 'default');
});

test('new certificates apply to new connections, and existing connections stay open', async (t) => {
  const { port } = await startTls(t);
  const redis = ioredis(t, port);
  const id = await redis.client('ID');
  const pair = ['tls-cert-file', certificate('stranger.crt')] as const;
  await assert.rejects(redis.config('SET', ...pair), /Unable to update TLS configuration/);
  assert.equal(await ping(port, own), '+PONG\r\n');
  const key = ['tls-key-file', certificate('stranger.key')] as const;
  await redis.call('CONFIG', 'SET', ...pair, ...key);
  assert.equal(await ping(port, own), '', 'the server is a stranger now');
  assert.equal(await ping(port, { ...own, ca: clientOptions('stranger').cert }), '+PONG\r\n');
  assert.equal(await redis.client('ID'), id);
});

test('tls-auto-reload-interval loads changed files once they are valid together', async (t) => {
  const directory = scratchDirectory(t);
  const install = (name: string, end: string) =>
    copyFileSync(certificate(`${name}.${end}`), join(directory, end));
  install('server', 'crt');
  install('server', 'key');
  const files = [
    '--tls-cert-file',
    join(directory, 'crt'),
    '--tls-key-file',
    join(directory, 'key'),
  ];
  const { port, program } = await startTls(t, ...files);
  install('stranger', 'crt');
  await ioredis(t, port).call('CONFIG', 'SET', 'tls-auto-reload-interval', '1');
  await program.line('Failed to');
  assert.equal(await ping(port, own), '+PONG\r\n');
  const { privateKey } = generateKeyPairSync('ed25519');
  writeFileSync(join(directory, 'key'), privateKey.export({ type: 'pkcs8', format: 'pem' }));
  await program.line('does not match its private key');
  install('expired', 'crt');
  install('stranger', 'key');
  await program.line('expired on Jan');
  install('future', 'crt');
  await program.line('is not valid before Jan');
  assert.equal(await ping(port, own), '+PONG\r\n');
  install('stranger', 'crt');
  await program.line('TLS materials reloaded successfully');
  assert.equal(await ping(port, { ...own, ca: clientOptions('stranger').cert }), '+PONG\r\n');
});

test('an expired certificate is accepted at start-up, and does not prevent reloads', async (t) => {
  const { program } = await startTls(
    t,
    ...['--tls-client-cert-file', certificate('expired.crt')],
    ...['--tls-client-key-file', certificate('stranger.key')],
    ...['--tls-auto-reload-interval', '1'],
  );
  assert.match(program.output, /WARNING: The certificate .*expired\.crt expired on/);
  await program.line('TLS materials reloaded successfully');
});

test('I/O threads serve clients over TLS, under old settings and new ones', async (t) => {
  const { port } = await startTls(t, '--io-threads', '3');
  const redis = ioredis(t, port);
  assert.match(String(await redis.client('INFO')), / io-thread=[12]/);
  const long = Buffer.alloc(3_000_000, 'starling ');
  assert.equal(await redis.set('long', long), 'OK');
  assert.deepEqual(await redis.getBuffer('long'), long);
  assert.equal(await ping(port, {}), '');
  await redis.config('SET', 'tls-auth-clients', 'no');
  const received = await Promise.all(Array.from({ length: 20 }, () => ping(port, {})));
  assert.deepEqual(new Set(received), new Set(['+PONG\r\n']));
});

test('invalid settings change nothing, and the log gives the reason', async (t) => {
  const { port, program } = await startTls(t);
  const redis = ioredis(t, port);
  const locked = certificate('locked.key');
  const nowhere = '/nowhere/a.pem';
  const missing = 'error:80000002:system library::No such file or directory';
  const wrong = [
    ['tls-cert-file', nowhere, `Failed to load certificate: ${nowhere}: ${missing}`],
    ['tls-cert-file', '', 'No tls-cert-file configured!'],
    ['tls-key-file', locked, `Failed to load private key: ${locked}: `],
    ['tls-ca-cert-file', locked, 'Failed to configure CA certificate(s) file/directory: '],
    ['tls-ca-cert-file', '', 'Either tls-ca-cert-file or tls-ca-cert-dir must be specified'],
    ['tls-protocols', 'TLSv1.2 SSLv3', 'Invalid tls-protocols specified. '],
    ['tls-ciphers', 'NONSENSE', 'Failed to configure ciphers: NONSENSE'],
    ['tls-ciphersuites', 'TLS_NONE', 'Failed to configure ciphersuites: TLS_NONE'],
    ['tls-dh-params-file', locked, `${locked}: failed to read DH params.`],
    ['tls-dh-params-file', nowhere, `Failed to load ${nowhere}: No such file or directory`],
  ] as const;
  for (const [name, value, text] of wrong) {
    const before = await redis.config('GET', name);
    await assert.rejects(
      redis.config('SET', name, value),
      new RegExp(`'${name}'\\) - Unable to update TLS configuration. Check server logs.`),
    );
    await program.line(text);
    assert.deepEqual(await redis.config('GET', name), before);
  }
  assert.equal(await ping(port, own), '+PONG\r\n');
  await redis.call('CONFIG', 'SET', 'tls-key-file-pass', '1234', 'tls-key-file', locked);
  assert.equal(await ping(port, own), '+PONG\r\n');
  assert.equal(program.count('1234'), 0);
});

test('one port changes from TLS to plain TCP and back', async (t) => {
  const { port } = await startTls(t);
  const redis = ioredis(t, port);
  const info = await redis.info('server');
  assert.match(info, new RegExp(`tcp_port:${port}\r\n`));
  assert.match(info, new RegExp(`listener2:name=tls,bind=127.0.0.1,port=${port}\r\n`));
  await redis.config('SET', 'tls-port', '0');
  await redis.config('SET', 'port', String(port));
  const client = await Client.connect(t, port);
  assert.equal(await client.run('PING'), 'PONG');
  assert.equal(await client.run('CONFIG', 'SET', 'port', '0', 'tls-port', String(port)), 'OK');
  assert.equal(await ping(port, own), '+PONG\r\n');
});

test('a replica replicates over TLS', async (t) => {
  const primary = await startTls(t);
  await ioredis(t, primary.port).set('key', 'value');
  const replicaof = ['--replicaof', `127.0.0.1 ${primary.port}`, '--tls-replication', 'yes'];
  const replica = await startTls(t, ...replicaof);
  await replica.program.line('MASTER <-> REPLICA sync: Finished with success');
  assert.equal(await ioredis(t, replica.port).get('key'), 'value');
  const known = String(await ioredis(t, primary.port).info('replication'));
  assert.match(known, new RegExp(`slave0:ip=127.0.0.1,port=${replica.port},state=online`));
});

test('starling-cli and redis-cli take the same options', async (t) => {
  const { port } = await startTls(t);
  const run = (...args: readonly string[]) => {
    const all = [cliPath, '-p', String(port), '--tls', ...args, 'ping'];
    const { status, stderr, stdout } = spawnSync(process.execPath, all, { encoding: 'utf8' });
    return [status, stdout + stderr];
  };
  const authority = ['--cacert', certificate('authority.crt')];
  const shown = ['--cert', certificate('client.crt'), '--key', certificate('client.key')];
  assert.deepEqual(run(...authority, ...shown), [0, 'PONG\n']);
  assert.deepEqual(run('--insecure', ...shown, '--sni', 'localhost'), [0, 'PONG\n']);
  assert.deepEqual(run(...authority, ...shown, '--tls-ciphersuites', 'TLS_AES_128_GCM_SHA256'), [
    0,
    'PONG\n',
  ]);
  const [status, text] = run('--cacert', certificate('stranger.crt'), ...shown);
  assert.equal(status, 1);
  assert.match(String(text), /^Could not connect to Redis at 127\.0\.0\.1:\d+: /);
  assert.deepEqual(run('--cacert', '/nowhere'), [
    1,
    'Could not negotiate a TLS connection: Invalid CA Certificate File/Directory\n',
  ]);
});

test('cluster nodes use TLS with each other, and give clients the TLS ports', async (t) => {
  const start = async () => {
    const busPort = await freePort();
    const args = ['--cluster-enabled', 'yes', '--cluster-port', String(busPort)];
    const { port } = await startTls(t, ...args, '--tls-cluster', 'yes');
    return { port, busPort, redis: ioredis(t, port) };
  };
  const [one, other] = [await start(), await start()];
  await one.redis.cluster('ADDSLOTSRANGE', 0, 8191);
  await other.redis.cluster('ADDSLOTSRANGE', 8192, 16383);
  await one.redis.call('CLUSTER', 'MEET', '127.0.0.1', other.port, other.busPort);
  for (const { redis } of [one, other]) {
    while (!String(await redis.cluster('INFO')).includes('cluster_state:ok')) await redis.ping();
  }
  await assert.rejects(one.redis.get('foo'), { message: `MOVED 12182 127.0.0.1:${other.port}` });
  assert.equal(await other.redis.set('foo', 'bar'), 'OK');
  const firstPort = "return redis.call('CLUSTER', 'SLOTS')[1][3][2]";
  assert.equal(await one.redis.eval(firstPort, 0), one.port);
});

test('MIGRATE moves a key over TLS', async (t) => {
  const [from, to] = [await startTls(t, '--tls-cluster', 'yes'), await startTls(t)];
  const redis = ioredis(t, from.port);
  await redis.set('key', 'value');
  assert.equal(await redis.call('MIGRATE', '127.0.0.1', to.port, 'key', 0, 10_000), 'OK');
  assert.equal(await ioredis(t, to.port).get('key'), 'value');
  assert.equal(await redis.exists('key'), 0);
});

/** `starling-lab run`, and the control port that it opens. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { networkInterfaces, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { shippedProgram } from '../../scripts/bundle.ts';
import { openControlPort } from '../../src/api/testkit/program/lab-control.ts';
import { startLab, type TopologyName } from '../../src/api/testkit/program/lab-topology.ts';
import { freePort } from './ports.ts';

const program = await shippedProgram('starling-lab');

function start(words: readonly string[], env: NodeJS.ProcessEnv = {}) {
  return spawn(process.execPath, [program, 'run', ...words], { env: { ...process.env, ...env } });
}

async function run(words: readonly string[], env?: NodeJS.ProcessEnv) {
  const child = start(words, env);
  const [stdout, stderr] = [text(child.stdout), text(child.stderr)];
  const [status] = await once(child, 'close');
  return { status, stdout: await stdout, stderr: await stderr };
}

const printVariables = ['--', process.execPath, '-p', 'JSON.stringify(process.env)'];

test('the command gets the addresses of a server on a fixed port', async () => {
  const port = await freePort();
  const words = ['--port', `${port}`, '--requirepass', 'secret', ...printVariables];
  const env = JSON.parse((await run(words, { REDIS_SENTINELS: 'inherited:1' })).stdout);
  assert.deepEqual(
    [env.REDIS_URL, env.REDIS_HOST, env.REDIS_PORT, env.REDIS_PASSWORD, env.REDIS_SENTINELS],
    [`redis://:secret@127.0.0.1:${port}`, '127.0.0.1', `${port}`, 'secret', undefined],
  );
});

test('each topology sets its lists of nodes and leaves no files', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'lab-run-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const names = ['REDIS_NODES', 'REDIS_REPLICAS', 'REDIS_CLUSTER_NODES', 'REDIS_SENTINELS'];
  const counts = async (...words: readonly string[]): Promise<unknown[]> => {
    const { stdout } = await run([...words, ...printVariables], { TMPDIR: directory });
    return names.map((name) => JSON.parse(stdout)[name]?.split(',').length);
  };
  assert.deepEqual(await counts('--replicas', '2'), [3, 2, undefined, undefined]);
  assert.deepEqual(await counts('--sentinel'), [2, 1, undefined, 3]);
  assert.deepEqual(await counts('--raft', '--members', '5'), [5, 4, undefined, undefined]);
  assert.deepEqual(await counts('--cluster', '--replicas', '0'), [3, undefined, 3, undefined]);
  assert.deepEqual(readdirSync(directory), []);
});

test('the exit status is that of the command, whose options are its own', async () => {
  const exits = await run(['--', process.execPath, '-e', 'process.exit(7)', '--', '--help']);
  assert.deepEqual(exits, { status: 7, stdout: '', stderr: '' });
  const missing = await run(['--', 'no-such-program']);
  assert.equal(missing.status, 127);
  assert.match(missing.stderr, /no-such-program: command not found/);
  assert.match((await run(['--cluster'])).stderr, /run needs a command after --/);
  assert.match((await run(['--cluster', '--sentinel', '--', 'x'])).stderr, /cannot be combined/);
  assert.match((await run(['--shards=2', '--', 'x'])).stderr, /--shards needs --raft/);
});

test('run takes the options of a usual redis-server, and keeps files only in --dir', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'lab-run-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const cli = join(dirname(program), 'starling-cli.cjs');
  const reply = async (options: string, ...command: readonly string[]): Promise<string> => {
    const port = `${await freePort()}`;
    const own = ['--port', port, ...options.split(' ')];
    const words = [program, 'run', ...own, '--', process.execPath, cli, '-p', port, ...command];
    return (await promisify(execFile)(process.execPath, words, { cwd: directory })).stdout;
  };
  writeFileSync(join(directory, 'users.acl'), 'user ada on nopass +@all\n');
  writeFileSync(join(directory, 'redis.conf'), 'aclfile ""\n');
  const usual = '--include redis.conf --aclfile users.acl --daemonize no --save --appendonly no';
  assert.equal(await reply(usual, 'ACL', 'USERS'), 'ada\ndefault\n');
  assert.equal(await reply('--appendonly yes', 'INCR', 'runs'), '1\n');
  assert.deepEqual(readdirSync(directory).sort(), ['redis.conf', 'users.acl']);
  assert.equal(await reply('--appendonly yes --dir .', 'INCR', 'runs'), '1\n');
  assert.equal(await reply('--appendonly yes --dir .', 'INCR', 'runs'), '2\n');
  assert.equal(readFileSync(join(directory, 'redis.conf'), 'utf8'), 'aclfile ""\n');
  await assert.rejects(startLab('replicas', ['--dir', directory], {}), /need a single server/);
});

const hasIpv6 = Object.values(networkInterfaces()).some((all) =>
  all?.some(({ address }) => address === '::1'),
);

test('every port of a run also accepts connections on ::1', { skip: !hasIpv6 }, async () => {
  const script = `const { env } = process;
    const all = [env.REDIS_PORT, env.REDIS_NODES, env.REDIS_SENTINELS ?? [],
      env.STARLING_CONTROL_PORT];
    for (const address of all.flat().join().split(',')) {
      const socket = net.connect(address.split(':').at(-1), '::1');
      socket.on('data', (reply) => socket.destroy(void process.stdout.write(reply)));
      socket.write('*1\\r\\n$4\\r\\nPING\\r\\n');
    }`;
  for (const [words, count] of [
    [[], 3],
    [['--sentinel'], 7],
    [['--raft'], 5],
  ] as const) {
    const result = await run([...words, '--', process.execPath, '-e', script]);
    assert.deepEqual(result, { status: 0, stdout: '+PONG\r\n'.repeat(count), stderr: '' });
  }
});

test('signals reach the command', async () => {
  const script =
    "process.on('SIGINT', () => process.exit(3)); setInterval(() => {}, 1e3); console.log()";
  for (const [signal, status] of [
    ['SIGINT', 3],
    ['SIGTERM', 143],
  ] as const) {
    const child = start(['--', process.execPath, '-e', script]);
    await once(child.stdout, 'data');
    child.kill(signal);
    assert.deepEqual(await once(child, 'close'), [status, null]);
  }
});

async function controlled(t: TestContext, name: TopologyName, ...words: readonly string[]) {
  const lab = await startLab(name, words, {});
  const control = await openControlPort(lab, 0);
  const clientOf = (address: string): Redis => {
    const client = new Redis(address, { retryStrategy: () => 1 }).on('error', () => {});
    t.after(() => client.disconnect());
    return client;
  };
  const client = clientOf(`${control.host}:${control.port}`);
  t.after(async () => {
    control.close();
    await lab.group.close();
  });
  const send = (...args: string[]): Promise<unknown> => client.call('LAB', ...args);
  return { clientOf, control, send, group: lab.group };
}

test('LAB commands inject faults and move the clock', async (t) => {
  const { clientOf, group, send } = await controlled(t, 'replicas');
  const address = String(await send('ADDRESS', 'primary'));
  const redis = clientOf(address);
  await send('FREEZE');
  await send('SETTIME', '5000');
  await assert.rejects(send('SETTIME', '1893456000.5'), /seconds.*\(1893456000500\)/);
  assert.equal(await send('NOW'), 5000);
  await send('SETTIME', '2030-01-01T00:00:00Z');
  await redis.set('key', 'ü', 'EX', 60);
  await send('advance', '1 minute');
  assert.equal(await send('NOW'), Date.UTC(2030, 0, 1, 0, 1, 0, 1));
  assert.deepEqual(await send('COMMANDS', address), [['SET', 'key', 'ü', 'EX', '60']]);
  await send('UNFREEZE');
  assert.equal(await redis.get('key'), null);
  await send('FAILNEXT', 'primary', 'GET', 'LOADING wait', '1');
  await assert.rejects(redis.get('key'), /LOADING wait/);
  await send('LOSENEXTREPLY', 'primary', 'INCR');
  assert.equal(await redis.incr('count'), 2);
  await send('FILLDISK', 'node:0');
  await assert.rejects(redis.incr('count'), /MISCONF/);
  await send('FREEDISK', 'node:0');
  await send('RESTART', 'replica', 'NODISK');
  await send('WAITREPLICAS');
  await send('PAUSE', 'replica');
  await send('DELAY', 'replica:0', '50');
  await send('PARTITION', 'primary', 'replica,clients');
  assert.match(
    String(await send('STATE')),
    /2 peers\n.*paused, cut off from 1 peer, delayed by 50/,
  );
  await send('HEAL');
  await send('RESUME', 'replica');
  assert.doesNotMatch(group.state(), /paused|cut off/);
  assert.equal(await send('KILL', 'primary'), address);
  await assert.rejects(send('WAITPRIMARY', '100'), /^ReplyError: ERR no primary .*killed/);
  assert.match(String(await send('JOURNAL')), /killed$/m);
  await send('RESET');
  assert.equal(await redis.incr('count'), 1);
  await assert.rejects(redis.call('LAB', 'RESET'), /unknown command/, 'a server has no LAB');
});

test('with appendonly, the nodes of each topology recover from their AOF until a reset', async (t) => {
  for (const name of ['replicas', 'sentinel', 'cluster'] as const) {
    const words = ['--appendonly', 'yes', '--appendfsync', 'always'];
    const { clientOf, send } = await controlled(t, name, ...words);
    const address = String(await send('ADDRESS', 'key:count'));
    const redis = clientOf(address);
    const afterCrash = async (): Promise<unknown> => {
      await send('KILL', address);
      await send('RESTART', address);
      await send('WAITPRIMARY');
      return redis.get('count');
    };
    await redis.incr('count');
    await send('WAITREPLICAS');
    assert.equal(await afterCrash(), '1', name);
    await send('RESET');
    assert.equal(await afterCrash(), null, name);
  }
});

test('a cluster fails over through the control port, with node-redis', async (t) => {
  const { control } = await controlled(t, 'cluster', '--cluster-node-timeout', '1000');
  const client = await createClient({
    socket: { host: control.host, port: control.port },
  }).connect();
  const old = await client.sendCommand(['LAB', 'KILL', 'key:user:1']);
  const primaries = String(await client.sendCommand(['LAB', 'WAITPRIMARY'])).split(',');
  const next = String(await client.sendCommand(['LAB', 'ADDRESS', 'key:user:1']));
  client.destroy();
  assert.ok(primaries.length === 3 && primaries.includes(next) && next !== String(old));
});

test('the command of run --raft has one address, which survives a failover', async () => {
  const script = `const { Redis } = require('ioredis');
    const { REDIS_URL, REDIS_NODES, REDIS_PORT, STARLING_CONTROL_URL } = process.env;
    const [redis, lab] = [REDIS_URL, STARLING_CONTROL_URL].map((url) => new Redis(url));
    redis.on('error', () => {}).incr('count').then(async () => {
      const old = await lab.call('LAB', 'KILL', 'leader');
      const isNew = old !== (await lab.call('LAB', 'WAITPRIMARY'));
      console.log(REDIS_NODES.includes(REDIS_PORT), isNew, await redis.get('count'));
      process.exit();
    });`;
  const result = await run(['--raft', '--', process.execPath, '-e', script]);
  assert.deepEqual(result, { status: 0, stdout: 'false true 1\n', stderr: '' });
});

test('bad input to the control port gets an error and changes nothing', async (t) => {
  const { control, group, send } = await controlled(t, 'sentinel');
  await assert.rejects(send('EXPLODE'), /unknown subcommand 'EXPLODE'/);
  await assert.rejects(send('KILL'), /wrong number of arguments. Usage: LAB KILL node/);
  await assert.rejects(send('KILL', 'replica:5'), /no such node 'replica:5'/);
  await assert.rejects(send('FAILNEXT', 'sentinel:1', 'GET'), /is a Sentinel/);
  await assert.rejects(send('ADVANCE', 'soon'), /advance must be given/);
  const kill = '*3\r\n$3\r\nLAB\r\n$4\r\nKILL\r\n$7\r\nprimary\r\n';
  for (const request of [
    `POST / HTTP/1.1\r\n\r\n${kill}`,
    `*1\r\n$100000\r\n${'x'.repeat(66_000)}`,
  ]) {
    const socket = connect(control.port, control.host);
    socket.write(request);
    const [reply] = await once(
      socket.on('error', () => {}),
      'data',
    );
    assert.match(String(reply), /^-ERR Protocol error/);
    socket.destroy();
  }
  assert.doesNotMatch(group.state(), /killed/);
});

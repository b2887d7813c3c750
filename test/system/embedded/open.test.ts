/** Tests `open` in one process: clients, options, privacy, the tools, and moving in and out. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { createRequire, syncBuiltinESMExports } from 'node:module';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import { Queue } from 'bullmq';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { shippedProgram } from '../../../scripts/bundle.ts';
import type { Database, OpenOptions } from '../../../src/api/embedded/index.ts';
import { until } from '../../until.ts';
import { freePort } from '../ports.ts';
import { Client, Program, scratchDirectory, startServer } from '../program.ts';
import { startStore } from '../s3-store.ts';
import { open, testModes, tool } from './application.ts';

const onLinux = { skip: process.platform !== 'linux' && 'needs Linux' };

/** Opens a database for `use`, and closes it before the test's directory is removed. */
async function using(
  t: TestContext,
  [directory, options]: readonly [string, OpenOptions?],
  use: (client: Client, db: Database) => Promise<unknown>,
): Promise<void> {
  const db = await open(directory, options);
  try {
    await use(await Client.connect(t, db.ioredis.path), db);
  } finally {
    await db[Symbol.asyncDispose]();
  }
}

const setups = {
  'a short path': ['data', {}],
  'a long path and a password': [`é #?%@/${'d'.repeat(200)}`, { requirepass: 'p@ss/w:rd?' }],
} as const;

for (const [name, [path, directives]] of Object.entries(setups)) {
  testModes(`unchanged clients connect, and the data persists: ${name}`, async (t, inline) => {
    const directory = join(scratchDirectory(t), path);
    await using(t, [directory, { directives, inline }], async (_, db) => {
      for (const redis of [new Redis(db.ioredis), new Redis(db.url)]) {
        await redis.incr('count');
        await redis.quit();
      }
      const login = 'requirepass' in directives ? { password: directives.requirepass } : {};
      for (const client of [createClient(db.nodeRedis), createClient({ url: db.url, ...login })]) {
        await (await client.connect()).incr('count');
        await client.close();
      }
      for (const connection of [db.ioredis, { url: db.url }]) {
        const queue = new Queue('mail', { connection });
        await queue.add('send', {});
        await queue.close();
      }
    });
    await using(t, [directory], async (client) => {
      assert.equal(await client.run('GET', 'count'), '4');
      assert.equal(await client.run('LLEN', 'bull:mail:wait'), '2');
      assert.equal(await tool('starling-cli', '--dir', directory, 'GET', 'count'), '4\n');
    });
  });
}

test('opening twice gives the same database, also from another copy of the module', async (t) => {
  const directory = scratchDirectory(t);
  const copy = createRequire(import.meta.url)('starling/embedded') as { open: typeof open };
  assert.notEqual(copy.open, open);
  const options = { appendfsync: 'always' } as const;
  const all = await Promise.all([open(directory, options), copy.open(`${directory}/.`, options)]);
  const [db] = all;
  assert.equal(new Set([...all, await open(directory)]).size, 1);
  await assert.rejects(open(directory, { appendfsync: 'no' }), /already open with other options/);
  for (const other of [{ inline: true }, { timeoutMs: 5 }]) {
    await assert.rejects(
      open(directory, { ...options, ...other }),
      /options: (inline|timeoutMs) is/,
    );
  }
  const closing = Promise.all([db.close(), db.close()]);
  await using(t, [directory], async (_, next) => assert.ok(next !== db && next.isOwner));
  await closing;
});

testModes('mistakes are reported, and leave the directory usable', async (t, inline) => {
  const directory = scratchDirectory(t);
  const wrong: readonly [unknown, RegExp][] = [
    [{ maxmemory: '1gb' }, /open has no option 'maxmemory'. Use directives/],
    [{ appendfsync: true }, /appendfsync must be 'always'/],
    [{ directives: { appendonly: false } }, /appendonly cannot be set/],
    [{ directives: { 'Raft-Members': '127.0.0.1:1' } }, /raft-members cannot be set/],
    [{ directives: { maxmemroy: 1 } }, /could not start: .*maxmemroy/s],
    [{ restoreFrom: join(directory, 'missing') }, /could not start: .*Can't restore the backup/],
  ];
  for (const [options, error] of wrong) {
    await assert.rejects(open(directory, { ...(options as OpenOptions), inline }), error);
  }
  await using(t, [directory, { inline }], (client) => client.run('SET', 'a', '1'));
  fs.writeFileSync(join(directory, 'appendonlydir/appendonly.aof.1.incr.aof'), 'garbage\r\n');
  await assert.rejects(open(directory, { inline }), /could not start: .*Bad file format/);
});

test('a network file system is refused unless it is allowed', onLinux, async (t) => {
  const directory = scratchDirectory(t);
  t.mock.method(fs, 'statfsSync', () => ({ type: 0x6969 }));
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
  await assert.rejects(open(directory), /shared file system \(NFS\).*allowNetworkFileSystem/);
  await (await open(directory, { allowNetworkFileSystem: true })).close();
});

/** Returns the number of TCP sockets on which this process listens. */
function listeningPorts(): number {
  const own = fs.readdirSync('/proc/self/fd').flatMap((name) => {
    const path = `/proc/self/fd/${name}`;
    return fs.existsSync(path) ? [fs.readlinkSync(path)] : [];
  });
  const tables = ['/proc/net/tcp', '/proc/net/tcp6'].filter((path) => fs.existsSync(path));
  return tables
    .flatMap((path) => fs.readFileSync(path, 'latin1').split('\n'))
    .map((row) => row.trim().split(/\s+/))
    .filter((fields) => fields[3] === '0A' && own.includes(`socket:[${fields[9]}]`)).length;
}

test('no port is open, and other users cannot connect', onLinux, async (t) => {
  const directory = scratchDirectory(t);
  fs.mkdirSync(join(directory, '.starling'));
  for (const path of [directory, join(directory, '.starling')]) fs.chmodSync(path, 0o777);
  const umask = process.umask(0);
  t.after(() => process.umask(umask));
  await using(t, [directory], async (_, db) => {
    assert.equal(listeningPorts(), 0);
    assert.equal(fs.statSync(dirname(db.ioredis.path)).mode & 0o777, 0o700);
    // Only root can start a process as another user.
    if (process.getuid?.() !== 0) return;
    const script =
      "net.connect(process.argv[1], process.exit).on('error', (e) => console.log(e.code))";
    const asNobody = `process.setgroups([]); process.setgid(65534); process.setuid(65534); ${script}`;
    for (const name of ['socket', 'console']) {
      const args = ['-e', asNobody, join(dirname(db.ioredis.path), name)];
      assert.equal(spawnSync(process.execPath, args, { encoding: 'utf8' }).stdout, 'EACCES\n');
    }
  });
});

test('the console opens on request, only for the holder of its link', onLinux, async (t) => {
  const directory = scratchDirectory(t);
  await using(t, [directory], async () => {
    const args = [await shippedProgram('starling-cli'), '--dir', directory, '--console'];
    const cli = spawn(process.execPath, args);
    t.after(() => cli.kill());
    const link = new URL((await once(createInterface(cli.stdout), 'line'))[0]);
    const post = (path: string, body: object, cookie = ''): Promise<Response> => {
      const headers = { 'Content-Type': 'application/json', cookie };
      return fetch(new URL(path, link), { method: 'POST', headers, body: JSON.stringify(body) });
    };
    assert.match(await (await fetch(link)).text(), /<script/);
    assert.equal((await post('/api/login', { user: 'default', password: '' })).status, 400);
    assert.equal((await post('/api/commands', { commands: [['PING']] })).status, 401);
    const login = await post('/api/login', { token: link.hash.replace('#token=', '') });
    const [cookie] = String(login.headers.get('set-cookie')).split(';');
    const replies = await post('/api/commands', { commands: [['PING']] }, cookie);
    assert.match(await replies.text(), /PONG/);
    cli.kill();
    await until(() => listeningPorts() === 0);
  });
});

test('a backup in S3 is restored into an empty directory', async (t) => {
  const { environment } = await startStore(t);
  Object.assign(process.env, environment);
  t.after(() => {
    for (const name of Object.keys(environment)) delete process.env[name];
  });
  const options = { backupTo: 's3://backups/shop', restoreFrom: 's3://backups/shop' };
  const [first, second] = [scratchDirectory(t), scratchDirectory(t)];
  await using(t, [first, options], async (client) => {
    await client.run('SET', 'in the snapshot', '1');
    await tool('starling-backup', 'now', first);
    await client.run('SET', 'in the change log', '2');
  });
  for (const expected of ['2', '3']) {
    await using(t, [second, options], async (client) => {
      assert.equal(await client.run('GET', 'in the snapshot'), '1');
      assert.equal(await client.run('GET', 'in the change log'), expected);
      await client.run('INCR', 'in the change log');
    });
  }
});

testModes(
  'starling-backup backs up and restores a database by its directory',
  async (t, inline) => {
    const [directory, destination] = [scratchDirectory(t), scratchDirectory(t)];
    await using(t, [directory, { inline }], async (client) => {
      await client.run('SET', 'a', '1');
      const args = ['run', '--from', directory, '--to', destination, '--name', 'shop'];
      const backup = spawn(process.execPath, [await shippedProgram('starling-backup'), ...args]);
      t.after(() => backup.kill('SIGKILL'));
      const files = (): string[] => fs.readdirSync(destination, { recursive: true }) as string[];
      await until(() => backup.exitCode !== null || files().some((name) => name.endsWith('.rdb')));
      backup.kill('SIGTERM');
      assert.deepEqual(await once(backup, 'exit'), [0, null]);
      await client.run('DEL', 'a');
      await tool('starling-backup', 'restore', destination, '--into', directory);
      assert.equal(await client.run('GET', 'a'), '1');
    });
  },
);

testModes(
  'the directory moves between starling-server and open, but never to both',
  async (t, inline) => {
    const directory = scratchDirectory(t);
    const rdbOnly = await startServer(t, [], { directory });
    await (await Client.connect(t, rdbOnly.port)).run('SET', 'a', '1');
    rdbOnly.program.signal('SIGTERM');
    await rdbOnly.program.end();
    const withAof = ['--appendonly', 'yes'];
    await using(t, [directory, { inline }], async (client) => {
      assert.equal(await client.run('INCR', 'a'), '2');
      const refused = new Program(t, ['--port', String(await freePort()), ...withAof], {
        directory,
      });
      assert.equal((await refused.end()).code, 1);
      assert.match(refused.output, new RegExp(`in use by process ${process.pid} `));
    });
    const { port, program } = await startServer(t, withAof, { directory });
    assert.equal(await (await Client.connect(t, port)).run('GET', 'a'), '2');
    await assert.rejects(
      open(directory, { inline }),
      new RegExp(`in use by process ${program.pid} `),
    );
  },
);

test('close ends a script that never returns, and keeps none of its writes', async (t) => {
  const directory = scratchDirectory(t);
  await using(t, [directory, { directives: { 'busy-reply-threshold': 1 } }], async (client, db) => {
    const other = await Client.connect(t, db.ioredis.path);
    await client.run('SET', 'a', '1');
    client.send('EVAL', "redis.call('INCR', 'a') while true do end", '0');
    await until(async () => (await other.run('PING')).startsWith('-BUSY'));
  });
  await using(t, [directory], async (client) => assert.equal(await client.run('GET', 'a'), '1'));
});

/** Tests what `open` does with its files: after short runs, and when they change under it. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import { connect } from 'node:net';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { Worker } from 'node:worker_threads';
import type { OpenOptions } from '../../../src/api/embedded/index.ts';
import { parseRecord } from '../../../src/database/persistence/restart/record.ts';
import { until } from '../../until.ts';
import { scratchDirectory } from '../program.ts';
import { Application, open, root, runOnce, testModes, tool } from './application.ts';

const onUnix = { skip: process.platform === 'win32' && 'open files cannot be deleted' };
const onLinux = { skip: process.platform !== 'linux' && 'needs Linux' };
const increment = 'appendonlydir/appendonly.aof.1.incr.aof';

const namesIn = (directory: string): string[] =>
  fs.readdirSync(directory, { recursive: true, encoding: 'utf8' });

const syncedBytesIn = (directory: string): number =>
  parseRecord(fs.readFileSync(join(directory, '.dump.rdb.state'), 'latin1'))?.embedded
    ?.syncedBytes ?? 0;

test('short runs continue one change log, which has all their writes', async (t) => {
  const [directory, backupTo] = [scratchDirectory(t), scratchDirectory(t)];
  for (const inline of [false, true, true]) {
    const db = await open(directory, { backupTo, inline });
    await db.call('SELECT', 3);
    await db.call('INCR', 'runs');
    await db.close();
  }
  for (const [inline, end] of [
    [false, ''],
    [false, 'process.exit()'],
    [true, ''],
  ]) {
    const code = `const db = await open(directory, ${JSON.stringify({ backupTo, inline })});
      await db.call('SELECT', 3); await db.call('INCR', 'runs'); ${end}`;
    const application = new Application(t, directory, code);
    assert.deepEqual([await application.end(), application.errors], [['0'], '']);
  }
  assert.equal(namesIn(backupTo).filter((name) => name.endsWith('.rdb')).length, 1);
  const db = await open(scratchDirectory(t), { restoreFrom: backupTo, inline: true });
  await db.call('SELECT', 3);
  assert.equal(await db.call('GET', 'runs'), '6');
  await db.close();
});

test('close rejects if the backup fails, and the next run completes it', async (t) => {
  const [directory, scratch] = [scratchDirectory(t), scratchDirectory(t)];
  const options = { backupTo: join(scratch, 'backups') };
  fs.mkdirSync(options.backupTo);
  await runOnce(directory, ['INCR', 'n'], options);
  fs.renameSync(options.backupTo, join(scratch, 'away'));
  await assert.rejects(runOnce(directory, ['INCR', 'n'], options), /backup error/);
  fs.renameSync(join(scratch, 'away'), options.backupTo);
  await runOnce(directory, ['PING'], options);
  const restoreFrom = options.backupTo;
  assert.equal(await runOnce(scratchDirectory(t), ['GET', 'n'], { restoreFrom }), '2');
});

test('short runs keep the AOF compact, and leave only plain files that git ignores', async (t) => {
  const directory = scratchDirectory(t);
  for (let run = 0; run < 8; run++) await runOnce(directory, ['SET', 'key', 'x'.repeat(500_000)]);
  await new Application(t, directory, "await (await open(directory)).call('PING')").end();
  const names = namesIn(directory).filter((name) => !name.startsWith('.'));
  assert.equal(names.length, 4, names.join());
  assert(names.every((name) => fs.statSync(join(directory, name)).size < 600_000));
  assert.equal(fs.readFileSync(join(directory, '.gitignore'), 'utf8'), '*\n');
  const copy = scratchDirectory(t);
  fs.cpSync(directory, copy, { recursive: true });
  assert.equal(await runOnce(copy, ['STRLEN', 'key']), 500_000);
  const project = scratchDirectory(t);
  fs.writeFileSync(join(project, 'package.json'), '{}');
  await runOnce(project, ['PING']);
  assert(!fs.existsSync(join(project, '.gitignore')));
});

testModes('a large data set is compacted before close returns', async (t, inline) => {
  const directory = scratchDirectory(t);
  const db = await open(directory, { inline });
  for (let i = 0; i < 3; i++) await db.call('SET', 'key', Buffer.alloc(5_000_000, 'x'));
  await db.close();
  assert(!fs.existsSync(join(directory, increment)));
  assert.equal(await runOnce(directory, ['STRLEN', 'key']), 5_000_000);
});

test('a script that just ends syncs its last write', async (t) => {
  for (const inline of [false, true]) {
    const directory = scratchDirectory(t);
    const code = `await (await open(directory, { inline: ${inline} })).call('SET', 'a', 1)`;
    assert.deepEqual(await new Application(t, directory, code).end(), ['0']);
    assert.equal(syncedBytesIn(directory), fs.statSync(join(directory, increment)).size);
    assert(syncedBytesIn(directory) > 0);
  }
});

test('a hole in unsynced writes is cut off, but a hole in synced data is an error', async (t) => {
  const directory = scratchDirectory(t);
  const path = join(directory, increment);
  await runOnce(directory, ['RPUSH', 'list', ...Array<string>(1000).fill('item')]);
  const synced = fs.readFileSync(path);
  const hole = Buffer.alloc(4096 - (synced.length % 4096));
  fs.appendFileSync(path, Buffer.concat([hole, Buffer.from('lue\r\n*1\r\n$8\r\nFLUSHALL\r\n')]));
  const warned = once(process, 'warning');
  assert.equal(await runOnce(directory, ['LLEN', 'list']), 1000);
  assert.match((await warned)[0].message, /has a hole .* The original is in/);
  fs.writeFileSync(path, synced.fill(0, 4096, 8192));
  await assert.rejects(runOnce(directory, ['PING']), /Bad file format.* starling-check-aof/);
});

test('a killed run has recorded its synced writes and its own RDB file', async (t) => {
  const directory = scratchDirectory(t);
  const path = join(directory, increment);
  const code = `const db = await open(directory, { inline: true });
    for (let i = 0; i < 1000; i++) await db.call('RPUSH', 'list', 'item');
    console.log(await db.call('SAVE')); stay();`;
  const application = new Application(t, directory, code);
  await application.line();
  await until(() => syncedBytesIn(directory) > 8192);
  await application.kill();
  const synced = fs.readFileSync(path);
  fs.writeFileSync(path, Buffer.from(synced).fill(0, 4096, 8192));
  await assert.rejects(runOnce(directory, ['PING']), /Bad file format/);
  fs.writeFileSync(path, synced);
  assert.equal(await runOnce(directory, ['LLEN', 'list']), 1000);
  await runOnce(directory, ['SAVE']);
  assert(!namesIn(directory).some((name) => name.includes('previous')));
});

test('an RDB file that an earlier release saved is neither loaded nor changed', async (t) => {
  const directory = scratchDirectory(t);
  const rdb = join(directory, 'dump.rdb');
  await runOnce(directory, ['SAVE']);
  const saved = fs.readFileSync(rdb);
  // The first releases wrote no records.
  fs.rmSync(join(directory, '.dump.rdb.state'));
  await runOnce(directory, ['INCR', 'runs']);
  await tool('starling-cli', '--dir', directory, 'INCR', 'runs');
  assert.equal(await runOnce(directory, ['INCR', 'runs']), 3);
  assert.deepEqual(fs.readFileSync(rdb), saved);
});

test('without the manifest, writes apply once', async (t) => {
  const directory = scratchDirectory(t);
  await runOnce(directory, ['INCRBY', 'balance', '100']);
  await runOnce(directory, ['SAVE']);
  fs.rmSync(join(directory, 'appendonlydir/appendonly.aof.manifest'));
  for (let i = 0; i < 2; i++) assert.equal(await runOnce(directory, ['GET', 'balance']), '100');
});

test('an RDB file that is copied in is loaded or refused, and never overwritten', async (t) => {
  const [source, unused, used] = [scratchDirectory(t), scratchDirectory(t), scratchDirectory(t)];
  await runOnce(source, ['SET', 'from', 'the dump']);
  await runOnce(source, ['SAVE']);
  const dump = fs.readFileSync(join(source, 'dump.rdb'));
  await runOnce(unused, ['PING']);
  fs.writeFileSync(join(unused, 'dump.rdb'), dump);
  assert.equal(await runOnce(unused, ['GET', 'from']), 'the dump');
  await runOnce(used, ['SET', 'from', 'the AOF']);
  fs.writeFileSync(join(used, 'dump.rdb'), dump);
  await assert.rejects(
    runOnce(used, ['PING']),
    /may have different data.* move \S+dump\.rdb away.* move \S+appendonlydir away/,
  );
  fs.rmSync(join(used, 'appendonlydir'), { recursive: true });
  assert.equal(await runOnce(used, ['GET', 'from']), 'the dump');
  assert.deepEqual(fs.readFileSync(join(used, 'dump.rdb')), dump);
});

for (const inline of [false, true]) {
  test(
    `a deleted database stops, and spares its successor (inline: ${inline})`,
    onUnix,
    async (t) => {
      const directory = join(scratchDirectory(t), 'data');
      const code = `
      const db = await open(directory, { inline: ${inline} });
      const failed = once(db, 'error');
      console.log(await db.call('SET', 'owner', 'old'));
      await once(process.stdin, 'data');
      console.log(await db.call('SET', 'lost', 1).catch(() => 'refused'));
      console.log((await failed)[0].message, db.isOwner);
      await db.close();
      process.exit();`;
      const old = new Application(t, directory, code);
      assert.equal(await old.line(), 'OK');
      old.child.kill('SIGSTOP');
      fs.rmSync(directory, { recursive: true });
      const db = await open(directory, { inline });
      await db.call('SET', 'owner', 'new');
      old.child.stdin?.write('\n');
      old.child.kill('SIGCONT');
      const [status, reply, error] = await old.end();
      assert.deepEqual([status, reply], ['0', 'refused'], old.errors);
      assert.match(error, /was deleted or moved, and is closed false$/);
      assert.equal(
        await tool('starling-cli', '--dir', directory, 'MGET', 'owner', 'lost'),
        'new\n\n',
      );
      db.on('error', () => {});
      fs.rmSync(directory, { recursive: true });
      assert.equal(await runOnce(directory, ['DBSIZE']), 0);
      await assert.rejects(db.call('PING'), /was deleted or moved/);
    },
  );
}

test('a database whose lock is deleted reports it, and starts again', onUnix, async (t) => {
  const directory = scratchDirectory(t);
  const db = await open(directory, { keepsProcess: true });
  await db.call('SET', 'a', '1');
  fs.rmSync(join(directory, '.starling'), { recursive: true });
  assert.match((await once(db, 'error'))[0].message, /its lock was deleted/);
  await once(db, 'owner');
  assert.equal(await db.call('GET', 'a'), '1');
  await db.close();
});

test("closing after a change of directory spares another's socket", onUnix, async (t) => {
  const scratch = scratchDirectory(t);
  const db = await open(join(scratch, 'b/data'), { inline: true });
  fs.mkdirSync(join(scratch, 'a'));
  const code = `process.chdir(directory + '/a');
    const db = await open('data');
    process.chdir('../b');
    await db.close();`;
  assert.deepEqual(await new Application(t, scratch, code).end(), ['0']);
  assert(fs.existsSync(db.ioredis.path));
  await db.close();
});

test("the address of a worker thread's database never leads to another", onLinux, async (t) => {
  const scratch = join(scratchDirectory(t), 'd'.repeat(120));
  const entry = pathToFileURL(join(root, 'dist/package/embedded.js'));
  const start = async (tenant: string) => {
    const code = `import('${entry}').then(async ({ open }) => {
      const db = await open('${scratch}/${tenant}', { inline: true, keepsProcess: true });
      require('node:worker_threads').parentPort.postMessage(db.ioredis.path);
    })`;
    const worker = new Worker(code, { eval: true });
    const [address] = await once(worker, 'message');
    await once(connect(address).end().resume(), 'close');
    return { address, worker };
  };
  const first = await start('first');
  await first.worker.terminate();
  const second = await start('second');
  await assert.rejects(once(connect(first.address), 'connect'), /ENOENT|ECONNREFUSED|ENOTDIR/);
  await second.worker.terminate();
});

test('without a temporary directory, a long path is reached through /proc', onLinux, async (t) => {
  const scratch = join(scratchDirectory(t), 'd'.repeat(120));
  const entry = pathToFileURL(join(root, 'dist/package/embedded.js'));
  const code = `process.env.TMPDIR = '/dev/null/x';
    import { connect as connectTo } from 'node:net';
    import { Worker } from 'node:worker_threads';
    const start = async (tenant) => {
      const code = \`import('${entry}').then(async ({ open }) => {
        const db = await open('\${directory}/\${tenant}', { inline: true, keepsProcess: true });
        require('node:worker_threads').parentPort.postMessage(db.ioredis.path);
      })\`;
      const worker = new Worker(code, { eval: true, execArgv: [] });
      const [address] = await once(worker, 'message');
      await once(connectTo(address).end().resume(), 'close');
      await worker.terminate();
      return address;
    };
    const first = await start('first');
    const db = await open(directory + '/second');
    const link = db.ioredis.path.replace(/.*\\//, '');
    // The address that the first would have if its descriptor's number were reused.
    const reused = db.ioredis.path.replace(link, first.replace(/.*\\//, ''));
    console.log(first, db.ioredis.path);
    console.log(await once(connectTo(reused), 'connect').catch((error) => error.code));
    console.log(await connect(db).set('tenant', 'second'), await db.call('GET', 'tenant'));
    stay();`;
  const application = new Application(t, scratch, code);
  for (const address of (await application.line()).split(' ')) assert.match(address, /^\/proc\//);
  assert.deepEqual([await application.line(), await application.line()], ['ENOENT', 'OK second']);
  // A process that has a temporary directory reaches the same server by another alias.
  assert.equal(await runOnce(join(scratch, 'second'), ['GET', 'tenant']), 'second');
});

test('an alias that is removed from the temporary directory is made again', onLinux, async (t) => {
  const db = await open(join(scratchDirectory(t), 'with space'), { inline: true });
  const alias = dirname(db.ioredis.path);
  fs.unlinkSync(alias);
  await until(() => fs.existsSync(db.ioredis.path));
  await db.close();
  fs.unlinkSync(alias);
});

test('on macOS the sockets for clients are outside the directory', onLinux, async (t) => {
  const directory = scratchDirectory(t);
  const code = `Object.defineProperty(process, 'platform', { value: 'darwin' });
    const db = await open(directory);
    console.log(await connect(db).ping(), db.ioredis.path);
    stay();
    process.stdin.on('end', () => process.exit());`;
  const application = new Application(t, directory, code);
  const [reply, address] = (await application.line()).split(' ');
  assert(reply === 'PONG' && !address.startsWith(directory), address);
  assert(!namesIn(directory).some((name) => /socket|console/.test(name)));
  application.child.stdin?.end();
  await application.end();
  assert(!fs.existsSync(address));
});

test('copy makes a consistent database while writes and rewrites continue', async (t) => {
  const scratch = scratchDirectory(t);
  const options: OpenOptions = { inline: true };
  for (const [i, path] of [join(scratch, 'data'), ':memory:'].entries()) {
    const db = await open(path, options);
    const transfer = () =>
      db.call<number>('EVAL', "redis.call('DECR', 'a') return redis.call('INCR', 'b')", 0);
    const before = await transfer();
    if (i === 0) await db.call('BGREWRITEAOF');
    let isCopied = false;
    const copy = join(scratch, `copy-${i}`);
    const copied = db.copy(copy).finally(() => {
      isCopied = true;
    });
    while (!isCopied) await transfer().then(() => new Promise(setImmediate));
    await copied;
    await assert.rejects(db.copy(copy), /is not empty/);
    await db.close();
    const [a, b] = (await runOnce(copy, ['MGET', 'a', 'b'])) as string[];
    assert(Number(b) >= before && Number(a) === -b, `${a} ${b}`);
  }
});

test('a full disk is an error event, and a reply waits for it', onUnix, async (t) => {
  const code = `
    import { execFileSync } from 'node:child_process';
    const db = await open(directory, { keepsProcess: true });
    await db.call('SET', 'a', 1);
    process.on('SIGXFSZ', () => {});
    const limit = (bytes) =>
      execFileSync('prlimit', ['--pid=' + process.pid, '--fsize=' + bytes + ':']);
    const push = async (bytes) => {
      const failed = once(db, 'error');
      limit(bytes);
      const reply = db.call('RPUSH', 'jobs', 'x'.repeat(5000)).catch(() => 'lost');
      return { reply, error: (await failed)[0].message.split('failed: ')[1] };
    };
    const first = await push(4096);
    const other = connect(db).on('error', () => {});
    console.log(first.error);
    console.log(await other.get('a'), await other.rpush('jobs', 'y').catch(() => 'refused'));
    other.disconnect();
    limit('unlimited');
    console.log(await first.reply, await db.call('LLEN', 'jobs'));
    const second = await push(8192);
    db.on('error', () => {});
    console.log(await db.close().catch(() => 'rejected'), await second.reply);`;
  if (!fs.existsSync('/usr/bin/prlimit')) return t.skip('needs prlimit');
  const application = new Application(t, scratchDirectory(t), code);
  const [status, error, ...replies] = await application.end();
  const expected = ['0', '1 refused', '1 1', 'rejected lost'];
  assert.deepEqual([status, ...replies], expected, application.errors);
  assert.match(error, /^MISCONF Errors writing to the AOF file/);
});

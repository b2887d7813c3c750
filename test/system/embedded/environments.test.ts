/** Tests `open` in a cluster worker, below `spawnSync`, with preloads, and with permissions. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { scratchDirectory } from '../program.ts';
import { root, runOnce } from './application.ts';

const shipped = join(root, 'dist', 'package');
const disk = new URL('../../../src/platforms/node/disk.ts', import.meta.url);
const preamble = `const { open } = require(${JSON.stringify(join(shipped, 'embedded.cjs'))});`;

/** Runs the body of an async function as a script in `cwd`. */
function run(cwd: string, body: string, flags: readonly string[] = [], options = '') {
  fs.writeFileSync(join(cwd, 'main.cjs'), `${preamble}(async () => {${body}})();`);
  const env = { ...process.env, FORCE_COLOR: '0', NODE_OPTIONS: options };
  return promisify(execFile)(process.execPath, [...flags, 'main.cjs'], {
    cwd,
    env,
    timeout: 100_000,
  });
}

test('an inline owner still accepts connections after cluster.disconnect()', async (t) => {
  const body = `const cluster = require('node:cluster'), { once } = require('node:events');
    if (cluster.isPrimary) return cluster.fork().on('message', () => cluster.disconnect());
    const db = await open('data', { inline: true });
    process.send('open');
    await once(process, 'disconnect');
    const socket = require('node:net').connect(db.ioredis.path);
    socket.write('INCR n\\r\\n');
    console.log(String(await once(socket, 'data')).trim(), await db.call('INCR', 'n'));
    socket.destroy();`;
  const { stderr, stdout } = await run(scratchDirectory(t), body);
  assert.equal(stdout, ':1 2\n', stderr);
});

test('open fails after timeoutMs if an inline owner waits for this process', async (t) => {
  const child = `${preamble} open('data', { timeoutMs: 100 }).catch((e) => console.log(e.message))`;
  const body = `await open('data', { inline: true });
    const args = ['-e', ${JSON.stringify(child)}];
    require('node:child_process').spawnSync(process.execPath, args, { stdio: 'inherit' });`;
  assert.match(
    (await run(scratchDirectory(t), body)).stdout,
    /for 100 ms\. It may be paused, blocked/,
  );
});

/** Permits only `code` and `directory`. */
for (const source of ['the command line', 'NODE_OPTIONS', 'the permission model']) {
  test(`no thread runs a module that is preloaded with ${source}`, async (t) => {
    const cwd = scratchDirectory(t);
    const agent = "if (!require('node:worker_threads').isMainThread) throw new Error('agent');";
    fs.writeFileSync(join(cwd, 'agent.cjs'), agent);
    const body = `for (const inline of [false, true]) {
      const db = await open('data', { inline });
      await db.call('SET', 'large', Buffer.alloc(20e6));
      await db.call('BGSAVE');
      while (/rdb_bgsave_in_progress:1/.test(await db.call('INFO', 'persistence')));
      console.log(/bgsave_status:(\\w+)/.exec(await db.call('INFO', 'persistence'))[1]);
      await db.close();
    }`;
    const preload = ['--require', './agent.cjs'];
    const others = source === 'the permission model' ? [...permitting(cwd), '--allow-worker'] : [];
    const { stdout } = await (source === 'NODE_OPTIONS'
      ? run(cwd, body, [], preload.join(' '))
      : run(cwd, body, [...others, ...preload]));
    assert.equal(stdout, 'ok\nok\n');
  });
}

function permitting(directory: string, code = shipped): string[] {
  return [
    '--permission',
    '--allow-net',
    `--allow-fs-read=${join(code, '*')}`,
    ...['read', 'write'].map((use) => `--allow-fs-${use}=${join(directory, '*')}`),
  ];
}

for (const source of ['the command line', 'NODE_OPTIONS']) {
  test(`the server's thread has the permissions from ${source}, and saves`, async (t) => {
    const [cwd, forbidden] = [scratchDirectory(t), scratchDirectory(t)];
    const body = `const directives = { logfile: ${JSON.stringify(join(forbidden, 'log'))} };
      console.log(await open('data', { directives }).catch((error) => error.message));
      const db = await open('data', { appendfsync: 'always' });
      await db.call('INCR', 'n');
      await db.call('BGREWRITEAOF');
      await db.copy('copy');
      console.log(/bgrewrite_status:(\\w+)/.exec(await db.call('INFO'))[1]);
      await db.close();`;
    const flags = [...permitting(cwd), '--allow-worker'];
    const options = flags.map((flag) => JSON.stringify(flag)).join(' ');
    const { stdout } = await (source === 'NODE_OPTIONS'
      ? run(cwd, body, [], options)
      : run(cwd, body, flags));
    assert.match(stdout, /has been restricted.*\nok\n$/s);
    assert.deepEqual(fs.readdirSync(forbidden), []);
    for (const name of ['data', 'copy'])
      assert.equal(await runOnce(join(cwd, name), ['GET', 'n']), '1');
  });
}

test('without permission for threads or fsync, an inline server saves its writes', async (t) => {
  const cwd = scratchDirectory(t);
  const body = `console.log(await open('data').catch((error) => error.message));
    const db = await open('data', { inline: true });
    const count = await db.call('INCR', 'n');
    console.log(count, await db.call('WAITAOF', 1, 0, 0), await db.call('SAVE'));
    await db.close();
    const fs = require('node:fs');
    fs.mkdirSync('other');
    fs.copyFileSync('data/dump.rdb', 'other/dump.rdb');
    console.log(await (await open('other', { inline: true })).call('GET', 'n'));`;
  const { stdout } = await run(cwd, body, permitting(cwd));
  assert.match(stdout, /--allow-worker, or set inline: true\n1 \[ 1, 0 \] OK\n1\n$/);
  assert.equal(await runOnce(join(cwd, 'data'), ['GET', 'n']), '1');
});

test('the disk reports a denied call later, like any other failure', async (t) => {
  const [cwd, forbidden] = [scratchDirectory(t), scratchDirectory(t)];
  const body = `const disk = (await import(${JSON.stringify(disk)})).nodeDisk();
    for (const name of ['mkdir', 'stat']) {
      disk[name](${JSON.stringify(forbidden)}, ({ code }) => console.log(code));
    }
    for (const text of ['old', 'new']) console.log(disk.replaceTextNow('text', text) ?? text);`;
  const { stdout } = await run(cwd, body, permitting(cwd, root));
  assert.equal(stdout, 'old\nnew\nERR_ACCESS_DENIED\nERR_ACCESS_DENIED\n');
});

test('if fsync is denied, files are written through a synchronous descriptor', async (t) => {
  const cwd = scratchDirectory(t);
  const body = `const fs = require('node:fs'), { openSync, writeSync } = fs, flagsOf = new Map();
    fs.openSync = (path, flags, mode) => {
      const number = openSync(path, flags, mode);
      flagsOf.set(number, flags);
      return number;
    };
    fs.writeSync = (number, ...rest) => {
      const isSynchronous = (~flagsOf.get(number) & fs.constants.O_SYNC) === 0;
      fs.fsync(number, (denied) => console.log(!denied || isSynchronous));
      return writeSync(number, ...rest);
    };
    const disk = (await import(${JSON.stringify(disk)})).nodeDisk();
    for (const how of ['write', 'append']) disk.openNow('file', how).writeNow(Buffer.of(1), 0, 1);`;
  assert.equal((await run(cwd, body, permitting(cwd, root))).stdout, 'true\ntrue\n');
});

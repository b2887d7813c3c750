/** What a script can observe while a server starts: `daemonize yes`, and early signals. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { freePort } from './ports.ts';
import { Client, Program, scratchDirectory, startServer } from './program.ts';

const daemonArgs = ['--daemonize', 'yes', '--logfile', 'log', '--pidfile', 'pid'];

/** Returns the PID that the daemon had written when its launcher returned. */
async function launch(t: TestContext, directory: string, args: readonly string[], input = '') {
  const launcher = new Program(t, [...args, ...daemonArgs, '-'], { directory, input });
  assert.equal((await launcher.end()).code, 0, launcher.log);
  const pid = Number(readFileSync(join(directory, 'pid'), 'latin1'));
  assert.ok(pid > 0 && pid !== launcher.pid, `the PID file says ${pid}`);
  t.after(() => process.kill(pid, 'SIGKILL'));
  return pid;
}

/** Returns an environment in which Node runs `code` first. */
function preloading(directory: string, code: string): Record<string, string> {
  const path = join(directory, 'preload.cjs');
  writeFileSync(path, code);
  return { NODE_OPTIONS: `--require ${JSON.stringify(path)}` };
}

async function directoryWithKeys(t: TestContext): Promise<string> {
  const directory = scratchDirectory(t);
  const { port } = await startServer(t, ['--dir', directory, '--enable-debug-command', 'yes']);
  const client = await Client.connect(t, port);
  assert.equal(await client.run('DEBUG', 'POPULATE', '200'), 'OK');
  assert.equal(await client.run('SAVE'), 'OK');
  return directory;
}

for (const [kind, mode] of [
  ['server', []],
  ['Sentinel', ['--sentinel']],
] as const) {
  test(`a ${kind} has its PID file and listens when its launcher returns`, async (t) => {
    const directory = scratchDirectory(t);
    const port = await freePort();
    writeFileSync(join(directory, 'a.conf'), 'unixsocket socket\nbind 127.0.0.1\n');
    writeFileSync(join(directory, 'pid'), '');
    const pid = await launch(t, directory, ['a.conf', ...mode], `port ${port}\n`);
    for (const address of [port, join(directory, 'socket')]) {
      const client = await Client.connect(t, address);
      assert.match(await client.run('INFO', 'server'), new RegExp(`process_id:${pid}\\s`));
    }

    const args = ['a.conf', ...mode, '--port', `${port}`, ...daemonArgs];
    const second = new Program(t, args, { directory });
    assert.equal((await second.end()).code, 1);
    assert.match(second.complaints, /Can't daemonize: Failed listening on port/);
    assert.equal(Number(readFileSync(join(directory, 'pid'), 'latin1')), pid);
  });

  test(`signals that reach a ${kind} while its code loads do not kill it`, async (t) => {
    const directory = scratchDirectory(t);
    writeFileSync(join(directory, 'a.conf'), `port ${await freePort()}\nbind 127.0.0.1\n`);
    const environment = preloading(
      directory,
      `const Module = require('node:module');
      const { require: load } = Module.prototype;
      Module.prototype.require = function (name) {
        const names = name === '../loader.cjs' ? ['SIGHUP', 'SIGALRM', 'SIGTERM'] : [];
        for (const signal of names) process.kill(process.pid, signal);
        return load.call(this, name);
      };`,
    );
    const program = new Program(t, ['a.conf', ...mode], { directory, environment });
    assert.deepEqual(await program.end(), { code: 0, signal: null });
    assert.match(program.output, /ready to exit, bye bye/);
  });
}

test('the launcher does not wait for the data', async (t) => {
  const port = await freePort();
  const slow = ['--key-load-delay', '1000000', '--loading-process-events-interval-bytes', '1024'];
  await launch(t, await directoryWithKeys(t), [
    '--port',
    `${port}`,
    '--bind',
    '127.0.0.1',
    ...slow,
  ]);
  const client = await Client.connect(t, port);
  assert.match(await client.run('INFO', 'persistence'), /\sloading:1/);
});

test('a launcher that is stopped leaves no daemon', async (t) => {
  const directory = scratchDirectory(t);
  const environment = preloading(
    directory,
    `if (process.env.STARLING_DAEMON) {
      process.kill(process.ppid, 'SIGTERM');
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60_000);
      process.exit(2);
    }`,
  );
  const launcher = new Program(t, daemonArgs, { directory, environment });
  assert.equal((await launcher.end()).code, 1);
  assert.match(launcher.complaints, /The daemon was terminated by SIGTERM/);
  assert.ok(!existsSync(join(directory, 'pid')));
});

test('a daemon whose bus port is in use says so, and writes no PID file', async (t) => {
  const directory = scratchDirectory(t);
  const { port: busPort } = await startServer(t, []);
  const cluster = ['--cluster-enabled', 'yes', '--cluster-port', `${busPort}`];
  const args = ['--port', `${await freePort()}`, '--bind', '127.0.0.1', ...cluster, ...daemonArgs];
  const launcher = new Program(t, args, { directory });
  assert.equal((await launcher.end()).code, 1);
  assert.match(launcher.complaints, new RegExp(`Can't daemonize: .*${busPort}`));
  assert.ok(!existsSync(join(directory, 'pid')));
});

test('a daemon gets the files that its launcher has read from pipes', async (t) => {
  const directory = scratchDirectory(t);
  const port = await freePort();
  const script =
    'p=$1; shift; echo "user app on >b" | "$0" "$p" <(echo requirepass a) "$@" --aclfile /dev/stdin';
  const args = ['--port', `${port}`, '--bind', '127.0.0.1', ...daemonArgs];
  const launcher = new Program(t, args, { directory, launcher: ['bash', '-c', script] });
  assert.equal((await launcher.end()).code, 0, launcher.log);
  const pid = Number(readFileSync(join(directory, 'pid'), 'latin1'));
  t.after(() => process.kill(pid, 'SIGKILL'));
  const client = await Client.connect(t, port);
  assert.match(await client.run('PING'), /^-NOAUTH/);
  assert.equal(await client.run('AUTH', 'app', 'b'), 'OK');
  assert.equal(await client.run('AUTH', 'a'), 'OK');
  assert.match(await client.run('CONFIG', 'REWRITE'), /Not a regular file/);
});

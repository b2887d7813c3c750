/** Tests the package's API for in-process servers, using plain sockets. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  lstatSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { RunningServer, StartServerOptions } from 'starling';
import { startSentinel, startServer } from 'starling';
import { bundleIfOld } from '../../scripts/bundle.ts';
import { freePort } from './ports.ts';
import { scratchDirectory } from './program.ts';

await bundleIfOld();

async function started(t: TestContext, options?: StartServerOptions): Promise<RunningServer> {
  const server = await startServer(options);
  t.after(() => server.close());
  return server;
}

/** A client that sends inline commands. Instead of parsing RESP, it waits for the expected text. */
class Plain {
  readonly socket: Socket;
  readonly closed: Promise<void>;
  #text = '';
  #look: () => void = () => {};

  constructor(t: TestContext, { host, port }: RunningServer) {
    this.socket = connect(port, host);
    this.socket.on('error', () => {});
    this.socket.on('data', (bytes) => {
      this.#text += bytes.toString('latin1');
      this.#look();
    });
    this.closed = new Promise((done) => this.socket.on('close', () => done()));
    t.after(() => this.socket.destroy());
  }

  /** Sends a line and asserts its reply. */
  async expect(line: string, answer: string): Promise<void> {
    this.socket.write(`${line}\r\n`);
    assert.equal(await this.#textWhen((text) => text.length >= answer.length), answer);
  }

  /** Returns the received text as soon as it matches `pattern`. */
  text(pattern: RegExp): Promise<string> {
    return this.#textWhen((text) => pattern.test(text));
  }

  async #textWhen(isDone: (text: string) => boolean): Promise<string> {
    await new Promise<void>((done) => {
      this.#look = () => {
        if (isDone(this.#text)) done();
      };
      this.#look();
    });
    const text = this.#text;
    this.#text = '';
    return text;
  }
}

test('a server starts on a free port, replies, and closes all its connections', async (t) => {
  const server = await started(t);
  assert.equal(server.host, '127.0.0.1');
  assert.ok(server.port > 0);
  const client = new Plain(t, server);
  await client.expect('SET greeting hello', '+OK\r\n');
  await client.expect('GET greeting', '$5\r\nhello\r\n');
  const port = String(server.port);
  await client.expect('CONFIG GET port', `*2\r\n$4\r\nport\r\n$${port.length}\r\n${port}\r\n`);
  await server.close();
  await client.closed;
  const late = new Plain(t, server);
  await late.closed;
  await server.close();
});

test('the package has the same functions for import and for require', async () => {
  const names = [
    ...['expiring', 'json', 'sortedSet'],
    ...['startCluster', 'startRaft', 'startReplicas', 'startSentinel', 'startServer'],
    'timeSeries',
  ];
  const api: unknown = await import('starling');
  assert.deepEqual(Object.keys(Object(api)), names);
  const required: unknown = createRequire(import.meta.url)('starling');
  assert.deepEqual(Object.keys(Object(required)).sort(), names);
});

test('several servers in one process share neither data nor configuration', async (t) => {
  const [one, two] = await Promise.all([
    started(t, { directives: { databases: '2' } }),
    started(t, { directives: { 'rename-command': ['INCR', 'UP'] } }),
  ]);
  assert.notEqual(one.port, two.port);
  const first = new Plain(t, one);
  const second = new Plain(t, two);
  await first.expect('SET k 1', '+OK\r\n');
  await second.expect('EXISTS k', ':0\r\n');
  await first.expect('SELECT 2', '-ERR DB index is out of range\r\n');
  await second.expect('SELECT 2', '+OK\r\n');
  await second.expect('UP k', ':1\r\n');
  await first.expect('INCR k', ':2\r\n');
  await one.close();
  await first.closed;
  await second.expect('PING', '+PONG\r\n');
});

test('the port of a closed server is free for the next one', async (t) => {
  const before = await started(t);
  const { port } = before;
  await before.close();
  const after = await started(t, { port });
  assert.equal(after.port, port);
});

test('log lines go to the function that was given', async (t) => {
  const lines: string[] = [];
  await started(t, { log: (line) => lines.push(line) });
  assert.ok(lines.some((line) => line.endsWith('* Ready to accept connections tcp')));
});

test('SHUTDOWN stops the server but not the process', async (t) => {
  const server = await started(t);
  const client = new Plain(t, server);
  client.socket.write('SHUTDOWN\r\n');
  await client.closed;
  await new Plain(t, server).closed;
  await server.close();
});

test('a server that cannot start says why', async (t) => {
  const server = await started(t);
  await assert.rejects(startServer({ port: server.port }), /could not start.*\n?.*in use/);
  await assert.rejects(
    startServer({ directives: { 'no-such-directive': 'x' } }),
    /could not start[\s\S]*no-such-directive/,
  );
  await assert.rejects(startServer({ directives: { maxmemory: 'much' } }), /could not start/);
  await assert.rejects(startServer({ directives: { port: '1' } }), TypeError);
  await assert.rejects(startServer({ directives: { 'a\nb': '1' } }), TypeError);
  await assert.rejects(startServer({ directives: { daemonize: 'yes' } }), TypeError);
  await assert.rejects(startServer({ directives: { save: [] } }), TypeError);
  await assert.rejects(startServer({ port: 70_000 }), TypeError);
});

test('unknown options are refused with a suggestion', async () => {
  const wrong: readonly (readonly [options: unknown, text: string])[] = [
    [{ password: 'x' }, "startServer has no option 'password'. Use directives: { requirepass: … }"],
    [{ maxmemory: 1 }, "startServer has no option 'maxmemory'. Use directives: { maxmemory: … }"],
    [{ prot: 7000 }, "startServer has no option 'prot'. Use port"],
    [{ Port: 7000 }, "startServer has no option 'Port'. Use port"],
    [{ xyz: 1 }, "startServer has no option 'xyz'"],
    [{ port: '70x' }, "port must be a number, got '70x'"],
    [{ port: '' }, "port must be a number, got ''"],
    [7000, 'startServer expects an object, as in startServer({ port: 7000 }), got 7000'],
  ];
  for (const [options, message] of wrong) {
    const refused = startServer(options as StartServerOptions);
    await assert.rejects(refused, { name: 'TypeError', message });
  }
  await assert.rejects(
    // @ts-expect-error: this is for callers without types.
    startServer({ log: true }),
    /^TypeError: log must be 'silent' or a function/,
  );
});

test('numeric options can be strings, as in environment variables', async (t) => {
  const port = await freePort();
  const server = await startServer({ port: String(port) });
  t.after(() => server.close());
  assert.equal(server.port, port);
  await server.load({ key: 'value' }, { database: '1' });
  await new Plain(t, server).expect('SELECT 1\r\nEXISTS key', '+OK\r\n:1\r\n');
  const env: NodeJS.ProcessEnv = { REPLICAS: '2', SENTINELS: '1' };
  const group = await startSentinel({
    port: env.PORT,
    replicas: env.REPLICAS,
    sentinels: env.SENTINELS,
    downAfter: '500',
  });
  t.after(() => group.close());
  await group.waitForPrimary({ timeout: '5000' });
  assert.deepEqual([group.replicas.length, group.sentinels.length], [2, 1]);
});

test('a misspelt directive is named, with a suggestion', async () => {
  const start = 'the server could not start: there is no directive';
  await assert.rejects(startServer({ directives: { maxmemoryPolicy: 'x' } }), {
    message: `${start} 'maxmemoryPolicy'. Did you mean 'maxmemory-policy'?`,
  });
});

test('a server leaves the signals, working directory and title of the process alone', async (t) => {
  const signals = ['SIGTERM', 'SIGINT', 'SIGHUP'] as const;
  const counts = (): number[] => signals.map((name) => process.listenerCount(name));
  const before = [counts(), process.cwd(), process.title];
  const crashes = process.listenerCount('uncaughtException');
  const server = await started(t, { directives: { dir: '/' } });
  const client = new Plain(t, server);
  await client.expect('CONFIG GET dir', '*2\r\n$3\r\ndir\r\n$1\r\n/\r\n');
  assert.deepEqual([counts(), process.cwd(), process.title], before);
  assert.equal(process.listenerCount('uncaughtException'), crashes);
});

test('a blocked client is woken by another, or times out', async (t) => {
  const server = await started(t);
  const waiting = new Plain(t, server);
  const other = new Plain(t, server);
  await waiting.expect('PING', '+PONG\r\n');
  const waited = waiting.expect('BLPOP list 0', '*2\r\n$4\r\nlist\r\n$1\r\na\r\n');
  await other.expect('PING', '+PONG\r\n');
  await other.expect('RPUSH list a', ':1\r\n');
  await waited;
  await waiting.expect('BLPOP list 0.05', '*-1\r\n');
});

test('each server keeps its files in its own directory', async (t) => {
  const before = readdirSync('.');
  const directories = [scratchDirectory(t), scratchDirectory(t)];
  const settings = { appendonly: 'yes', logfile: 'log', pidfile: 'pid', unixsocket: 'socket' };
  const start = (dir: string): Promise<RunningServer> =>
    started(t, { directives: { ...settings, dir } });
  const [one, two] = [await start(directories[0]), await start(directories[1])];
  await new Plain(t, one).expect('SET k 1', '+OK\r\n');
  await new Plain(t, two).expect('EXISTS k', ':0\r\n');
  await new Plain(t, two).expect('SET k 2', '+OK\r\n');
  for (const [i, directory] of directories.entries()) {
    const names = ['appendonlydir', 'log', 'pid', 'socket'];
    const hidden = ['.appendonlydir-appendonly.aof.lock', '.dump.rdb.state'];
    assert.deepEqual(readdirSync(directory).sort(), [...hidden, ...names]);
    const log = readFileSync(join(directory, 'appendonlydir/appendonly.aof.1.incr.aof'), 'latin1');
    assert.ok(log.endsWith(`$1\r\nk\r\n$1\r\n${i + 1}\r\n`), log);
    const path = connect(join(directory, 'socket'));
    t.after(() => path.destroy());
    path.write('GET k\r\n');
    const [answer] = await once(path, 'data');
    assert.equal(String(answer), `$1\r\n${i + 1}\r\n`);
  }
  assert.deepEqual(readdirSync('.'), before);
  await one.close();
  const again = await start(directories[0]);
  await new Plain(t, again).expect('GET k', '$1\r\n1\r\n');
});

test('a server with save points and a directory saves when it is closed', async (t) => {
  const dir = scratchDirectory(t);
  const options = { directives: { dir, save: [3600, 1] } };
  const first = await started(t, options);
  await new Plain(t, first).expect('SET k 1', '+OK\r\n');
  await Promise.all([first.close(), first.close()]);
  const second = await started(t, options);
  await new Plain(t, second).expect('GET k', '$1\r\n1\r\n');
  rmSync(dir, { recursive: true });
  await second.close();
  assert.equal(existsSync(dir), false);
});

test('an included file can enable the AOF', async (t) => {
  const include = join(scratchDirectory(t), 'redis.conf');
  writeFileSync(include, 'appendonly yes\n');
  const client = new Plain(t, await started(t, { directives: { include } }));
  client.socket.write('INFO persistence\r\n');
  assert.match(await client.text(/aof_enabled:\d/), /aof_enabled:1/);
});

test('directives may be numbers and booleans', async (t) => {
  const directives = { databases: 4, 'lazyfree-lazy-user-del': true, save: [3600, 1] };
  const client = new Plain(t, await started(t, { directives }));
  await client.expect('SELECT 3', '+OK\r\n');
  await client.expect('SELECT 4', '-ERR DB index is out of range\r\n');
  const flag = '*2\r\n$22\r\nlazyfree-lazy-user-del\r\n$3\r\nyes\r\n';
  await client.expect('CONFIG GET lazyfree-lazy-user-del', flag);
  await client.expect('CONFIG GET save', '*2\r\n$4\r\nsave\r\n$6\r\n3600 1\r\n');
  await assert.rejects(startServer({ directives: { databases: Number.NaN } }), TypeError);
});

test('a server that cannot save reports it at start, on SAVE and on close', {
  skip: process.platform !== 'linux',
}, async () => {
  const lines: string[] = [];
  // Not even root can create a file in /proc.
  const directives = { dir: '/proc', save: [900, 1] };
  const server = await startServer({ directives, log: (line) => lines.push(line) });
  const warning = /WARNING: The data set cannot be saved in \/proc: No such file or directory/;
  assert.match(lines.join('\n'), warning);
  const socket = connect(server.port, server.host);
  socket.write('SET k 1\r\nSAVE\r\n');
  let received = '';
  for await (const bytes of socket) {
    received += String(bytes);
    if (received.endsWith('\r\n') && received.includes('-')) break;
  }
  assert.match(received, /-ERR Failed opening the .*No such file or directory\r\n/);
  await assert.rejects(server.close(), /was closed, but saving failed: Failed opening/);
  await server.close();
});

test("a file outside the server's directory is written at its own path", async (t) => {
  const directory = scratchDirectory(t);
  const [file, pidfile] = [join(directory, 'pid'), join(directory, 'link')];
  writeFileSync(file, 'a longer text than the number of a process');
  symlinkSync(file, pidfile);
  const server = await startServer({ directives: { pidfile } });
  t.after(() => server.close());
  assert.equal(readFileSync(file, 'utf8'), `${process.pid}\n`);
  assert.ok(lstatSync(pidfile).isSymbolicLink());
});

test('a server without a configured directory leaves no files', async (t) => {
  const before = readdirSync('.');
  const server = await started(t);
  const client = new Plain(t, server);
  client.socket.write('CONFIG GET dir\r\n');
  const path = /\r\n(\/.*)\r\n$/;
  const directory = path.exec(await client.text(path))?.[1];
  assert(directory !== undefined);
  assert.equal(existsSync(directory), false, 'made before it is needed');
  await client.expect('SET k v', '+OK\r\n');
  await client.expect('SAVE', '+OK\r\n');
  assert.deepEqual(readdirSync(directory), ['dump.rdb']);
  await server.close();
  assert.equal(existsSync(directory), false);
  assert.deepEqual(readdirSync('.'), before);
});

/**
 * Runs a program with `startServer` imported, and returns its output when it exits. `setup` runs
 * before any of its modules.
 */
async function ranToItsEnd(t: TestContext, program: string, setup = ''): Promise<string> {
  const text = `import { startServer } from 'starling';\n${program}`;
  const before = `data:text/javascript,${encodeURIComponent(setup)}`;
  const child = spawn(process.execPath, ['--import', before, '--input-type=module', '-e', text], {
    cwd: new URL('../..', import.meta.url),
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: 30_000,
  });
  t.after(() => child.kill('SIGKILL'));
  let output = '';
  child.stdout.on('data', (bytes) => {
    output += String(bytes);
  });
  assert.deepEqual(await once(child, 'close'), [0, null]);
  return output;
}

test("the process exits without `close`, and the server's files are removed", async (t) => {
  const output = await ranToItsEnd(
    t,
    `import { connect } from 'node:net';
    const server = await startServer();
    const socket = connect(server.port, server.host);
    socket.write('SET k v\\r\\nSAVE\\r\\nCONFIG GET dir\\r\\n');
    socket.on('data', (bytes) => {
      process.stdout.write(bytes);
      socket.unref();
    });`,
  );
  const directory = /\r\n(\/.*)\r\n$/.exec(output)?.[1];
  assert(directory !== undefined, output);
  assert.equal(existsSync(directory), false);
});

test('a server with a fixed port keeps the process alive until it is closed', async (t) => {
  const port = await freePort();
  const output = await ranToItsEnd(
    t,
    `import { connect } from 'node:net';
    const server = await startServer({ port: ${port} });
    setTimeout(() => {
      console.log('still here');
      server.close();
    }, 50).unref();`,
  );
  assert.equal(output, 'still here\n');
});

test('a server keeps real time when a test fakes the clock and timers', async (t) => {
  const server = await started(t);
  const client = new Plain(t, server);
  t.mock.timers.enable();
  await client.expect('PSETEX k 20 v', '+OK\r\n');
  await client.expect('BLPOP nothing 0.05', '*-1\r\n');
  await client.expect('EXISTS k', ':0\r\n');
  await server.close();
});

test('a server keeps real time when the clock was faked before the import', async (t) => {
  const startedAtMs = Date.now();
  const output = await ranToItsEnd(
    t,
    `import { connect } from 'node:net';
    const server = await startServer();
    const socket = connect(server.port, server.host);
    socket.end('TIME\\r\\n');
    socket.pipe(process.stdout);`,
    'Date.now = () => 0;',
  );
  const [, seconds, microseconds] =
    /^\*2\r\n\$10\r\n(\d+)\r\n\$\d\r\n(\d+)\r\n$/.exec(output) ?? [];
  const atMs = Number(seconds) * 1000 + Number(microseconds) / 1000;
  assert.ok(atMs >= startedAtMs && atMs <= Date.now() + 1, output);
});

test('a full sync in a test does not wait for more replicas', async (t) => {
  const client = new Plain(t, await started(t));
  const name = 'repl-diskless-sync-delay';
  await client.expect(`CONFIG GET ${name}`, `*2\r\n$24\r\n${name}\r\n$1\r\n0\r\n`);
});

test('servers that share a directory save concurrently, each to its own file', {
  timeout: 20_000,
}, async (t) => {
  const dir = scratchDirectory(t);
  const names = ['a.rdb', 'b.rdb'];
  const start = (dbfilename: string): Promise<RunningServer> =>
    started(t, { directives: { dir, dbfilename, 'rdb-key-save-delay': '200000' } });
  const clients = [new Plain(t, await start(names[0])), new Plain(t, await start(names[1]))];
  for (const [i, client] of clients.entries()) await client.expect(`SET k ${i}`, '+OK\r\n');
  for (const client of clients) await client.expect('BGSAVE', '+Background saving started\r\n');
  while (!names.every((name) => existsSync(join(dir, name)))) {
    for (const client of clients) await client.expect('PING', '+PONG\r\n');
  }
  assert.deepEqual(readdirSync(dir).sort(), names);
  for (const [i, name] of names.entries()) {
    await new Plain(t, await start(name)).expect('GET k', `$1\r\n${i}\r\n`);
  }
});

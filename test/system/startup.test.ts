import assert from 'node:assert/strict';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { sourceCommit } from '../../scripts/source-commit.ts';
import { freePort } from './ports.ts';
import { Client, Program, scratchDirectory, startServer } from './program.ts';

test('the program prints its version and usage without starting', async (t) => {
  const version = new Program(t, ['--version']);
  assert.deepEqual(await version.end(), { code: 0, signal: null });
  assert.match(version.output, /^Redis server v=8\.8\.0 .*\n$/);
  const commit = sourceCommit(join(import.meta.dirname, '../..'));
  assert.ok(version.output.includes(` sha=${commit.slice(0, 8)}`), version.output);
  const help = new Program(t, ['-h']);
  assert.equal((await help.end()).code, 1);
  assert.match(help.complaints, /^Usage: /);
  const memory = new Program(t, ['--test-memory']);
  assert.equal((await memory.end()).code, 1);
  assert.match(memory.complaints, /Please specify the amount of memory/);
  const check = new Program(t, ['--check-system']);
  await check.end();
  assert.match(check.output, /^\[xen-clocksource\]\.\.\.(skipped|OK|WARNING)/);
});

test('an invalid directive stops start-up with its line and exit code 1', async (t) => {
  const directory = scratchDirectory(t);
  writeFileSync(join(directory, 'a.conf'), 'hz 20\nport much\n');
  const program = new Program(t, ['a.conf'], { directory });
  assert.equal((await program.end()).code, 1);
  assert.match(program.complaints, /\*\*\* FATAL CONFIG FILE ERROR \(Redis 8\.8\.0\) \*\*\*/);
  assert.match(program.complaints, /at line 2\n>>> 'port much'\n/);
  const missing = new Program(t, ['none.conf'], { directory });
  assert.equal((await missing.end()).code, 1);
  const path = join(directory, 'none.conf');
  assert.ok(missing.output.includes(`Fatal error, can't open config file '${path}': No such file`));
});

test('--check-config checks a file, its users and its certificates, and writes nothing', async (t) => {
  const directory = scratchDirectory(t);
  const { port } = await startServer(t, []);
  const check = async (lines: string, ...args: string[]): Promise<string> => {
    const text = `port ${port}\nlogfile log\npidfile pid\ndaemonize yes\n${lines}\n`;
    writeFileSync(join(directory, 'a.conf'), text);
    const program = new Program(t, ['a.conf', '--check-config', ...args], { directory });
    const { code } = await program.end();
    assert.deepEqual(readdirSync(directory), ['a.conf']);
    assert.equal(readFileSync(join(directory, 'a.conf'), 'latin1'), text);
    return `${code} ${program.output}${program.complaints}`;
  };
  const valid = /^0 .*The configuration is valid/s;
  assert.match(await check('appendonly yes\ncluster-enabled yes\nbackup-to backups'), valid);
  assert.match(await check(`raft-members 127.0.0.1:${port}`), valid);
  assert.match(await check(`sentinel monitor a 127.0.0.1 ${port} 1`, '--sentinel'), valid);
  assert.match(await check('sentinel a\nsentinel b', '--sentinel'), /^1 .*line 5.*line 6/s);
  assert.match(await check('aclfile none\ntls-port 1'), /^1 .*ACL errors.*No tls-cert-file/s);
  assert.match(await check('port 0'), /^1 .*not listen anywhere/s);
  assert.match(await check('port 0\nunixsocket socket'), valid);
  assert.match(await check('backup-to backups'), valid);
  assert.match(await check(`tls-port ${port}`), /^1 .*port and tls-port are both/s);
  assert.match(await check(`http-port ${port}`), /^1 .*port and http-port are both/s);
  assert.match(await check('port 60000\ncluster-enabled yes'), /^1 .*cluster-port would be/s);
  assert.match(await check('unixsocket none/socket'), /^1 .*Unix socket .*No such file/s);
  assert.match(await check('logfile none/log'), /^1 .*Can't open the log file/s);
});

test('CONFIG SET cannot declare a cluster bus without TLS protected', async (t) => {
  const name = 'cluster-bus-port-protected-mode';
  const cluster = ['--cluster-enabled', 'yes', '--cluster-port', `${await freePort()}`];
  const { port } = await startServer(t, [...cluster, `--${name}`, 'no']);
  const client = await Client.connect(t, port);
  assert.match(await client.run('CONFIG', 'SET', name, 'yes'), /^-ERR .* needs 'tls-cluster yes'/);
});

test('unsupported settings are not silently ignored', async (t) => {
  const directory = scratchDirectory(t);
  const cases = {
    'loadmodule m.so': /Can't load module from m\.so: server aborting/,
    'user guest on +nosuch': /Error loading ACL rule '\+nosuch' for the user named 'guest'/,
    'role reader +nosuch': /Error in ACL SETROLE modifier '\+nosuch'/,
    'user guest role=a,b\nrole a': /rule 'role=a,b' .* role does not exist/,
    'user guest on\naclfile users.acl': /please define either an ACL file or declare users/,
    'aclfile users.acl': /Error loading ACLs, opening file 'users\.acl': No such file/,
    'user default on nopass sanitize-payload ~* &* +@all\nport 0': /Configured to not listen/,
  };
  for (const [lines, complaint] of Object.entries(cases)) {
    writeFileSync(join(directory, 'a.conf'), lines);
    const program = new Program(t, ['a.conf'], { directory });
    assert.equal((await program.end()).code, 1);
    assert.match(program.output, complaint);
  }
  const sentinel = new Program(t, ['--sentinel'], { directory });
  assert.equal((await sentinel.end()).code, 1);
  assert.match(sentinel.output, /Sentinel needs config file on disk to save state\. Exiting/);
});

test('a port in use stops start-up with exit code 1', async (t) => {
  const { port } = await startServer(t, []);
  const second = new Program(t, ['--port', String(port), '--bind', '127.0.0.1']);
  assert.equal((await second.end()).code, 1);
  assert.match(second.output, new RegExp(`Failed listening on port ${port} \\(tcp\\), aborting`));
  const nowhere = new Program(t, ['--port', '0']);
  assert.equal((await nowhere.end()).code, 1);
  assert.match(nowhere.output, /Configured to not listen anywhere, exiting/);
});

test('file, standard input and command line are read in this order', async (t) => {
  const directory = scratchDirectory(t);
  const port = await freePort();
  writeFileSync(join(directory, 'a.conf'), `bind 127.0.0.1\nport ${port}\nhz 20\ntimeout 1\n`);
  const program = new Program(t, ['a.conf', '--timeout', '3', '-'], {
    directory,
    input: 'timeout 2\nmaxclients 50\n',
  });
  await program.line('Ready to accept connections tcp');
  const client = await Client.connect(t, port);
  client.send('CONFIG', 'GET', 'hz', 'timeout', 'maxclients');
  const reply = await client.next();
  assert(reply.is === 'array');
  const words = reply.items.map((item) =>
    item.is === 'bulk' ? String.fromCharCode(...item.bytes) : '',
  );
  assert.deepEqual(words, ['hz', '20', 'timeout', '3', 'maxclients', '50']);
});

test('SIGTERM shuts down cleanly, and removes the PID file and the socket', async (t) => {
  const directory = scratchDirectory(t);
  const socket = join(directory, 's');
  const pidFile = join(directory, 'pid');
  const { program } = await startServer(
    t,
    ['--unixsocket', socket, '--unixsocketperm', '700', '--pidfile', pidFile, '--save', ''],
    { directory },
  );
  await program.line('Ready to accept connections unix');
  assert.equal(readFileSync(pidFile, 'latin1'), `${program.pid}\n`);
  assert.equal(await (await Client.connect(t, socket)).run('PING'), 'PONG');
  program.signal('SIGTERM');
  assert.deepEqual(await program.end(), { code: 0, signal: null });
  assert.match(program.output, /signal-handler \(\d+\) Received SIGTERM scheduling shutdown/);
  assert.match(program.output, /User requested shutdown\.\.\.\n(.*\n)*.*ready to exit, bye bye/);
  assert.equal(existsSync(socket), false);
  assert.equal(existsSync(pidFile), false);
});

test('INFO lists the open listeners, and no TCP listener if the port is 0', async (t) => {
  const directory = scratchDirectory(t);
  const socket = join(directory, 's');
  const { program } = await startServer(t, ['--port', '0', '--unixsocket', socket], { directory });
  await program.line('Ready to accept connections unix');
  const info = await (await Client.connect(t, socket)).run('INFO', 'server');
  assert.deepEqual(info.match(/^listener.*$/gm), [`listener1:name=unix,bind=${socket}`]);
});

test('a shutdown by signal can be aborted, and requested again', async (t) => {
  const { port, program } = await startServer(t, ['--enable-debug-command', 'yes']);
  const client = await Client.connect(t, port);
  assert.equal(await client.run('DEBUG', 'PAUSE-CRON', '1'), 'OK');
  program.signal('SIGTERM');
  await program.line('Received SIGTERM');
  assert.equal(await client.run('SHUTDOWN', 'ABORT'), 'OK');
  await program.line('Shutdown manually aborted.');
  assert.match(await client.run('SHUTDOWN', 'ABORT'), /No shutdown in progress/);
  program.signal('SIGINT');
  await program.line('Received SIGINT');
  assert.equal(await client.run('DEBUG', 'PAUSE-CRON', '0'), 'OK');
  assert.equal((await program.end()).code, 0);
});

test('SHUTDOWN exits the process, unless the save fails', async (t) => {
  const directory = scratchDirectory(t);
  const { port, program } = await startServer(t, ['--save', ''], { directory });
  const client = await Client.connect(t, port);
  mkdirSync(join(directory, 'dump.rdb'));
  assert.match(await client.run('SHUTDOWN', 'SAVE'), /^-ERR Errors trying to SHUTDOWN/);
  await program.line("Error trying to save the DB, can't exit.");
  assert.equal(await client.run('PING'), 'PONG');
  client.send('SHUTDOWN', 'NOSAVE');
  assert.equal((await program.end()).code, 0);
});

test('a failed assertion leaves a report and ends the process', async (t) => {
  const { port, program } = await startServer(t, ['--enable-debug-command', 'yes']);
  const client = await Client.connect(t, port);
  client.send('DEBUG', 'ASSERT');
  assert.equal((await program.end()).code, 1);
  assert.match(program.output, /=== REDIS BUG REPORT START/);
  assert.match(program.output, /argv\[1\]: "ASSERT"/);
  assert.match(program.output, /redis_version:8\.8\.0/);
  assert.match(program.output, /=== REDIS BUG REPORT END/);
});

test('non-ASCII names are the same on the command line, in files and in replies', async (t) => {
  const directory = scratchDirectory(t);
  mkdirSync(join(directory, 'données'));
  writeFileSync(join(directory, 'réglages.conf'), 'databases 3\ninclude "noms.conf"\n');
  writeFileSync(
    join(directory, 'noms.conf'),
    'dbfilename été.rdb\nproc-title-template "é {port}"\n',
  );
  const files = ['--include', 'réglages.conf', '--dir', 'données'];
  const args = [...files, '--enable-protected-configs', 'yes', '--appendonly', 'no'];
  const first = await startServer(t, args, { directory });
  const client = await Client.connect(t, first.port);
  const bytes = (text: string): string => Buffer.from(text).toString('latin1');
  await client.run('SET', 'k', 'v');
  assert.equal(await client.run('SAVE'), 'OK');
  assert.deepEqual(readdirSync(join(directory, 'données')), ['été.rdb']);
  client.send('CONFIG', 'GET', 'dir');
  const reply = await client.next();
  assert(reply.is === 'array');
  const [, dir] = reply.items;
  assert(dir.is === 'bulk');
  assert.equal(Buffer.from(dir.bytes).toString(), join(realpathSync(directory), 'données'));
  await client.run('SHUTDOWN', 'NOSAVE').catch(() => {});
  await first.program.end();
  const second = await startServer(t, args, { directory });
  const again = await Client.connect(t, second.port);
  assert.equal(await again.run('GET', 'k'), 'v');
  assert.equal(await again.run('CONFIG', 'SET', 'dbfilename', bytes('hiver ❄.rdb')), 'OK');
  assert.equal(await again.run('SAVE'), 'OK');
  assert.deepEqual(readdirSync(join(directory, 'données')).sort(), ['hiver ❄.rdb', 'été.rdb']);
});

test("a server starts when Node's deprecation warnings are disabled", async (t) => {
  const environment = { NODE_OPTIONS: '--no-deprecation' };
  const { port } = await startServer(t, [], { environment });
  const client = await Client.connect(t, port);
  assert.equal(await client.run('PING'), 'PONG');
});

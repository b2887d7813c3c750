/** Runs the server under the restrictions of a Linux service manager. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { shippedProgram } from '../../../scripts/bundle.ts';
import { freePort } from '../../system/ports.ts';
import { Client, Program, scratchDirectory, startServer } from '../../system/program.ts';
import { until } from '../../until.ts';

const skip = spawnSync('systemd-analyze', ['--version']).status !== 0 && 'needs systemd-analyze';
const linuxOnly = { skip: process.platform !== 'linux' };

/** Builds a launcher with the filter of Debian's redis-server.service. */
function filterLauncher(t: TestContext): string {
  const listing = execFileSync('systemd-analyze', ['syscall-filter'], { stdio: 'pipe' });
  const sets = String(listing).split(/^(?=@)/m);
  const callsOf = (name: string): string[] => {
    if (!name.startsWith('@')) return [name];
    const set = sets.find((text) => text.startsWith(`${name}\n`)) ?? assert.fail(name);
    return [...set.matchAll(/^ +([@\w-]+)$/gm)].flatMap(([, member]) => callsOf(member));
  };
  const denied = ['@privileged', '@resources'].flatMap(callsOf);
  // V8 uses memory protection keys before any of the server's code runs.
  const rules = ['@system-service', '@pkey']
    .flatMap(callsOf)
    .filter((name) => !denied.includes(name))
    .map((name) => `#ifdef __NR_${name}\nALLOW(${name})\n#endif\n`);
  const cwd = scratchDirectory(t);
  writeFileSync(join(cwd, 'allowed.h'), rules.join(''));
  const source = new URL('filtered.c', import.meta.url);
  execFileSync('gcc', ['-I.', '-o', 'filtered', fileURLToPath(source)], { cwd });
  return join(cwd, 'filtered');
}

/** Saves more data than a server would save without a thread. */
async function save(client: Client, program: Program): Promise<void> {
  await client.run('SETRANGE', 'large', '10000000', 'x');
  assert.equal(await client.run('BGSAVE'), 'Background saving started');
  await program.line('Background saving terminated with success');
}

test("every mode survives the system call filter of Debian's unit", { skip }, async (t) => {
  const options = { launcher: [filterLauncher(t)], environment: { INVOCATION_ID: '1' } };
  const cwd = scratchDirectory(t);
  assert.equal(spawnSync(options.launcher[0], ['nice', 'true'], { cwd }).signal, 'SIGSYS');
  const start = (line: string) => startServer(t, line.split(' '), options);

  const { port, program } = await start(
    '--appendonly no --io-threads 2 --repl-diskless-sync-delay 0',
  );
  const client = await Client.connect(t, port);
  await save(client, program);
  assert.equal(await client.run('CONFIG', 'SET', 'appendonly', 'yes'), 'OK');
  await program.line('Background AOF rewrite finished successfully');
  const replica = await start(`--replicaof 127.0.0.1 ${port}`);
  await replica.program.line('Finished with success');
  const node = await start(`--cluster-enabled yes --cluster-port ${await freePort()}`);

  const raftPort = await freePort();
  const member = await start(
    `--port ${raftPort} --raft-members 127.0.0.1:${raftPort} --backup-to ${cwd}`,
  );
  const writer = await Client.connect(t, raftPort);
  await until('a write', async () => (await writer.run('SET', 'k', 'v')) === 'OK');
  await until('a backup', async () =>
    /backup_safe_time:[1-9]/.test(await writer.run('INFO', 'everything')),
  );

  const file = join(scratchDirectory(t), 'sentinel.conf');
  writeFileSync(file, `bind 127.0.0.1\nsentinel monitor a 127.0.0.1 ${port} 1\n`);
  const sentinel = new Program(t, [file, '--sentinel', '--port', `${await freePort()}`], options);
  await sentinel.line('+slave');

  for (const each of [sentinel, member.program, node.program, replica.program, program]) {
    each.signal('SIGTERM');
    assert.deepEqual(await each.end(), { code: 0, signal: null });
  }
});

const rootOnly = { skip: linuxOnly.skip || (process.getuid?.() !== 0 && 'needs root') };

async function startWithThreads(t: TestContext, count: number, args: readonly string[] = []) {
  // The limit counts all threads of a user, so the server gets its own, who must reach its files.
  const directory = scratchDirectory(t);
  chmodSync(directory, 0o777);
  cpSync(join(await shippedProgram('starling-server'), '../..'), directory, { recursive: true });
  cpSync(process.execPath, join(directory, 'node'));
  const user = ['setpriv', `--reuid=${40_000 + (process.pid % 20_000) + count}`];
  const launcher = [...user, 'prlimit', `--nproc=${count}`, './node'];
  const peer = 'bin/starling-server.js';
  return startServer(t, args, { directory, launcher, peer });
}

test('backups to a directory leave the server a thread for saving', rootOnly, async (t) => {
  const { port, program } = await startWithThreads(t, 27, ['--backup-to', '.']);
  await until(() => program.output.includes('Backup done'));
  await save(await Client.connect(t, port), program);
});

test('a server that may have only 10 threads says so, and saves', rootOnly, async (t) => {
  const { port, program } = await startWithThreads(t, 10);
  await save(await Client.connect(t, port), program);
  assert.match(program.complaints, /only \d more threads.*TasksMax/);
});

test('a server that lacks address space names the limit', linuxOnly, async (t) => {
  const environment = { MALLOC_ARENA_MAX: '1' };
  const script = "fs.readFileSync('/proc/self/status', 'utf8')";
  const status = execFileSync(process.execPath, ['-p', script], { env: environment });
  const bytes = (Number(/VmSize:\s+(\d+)/.exec(String(status))?.[1]) + 100_000) * 1024;
  const launcher = ['prlimit', '--core=0', `--as=${bytes}`];
  const program = new Program(t, ['--port', '0'], { environment, launcher });
  await program.end();
  assert.match(program.complaints, /^WARNING: .* MB more address space.*LimitAS/);
});

test('a server has the name of the link that started it', linuxOnly, async (t) => {
  const peer = join(scratchDirectory(t), 'redis-server');
  symlinkSync(await shippedProgram('starling'), peer);
  for (const setsTitle of ['yes', 'no']) {
    const options = { launcher: [process.execPath], peer };
    const { program } = await startServer(t, ['--set-proc-title', setsTitle], options);
    assert.equal(readFileSync(`/proc/${program.pid}/comm`, 'latin1'), 'redis-server\n');
    assert.ok(readFileSync(`/proc/${program.pid}/cmdline`, 'latin1').includes(peer));
  }
});

test('scripts and functions run under --disallow-code-generation-from-strings', async (t) => {
  const environment = { NODE_OPTIONS: '--disallow-code-generation-from-strings' };
  const { port, program } = await startServer(t, [], { environment });
  const client = await Client.connect(t, port);
  assert.equal(await client.run('EVAL', 'return loadstring("return 6 * 7")()', '0'), '42');
  const library = "#!lua name=a\nredis.register_function('f', function() return 1 end)";
  assert.equal(await client.run('FUNCTION', 'LOAD', library), 'a');
  assert.equal(await client.run('FCALL', 'f', '0'), '1');
  await save(client, program);
});

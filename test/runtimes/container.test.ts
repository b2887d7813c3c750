/**
 * Tests the standalone executable and the container image. The tests run the smoke test in
 * `short-run.ts`, check the conventions of the official Redis image, and run the example Compose
 * files. Buildah builds and runs the image without a daemon.
 *
 * (1) The base image of the first build stage is assembled from Debian packages, because CI cannot
 *     pull images.
 * (2) `buildah run` ignores the entrypoint, so the tests name it explicitly.
 */
import assert from 'node:assert/strict';
import { execFile, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { Redis } from 'ioredis';
import { makeExecutable } from '../../scripts/executables.ts';
import { checkBackupHelper } from '../compat/backup-helper.ts';
import { blocksFor, commandsOf } from '../compat/manual/blocks.ts';
import { Terminal } from '../compat/manual/terminal.ts';
import { freePort } from '../system/ports.ts';
import { scratchDirectory, startServer } from '../system/program.ts';
import { until } from '../until.ts';
import { shortRun } from './short-run.ts';

const root = join(import.meta.dirname, '../..');
const basePackages = [
  ...['busybox-static', 'libatomic1', 'libc6', 'libcap-ng0', 'libgcc-s1', 'libstdc++6'],
  'util-linux',
];
const redisUser = 999;

/** Runs commands in a container, with the current directory mounted at `/srv/run`. */
class Container {
  readonly #words: readonly string[];
  readonly #name: string;

  private constructor(words: readonly string[], name: string) {
    this.#words = words;
    this.#name = name;
  }

  static async build(t: TestContext): Promise<Container> {
    const directory = scratchDirectory(t);
    const words = [
      ...['buildah', '--storage-driver', 'vfs'],
      ...['--root', join(directory, 'root'), '--runroot', join(directory, 'run')],
    ];
    const buildah = (...args: readonly string[]): string =>
      execFileSync(words[0], [...words.slice(1), ...args], { cwd: root, encoding: 'utf8' }).trim();
    const empty = buildah('from', 'scratch');
    buildah('copy', '--quiet', empty, baseIn(join(directory, 'base')), '/');
    buildah('commit', '--quiet', '--rm', empty, 'base');
    const base = ['--build-arg', 'BASE=localhost/base'];
    buildah('build', '--quiet', '--isolation', 'chroot', ...base, '--tag', 'starling', '.');
    return new Container(words, buildah('from', 'localhost/starling'));
  }

  /** The command line for `docker run IMAGE ARGS`. */
  entry(...args: readonly string[]): readonly string[] {
    return this.command([], 'docker-entrypoint.sh', ...args);
  }

  /** Bypasses the entrypoint, like `command:` in Kubernetes. `options` are for `buildah run`. */
  command(options: readonly string[], ...args: readonly string[]): readonly string[] {
    const run = ['run', '--isolation', 'chroot', '--workingdir', '/srv/run'];
    const all = [...this.#words, ...run, '--volume', '"$PWD:/srv/run"', ...options, this.#name];
    return ['sh', '-c', `exec ${all.join(' ')} -- "$@"`, 'sh', ...args];
  }

  /** The path of the container's root file system. */
  get root(): string {
    return execFileSync(this.#words[0], [...this.#words.slice(1), 'mount', this.#name])
      .toString()
      .trim();
  }

  /** Returns the output of a command, like `docker exec`. */
  async run(directory: string, ...args: readonly string[]): Promise<string> {
    const [program, ...words] = this.entry(...args);
    return (await promisify(execFile)(program, words, { cwd: directory })).stdout.trim();
  }
}

function baseIn(directory: string): string {
  const packages = join(directory, '..', 'packages');
  mkdirSync(packages);
  mkdirSync(directory);
  // APT's sandbox user cannot write to the test's directory.
  execFileSync('apt-get', ['-o', 'APT::Sandbox::User=root', 'download', ...basePackages], {
    cwd: packages,
    stdio: 'ignore',
  });
  for (const name of readdirSync(packages)) {
    execFileSync('dpkg-deb', ['--extract', join(packages, name), directory]);
  }
  execFileSync('chroot', [directory, '/bin/busybox', '--install', '-s', '/bin']);
  return directory;
}

async function takesOver(t: TestContext, container: Container): Promise<void> {
  const directory = scratchDirectory(t);
  const port = String(await freePort());
  writeFileSync(join(directory, 'redis.conf'), `port ${port}\nrequirepass secret\nsave 3600 1\n`);
  const [program, ...words] = container.entry('/srv/run/redis.conf', '--loglevel', 'warning');
  const server = spawn(program, words, { cwd: directory, stdio: 'ignore' });
  const ended = new Promise((done) => server.once('close', done));
  t.after(() => server.kill('SIGKILL'));
  const cli = (...args: readonly string[]): Promise<string> =>
    container.run(directory, 'redis-cli', '-p', port, '-a', 'secret', '--no-auth-warning', ...args);
  await until('a healthy container', async () => {
    const health = `redis-cli -p ${port} -a secret --no-auth-warning ping | grep PONG`;
    return (await container.run(directory, 'sh', '-c', health).catch(() => '')) === 'PONG';
  });
  assert.equal(await cli('set', 'greeting', 'hello'), 'OK');
  assert.match(await cli('config', 'get', 'protected-mode'), /no$/);
  assert.match(await cli('info', 'server'), /multiplexing_api:(io_uring|aio)\r/);

  const pid = /process_id:(\d+)/.exec(await cli('info', 'server'))?.[1];
  assert.match(readFileSync(`/proc/${pid}/status`, 'utf8'), /^Uid:\t999\t999\t999\t999$/m);
  process.kill(Number(pid), 'SIGTERM');
  await ended;
  const saved = statSync(join(directory, 'dump.rdb'));
  assert.deepEqual([saved.uid, saved.gid, saved.mode & 0o777], [redisUser, redisUser, 0o600]);
}

/**
 * Starts a server, saves, and shuts it down. Returns its `protected-mode` setting, its user ID,
 * whether it had any Linux capabilities, and its output.
 */
async function inspect(t: TestContext, directory: string, command: readonly string[]) {
  const port = await freePort();
  const args = [...command.slice(1), '--port', String(port), '--bind', '127.0.0.1'];
  const server = spawn(command[0], args, { cwd: directory });
  t.after(() => server.kill('SIGKILL'));
  const ended = once(server, 'close');
  let output = '';
  await new Promise<void>((done, failed) => {
    for (const stream of [server.stdout, server.stderr]) {
      stream.on('data', (bytes) => {
        output += bytes;
        if (output.includes('Ready to accept connections')) done();
      });
    }
    server.once('close', () => failed(new Error(`the server did not start:\n${output}`)));
  });
  const client = new Redis({ host: '127.0.0.1', port, retryStrategy: null });
  client.on('error', () => {});
  const pid = Number(/process_id:(\d+)/.exec(await client.info('server'))?.[1]);
  try {
    assert.equal(await client.save(), 'OK');
    const [, protectedMode] = (await client.config('GET', 'protected-mode')) as string[];
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    const uid = Number(/^Uid:\t(\d+)/m.exec(status)?.[1]);
    return { protectedMode, uid, hasCapabilities: !/^CapEff:\t0+$/m.test(status), output };
  } finally {
    client.disconnect();
    process.kill(pid, 'SIGTERM');
    await ended;
  }
}

async function startsInEveryWay(t: TestContext, container: Container): Promise<void> {
  const entrypoint = 'docker-entrypoint.sh';
  await t.test('protected mode is off in a shell that bypasses the entrypoint', async (t) => {
    const command = container.command([], 'sh', '-c', 'redis-server "$@"', 'sh');
    assert.equal((await inspect(t, scratchDirectory(t), command)).protectedMode, 'no');
  });
  await t.test('an included file enables protected mode', async (t) => {
    const directory = scratchDirectory(t);
    writeFileSync(join(directory, 'redis.conf'), 'include included.conf\n');
    writeFileSync(join(directory, 'included.conf'), 'protected-mode yes\n');
    assert.equal((await inspect(t, directory, container.entry('redis.conf'))).protectedMode, 'yes');
  });
  await t.test('it starts by its full path with a read-only file in the volume', async (t) => {
    const directory = scratchDirectory(t);
    writeFileSync(join(directory, 'redis.conf'), '');
    symlinkSync('/etc/passwd', join(directory, 'link'));
    const mount = ['--volume', '"$PWD/redis.conf:/srv/run/redis.conf:ro"'];
    const command = container.command(mount, entrypoint, '/usr/local/bin/redis-server');
    const { output, protectedMode, uid } = await inspect(t, directory, command);
    assert.deepEqual([protectedMode, uid], ['no', redisUser]);
    assert.match(output, /could not change the owner/);
    assert.equal(statSync(join(container.root, 'etc/passwd')).uid, 0);
  });
  await t.test('it starts and saves to /data with all capabilities dropped', async (t) => {
    const dropAll = ['/usr/bin/setpriv', '--bounding-set=-all', '--inh-caps=-all', '--'];
    const command = container.command(['--workingdir', '/data'], ...dropAll, entrypoint);
    const { hasCapabilities, uid } = await inspect(t, scratchDirectory(t), command);
    assert.deepEqual([uid, hasCapabilities], [0, false]);
  });
}

/** `compose.ts` runs the file and checks the result. */
async function composes(t: TestContext, root: string, file: string): Promise<void> {
  const script = join(import.meta.dirname, 'compose.ts');
  const alone = ['--net', '--mount', '--mount-proc', '--pid', '--fork', '--kill-child'];
  const words = [...alone, process.execPath, script, root, scratchDirectory(t), file];
  await promisify(execFile)('unshare', words, { maxBuffer: Number.POSITIVE_INFINITY }).catch(
    ({ stderr, stdout }) => assert.fail(`${stdout}\n${stderr}`),
  );
}

const { STARLING_RUNTIME, STARLING_SERVER } = process.env;
const isOther = (STARLING_RUNTIME ?? STARLING_SERVER) !== undefined;
const hasBuildah = spawnSync('buildah', ['--version']).status === 0;

/** The subtests run concurrently because they mostly wait for health checks and failovers. */
test('standalone executable', { concurrency: 3, skip: isOther }, async (t) => {
  const program = await makeExecutable();
  await Promise.all([
    shortRun(t, { name: 'Executable', server: [program, 'server'] }),
    t.test('it runs the helper process for a backup directory', async (t) => {
      const to = scratchDirectory(t);
      const args = ['--backup-to', to, '--backup-changes-every', '1'];
      const started = await startServer(t, args, { launcher: [program], peer: 'server' });
      await checkBackupHelper(t, started.program, started.port);
    }),
    t.test('it ships the licenses of Starling and Node.js', async () => {
      const { stdout } = await promisify(execFile)(program, ['--license']);
      assert(stdout.startsWith(readFileSync(join(root, 'LICENSE'), 'utf8')));
      assert.match(stdout, /Copyright Node\.js contributors/);
      const file = `LICENSE-${process.platform}-${process.arch}.txt`;
      assert.equal(readFileSync(join(dirname(program), file), 'utf8'), stdout);
    }),
    t.test('the sessions of the manual run as they are printed', async (t) => {
      const terminal = await Terminal.open();
      t.after(() => terminal.close());
      const sessions = blocksFor('test/runtimes/container.test.ts', 'operations/containers.md');
      terminal.link('starling-linux-x64', program);
      for (const command of commandsOf(sessions.join(''))) await terminal.run(command);
    }),
    t.test('container', { concurrency: 3, skip: !hasBuildah && 'without buildah' }, inContainer),
  ]);
});

async function inContainer(t: TestContext): Promise<void> {
  const container = await Container.build(t);
  const { root } = container;
  await Promise.all([
    shortRun(t, { name: 'Container', repeats: true, server: container.entry('redis-server') }),
    ...['server', 'sentinel', 'cluster'].map((file) =>
      t.test(`examples/compose/${file}.yaml`, (t) => composes(t, root, file)),
    ),
    t.test('ways to start the server', { concurrency: 1 }, (t) => startsInEveryWay(t, container)),
    t.test('it handles a configuration, SIGTERM and a health check like the official image', (t) =>
      takesOver(t, container),
    ),
  ]);
}

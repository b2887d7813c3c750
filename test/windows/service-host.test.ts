/**
 * Tests the service host, the C# program that connects the Windows service manager to the server,
 * with a real server. Mono compiles the host twice on Linux. The first build uses Mono's own class
 * library, to check that every API exists. The second uses the stand-ins in `service-manager.cs`,
 * and is the build that the tests run.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import { Redis } from 'ioredis';
import { hostSource } from '../../src/server/services/windows-service/service-host.ts';
import { freePort } from '../system/ports.ts';
import { scratchDirectory } from '../system/program.ts';

const server = join(import.meta.dirname, 'hosted-server.ts');
const manager = join(import.meta.dirname, 'service-manager.cs');
const password = 'a "b\\';

/** An installed service. */
class Service {
  readonly #directory: string;
  readonly #port: number;

  private constructor(directory: string, port: number) {
    this.#directory = directory;
    this.#port = port;
  }

  static async install(t: TestContext): Promise<Service> {
    const directory = join(scratchDirectory(t), 'my data "1"');
    mkdirSync(directory);
    const port = await freePort();
    const args = ['redis.conf', '--port', String(port), '--requirepass', password];
    const words = [process.execPath, server, 'my cache', ...args];
    writeFileSync(join(directory, 'host.cs'), hostSource({ name: 'my cache', directory, words }));
    const options = ['-nologo', '-langversion:5', '-r:System.ServiceProcess.dll', 'host.cs'];
    const compile = (...more: readonly string[]): void => {
      execFileSync('mcs', [...options, ...more], { cwd: directory, stdio: 'pipe' });
    };
    compile('-out:unused.exe', '-warnaserror');
    compile('-out:host.exe', manager);
    const service = new Service(directory, port);
    service.configure('save 60 1');
    return service;
  }

  configure(text: string): void {
    writeFileSync(join(this.#directory, 'redis.conf'), text);
  }

  start(t: TestContext): Host {
    rmSync(join(this.#directory, 'dump.rdb'), { force: true });
    return new Host(t, this.#directory);
  }

  get hasSaved(): boolean {
    return existsSync(join(this.#directory, 'dump.rdb'));
  }

  client(t: TestContext): Redis {
    const client = new Redis({ port: this.#port, password, retryStrategy: null });
    client.on('error', () => {});
    t.after(() => client.disconnect());
    return client;
  }
}

/** A running service host. */
class Host {
  readonly ended: Promise<number | null>;
  readonly #process: ChildProcess;
  readonly #lines: AsyncIterator<string>;

  constructor(t: TestContext, directory: string) {
    const child = spawn('mono', ['host.exe'], {
      cwd: directory,
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    t.after(() => child.kill('SIGKILL'));
    this.#process = child;
    this.#lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    this.ended = new Promise((done) => child.once('close', done));
  }

  order(what: string): void {
    this.#process.stdin!.write(`${what}\n`);
  }

  kill(): void {
    this.#process.kill('SIGKILL');
  }

  /** Asserts the next lines that the service manager prints. */
  async says(...expected: readonly (string | RegExp)[]): Promise<void> {
    for (const line of expected) {
      const { value } = await this.#lines.next();
      if (typeof line === 'string') assert.equal(value, line);
      else assert.match(String(value), line);
    }
  }
}

const skip = spawnSync('mcs', ['--version']).status !== 0 && 'without Mono';

test('Windows service', { skip, timeout: 120_000 }, async (t) => {
  const service = await Service.install(t);

  for (const order of ['stop', 'preshutdown', 'shutdown']) {
    await t.test(`it saves before it exits: ${order}`, async (t) => {
      const host = service.start(t);
      await host.says('StartPending', 'Running');
      assert(!service.hasSaved);
      host.order(order);
      await host.says('StopPending', 'Stopped');
      assert(service.hasSaved);
    });
  }

  await t.test('it stays stopped after SHUTDOWN', async (t) => {
    const host = service.start(t);
    await host.says('StartPending', 'Running');
    service
      .client(t)
      .call('SHUTDOWN')
      .catch(() => {});
    await host.says('StopPending', 'Stopped');
    assert.equal(await host.ended, 0);
  });

  await t.test('the host fails if the server crashes, so Windows restarts it', async (t) => {
    const host = service.start(t);
    await host.says('StartPending', 'Running');
    const info = await service.client(t).info('server');
    process.kill(Number(/process_id:(\d+)/.exec(info)?.[1]), 'SIGKILL');
    await host.says(/^Error: Server output: .*Ready to accept connections/);
    assert.equal(await host.ended, 1);
  });

  await t.test('a server whose host was killed saves before the next one starts', async (t) => {
    const first = service.start(t);
    await first.says('StartPending', 'Running');
    await service.client(t).set('greeting', 'hello');
    first.kill();
    await first.ended;
    const second = service.start(t);
    await second.says('StartPending', 'Running');
    assert.equal(await service.client(t).get('greeting'), 'hello');
    second.order('stop');
    await second.says('StopPending', 'Stopped');
  });

  await t.test('a configuration error is reported', async (t) => {
    service.configure('port none');
    const host = service.start(t);
    await host.says('StartPending', /^StartFailed: .*port none.*argument/, 'Stopped');
  });
});

/**
 * The smoke test, which must pass wherever Starling runs: on Bun and Deno, as a standalone
 * executable, under Wine and in a container. This file itself runs on the current Node.
 *
 * (1) Each server uses only its own directory, so a container needs to mount only that.
 * (2) Servers log to a file, because some runtimes cannot write to a pipe. The log is read only to
 *     show it when a test fails.
 * (3) Killing a server also kills its child processes. If a server exits unexpectedly, the test
 *     fails immediately and shows its log.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, copyFileSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { Cluster, Redis } from 'ioredis';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { certificate } from '../../src/platforms/node/tls.testing.ts';
import { writeSample } from '../system/module-samples.ts';
import { freePort } from '../system/ports.ts';
import { scratchDirectory } from '../system/program.ts';
import { startStore } from '../system/s3-store.ts';
import { until } from '../until.ts';

/** How to start servers on a runtime. */
export interface Runtime {
  /** Set if a similar runtime is tested too. Failovers then run only in a thorough run. */
  readonly repeats?: boolean;
  readonly name: string;
  /** The command line, to which the server's arguments are appended. */
  readonly server: readonly string[];
  /** Additional environment variables. */
  readonly environment?: Readonly<Record<string, string>>;
}

/** A timeout multiplier for slow runtimes, such as emulators. */
const slowness = Number(process.env.STARLING_SLOWNESS ?? 1);
/** A generous timeout, so that tests do not fail on a busy machine. */
const limit = { timeout: 120_000 * slowness };
const nodeTimeoutMs = 2000 * slowness;
const pollMs = 20;

/** The context of one test case. `lost` rejects if one of its servers exits unexpectedly. */
class Run {
  readonly t: TestContext;
  readonly runtime: Runtime;
  readonly lost: Promise<never>;
  fail: (error: Error) => void = () => {};

  constructor(t: TestContext, runtime: Runtime) {
    this.t = t;
    this.runtime = runtime;
    this.lost = new Promise((_, reject) => {
      this.fail = reject;
    });
  }
}

interface ServerOptions {
  readonly args?: readonly string[];
  readonly files?: readonly string[];
  readonly port?: number;
}

class Server {
  readonly directory: string;
  readonly port: number;
  readonly client: Redis;
  readonly #run: Run;
  readonly #args: readonly string[];
  #process: ChildProcess | undefined;
  #isToEnd = false;

  private constructor(run: Run, port: number, args: readonly string[]) {
    const { t } = run;
    t.after(() => this.kill());
    this.directory = scratchDirectory(t);
    this.port = port;
    this.#run = run;
    const address = ['--port', String(port), '--bind', '127.0.0.1'];
    this.#args = [...address, '--repl-diskless-sync-delay', '0', ...args];
    this.client = connected(t, new Redis({ ...patient, port, lazyConnect: true }));
  }

  /** `files` are copied into the server's directory first. */
  static async start(
    run: Run,
    { args = [], files = [], port }: ServerOptions = {},
  ): Promise<Server> {
    const server = new Server(run, port ?? (await freePort()), args);
    for (const path of files)
      copyFileSync(path, join(server.directory, path.replace(/.*[\\/]/, '')));
    await server.start();
    return server;
  }

  async start(): Promise<void> {
    const { environment, server } = this.#run.runtime;
    const output = openSync(join(this.directory, 'output.txt'), 'a');
    const child = spawn(server[0], [...server.slice(1), ...this.#args], {
      cwd: this.directory,
      env: { ...process.env, ...environment },
      stdio: ['ignore', output, output],
      detached: process.platform !== 'win32',
    });
    closeSync(output);
    this.#process = child;
    this.#isToEnd = false;
    child.on('error', this.#run.fail);
    child.on('close', (code, signal) => {
      if (this.#isToEnd) return;
      this.#run.fail(new Error(`a server ended (${code ?? signal}):\n${this.output}`));
    });
    await this.client.ping();
  }

  get output(): string {
    return readFileSync(join(this.directory, 'output.txt'), 'latin1');
  }

  async #ended(child: ChildProcess): Promise<number | null> {
    if (child.exitCode === null && child.signalCode === null) {
      await new Promise((done) => child.once('close', done));
    }
    return child.exitCode;
  }

  async kill(): Promise<void> {
    const child = this.#process;
    if (child?.pid === undefined) return;
    this.#isToEnd = true;
    try {
      process.kill(process.platform === 'win32' ? child.pid : -child.pid, 'SIGKILL');
    } catch {
      // The process has already exited.
    }
    await this.#ended(child);
  }

  async shutDown(): Promise<void> {
    this.#isToEnd = true;
    this.client.call('SHUTDOWN').catch(() => {});
    assert.equal(await this.#ended(this.#process!), 0, this.output);
  }

  /** Returns an INFO field. */
  async info(name: string): Promise<string | undefined> {
    const lines = (await this.client.info('everything')).split('\r\n');
    return lines.find((line) => line.startsWith(`${name}:`))?.slice(name.length + 1);
  }
}

/** Client options that retry until the server is up. */
const patient = {
  host: '127.0.0.1',
  maxRetriesPerRequest: null,
  retryStrategy: () => pollMs,
};

function connected<Client extends Redis | Cluster>(t: TestContext, client: Client): Client {
  client.on('error', () => {});
  t.after(() => client.disconnect());
  return client;
}

const tlsFiles = ['server.crt', 'server.key', 'authority.crt'].map(certificate);
const tlsDirectives = [
  ...['--tls-cert-file', 'server.crt', '--tls-key-file', 'server.key'],
  ...['--tls-ca-cert-file', 'authority.crt'],
];

function tlsClient(t: TestContext, port: number): Redis {
  const [ca, cert, key] = ['authority.crt', 'client.crt', 'client.key'].map((name) =>
    readFileSync(certificate(name)),
  );
  return connected(t, new Redis({ ...patient, port, tls: { ca, cert, key } }));
}

const keys = 2000;
const sumOfAll = `
  local sum = 0
  for i = 1, ARGV[1] do sum = sum + #redis.call('GET', 'key:' .. i) end
  return sum`;

async function fill(client: Redis): Promise<void> {
  const requests = client.pipeline();
  for (let i = 1; i <= keys; i++) requests.set(`key:${i}`, 'x'.repeat(i));
  requests.hset('größe', { feld: 'ж' });
  // Vectors are kept in WebAssembly memory, which the saving thread must be able to read.
  for (const y of [0, 1, 9]) requests.call('VADD', 'vectors', 'VALUES', 2, 1, y, `y${y}`);
  assert.equal((await requests.exec())?.length, keys + 4);
}

async function assertFilled(client: Redis): Promise<void> {
  assert.equal(await client.eval(sumOfAll, 0, keys), (keys * (keys + 1)) / 2);
  assert.deepEqual(await client.hgetall('größe'), { feld: 'ж' });
  assert.deepEqual(await client.call('VSIM', 'vectors', 'VALUES', 2, 0, 1), ['y9', 'y1', 'y0']);
}

async function useServer(run: Run): Promise<void> {
  const tlsPort = await freePort();
  const server = await Server.start(run, {
    args: [
      ...['--appendonly', 'yes', '--appendfsync', 'always', '--save', ''],
      ...['--tls-port', String(tlsPort), ...tlsDirectives],
    ],
    files: tlsFiles,
  });
  await fill(server.client);
  await server.kill();
  await server.start();
  await assertFilled(tlsClient(run.t, tlsPort));

  assert.equal(await server.client.bgsave(), 'Background saving started');
  const isSaving = async () => (await server.info('rdb_bgsave_in_progress')) !== '0';
  await until('the end of the save', async () => !(await isSaving()));
  assert.equal(await server.info('rdb_last_bgsave_status'), 'ok', server.output);
  const files = [join(server.directory, 'dump.rdb')];
  const replica = await Server.start(run, { args: ['--save', ''], files });
  await assertFilled(replica.client);

  await replica.client.replicaof('127.0.0.1', server.port);
  await until('a replica in sync', async () => (await replica.info('master_link_status')) === 'up');
  await server.client.set('news', 'there');
  await until('a write at the replica', async () => (await replica.client.get('news')) === 'there');
  await assertFilled(replica.client);
  await replica.shutDown();
  await server.shutDown();
}

/** A key pair from age-keygen, for tests only. */
const publicKey = 'age1qladms6xhqqycurm8aw9j6uulmksdd2z3me6zvyzqw4w4s7cdyrs78033s';
const secretKey = 'AGE-SECRET-KEY-15NG0CW4K5CGXA6GQQKST0TCDVRAXMA5XRR6AVYY90M5GW7K9E8SS03X406';

/**
 * Tests the features that load built-in modules on first use: encryption, the S3 client and the
 * HTTP server.
 */
export async function useServices(t: TestContext, runtime: Runtime): Promise<void> {
  const { environment } = await startStore(t);
  const run = new Run(t, { ...runtime, environment: { ...runtime.environment, ...environment } });
  await Promise.race([backUpAndRestore(run), run.lost]);
}

async function backUpAndRestore(run: Run): Promise<void> {
  const httpPort = await freePort();
  const bucket = 's3://backups/short-run';
  // Bun has no ChaCha20-Poly1305.
  const recipients = /\bbun\b/i.test(run.runtime.name) ? '' : publicKey;
  const server = await Server.start(run, {
    args: [
      ...['--save', '', '--http-port', String(httpPort)],
      ...['--backup-to', bucket, '--backup-name', 'one', '--backup-recipients', recipients],
      ...['--backup-changes-every', '1'],
    ],
  });
  await fill(server.client);
  assert.equal(await server.client.config('SET', 'backup-recipients', recipients), 'OK');
  const metrics = await fetch(`http://127.0.0.1:${httpPort}/metrics`);
  assert.match(await metrics.text(), /connected_clients/);
  await until('a backup', async () => Number(await server.info('backup_last_size')) > 0);
  await server.shutDown();

  const keyFile = join(scratchDirectory(run.t), 'key.txt');
  writeFileSync(keyFile, `${secretKey}\n`);
  const restored = await Server.start(run, {
    args: ['--save', '', '--restore-from', bucket, '--restore-identity', 'key.txt'],
    files: [keyFile],
  });
  await assertFilled(restored.client);
  await restored.shutDown();
}

/** Three primaries; the first has a replica. */
async function startCluster(run: Run): Promise<Server[]> {
  const nodes = await Promise.all(
    Array.from({ length: 4 }, async () => {
      const busPort = String(await freePort());
      const bus = ['--cluster-enabled', 'yes', '--cluster-port', busPort];
      return Server.start(run, { args: [...bus, '--cluster-node-timeout', String(nodeTimeoutMs)] });
    }),
  );
  const [first, , , replica] = nodes;
  const slots = [0, 5461, 10923, 16384];
  for (const [i, { client }] of nodes.slice(0, 3).entries()) {
    await client.call('CLUSTER', 'ADDSLOTSRANGE', slots[i], slots[i + 1] - 1);
  }
  for (const { client, port } of nodes.slice(1)) {
    const busPort = ((await client.call('CONFIG', 'GET', 'cluster-port')) as string[])[1];
    await first.client.call('CLUSTER', 'MEET', '127.0.0.1', port, busPort);
  }
  const isComplete = async ({ client }: Server): Promise<boolean> => {
    const state = String(await client.call('CLUSTER', 'INFO'));
    return state.includes('state:ok') && state.includes('known_nodes:4');
  };
  await until('a cluster that works', async () =>
    (await Promise.all(nodes.map(isComplete))).every(Boolean),
  );
  await replica.client.call(
    'CLUSTER',
    'REPLICATE',
    String(await first.client.call('CLUSTER', 'MYID')),
  );
  await until(
    'a replica that can take over',
    async () => (await replica.info('master_link_status')) === 'up',
  );
  return nodes;
}

async function useCluster(run: Run): Promise<void> {
  const nodes = await startCluster(run);
  const client = connected(
    run.t,
    new Cluster(
      nodes.map(({ port }) => ({ host: '127.0.0.1', port })),
      { clusterRetryStrategy: () => pollMs },
    ),
  );
  // These keys cover each third of the slots; `a` is in the last.
  const names = ['a', 'b', 'c', 'd', 'e', 'f'];
  await Promise.all(names.map((name) => client.set(name, name)));
  await until('all writes at the replica', async () => {
    const own = await nodes[0].client.dbsize();
    return own > 0 && (await nodes[3].client.dbsize()) === own;
  });
  await nodes[0].kill();
  await until('a successor', async () => (await nodes[3].info('role')) === 'master');
  for (const name of names) {
    await until(`the value of ${name}`, async () => {
      try {
        return (await client.get(name)) === name;
      } catch {
        return false;
      }
    });
  }
  await Promise.all(names.map((name) => client.set(name, 'again')));
  for (const node of nodes.slice(1)) await node.shutDown();
}

const electionTimeoutMs = 1500 * slowness;
const spin = 'local stop = os.clock() + ARGV[1] / 1e3 while os.clock() < stop do end';

async function useRaft(run: Run): Promise<void> {
  const ports = [await freePort(), await freePort(), await freePort()];
  const args = ['--raft-election-timeout', `${electionTimeoutMs}`, '--raft-log-size', '1mb'];
  args.push('--raft-wait-timeout', `${limit.timeout}`, '--raft-members');
  args.push(...ports.map((port) => `127.0.0.1:${port}`));
  const members = await Promise.all(ports.map((port) => Server.start(run, { args, port })));
  await fill(members[0].client);
  const roles = await Promise.all(members.map((member) => member.info('raft_role')));
  const leader = members[roles.indexOf('leader')];
  const follower = members[roles.indexOf('follower')];
  await until('a snapshot', async () => (await leader.info('raft_snapshots_taken')) !== '0');

  const term = await leader.info('raft_term');
  await leader.client.eval(spin, 0, 2 * electionTimeoutMs);
  assert.equal(await follower.client.incr('count'), 1);
  assert.equal(await follower.info('raft_term'), term, 'a long command causes no election');

  await leader.kill();
  await assertFilled(follower.client);
  await leader.start();
  await until('the member to catch up', async () => (await leader.info('raft_state')) === 'ok');
  const address = `127.0.0.1:${leader.port}`;
  const transfer = () => follower.client.call('RAFT', 'TRANSFER', address).catch(() => {});
  await until('a handover', async () => (await transfer()) === 'OK');
  await assertFilled(leader.client);
  assert.equal(await leader.client.incr('count'), 2);
}

async function useModule(run: Run): Promise<void> {
  const files = [writeSample(scratchDirectory(run.t), 'stock')];
  const { client } = await Server.start(run, { args: ['--loadmodule', 'stock.cjs'], files });
  await client.hset('café', 'crème', 5);
  assert.equal(await client.call('STOCK.TAKE', 'café', 'crème', 2), 3);
  await assert.rejects(client.call('STOCK.TAKE', 'café', 'crème', 4), /SOLDOUT/);
}

const cases: readonly (readonly [what: string, use: (run: Run) => Promise<void>])[] = [
  ['a client, TLS, scripts, restarts, saves, a replica', useServer],
  ['a command of a module', useModule],
  ['a cluster survives the death of a primary', useCluster],
  ['a Raft group survives a long command and the death of its leader', useRaft],
];

/** Runs each case as a subtest. */
export async function shortRun(t: TestContext, runtime: Runtime): Promise<void> {
  for (const [what, use] of runtime.repeats ? extent(cases.slice(0, 2), cases) : cases) {
    await t.test(`${runtime.name}: ${what}`, limit, (t) => {
      const run = new Run(t, runtime);
      return Promise.race([use(run), run.lost]);
    });
  }
}

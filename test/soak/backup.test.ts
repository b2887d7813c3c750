/**
 * A soak test of backups, with a primary, two replicas and three Sentinels as processes, an S3
 * bucket, and clients that write all data types. Processes are killed and restarted, and the
 * primary fails over. Finally, points in time that the backup covers are restored and compared with
 * the writes.
 */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { shippedProgram } from '../../scripts/bundle.ts';
import { Prng } from '../../src/common/base/prng.ts';
import type { Reply } from '../../src/common/resp/reply.ts';
import { replyText } from '../../src/tools/cli/format.ts';
import { Connection, ConnectionLost } from '../../src/tools/client/connection.ts';
import { contentsOf, History, numberKey } from '../system/history.ts';
import { freePort } from '../system/ports.ts';
import { Program, scratchDirectory, startServer } from '../system/program.ts';
import { untilDespiteErrors } from '../until.ts';

/** STARLING_MINUTES sets the duration and STARLING_SEED the seed. The default run is short. */
const minutes = Number(process.env.STARLING_MINUTES ?? 0.5);
const seed = Number(process.env.STARLING_SEED ?? 1);
const restores = minutes < 1 ? 4 : 10;
const clientCount = 4;
/**
 * Clients write only at these offsets within each second, so that the data at the end of a second
 * is unambiguous.
 */
const burstsMs = [150, 270, 390, 510, 630];
const unitsPerBurst = 8;
const sureWithinMs = 200;
const groupName = 'orders';
const bucket = 's3://backups';
/** Long runs need a longer timeout, because the machine occasionally starves a server. */
const downMs = minutes < 1 ? 2000 : 10_000;
const askMs = 5000;

const program = await shippedProgram('starling-backup');
const run = promisify(execFile);

function pause(ms: number): Promise<void> {
  return new Promise((done) => setTimeout(done, ms));
}

function connect(port: number): Promise<Connection> {
  return Connection.open({ host: '127.0.0.1', port, socketPath: undefined }, askMs);
}

/** Starts the S3 server in its own process, so that it does not delay the clients here. */
async function startBucket(t: TestContext, directory: string): Promise<Record<string, string>> {
  const path = createRequire(import.meta.url).resolve('@20minutes/s3rver');
  const options = {
    address: '127.0.0.1',
    port: await freePort(),
    silent: true,
    directory,
    configureBuckets: [{ name: 'backups' }],
  };
  const code = `const S3rver = require(${JSON.stringify(path)});
    new S3rver(${JSON.stringify(options)}).run().then(() => console.log('ready'));`;
  // s3rver encrypts continuation tokens with a cipher that OpenSSL 3 treats as legacy.
  const child = spawn(process.execPath, ['--openssl-legacy-provider', '-e', code], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  t.after(() => child.kill('SIGKILL'));
  await new Promise((done) => child.stdout.once('data', done));
  return {
    AWS_ENDPOINT_URL: `http://127.0.0.1:${options.port}`,
    AWS_ACCESS_KEY_ID: 'S3RVER',
    AWS_SECRET_ACCESS_KEY: 'S3RVER',
  };
}

/** A server or Sentinel that keeps its directory across restarts. */
class Member {
  readonly port: number;
  readonly #t: TestContext;
  readonly #directory: string;
  readonly #args: readonly string[];
  readonly #environment: Readonly<Record<string, string>>;
  #program: Program | undefined;

  constructor(
    t: TestContext,
    {
      port,
      lines,
      args = [],
      environment = {},
    }: {
      readonly port: number;
      readonly lines: readonly string[];
      readonly args?: readonly string[];
      readonly environment?: Readonly<Record<string, string>>;
    },
  ) {
    this.#t = t;
    this.port = port;
    this.#directory = scratchDirectory(t);
    this.#args = ['own.conf', ...args];
    this.#environment = environment;
    const common = [`port ${port}`, 'bind 127.0.0.1', 'logfile own.log'];
    writeFileSync(join(this.#directory, 'own.conf'), [...common, ...lines, ''].join('\n'));
  }

  start(): void {
    const options = { directory: this.#directory, environment: this.#environment };
    this.#program = new Program(this.#t, this.#args, options);
  }

  async stop(signal: NodeJS.Signals): Promise<void> {
    const program = this.#program;
    if (program === undefined) return;
    program.signal(signal);
    await program.end();
  }

  /** Sends one command on a new connection. */
  async ask(...words: readonly string[]): Promise<string> {
    const connection = await connect(this.port);
    try {
      connection.send(words);
      return replyText(await connection.next()) ?? '';
    } finally {
      connection.close();
    }
  }
}

/** A primary, its replicas and their Sentinels. */
class Group {
  readonly servers: readonly Member[];
  readonly sentinels: readonly Member[];

  private constructor(servers: readonly Member[], sentinels: readonly Member[]) {
    this.servers = servers;
    this.sentinels = sentinels;
  }

  static async start(t: TestContext, environment: Record<string, string>): Promise<Group> {
    const ports = [await freePort(), await freePort(), await freePort()];
    const servers = ports.map((port, i) => {
      const lines = [
        'appendonly yes',
        'repl-diskless-sync-delay 0',
        `backup-to ${bucket}`,
        `backup-name ${groupName}`,
        'backup-schedule 15s',
        'backup-changes-every 2',
        ...(i === 0 ? [] : [`replicaof 127.0.0.1 ${ports[0]}`]),
      ];
      return new Member(t, { port, lines, environment });
    });
    const lines = [
      `sentinel monitor ${groupName} 127.0.0.1 ${ports[0]} 2`,
      `sentinel down-after-milliseconds ${groupName} ${downMs}`,
      `sentinel failover-timeout ${groupName} 10000`,
    ];
    const sentinels: Member[] = [];
    for (let i = 0; i < 3; i++) {
      sentinels.push(new Member(t, { port: await freePort(), lines, args: ['--sentinel'] }));
    }
    const group = new Group(servers, sentinels);
    for (const server of servers) server.start();
    await group.isWhole(false);
    for (const sentinel of sentinels) sentinel.start();
    await group.isWhole();
    return group;
  }

  /** Returns the primary according to most of the reachable Sentinels. */
  async primary(): Promise<Member> {
    const output = new Map<string, number>();
    for (const sentinel of this.sentinels) {
      const info = await sentinel.ask('INFO', 'sentinel').catch(() => '');
      const [, port = ''] = /address=127\.0\.0\.1:(\d+)/.exec(info) ?? [];
      output.set(port, (output.get(port) ?? 0) + 1);
    }
    const found = this.servers.find(({ port }) => (output.get(String(port)) ?? 0) >= 2);
    if (found === undefined) throw new ConnectionLost('the Sentinels name no primary', true);
    return found;
  }

  /** Waits until the Sentinels agree. Machine load may have just triggered a failover. */
  async settledPrimary(): Promise<Member> {
    let found: Member | undefined;
    await untilDespiteErrors('a primary', async () => {
      found = await this.primary();
      return true;
    });
    assert(found !== undefined);
    return found;
  }

  /** Waits until every server and Sentinel is up and has discovered the others. */
  async isWhole(hasSentinels = true): Promise<void> {
    await untilDespiteErrors('a whole group', async () => {
      const primary = hasSentinels ? await this.primary() : this.servers[0];
      const info = await primary.ask('INFO', 'replication');
      if ((info.match(/state=online/g) ?? []).length !== this.servers.length - 1) return false;
      if (!hasSentinels) return true;
      for (const sentinel of this.sentinels) {
        const seen = await sentinel.ask('INFO', 'sentinel');
        if (!/status=ok,address=\S+,slaves=2,sentinels=3/.test(seen)) return false;
      }
      return true;
    });
  }
}

async function exchange(
  connection: Connection,
  commands: readonly (readonly string[])[],
): Promise<Reply[]> {
  connection.sendAll(commands);
  const replies: Reply[] = [];
  while (replies.length < commands.length) replies.push(await connection.next());
  return replies;
}

/** A client that writes to its own database on the current primary. */
class Writer {
  readonly history: History;
  /** True if all replicas have the last write. */
  isSure = false;
  readonly #group: Group;
  #connection: Connection | undefined;

  constructor(group: Group, client: number) {
    this.#group = group;
    this.history = new History(client);
  }

  async write(units: number): Promise<void> {
    this.isSure = false;
    await this.#tried(async (connection) => {
      const commands: (readonly string[])[] = [];
      for (let i = 0; i < units; i++) commands.push(...this.history.begin(Date.now()));
      const replies = await exchange(connection, commands);
      return replies.every(({ is }) => is !== 'error');
    });
  }

  /** Uses WAIT to check that all replicas have the last write. */
  async makeSure(): Promise<void> {
    await this.#tried(async (connection) => {
      const [count] = await exchange(connection, [['WAIT', '2', String(sureWithinMs)]]);
      this.isSure = count.is === 'integer' && Number(count.value) === 2;
      if (this.isSure) this.history.isSure(Date.now());
      return count.is === 'integer';
    });
  }

  /** `work` returns true on success. After a failure, the primary may have changed. */
  async #tried(work: (connection: Connection) => Promise<boolean>): Promise<void> {
    try {
      this.#connection ??= await this.#find();
      if (await work(this.#connection)) return;
    } catch (error) {
      if (!(error instanceof ConnectionLost)) throw error;
    }
    this.leave();
  }

  /** Disconnects, so that the next write rediscovers the primary and its state. */
  leave(): void {
    this.#connection?.close();
    this.#connection = undefined;
  }

  async #find(): Promise<Connection> {
    const { client } = this.history;
    const primary = await this.#group.primary();
    const connection = await connect(primary.port);
    const commands = [['ROLE'], ['SELECT', String(client)], ['GET', numberKey]];
    const [role, , last] = await exchange(connection, commands);
    const isPrimary = role.is === 'array' && replyText(role.items[0]) === 'master';
    if (!isPrimary || last.is === 'error') {
      connection.close();
      throw new ConnectionLost('not the primary', true);
    }
    this.history.resume(replyText(last));
    return connection;
  }
}

/** The faults, injected one at a time. The group recovers fully after each. */
const disturbances: readonly {
  readonly name: string;
  readonly happen: (group: Group, random: Prng) => Promise<void>;
}[] = [
  {
    name: 'all are asked for snapshots',
    happen: async ({ servers }) => {
      for (const server of servers) {
        // Ignore errors: Sentinels close a server's client connections when they change its role.
        await server.ask('BGSAVE').catch(() => {});
        await server.ask('BGREWRITEAOF').catch(() => {});
      }
    },
  },
  {
    name: 'a replica is killed',
    happen: async (group, random) => {
      const primary = await group.settledPrimary();
      const replicas = group.servers.filter((server) => server !== primary);
      await restart(replicas[random.below(replicas.length)], 'SIGKILL');
    },
  },
  {
    name: 'the primary is killed until it is replaced',
    happen: async (group) => {
      const primary = await group.settledPrimary();
      await primary.stop('SIGKILL');
      await untilDespiteErrors('a failover', async () => (await group.primary()) !== primary);
      primary.start();
    },
  },
  {
    name: 'a Sentinel is killed',
    happen: async ({ sentinels }, random) =>
      restart(sentinels[random.below(sentinels.length)], 'SIGKILL'),
  },
  {
    name: 'the primary is killed',
    happen: async (group) => restart(await group.settledPrimary(), 'SIGKILL'),
  },
  {
    name: 'a failover is asked for',
    happen: async ({ sentinels }) => {
      await sentinels[0].ask('SENTINEL', 'FAILOVER', groupName);
    },
  },
  {
    name: 'a server shuts down',
    happen: async ({ servers }, random) =>
      restart(servers[random.below(servers.length)], 'SIGTERM'),
  },
];

async function restart(member: Member, signal: NodeJS.Signals): Promise<void> {
  await member.stop(signal);
  member.start();
}

/** Runs the workload and the faults until the time is up. */
class Life {
  readonly #group: Group;
  readonly #writers: readonly Writer[];
  readonly #random = new Prng(seed);
  /** The range of seconds in which FLUSHALL ran. */
  flushed: { readonly from: number; readonly to: number } | undefined;
  /** The event log. */
  readonly events: { readonly atMs: number; readonly name: string }[] = [];

  constructor(group: Group, writers: readonly Writer[]) {
    this.#group = group;
    this.#writers = writers;
  }

  async run(lengthMs: number): Promise<void> {
    const startMs = Date.now();
    const isOver = (share: number): boolean => Date.now() - startMs > share * lengthMs;
    let isDisturbed = false;
    let nextMs = startMs;
    let wrong: unknown;
    for (let turn = 0; !isOver(1) || isDisturbed || this.flushed === undefined;) {
      await this.#writeForSecond();
      if (wrong !== undefined) throw wrong;
      if (isDisturbed || Date.now() < nextMs) continue;
      if (this.flushed === undefined && isOver(0.5)) {
        await this.#flush();
        continue;
      }
      if (isOver(1)) continue;
      isDisturbed = true;
      const { happen, name } = disturbances[turn++ % disturbances.length];
      this.events.push({ atMs: Date.now(), name });
      happen(this.#group, this.#random)
        .then(() => this.#group.isWhole())
        .catch((error: unknown) => {
          wrong = error;
        })
        .finally(() => {
          isDisturbed = false;
          nextMs = Date.now() + this.#random.below(lengthMs / 60);
        });
    }
  }

  async #writeForSecond(): Promise<void> {
    const secondMs = Math.ceil(Date.now() / 1000) * 1000;
    for (const atMs of burstsMs) {
      await pause(Math.max(0, secondMs + atMs - Date.now()));
      await Promise.all(this.#writers.map((writer) => writer.write(unitsPerBurst)));
    }
    await Promise.all(this.#writers.map((writer) => writer.makeSure()));
  }

  /**
   * Runs FLUSHALL, but only if the replicas have all writes and the current second is not about to
   * end. If it is skipped or fails, it is retried later.
   */
  async #flush(): Promise<void> {
    const nowMs = Date.now();
    if (nowMs % 1000 > 850 || !this.#writers.every((writer) => writer.isSure)) return;
    for (const { history } of this.#writers) history.flush(nowMs);
    if (await this.#hasFlushed().catch(() => false)) {
      this.flushed = { from: Math.floor(nowMs / 1000), to: Math.floor(Date.now() / 1000) };
    } else for (const writer of this.#writers) writer.leave();
  }

  /** Runs FLUSHALL and returns true if all replicas acknowledged it. */
  async #hasFlushed(): Promise<boolean> {
    const connection = await connect((await this.#group.primary()).port);
    const commands = [['FLUSHALL'], ['WAIT', '2', String(askMs)]];
    const [flushed, count] = await exchange(connection, commands);
    connection.close();
    return replyText(flushed) === 'OK' && count.is === 'integer' && Number(count.value) === 2;
  }
}

interface Promised {
  /** Every second that the backup claims to cover. */
  readonly seconds: readonly number[];
  /** A second that the backup does not cover, between two seconds that it does cover. */
  readonly gap: number | undefined;
  /** True if `list` reports change files that cannot be replayed. */
  readonly hasUnusableFiles: boolean;
}

async function promised(env: NodeJS.ProcessEnv): Promise<Promised> {
  const { stderr, stdout } = await run(process.execPath, [program, 'list', bucket], { env });
  const seconds = new Set<number>();
  const starts = new Set<number>();
  for (const [, from, to] of stdout.matchAll(/^ {2}(\S+Z) .*?(?: every second to (\S+Z))?$/gm)) {
    starts.add(Date.parse(from) / 1000);
    if (to === undefined) continue;
    for (let ms = Date.parse(from); ms <= Date.parse(to); ms += 1000) seconds.add(ms / 1000);
  }
  const sorted = [...seconds].sort((a, b) => a - b);
  const gap = sorted.slice(0, -1).find((one) => !seconds.has(one + 1) && !starts.has(one + 1));
  return {
    seconds: sorted,
    gap: gap === undefined ? undefined : gap + 1,
    hasUnusableFiles: /^Warning: .* is missing/m.test(stderr),
  };
}

/** Describes the missing seconds and the event that preceded each gap. */
function gapsOf(
  seconds: readonly number[],
  events: Life['events'],
  { endMs, startMs }: { readonly startMs: number; readonly endMs: number },
): string[] {
  const there = new Set(seconds);
  const lines: string[] = [];
  const last = Math.floor(endMs / 1000);
  for (let from = Math.ceil(startMs / 1000); from < last; from++) {
    if (there.has(from)) continue;
    let to = from;
    while (to + 1 < last && !there.has(to + 1)) to++;
    const event = events.findLast(({ atMs }) => atMs < (to + 1) * 1000);
    const after = event === undefined ? 0 : from - Math.floor(event.atMs / 1000);
    const time = new Date(from * 1000).toISOString().slice(11, 19);
    lines.push(`missing: ${to - from + 1} s from ${time} on, ${after} s after: ${event?.name}`);
    from = to;
  }
  return lines;
}

test('points in time across kills and failovers are restored exactly', async (t) => {
  const directory = scratchDirectory(t);
  const environment = await startBucket(t, join(directory, 'bucket'));
  const env = { ...process.env, ...environment };
  const group = await Group.start(t, environment);
  const writers = Array.from({ length: clientCount }, (_, client) => new Writer(group, client));
  const life = new Life(group, writers);
  const startMs = Date.now();
  await life.run(minutes * 60_000);
  const endMs = Date.now();
  await Promise.all(group.sentinels.map((sentinel) => sentinel.stop('SIGTERM')));
  await Promise.all(group.servers.map((server) => server.stop('SIGTERM')));

  const { gap, hasUnusableFiles, seconds: all } = await promised(env);
  const seconds = [...all];
  const units = writers.reduce((sum, { history }) => sum + history.last, 0);
  const lived = Math.floor((endMs - startMs) / 1000);
  const count = seconds.filter((second) => second * 1000 >= startMs).length;
  t.diagnostic(`seed ${seed}: ${units} units; ${count} of ${lived} seconds are promised`);
  for (const line of gapsOf(seconds, life.events, { startMs, endMs })) t.diagnostic(line);
  const restore = (target: string, ...words: readonly string[]) =>
    run(process.execPath, [program, 'restore', bucket, target, ...words], { env });

  /** Restores the backup and compares it with each client's history. */
  const compare = async (
    words: readonly string[],
    unitOf: (history: History, last: string | undefined) => number,
  ): Promise<void> => {
    const target = join(directory, `restored${words.join('')}`);
    await restore(target, ...words);
    const server = await startServer(t, ['--dir', target, '--appendonly', 'yes']);
    const connection = await connect(server.port);
    const ask = (commands: readonly (readonly string[])[]) => exchange(connection, commands);
    for (const { history } of writers) {
      await ask([['SELECT', String(history.client)]]);
      const contents = await contentsOf(ask);
      const expected = history.contentsAt(unitOf(history, contents.get(numberKey)));
      const what = `seed ${seed}, client ${history.client}, ${words.join(' ')}`;
      assert.deepEqual(contents, expected, what);
    }
    connection.close();
    server.program.signal('SIGKILL');
  };

  const { flushed } = life;
  assert(flushed !== undefined);
  const isFlushPromised = seconds.includes(flushed.from) && seconds.includes(flushed.to);
  const random = new Prng(seed);
  for (let i = 0; i < restores; i++) {
    const [second] = seconds.splice(random.below(seconds.length), 1);
    await compare(['--to', String(second)], (history, last) => {
      const wrong = history.wrongMoment(last, (second + 1) * 1000);
      assert.equal(wrong, undefined, `seed ${seed}, client ${history.client}, second ${second}`);
      return history.unitOf(last, (second + 1) * 1000);
    });
  }
  // A server that stops before its first snapshot is stored leaves change files that cannot be
  // replayed. They could hide a later FLUSHALL, so the restore then needs --allow-gaps.
  const before = ['--before', 'FLUSHALL', ...(hasUnusableFiles ? ['--allow-gaps'] : [])];
  if (isFlushPromised) await compare(before, ({ beforeFlush }) => beforeFlush);
  // If a fault left a gap, a restore to that time must report it.
  if (gap === undefined) return;
  const output = restore(join(directory, 'gap'), '--to', String(gap));
  await assert.rejects(output, /The backup does not cover /);
});

/**
 * Tests carried sessions with several databases on one directory. Each stands for a process, and
 * runs its server on this thread.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { OpenDatabase } from '../../../src/api/embedded/database.ts';
import { encode } from '../../../src/api/embedded/request.ts';
import { settingsOf } from '../../../src/api/embedded/settings.ts';
import { extent } from '../../../src/common/base/extent.conformance.ts';
import { Prng } from '../../../src/common/base/prng.ts';
import type { Reply } from '../../../src/common/resp/reply.ts';
import { ReplyParser } from '../../../src/common/resp/reply-parser.ts';
import { until } from '../../until.ts';
import { freePort } from '../ports.ts';

type Words = readonly (string | number)[];

class Processes {
  readonly directory = realpathSync(mkdtempSync(join(tmpdir(), 'handover-')));
  readonly all = new Set<OpenDatabase>();
  readonly clients: Client[] = [];

  constructor(t: TestContext) {
    t.after(async () => {
      for (const { socket } of this.clients) socket.destroy();
      for (const db of [...this.all].reverse()) await db.close();
      rmSync(this.directory, { recursive: true });
    });
  }

  async open(options: object = {}): Promise<OpenDatabase> {
    const settings = settingsOf(
      { inline: true, keepsProcess: true, appendfsync: 'no', ...options },
      false,
    );
    const db: OpenDatabase = new OpenDatabase(this.directory, settings, () => this.all.delete(db));
    this.all.add(db);
    await db.start();
    return db;
  }

  connect(db: OpenDatabase): Client {
    const client = new Client(db.openStream() as unknown as Duplex);
    this.clients.push(client);
    return client;
  }

  owner(): Promise<OpenDatabase> {
    return until(() => [...this.all].find(({ isOwner }) => isOwner));
  }
}

class Client {
  readonly socket: Duplex;
  readonly #replies: unknown[] = [];
  #isClosed = false;
  #wake = (): void => {};

  constructor(socket: Duplex) {
    this.socket = socket;
    const parser = new ReplyParser();
    socket.on('data', (bytes: Buffer) => {
      for (let at = 0; at < bytes.length; at = parser.position) {
        const reply = parser.next(bytes, at, bytes.length);
        assert(reply?.is !== 'broken');
        if (reply !== undefined) this.#replies.push(plain(reply));
      }
      this.#wake();
    });
    socket.on('close', () => {
      this.#isClosed = true;
      this.#wake();
    });
  }

  send(...words: Words): void {
    this.socket.write(encode(words));
  }

  async next(): Promise<unknown> {
    while (this.#replies.length === 0) {
      assert(!this.#isClosed, 'the connection is closed');
      await new Promise<void>((wake) => {
        this.#wake = wake;
      });
    }
    return this.#replies.shift();
  }

  run(...words: Words): Promise<unknown> {
    this.send(...words);
    return this.next();
  }
}

function plain(reply: Reply): unknown {
  if ('items' in reply) return reply.items.map(plain);
  if ('entries' in reply) return 'map';
  if ('bytes' in reply) return Buffer.from(reply.bytes).toString();
  if ('value' in reply) return reply.value;
  return 'text' in reply ? reply.text : null;
}

/** What all clients of the generated test have done. */
interface World {
  readonly pushed: string[];
  readonly popped: string[];
  /** The number of messages that each publisher has sent, and that it has had replies to. */
  readonly sent: number[];
  readonly published: number[];
}

/** Sends random commands, and predicts each reply. */
class Writer {
  readonly #client: Client;
  readonly #id: number;
  readonly #random: Prng;
  readonly #world: World;
  readonly #counts = [0, 0, 0];
  #database = 0;
  #name: string | null = null;
  #user = 'default';
  #protocol = 2;
  #queued: unknown[] | undefined;
  #sha: unknown;
  #clientId: unknown;

  constructor(client: Client, random: Prng, world: World) {
    this.#client = client;
    this.#id = world.sent.push(0) - 1;
    this.#random = random;
    this.#world = world;
    world.published.push(0);
  }

  async run(isOver: () => boolean): Promise<void> {
    const client = this.#client;
    const script = `return redis.call('INCR', KEYS[1]) -- ${this.#id}`;
    this.#sha = await client.run('SCRIPT', 'LOAD', script);
    this.#clientId = await client.run('CLIENT', 'ID');
    await client.run('ACL', 'SETUSER', `u${this.#id}`, 'on', '>p', '~*', '&*', '+@all');
    while (!isOver() || this.#queued !== undefined) await this.#batch();
  }

  /** Requests are cut anywhere, and replies are sometimes left unread for a while. */
  async #batch(): Promise<void> {
    const random = this.#random;
    const { socket } = this.#client;
    const steps = Array.from({ length: 1 + random.below(12) }, () => this.#step());
    const bytes = Buffer.concat(steps.map(([words]) => encode(words)));
    if (random.chance(0.3)) socket.pause();
    for (let at = 0; at < bytes.length; await setImmediate()) {
      const end = at + 1 + random.below(bytes.length);
      socket.write(bytes.subarray(at, end));
      at = end;
    }
    for (let turns = random.below(20); turns > 0; turns--) await setImmediate();
    socket.resume();
    for (const [words, expected] of steps) {
      const reply = await this.#client.next();
      if (words[0] === 'PUBLISH') this.#world.published[this.#id]++;
      else assert.deepEqual(reply, expected, `${words[0]} of client ${this.#id}`);
    }
  }

  #step(): readonly [Words, unknown] {
    const random = this.#random;
    const queued = this.#queued;
    if (queued === undefined) return random.chance(0.5) ? this.#count() : this.#other();
    if (random.chance(0.2)) {
      this.#queued = undefined;
      return [['EXEC'], queued];
    }
    const [words, reply] = this.#count();
    queued.push(reply);
    return [words, 'QUEUED'];
  }

  #count(): readonly [Words, unknown] {
    const key = `n${this.#id}`;
    const words = this.#random.chance(0.5) ? ['INCR', key] : ['EVALSHA', `${this.#sha}`, 1, key];
    return [words, ++this.#counts[this.#database]];
  }

  #other(): readonly [Words, unknown] {
    const random = this.#random;
    const { pushed, sent } = this.#world;
    const id = this.#id;
    switch (random.below(13)) {
      case 0:
        this.#database = random.below(this.#counts.length);
        return [['SELECT', this.#database], 'OK'];
      case 1:
        this.#name = `name${random.next32()}`;
        return [['CLIENT', 'SETNAME', this.#name], 'OK'];
      case 2:
        return [['CLIENT', 'GETNAME'], this.#name];
      case 3:
        this.#user = `u${id}`;
        return [['AUTH', this.#user, 'p'], 'OK'];
      case 4:
        return [['ACL', 'WHOAMI'], this.#user];
      case 5:
        this.#protocol = 3;
        return [['HELLO', 3], 'map'];
      case 6:
        return [['HGETALL', 'none'], this.#protocol === 3 ? 'map' : []];
      case 7:
        return [['CLIENT', 'ID'], this.#clientId];
      case 8:
        this.#queued = [];
        return [['MULTI'], 'OK'];
      case 9: {
        const text = `${random.next32()}`.repeat(random.chance(0.1) ? 40_000 : 100);
        return [['ECHO', text], text];
      }
      case 10: {
        const job = `${id}:${pushed.length}`;
        pushed.push(job);
        const push = "redis.call('SELECT', 0) redis.call('RPUSH', 'jobs', ARGV[1])";
        return [['EVAL', push, 0, job], null];
      }
      default:
        return [['PUBLISH', 'news', `${id}:${++sent[id]}`], undefined];
    }
  }
}

/** Runs a writer, a subscriber and a consumer of jobs. Returns the function that ends them. */
function work(processes: Processes, db: OpenDatabase, random: Prng, world: World) {
  const [writer, subscriber, consumer] = [1, 2, 3].map(() => processes.connect(db));
  const stopKey = `stop${world.sent.length}`;
  let isOver = false;
  let published: readonly number[] = [];
  const listen = async (): Promise<void> => {
    await subscriber.run('SUBSCRIBE', 'news');
    const [sentBefore, heard] = [[...world.sent], [] as number[]];
    for (;;) {
      const [kind, , text] = (await subscriber.next()) as string[];
      if (kind === 'pong') break;
      const [id, number] = text.split(':').map(Number);
      if (id in heard) assert.equal(number, heard[id] + 1, `a message of client ${id}`);
      else assert(number <= (sentBefore[id] ?? 0) + 1, `the first message of client ${id}`);
      heard[id] = number;
    }
    for (const [id, count] of published.entries())
      assert((heard[id] ?? sentBefore[id] ?? 0) >= count);
  };
  const consume = async (): Promise<void> => {
    for (;;) {
      const [key, job] = (await consumer.run('BLPOP', stopKey, 'jobs', 0)) as string[];
      if (key === stopKey) return;
      world.popped.push(job);
    }
  };
  const running = Promise.all([
    new Writer(writer, random, world).run(() => isOver),
    listen(),
    consume(),
  ]);
  return async (): Promise<void> => {
    isOver = true;
    published = [...world.published];
    subscriber.send('PING');
    await Promise.all([db.call('RPUSH', stopKey, ''), running]);
  };
}

for (let seed = 1; seed <= extent(1, 10); seed++) {
  test(`random sessions see no change of owner (seed ${seed})`, async (t) => {
    const random = new Prng(seed + Number(process.env.STARLING_PROPERTY_SEED ?? 0));
    const processes = new Processes(t);
    const world: World = { pushed: [], popped: [], sent: [], published: [] };
    const stops = new Map<OpenDatabase, () => Promise<void>>();
    for (let round = 0; round < 8; round++) {
      while (processes.all.size < 4) {
        const db = await processes.open();
        stops.set(db, work(processes, db, random.fork(), world));
      }
      const owner = await processes.owner();
      for (let turns = random.below(40); turns > 0; turns--) await setImmediate();
      await stops.get(owner)?.();
      // SHUTDOWN stops the server in the middle of the traffic, whereas `close` waits for a lull.
      if (random.chance(0.8)) await owner.call('SHUTDOWN').catch(() => {});
      await owner.close();
    }
    const last = await processes.owner();
    for (const db of processes.all) await stops.get(db)?.();
    const left = (await last.call('LRANGE', 'jobs', 0, -1)) as string[];
    assert.deepEqual([...world.popped, ...left].sort(), world.pushed.sort());
    assert(world.popped.length > 0 && world.published.some((count) => count > 0));
  });
}

/** Returns a client of a follower, and a function that makes that follower the owner. */
async function follower(t: TestContext) {
  const processes = new Processes(t);
  const [first, db] = [await processes.open(), await processes.open()];
  const handOver = async (): Promise<void> => {
    await Promise.all([once(db, 'owner'), first.close()]);
  };
  return { processes, first, db, client: processes.connect(db), handOver };
}

test('WATCH fails, a cache is invalidated, and a blocked command keeps its deadline', async (t) => {
  const { client, db, handOver, processes } = await follower(t);
  const [watcher, blocked] = [processes.connect(db), processes.connect(db)];
  await client.run('HELLO', 3);
  await client.run('CLIENT', 'TRACKING', 'ON');
  await watcher.run('WATCH', 'a');
  await watcher.run('MULTI');
  blocked.send('XREAD', 'BLOCK', 0, 'STREAMS', 'stream', '$');
  const timedOut = db.connection().call('BLPOP', 'none', 0.2);
  await handOver();
  await db.call('XADD', 'stream', '1-1', 'f', 'v');
  assert.deepEqual(await client.next(), ['invalidate', null]);
  assert.equal(await watcher.run('EXEC'), null);
  assert.deepEqual(await blocked.next(), [['stream', [['1-1', ['f', 'v']]]]]);
  assert.equal(await timedOut, null);
});

test('the sessions of a process that has ended are not restored', async (t) => {
  const { client, db, first, processes } = await follower(t);
  await client.run('SUBSCRIBE', 'news');
  processes.connect(db).send('BLPOP', 'jobs', 0);
  await until(async () => /blocked_clients:1/.test(await first.call('INFO', 'clients')));
  await db.close();
  await first.close();
  const next = await processes.open();
  assert.equal(await next.call('PUBLISH', 'news', 'text'), 0);
  await next.call('RPUSH', 'jobs', 'job');
  assert.equal(await next.call('LLEN', 'jobs'), 1);
});

test('if the handover cannot be saved, clients are closed and calls still run once', async (t) => {
  const { client, db, first, handOver, processes } = await follower(t);
  await client.run('PING');
  mkdirSync(join(processes.directory, '.starling/handover.new'));
  await first.call('CLIENT', 'PAUSE', 600_000, 'WRITE');
  const count = db.call('INCR', 'n');
  await Promise.all([handOver(), once(client.socket, 'close')]);
  assert.equal(await count, 1);
});

test('a blocked client that leaves during the pause pops nothing', async (t) => {
  const { client: other, db, first, processes } = await follower(t);
  const client = processes.connect(db);
  await other.run('PING');
  client.send('BLPOP', 'jobs', 0);
  await until(async () => /blocked_clients:1/.test(await first.call('INFO', 'clients')));
  // The push waits at the old owner, and runs as soon as its session has resumed.
  await first.call('CLIENT', 'PAUSE', 600_000, 'WRITE');
  other.send('RPUSH', 'jobs', 'job');
  await first.close();
  await Promise.all([once(client.socket.end(), 'close'), other.next()]);
  assert.equal(await other.run('LLEN', 'jobs'), 1);
});

test("a client of the next owner's port cannot publish before the subscribers are back", async (t) => {
  const [processes, port] = [new Processes(t), await freePort()];
  const directives = { 'key-load-delay': 1000, 'loading-process-events-interval-bytes': 1024 };
  const first = await processes.open({ directives });
  const subscriber = processes.connect(await processes.open({ port, directives }));
  await subscriber.run('SUBSCRIBE', 'news');
  await Promise.all(Array.from({ length: 300 }, (_, i) => first.call('SET', i, i)));
  await first.close();
  const publisher = await until(async () => {
    const socket = connect(port, '127.0.0.1');
    return (await once(socket, 'connect').then(Boolean, () => false)) && new Client(socket);
  });
  processes.clients.push(publisher);
  let reply: unknown;
  do reply = await publisher.run('PUBLISH', 'news', 'text');
  while (String(reply).startsWith('LOADING'));
  assert.deepEqual([reply, await subscriber.run('PING')], [1, ['message', 'news', 'text']]);
});

test('a session that the server has ended is not resumed', async (t) => {
  const { client, first } = await follower(t);
  const id = (await client.run('CLIENT', 'ID')) as number;
  await Promise.all([first.call('CLIENT', 'KILL', 'ID', id), once(client.socket, 'close')]);
});

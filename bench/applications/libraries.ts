/**
 * Workloads of real libraries, with their default settings unless a workload says otherwise. The
 * list was fixed before Starling was tuned for it, so do not adapt a workload to the server.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import KeyvRedis from '@keyv/redis';
import { createAdapter as pubSubAdapter } from '@socket.io/redis-adapter';
import { createAdapter as streamsAdapter } from '@socket.io/redis-streams-adapter';
import Bull from 'bull';
import { createIORedisClient, Queue, Worker } from 'bullmq';
import { RedisStore } from 'connect-redis';
import { Cluster, Redis } from 'ioredis';
import Keyv from 'keyv';
import { RateLimiterRedis } from 'rate-limiter-flexible';
import { createClient, createCluster } from 'redis';
import { Server as SocketServer } from 'socket.io';
import { randomSequence } from '../harness/commands.ts';
import type { Clients } from '../harness/cpu-time.ts';
import { zipf } from '../harness/mixes.ts';

// The package does not export its types.
type RedlockExports = typeof import('./node_modules/redlock/dist/index.d.ts');
const { default: Redlock }: RedlockExports = createRequire(import.meta.url)('redlock');

/** A port of this machine, the path of an embedded database's socket, or a `redis://` URL. */
export type Address = number | string | URL;

export interface Library {
  readonly title: string;
  /** In each round. */
  readonly operations: number;
  /** With `isCluster`, the port is that of any node of a cluster. */
  readonly open: (at: Address, isCluster?: boolean) => Promise<Clients>;
  readonly needsOneServer?: boolean;
  /** True if each primary of a cluster gets only its share of the operations. */
  readonly spreadsKeys?: boolean;
}

export const libraries: Readonly<Record<string, Library>> = {
  bullmq: { title: 'BullMQ, per job', operations: 1500, open: bullMq },
  bull: { title: 'Bull, per job', operations: 1500, open: bull },
  celery: { title: 'Celery, per task', operations: 300, open: celery, needsOneServer: true },
  limiter: {
    title: 'rate-limiter-flexible, per check',
    operations: 10_000,
    open: limiter,
    spreadsKeys: true,
  },
  redlock: { title: 'Redlock, per lock', operations: 4000, open: redlock, spreadsKeys: true },
  sessions: {
    title: 'connect-redis, per page view',
    operations: 4000,
    open: sessions,
    spreadsKeys: true,
  },
  keyv: { title: 'Keyv, per lookup', operations: 10_000, open: keyv, spreadsKeys: true },
  pubsub: { title: 'Socket.IO over Pub/Sub, per message', operations: 4000, open: pubSub },
  streams: { title: 'Socket.IO over streams, per message', operations: 3000, open: streams },
};

const users = 5000;
const jobsInFlight = 10;
const retainedJobs = 1000;
const payload = { user: 42, subject: 'Your order has shipped', text: 'x'.repeat(200) };
const page = '<p>Some text of a page.</p>'.repeat(75);

export function socketOf(at: Address): { host?: string; port?: number; path?: string } {
  if (at instanceof URL) return { host: at.hostname, port: Number(at.port) };
  return typeof at === 'number' ? { host: '127.0.0.1', port: at } : { path: at };
}

function ioredis(at: Address, isCluster: boolean, options = {}): Redis | Cluster {
  if (isCluster) return new Cluster([socketOf(at)], { redisOptions: options });
  return new Redis({ ...socketOf(at), ...options });
}

/** Jobs have priorities, and the latest are retained. */
async function bullMq(at: Address, isCluster = false): Promise<Clients> {
  const redis = ioredis(at, isCluster, { maxRetriesPerRequest: null });
  const name = isCluster ? '{mail}' : 'mail';
  const connection = createIORedisClient(redis as never);
  const queue = new Queue(name, { connection });
  const completed = new Arrivals();
  const worker = new Worker(name, async () => 'sent', { connection, concurrency: jobsInFlight });
  worker.on('completed', completed.add);
  await worker.waitUntilReady();
  const add = (i: number) =>
    queue.add('send', payload, { priority: 1 + (i % 5), removeOnComplete: retainedJobs });
  return {
    run: (jobs) => completed.after(jobs, repeat(jobs, jobsInFlight, add)),
    async close() {
      await worker.close();
      await queue.close();
      redis.disconnect();
    },
  };
}

async function bull(at: Address, isCluster = false): Promise<Clients> {
  const clusters: Cluster[] = [];
  const connect = () =>
    clusters[clusters.push(new Cluster([socketOf(at)], { enableReadyCheck: false })) - 1] as never;
  // The hash tag selects the node that has run BullMQ, as the single server has.
  const options = isCluster ? { prefix: '{mail}', createClient: connect } : { redis: socketOf(at) };
  const queue = new Bull('mail', options);
  const completed = new Arrivals();
  void queue.process(jobsInFlight, async () => 'sent');
  queue.on('completed', completed.add);
  await queue.isReady();
  const add = () => queue.add(payload, { removeOnComplete: true });
  return {
    run: (jobs) => completed.after(jobs, repeat(jobs, jobsInFlight, add)),
    async close() {
      await queue.close();
      for (const cluster of clusters) cluster.disconnect();
    },
  };
}

/** Needs Debian's python3-celery and python3-redis. */
async function celery(port: Address): Promise<Clients> {
  const path = new URL('celery-tasks.py', import.meta.url);
  const [worker, producer] = ['worker', 'producer'].map((role) =>
    spawn('/usr/bin/python3', [fileURLToPath(path), `${port}`, role], {
      env: { ...process.env, PYTHONWARNINGS: 'ignore' },
      stdio: ['pipe', 'pipe', 'inherit'],
    }),
  );
  const close = (): void => {
    process.off('exit', close);
    for (const child of [worker, producer]) child.kill('SIGKILL');
  };
  process.on('exit', close);
  const lines = createInterface(producer.stdout)[Symbol.asyncIterator]();
  const run = async (tasks: number): Promise<void> => {
    producer.stdin.write(`${tasks}\n`);
    assert.equal((await lines.next()).value, 'done');
  };
  await run(1);
  return { run, close };
}

async function limiter(at: Address, isCluster = false): Promise<Clients> {
  const storeClient = ioredis(at, isCluster);
  const limits = new RateLimiterRedis({ storeClient, points: 1e9, duration: 60 });
  const user = zipf(users, randomSequence());
  return {
    run: (checks) => repeat(checks, 4, () => limits.consume(`user:${user()}`)),
    close: () => storeClient.disconnect(),
  };
}

async function redlock(at: Address, isCluster = false): Promise<Clients> {
  const redis = ioredis(at, isCluster);
  const locks = new Redlock([redis]);
  const hold = async (i: number) => (await locks.acquire([`order:${i}`], 5000)).release();
  return { run: (count) => repeat(count, 4, hold), close: () => redis.disconnect() };
}

/** One view at a time: it loads the session, and then saves or touches it. */
async function sessions(at: Address, isCluster = false): Promise<Clients> {
  const node = { socket: socketOf(at) };
  const client = isCluster ? createCluster({ rootNodes: [node] }) : createClient(node);
  await client.connect();
  const store = new RedisStore({ client });
  const user = zipf(users, randomSequence());
  const view = async (i: number): Promise<void> => {
    const id = `${user()}`.padStart(32, 's');
    const found = await store.get(id);
    const session = found ?? { cookie: { originalMaxAge: null, path: '/' }, ...payload };
    if (found && i % 4 > 0) await store.touch(id, session);
    else await store.set(id, session);
  };
  return { run: (views) => repeat(views, 1, view), close: () => client.destroy() };
}

/** A cache of pages, which are stored after a miss. */
async function keyv(at: Address, isCluster = false): Promise<Clients> {
  const node = { socket: socketOf(at) };
  const store = new KeyvRedis(isCluster ? { rootNodes: [node] } : node, { throwOnErrors: true });
  const cache = new Keyv(store);
  const path = zipf(10 * users, randomSequence());
  const lookUp = async (): Promise<void> => {
    const key = `/pages/${path()}`;
    if ((await cache.get(key)) === undefined) await cache.set(key, page, 60_000);
  };
  await lookUp();
  return { run: (lookups) => repeat(lookups, 4, lookUp), close: () => cache.disconnect() };
}

function pubSub(at: Address, isCluster = false): Promise<Clients> {
  return socketServers(at, isCluster, (connect) => pubSubAdapter(connect(), connect()) as never);
}

function streams(at: Address, isCluster = false): Promise<Clients> {
  return socketServers(at, isCluster, (connect) => streamsAdapter(connect()));
}

/** One of three Socket.IO servers sends a message, and the other two receive it. */
async function socketServers(
  at: Address,
  isCluster: boolean,
  adapt: (connect: () => Redis | Cluster) => ReturnType<typeof streamsAdapter>,
): Promise<Clients> {
  const connections: (Redis | Cluster)[] = [];
  const connect = () => connections[connections.push(ioredis(at, isCluster)) - 1];
  const servers = [0, 1, 2].map(() => new SocketServer({ adapter: adapt(connect) }));
  const received = new Arrivals();
  for (const server of servers) server.on('chat', received.add);
  await untilConnected(servers);
  const send = async (i: number): Promise<void> => {
    const arrived = received.after(servers.length - 1);
    servers[i % servers.length].serverSideEmit('chat', payload);
    await arrived;
  };
  return {
    run: (messages) => repeat(messages, 1, send),
    async close() {
      for (const server of servers) await server.of('/').adapter.close();
      for (const connection of connections) await connection.quit();
    },
  };
}

/** An adapter misses the messages that were sent before it subscribed or first read. */
async function untilConnected(servers: readonly SocketServer[]): Promise<void> {
  const greet = (): void => {
    for (const server of servers) server.serverSideEmit('hello');
  };
  const timer = setInterval(greet, 20);
  await Promise.all(servers.map((server) => new Promise((done) => server.once('hello', done))));
  clearInterval(timer);
}

/** Performs `count` operations, `inFlight` at a time. */
export async function repeat(
  count: number,
  inFlight: number,
  operation: (i: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const loop = async (): Promise<void> => {
    while (next < count) await operation(next++);
  };
  await Promise.all(Array.from({ length: inFlight }, loop));
}

/** Counts events. */
class Arrivals {
  #missing = 0;
  #done = (): void => {};

  readonly add = (): void => {
    if (--this.#missing === 0) this.#done();
  };

  /** Resolves after `count` more events, and after `cause`. */
  async after(count: number, cause?: Promise<void>): Promise<void> {
    this.#missing = count;
    const arrived = new Promise<void>((done) => {
      this.#done = done;
    });
    await Promise.all([arrived, cause]);
  }
}

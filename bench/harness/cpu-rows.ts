/**
 * The workloads of the `cpu` benchmark group, one for each row of its report. The group compares
 * Starling's CPU time with that of other servers (peers) in many short rounds. Each workload opens
 * its clients once per server, so that a round does not include any setup.
 */
import { createHash } from 'node:crypto';
import { type BatchSource, LoopClients, type ReplySize, reconnect } from './closed-loop.ts';
import { type Command, encode, firstOf, RequestRow, randomSequence } from './commands.ts';
import { Connection } from './connection.ts';
import { JobQueue } from './job-queue.ts';
import { type Mix, MixedRequests, mixes } from './mixes.ts';
import type { Server, ServerOptions } from './server.ts';
import { vectorRows } from './vector-rows.ts';
import { connections, valueBytes } from './workloads.ts';

export interface CpuRow {
  readonly name: string;
  readonly pipeline: number;
  /** The minimum ratio of the peer's CPU time to Starling's. */
  readonly target: number;
  /**
   * The minimum number of warm-up operations, which let V8 optimize the code and are not measured.
   */
  readonly warmUp: number;
  /** The name of a command that the workload needs. Peers without this command are skipped. */
  readonly needs?: string;
  /** If set, the workload runs on dedicated servers that are started with these options. */
  readonly server?: ServerOptions;
  /** Loads the data and connects the clients. */
  readonly open: (server: Server) => Promise<Clients>;
}

export interface Clients {
  run(operations: number): Promise<void>;
  close(): void | Promise<void>;
}

function mixRow(mix: Mix, pipeline: number): CpuRow {
  let cycle: MixedRequests | undefined;
  return {
    name: mix.name,
    pipeline,
    target: pipeline === 1 ? 1.05 : 1,
    warmUp: pipeline === 1 ? 100_000 : 400_000,
    open: ({ port }) => {
      cycle ??= new MixedRequests(mix);
      const requests = cycle;
      let opened = 0;
      const batches = (): BatchSource => requests.batches(pipeline, 7919 * opened++);
      const reply = { replies: pipeline };
      return LoopClients.open({ port, connections, pipeline, batches, reply });
    },
  };
}

interface Repeated {
  readonly command: Command;
  readonly pipeline: number;
  /** A command that loads the initial data. It is sent once for each key. */
  readonly fill?: Command;
  /** The number of keys, and the exclusive upper bound of the `__rand_int__` placeholder. */
  readonly keys: number;
  readonly connections?: number;
}

/** Clients that repeat one command on random keys. */
function repeating(what: Repeated): CpuRow['open'] {
  const { command, fill, keys, pipeline } = what;
  return async (server) => {
    const connection = await Connection.open(server.port);
    if (fill !== undefined) await connection.load({ command: fill, count: keys });
    // The clients only count replies, so make sure that the command succeeds.
    await connection.run(firstOf(command));
    connection.close();
    const random = randomSequence();
    const batches = (): BatchSource => {
      const row = new RequestRow(command, pipeline, () => random() % keys);
      return () => {
        row.number(pipeline, 0);
        return row.bytes;
      };
    };
    const reply: ReplySize = { replies: pipeline };
    const { port, tlsPort } = server;
    const to = { port: tlsPort ?? port, isTls: tlsPort !== undefined };
    const count = what.connections ?? connections;
    return LoopClients.open({ ...to, connections: count, pipeline, batches, reply });
  };
}

const value = 'x'.repeat(valueBytes);
const getKey = ['GET', 'key:__rand_int__'];
const fillSmall = ['SET', 'key:__each_int__', value];
const largeValue = 'x'.repeat(100_000);
const large = { fill: ['SET', 'key:__each_int__', largeValue], keys: 500, pipeline: 1 };

/** A token bucket whose state is a JSON document. */
const limiter = `
  local stored = redis.call('GET', KEYS[1])
  local capacity, now = tonumber(ARGV[1]), tonumber(ARGV[2])
  local bucket = stored and cjson.decode(stored) or {tokens = capacity, at = now, refused = 0}
  bucket.tokens = math.min(capacity, bucket.tokens + math.max(0, now - bucket.at) / 100000)
  bucket.at = now
  local allowed = bucket.tokens >= 1
  if allowed then bucket.tokens = bucket.tokens - 1 else bucket.refused = bucket.refused + 1 end
  redis.call('SET', KEYS[1], cjson.encode(bucket), 'PX', 600000)
  return allowed and 1 or 0`;
const limiterSha = createHash('sha1').update(limiter).digest('hex');

const entry = ['user', '__rand_int__', 'action', 'view', 'page', '/articles/__rand_int__'];

async function reconnecting({ port }: Server): Promise<Clients> {
  const connection = await Connection.open(port);
  await connection.run(['SET', 'key', value]);
  connection.close();
  const request = Buffer.from(encode(['GET', 'key']), 'latin1');
  return { run: (count) => reconnect({ port, request, count, atOnce: 10 }), close() {} };
}

export const cpuRows: readonly CpuRow[] = [
  ...mixes.map((mix) => mixRow(mix, 1)),
  ...mixes.map((mix) => mixRow(mix, 16)),
  {
    name: 'XADD with MAXLEN',
    pipeline: 16,
    target: 1.26,
    warmUp: 300_000,
    open: repeating({
      command: ['XADD', 'stream:__rand_int__', 'MAXLEN', '~', '1000', '*', ...entry],
      pipeline: 16,
      keys: 100,
    }),
  },
  {
    name: 'Limiter script with cjson',
    pipeline: 16,
    target: 1,
    warmUp: 80_000,
    open: repeating({
      command: ['EVALSHA', limiterSha, '1', 'bucket:__rand_int__', '100', '1__rand_int__'],
      fill: ['SCRIPT', 'LOAD', limiter],
      pipeline: 16,
      keys: 10_000,
    }),
  },
  {
    name: 'BullMQ job',
    pipeline: 1,
    target: 1,
    warmUp: 20_000,
    open: (server) => JobQueue.open(server),
  },
  {
    name: 'Large SET of 100 KB',
    pipeline: 1,
    target: 0.9,
    warmUp: 25_000,
    open: repeating({ ...large, command: ['SET', 'key:__rand_int__', largeValue] }),
  },
  {
    name: 'Large GET of 100 KB',
    pipeline: 1,
    target: 0.9,
    warmUp: 25_000,
    open: repeating({ ...large, command: getKey }),
  },
  {
    name: 'Connect and GET and close',
    pipeline: 1,
    target: 0.9,
    warmUp: 15_000,
    open: reconnecting,
  },
  {
    name: 'TLS GET',
    pipeline: 1,
    target: 0.9,
    warmUp: 50_000,
    server: { usesTls: true },
    open: repeating({ command: getKey, fill: fillSmall, keys: 100_000, pipeline: 1 }),
  },
  {
    name: 'AOF SET',
    pipeline: 16,
    target: 1,
    warmUp: 300_000,
    // Rewrites are disabled: a peer rewrites in a child process, and the CPU time of child
    // processes is not counted.
    server: { args: ['--appendonly', 'yes', '--auto-aof-rewrite-percentage', '0'] },
    open: repeating({ command: ['SET', 'key:__rand_int__', value], keys: 100_000, pipeline: 16 }),
  },
  ...vectorRows,
];

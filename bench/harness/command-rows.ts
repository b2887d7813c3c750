/**
 * The workloads of `bench/cpu.ts commands`: single commands, and GET and SET on servers that are
 * configured in other ways. They show where the time of a mixed workload goes.
 */
import { untilPrecisely as until } from '../../test/until.ts';
import { type BatchSource, connections, LoopClients } from './closed-loop.ts';
import { type Command, RequestRow, randomSequence, valueBytes } from './commands.ts';
import { Connection } from './connection.ts';
import { alone, batched, repeating, small } from './cpu-rows.ts';
import type { CpuRow } from './cpu-time.ts';
import { Server } from './server.ts';

const value = 'x'.repeat(valueBytes);
const keys = 1_000_000;
const long = { pipeline: 16, operations: 20_000 };

function write(name: string, command: Command): CpuRow {
  return repeating(name, { ...batched, command, fill: [], keys });
}

/** `fill` is the command that creates the data, and how often it runs. */
function read(name: string, command: Command, fill: readonly [Command, number]): CpuRow {
  return repeating(name, { ...long, command, fill: [{ command: fill[0], count: fill[1] }], keys });
}

/**
 * A row whose clients send the same commands in turn, so that the data neither grows nor runs out.
 * Each client has a key of its own. `prepare` runs once for each key.
 */
function cycle(name: string, commandsFor: (key: string) => Command[], prepare?: string): CpuRow {
  const turns = 8;
  const pipeline = turns * commandsFor('').length;
  const open = async ({ port }: Server): Promise<LoopClients> => {
    const connection = await Connection.open(port);
    const names = Array.from({ length: connections }, (_, i) => `key:${i}`);
    for (const key of prepare === undefined ? [] : names) {
      await connection.run(prepare!.replace('KEY', key).split(' '));
    }
    connection.close();
    const batches = (): BatchSource => {
      const rows = commandsFor(names.pop()!).map((one) => {
        return new RequestRow(one, turns, randomSequence());
      });
      let batch = 0;
      return () => {
        for (const row of rows) row.number(turns, batch * turns);
        batch++;
        return Buffer.concat(rows.map(({ bytes }) => bytes));
      };
    };
    return LoopClients.open({ port, connections, pipeline, batches, reply: { replies: pipeline } });
  };
  return { name: `${name}, pipeline of ${pipeline}`, pipeline, operations: 200_000, open };
}

/** Pipelined GET and SET on servers that are started with `args` and then set up by `prepare`. */
function configured(
  what: string,
  args: readonly string[],
  prepare?: (server: Server) => Promise<void>,
): CpuRow[] {
  const rows = [
    repeating(`GET ${what}`, { ...small.get, ...batched }),
    repeating(`SET ${what}`, { ...small.set, ...batched, keys }),
  ];
  return rows.map((row) => ({
    ...row,
    server: { args },
    open: async (server) => {
      await prepare?.(server);
      return row.open(server);
    },
  }));
}

async function ownAllSlots({ port }: Server): Promise<void> {
  const connection = await Connection.open(port);
  await connection.run(['CLUSTER', 'ADDSLOTSRANGE', '0', '16383']);
  await until(async () => (await connection.ask(['CLUSTER', 'INFO'])).includes('state:ok'));
  connection.close();
}

/** The replica is a Redis server for every primary. It exits with the benchmark. */
async function attachReplica({ port }: Server): Promise<void> {
  const args = ['--replicaof', '127.0.0.1', `${port}`];
  await Server.start('redis', { args, usesBothCores: true });
  const connection = await Connection.open(port);
  await until(async () => (await connection.ask(['INFO', 'replication'])).includes('=online'));
  connection.close();
}

const member = 'element:__rand_int__';
const scores: readonly [Command, number] = [
  ['ZADD', 'zset', '__rand_int__', 'element:__each_int__'],
  keys,
];
const entry = ['user', '__rand_int__', 'action', 'view', 'page', '/articles/__rand_int__'];
/** A random position in a square with 1,100 km sides. */
const position = ['__rand_int__e-5', '__rand_int__e-5'];
const nearest = ['FROMLONLAT', ...position, 'BYRADIUS', '20', 'km', 'ASC', 'COUNT', '10'];
const script = "redis.call('GET', KEYS[1]) return redis.call('SET', KEYS[1], ARGV[1])";
const sieve = `
  local sum, isComposite = 0, {}
  for i = 2, 2500 do
    if not isComposite[i] then
      sum = sum + i
      for j = i * i, 2500, i do isComposite[j] = true end
    end
  end
  local words = {}
  for i = 1, 120 do words[i] = string.format('%05d', i * 7919 % 100000) end
  table.sort(words)
  local text, hash = table.concat(words), 0
  for i = 1, #text do hash = (hash * 31 + text:byte(i)) % 4294967296 end
  return {sum, hash}`;
/** The keys of the benchmark match only the last pattern. */
const rules =
  '~user:* ~session:* ~cart:* ~page:* ~key:* -@all +@read +@write +@connection +flushall';

export const commandRows: readonly CpuRow[] = [
  repeating('GET', { ...small.get, ...alone }),
  repeating('SET', { ...small.set, ...alone }),
  repeating('GET', { ...small.get, ...batched, pipeline: 100 }),
  write('INCR', ['INCR', 'counter:__rand_int__']),
  write('MSET of 10', ['MSET', ...Array(10).fill(['key:__rand_int__', value]).flat()]),
  write('SADD', ['SADD', 'set', member]),
  write('HSET', ['HSET', 'hash', member, value]),
  write('ZADD', ['ZADD', 'zset', '__rand_int__', member]),
  write('PFADD', ['PFADD', 'visitors', member]),
  write('EVAL of GET and SET', ['EVAL', script, '1', 'key:__rand_int__', value]),
  cycle('LPUSH and RPOP', (key) => [
    ['LPUSH', key, value],
    ['RPOP', key],
  ]),
  cycle('SADD and SPOP', (key) => [
    ['SADD', key, member],
    ['SPOP', key],
  ]),
  cycle('ZADD and ZPOPMIN', (key) => [
    ['ZADD', key, '__rand_int__', member],
    ['ZPOPMIN', key],
  ]),
  cycle(
    'XADD, XREADGROUP and XACK',
    (key) => [
      ['XADD', key, 'MAXLEN', '~', '1000', '1__each_int__-1', ...entry],
      ['XREADGROUP', 'GROUP', 'workers', 'worker', 'COUNT', '1', 'STREAMS', key, '>'],
      ['XACK', key, 'workers', '1__each_int__-1'],
    ],
    'XGROUP CREATE KEY workers $ MKSTREAM',
  ),
  ...[100, 600].map((count) =>
    read(
      `LRANGE of ${count}`,
      ['LRANGE', 'list', '0', `${count - 1}`],
      [['RPUSH', 'list', value], 1000],
    ),
  ),
  read('HGETALL of 100', ['HGETALL', 'hash'], [['HSET', 'hash', '__each_int__', value], 100]),
  read('SMEMBERS of 100', ['SMEMBERS', 'set'], [['SADD', 'set', 'element:__each_int__'], 100]),
  read('ZRANK among a million', ['ZRANK', 'zset', member], scores),
  read('ZRANGE of 10 among a million', ['ZRANGE', 'zset', '500000', '500009'], scores),
  read(
    'XRANGE of 100',
    ['XRANGE', 'log', '-', '+', 'COUNT', '100'],
    [['XADD', 'log', '*', ...entry], 1000],
  ),
  read(
    'GEOSEARCH',
    ['GEOSEARCH', 'places', ...nearest],
    [['GEOADD', 'places', ...position, '__each_int__'], 100_000],
  ),
  repeating('A script that only computes', {
    command: ['EVAL', sieve, '0'],
    fill: [],
    keys,
    pipeline: 1,
    operations: 2000,
  }),
  ...configured('with eviction', ['--maxmemory', '64mb', '--maxmemory-policy', 'allkeys-lru']),
  ...configured('with 10 ACL rules', ['--user', 'default', 'on', 'nopass', ...rules.split(' ')]),
  ...configured('in cluster mode', ['--cluster-enabled', 'yes'], ownAllSlots),
  configured('with a replica', ['--repl-diskless-sync-delay', '0'], attachReplica)[1],
  {
    ...repeating('SET with `appendfsync always`', { ...small.set, ...alone }),
    server: { args: ['--appendonly', 'yes', '--appendfsync', 'always'] },
  },
];

/**
 * Checks the declared types of nested replies against real ones. Each sample runs in a handler,
 * with and without data, and its reply becomes a literal in a program for the compiler.
 */
import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { startServer } from '../../src/api/testkit/index.ts';
import {
  type Argument,
  defineModule,
  type Redis as Nested,
} from '../../src/common/module-api/index.ts';

const data = 'SET s 1,HSET h f 1,RPUSH l a b,SADD set a,ZADD z 1 a,XADD x 1-1 f v'.split(',');

/** Names that are separated by `|` take the same arguments. */
const samples = [
  'DBSIZE|TIME',
  'DEL|EXISTS|UNLINK|TYPE|EXPIRETIME|PEXPIRETIME|PERSIST|PTTL|TTL|KEYS s',
  'GET|GETDEL|GETEX|DECR|INCR|STRLEN|BITCOUNT|MGET|get s',
  'COPY|RENAME|RENAMENX|PUBLISH|SPUBLISH|APPEND|GETSET|MGET|MSET|MSETNX|SET|SETNX s other',
  'EXPIRE|EXPIREAT|PEXPIRE|PEXPIREAT|DECRBY|INCRBY|INCRBYFLOAT|BITPOS|GETBIT s 1',
  'GETRANGE|SETRANGE|SETBIT|SETEX|PSETEX s 1 1',
  ...['NX', 'XX', 'GET', 'KEEPTTL', 'EX 5', 'px 5 nx'].map((options) => `SET s v ${options}`),
  ...['SET s v NX GET', 'SET s v GET EX 5', 'DEL|EXISTS|UNLINK s h', 'SADD set b c'],
  ...['HSET h a 1 b 2', 'ZADD z 1 b 2 c', 'ZPOPMAX|ZPOPMIN z 2'],
  'PFADD|PFCOUNT p',
  'HGETALL|HKEYS|HLEN|HVALS h',
  'HDEL|HEXISTS|HGET|HMGET|HSTRLEN h f',
  'HINCRBY|HINCRBYFLOAT|HMGET|HMSET|HSET|HSETNX h f 2',
  'LLEN|LPOP|RPOP l',
  'LINDEX|LPOP|RPOP|LPUSH|LPUSHX|RPUSH|RPUSHX|RPOPLPUSH l 1',
  'LRANGE|LREM|LSET|LTRIM l 0 1',
  ...['LINSERT l BEFORE a c', 'LMOVE l l LEFT RIGHT'],
  'SCARD|SDIFF|SINTER|SMEMBERS|SPOP|SRANDMEMBER|SUNION set',
  'SADD|SISMEMBER|SMISMEMBER|SPOP|SRANDMEMBER|SREM set 1',
  'SMISMEMBER|SMOVE set other a',
  'ZCARD|ZPOPMAX|ZPOPMIN z',
  'ZMSCORE|ZRANK|ZREM|ZREVRANK|ZSCORE z a',
  'ZRANK|ZREVRANK z a WITHSCORE',
  'ZADD|ZINCRBY z 1 a',
  ...['ZADD z INCR 1 a', 'ZADD z NX INCR 1 a', 'ZADD z XX CH 2 a'],
  'ZCOUNT|ZRANGE|ZRANGEBYSCORE|ZREMRANGEBYRANK|ZREMRANGEBYSCORE z 0 1',
  'ZRANGE|ZRANGEBYSCORE|ZREVRANGE z 0 1 WITHSCORES',
  'ZLEXCOUNT|ZRANGEBYLEX|ZREMRANGEBYLEX z - +',
  ...['ZREVRANGEBYLEX z + -', 'ZREVRANGEBYSCORE z 1 0'],
  ...['XADD x * f v', 'XADD x NOMKSTREAM * f v', 'XACK x g 1-1', 'XDEL x 1-1', 'XLEN x'],
  ...['XRANGE x - +', 'XREVRANGE x + -', 'XTRIM x MAXLEN 0'],
  ...['SCAN 0', 'HSCAN h 0', 'SSCAN set 0', 'ZSCAN z 0'],
].flatMap((sample) => {
  const [names, ...words] = sample.split(' ');
  const args = words.map((word) => (/^\d+$/.test(word) ? Number(word) : word));
  return names.split('|').map((name) => ({ name, args }));
});

/** These fail without data. */
const needingData = ['LSET', 'RENAME', 'RENAMENX'];

/** Returns a program that compiles only if every typed command has replies that fit its type. */
export async function repliesProgram(): Promise<string> {
  const lines: string[] = [];
  const run = (redis: Nested): void => {
    for (const { args, name } of samples) {
      for (const setUp of needingData.includes(name) ? [data] : [data, []]) {
        for (const method of ['call', 'callBuffer'] as const) {
          for (const command of ['FLUSHALL', ...setUp]) {
            redis.call(...(command.split(' ') as [string, ...Argument[]]));
          }
          const words = [name, ...args].map((word) => JSON.stringify(word));
          const reply = literalOf(
            method === 'call' ? redis.call(name, ...args) : redis.callBuffer(name, ...args),
          );
          lines.push(`typeOf(redis.${method}(${words}))(${reply});`);
        }
      }
    }
  };
  const module = defineModule({ name: 'm', commands: { 'm.run': { access: 'write', run } } });
  const server = await startServer({ modules: [module] });
  const client = new Redis(server.ioredis);
  await client.call('m.run').finally(() => client.disconnect());
  await server.close();
  assert.ok(lines.length > 2 * samples.length);
  const names = samples.map(({ name }) => `'${name}'`).join(' | ');
  return `import type { CommandName, Redis } from 'starling/module';
    declare const redis: Redis;
    declare const bytes: Buffer;
    declare function typeOf<Type>(call: Type): (reply: Type) => void;
    declare const withoutSample: Exclude<Uppercase<CommandName>, ${names}>;
    withoutSample satisfies never;
    ${lines.join('\n')}`;
}

function literalOf(reply: unknown): string {
  if (Array.isArray(reply)) return `[${reply.map(literalOf)}]`;
  return Buffer.isBuffer(reply) ? 'bytes' : JSON.stringify(reply);
}

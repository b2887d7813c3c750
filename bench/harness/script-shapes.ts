/**
 * The scripts that `bench/scripts.ts` measures. Those of public libraries are read from their npm
 * packages.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from './commands.ts';

export interface ScriptShape {
  readonly name: string;
  readonly text: string;
  readonly keys: readonly string[];
  readonly args: readonly string[];
  readonly setUp?: readonly Command[];
}

const bullScripts = 'node_modules/bullmq/dist/esm/scripts';
const count = <T>(length: number, make: (i: number) => T): T[] =>
  Array.from({ length }, (_, i) => make(i));
const fields = (length: number): string[] =>
  count(length, (i) => [`field:${i}`, `value number ${i}`]).flat();
const document = JSON.stringify({
  visits: 0,
  items: count(30, (i) => ({ id: i, name: `item ${i}`, price: i + 0.5, tags: ['new', 'sale'] })),
});
const now = '1700000000000';

export const ownShapes: readonly ScriptShape[] = [
  {
    name: 'Release a lock',
    text: `if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0`,
    keys: ['lock'],
    args: ['3f2a9c1e-token-of-another'],
    setUp: [['SET', 'lock', '77b0d4aa-token-of-holder']],
  },
  {
    name: 'Sliding window',
    text: `local now, window = tonumber(ARGV[1]), tonumber(ARGV[2])
      redis.call('ZREMRANGEBYSCORE', KEYS[1], 0, now - window)
      local used = redis.call('ZCARD', KEYS[1])
      if used >= tonumber(ARGV[3]) then return 0 end
      redis.call('ZADD', KEYS[1], now, now .. ':' .. ARGV[4])
      redis.call('PEXPIRE', KEYS[1], window)
      return 1`,
    keys: ['window'],
    args: [now, '60000', '100', 'request'],
  },
  {
    name: 'Token bucket',
    text: `local state = redis.call('HMGET', KEYS[1], 'tokens', 'at')
      local size, rate, now = tonumber(ARGV[1]), tonumber(ARGV[2]), tonumber(ARGV[3])
      local elapsed = now - (tonumber(state[2]) or now)
      local tokens = math.min(size, (tonumber(state[1]) or size) + elapsed * rate)
      local allowed = tokens >= 1
      if allowed then tokens = tokens - 1 end
      redis.call('HSET', KEYS[1], 'tokens', tokens, 'at', now)
      redis.call('EXPIRE', KEYS[1], 60)
      return {allowed and 1 or 0, tokens}`,
    keys: ['bucket'],
    args: ['100000000', '5', now],
  },
  {
    name: 'HGETALL of 40 fields as JSON',
    text: `local flat, map = redis.call('HGETALL', KEYS[1]), {}
      for i = 1, #flat, 2 do map[flat[i]] = flat[i + 1] end
      return cjson.encode(map)`,
    keys: ['profile'],
    args: [],
    setUp: [['HSET', 'profile', ...fields(40)]],
  },
  {
    name: 'Change 2 KB of JSON',
    text: `local value = cjson.decode(redis.call('GET', KEYS[1]))
      value.visits = value.visits + 1
      return redis.call('SET', KEYS[1], cjson.encode(value))`,
    keys: ['document'],
    args: [],
    setUp: [['SET', 'document', document]],
  },
  {
    name: 'A loop of 100 HSETs',
    text: `for i = 1, 100 do redis.call('HSET', KEYS[1], 'field:' .. i, ARGV[1]) end`,
    keys: ['loop'],
    args: ['value'],
  },
  {
    name: 'Move 200 members to a list',
    text: `local ids = redis.call('ZRANGE', KEYS[1], 0, 199)
      redis.call('DEL', KEYS[2])
      return redis.call('RPUSH', KEYS[2], unpack(ids))`,
    keys: ['delayed', 'waiting'],
    args: [],
    setUp: [
      ['ZADD', 'delayed', ...count(200, (i) => [`${i}`, `job:${i}:3f2a9c1e77b0d4aa`]).flat()],
    ],
  },
  {
    name: 'Split, match and format strings',
    text: `local parts = {}
      for name, value in string.gmatch(ARGV[1], '(%w+)=(%w+)') do
        parts[#parts + 1] = string.format('%s:%s', name:upper(), (value:gsub('%d', '#')))
      end
      return table.concat(parts, ',')`,
    keys: [],
    args: [count(10, (i) => `name${i}=value${i}`).join('&')],
  },
  {
    name: 'Pass on 200 arguments',
    text: `return redis.call('HSET', KEYS[1], unpack(ARGV))`,
    keys: ['wide'],
    args: fields(100),
  },
];

/** Returns the template literal that a JavaScript file assigns to `name`. */
function literalIn(file: string, name: string): string {
  const source = readFileSync(file, 'latin1');
  const found = new RegExp(`${name} = \`((?:[^\`\\\\]|\\\\[^])*)\``).exec(source);
  if (found === null) throw new Error(`${file} does not define ${name}`);
  // Redis refuses the flag in the shebang of Upstash's scripts.
  return found[1].replace(/\\\n/g, '').replace(/\\(.)/gs, '$1').replace(/^#!.*/, '');
}

function bullScript(name: string): string {
  const file = readdirSync(bullScripts).find((each) =>
    new RegExp(`^${name}-\\d+\\.js$`).test(each),
  );
  return literalIn(join(bullScripts, file ?? name), 'content');
}

/** `packages` is the directory in which the libraries other than BullMQ are installed. */
export function libraryShapes(packages: string): ScriptShape[] {
  const upstash = join(packages, '@upstash/ratelimit/dist/index.mjs');
  const flexible = join(packages, 'rate-limiter-flexible/lib/RateLimiterRedis.js');
  const locks = count(3, (i) => `redlock:${i}`);
  return [
    {
      name: 'Redlock: extend 3 locks',
      text: literalIn(join(packages, 'redlock/dist/esm/index.js'), 'EXTEND_SCRIPT'),
      keys: locks,
      args: ['token', '600000'],
      setUp: locks.map((key) => ['SET', key, 'token']),
    },
    {
      name: 'rate-limiter-flexible: consume',
      text: literalIn(flexible, 'incrTtlLuaScript'),
      keys: ['rlflx:user'],
      args: ['1', '600'],
    },
    {
      name: 'Upstash: sliding window',
      text: literalIn(upstash, 'slidingWindowLimitScript'),
      keys: ['upstash:2', 'upstash:1', ''],
      args: ['100000000', now, '60000', '1'],
    },
    {
      name: 'Upstash: token bucket',
      text: literalIn(upstash, 'tokenBucketLimitScript'),
      keys: ['upstash:bucket', ''],
      args: ['100000000', '60000', '10', now, '1'],
    },
    {
      name: 'BullMQ: update progress',
      text: bullScript('updateProgress'),
      keys: ['bull:q:1', 'bull:q:events', 'bull:q:meta'],
      args: ['1', '{"done":42}'],
      setUp: [['HSET', 'bull:q:1', 'name', 'job']],
    },
    {
      name: 'BullMQ: count jobs',
      text: bullScript('getCounts'),
      keys: ['bull:q:'],
      args: ['wait', 'active', 'delayed', 'completed', 'failed', 'paused'],
      setUp: [['RPUSH', 'bull:q:wait', ...count(100, String)]],
    },
    {
      name: 'BullMQ: list 100 jobs',
      text: bullScript('getRanges'),
      keys: ['bull:r:'],
      args: ['0', '99', '0', 'wait'],
      setUp: [['RPUSH', 'bull:r:wait', ...count(100, (i) => `job-${i}`)]],
    },
  ];
}

/** Returns a library that registers each script as a function. */
export function libraryOf(name: string, texts: readonly string[]): string {
  const functions = texts.map(
    (text, i) => `redis.register_function('${name}_${i}', function(KEYS, ARGV)\n${text}\nend)`,
  );
  return [`#!lua name=${name}`, ...functions].join('\n');
}

export function allBullScripts(): string[] {
  const files = readdirSync(bullScripts).filter((file) => /-\d+\.js$/.test(file));
  return files.map((file) => literalIn(join(bullScripts, file), 'content'));
}

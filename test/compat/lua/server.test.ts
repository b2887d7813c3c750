/**
 * Compares scripts that call commands with Redis. Each runs as a script and as a function, without
 * pauses and with a pause wherever one is possible. The replies and the data must be equal.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type TestClient, TestServer } from '../../../src/server/testing.ts';
import { Client, startServer } from '../../system/program.ts';

const programs: readonly string[] = [
  `local n = 0 for i = 1, 50 do n = n + redis.call('INCRBY', 'n', i) end return n`,
  `local ok = pcall(redis.acl_check_cmd, 'nosuch')
   for i = 1, 30 do redis.call('INCR', 'n') end return ok`,
  `local accounts = {} for i = 1, 20 do accounts[{i}] = i end
   for account, sum in pairs(accounts) do redis.call('HINCRBY', 'h', account[1], sum) end`,
  `local ids = {5, 3, 9, 1, 7}
   table.sort(ids, function(a, b) redis.call('RPUSH', 'l', a .. '<' .. b) return a < b end)
   return ids`,
  `return {('a b c'):gsub('%w', function(word) return redis.call('RPUSH', 'l', word) end)}`,
  `local counts = setmetatable({}, {
     __index = function(_, field) return redis.call('HINCRBY', 'h', field, 1) end,
     __newindex = function(_, field, value) redis.call('HSET', 'h', field, value) end})
   for i = 1, 5 do counts.a, counts.b = counts.b + counts.a, counts.c end return counts.a`,
  `local take = coroutine.wrap(function()
     for i = 1, 5 do coroutine.yield(redis.call('RPUSH', 'l', i)) end end)
   return {take(), redis.call('INCR', 'n'), take(), take()}`,
  `local function fail(depth)
     redis.call('RPUSH', 'l', depth)
     if depth == 0 then redis.call('INCR', 'l') end
     return 1 + fail(depth - 1)
   end
   return {pcall(fail, 5)}`,
  `local function sum(n, ...)
     if n == 0 then return ... end return sum(n - 1, redis.call('INCR', 'n'), ...) end
   return {sum(10)}`,
  `redis.setresp(3) local adders = {}
   for i = 1, 3 do
     local by = i
     adders[i] = function() by = by * 2 return redis.call('HINCRBY', 'h', 'f', by) end
   end
   for _ = 1, 3 do for _, add in ipairs(adders) do add() end end
   return redis.call('HGETALL', 'h').map.f`,
  `redis.call('SET', 'n', 1, 'EXAT', 4102444800) for i = 1, 5 do redis.call('INCR', 'n') end
   redis.call('RPUSH', 'l', 'a') redis.call('PEXPIRE', 'l', -1) return redis.call('TTL', 'l')`,
  `for i = 1, 5 do redis.call('RPUSH', 'l', i) end redis.call('INCR', 'l') redis.call('DEL', 'l')`,
  `for i = 1, 5 do redis.call('INCR', 'n') end
   local missing = redis.call('GET', 'none') return missing.field`,
];

const dump = `local h = {} for _, f in ipairs(redis.call('HKEYS', 'h')) do
  h[#h + 1] = f .. '=' .. redis.call('HGET', 'h', f) end table.sort(h)
  return cjson.encode({redis.call('GET', 'n'), redis.call('EXPIRETIME', 'n'),
    redis.call('LRANGE', 'l', 0, -1), h})`;

/** Returns the commands that run the program. The last one replies with its result as JSON. */
function commandsOf(program: string, isFunction: boolean): string[][] {
  const body = `return cjson.encode({(function() ${program} end)()})`;
  if (!isFunction) return [['EVAL', body, '0']];
  const library = `#!lua name=l\nredis.register_function('f', function() ${body} end)`;
  return [
    ['FUNCTION', 'LOAD', 'REPLACE', library],
    ['FCALL', 'f', '0'],
  ];
}

/** Returns the text of a bulk reply or an error, and the number of times that the script paused. */
function run(server: TestServer, client: TestClient, words: string[]): [string, number] {
  let reply = client.ask(...words);
  let slices = 0;
  for (; reply === '' && slices < 1000; slices++) {
    server.advance(1);
    reply = client.heard();
  }
  return [reply.startsWith('-') ? reply.slice(0, -2) : reply.split('\r\n')[1], slices];
}

test('scripts and functions give the results and effects of Redis, however they pause', async (t) => {
  const peer = process.env.STARLING_REDIS_LATEST ?? 'redis-server';
  const redis = await Client.connect(t, (await startServer(t, ['--save', ''], { peer })).port);
  const server = new TestServer({ 'busy-reply-threshold': '1' });
  const client = server.connect();
  for (const pauses of [false, true]) {
    // Each reading of the clock then ends a time slice.
    server.readingUs = pauses ? 5000 : 0;
    server.server.scripting.runner.checksAlways = pauses;
    for (const program of programs) {
      for (const isFunction of [false, true]) {
        await redis.run('FLUSHALL');
        client.ask('FLUSHALL');
        for (const words of [...commandsOf(program, isFunction), ['EVAL', dump, '0']]) {
          const [reply, slices] = run(server, client, words);
          assert.equal(reply, await redis.run(...words), words.join(' '));
          if (words[0] !== 'FUNCTION') assert.equal(slices > 0, pauses, words.join(' '));
        }
      }
    }
  }
});

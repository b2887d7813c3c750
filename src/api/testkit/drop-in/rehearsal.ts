/**
 * Runs the code that a test's server needs to start and to serve common commands and scripts, so
 * that a V8 code cache that is created afterwards contains it. Reading a function from the cache
 * takes about a tenth as long as compiling it, so rarely used code does not belong here.
 */
import { assert } from '../../../common/base/assert.ts';
import { dateNow } from '../../../platforms/node/timers.ts';
import { systemScope } from '../live/scope-clock.ts';
import { Servers } from './servers.ts';

/** Enough keys to make a hash table grow. */
const keys = 100;

/** What clients, caches, session stores and queues send. */
const commands = `HELLO 3, CLIENT SETINFO lib-name a, CLIENT SETNAME a, SELECT 0, PING, INFO,
  SET a 1 PX 500, SET b 1 NX EX 9, GET a, MGET a b, INCR a, INCRBY a 2, EXISTS a, TYPE a,
  EXPIRE b 9, PEXPIRE b 9000, TTL b, PTTL b, PERSIST b, DEL b, KEYS a*, SCAN 0 MATCH a*,
  HSET h a 1 b c, HMSET h c 1, HSETNX h d 1, HGET h a, HMGET h a e, HINCRBY h a 1, HEXISTS h a,
  HGETALL h, HDEL h a, LPUSH l a b, RPUSH l c, LLEN l, LRANGE l 0 -1, RPOPLPUSH l m, LREM m -1 c,
  LPOP l, RPOP l, SADD s a b, SISMEMBER s a, SMEMBERS s, SCARD s, SREM s a,
  ZADD z 1 a 2.5 b, ZADD z 3 a, ZSCORE z a, ZCARD z, ZRANGE z 0 0 WITHSCORES,
  ZRANGEBYSCORE z 0 9 LIMIT 0 9, ZREM z b, ZPOPMIN z, XADD x MAXLEN ~ 9 * a b, XADD x * a c,
  XTRIM x MAXLEN ~ 9, XREAD STREAMS x 0, MULTI, SET a 1 KEEPTTL, EXEC, PUBLISH c a`;

/** Has every common kind of statement and expression. */
const script = `--[[ comment ]]
  local call, t = redis.call, { 1, a = 'b\\n', ["c"] = true } -- comment
  local function pair(a, ...) return a, select('#', ...) end
  local options = cmsgpack.unpack(cmsgpack.pack({ a = 1, b = 'c', d = { 1.5, 2 ^ 40, false } }))
  for name, value in pairs(cjson.decode(cjson.encode(options))) do t[name] = value end
  for i, value in ipairs(ARGV) do table.insert(t, tonumber(value) * i + 1) end
  for i = 1, #t, 2 do t[#t + 1] = tostring(math.floor(i / 2) % 3 - math.min(i, -i)) end
  while t.a < 3 and not t.e do
    if t.a == 1 or t.a >= 9 then t.a = t.a + 1 elseif type(t.a) ~= 'number' then break
    else t.a, t.e = pair(3, nil) end
  end
  local key = KEYS[1] .. ':' .. string.sub(string.format('%d', t.a), 1, 1)
  call('HSET', key, unpack({ 'a', 1 }))
  if call('EXISTS', key) > 0 then redis.call('GET', key:match('%a+')) end
  return { call('HGETALL', key), call('TYPE', key)['ok'], (function() return t[1] end)() }`;

/** Leaves no timer behind, because one would change when the first tests get their replies. */
export function rehearse(): Promise<void> {
  let nowMs = dateNow();
  const date = { now: () => nowMs } as DateConstructor;
  const { server, transport } = new Servers({ ...systemScope, Date: date }).at({});
  const connect = () => {
    const socket = transport.socketTo(server.port);
    let replies = '';
    socket.on('data', (bytes) => (replies += bytes));
    return (...words: string[]): string => {
      const bulks = words.map((word) => `$${word.length}\r\n${word}\r\n`);
      replies = '';
      socket.write(`*${words.length}\r\n${bulks.join('')}`);
      transport.queue.drain();
      assert(!replies.startsWith('-'), 'rehearsal: every command succeeds');
      return replies;
    };
  };
  const [send, sendOther] = [connect(), connect()];
  for (let i = 0; i < keys; i++) send('SET', `key:${i}`, 'value');
  for (const command of commands.split(/,\s+/)) send(...command.split(' '));
  send('EVAL', script, '1', 'a', '2');
  send('EVALSHA', send('SCRIPT', 'LOAD', script).split('\r\n')[1], '1', 'a', '2');
  sendOther('BZPOPMIN', 'z', '0');
  send('ZADD', 'z', '0', 'a');
  // The next request runs the tick.
  nowMs += 1000;
  send('GET', 'a');
  send('FLUSHALL');
  sendOther('QUIT');
  return server.closeInBackground();
}

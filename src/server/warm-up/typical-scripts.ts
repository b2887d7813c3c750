/**
 * The scripts of a rehearsal. V8 discards optimized code when it meets a new branch or a new kind
 * of array, so these use the values and idioms that are common in libraries.
 */

/** Adds a job and takes it again. */
const queue = `local function setting(options, name, default)
  if type(options[name]) ~= 'nil' and options[name] ~= '' then return options[name] end
  return default or 0
end
local packed = cmsgpack.pack({ ARGV[1], tonumber(ARGV[2]), { delay = 1.5, lifo = true } })
local job = cmsgpack.unpack(packed)
local options = cjson.decode(cjson.encode(job[3]))
local id = redis.call('INCR', KEYS[1] .. ':id') % 20
local key, fields = KEYS[1] .. ':' .. id, {}
for name, value in pairs(options) do
  table.insert(fields, name)
  fields[#fields + 1] = tostring(value)
end
redis.call('HMSET', key, 'data', job[1], unpack(fields))
for i, value in ipairs(redis.call('HMGET', key, 'data', 'none')) do
  if not value then break elseif #value > 9 then fields[i] = string.sub(value, 1, 9) end
end
for i = 1, 2 do redis.call('LPUSH', KEYS[1], math.floor(i * setting(options, 'delay') / 2)) end
while redis.call('RPOP', KEYS[1]) do id = id - 1 end
if redis.call('EXISTS', key) == 1 and id <= 9 then redis.call('DEL', key) end
return { redis.call('HGETALL', key), id, string.format('%d', job[2]), false }`;

/** As short as the scripts of rate limiters and locks. */
const lock = `if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('del', KEYS[1])
end
redis.call('set', KEYS[1], ARGV[1], 'PX', 60000, 'NX')
return { redis.call('incrby', KEYS[2], ARGV[1]), redis.call('pttl', KEYS[1]) }`;

/** Keeps a sliding window, and returns values of every kind. */
const window = `local now, choice = tonumber(ARGV[1]), tonumber(ARGV[2])
local function rest(...) return ... end
local function nothing() end
local results = { {}, { 1, now / 1000 }, { 1, 2 }, rest(ARGV[3], nil, true) }
local args = cmsgpack.unpack(cmsgpack.pack({ 'a', nil, now, { [0] = 300, id = ARGV[3] }, { 0.5 } }))
local marks = { seen = tonumber(ARGV[3]) or args[2] or args[9] or args[4].missing or nothing() }
marks[choice], marks.last = args[4]['none'], string.match(ARGV[3], '^(%a+):(%d+)')
redis.call('ZADD', KEYS[1], now * 4096 + choice, now .. ':' .. choice)
redis.call('ZREMRANGEBYSCORE', KEYS[1], '-inf', (now - 500) * 4096)
redis.call('ZREMRANGEBYRANK', KEYS[1], 0, -4)
results[9] = redis.call(choice < 4 and 'ZCARD' or 'TYPE', rest(KEYS[1]))
redis.call('XADD', 'events', 'MAXLEN', '~', 100, '*', unpack({ 'event', ARGV[3] }))
redis.call('XTRIM', 'events', 'MAXLEN', '~', 100)
redis.call('HSET', 'meta', 'f' .. choice, ARGV[3]:sub(1, 20), unpack({}))
redis.call('ZPOPMIN', 'ranked')
redis.call('ZADD', 'ranked', choice * 4294967296 + now % 600, 'a' .. now, now % 600, now)
if choice == 7 then return elseif choice == 0 then return redis.call('SET', 'last', -1) end
return results[choice]`;

export const typicalScripts: Readonly<Record<string, string>> = { queue, lock, window };

/**
 * Tests scripts that need more memory than the JavaScript heap has. The scripts must fail and the
 * server must survive. Only a real process can show this, because V8 aborts when its heap is full.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { freePort } from './ports.ts';
import { Client, Program } from './program.ts';

const noMemory = /^-ERR not enough memory/;

async function connectToSmallHeap(t: TestContext, more: readonly string[] = []): Promise<Client> {
  const port = await freePort();
  const environment = { NODE_OPTIONS: '--max-old-space-size=64' };
  const args = ['--port', String(port), '--bind', '127.0.0.1', '--save', '', ...more];
  await new Program(t, args, { environment }).line('Ready to accept connections');
  return Client.connect(t, port);
}

/** A script that keeps `count` results of an expression, then reads all of them. */
function keeping(count: number, expression: string, setup = ''): string {
  return `local b, t = ('x'):rep(1e5), {} ${setup}
    for i = 1, ${count} do t[i] = ${expression} end
    for i = 1, #t do local same = t[i] == t[1] and tonumber(t[i]) end`;
}

/**
 * Lua code that builds only 41 tables, which share subtables and expand to 2^40 elements when
 * serialized.
 */
const shared = 'local t = {("x"):rep(50)} for i = 1, 40 do t = {t, t} end';
const bytes = "local u = {('x'):rep(7000):byte(1, -1)}";

const hungry: Readonly<Record<string, string>> = {
  'sorted concatenations': `${keeping(5e4, 'b .. i')} table.sort(t)`,
  'short concatenations': keeping(3e5, 's .. i', "local s = ('x'):rep(900)"),
  'chains of concatenations': keeping(5e3, "i .. ':' .. b"),
  'operands of __concat': keeping(
    5e3,
    'o .. b .. i',
    'local o = setmetatable({}, {__concat = function(_, s) return s end})',
  ),
  'string.rep': keeping(5e3, "('x'):rep(1e5)"),
  'string.format': keeping(5e3, "('%s%d'):format(b, i)"),
  'string.char': keeping(5e4, 'string.char(unpack(u))', bytes),
  'struct.pack': keeping(5e3, "struct.pack('sd', b, i)"),
  'caught errors': keeping(5e3, 'select(2, pcall(function() error(b) end))'),
  'error replies': keeping(5e3, 'redis.error_reply(b).err'),
  'small strings in old slots': `local t = {} for i = 1, 1e6 do t[i] = true end
    for i = 1, 1e6 do t[i] = ('%30d'):format(i):sub(2) end`,
  coroutines: keeping(1e6, 'coroutine.create(f)', 'local function f() end'),
  'gmatch iterators': keeping(1e6, "b:gmatch('x')"),
  'arguments on the stack': `${bytes} local function f(...) f(...) end
    coroutine.wrap(function() f(unpack(u)) end)()`,
  'one long format': `local b, t = ('x'):rep(1e6), {} for i = 1, 2000 do t[i] = b end
    return ('%s'):rep(2000):format(unpack(t))`,
  'one long log line': `local b, t = ('x'):rep(1e6), {} for i = 1, 2000 do t[i] = b end
    redis.log(redis.LOG_DEBUG, unpack(t))`,
  'gsub with captures': "local b = ('x'):rep(1e5) return b:gsub('.+', ('%0'):rep(1e4))",
  'cjson.encode of shared tables': `${shared} return cjson.encode(t)`,
  'cmsgpack.pack of shared tables': `local t = {} for i = 1, 1000 do t[i] = 0.1 end
    for level = 1, 3 do local u = {} for i = 1, 1000 do u[i] = t end t = u end
    return cmsgpack.pack(t)`,
  'cjson.decode': "return #cjson.decode('[' .. ('[],'):rep(1e6) .. '1]')",
  loadstring: "return loadstring(('a=b+c '):rep(1e6))",
};

test('a script that would fill the heap fails, and the server survives', async (t) => {
  const client = await connectToSmallHeap(t);
  for (const [name, script] of Object.entries(hungry)) {
    await t.test(name, async () => assert.match(await client.run('EVAL', script, '0'), noMemory));
  }
  assert.equal(await client.run('EVAL', 'return 1', '0'), '1');
});

test('operations on a long string need little more memory than their result', async (t) => {
  const client = await connectToSmallHeap(t);
  const lengths: Readonly<Record<string, number>> = {
    "('ab'):rep(3e6):reverse()": 6e6,
    "('a\\200'):rep(15e5):upper()": 3e6,
    "('ab'):rep(1e6):gsub('a', 'cc')": 3e6,
    "('%q'):format(('\\n'):rep(2e6))": 4e6 + 2,
    "cjson.decode(cjson.encode(('\\n'):rep(2e6)))": 2e6,
    "loadstring('return [[' .. ('x\\n'):rep(2e6) .. ']]')()": 4e6,
  };
  for (const [expression, length] of Object.entries(lengths)) {
    assert.equal(await client.run('EVAL', `return #(${expression})`, '0'), `${length}`, expression);
  }
});

test('a script whose text or arguments do not fit the heap is refused', async (t) => {
  const client = await connectToSmallHeap(t);
  assert.match(await client.run('EVAL', 'return 1', '0', 'x'.repeat(70e6)), noMemory);
  assert.match(await client.run('SCRIPT', 'LOAD', 'a=b+c '.repeat(1e6)), noMemory);
  assert.equal(await client.run('EVAL', 'return 1', '0'), '1');
});

test('a library that has filled the heap can be deleted', async (t) => {
  const client = await connectToSmallHeap(t);
  const library = `#!lua name=hoard
    local t = {}
    redis.register_function('hoard', function() while true do t[#t + 1] = ('x'):rep(1e4) end end)`;
  assert.equal(await client.run('FUNCTION', 'LOAD', library), 'hoard');
  assert.match(await client.run('FCALL', 'hoard', '0'), noMemory);
  assert.match(await client.run('FCALL', 'hoard', '0'), noMemory);
  assert.equal(await client.run('FUNCTION', 'DELETE', 'hoard'), 'OK');
  assert.equal(await client.run('EVAL', 'return 1', '0'), '1');
});

test('a library that keeps its arguments is stopped before the heap is full', async (t) => {
  const client = await connectToSmallHeap(t);
  const library = `#!lua name=keep
    local t = {}
    redis.register_function('keep', function(_, args) t[#t + 1] = args[1] return 1 end)`;
  assert.equal(await client.run('FUNCTION', 'LOAD', library), 'keep');
  let reply = '1';
  while (reply === '1') reply = await client.run('FCALL', 'keep', '0', 'x'.repeat(100_000));
  assert.match(reply, /^-ERR not enough memory/);
  assert.equal(await client.run('FUNCTION', 'DELETE', 'keep'), 'OK');
  assert.equal(await client.run('EVAL', 'return 1', '0'), '1');
});

test("a script's writes fit the heap of a replica, which queues them as a transaction", async (t) => {
  // The script becomes busy on any machine, and WAIT must still include its writes.
  const options = ['--repl-diskless-sync-delay', '0', '--busy-reply-threshold', '1'];
  const primary = await connectToSmallHeap(t, options);
  const port = /tcp_port:(\d+)/.exec(await primary.run('INFO', 'server'))![1];
  const replica = await connectToSmallHeap(t, ['--replicaof', '127.0.0.1', port]);
  await primary.run('SET', 'n', '0');
  assert.equal(await primary.run('WAIT', '1', '60000'), '1');
  await primary.run('EVAL', "for i = 1, 4e5 do redis.call('INCR', 'n') end", '0');
  assert.equal(await primary.run('WAIT', '1', '60000'), '1');
  assert.equal(await replica.run('GET', 'n'), '400000');
});

test('a script can read more than the heap holds, one reply at a time', async (t) => {
  const client = await connectToSmallHeap(t);
  await client.run('HSET', 'h', 'field', 'x'.repeat(10_000));
  const script = `local bytes = 0
    for i = 1, 12000 do bytes = bytes + #redis.call('HGET', 'h', 'field') end return bytes`;
  assert.equal(await client.run('EVAL', script, '0'), '120000000');
});

test('a small part of a reply does not keep the whole reply in memory', async (t) => {
  const client = await connectToSmallHeap(t);
  const id = 'an identifier of 30 characters';
  await client.run('SET', 'json', JSON.stringify({ id, rest: 'x'.repeat(40_000) }));
  for (const part of ['cjson.decode(text).id', 'text:sub(8, 37)', `text:match('"id":"(.-)"')`]) {
    const script = `local ids = {}
      for i = 1, 4000 do local text = redis.call('GET', 'json') ids[i] = ${part} end
      return ids[1]`;
    assert.equal(await client.run('EVAL', script, '0'), id);
  }
});

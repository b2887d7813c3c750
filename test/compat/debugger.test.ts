/**
 * Tests the Lua debugger: redis-cli and starling-cli must print the same with both servers.
 * `REDIS_SERVER` and `REDIS_CLI` override the programs in PATH.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { shippedProgram } from '../../scripts/bundle.ts';
import { scratchDirectory } from '../system/program.ts';
import { Peer, starling } from './peer.ts';

const serverName = process.env.REDIS_SERVER ?? 'redis-server';
const cliName = process.env.REDIS_CLI ?? 'redis-cli';
const ownPath = await shippedProgram('starling-cli');

const programs: readonly (readonly string[])[] = [[cliName], [process.execPath, ownPath]];

const script = `local M = {}
function M.deep(n, ...)
  if n == 0 then
    redis.breakpoint()
    local here = 'x'
    return here
  end
  return (M.deep(n - 1, ...))
end
function M:meth(a)
  local r = M.deep(2, a)
  return r
end
local function tail(x) return M.deep(x) end
local up = 7
local function cb(a, b)
  local z = up
  return a < b
end
local list = {3, 1, 2}
M:meth(5)
tail(1)
table.sort(list, cb)
local co = coroutine.wrap(function(a)
  local c = a
  coroutine.yield(c)
  c = 2
end)
co(1)
co()
redis.setresp(3)
redis.call('hset', KEYS[1], 'f', 'v')
redis.call('hgetall', KEYS[1])
redis.call('zadd', 'z', 1.5, 'a')
redis.call('zscore', 'z', 'a')
redis.call('get', 'nokey')
redis.setresp(2)
redis.debug(list, ARGV, up, nil, true)
redis.pcall('lpush',
  KEYS[1],
  1
)
pcall(redis.setresp, 5)
local reply, none = redis.error_reply('My own'), cjson.null
redis.pcall()
for i = 1, 3 do if i == 2 or i == 9 then break end end
for k, v in pairs({a = 1}) do
  local held = k .. v
end
error('final')`;

const steps = Array.from({ length: 90 }, () => ['s', 'p', 't']).flat();

/** What the user types. */
const talks: Readonly<Record<string, readonly string[]>> = {
  'the help and the listing': ['help', 'list', 'l 3', 'l 30 2', 'l 0 1', 'w', 'nonsense', 'r'],
  breakpoints: [
    'b',
    'b 11',
    'b 11',
    'b 999',
    'b x',
    'b 5 17',
    'b',
    'c',
    'c',
    'b -11',
    'b -7',
    'b 0',
  ],
  'steps, variables and the stack': steps,
  'code and commands': [
    'e 1+1',
    "e redis.call('get', 'none')",
    'e x =',
    "e error('boom')",
    'e local q = 5 return q * 2',
    'e {1, 2, {3, x = 1}, "a\\nb"}',
    'p KEYS',
    'p ARGV',
    'p missing',
    'r set str value',
    'redis mget str none',
    'r nosuch',
    'r lpush str 1',
    `r set str ${'0123456789'.repeat(30)}`,
    'r get str',
    'm 70',
    'r get str',
    'm 0',
    'r get str',
  ],
  'the end by its user': ['s', 'a'],
  'another beginning': ['s', 'restart', 's', 'quit'],
};

async function startBoth(t: TestContext): Promise<readonly string[]> {
  const directories = [scratchDirectory(t), scratchDirectory(t)];
  await Peer.start(t, serverName, directories[0]);
  await Peer.start(t, starling, directories[1]);
  return directories;
}

/**
 * Pipes `lines` to a program and returns its output up to the end of the script. After that,
 * redis-cli may be killed by writing to the connection that the server is closing.
 */
function shown(program: readonly string[], args: readonly string[], lines: readonly string[]) {
  const { output } = spawnSync(program[0], [...program.slice(1), ...args], {
    input: `${lines.join('\n')}\n`,
    encoding: 'latin1',
    env: { ...process.env, TERM: 'xterm' },
    timeout: 60_000,
  });
  const [text] = output.join('').split('\n(Lua debugging session ended', 1);
  return text.replace(/0x[\da-f]+/g, 'address').trimEnd();
}

test('both command lines show the same debugger with both servers', async (t) => {
  const directories = await startBoth(t);
  const file = join(directories[0], 'script.lua');
  writeFileSync(file, script);
  for (const [name, lines] of Object.entries(talks)) {
    for (const mode of ['--ldb', '--ldb-sync-mode']) {
      const results = programs.flatMap((program) =>
        directories.map((directory) => {
          const args = ['-s', join(directory, 'socket'), mode, '--eval', file, 'k', ',', 'a', 'b'];
          return shown(program, args, lines);
        }),
      );
      const [expected, ...others] = results;
      assert.match(expected, /Stopped at/);
      for (const other of others) assert.equal(other, expected, `${name}, ${mode}`);
    }
  }
});

test('an endless script stops automatically, and other clients are served', async (t) => {
  const directory = scratchDirectory(t);
  const peer = await Peer.start(t, starling, directory, ['--busy-reply-threshold', '200']);
  const file = join(directory, 'script.lua');
  writeFileSync(file, "redis.call('set', 'k', 'v')\nwhile true do end");
  const args = ['-s', join(directory, 'socket'), '--ldb', '--eval', file];
  const text = shown(programs[1], args, ['c', 'c', 'a']);
  assert.equal(
    text.match(/Stopped at 2, stop reason = timeout reached, infinite loop\?/g)?.length,
    2,
  );
  assert.match(text, /script aborted for user request script: [\da-f]+, on @user_script:2\./);
  assert.equal(await peer.text('EXISTS', 'k'), '0');
});

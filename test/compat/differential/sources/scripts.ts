/** Scripts and function libraries. All are short-running and deterministic. */
import { createHash } from 'node:crypto';
import type { Sources } from '../template.ts';
import { choice } from './draws.ts';

export const scripts = [
  'return 1',
  'return {1, 2.9, "x", false, {ok = "fine"}, nil, 3}',
  'return redis.call("GET", KEYS[1])',
  'return redis.pcall("LPUSH", KEYS[1], "a", "b")',
  'return redis.call("SET", KEYS[1], ARGV[1] or "none")',
  'redis.call("SELECT", 3) return redis.call("INCR", KEYS[1])',
  'return {KEYS, ARGV, #ARGV}',
  'return cjson.encode({n = #KEYS, list = {1, 2, 3}})',
  'return redis.error_reply("MINE is wrong")',
  'return redis.sha1hex("")',
];

const library =
  '#!lua name=mine\n' +
  'redis.register_function{function_name="reads", flags={"no-writes"}, callback=function(keys, args) ' +
  'return {#keys, #args} end}\n' +
  'redis.register_function("writes", function(keys, args) return redis.call("SET", "mine", "x") end)';

export const scriptSources: Sources = {
  script: choice(...scripts),
  'script-digest': choice(
    ...scripts.map((script) => createHash('sha1').update(script).digest('hex')),
    'x',
  ),
  library: choice(library, '#!lua name=other\nreturn 1', 'return 1'),
};

/** Creates the Lua state for scripts, with the `redis` table and read-only globals. */
import type { Library } from '../lua/library/arguments.ts';
import { Lua, type LuaOptions } from '../lua/lua.ts';
import { LuaTable } from '../lua/table.ts';
import type { LuaValue } from '../lua/value.ts';
import {
  addConstants,
  osLibrary,
  protectGlobals,
  redisLibrary,
  type ScriptHost,
} from './redis-library.ts';

/**
 * Valkey 8's alias for the `redis` table. It is supported because function libraries that use this
 * name can arrive from Valkey, through replication or in Valkey's data files.
 */
export const valkeyTable = 'server';

const deprecatedGlobals = ['getfenv', 'setfenv', 'newproxy'];

/** Creates the Lua state. The functions in `others` override those of the `redis` table. */
export function newScriptLua(
  options: Omit<LuaOptions, 'caught'>,
  host: ScriptHost,
  others: Library = {},
): Lua {
  const lua = new Lua({ ...options, caught: textOfError });
  const redis = lua.addLibrary('redis', { ...redisLibrary(lua, host), ...others });
  addConstants(redis);
  lua.globals.set(valkeyTable, redis);
  lua.addLibrary('os', osLibrary(host));
  if (!host.engine.config.bool('lua-enable-deprecated-api')) {
    for (const name of deprecatedGlobals) lua.globals.set(name, undefined);
  }
  protectGlobals(lua);
  return lua;
}

/**
 * If `value` is an error table, returns its `err` field, because older scripts expect errors to be
 * strings. Otherwise returns `value` unchanged.
 */
export function textOfError(value: LuaValue): LuaValue {
  const text = value instanceof LuaTable ? value.get('err') : undefined;
  return typeof text === 'string' || typeof text === 'number' ? text : value;
}

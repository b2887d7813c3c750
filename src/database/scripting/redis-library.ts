/** Defines the `redis` table that scripts use, and makes their global variables read-only. */
import { asciiUpper } from '../../common/base/ascii.ts';
import { sha1OfText } from '../../common/base/sha1.ts';
import type { Engine } from '../engine/engine.ts';
import { redisVersion, starlingVersion } from '../engine/version.ts';
import { LuaError } from '../lua/error.ts';
import { type Args, type Library, large, plain } from '../lua/library/arguments.ts';
import type { Lua } from '../lua/lua.ts';
import { numberText, parseNumber } from '../lua/number-text.ts';
import { LuaTable } from '../lua/table.ts';
import { emptyResults, type LuaFunction, type LuaValue, specializers } from '../lua/value.ts';
import { argumentErrors, type ScriptCalls } from './calls.ts';
import { errorTable, ReplyReader } from './reply-value.ts';
import { CallSite, unknownSite } from './request.ts';
import { propagationTargets, type ScriptRun } from './run.ts';

type RedisLibraryEngine = Pick<Engine, 'config' | 'log' | 'monotonicUs'>;

/** The parts of the server that the functions of the `redis` table can access. */
export interface ScriptHost {
  readonly engine: RedisLibraryEngine;
  readonly calls: ScriptCalls;
  /** The running script. */
  readonly run: ScriptRun;
  /** Reports an error from a function of the `redis` table to the debugger. */
  readonly failed?: (text: string) => void;
}

/**
 * A running script checks the clock after a certain number of loop iterations. Each command that
 * the script calls counts as this many iterations.
 */
const loopsPerCall = 100;

const levels = ['debug', 'verbose', 'notice', 'warning'] as const;
const minus = 45;

/** Creates the `os` table. It contains only `os.clock`, with which scripts can time their code. */
export function osLibrary(host: ScriptHost): Library {
  return { clock: plain(() => host.engine.monotonicUs() / 1e6) };
}

export function redisLibrary(lua: Lua, host: ScriptHost): Library {
  const raise = (text: string): never => {
    host.failed?.(text);
    throw new LuaError(errorTable(lua, `ERR ${text}`, false), 0);
  };
  const wrongArguments = (): LuaTable => {
    const text = 'wrong number or type of arguments';
    host.failed?.(text);
    return errorTable(lua, `ERR ${text}`, false);
  };
  return {
    ...callFunctions(lua, host),
    log: plain((...args) => log(host.engine, lua, args, raise)),
    setresp: plain((...args) => {
      if (args.length !== 1) raise('redis.setresp() requires one argument.');
      const version = Math.trunc(numberOf(args[0]));
      if (version !== 2 && version !== 3) return raise('RESP version must be 2 or 3.');
      host.calls.session.reply.resp = version;
      return undefined;
    }),
    sha1hex: plain((...args) => {
      if (args.length !== 1) raise('wrong number of arguments');
      return sha1OfText(textOf(args[0]) ?? '');
    }),
    error_reply: plain((...args) => {
      const [text] = args;
      if (args.length !== 1 || typeof text !== 'string') return wrongArguments();
      const plainText = text.replace(/^-/, '').replace(/[\r\n]+$/, '');
      host.failed?.(`-${plainText}`);
      return errorTable(lua, plainText, false);
    }),
    status_reply: plain((...args) => {
      if (args.length !== 1 || typeof args[0] !== 'string') return wrongArguments();
      const table = lua.newTable(0, 1);
      table.set('ok', args[0]);
      return table;
    }),
    set_repl: plain((...args) => {
      if (args.length !== 1) raise('redis.set_repl() requires one argument.');
      const flags = Math.trunc(numberOf(args[0]));
      if ((flags & ~propagationTargets.all) !== 0) {
        raise('Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.');
      }
      host.run.followers = flags;
      return undefined;
    }),
    acl_check_cmd: plain((...args) => {
      const permission = host.calls.mayRun(host.run, args);
      return typeof permission === 'string' ? raise(permission) : permission;
    }),
    breakpoint: plain(() => false),
    debug: plain(() => emptyResults()),
    replicate_commands: plain(() => true),
  };
}

/** Adds the constants of the `redis` table to `table`. */
export function addConstants(table: LuaTable): void {
  for (const [level, name] of levels.entries()) table.set(`LOG_${asciiUpper(name)}`, level);
  const [major, minor, patch] = redisVersion.split('.').map(Number);
  table.set('REDIS_VERSION_NUM', (major << 16) | (minor << 8) | patch);
  table.set('REDIS_VERSION', redisVersion);
  table.set('STARLING_VERSION', starlingVersion);
  table.set('REPL_NONE', 0);
  table.set('REPL_AOF', propagationTargets.log);
  table.set('REPL_SLAVE', propagationTargets.replicas);
  table.set('REPL_REPLICA', propagationTargets.replicas);
  table.set('REPL_ALL', propagationTargets.all);
}

function numberOf(value: LuaValue): number {
  if (typeof value === 'number') return value;
  return (typeof value === 'string' ? parseNumber(value) : undefined) ?? 0;
}

function textOf(value: LuaValue): string | undefined {
  return typeof value === 'number'
    ? numberText(value)
    : typeof value === 'string'
      ? value
      : undefined;
}

/** Returns `redis.call` and `redis.pcall`. The latter returns errors instead of raising them. */
function callFunctions(lua: Lua, host: ScriptHost): Library {
  const reader = new ReplyReader(lua);
  const callCommand = (args: Args, site: CallSite, raises: boolean): LuaValue => {
    lua.spend(loopsPerCall);
    const reply = host.calls.call(host.run, args, site);
    if (typeof reply !== 'string' && reply[0] !== minus) {
      return site.usesReply ? reader.read(reply) : undefined;
    }
    const error = typeof reply === 'string' ? refusalOf(lua, reply) : reader.read(reply);
    if (raises) throw new LuaError(error, 0);
    return error;
  };
  const caller = (raises: boolean): LuaFunction => {
    const at = (site: CallSite) => large((args) => callCommand(args, site, raises));
    const general = at(unknownSite);
    specializers.set(general, (shape) => at(new CallSite(shape)));
    return general;
  };
  return { call: caller(true), pcall: caller(false) };
}

function refusalOf(lua: Lua, reason: string): LuaTable {
  const text = reason.startsWith('-') ? reason.slice(1) : `ERR ${reason}`;
  return errorTable(lua, text, !argumentErrors.has(reason));
}

function log(
  engine: RedisLibraryEngine,
  lua: Lua,
  args: Args,
  raise: (text: string) => never,
): LuaValue {
  if (args.length < 2) raise('redis.log() requires two arguments or more.');
  if (textOf(args[0]) === undefined || (typeof args[0] === 'string' && isNaNText(args[0]))) {
    raise('First argument must be a number (log level).');
  }
  const level = levels[Math.trunc(numberOf(args[0]))];
  if (level === undefined) return raise('Invalid debug level.');
  const words = args
    .slice(1)
    .map(textOf)
    .filter((word) => word !== undefined);
  // Charge twice the length, because the logger copies the line to add its prefix.
  lua.heap.chargeString(2 * words.reduce((length, word) => length + word.length + 1, 0));
  engine.log(level, words.join(' '));
  return undefined;
}

function isNaNText(text: string): boolean {
  return parseNumber(text) === undefined;
}

/** Makes the global variables read-only, and makes reading an undefined one an error. */
export function protectGlobals(lua: Lua): void {
  guarded(lua, lua.globals);
  const strings = lua.operators.metatable('');
  if (strings !== undefined) protect(strings);
}

/** Makes a table read-only, and makes reading a missing key an error unless `find` has it. */
export function guarded(lua: Lua, table: LuaTable, find?: (name: string) => LuaValue): LuaTable {
  const meta = lua.newTable(0, 1);
  meta.set(
    '__index',
    plain((...args) => find?.(textOf(args[1]) ?? '') ?? missing(args)),
  );
  table.meta = meta;
  protect(table);
  return table;
}

function missing(args: readonly LuaValue[]): never {
  if (args.length !== 2) {
    throw LuaError.runtime('Wrong number of arguments to luaProtectedTableError');
  }
  const name = textOf(args[1]);
  if (name === undefined) {
    const what = 'Second argument to luaProtectedTableError must be a string or number';
    throw LuaError.runtime(what);
  }
  throw LuaError.runtime(`Script attempted to access nonexistent global variable '${name}'`);
}

/** Makes a table, its nested tables and its metatable read-only. */
export function protect(table: LuaTable): void {
  if (table.isReadOnly) return;
  table.isReadOnly = true;
  for (let position = table.seek(0); position >= 0; position = table.seek(position + 1)) {
    const value = table.valueAt(position);
    if (value instanceof LuaTable) protect(value);
  }
  if (table.meta !== undefined) protect(table.meta);
}

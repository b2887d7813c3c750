/** Sends a script's return value, or the error that ended it, to its client. */
import type { Engine } from '../engine/engine.ts';
import { countError, replyError } from '../engine/execute.ts';
import { LuaError } from '../lua/error.ts';
import { describe } from '../lua/library/base.ts';
import type { Lua } from '../lua/lua.ts';
import { Stop } from '../lua/stop.ts';
import { LuaTable } from '../lua/table.ts';
import type { LuaValue } from '../lua/value.ts';
import type { ScriptRun } from './run.ts';
import { textOfError } from './script-lua.ts';
import { replyValue } from './value-reply.ts';

/** `scriptResp` is the protocol version that the script selected with `redis.setresp`. */
export function replyResult(
  engine: Engine,
  run: ScriptRun,
  value: LuaValue,
  scriptResp: 2 | 3,
): void {
  const to = {
    reply: engine.replyOf(run.caller),
    scriptResp,
    error: (text: string, isCounted: boolean): void => sendError(engine, run, text, isCounted),
  };
  replyValue(to, value);
}

/** Replies with a Lua error or an out-of-memory error. Rethrows any other exception. */
export function replyScriptFailure(engine: Engine, run: ScriptRun, lua: Lua, error: unknown): void {
  const { caller, name } = run;
  if (error instanceof Stop) {
    replyError(engine, caller, `ERR not enough memory script: ${name}`);
    return;
  }
  if (!(error instanceof LuaError)) throw error;
  const { line, source, value } = error;
  const text = textOfError(value);
  const shown = text instanceof LuaTable ? 'unknown error' : describe(text, lua.heap);
  const message = value === text ? `ERR ${shown}` : shown;
  const location = source === undefined ? '' : ` script: ${name}, on @${source}:${line}.`;
  const isCounted = value instanceof LuaTable && value.get('ignore_error_stats_update') === true;
  sendError(engine, run, message + location, isCounted);
}

/**
 * Replies with an error. `isCounted` is true if the error came from a `redis.call`, in which case
 * the error statistics already include it.
 */
function sendError(engine: Engine, run: ScriptRun, text: string, isCounted: boolean): void {
  const { caller, command } = run;
  if (isCounted) engine.stats.commands.failed[command.id]++;
  else countError(engine, text, true);
  engine.replyOf(caller).error(text);
}

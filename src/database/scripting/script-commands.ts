/** EVAL, EVALSHA, EVAL_RO, EVALSHA_RO and SCRIPT. */
import { type CommandDefinition, family, type Handler } from '../engine/command.ts';
import type { Context } from '../engine/context.ts';
import { fail } from '../engine/reply-error.ts';
import type { Debuggers } from './debugger/debuggers.ts';
import type { ScriptRunner } from './runner.ts';
import { scriptRows } from './script-rows.ts';
import type { Scripts } from './scripts.ts';

const shaLength = 40;
const noScript = 'NOSCRIPT No matching script. Please use EVAL.';

const helpLines = [
  'DEBUG (YES|SYNC|NO)',
  '    Set the debug mode for subsequent scripts executed.',
  'EXISTS <sha1> [<sha1> ...]',
  '    Return information about the existence of the scripts in the script cache.',
  'FLUSH [ASYNC|SYNC]',
  '    Flush the Lua scripts cache. Very dangerous on replicas.',
  '    When called without the optional mode argument, the behavior is determined by the',
  '    lazyfree-lazy-user-flush configuration directive. Valid modes are:',
  '    * ASYNC: Asynchronously flush the scripts cache.',
  '    * SYNC: Synchronously flush the scripts cache.',
  'KILL',
  '    Kill the currently executing Lua script.',
  'LOAD <script>',
  '    Load a script into the scripts cache without executing it.',
];

/** Parses and validates the `numkeys` argument at `countAt`. */
export function keyCountOf({ args }: Context, countAt: number): number {
  const count = args.integer(countAt);
  if (count > args.count - countAt - 1) {
    fail("ERR Number of keys can't be greater than number of args");
  }
  if (count < 0) fail("ERR Number of keys can't be negative");
  return count;
}

export interface ScriptParts {
  readonly runner: () => ScriptRunner;
  readonly scripts: () => Scripts;
  readonly debuggers: () => Debuggers;
}

/** `replyHelp` formats the reply of a HELP subcommand. */
export function scriptFamily(
  { debuggers, runner, scripts }: ScriptParts,
  replyHelp: (ctx: Context, lines: readonly string[]) => void,
): CommandDefinition[] {
  const runText: Handler = (ctx) => {
    ctx.engine.feedMonitorsEarly(ctx);
    if (debuggers().modeOf(ctx.session) !== undefined) {
      debuggers().begin(ctx, scripts().textOf(ctx.args, 1), () => keyCountOf(ctx, 2));
      return;
    }
    const count = keyCountOf(ctx, 2);
    scripts().eval(ctx, scripts().take(scripts().textOf(ctx.args, 1)), count);
  };
  const runSha: Handler = (ctx) => {
    ctx.engine.feedMonitorsEarly(ctx);
    const { args } = ctx;
    const hasShaLength = args.length(1) === shaLength;
    if (hasShaLength && debuggers().modeOf(ctx.session) !== undefined) {
      fail('ERR Please use EVAL instead of EVALSHA for debugging');
    }
    const script = hasShaLength ? scripts().cache.findBy(args, 1) : undefined;
    if (!hasShaLength) fail(noScript);
    const count = keyCountOf(ctx, 2);
    if (script === undefined) return fail(noScript);
    scripts().eval(ctx, script, count);
  };
  return family(scriptRows, {
    eval: runText,
    eval_ro: runText,
    evalsha: runSha,
    evalsha_ro: runSha,
    script: {
      debug: (ctx) => debug(ctx, debuggers()),
      exists: ({ args, reply }) => {
        reply.array(args.count - 2);
        for (let i = 2; i < args.count; i++) {
          const exists = args.length(i) === shaLength && scripts().cache.find(args.text(i));
          reply.integer(exists ? 1 : 0);
        }
      },
      flush: ({ args, reply }) => {
        const isMode = args.count === 3 && (args.is(2, 'sync') || args.is(2, 'async'));
        if (args.count > 2 && !isMode) fail('ERR SCRIPT FLUSH only support SYNC|ASYNC option');
        scripts().flush();
        reply.ok();
      },
      help: (ctx) => replyHelp(ctx, helpLines),
      kill: ({ reply }) => {
        runner().kill(false);
        reply.ok();
      },
      show: ({ args, reply }) => {
        const hasShaLength = args.length(2) === shaLength;
        const script = hasShaLength ? scripts().cache.find(args.text(2)) : undefined;
        if (script === undefined) fail('NOSCRIPT No matching script.');
        else reply.bulkText(script.text);
      },
      load: (ctx) => ctx.reply.bulkText(scripts().loadFor(ctx, scripts().textOf(ctx.args, 2)).sha),
    },
  });
}

/** SCRIPT DEBUG YES | SYNC | NO */
function debug({ args, reply, session }: Context, debuggers: Debuggers): void {
  if (session.reply.length > 0) fail('ERR SCRIPT DEBUG must be called outside a pipeline');
  if (args.is(2, 'no')) debuggers.setMode(session, undefined);
  else if (args.is(2, 'yes')) debuggers.setMode(session, 'apart');
  else if (args.is(2, 'sync')) debuggers.setMode(session, 'sync');
  else fail('ERR Use SCRIPT DEBUG YES/SYNC/NO');
  reply.ok();
}

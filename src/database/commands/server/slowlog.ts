/** SLOWLOG and COMMANDLOG: recent commands that were slow or had a large request or reply. */
import { type CommandDefinition, family } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { fail } from '../../engine/reply-error.ts';
import type { CommandLog } from '../../engine/stats/command-log.ts';
import { replyHelp } from '../help.ts';
import { wrongSubcommand } from '../wrong-subcommand.ts';
import { commandlogRows, slowlogRows } from './rows.ts';

const countDefault = 10;
const all = -1;

const helpLines = [
  'GET [<count>]',
  '    Return top <count> entries from the slowlog (default: 10, -1 mean all).',
  '    Entries are made of:',
  '    id, timestamp, time in microseconds, arguments array, client IP and port,',
  '    client name',
  'LEN',
  '    Return the length of the slowlog.',
  'RESET',
  '    Reset the slowlog.',
];

export const slowlogCommands: readonly CommandDefinition[] = family(slowlogRows, {
  slowlog: {
    get,
    len: ({ engine, reply }) => reply.integer(engine.logs.slow.length),
    reset({ engine, reply }) {
      engine.logs.slow.reset();
      reply.ok();
    },
    help: (ctx) => replyHelp(ctx, helpLines),
  },
});

/** SLOWLOG GET [count] */
function get(ctx: Context): void {
  const { args, engine } = ctx;
  if (args.count > 3) wrongSubcommand(args);
  replyEntries(ctx, engine.logs.slow, args.count === 2 ? countDefault : countOf(ctx));
}

const logHelp = [
  'GET <count> <type>',
  '    Return top <count> entries of the specified <type> from the commandlog (-1 mean all).',
  '    Entries are made of:',
  '    id, timestamp,',
  '        time in microseconds for type of slow,',
  '        or size in bytes for type of large-request,',
  '        or size in bytes for type of large-reply',
  '    arguments array, client IP and port,',
  '    client name',
  'LEN <type>',
  '    Return the length of the specified type of commandlog.',
  'RESET <type>',
  '    Reset the specified type of commandlog.',
];

export const commandlogCommands: readonly CommandDefinition[] = family(commandlogRows, {
  commandlog: {
    get(ctx) {
      const count = countOf(ctx);
      replyEntries(ctx, logAt(ctx, 3), count);
    },
    len: (ctx) => ctx.reply.integer(logAt(ctx, 2).length),
    reset(ctx) {
      logAt(ctx, 2).reset();
      ctx.reply.ok();
    },
    help: (ctx) => replyHelp(ctx, logHelp),
  },
});

function logAt({ args, engine }: Context, index: number): CommandLog {
  if (args.is(index, 'slow')) return engine.logs.slow;
  if (args.is(index, 'large-request')) return engine.logs.largeRequests;
  if (args.is(index, 'large-reply')) return engine.logs.largeReplies;
  return fail('ERR type should be one of the following: slow, large-request, large-reply');
}

function replyEntries({ reply }: Context, log: CommandLog, count: number): void {
  const entries = log.latest(count);
  reply.array(entries.length);
  for (const { address, atMs, id, name, value, words } of entries) {
    reply.array(6);
    reply.integer(id);
    reply.integer(Math.floor(atMs / 1000));
    reply.integer(value);
    reply.array(words.length);
    for (const word of words) reply.bulkText(word);
    reply.bulkText(address);
    reply.bulkText(name);
  }
}

function countOf({ args }: Context): number {
  const error = 'ERR count should be greater than or equal to -1';
  const count = args.integerIn(2, all, Number.POSITIVE_INFINITY, error);
  return count === all ? Number.POSITIVE_INFINITY : count;
}

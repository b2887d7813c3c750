/** What the commands RAFT, SENTINEL, SHARD and SHARDLINK have in common. */

import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { replyHelp } from '../../../database/commands/help.ts';
import type { Handler } from '../../../database/engine/command.ts';
import type { Context } from '../../../database/engine/context.ts';

/** Makes the handlers of a container. `run` finds the real one, which is loaded on first use. */
export function handlersOf<Name extends string>(
  { subcommands }: { readonly subcommands: Readonly<Record<Name, unknown>> },
  help: readonly string[],
  run: (name: Exclude<Name, 'help'>, ctx: Context) => void,
): Record<Name, Handler> {
  const handlerOf = (name: string): Handler => {
    return (ctx) => (name === 'help' ? replyHelp(ctx, help) : run(name as never, ctx));
  };
  const entries = Object.keys(subcommands).map((name) => [name, handlerOf(name)]);
  return Object.fromEntries(entries);
}

export interface BlockedCommand {
  isWaiting(): boolean;
  /** Replies, unless the client has stopped waiting. */
  finish(error?: string): void;
}

/** Blocks the running command. `write` makes its reply if it ends without an error. */
export function block(
  { engine, session }: Context,
  write = (reply: ReplyWriter) => reply.ok(),
  shown: { keptCount?: number } = {},
): BlockedCommand {
  const ended = (): void => write(engine.replyOf(session));
  const isWaiting = (): boolean => session.blocked?.ended === ended;
  engine.blockWithoutKeys(session, { ...shown, timeoutMs: 0, ended, ignoresClientUnblock: true });
  return { isWaiting, finish: (error) => isWaiting() && engine.unblock(session, error) };
}

export function tableLines(table: readonly (readonly string[])[]): string[] {
  const widths = table[0].map((_, i) => Math.max(...table.map((row) => row[i].length)));
  return table.map((row) =>
    row.map((cell, i) => cell.padEnd(i + 1 < row.length ? widths[i] : 0)).join('  '),
  );
}

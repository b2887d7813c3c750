/**
 * The reply to the HELP subcommand of a container command such as CLIENT: a header, the command's
 * own help lines and a footer.
 */
import { asciiUpper } from '../../common/base/ascii.ts';
import type { Context } from '../engine/context.ts';

/** `lines` has each subcommand's syntax, followed by its description indented by four spaces. */
export function replyHelp(ctx: Context, lines: readonly string[]): void {
  const { args, reply } = ctx;
  // Use the name that the client sent, because the command may have been renamed.
  const name = asciiUpper(args.text(0));
  reply.array(lines.length + 3);
  reply.simple(`${name} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:`);
  for (const line of lines) reply.simple(line);
  reply.simple('HELP');
  reply.simple('    Print this help.');
}

/** The error for an unknown subcommand or a subcommand with the wrong number of arguments. */
import { asciiUpper } from '../../common/base/ascii.ts';
import { latin1 } from '../../common/base/bytes.ts';
import type { Args } from '../engine/args.ts';
import { untilNul } from '../engine/config/c-text.ts';
import { fail } from '../engine/reply-error.ts';

const quotedBytesMax = 128;

export function wrongSubcommand(args: Args): never {
  const start = args.start(1);
  const sub = untilNul(latin1(args.bytes, start, Math.min(args.end(1), start + quotedBytesMax)));
  // Use the name that the client sent, because the command may have been renamed.
  const name = asciiUpper(args.text(0));
  return fail(
    `ERR unknown subcommand or wrong number of arguments for '${sub}'. Try ${name} HELP.`,
  );
}

/** Visitors know `help` from redis-cli, which answers it without the server. So do the prompts. */
import type { Reply } from '../../../common/replies/reply.ts';

const text =
  'Type a Redis command, such as SET name Ada. Its arguments are shown as you type, and Tab ' +
  'completes its name. COMMAND LIST names all commands, and COMMAND DOCS SET describes one.';

/** Returns undefined unless the command is `help`. */
export function helpFor([name]: readonly string[]): Reply | undefined {
  return name?.toLowerCase() === 'help' ? { status: text } : undefined;
}

/** Recognizes blocking commands, which the console and the REST API refuse. */
import { asciiUpper } from '../../../common/base/ascii.ts';
import { type Command, commandFlags } from '../../../database/engine/command.ts';

export function mayBlock({ flags, name }: Command, words: readonly string[]): boolean {
  if (!name.startsWith('xread')) return (flags & commandFlags.blocking) !== 0;
  // Parse the options in order, because a group, a consumer or a key may be named "block".
  for (let i = 1; i < words.length; i++) {
    const option = asciiUpper(words[i].slice(0, 8));
    if (option === 'STREAMS') break;
    if (option === 'BLOCK') return true;
    if (option === 'GROUP') i += 2;
  }
  return false;
}

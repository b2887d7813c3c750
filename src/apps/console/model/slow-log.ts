/** Entries of the slow log. */
import { bytesOf, listOf, numberOf, type Reply } from '../../../common/replies/reply.ts';
import { withoutHalfLetter } from '../../../common/replies/text.ts';

export interface SlowCommand {
  readonly id: number;
  readonly atMs: number;
  readonly micros: number;
  /** The command name and its arguments, as byte strings. */
  readonly words: readonly string[];
  readonly address: string;
  readonly client: string;
}

/**
 * Returns true if the slow log truncated the arguments, so that `words` is not the full command.
 */
export function isCut(words: readonly string[]): boolean {
  return words.some((word) => /\.\.\. \(\d+ more (?:bytes|arguments)\)$/.test(word));
}

/** Reads a reply to SLOWLOG GET. */
export function readSlowLog(reply: Reply): SlowCommand[] {
  return listOf(reply).map((entry) => {
    const [id, seconds, micros, words, address, client] = listOf(entry);
    return {
      id: numberOf(id),
      atMs: numberOf(seconds) * 1000,
      micros: numberOf(micros),
      words: listOf(words).map(bytesOf).map(cutBetweenLetters),
      address: bytesOf(address),
      client: bytesOf(client),
    };
  });
}

/**
 * The slow log may cut an argument within a character, which would make it look like binary data.
 */
function cutBetweenLetters(word: string): string {
  const [, start, more] = /^(.*)\.\.\. \((\d+) more bytes\)$/s.exec(word) ?? [];
  if (start === undefined) return word;
  const whole = withoutHalfLetter(start);
  return `${whole}... (${Number(more) + start.length - whole.length} more bytes)`;
}

/** Entries of the slow log. */
import { bytesOf, listOf, numberOf, type Reply } from '../../../common/replies/reply.ts';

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
      words: listOf(words).map(bytesOf),
      address: bytesOf(address),
      client: bytesOf(client),
    };
  });
}

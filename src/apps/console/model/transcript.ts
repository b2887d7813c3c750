/** Limits the replies that a prompt keeps. After a long paste, the errors matter most. */
import { errorOf, type Reply } from '../../../common/replies/reply.ts';

interface Entry {
  /** Counts the commands from 1. A gap stands for replies that were left out. */
  readonly number: number;
  /** Undefined until it arrives. */
  readonly reply: Reply | undefined;
}

const latestMax = 100;
const errorsMax = 1000;

/** Adds or replaces an entry. Keeps the latest entries, and the errors before them. */
export function withEntry<One extends Entry>(entries: readonly One[], entry: One): One[] {
  const all = [...entries.filter(({ number }) => number !== entry.number), entry];
  all.sort((a, b) => a.number - b.number);
  const errors = all.slice(0, -latestMax).filter(({ reply }) => errorOf(reply) !== undefined);
  return [...errors.slice(-errorsMax), ...all.slice(-latestMax)];
}

/** Returns the number of replies that were left out just before the entry at this index. */
export function omittedBefore(entries: readonly Entry[], index: number): number {
  return entries[index].number - (entries[index - 1]?.number ?? 0) - 1;
}

/** Reads the reply to JOURNAL, CLUSTER JOURNAL or SENTINEL JOURNAL, and prints a timeline. */
import type { Reply } from '../../common/resp/reply.ts';
import type { ObservedEvent } from '../../server/services/journal/timeline.ts';
import { replyText } from '../cli/format.ts';
import { errorOf, numberOf } from '../client/node-client.ts';
import { printLine } from './screen.ts';

/** Returns the events, oldest first. Warns and returns undefined if the server has sent none. */
export function readJournal(
  reply: Reply,
  address: string,
  witness: string,
): ObservedEvent[] | undefined {
  if (reply.is === 'array') return reply.items.map((item) => readEntry(item, witness)).reverse();
  printLine('warning', `*** ${address} has no journal: ${errorOf(reply)}`);
  return undefined;
}

/** `who` counts the servers that were asked, and `kind` is the word for one of them. */
export function printEvents(lines: readonly string[], who: string, kind: string): void {
  printLine('info', `>>> Events reported by ${who} (UTC, each ${kind}'s own clock)`);
  printLine('plain', lines.length === 0 ? 'Nothing.' : lines.join('\n'));
}

function readEntry(reply: Reply, witness: string): ObservedEvent {
  const items = reply.is === 'array' ? reply.items : [];
  const field = (name: string): Reply => {
    const at = items.findIndex((item, i) => i % 2 === 0 && replyText(item) === name);
    return at < 0 ? { is: 'null' } : items[at + 1];
  };
  const text = (name: string): string => replyText(field(name)) ?? '';
  // A Sentinel sends numbers as strings.
  const atMs = numberOf(field('timestamp-ms')) || Number(text('timestamp-ms'));
  return { atMs, event: text('event'), node: text('node'), detail: text('detail'), witness };
}

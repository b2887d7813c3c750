/** JOURNAL [count [from [to]]]: returns a node's events, newest first. */
import { type CommandDefinition, family } from '../../../database/engine/command.ts';
import type { Context } from '../../../database/engine/context.ts';
import { fail, wrongArity } from '../../../database/engine/reply-error.ts';
import type { EventQuery, NodeEvent } from './events.ts';
import { journalRows } from './rows.ts';

const countDefault = 10;
const all = -1;

/**
 * Defines the JOURNAL command. The `events` callback must return the events of a time range, oldest
 * first.
 */
export function journalFamily(
  events: (query: EventQuery) => readonly NodeEvent[],
): CommandDefinition[] {
  return family(journalRows, {
    journal(ctx) {
      const { args, reply } = ctx;
      const count = countOf(ctx);
      if (args.count > 4) fail(wrongArity('journal'));
      const fromMs = args.count > 2 ? args.integer(2) : 0;
      const toMs = args.count > 3 ? args.integer(3) : Number.POSITIVE_INFINITY;
      const query = { fromMs, toMs, user: ctx.session.user };
      const latest = count === 0 ? [] : events(query).slice(-count).reverse();
      reply.array(latest.length);
      for (const event of latest) replyEvent(ctx, event);
    },
  });
}

function countOf({ args }: Context): number {
  if (args.count === 1) return countDefault;
  const error = 'ERR count should be greater than or equal to -1';
  const count = args.integerIn(1, all, Number.POSITIVE_INFINITY, error);
  return count === all ? Number.POSITIVE_INFINITY : count;
}

const texts = ['kind', 'level', 'text', 'reason', 'event', 'node', 'detail'] as const;

function replyEvent({ reply }: Context, event: NodeEvent): void {
  reply.map(1 + texts.length);
  reply.bulkText('timestamp-ms');
  reply.integer(event.atMs);
  for (const name of texts) {
    reply.bulkText(name);
    reply.bulkText(event[name]);
  }
}

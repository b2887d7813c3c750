/**
 * `--cluster journal` for a Raft group: merges the journals of all members into one timeline, and
 * prints the state of the group as the given member sees it.
 */

import type { Info } from '../../common/replies/info.ts';
import type { Reply } from '../../common/resp/reply.ts';
import { isFromFailoverJournal } from '../../server/services/journal/events.ts';
import type { ObservedEvent } from '../../server/services/journal/timeline.ts';
import { hostAndPort } from '../../topologies/raft/transport/address.ts';
import type { Login } from '../client/login.ts';
import { errorOf, NodeClient, textsOf } from '../client/node-client.ts';
import { printEvents, readJournal } from './journal-reply.ts';
import { printLine } from './screen.ts';
import { timeline } from './timeline.ts';

/** `info` is the reply to INFO raft on `link`. Returns false if no member has sent a journal. */
export async function printRaftJournal(
  link: NodeClient,
  info: Info,
  login: Login,
): Promise<boolean> {
  const own = info.text('raft_address') || 'this server';
  const listed = [...info.rows('raft_member').values()].flatMap((row) => row.get('address') ?? []);
  const addresses = [...new Set([own, ...listed])];
  const replies = await Promise.all(
    addresses.map((address) => (address === own ? journalOf(link) : journalAt(address, login))),
  );
  const entries: ObservedEvent[] = [];
  let responded = 0;
  for (const [i, reply] of replies.entries()) {
    if (typeof reply === 'string') printLine('warning', `*** ${reply}`);
    const all =
      typeof reply === 'string' ? undefined : readJournal(reply, addresses[i], addresses[i]);
    if (all === undefined) continue;
    responded++;
    // JOURNAL also lists events such as slow commands.
    entries.push(...all.filter(isFromFailoverJournal));
  }
  const lines = timeline(entries, new Map());
  const who = responded < addresses.length ? `${responded} of ${addresses.length}` : responded;
  printEvents(lines, `${who} members`, 'member');
  const status = await link.askSoon('RAFT', 'STATUS');
  printLine('info', '>>> Current state');
  printLine('plain', errorOf(status) ?? textsOf(status).join('\n'));
  return responded > 0;
}

function journalOf(link: NodeClient): Promise<Reply> {
  return link.askSoon('JOURNAL', -1);
}

/** Returns a string if the member cannot be reached. */
async function journalAt(address: string, login: Login): Promise<Reply | string> {
  const link = await NodeClient.open(hostAndPort(address), login);
  if (typeof link === 'string') return link;
  const reply = await journalOf(link);
  link.close();
  return reply;
}

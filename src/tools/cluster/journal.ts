/**
 * `--cluster journal`: fetches each node's journal, which is its event log of failures and
 * elections, and merges the journals into one timeline.
 */
import { infoOf, NodeClient } from '../client/node-client.ts';
import { printCurrentState } from './current-state.ts';
import { address } from './description.ts';
import { printEvents, readJournal } from './journal-reply.ts';
import { askNodes, findMembers } from './members.ts';
import { printRaftJournal } from './raft-journal.ts';
import { stop } from './screen.ts';
import { printSentinelJournal } from './sentinel-journal.ts';
import { timeline } from './timeline.ts';
import { addressOf, type ToolContext } from './tool-context.ts';

export async function runJournal({ options, login, isVerbose }: ToolContext): Promise<boolean> {
  const endpoint = addressOf(options.words);
  const link = await NodeClient.open(endpoint, { ...login, role: 'unknown' });
  if (typeof link === 'string') throw stop(link);
  if (infoOf(await link.askSoon('INFO', 'sentinel')).text('sentinel_masters') !== '') {
    return printSentinelJournal(endpoint, link, { login, isVerbose, name: options.sentinelName });
  }
  const raft = infoOf(await link.askSoon('INFO', 'raft'));
  if (raft.text('raft_enabled') === '1') return printRaftJournal(link, raft, login);
  link.close();
  const { all } = await findMembers(endpoint, login);
  const nodes = await askNodes(all[0].link);
  // Events can refer to failed nodes, which `all` omits, so take the addresses from CLUSTER NODES.
  const known = typeof nodes === 'string' ? [] : nodes;
  const endpoints = new Map(known.map((node) => [node.id, address(node)]));
  const replies = await Promise.all(all.map(({ link }) => link.askSoon('CLUSTER', 'JOURNAL', -1)));
  const entries = replies.flatMap(
    (reply, i) => readJournal(reply, address(all[i]), all[i].id) ?? [],
  );
  const lines = timeline(entries, endpoints, isVerbose);
  const responded = known.length > all.length ? `${all.length} of ${known.length}` : all.length;
  printEvents(lines, `${responded} nodes`, 'node');
  await printCurrentState(known, login);
  return replies.some((reply) => reply.is !== 'error');
}

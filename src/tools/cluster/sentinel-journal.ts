/**
 * `--cluster journal` for Sentinels: fetches each Sentinel's journal, which is its event log of
 * failovers, and merges the journals into one timeline.
 */
import type { Reply } from '../../common/resp/reply.ts';
import {
  observedEvent,
  sentinelTimeline,
} from '../../server/services/journal/sentinel-timeline.ts';
import type { ObservedEvent } from '../../server/services/journal/timeline.ts';
import { replyText } from '../cli/format.ts';
import type { NodeAddress } from '../client/address.ts';
import type { Login } from '../client/login.ts';
import { errorOf, fieldsOf, NodeClient } from '../client/node-client.ts';
import { printCurrentState } from './current-state.ts';
import { address } from './description.ts';
import { printEvents, readJournal } from './journal-reply.ts';
import { printLine, stop } from './screen.ts';
import { timeline } from './timeline.ts';

type Fields = ReadonlyMap<string, string>;

interface Sentinel extends NodeAddress {
  readonly id: string;
  readonly link: NodeClient;
}

export async function printSentinelJournal(
  endpoint: NodeAddress,
  link: NodeClient,
  { isVerbose, login, name }: { isVerbose: boolean; login: Login; name: string | undefined },
): Promise<boolean> {
  const first = { host: endpoint.host, port: endpoint.port, link, id: await idOf(link) };
  const all = itemsOf(await link.askSoon('SENTINEL', 'MASTERS')).map(fieldsOf);
  const primaries = all.filter((primary) => name === undefined || primary.get('name') === name);
  if (name !== undefined && primaries.length === 0) throw stop(`No primary is named ${name}.`);
  const others = await findOthers(link, login, primaries);
  const sentinels: Sentinel[] = [first, ...others.filter((other) => other !== undefined)];
  const entries: ObservedEvent[] = [];
  let hasResponded = false;
  const replies = await Promise.all(
    sentinels.map((sentinel) => sentinel.link.askSoon('SENTINEL', 'JOURNAL', -1)),
  );
  for (const [i, reply] of replies.entries()) {
    const sentinel = sentinels[i];
    const noted = readJournal(reply, address(sentinel), sentinel.id);
    if (noted === undefined) continue;
    hasResponded = true;
    if (isVerbose) entries.push(...noted.map((entry) => observedEvent(entry, sentinel.id)));
    else entries.push(...sentinelTimeline(noted, sentinel.id));
  }
  const addresses = new Map(sentinels.map((sentinel) => [sentinel.id, address(sentinel)]));
  // If `node` is not a Sentinel ID, it is a server's address or name, and is printed unchanged.
  for (const { node } of entries) if (!addresses.has(node)) addresses.set(node, node);
  const lines = timeline(entries, addresses, isVerbose);
  const known = 1 + others.length;
  const responded = known > sentinels.length ? `${sentinels.length} of ${known}` : known;
  const who = known === 1 ? '1 Sentinel' : `${responded} Sentinels`;
  printEvents(lines, who, 'node');
  await printCurrentState(await findServers(link, primaries), login);
  await warnOfMissingMajorities(link, primaries);
  return hasResponded;
}

async function warnOfMissingMajorities(
  link: NodeClient,
  primaries: readonly Fields[],
): Promise<void> {
  for (const name of primaries.map((primary) => primary.get('name') ?? '')) {
    const error = errorOf(await link.askSoon('SENTINEL', 'CKQUORUM', name)) ?? '';
    if (!error.startsWith('NOQUORUM')) continue;
    printLine(
      'warning',
      `*** ${name} CANNOT FAIL OVER automatically: too few Sentinels are reachable`,
    );
  }
}

async function idOf(link: NodeClient): Promise<string> {
  return replyText(await link.askSoon('SENTINEL', 'MYID')) ?? '';
}

/**
 * Connects to the other Sentinels of all monitored primaries. The result has `undefined` for each
 * Sentinel that is unreachable.
 */
async function findOthers(
  link: NodeClient,
  login: Login,
  primaries: readonly Fields[],
): Promise<(Sentinel | undefined)[]> {
  const found = new Map<string, NodeAddress>();
  for (const other of await askOfEach(link, 'SENTINELS', primaries)) {
    found.set(other.get('runid') ?? '', addressOf(other));
  }
  const opened = await Promise.all(
    [...found].map(async ([id, endpoint]) => ({
      ...endpoint,
      id,
      link: await NodeClient.open(endpoint, { ...login, role: 'sentinel' }),
    })),
  );
  return opened.map(({ link: opened, ...endpoint }) => {
    if (typeof opened !== 'string') return { ...endpoint, link: opened };
    printLine('warning', `*** ${opened}`);
    return undefined;
  });
}

/** Returns the addresses of all primaries and replicas. */
async function findServers(link: NodeClient, primaries: readonly Fields[]): Promise<NodeAddress[]> {
  const replicas = await askOfEach(link, 'REPLICAS', primaries);
  return [...primaries, ...replicas].map(addressOf);
}

async function askOfEach(
  link: NodeClient,
  what: 'REPLICAS' | 'SENTINELS',
  primaries: readonly Fields[],
): Promise<Fields[]> {
  const groups = await Promise.all(
    primaries.map((primary) => link.askSoon('SENTINEL', what, primary.get('name') ?? '')),
  );
  return groups.flatMap(itemsOf).map(fieldsOf);
}

function addressOf(fields: Fields): NodeAddress {
  return { host: fields.get('ip') ?? '', port: Number(fields.get('port')) };
}

function itemsOf(reply: Reply): readonly Reply[] {
  return reply.is === 'array' ? reply.items : [];
}

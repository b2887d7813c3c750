/**
 * Asks a node whether it would run the commands that Sentinels and replicas send only in a
 * failover. CLIENT LIST shows the user of each Sentinel, and ACL DRYRUN what that user may do.
 */
import { bytesOf, errorOf, type Reply } from '../../../common/replies/reply.ts';
import { shownText } from '../../../common/replies/text.ts';
import {
  addressOf,
  type Evidence,
  hasRun,
  helloChannel,
  isFlaggedDown,
  isRaftMember,
  isSentinel,
  type Node,
  replicationUser,
  type Transport,
  watchedRows,
} from './node.ts';
import type { Survey } from './survey.ts';

/** Each command has its name, and then arguments that it accepts. */
type Commands = readonly (readonly string[])[];
type Ask = (commands: Commands) => Promise<Reply[]>;

const election = [['SENTINEL IS-MASTER-DOWN-BY-ADDR', 'host', '1', '0', '*']];
/** The last five form a transaction, which fails as a whole. */
const promotion = [
  ['INFO'],
  ['PUBLISH', helloChannel, 'hello'],
  ['SUBSCRIBE', helloChannel],
  ['MULTI'],
  ['SLAVEOF', 'NO', 'ONE'],
  ['CONFIG REWRITE'],
  ['CLIENT KILL', 'TYPE', 'normal'],
  ['EXEC'],
];
const replication = [
  ['PSYNC', '?', '-1'],
  ['REPLCONF', 'ACK', '0'],
];

export async function readPermissions(
  transport: Transport,
  node: Node,
  { at, nodes }: Pick<Survey, 'at' | 'nodes'>,
): Promise<void> {
  if (isRaftMember(node)) return;
  const ask: Ask = (commands) => transport.ask(node.address, commands).catch(() => []);
  const sentinels = nodes.filter(
    (one) =>
      one !== node &&
      watchedRows(one).some((row) => at.get(addressOf(row)) === node && !isFlaggedDown(row)),
  );
  const users = await usersOf(ask, sentinels);
  node.obeys = new Map();
  for (const sentinel of sentinels) {
    node.obeys.set(sentinel, await obedience(ask, node, users.get(sentinel)));
  }
  node.syncs = new Map();
  const others = nodes.filter((one) => one !== node && one.config !== undefined);
  const names = new Set(others.map(replicationUser));
  for (const { commands, name } of node.users ?? []) {
    if (names.has(name) && commands !== '+@all') {
      node.syncs.set(name, await dryRun(ask, name, replication));
    }
  }
}

/** Subscribers come first, because a busy server has far fewer of them. */
async function usersOf(ask: Ask, sentinels: readonly Node[]): Promise<Map<Node, string>> {
  const users = new Map<Node, string>();
  for (const type of ['pubsub', 'normal']) {
    if (users.size === sentinels.length) break;
    const [list] = await ask([['CLIENT', 'LIST', 'TYPE', type]]);
    for (const [, id, user] of bytesOf(list).matchAll(/ name=sentinel-(\w{8})-.*? user=(\S+)/g)) {
      const sentinel = sentinels.find(({ sentinelId }) => sentinelId?.startsWith(id));
      if (sentinel !== undefined) users.set(sentinel, user);
    }
  }
  return users;
}

async function obedience(ask: Ask, node: Node, user: string | undefined): Promise<Evidence> {
  if (user === undefined) {
    const reason =
      "A Sentinel's user is unknown. The doctor needs CLIENT LIST and SENTINEL MYID for that, " +
      'and Sentinel needs CLIENT SETNAME.';
    return { is: 'unknown', reason };
  }
  if (isSentinel(node)) return dryRun(ask, user, election);
  // A disabled user keeps its connections, but a promotion closes them.
  if (node.users?.every(({ name }) => name !== user)) {
    return { is: 'no', reason: `the user ${shownText(user)} is disabled` };
  }
  const allowed = await dryRun(ask, user, promotion);
  if (allowed.is !== 'yes' || !mayHaveNewPassword(node, user)) return allowed;
  const reason =
    "Sentinel's password may have changed since it connected. Run CLIENT KILL with the ID of " +
    "each Sentinel's connection, and then CONFIG RESETSTAT.";
  return { is: 'unknown', reason };
}

function mayHaveNewPassword(node: Node, user: string): boolean {
  if (node.info.text('config_stale_sentinel_logins') !== '') return false;
  if (node.users?.some(({ name, rules }) => name === user && rules.includes('nopass')))
    return false;
  const commands = ['ACL SETUSER', 'ACL LOAD', ...(user === 'default' ? ['CONFIG SET'] : [])];
  return commands.some((command) => hasRun(node, command));
}

async function dryRun(ask: Ask, user: string, commands: Commands): Promise<Evidence> {
  const names = commands.map(([name]) => name);
  const replies = await ask(
    commands.map(([name, ...args]) => ['ACL', 'DRYRUN', user, ...name.split(' '), ...args]),
  );
  const texts = names.map((_, i) => errorOf(replies[i]) ?? bytesOf(replies[i]));
  const having = (pattern: RegExp): string =>
    names.filter((_, i) => pattern.test(texts[i])).join(', ');
  if (texts.every((text) => text === 'OK')) return { is: 'yes', reason: '' };
  const denied = having(/^(?:This user|User) .*no permissions/);
  if (denied !== '')
    return { is: 'no', reason: `the user ${shownText(user)} may not run ${denied}` };
  const renamed = having(/^ERR Command .* not found/);
  const reason =
    renamed === ''
      ? 'ACL DRYRUN was refused.'
      : `A failover needs ${renamed}, which was renamed. Sentinel must know the new name.`;
  return { is: 'unknown', reason };
}

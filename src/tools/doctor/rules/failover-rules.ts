/** The rules that compare a primary with the replicas that could replace it. */

import { latin1Bytes } from '../../../common/base/bytes.ts';
import {
  admitsTooFewClients,
  lacksAof,
  memoryShortfall,
  missingUsers,
} from '../../../common/base/promotion.ts';
import { sha256Hex } from '../../../common/base/sha256.ts';
import { shownText } from '../../../common/replies/text.ts';
import { bytes, listed, span } from '../../../common/replies/units.ts';
import { type Node, replicationUser, setting, type User } from './node.ts';
import type { Risk } from './report.ts';
import type { Shard } from './shards.ts';
import { futureVersionRisks } from './version-rule.ts';

/** A backlog should outlast a failover or a quick restart. */
const backlogSecondsMin = 30;

/** Returns what would go wrong if `successor` became the shard's primary. */
export function promotionRisks({ primary, replicas }: Shard, successor: Node): Risk[] {
  const others = [primary, ...replicas].filter((node) => node !== successor);
  return [
    ...others.flatMap((node) => loginRisks(node, successor)),
    ...others.flatMap((node) => futureVersionRisks(node, successor, primary)),
    ...userRisks(primary, successor),
    ...memoryRisks(primary, successor),
    ...settingRisks(primary, successor),
  ];
}

/** Returns what would go wrong if a replica had to connect again. */
export function reconnectionRisks({ candidates, primary, replicas }: Shard): Risk[] {
  const rate = primary.bytesPerSecond ?? 0;
  const megabytes = 2 ** Math.ceil(Math.log2(1 + (2 * backlogSecondsMin * rate) / 2 ** 20));
  const backlogs = [primary, ...candidates].flatMap(({ address, info }): Risk[] => {
    const size = info.number('repl_backlog_size');
    if (!(size < rate * backlogSecondsMin)) return [];
    const text =
      `At ${bytes(rate)}/s, the backlog of ${bytes(size)} holds ${span(size / rate)} ` +
      'of writes. A replica that is disconnected for longer needs a full sync.';
    return [
      {
        rule: 'backlog',
        level: 'warn',
        nodes: [address],
        text,
        fix: `Set repl-backlog-size to ${megabytes}mb.`,
      },
    ];
  });
  return [...replicas.flatMap((node) => loginRisks(node, primary)), ...backlogs];
}

function loginRisks(replica: Node, primary: Node): Risk[] {
  const cause = loginFailure(replica, primary);
  if (cause === undefined) return [];
  const text = `It could not replicate after a failover or a reconnection, because ${cause}.`;
  const fix =
    'Give every server, including the primary, a masterauth and masteruser that all the others accept.';
  return [{ rule: 'replication-login', level: 'bad', nodes: [replica.address], text, fix }];
}

function loginFailure(replica: Node, primary: Node): string | undefined {
  if (replica.config === undefined || primary.users === undefined) return undefined;
  const password = setting(replica, 'masterauth');
  const name = password === '' ? '' : setting(replica, 'masteruser');
  const user = primary.users.find((one) => one.name === replicationUser(replica));
  const sync = primary.syncs?.get(replicationUser(replica));
  if (sync?.is === 'no') return `${sync.reason} on ${primary.address}`;
  const isOpen = user?.rules.includes('nopass') === true;
  if (password === '') {
    const takesCertificates = !['', 'off'].includes(setting(primary, 'tls-auth-clients-user'));
    return isOpen || takesCertificates ? undefined : 'it has no masterauth';
  }
  // AUTH without a user name is an error if the default user needs no password.
  const isAccepted = isOpen ? name !== '' : user?.hashes.includes(sha256Hex(latin1Bytes(password)));
  return isAccepted ? undefined : `${primary.address} would refuse its masterauth`;
}

function userRisks(primary: Node, { address, error, users }: Node): Risk[] {
  const risk = (level: Risk['level'], text: string): Risk => {
    const fix = 'Users are not replicated. Define the same users on every server.';
    return { rule: 'users', level, nodes: [address], text, fix };
  };
  if (primary.state === 'read' && /^(?:WRONGPASS|NOAUTH|DENIED)/.test(error)) {
    return [risk('bad', 'It refuses a login that its primary accepts.')];
  }
  if (users === undefined) return [];
  const copies = new Map(users.map((user) => [user.name, user]));
  const names = (primary.users ?? []).map(({ name }) => name);
  const lockedOut = missingUsers(names, copies.keys()).map((name) => shownText(name));
  const restricted: string[] = [];
  for (const user of primary.users ?? []) {
    const copy = copies.get(user.name);
    if (copy === undefined) continue;
    if (!acceptsLogins(copy, user)) lockedOut.push(shownText(user.name));
    else if (!hasPermissions(copy, user)) restricted.push(shownText(user.name));
  }
  return [
    lockedOut.length === 0
      ? []
      : risk('bad', `After its promotion, these users could not log in: ${listed(lockedOut)}.`),
    restricted.length === 0
      ? []
      : risk(
          'warn',
          `After its promotion, these users may lose permissions: ${listed(restricted)}.`,
        ),
  ].flat();
}

function acceptsLogins(copy: User, user: User): boolean {
  if (copy.rules.includes('nopass')) return true;
  return !user.rules.includes('nopass') && user.hashes.every((hash) => copy.hashes.includes(hash));
}

/** Compares the rules as text, but allows the copy to grant more. */
function hasPermissions({ rules: copy }: User, { rules }: User): boolean {
  const all: Readonly<Record<string, string>> = { '+': '+@all', '~': '~*', '%': '~*', '&': '&*' };
  const grants = rules.filter((rule) => /^(?:[+~%&(]|role=)/.test(rule));
  const limits = copy.filter((rule) => /^(?:-|db=)/.test(rule));
  return (
    grants.every((rule) => copy.includes(rule) || copy.includes(all[rule[0]])) &&
    limits.every((rule) => rules.includes(rule))
  );
}

function memoryRisks(primary: Node, { address, info }: Node): Risk[] {
  const shortfall = memoryShortfall(primary.info, info);
  if (shortfall === undefined || primary.state !== 'read') return [];
  const { isOver, limit, used } = shortfall;
  const then = info.text('maxmemory_policy') === 'noeviction' ? 'reject writes' : 'evict keys';
  const text = isOver
    ? `It holds ${bytes(used)}, but its maxmemory is ${bytes(limit)}. After its ` +
      `promotion, it would ${then} at once.`
    : `Its maxmemory is only ${bytes(limit)}. After its promotion, it would ` +
      `${then} sooner than its primary does.`;
  const fix = "Raise its maxmemory to at least the primary's, and above the size of its data.";
  return [{ rule: 'maxmemory', level: isOver ? 'bad' : 'warn', nodes: [address], text, fix }];
}

type IsWorse = (own: string, primary: string) => boolean;

const differs: IsWorse = (own, primary) => own !== primary;
const isLower: IsWorse = (own, primary) => Number(own) < Number(primary);

/** The directives whose change clients would notice. None of them is secret. */
const comparedSettings: Readonly<Record<string, IsWorse>> = {
  'cache-prefixes': differs,
  'maxmemory-policy': differs,
  'min-replicas-to-write': isLower,
  'notify-keyspace-events': (own, primary) => [...primary].some((flag) => !own.includes(flag)),
  'proto-max-bulk-len': isLower,
  'repl-sync-replicas': isLower,
  'tls-replication': differs,
};

function settingRisks(primary: Node, { address, config, info }: Node): Risk[] {
  const compared: Record<string, IsWorse> = {
    // A replica turns its AOF off during a full sync.
    appendonly: (own) => own === 'no' && lacksAof(primary.info, info),
    // A cluster ignores this directive, and only some servers then report it as 1.
    databases: (own, before) => info.text('cluster_enabled') !== '1' && isLower(own, before),
    ...comparedSettings,
    maxclients: () => admitsTooFewClients(primary.info, info),
  };
  const changes = Object.entries(compared).flatMap(([name, isWorse]) => {
    const [own, before] = [config?.get(name), primary.config?.get(name)];
    if (own === undefined || before === undefined || !isWorse(own, before)) return [];
    return `${name} from "${before}" to "${own}"`;
  });
  if (changes.length === 0) return [];
  const text = `Its promotion would change ${changes.join(', ')}.`;
  return [
    {
      rule: 'settings',
      level: 'warn',
      nodes: [address],
      text,
      fix: 'Set the same values on every server.',
    },
  ];
}

/** The configuration files of a generated deployment. Redis and Starling get the same ones. */
import type { Settings } from './sequence.ts';
import type { Site } from './site.ts';

export const password = 'secret';
export const primaryName = 'main';
/** Real Sentinels wait until the sequence asks for a failover, so that timing decides nothing. */
export const downAfterMs = { real: 3_600_000, simulated: 5000 };

const shardId = 'a'.repeat(40);
const sentinelRules =
  'allchannels +ping +info +role +publish +subscribe +multi +exec +slaveof +config|rewrite ' +
  '+client|setname +client|kill +script|kill';

/** Returns the lines of a server's file, except `appendonly` and `replicaof`. */
export function serverLines(settings: Settings, site: Site, server: number): string[] {
  const drift = driftOf(settings, server);
  const root = site.rootOf(server);
  const lines = [
    ...listenerLines(site, server),
    ...loginLines(settings, server),
    `dir ${root}/data`,
    `save ${hasSavePoints(settings, server) ? '3600 1' : '""'}`,
    `appendfsync ${settings.appendfsync}`,
    'rdbcompression no',
    'repl-diskless-sync-delay 0',
    'repl-ping-replica-period 1',
    `repl-diskless-load ${settings.disklessLoad}`,
    `repl-backlog-size ${drift === 'backlog' ? 16_384 : site.unitBytes}`,
  ];
  if (settings.usesNames) lines.push(`replica-announce-ip ${site.addressOf(server)[0]}`);
  if (drift === 'limit') lines.push(limitOf(settings).join(' '));
  if (settings.isSemiSync && site.kind !== 'redis') lines.push('repl-sync-replicas 1');
  if (settings.layout === 'cluster') lines.push('cluster-enabled yes', 'cluster-node-timeout 3000');
  return lines;
}

export function sentinelLines(
  { login, sentinels }: Settings,
  site: Site,
  machine: number,
): string[] {
  const timeoutMs = site.kind === 'simulator' ? downAfterMs.simulated : downAfterMs.real;
  const lines = [
    ...listenerLines(site, machine),
    `sentinel monitor ${primaryName} ${site.addressOf(0).join(' ')} ${Math.ceil(sentinels / 2)}`,
    `sentinel down-after-milliseconds ${primaryName} ${timeoutMs}`,
    `sentinel failover-timeout ${primaryName} 5000`,
  ];
  if (login !== 'none') lines.push(`sentinel auth-pass ${primaryName} ${password}`);
  if (login.endsWith('acl')) lines.push(`sentinel auth-user ${primaryName} sentinel`);
  return lines;
}

/** The `nodes.conf` of a cluster with one shard. */
export function nodesLines({ servers }: Settings, site: Site, myself: number): string[] {
  const lines = Array.from({ length: servers }, (_, i) => {
    const [host, port] = site.addressOf(i);
    const address = `${host}:${port}@${Number(port) + 10_000},,tls-port=0,shard-id=${shardId}`;
    const role =
      i === 0 ? 'master - 0 0 1 connected 0-16383' : `slave ${nodeId(0)} 0 0 1 connected`;
    return `${nodeId(i)} ${address} ${i === myself ? 'myself,' : ''}${role}`;
  });
  return [...lines, 'vars currentEpoch 1 lastVoteEpoch 0'];
}

export function nodeId(server: number): string {
  return `${server + 1}`.repeat(40);
}

export function driftOf({ drift }: Settings, server: number) {
  return drift?.server === server ? drift.is : undefined;
}

/**
 * A directive with which a primary refuses writes. Above `maxmemory`, it would also refuse the
 * transaction with which a Sentinel demotes it, as Redis does.
 */
export function limitOf({ layout }: Settings): readonly [name: string, value: string] {
  return layout === 'sentinel' ? ['min-replicas-to-write', '3'] : ['maxmemory', '1'];
}

export function hasSavePoints(settings: Settings, server: number): boolean {
  return settings.hasSavePoints && driftOf(settings, server) !== 'no-persistence';
}

/** The values of `masteruser` and `masterauth`. */
export function replicaLogin(settings: Settings, server: number): readonly [string, string] {
  if (settings.login === 'none' || driftOf(settings, server) === 'no-masterauth') return ['', ''];
  return [settings.login === 'password' ? '' : 'replica', password];
}

function listenerLines(site: Site, machine: number): string[] {
  const [host, port] = site.addressOf(machine);
  const socket = site.kind === 'simulator' ? [] : [`unixsocket ${site.rootOf(machine)}/socket`];
  return [`bind ${site.ipOf?.(machine) ?? host}`, `port ${port}`, 'protected-mode no', ...socket];
}

export function loginLines(settings: Settings, server: number): string[] {
  const { login } = settings;
  if (login === 'none') return [];
  const [user, secret] = replicaLogin(settings, server);
  const lines = [`requirepass ${password}`, `masteruser "${user}"`, `masterauth "${secret}"`];
  if (login === 'password') return lines;
  const extra = login === 'acl' ? [' +info', ' +@admin +@connection'] : ['', ''];
  lines.push(`user replica on >${password} +ping +replconf +psync${extra[0]}`);
  lines.push(`user sentinel on >${password} ${sentinelRules}${extra[1]}`);
  if (driftOf(settings, server) !== 'no-user')
    lines.push(`user app on >${password} ~* &* +@all -@admin`);
  return lines;
}

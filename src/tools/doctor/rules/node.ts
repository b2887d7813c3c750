/**
 * What the doctor reads from one server or Sentinel.
 *
 * (1) Only commands that change nothing are sent, and Redis and Valkey have all of them.
 * (2) `config` and `users` contain secrets. No finding may quote a value that can be one.
 */
import { readNodeLine } from '../../../common/replies/cluster-nodes.ts';
import { Info } from '../../../common/replies/info.ts';
import {
  bytesOf,
  errorOf,
  isTruncated,
  listOf,
  numberOf,
  pairsOf,
  type Reply,
} from '../../../common/replies/reply.ts';
import { type AclUser, readUsers } from '../../../common/replies/users.ts';

/** How the doctor reaches the nodes: from the command line, or through the console's server. */
export interface Transport {
  /** Returns one reply per command. Throws an Error if the address does not respond. */
  ask(address: string, commands: readonly (readonly string[])[]): Promise<Reply[]>;
  pause(ms: number): Promise<void>;
  /** Says which password an address may get. By default it is that of a server. */
  expect?(address: string, role: 'server' | 'sentinel' | 'unknown'): void;
  /** Returns the messages that are published on a channel within `ms`. */
  listen?(address: string, channel: string, ms: number): Promise<string[]>;
  /** Describes the connection that `ask` has used. */
  peer?(address: string): Peer | undefined;
}

export interface Peer {
  readonly ip: string;
  /** The server's certificate and its issuers. Empty without TLS. */
  readonly certificates: readonly { readonly lifetimeMs: number; readonly leftMs: number }[];
}

export type Fields = ReadonlyMap<string, string>;

/** One Sentinel's view of a primary, in the fields of SENTINEL MASTERS, REPLICAS and SENTINELS. */
export interface Watch {
  readonly primary: Fields;
  readonly replicas: readonly Fields[];
  readonly sentinels: readonly Fields[];
}

export interface ClusterEntry {
  readonly address: string;
  /** The address that the reporting node gives to clients, if it gives one. */
  readonly announced: string | undefined;
  readonly busPort: number;
  /** True if the reporting node cannot reach this one on the cluster bus. */
  readonly isUnreachable: boolean;
  /** True if the reporting node is waiting for a connection or a reply. */
  readonly isAwaited: boolean;
  readonly primary: string | undefined;
  /** The first and the last slot of one of its ranges. */
  readonly slots: readonly number[] | undefined;
}

/** An enabled user. */
export interface User extends AclUser {
  /** The SHA-256 hashes of the passwords. */
  readonly hashes: readonly string[];
}

/** The answer to a question. The reason is a clause for `no`, and a sentence for `unknown`. */
export interface Evidence {
  readonly is: 'yes' | 'no' | 'unknown';
  readonly reason: string;
}

/** An optional field is undefined if it does not apply, or if the node refused the command. */
export interface Node {
  /** A later INFO config, if the server was still examining its disk. */
  disk?: Info;
  address: string;
  /** A node that has `refused` is running, but did not accept the connection, login or INFO. */
  state: 'read' | 'refused' | 'silent';
  /** Why the node was not read. */
  error: string;
  info: Info;
  readonly peer?: Peer | undefined;
  readonly config?: Fields | undefined;
  readonly users?: readonly User[] | undefined;
  cluster?: readonly ClusterEntry[] | undefined;
  watches?: readonly Watch[] | undefined;
  /** The number of Sentinels that are connected to this server. */
  readonly sentinelCount?: number | undefined;
  /** The growth of the replication stream. */
  bytesPerSecond?: number;
  readonly sentinelId?: string;
  /** Whether a primary accepts writes, or a replica applies them. */
  writes?: Evidence | undefined;
  isBehind?: boolean;
  /** True if a later reading failed, or no longer had one of its links. */
  hasChanged?: boolean;
  /** Whether it would run the commands of each Sentinel that reaches it. */
  obeys?: Map<Node, Evidence>;
  /** Whether replicas could sync from it as each of these restricted users. */
  syncs?: Map<string, Evidence>;
}

export const helloChannel = '__sentinel__:hello';

export const isSentinel = ({ info }: Node): boolean => info.text('sentinel_masters') !== '';
export const isRaftMember = ({ info }: Node): boolean => info.text('raft_enabled') === '1';
export const isStarling = ({ info }: Node): boolean => info.text('starling_version') !== '';
export const addressOf = (row: Fields): string => `${row.get('ip')}:${row.get('port')}`;
export const setting = ({ config }: Node, name: string): string => config?.get(name) ?? '';

export const isFlaggedDown = (row: Fields): boolean =>
  /s_down|disconnected/.test(row.get('flags') ?? '') ||
  Number(row.get('last-ping-sent')) > pingMs.max;

/** The servers and Sentinels that a Sentinel knows. */
export function watchedRows({ watches = [] }: Node): Fields[] {
  return watches.flatMap((one) => [one.primary, ...one.replicas, ...one.sentinels]);
}

/** The addresses of the members that a Raft member sees in this state. */
export function membersIn({ info }: Node, state: string): string[] {
  const rows = [...info.rows('raft_member').values()];
  return rows.filter((row) => row.get('state') === state).map((row) => row.get('address') ?? '');
}

/** True if the command has succeeded since the server's start or CONFIG RESETSTAT. */
export function hasRun(node: Node, command: string): boolean {
  return callsOf(node, command, 'calls') > callsOf(node, command, 'failed_calls');
}

/** True if the command has run and failed in that time. */
export const hasFailed = (node: Node, command: string): boolean =>
  callsOf(node, command, 'failed_calls') > 0;

function callsOf({ info }: Node, command: string, field: string): number {
  const row = info.rows('cmdstat_').get(command.toLowerCase().replace(' ', '|'));
  return Number(row?.get(field) ?? 0);
}

export function replicationUser(node: Node): string {
  return (setting(node, 'masterauth') !== '' && setting(node, 'masteruser')) || 'default';
}

/** Nodes with the same IP address count as one machine. */
export function machineOf({ address, peer }: Node): string {
  const host = peer?.ip ?? hostOf(address);
  return isLoopback(host) ? '127.0.0.1' : host;
}

export const hostOf = (address: string): string =>
  address.slice(0, address.lastIndexOf(':')).replace(/^\[|\]$/g, '');

/** True if a connection to this host stays on the client's machine, as it does for 0.0.0.0. */
export function isLoopback(host: string): boolean {
  return /^(?:(?:.*\.)?localhost\.?|[0:]+:1?|(?:::ffff:)?(?:127\.[\d.]+|0\.0\.0\.0))$/i.test(host);
}

/** The replicas in a server's INFO. Backup tools announce port 0, and are left out. */
export function replicaRows({ info }: Node): Fields[] {
  return [...info.rows('slave').values()].filter((row) => Number(row.get('port')) > 0);
}

export const lagSecondsMax = 5;

export const isUnacknowledged = (replica: Fields): boolean =>
  replica.get('state') === 'online' && Number(replica.get('lag')) > lagSecondsMax;

export const isMeasuringDisk = ({ disk, info }: Node): boolean =>
  (disk ?? info).text('config_save_measuring') === '1';

export function upstreamOf({ info }: Node): string | undefined {
  if (info.text('role') !== 'slave') return undefined;
  return `${info.text('master_host')}:${info.text('master_port')}`;
}

type Ask = (...commands: readonly (readonly string[])[]) => Promise<(Reply | undefined)[]>;

export async function readNode(transport: Transport, address: string): Promise<Node> {
  const ask: Ask = async (...commands) =>
    (await transport.ask(address, commands)).map((reply) =>
      errorOf(reply) === undefined && !isTruncated(reply) ? reply : undefined,
    );
  try {
    const [reply] = await transport.ask(address, [['INFO']]);
    const error = errorOf(reply) ?? '';
    const state = error === '' ? 'read' : 'refused';
    const info = new Info(bytesOf(reply));
    const node: Node = { address, state, error, info, peer: transport.peer?.(address) };
    if (state === 'refused') return node;
    if (isSentinel(node)) {
      const [id] = await ask(['SENTINEL', 'MYID']);
      return { ...node, sentinelId: bytesOf(id), watches: await readWatches(ask) };
    }
    return { ...node, ...(await readServer(ask, node, reply)) };
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    return { address, state: 'silent', error: error.message, info: new Info('') };
  }
}

/** Directives that the rules need and that `CONFIG GET *` may leave out. */
const hiddenDirectives = [
  'repl-sync-replicas',
  'repl-sync-on-timeout',
  'tls-auth-clients-user',
  'cache-prefixes',
];

async function readServer(ask: Ask, node: Node, info: Reply): Promise<Partial<Node>> {
  // A Raft member would forward some commands to its leader, and wait if there is none.
  const isRaft = isRaftMember(node);
  const [config, ...sections] = await ask(
    ['CONFIG', 'GET', '*', ...(isStarling(node) ? hiddenDirectives : [])],
    ['INFO', 'config', ...(isStarling(node) ? ['search_indexes'] : [])],
  );
  const [calls, users, subscribers] = await ask(
    ['INFO', 'commandstats'],
    ...(isRaft
      ? []
      : [
          ['ACL', 'LIST'],
          ['PUBSUB', 'NUMSUB', helloChannel],
        ]),
  );
  const isCluster = node.info.text('cluster_enabled') === '1';
  const [nodes, state] = isCluster ? await ask(['CLUSTER', 'NODES'], ['CLUSTER', 'INFO']) : [];
  const settings = config ? textFields(config) : undefined;
  return {
    info: new Info([info, ...sections, calls, state].map(bytesOf).join('\n')),
    config: settings,
    users: users ? enabledUsers(users) : undefined,
    cluster: nodes ? clusterEntries(bytesOf(nodes), node, settings) : undefined,
    sentinelCount:
      isRaft || isCluster ? 0 : subscribers ? numberOf(listOf(subscribers)[1]) : undefined,
  };
}

async function readWatches(ask: Ask): Promise<Watch[] | undefined> {
  const [primaries] = await ask(['SENTINEL', 'MASTERS']);
  if (primaries === undefined) return undefined;
  const watches: Watch[] = [];
  for (const primary of listOf(primaries).map(textFields)) {
    const name = primary.get('name') ?? '';
    const replies = await ask(['SENTINEL', 'REPLICAS', name], ['SENTINEL', 'SENTINELS', name]);
    if (replies.includes(undefined)) return undefined;
    const [replicas, sentinels] = replies.map((reply) => listOf(reply).map(textFields));
    watches.push({ primary, replicas: replicas.filter((r) => r.get('port') !== '0'), sentinels });
  }
  return watches;
}

function enabledUsers(reply: Reply): User[] {
  const lines = listOf(reply)
    .map(bytesOf)
    .filter((line) => /^user [^ ]+ on /.test(line));
  return readUsers(lines).map((user, i) => ({
    ...user,
    hashes: lines[i].match(/(?<= #)[0-9a-f]{64}/g) ?? [],
  }));
}

function textFields(reply: Reply): Fields {
  return new Map(pairsOf(reply).map(([name, value]) => [bytesOf(name), bytesOf(value)]));
}

/**
 * A node whose own pings arrive is never flagged, even if those sent to it get no reply. A ping is
 * therefore late after half of the node timeout, within these bounds.
 */
const pingMs = { min: 1000, max: 5000 };

function clusterEntries(
  text: string,
  { address: own, info }: Node,
  config?: Fields,
): ClusterEntry[] {
  const halfMs = Number(config?.get('cluster-node-timeout')) / 2 || pingMs.max;
  const pingMsMax = Math.min(Math.max(halfMs, pingMs.min), pingMs.max);
  const isLate = (sentMs: number): boolean =>
    sentMs > 0 && info.number('server_time_usec') / 1000 - sentMs > pingMsMax;
  const lines = text
    .split('\n')
    .flatMap((line) => readNodeLine(line) ?? [])
    .filter(({ flags }) => !flags.includes('handshake') && !flags.includes('noaddr'));
  // A node does not know its own address until another node has contacted it.
  const endpoint = (word: string): string => (/^:\d+@/.test(word) ? own : word.split('@')[0]);
  const addresses = new Map(lines.map((line) => [line.id, endpoint(line.endpoint)]));
  const announced = (word: string): string | undefined => {
    const type = config?.get('cluster-preferred-endpoint-type') ?? 'ip';
    if (type === 'ip') return endpoint(word);
    const [, port, name] = /(:\d+)@\d+,([^,]+)/.exec(word) ?? [];
    return type === 'hostname' && name !== undefined ? name + port : undefined;
  };
  return lines.map((line) => ({
    address: endpoint(line.endpoint),
    announced: announced(line.endpoint),
    busPort: Number(/@(\d+)/.exec(line.endpoint)?.[1] ?? 0),
    isAwaited: !line.isConnected || line.pingSentMs > 0,
    isUnreachable: line.flags.some((flag) => flag.startsWith('fail')) || isLate(line.pingSentMs),
    primary: addresses.get(line.primaryId ?? ''),
    slots: /^(?=(\d+))(?:\d+-)?(\d+)$/
      .exec(line.slotWords[0] ?? '')
      ?.slice(1)
      .map(Number),
  }));
}

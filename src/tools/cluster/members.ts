/**
 * Discovers the members of a cluster through one node, then asks each member for its own role and
 * slots.
 *
 * (1) A node that is unreachable or marked as failed is left out. If such a node is a primary, it
 *     is counted in `unreachablePrimaries`, because leaving it out makes its slots appear
 *     uncovered. A primary that was replaced in a failover is not counted, because it will return
 *     as a replica.
 */

import { Info } from '../../common/replies/info.ts';
import type { Reply } from '../../common/resp/reply.ts';
import { replyText } from '../cli/format.ts';
import { printError } from '../cli/output.ts';
import type { NodeAddress } from '../client/address.ts';
import {
  type ClusterNode,
  isPrimary,
  isReplica,
  readNodes,
  slotView,
} from '../client/cluster-node.ts';
import type { Login } from '../client/login.ts';
import { errorOf, NodeClient, textsOf } from '../client/node-client.ts';
import { address } from './description.ts';
import { printLine, stop } from './screen.ts';

export interface Member extends ClusterNode {
  readonly link: NodeClient;
  /** The host in the node's own CLUSTER NODES entry. It is empty until the node has met another. */
  readonly announcedHost: string;
}

export interface Members {
  /** The list starts with the node that was contacted first. */
  readonly all: Member[];
  readonly unreachablePrimaries: number;
  /** The nodes that were left out, as the first node knows them. */
  readonly missing: readonly ClusterNode[];
}

export interface ShardNodes<N> {
  readonly primary: N;
  readonly replicas: readonly N[];
}

const unusable = ['noaddr', 'disconnected', 'fail'];

/** Ends the program if the node is unreachable or not in cluster mode. */
export async function findMembers(endpoint: NodeAddress, login: Login): Promise<Members> {
  const { node, table } = await openNode(endpoint, login);
  const others = table.filter(({ id }) => id !== node.id);
  const found = await Promise.all(others.map((other) => openMember(other, login)));
  const all = [node];
  const missing: ClusterNode[] = [];
  found.forEach((member, i) => {
    if (typeof member !== 'string') all.push(member);
    else {
      if (member !== '') printError(member);
      missing.push(others[i]);
    }
  });
  const lost = missing.filter(isPrimary);
  const replaced =
    lost.length === 0 ? [] : replacedIn(await node.link.askSoon('CLUSTER', 'SHARDS'));
  const unreachablePrimaries = lost.filter(({ id }) => !replaced.includes(id)).length;
  for (const member of all) {
    const { primaryId } = member;
    if (primaryId === undefined || all.some(({ id }) => id === primaryId)) continue;
    const claim = `claims to be slave of unknown node ID ${primaryId}`;
    printLine('warning', `*** WARNING: ${address(member)} ${claim}.`);
  }
  return { all, missing, unreachablePrimaries };
}

/**
 * Parses a CLUSTER SHARDS reply and returns the IDs of the failed nodes that belong to a shard with
 * a working primary.
 */
export function replacedIn(reply: Reply): string[] {
  return itemsOf(reply).flatMap((shard) => {
    const [, slots, , members] = itemsOf(shard);
    const nodes = itemsOf(members).map((node) => {
      const words = textsOf(node);
      const field = (name: string): string => words[words.indexOf(name) + 1];
      return { id: field('id'), role: field('role'), health: field('health') };
    });
    const isServed = nodes.some(({ health, role }) => role === 'master' && health === 'online');
    if (itemsOf(slots).length === 0 || !isServed) return [];
    return nodes.filter(({ health }) => health === 'fail').map(({ id }) => id);
  });
}

function itemsOf(reply: Reply | undefined): readonly Reply[] {
  return reply?.is === 'array' ? reply.items : [];
}

/**
 * Connects to a node that the command cannot do without. Returns the node and its parsed CLUSTER
 * NODES reply. Ends the program on failure.
 */
export async function openNode(
  endpoint: NodeAddress,
  login: Login,
): Promise<{ readonly node: Member; readonly table: readonly ClusterNode[] }> {
  const link = await NodeClient.open(endpoint, login);
  if (typeof link === 'string') throw stop(link);
  const info = await link.askSoon('INFO');
  if (new Info(replyText(info) ?? '').number('cluster_enabled') !== 1) {
    const reason = errorOf(info) ?? 'is not configured as a cluster node.';
    throw stop(`[ERR] Node ${address(endpoint)} ${reason}`);
  }
  const table = await askNodes(link);
  if (typeof table === 'string') throw stop(replied(endpoint, table));
  return { node: memberOf(table, endpoint, link), table };
}

/**
 * Returns the member, or the reason for leaving it out; see (1). If the reason is an empty string,
 * the node is left out silently.
 */
async function openMember(known: ClusterNode, login: Login): Promise<Member | string> {
  if (known.host === '' || known.port === 0) return '';
  const link = await NodeClient.open(known, login);
  if (typeof link === 'string') return link;
  const table = await askNodes(link);
  if (typeof table === 'string') {
    link.close();
    return `[ERR] Unable to load info for node ${address(known)}: ${table}`;
  }
  const member = memberOf(table, known, link);
  if (![...known.flags, ...member.flags].some((flag) => unusable.includes(flag))) return member;
  link.close();
  return '';
}

/** Returns a node's parsed CLUSTER NODES reply, or an error message. */
export async function askNodes(link: NodeClient): Promise<ClusterNode[] | string> {
  const reply = await link.askSoon('CLUSTER', 'NODES');
  const nodes = readNodes(replyText(reply) ?? '');
  return errorOf(reply) ?? nodes ?? 'Error: invalid CLUSTER NODES reply';
}

/** Returns the node's own entry, with the address that was used to reach it. */
function memberOf(
  table: readonly ClusterNode[],
  { host, port }: NodeAddress,
  link: NodeClient,
): Member {
  const own = table.find(({ flags }) => flags.includes('myself'));
  if (own === undefined) throw stop('Error: invalid CLUSTER NODES reply');
  return { ...own, host, port, link, announcedHost: own.host };
}

/** Prints the error, if any. Returns true if there was none. */
export function succeeded(endpoint: NodeAddress, error: string | undefined): boolean {
  if (error !== undefined) printLine('error', replied(endpoint, error));
  return error === undefined;
}

function replied(endpoint: NodeAddress, error: string): string {
  return `Node ${address(endpoint)} replied with error:\n${error}`;
}

export function primariesOf<M extends Member>(members: readonly M[]): M[] {
  return members.filter(isPrimary);
}

export function replicasOf<M extends Member>(members: readonly M[], primary: ClusterNode): M[] {
  return members.filter((node) => isReplica(node) && node.primaryId === primary.id);
}

export function replicaCountOf(members: readonly Member[], primary: ClusterNode): number {
  return replicasOf(members, primary).length;
}

export function shardsOf<M extends Member>(members: readonly M[]): ShardNodes<M>[] {
  return primariesOf(members).map((primary) => ({
    primary,
    replicas: replicasOf(members, primary),
  }));
}

/** Returns true if all nodes have the same view of slot ownership. */
export async function agree(members: readonly Member[]): Promise<boolean> {
  if (members.length <= 1) return true;
  const tables = await Promise.all(members.map(({ link }) => askNodes(link)));
  const views = tables.map((table) => (typeof table === 'string' ? undefined : slotView(table)));
  return views[0] !== undefined && views.every((view) => view === views[0]);
}

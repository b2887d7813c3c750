/**
 * Formats the replies of CLUSTER NODES, SLOTS, SHARDS, LINKS and INFO.
 *
 * (1) A node can have different addresses for different clients. Each reply contains the addresses
 *     that the requesting client can reach, which `ClientView` provides.
 * (2) CLUSTER SLOTS reads all of its inputs for each call, and repeats its latest reply if they are
 *     the same. No code has to discard that reply, so it cannot be stale.
 */
import { ReplyBuffers } from '../../common/resp/reply-buffers.ts';
import { ReplyWriter } from '../../common/resp/reply-writer.ts';
import { packetTypes } from './bus/packet.ts';
import type { ClusterView } from './cluster-view.ts';
import { type BusLink, byId, type ClusterNode } from './node.ts';
import { type ClientEndpoint, nodeLine } from './nodes-file.ts';
import type { OwnedRange } from './slot-map.ts';

export type EndpointType = 'ip' | 'hostname' | 'unknown-endpoint';

/** The node addresses that apply to one client. */
export interface ClientView {
  /** The preferred endpoint type for redirects. */
  readonly prefers: EndpointType;
  /** Whether the client uses TLS, and therefore gets the TLS ports. */
  readonly isTls: boolean;
  addressOf(node: ClusterNode): ClientEndpoint;
}

/** Returns the node's endpoint for MOVED and CLUSTER SHARDS. */
export function preferredHost(node: ClusterNode, view: ClientView): string {
  const { host, isView } = view.addressOf(node);
  if (view.prefers === 'ip') return host;
  if (view.prefers === 'unknown-endpoint') return '';
  if (isView === true) return host;
  return node.hostname === '' ? '?' : node.hostname;
}

export function nodesText(
  cluster: ClusterView,
  nodes: readonly ClusterNode[],
  view: ClientView,
): string[] {
  return nodes.map((node) => nodeLine(cluster, node, view.addressOf(node)));
}

// CLUSTER SLOTS

/** A reply and everything that it depends on. A change of a slot's owner replaces `ranges`. */
interface SlotsReply {
  readonly ranges: readonly OwnedRange[];
  readonly resp: ReplyWriter['resp'];
  readonly prefers: EndpointType;
  readonly nodes: readonly ListedNode[];
  readonly bytes: Uint8Array;
}

interface ListedNode extends Pick<ClusterNode, 'hostname' | 'id'> {
  readonly range: OwnedRange;
  readonly address: ClientEndpoint;
}

const latestSlots = new WeakMap<ClusterView, SlotsReply>();
const slotsBuffers = new ReplyBuffers();

/** See (2). */
export function replySlots(cluster: ClusterView, reply: ReplyWriter, view: ClientView): void {
  let latest = latestSlots.get(cluster);
  if (latest?.resp !== reply.resp || !isCurrent(latest, cluster, view)) {
    latest = slotsReply(cluster, reply.resp, view);
    latestSlots.set(cluster, latest);
  }
  reply.raw(latest.bytes, 0, latest.bytes.length);
}

function isCurrent(latest: SlotsReply, cluster: ClusterView, view: ClientView): boolean {
  const { nodes, prefers, ranges } = latest;
  if (ranges !== cluster.slots.ranges || prefers !== view.prefers) return false;
  let at = 0;
  const isNext = (node: ClusterNode, range: OwnedRange): boolean => {
    if (at === nodes.length) return false;
    const { address, hostname, id, range: its } = nodes[at++];
    if (its !== range || id !== node.id || hostname !== node.hostname) return false;
    const { host, isView, port } = view.addressOf(node);
    return host === address.host && port === address.port && isView === address.isView;
  };
  for (const range of ranges) {
    if (!isNext(range.owner, range)) return false;
    for (const replica of range.owner.replicas) {
      if (isListed(cluster, replica) && !isNext(replica, range)) return false;
    }
  }
  return at === nodes.length;
}

function slotsReply(cluster: ClusterView, resp: ReplyWriter['resp'], view: ClientView): SlotsReply {
  const { ranges } = cluster.slots;
  const nodes: ListedNode[] = [];
  const reply = new ReplyWriter(slotsBuffers);
  reply.resp = resp;
  reply.array(ranges.length);
  for (const range of ranges) {
    const { first, last, owner } = range;
    const listed = [owner, ...owner.replicas.filter((replica) => isListed(cluster, replica))];
    reply.array(2 + listed.length);
    reply.integer(first);
    reply.integer(last);
    for (const node of listed) {
      nodes.push({ range, id: node.id, hostname: node.hostname, address: view.addressOf(node) });
      replyEndpoint(reply, node, view);
    }
  }
  return { ranges, resp, prefers: view.prefers, nodes, bytes: reply.take() };
}

function isListed(cluster: ClusterView, replica: ClusterNode): boolean {
  return !replica.hasFailed && offsetOf(cluster, replica) > 0;
}

function replyEndpoint(reply: ReplyWriter, node: ClusterNode, view: ClientView): void {
  const { host, port } = view.addressOf(node);
  const addsIp = view.prefers !== 'ip';
  const addsHostname = view.prefers !== 'hostname' && node.hostname !== '';
  reply.array(4);
  if (view.prefers === 'unknown-endpoint') reply.nullBulk();
  else reply.bulkText(addsIp ? preferredHost(node, view) : host);
  reply.integer(port);
  reply.bulkText(node.id);
  reply.map((addsIp ? 1 : 0) + (addsHostname ? 1 : 0));
  if (addsIp) replyField(reply, 'ip', host);
  if (addsHostname) replyField(reply, 'hostname', node.hostname);
}

function offsetOf({ myself, roles }: ClusterView, node: ClusterNode): number {
  return node === myself ? roles.offset : node.offset;
}

// CLUSTER SHARDS

export function replyShards(cluster: ClusterView, reply: ReplyWriter, view: ClientView): void {
  const shards = new Map<string, ClusterNode[]>();
  for (const node of cluster.members.all) {
    if (node.isInHandshake) continue;
    const nodes = shards.get(node.shardId);
    if (nodes === undefined) shards.set(node.shardId, [node]);
    else nodes.push(node);
  }
  reply.array(shards.size);
  const ids = [...shards.keys()].sort();
  for (const id of ids) {
    const nodes = (shards.get(id) ?? []).sort(byRole);
    // A primary that was replaced in a failover has no slots, but stays in its successor's shard.
    const owner = nodes.find(({ slots }) => slots.size > 0) ?? nodes[0].head;
    const ranges = owner.slots.ranges();
    reply.map(2);
    reply.bulkText('slots');
    reply.array(2 * ranges.length);
    for (const range of ranges) for (const slot of range) reply.integer(slot);
    reply.bulkText('nodes');
    reply.array(nodes.length);
    for (const node of nodes) replyFields(reply, shardFields(cluster, node, view));
  }
}

/** Sorts primaries first, then by ID, so that every node gives the same order. */
function byRole(one: ClusterNode, other: ClusterNode): number {
  return one.isReplica === other.isReplica ? byId(one, other) : one.isReplica ? 1 : -1;
}

type Fields = readonly (readonly [name: string, value: string | number])[];

function shardFields(cluster: ClusterView, node: ClusterNode, view: ClientView): Fields {
  const seen = view.addressOf(node);
  const { host } = seen;
  const port = view.isTls ? node.address.port : seen.port;
  const tlsPort = view.isTls ? seen.port : node.address.tlsPort;
  const offset = offsetOf(cluster, node);
  const isLoading = node.isReplica && offset === 0;
  const fields: [string, string | number][] = [['id', node.id]];
  if (port !== 0) fields.push(['port', port]);
  if (tlsPort !== 0) fields.push(['tls-port', tlsPort]);
  fields.push(['ip', host], ['endpoint', preferredHost(node, view)]);
  if (node.hostname !== '') fields.push(['hostname', node.hostname]);
  fields.push(
    ['role', node.isReplica ? 'replica' : 'master'],
    ['replication-offset', offset],
    ['health', node.hasFailed ? 'fail' : isLoading ? 'loading' : 'online'],
  );
  return fields;
}

export function replyFields(reply: ReplyWriter, fields: Fields): void {
  reply.map(fields.length);
  for (const field of fields) replyField(reply, field[0], field[1]);
}

function replyField(reply: ReplyWriter, name: string, value: string | number): void {
  reply.bulkText(name);
  if (typeof value === 'number') reply.integer(value);
  else reply.bulkText(value);
}

// CLUSTER LINKS

export function replyLinks(
  { members, wallShiftMs }: ClusterView,
  reply: ReplyWriter,
  pendingBytes: (link: BusLink) => number,
): void {
  const links = members.all.flatMap(({ inboundLink, link }) => [link, inboundLink]);
  const known = links.filter((link) => link !== undefined);
  reply.array(known.length);
  for (const link of known) {
    const pending = pendingBytes(link);
    replyFields(reply, [
      ['direction', link.isInbound ? 'from' : 'to'],
      ['node', link.node?.id ?? ''],
      ['create-time', link.createdMs + wallShiftMs],
      ['events', pending > 0 ? 'rw' : 'r'],
      ['send-buffer-allocated', pending],
      ['send-buffer-used', pending],
    ]);
  }
}

// CLUSTER INFO

export function infoText(
  cluster: ClusterView,
  linksOverLimit: number,
  migrations?: number,
): string {
  const fields = infoFields(cluster, linksOverLimit);
  if (migrations !== undefined) fields.push(['cluster_slot_migration_active_tasks', migrations]);
  return fields.map(([name, value]) => `${name}:${value}\r\n`).join('');
}

export function infoFields(
  cluster: ClusterView,
  linksOverLimit: number,
): [string, string | number][] {
  const { currentEpoch, health, members, myself, received, sent, slots } = cluster;
  let assigned = 0;
  let failed = 0;
  let suspected = 0;
  for (const { first, last, owner } of slots.ranges) {
    const count = last + 1 - first;
    assigned += count;
    if (owner.hasFailed) failed += count;
    else if (owner.isPfailOrFail) suspected += count;
  }
  const fields: [string, string | number][] = [
    ['cluster_state', health.isOk ? 'ok' : 'fail'],
    ['cluster_slots_assigned', assigned],
    ['cluster_slots_ok', assigned - suspected - failed],
    ['cluster_slots_pfail', suspected],
    ['cluster_slots_fail', failed],
    ['cluster_known_nodes', members.size],
    ['cluster_size', health.voters],
    ['cluster_current_epoch', currentEpoch],
    ['cluster_my_epoch', myself.head.configEpoch],
  ];
  for (const [counts, word] of [
    [sent, 'sent'],
    [received, 'received'],
  ] as const) {
    let total = 0;
    for (const type of packetTypes) {
      const count = counts.get(type) ?? 0;
      if (count > 0) fields.push([`cluster_stats_messages_${type}_${word}`, count]);
      total += count;
    }
    fields.push([`cluster_stats_messages_${word}`, total]);
  }
  fields.push(['total_cluster_links_buffer_limit_exceeded', linksOverLimit]);
  return fields;
}

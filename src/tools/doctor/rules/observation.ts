/**
 * Collects the evidence that needs the whole survey: whether writes are accepted, whether replicas
 * keep up, and what the nodes may do to each other. It is added to the nodes.
 */
import { keySlot } from '../../../common/base/crc16.ts';
import { Info } from '../../../common/replies/info.ts';
import { bytesOf, errorOf } from '../../../common/replies/reply.ts';
import { DoubtfulLinks } from './doubtful-links.ts';
import {
  addressOf,
  type Evidence,
  isFlaggedDown,
  isMeasuringDisk,
  isRaftMember,
  isSentinel,
  lagSecondsMax,
  membersIn,
  type Node,
  readNode,
  replicaRows,
  setting,
  type Transport,
  upstreamOf,
  watchedRows,
} from './node.ts';
import { readPermissions } from './permissions.ts';
import type { Survey } from './survey.ts';

/** Enough for a new address to reach some nodes, and for their pings to be late. */
const linkSecondsMax = 10;
const sampleMs = 1000;
const diskPausesMs = [0, 10, 100, 500, 2000];
const nodesAtOnce = 16;
/** Enough for a key in every slot. */
const keyTriesMax = 1_000_000;

type Found = Pick<Survey, 'at' | 'nodes'>;

export async function observe(transport: Transport, found: Found): Promise<void> {
  await awaitElection(transport, found.nodes.filter(isRaftMember));
  excuseUnreached(found);
  const read = found.nodes.filter(({ state }) => state === 'read');
  await forEach(read, async (node) => {
    await readPermissions(transport, node, found);
    if (!isSentinel(node)) node.writes = await tryWrite(transport, node, found);
  });
  await measureReplication(transport, found);
  await watchLinks(transport, new DoubtfulLinks(found));
  await forEach(read, (node) => awaitDisk(transport, node));
}

/** A server examines its disk in the background. A node that has stopped is reported elsewhere. */
async function awaitDisk(transport: Transport, node: Node): Promise<void> {
  for (const ms of diskPausesMs) {
    if (!isMeasuringDisk(node)) return;
    if (ms > 0) await transport.pause(ms);
    const [reply] = await transport.ask(node.address, [['INFO', 'config']]).catch(() => []);
    node.disk = new Info(bytesOf(reply));
  }
}

/** A sound Raft group has no leader for a moment during a leadership transfer. */
async function awaitElection(transport: Transport, members: readonly Node[]): Promise<void> {
  if (!members.some(({ info }) => info.text('raft_state') === 'unavailable')) return;
  await transport.pause(sampleMs);
  await forEach(members, async (node) => {
    const later = await readNode(transport, node.address);
    if (later.state === 'read') Object.assign(node, later);
  });
}

async function watchLinks(transport: Transport, links: DoubtfulLinks): Promise<void> {
  for (let second = 0; second <= linkSecondsMax && links.nodes.length > 0; second++) {
    if (second > 0) await transport.pause(sampleMs);
    await forEach(links.nodes, async (node) => {
      links.update(node, await readNode(transport, node.address));
    });
  }
}

async function forEach(nodes: readonly Node[], run: (node: Node) => Promise<void>): Promise<void> {
  for (let i = 0; i < nodes.length; i += nodesAtOnce) {
    await Promise.all(nodes.slice(i, i + nodesAtOnce).map(run));
  }
}

/** Silence alone proves nothing: the doctor may be behind a port forward, or speak only TLS. */
function excuseUnreached({ at, nodes }: Found): void {
  const missed = new Set(nodes.flatMap(missedBy).map((address) => at.get(address)));
  const hasPlainPeers = nodes.some(
    (node) => node.peer?.certificates.length && setting(node, 'tls-replication') === 'no',
  );
  const advice = hasPlainPeers
    ? 'The nodes announce their ports without TLS, so run the check on such a port too.'
    : "Run the check from the nodes' network. If you did, check the address that it announces.";
  for (const node of nodes.filter((one) => one.state === 'silent' && !missed.has(one))) {
    node.state = 'refused';
    node.error = `It does not respond here (${node.error}), but no node reports it down. ${advice}`;
  }
}

/** Returns the addresses with which a node has lost contact. */
function missedBy(node: Node): string[] {
  const { cluster = [], info } = node;
  const pingSeconds = Number(setting(node, 'repl-ping-replica-period')) || 10;
  const hasLostPrimary =
    info.text('master_link_status') === 'down' ||
    info.number('master_last_io_seconds_ago') > pingSeconds + 1;
  return [
    ...watchedRows(node).filter(isFlaggedDown).map(addressOf),
    ...replicaRows(node)
      .filter((row) => row.get('state') === 'online' && Number(row.get('lag')) > 2)
      .map(addressOf),
    ...cluster.filter((one) => one.isUnreachable).map(({ address }) => address),
    ...membersIn(node, 'down'),
    hasLostPrimary ? (upstreamOf(node) ?? '') : '',
  ];
}

/**
 * SETRANGE with an empty value passes every check that a write must pass, and then changes nothing.
 * On a replica, the question is only whether writes are paused. Redis does not report that, but it
 * makes PFCOUNT wait.
 */
async function tryWrite(
  transport: Transport,
  node: Node,
  { at }: Found,
): Promise<Evidence | undefined> {
  const { address, cluster, info } = node;
  const paused = info.text('paused_actions');
  if (paused !== '' && paused !== 'none') return { is: 'no', reason: 'writes are paused' };
  if (info.text('raft_state') === 'unavailable') return { is: 'no', reason: 'it has no leader' };
  const upstream = upstreamOf(node);
  if (upstream !== undefined && paused === 'none') return undefined;
  const owner = upstream === undefined ? node : at.get(upstream);
  const slots = cluster?.find((one) => at.get(one.address) === owner)?.slots;
  if (cluster !== undefined && slots === undefined) return undefined;
  const key = keyIn(slots);
  const commands =
    upstream === undefined
      ? [['SETRANGE', key, '0', '']]
      : [...(cluster === undefined ? [] : [['READONLY']]), ['PFCOUNT', key]];
  const replies = await transport.ask(address, commands).catch(() => undefined);
  if (replies === undefined) return { is: 'no', reason: 'writes are paused, or it has stalled' };
  const error = replies.map(errorOf).find((one) => one !== undefined);
  if (error === undefined) return { is: 'yes', reason: '' };
  if (/^(?:NOPERM|NOAUTH|WRONG|MOVED|ASK|TRYAGAIN|ERR unknown|ERR max number)/.test(error)) {
    const names = commands.map(([name]) => name).join(' or ');
    return { is: 'unknown', reason: `${names} was refused (${error.split(' ')[0]}).` };
  }
  // The other errors of a replica are in its INFO too.
  return upstream === undefined ? { is: 'no', reason: error.split(/\.(?: |$)/)[0] } : undefined;
}

function keyIn([first, last]: readonly number[] = [0, 16_383]): string {
  for (let n = 0; ; n++) {
    const key = `starling-doctor:${n}`;
    const bytes = Uint8Array.from(key, (character) => character.charCodeAt(0));
    const slot = keySlot(bytes, 0, bytes.length);
    if ((slot >= first && slot <= last) || n === keyTriesMax) return key;
  }
}

/** A replica is behind if it takes too long to reach the offset that its primary had at first. */
async function measureReplication(transport: Transport, { at, nodes }: Found): Promise<void> {
  const infoOf = async ({ address }: Node): Promise<Info> =>
    new Info(bytesOf((await transport.ask(address, [['INFO']]).catch(() => []))[0]));
  const lacksWrites = (node: Node, info: Info): boolean => {
    const target = at.get(upstreamOf(node) ?? '')?.info.number('master_repl_offset') ?? 0;
    return (info.number('master_repl_offset') || 0) < target;
  };
  const servers = nodes.filter((node) => !isRaftMember(node));
  const sources = servers.filter((node) => replicaRows(node).length > 0);
  for (const node of servers) {
    node.isBehind = node.info.text('master_link_status') === 'up' && lacksWrites(node, node.info);
  }
  for (let second = 0; second < lagSecondsMax; second++) {
    const behind = servers.filter(({ isBehind }) => isBehind);
    if (behind.length === 0 && (second > 0 || sources.length === 0)) break;
    await transport.pause(sampleMs);
    await forEach(behind, async (node) => {
      node.isBehind = lacksWrites(node, await infoOf(node));
    });
  }
  await forEach(sources, async (node) => {
    const later = await infoOf(node);
    const growth = (name: string): number => later.number(name) - node.info.number(name);
    const seconds = growth('server_time_usec') / 1e6 || growth('uptime_in_seconds');
    if (seconds > 0) node.bytesPerSecond = growth('master_repl_offset') / seconds;
  });
}

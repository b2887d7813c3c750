/**
 * Starts a cluster of server processes in three zones, with default timeouts. No process is pinned
 * to a core, because there are dozens.
 *
 * (1) The nodes of an ordinary cluster start from a nodes.conf that lists all nodes, which is
 *     quicker than joining them. The primary of shard `i` is in zone `i % 3`, and the replicas of a
 *     zone's primaries alternate between the other two.
 * (2) A Raft group has a member in each zone. The first group is the controller.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { slotCount } from '../../src/common/base/crc16.ts';
import { ServerProcess } from '../../test/server-process.ts';
import { freePort } from '../../test/system/ports.ts';
import { ask, type Endpoint, infoOf } from '../../test/system/raft/group.ts';
import { loopback } from '../../test/system/raft/network.ts';
import { balanced, shardsOf } from '../../test/system/raft/shards.ts';
import { until } from '../../test/until.ts';
import { temporaryDirectory } from './server.ts';

export const zoneCount = 3;
const busPortDistance = 10_000;

export interface ZonedNode extends Endpoint {
  readonly zone: number;
  process: ServerProcess;
}

/** The nodes of each shard. */
export type Shards = readonly (readonly ZonedNode[])[];

export interface ClusterSpec {
  /** The program and the directives that all nodes share. */
  readonly program: readonly string[];
  readonly shardCount: number;
}

/** Starts an ordinary cluster with one replica for each primary; see (1). */
export async function startOrdinaryCluster({ program, shardCount }: ClusterSpec): Promise<Shards> {
  const ports = await freePorts(2 * shardCount);
  const ids = ports.map(newId);
  const shardIds = Array.from({ length: shardCount }, newId);
  const lineOf = (i: number, reader: number): string => {
    const shard = i >> 1;
    const endpoint = `127.0.0.1:${ports[i]}@${ports[i] + busPortDistance}`;
    const head = `${ids[i]} ${endpoint},,tls-port=0,shard-id=${shardIds[shard]}`;
    const [myself, tail] = [i === reader ? 'myself,' : '', `0 0 ${shard + 1} connected`];
    if (i % 2 === 1) return `${head} ${myself}slave ${ids[i - 1]} ${tail}\n`;
    const [first, end] = [shard, shard + 1].map((n) => Math.floor((slotCount * n) / shardCount));
    return `${head} ${myself}master - ${tail} ${first}-${end - 1}\n`;
  };
  const nodes = ports.map((port, i) => {
    const directory = temporaryDirectory();
    const table = ports.map((_, other) => lineOf(other, i)).join('');
    const epochs = `vars currentEpoch ${shardCount} lastVoteEpoch 0\n`;
    writeFileSync(join(directory, 'nodes.conf'), table + epochs);
    const shard = i >> 1;
    const distance = i % 2 === 0 ? 0 : 1 + (Math.floor(shard / zoneCount) % 2);
    const words = [...program, '--save', '', '--repl-diskless-sync-delay', '0'];
    return startNode(words, { port, zone: (shard + distance) % zoneCount }, directory);
  });
  for (const [i, node] of nodes.entries()) {
    await untilReply(node, 'CLUSTER INFO', (text) => text.includes('cluster_state:ok'));
    await untilReply(node, 'CLUSTER NODES', (text) => !/fail|disconnected/.test(text));
    if (i % 2 === 1) await untilReply(node, 'INFO', (text) => text.includes('link_status:up'));
  }
  return shardIds.map((_, shard) => nodes.slice(2 * shard, 2 * shard + 2));
}

/** Starts a cluster of Raft groups, whose leaders are in any zone; see (2). */
export async function startRaftCluster({ program, shardCount }: ClusterSpec): Promise<Shards> {
  const shards: ZonedNode[][] = [];
  while (shards.length < shardCount) {
    const ports = await freePorts(zoneCount);
    const words = [...program, '--raft-members', ...ports.map((port) => `127.0.0.1:${port}`)];
    if (shards.length > 0) words.push('--cluster-join', `127.0.0.1:${shards[0][0].port}`);
    shards.push(ports.map((port, zone) => startNode(words, { port, zone }, temporaryDirectory())));
    // Each slot moves only once if all shards have joined first.
    for (const order of shards.length === 1 ? ['SHARD CREATE', 'SHARD PAUSE'] : [])
      await untilReply(shards[0][0], order, (text) => text === 'OK');
  }
  const [[first]] = shards;
  await until('all shards have joined', async () => (await shardsOf(first)).length === shardCount);
  await untilReply(first, 'SHARD RESUME', (text) => text === 'OK');
  await balanced(shards.flat(), shardCount);
  return shards;
}

/** Waits until the member leads its group, and all members are up. */
export async function makeLeader(member: ZonedNode): Promise<void> {
  await until(`port ${member.port} leads`, async () => {
    const info = await infoOf(member);
    if (info.raft_role === 'leader') {
      return Object.values(info).filter((row) => row.includes('state=up')).length === zoneCount;
    }
    await ask(member, 'RAFT', 'TRANSFER', `127.0.0.1:${member.port}`);
    return false;
  });
}

/** Resumes a node that was stopped, or restarts one that was killed. */
export function revive(node: ZonedNode): void {
  const { child, directory, isRunning } = node.process;
  if (isRunning) node.process.signal('SIGCONT');
  else node.process = new ServerProcess(child.spawnargs, { directory, ownsDirectory: true });
}

function startNode(
  program: readonly string[],
  { port, zone }: Pick<ZonedNode, 'port' | 'zone'>,
  directory: string,
): ZonedNode {
  const words = [
    ...program,
    '--port',
    `${port}`,
    '--bind',
    '127.0.0.1',
    '--cluster-enabled',
    'yes',
  ];
  const process = new ServerProcess(words, { directory, ownsDirectory: true });
  return { host: loopback, port, zone, process };
}

async function untilReply(node: ZonedNode, line: string, isGood: (text: string) => boolean) {
  await until(`port ${node.port} is ready, according to ${line}`, async () => {
    assert(node.process.isRunning, node.process.log);
    const reply = await ask(node, ...line.split(' '));
    return typeof reply === 'string' && isGood(reply);
  });
}

async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) ports.push(await freePort());
  return ports;
}

function newId(): string {
  return randomBytes(20).toString('hex');
}

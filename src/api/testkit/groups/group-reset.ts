/**
 * Resets a group of nodes to its initial state between tests. This works both for nodes on real
 * sockets and for nodes in the simulator.
 *
 * (1) Faults are removed and killed replicas are restarted. If every node then has its original
 *     role, client connections stay open.
 * (2) Otherwise all nodes are started again from their original files. A failover back to the
 *     original primary would leave epochs, votes and backoff timers behind for the next test.
 * (3) Cached scripts survive in both cases, because clients remember which scripts they loaded.
 * (4) Any member of a Raft group may lead, so only a change of the membership leads to (2). In
 *     a cluster of Raft groups, so does a change of the plan.
 */
import { slotCount } from '../../../common/base/crc16.ts';
import type { Runtime } from '../../../server/runtime.ts';
import { SentinelNode } from '../../../server/sentinel/node.ts';
import { Server } from '../../../server/server.ts';
import { areShardsInSync, areSlotsServed, type Member } from './members.ts';
import { isGroupWhole } from './raft-members.ts';
import { isClusterWhole } from './raft-shards.ts';

export interface ResettableNode extends Member {
  readonly isClosed: boolean;
  /** Ends pauses, delays, injected command failures and a simulated full disk. */
  clearFaults(): Promise<void>;
  restart(): Promise<void>;
  /** Stops the node without saving. */
  powerOff(): Promise<void>;
  /** Starts the node with the files that it had when it was first started. */
  reinstall(): Promise<void>;
}

export interface ResettableGroup {
  readonly nodes: readonly ResettableNode[];
  /** The result of `layoutOf` when the group was started. */
  readonly layout: string;
  /** Lets time pass until the condition holds. Resolves to false after a timeout. */
  readonly until: (isTrue: () => boolean) => Promise<boolean>;
  /** Waits until clients can use the group, as at start-up. */
  readonly becomeReady: () => Promise<void>;
}

/**
 * Restores the nodes and their roles. The caller must heal partitions before this call, and reset
 * the data after it.
 */
export async function restoreNodes(group: ResettableGroup): Promise<void> {
  const { layout, nodes } = group;
  const open = nodes.filter(({ isClosed }) => !isClosed);
  // A closed node cannot be started again. If there is such a node, the other nodes keep their
  // current roles.
  const isAcceptable = (): boolean => open.length < nodes.length || layoutOf(nodes) === layout;
  const before = open.map(({ server }) => server);
  const leadersBefore = before.filter((server) => raftOf(server)?.isLeading);
  await Promise.all(open.map((node) => node.clearFaults()));
  let isRestored = isAcceptable();
  if (isRestored) {
    for (const node of open) if (!node.isRunning) await node.restart();
    isRestored = open.length < nodes.length || (await group.until(() => isStable(nodes)));
  }
  const isKept = isRestored && isAcceptable();
  if (!isKept) {
    await Promise.all(nodes.map((node) => node.powerOff()));
    for (const node of nodes) await node.reinstall();
    await group.becomeReady();
  }
  for (const [i, { server }] of open.entries()) {
    if (raftOf(server) === undefined) keepScripts(before[i], server);
    // A Raft group keeps its scripts in its log. The leader of a new group passes them on.
    else if (!isKept && raftOf(server)?.isLeading === true) {
      const members = server.config.text('raft-members');
      const old = leadersBefore.findLast(({ config }) => config.text('raft-members') === members);
      server.event(() => keepScripts(old ?? server, server));
    }
  }
}

function raftOf(node: Runtime): Server['raft'] {
  return node instanceof Server ? node.raft : undefined;
}

/** Carries the script cache over to a restarted server; see (3) at the top of this file. */
export function keepScripts(from: Runtime, to: Runtime): void {
  if (from instanceof Server && to instanceof Server) {
    to.scripting.scripts.cache.become(from.scripting.scripts.cache);
  }
}

/**
 * Describes the state that resetting the primaries' data does not restore, such as roles and slots.
 * The result is used only for comparison.
 */
export function layoutOf(nodes: readonly Member[]): string {
  const lines = nodes.map(({ isRunning, server }) => {
    if (server instanceof SentinelNode) {
      const primaries = [...server.sentinel.state.primaries.values()];
      return primaries.map(({ currentAddress: { ip, port } }) => `${ip}:${port}`).join();
    }
    if (!(server instanceof Server)) return '';
    const { raft } = server;
    if (raft !== undefined) {
      return `${raft.import.isFollowed} ${raft.log.membership.removed} ${planOf(server)}`;
    }
    const { link } = server.replication;
    if (link !== undefined) return `${link.host}:${link.port} ${server.engine.acl.users.text}`;
    return `primary ${isRunning} ${slotsOf(server)}`;
  });
  return lines.join('\n');
}

/** Leaves out the IDs, which are different after each start. */
function planOf({ shard }: Server): string {
  const plan = shard?.state?.map?.plan;
  if (plan === undefined) return '';
  return `${plan.shards.length} ${plan.draining.length} ${plan.removed.length} ${plan.isPaused}`;
}

function slotsOf({ cluster: mode }: Server): string {
  if (mode === undefined) return '';
  const { members, myself, slots } = mode.cluster;
  let hash = 0;
  for (let slot = 0; slot < slotCount; slot++) {
    if (slots.owners[slot] === myself) hash = (Math.imul(hash, 31) + slot) | 0;
  }
  return `${members.all.length} ${myself.slots.size} ${hash}`;
}

/**
 * Returns true if the replicas are in sync, no node is suspected to be down, and no failover is in
 * progress.
 */
function isStable(nodes: readonly Member[]): boolean {
  const servers = nodes.filter((node): node is Member<Server> => node.server instanceof Server);
  if (servers[0].server.shard !== undefined) return isClusterWhole(servers);
  if (servers[0].server.raft !== undefined) return isGroupWhole(servers);
  const isCluster = servers[0].server.cluster !== undefined;
  if (!areShardsInSync(servers) || (isCluster && !areSlotsServed(servers))) return false;
  return nodes.every(({ server }) => {
    if (server instanceof SentinelNode) {
      return [...server.sentinel.state.primaries.values()].every(
        ({ failover, isDown, replicas }) =>
          failover === 'none' && !isDown && ![...replicas.values()].some((each) => each.isDown),
      );
    }
    const peers = server instanceof Server ? server.cluster?.cluster.members.all : undefined;
    return peers?.some(({ isPfailOrFail }) => isPfailOrFail) !== true;
  });
}

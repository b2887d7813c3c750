/** Reads what the drawing shows from the running nodes. Each node reports its own view. */

import { addressOf } from '../../../api/testkit/groups/state-text.ts';
import type { SimNode } from '../../../api/testkit/lab/nodes.ts';
import { counted, grouped } from '../../../common/replies/units.ts';
import { SentinelNode } from '../../../server/sentinel/node.ts';
import type { Server } from '../../../server/server.ts';
import { silenceMs } from '../../../topologies/sentinel/health.ts';
import type { ClientPicture, NodePicture } from '../model/messages.ts';
import { clientName, type Deployment } from './deployment.ts';
import { keyOfWrite } from './writer.ts';

type Details = Omit<NodePicture, 'name' | 'address' | 'state' | 'isCut'>;

/** A PING that is unanswered for this long is the start of a timeout. */
const silenceMsMin = 300;

export function nodePictures(deployment: Deployment): NodePicture[] {
  return deployment.members.map((node) => {
    const { name } = node.machine;
    const { server } = node;
    const { source, warning, ...details } =
      server instanceof SentinelNode
        ? sentinelDetails(server, deployment)
        : serverDetails(server as Server, deployment);
    const live = node.isStarted ? { ...(source && { source }), ...(warning && { warning }) } : {};
    const identity = { name, address: addressOf(node), isCut: deployment.isCut(name) };
    return { ...identity, state: stateOf(node), ...details, ...live };
  });
}

export function clientPicture(deployment: Deployment): ClientPicture {
  const { lost, writer } = deployment;
  return {
    isCut: deployment.isCut(clientName),
    targets: writer.targets.map(({ address, isUp }) => ({
      name: deployment.nameAt(address),
      isUp,
    })),
    acknowledged: writer.acknowledged.length,
    failed: writer.failed,
    lost: lost.length,
    firstLost: lost.length === 0 ? '' : keyOfWrite(lost[0]),
    problem: writer.problem,
  };
}

function stateOf({ isRunning, isStarted, machine }: SimNode): NodePicture['state'] {
  if (!isRunning) return machine.isPowered ? 'killed' : 'no power';
  if (machine.isPaused) return 'paused';
  return isStarted ? 'running' : 'starting';
}

function sentinelDetails({ sentinel }: SentinelNode, deployment: Deployment): Details {
  const [primary] = sentinel.state.primaries.values();
  if (primary === undefined) return { role: 'sentinel', facts: ['watches nothing'] };
  const { address, currentAddress, isDown, isObjectivelyDown } = primary;
  const primaryName = deployment.nameAt(currentAddress.ip);
  const details: Details = { role: 'sentinel', facts: [`primary is ${primaryName}`] };
  if (currentAddress !== address) return details;
  if (isDown) return { ...details, warning: isObjectivelyDown ? 'ODOWN' : 'SDOWN' };
  const silentMs = Math.min(silenceMs(sentinel.state, primary), primary.downAfterMs);
  if (silentMs < silenceMsMin) return details;
  return { ...details, warning: `no pong for ${(silentMs / 1000).toFixed(1)} s` };
}

function serverDetails(server: Server, deployment: Deployment): Details {
  const { cluster, engine, raft, replication } = server;
  const keys = counted(engine.keyspace.databases[0].size, 'key');
  if (raft !== undefined) {
    const { commitIndex, leader, role, term } = raft.consensus;
    const name = leader === undefined ? undefined : deployment.nameAt(raft.nameOf(leader));
    return {
      role,
      facts: [keys, `term ${term}, entry ${grouped(commitIndex)}`],
      ...(role === 'follower' && name && { source: { name, isUp: true } }),
      ...(name === undefined && { warning: 'no leader' }),
    };
  }
  const { history, link, offset } = replication;
  const isUp = link?.state === 'connected';
  const details: Details = {
    role: link === undefined ? 'primary' : 'replica',
    facts: [keys, `offset ${grouped(link === undefined ? offset : history.offset)}`],
    ...(link && { source: { name: deployment.nameAt(link.host), isUp } }),
    ...(link && !isUp && { warning: link.isSyncing ? 'syncing' : 'link down' }),
  };
  return cluster === undefined ? details : withSlots(details, server, deployment);
}

function withSlots(details: Details, { cluster: mode }: Server, { servers }: Deployment): Details {
  if (mode === undefined) return details;
  const { health, myself, slots } = mode.cluster;
  const [leaving] = slots.migratingTo.keys();
  const [arriving] = slots.importingFrom.keys();
  const warning = [
    !health.isOk && 'cluster down',
    leaving !== undefined && `migrating ${leaving}`,
    arriving !== undefined && `importing ${arriving}`,
  ].find(Boolean);
  return {
    ...details,
    facts: myself.isPrimary
      ? [...details.facts, counted(myself.slots.size, 'slot')]
      : details.facts,
    slots: myself.slots.ranges(),
    shard: servers.findIndex(
      ({ server }) => server.cluster?.cluster.myself.shardId === myself.shardId,
    ),
    ...(warning && { warning }),
  };
}

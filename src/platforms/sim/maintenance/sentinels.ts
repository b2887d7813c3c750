/** A primary with replicas, monitored by one Sentinel or by three. */
import { worldOf } from '../harness/stage.ts';
import { type DataMember, Group, primaryName, sentinelPort } from '../sentinel/group.ts';
import { serverPort } from '../simulation.ts';
import {
  commonOrders,
  type DeploymentKind,
  directivesOf,
  eraseDataFiles,
  replicationProblem,
} from './deployment.ts';

const failover = `sentinel: SENTINEL FAILOVER ${primaryName}` as const;

export const sentinelDeployment: DeploymentKind = {
  majorOrders: [failover, failover, failover, 'subject: SIGTERM', 'primary: SIGTERM'],
  minorOrders: commonOrders,
  create(scenario) {
    const lines = directivesOf(scenario).map((words) => words.join(' '));
    const group = new Group(worldOf(scenario), {
      shards: [1 + scenario.replicas],
      sentinels: 1 + 2 * scenario.variant,
      quorum: 1 + scenario.variant,
      // A restart of the primary must not cause a failover, which may lose writes.
      downAfterMs: 5000,
      serverLines: () => lines,
    });
    const { sentinels, servers, world } = group;
    const newcomer = servers[scenario.replicas];
    let isIntroduced = false;
    return {
      world,
      servers,
      members: [...servers, ...sentinels],
      get primary() {
        return group.shards[0].primary;
      },
      start: () => newcomer.machine.stop(),
      join: () => newcomer.boot(),
      erase: eraseDataFiles,
      nameOf: ({ machine }) => machine.address,
      repair() {
        // A replica that Sentinel has known and then lost would be a new fault.
        if (isIntroduced) return;
        isIntroduced = isKnown(group, newcomer) || redirectIfStranded(group, newcomer);
      },
      problem(joined) {
        for (const { machine, node } of sentinels) {
          const watched = node?.sentinel.state.primaries.get(primaryName);
          if (watched?.isFailingOver !== false) return `${machine.name} is failing over`;
          if (watched.replicas.size < joined.length - 1) return `${machine.name} lacks a replica`;
        }
        return replicationProblem(joined) ?? (group.isAgreed() ? undefined : 'no agreement');
      },
      askSentinel: (words) => group.order(sentinels[0].machine, sentinelPort, words),
    };
  },
};

/** Returns true if any Sentinel has the server on record as a replica. */
function isKnown({ sentinels }: Group, { machine }: DataMember): boolean {
  return sentinels.some(({ node }) => {
    const replicas = node?.sentinel.state.primaries.get(primaryName)?.replicas;
    return replicas?.has(`${machine.address}:${serverPort}`);
  });
}

/**
 * Sentinel discovers only the replicas of the current primary, as in Redis, so it never finds one
 * that joined just before a failover. The manual tells the operator to run REPLICAOF on that
 * replica. Returns true if the command was sent.
 */
function redirectIfStranded(group: Group, replica: DataMember): boolean {
  const primary = group.shards[0].primary?.machine.address;
  if (primary === undefined || replica.server === undefined) return false;
  const isSwitched = group.sentinels.every((sentinel) => sentinel.reportedPrimary() === primary);
  // A server that is loading refuses the command, but a connected replica has finished loading.
  const isConnected = replica.server.replication.link?.state === 'connected';
  if (!isSwitched || !isConnected || replica.follows === primary) return false;
  group.order(replica.machine, serverPort, ['REPLICAOF', primary, String(serverPort)]);
  return true;
}

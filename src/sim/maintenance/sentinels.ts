/** A primary with replicas, monitored by one Sentinel or by three. */
import { worldOf } from '../harness/stage.ts';
import { Group, primaryName, sentinelPort } from '../sentinel/group.ts';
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

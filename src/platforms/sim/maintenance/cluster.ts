/** A cluster of one shard or three. Only the first shard has replicas and data. */
import { ClusterMember } from '../cluster/member.ts';
import { bootCluster } from '../cluster/nodes-files.ts';
import { ClusterObserver } from '../cluster/observer.ts';
import { worldOf } from '../harness/stage.ts';
import {
  argsOf,
  commonOrders,
  type DeploymentKind,
  eraseDataFiles,
  primaryAmong,
  replicationProblem,
} from './deployment.ts';

const failover = 'subject: CLUSTER FAILOVER';

export const clusterDeployment: DeploymentKind = {
  majorOrders: [
    failover,
    failover,
    failover,
    'subject: CLUSTER REPLICATE $primary',
    'subject: SIGTERM',
    'primary: SIGTERM',
    'primary: SHUTDOWN FAILOVER',
  ],
  minorOrders: commonOrders,
  create(scenario) {
    const world = worldOf(scenario);
    const shards = 1 + 2 * scenario.variant;
    // A restart of the primary must not cause a failover, which may lose writes.
    const settings = { nodeTimeoutMs: 6000, appendsAlways: scenario.hasAof, syncReplicas: 0 };
    const args = [...argsOf(scenario), '--cluster-allow-replica-migration', 'no'];
    const members = Array.from({ length: shards + scenario.replicas }, (_, i) => {
      return new ClusterMember(world.addMachine(`n${i + 1}`), settings, args);
    });
    const servers = [members[0], ...members.slice(shards)];
    const observer = new ClusterObserver(members);
    const replicate = (member: ClusterMember): void =>
      member.order(({ operator }) => operator.replicate(members[0].id ?? ''));
    return {
      world,
      servers,
      members,
      get primary() {
        return primaryAmong(servers.filter(({ cluster }) => cluster?.myself.isVoter));
      },
      start() {
        bootCluster(members, { shards, replicasEach: 0 }, world.forkRandom());
        world.runUntil(() => members.every(({ server }) => server !== undefined), 10_000_000);
        for (const member of servers.slice(1, -1)) replicate(member);
      },
      join: () => replicate(servers[scenario.replicas]),
      erase: eraseDataFiles,
      nameOf: ({ server }) => server?.cluster?.cluster.myself.id ?? '',
      problem(joined) {
        const busy = members.find(({ cluster }) => cluster?.manual.isRunning);
        if (busy !== undefined) return `${busy.name} is failing over`;
        return replicationProblem(joined) ?? observer.convergenceProblem(members);
      },
    };
  },
};

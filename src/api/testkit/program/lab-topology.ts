/**
 * Starts the topology that the arguments of `starling-lab` describe: a primary with replicas, a
 * Sentinel group, a Raft group or a cluster.
 */

import { checkNumber } from '../../../host/options/check.ts';
import { optionsOf } from '../../../host/options/command-line.ts';
import { portMax } from '../groups/group-host.ts';
import type {
  RunningCluster,
  RunningNode,
  RunningRaftCluster,
  RunningRaftGroup,
  RunningReplicas,
  RunningSentinelGroup,
  RunningServer,
  StartReplicasOptions,
} from '../index.ts';
import { startCluster, startRaft, startReplicas, startSentinel } from '../index.ts';

/** A running topology. `nodes` lists its servers and then its Sentinels, in display order. */
export interface Lab {
  readonly group:
    | RunningReplicas
    | RunningSentinelGroup
    | RunningRaftGroup
    | RunningCluster
    | RunningRaftCluster;
  readonly nodes: readonly LabNode[];
}

/** A server or a Sentinel. */
export type LabNode = RunningServer | RunningNode;

export const topologies = {
  cluster: { start: startCluster, counts: ['primaries', 'replicas'] },
  raft: { start: startRaft, counts: ['members', 'shards'] },
  sentinel: { start: startSentinel, counts: ['replicas', 'sentinels', 'quorum'] },
  replicas: { start: startReplicas, counts: ['replicas'] },
} as const;

export type TopologyName = keyof typeof topologies;

export async function startLab(
  name: TopologyName,
  words: readonly string[],
  defaults: StartReplicasOptions,
): Promise<Lab & { readonly controlPort: number | undefined }> {
  const { counts, start } = topologies[name];
  const known = { numbers: ['port', 'control-port', ...counts], flags: [] };
  const { directives, numbers } = optionsOf(words, known);
  const { 'control-port': controlPort, ...options } = numbers;
  if (controlPort !== undefined) checkNumber('--control-port', controlPort, 0, portMax);
  const group: Lab['group'] = await start({
    ...defaults,
    ...options,
    directives: { ...defaults.directives, ...directives },
  });
  const sentinels = 'sentinels' in group ? (group as RunningSentinelGroup).sentinels : [];
  return {
    group,
    controlPort,
    // A cluster of Raft groups can gain and lose nodes.
    get nodes() {
      return [...group.nodes, ...sentinels];
    },
  };
}

/** Returns the primaries or the Raft leader. In a cluster, killed primaries are left out. */
export function primariesOf({ group }: Lab): readonly RunningServer[] {
  if ('leader' in group) return [group.leader];
  return 'primary' in group ? [group.primary] : group.primaries.filter((node) => node.isRunning);
}

export function replicasOf({ group }: Lab): readonly RunningServer[] {
  return 'leader' in group ? group.followers : group.replicas;
}

export function addressOf({ host, port }: Pick<RunningNode, 'host' | 'port'>): string {
  return `${host}:${port}`;
}

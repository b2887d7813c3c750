/** Starts the test kit's group for each deployment and scenario, in the simulator. */
import { clusterGroup } from '../../../api/testkit/groups/cluster.ts';
import type { Group } from '../../../api/testkit/groups/group.ts';
import type { Directives, GroupHost } from '../../../api/testkit/groups/group-host.ts';
import { raftGroup } from '../../../api/testkit/groups/raft-group.ts';
import { replicaGroup } from '../../../api/testkit/groups/replicas.ts';
import { sentinelGroup } from '../../../api/testkit/groups/sentinel-group.ts';
import type { RunName } from '../model/catalog.ts';

export type Kind = 'replicas' | 'sentinel' | 'cluster' | 'raft';

export interface Setup {
  readonly kind: Kind;
  readonly start: (host: GroupHost) => Promise<Group>;
}

/** The name under which the Sentinels know the primary. */
export const serviceName = 'mymaster';

function replicas(count: number, directives: Directives = {}): Setup {
  return { kind: 'replicas', start: (host) => replicaGroup(host, { replicas: count, directives }) };
}

const sentinel: Setup = {
  kind: 'sentinel',
  start: (host) => sentinelGroup(host, { replicas: 2, downAfter: 2000, name: serviceName }),
};
const cluster: Setup = { kind: 'cluster', start: (host) => clusterGroup(host, {}) };
const raft: Setup = { kind: 'raft', start: (host) => raftGroup(host, {}) };

export const setups: Readonly<Record<RunName, Setup>> = {
  replicas: replicas(2),
  sentinel,
  cluster,
  raft,
  // With the defaults, the link would time out after a minute, and the backlog would last longer.
  resync: replicas(1, {
    'repl-backlog-size': '16kb',
    'repl-timeout': 2,
    'repl-ping-replica-period': 1,
  }),
  'power-rdb': replicas(0, { save: [3600, 1] }),
  'power-aof': replicas(0, { appendonly: true, appendfsync: 'everysec' }),
  failover: sentinel,
  'partition-sentinel': sentinel,
  'partition-raft': raft,
  'slot-move': cluster,
};

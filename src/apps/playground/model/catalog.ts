/** The deployments and the guided scenarios that the playground offers. */

export interface Entry {
  readonly title: string;
  readonly summary: string;
  /** A page of the manual, relative to `docs/`. */
  readonly manual: string;
}

/** Deployments that the visitor operates freely. */
export const deployments = {
  replicas: {
    title: 'Replicas',
    summary:
      'A primary copies its writes to two replicas. Nothing replaces a failed primary, unless ' +
      'you send REPLICAOF NO ONE to a replica.',
    manual: 'operations/replication.md',
  },
  sentinel: {
    title: 'Sentinel',
    summary:
      'Three Sentinels watch a primary and two replicas. If the primary is silent for 2 seconds, ' +
      'they promote a replica.',
    manual: 'operations/sentinel.md',
  },
  cluster: {
    title: 'Cluster',
    summary:
      'Three primaries share the keys, and each has a replica. If a primary is silent for 2 ' +
      'seconds, the other primaries promote its replica.',
    manual: 'operations/cluster.md',
  },
  raft: {
    title: 'Raft',
    summary:
      'Three members elect a leader, which acknowledges a write only when two of them have it ' +
      'on disk. Raft mode is experimental, and Redis has no such mode.',
    manual: 'operations/raft.md',
  },
} satisfies Record<string, Entry>;

/** In the order in which they are best read. */
export const scenarios = {
  resync: {
    title: 'A replica catches up',
    summary: 'A short outage needs only a partial sync. A long one needs a full copy of the data.',
    manual: 'operations/replication.md#full-and-partial-resynchronization',
  },
  'power-rdb': {
    title: 'A power failure with snapshots',
    summary: 'A server that only saves snapshots (RDB) loses everything since the last one.',
    manual: 'operations/persistence.md#rdb-snapshots',
  },
  'power-aof': {
    title: 'A power failure with the AOF',
    summary: 'The append-only file limits the loss to about a second, or prevents it.',
    manual: 'operations/persistence.md#fsync-policy',
  },
  failover: {
    title: 'A Sentinel failover, step by step',
    summary: 'The primary dies. Follow the Sentinels from their first suspicion to a new primary.',
    manual: 'operations/sentinel.md#automatic-failover',
  },
  'partition-sentinel': {
    title: 'A partition loses writes under Sentinel',
    summary: 'The network splits, and for a while two servers act as the primary.',
    manual: 'operations/sentinel.md#network-partitions-and-data-loss',
  },
  'partition-raft': {
    title: 'The same partition under Raft',
    summary:
      'A leader without a majority acknowledges nothing, so nothing is lost. Redis has no such mode.',
    manual: 'operations/raft.md#guarantees',
  },
  'slot-move': {
    title: 'MOVED and ASK while a slot moves',
    summary: 'A cluster moves keys to another server, and tells clients where to find them.',
    manual: 'operations/cluster.md#key-by-key-migration',
  },
} satisfies Record<string, Entry>;

export type ScenarioName = keyof typeof scenarios;
export type RunName = keyof typeof deployments | ScenarioName;

export function isScenario(name: string): name is ScenarioName {
  return Object.hasOwn(scenarios, name);
}

export function isRunName(name: string): name is RunName {
  return isScenario(name) || Object.hasOwn(deployments, name);
}

export function entryOf(name: RunName): Entry {
  return isScenario(name) ? scenarios[name] : deployments[name];
}

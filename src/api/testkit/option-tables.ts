/**
 * The options that each API function accepts, with their types. `checkOptions` validates a caller's
 * options against these tables.
 */

import {
  aBoolean,
  aDuration,
  aLog,
  aNumber,
  aText,
  directivesByName,
  moduleObjects,
  type OptionRows,
  type OptionTable,
} from '../../host/options/check.ts';
import type {
  LoadOptions,
  RestartOptions,
  StartClusterOptions,
  StartRaftClusterOptions,
  StartRaftOptions,
  StartReplicasOptions,
  StartSentinelOptions,
  StartServerOptions,
  WaitOptions,
} from './index.ts';

const node: OptionRows<Omit<StartServerOptions, 'rest' | 'listen'>> = {
  directives: directivesByName,
  modules: moduleObjects,
  port: aNumber,
  log: aLog,
  keepsProcess: aBoolean,
  console: aBoolean,
};

const member = { ...node, rest: aBoolean };

const server: OptionRows<StartServerOptions> = { ...member, listen: aBoolean };

const replicas: OptionRows<StartReplicasOptions> = { ...member, replicas: aNumber };

export const serverOptions: OptionTable<StartServerOptions & { readonly thread?: boolean }> = {
  name: 'startServer',
  example: 'startServer({ port: 7000 })',
  rows: { ...server, thread: aBoolean },
};

export const forkOptions: OptionTable<StartServerOptions> = {
  name: 'fork',
  example: 'server.fork({ port: 7001 })',
  rows: server,
};

export const loadOptions: OptionTable<LoadOptions> = {
  name: 'load',
  example: "server.load('dump.rdb', { database: 1 })",
  rows: { database: aNumber, cacert: aText, cert: aText, key: aText, sni: aText },
};

export const restartOptions: OptionTable<RestartOptions> = {
  name: 'restart',
  example: 'server.restart({ disk: false })',
  rows: { disk: aBoolean },
};

export const waitOptions: OptionTable<WaitOptions> = {
  name: 'waitFor',
  example: "group.waitForPrimary({ timeout: '5 minutes' })",
  rows: { timeout: aDuration },
};

export const replicasOptions: OptionTable<StartReplicasOptions> = {
  name: 'startReplicas',
  example: 'startReplicas({ replicas: 2 })',
  rows: replicas,
  instead: { nodes: 'replicas' },
};

export const sentinelOptions: OptionTable<StartSentinelOptions> = {
  name: 'startSentinel',
  example: 'startSentinel({ sentinels: 3 })',
  rows: { ...replicas, sentinels: aNumber, quorum: aNumber, downAfter: aDuration, name: aText },
  instead: { nodes: 'replicas and sentinels' },
};

export const raftOptions: OptionTable<StartRaftOptions & StartRaftClusterOptions> = {
  name: 'startRaft',
  example: 'startRaft({ members: 3 })',
  rows: { ...member, members: aNumber, shards: aNumber },
  instead: { nodes: 'members', replicas: 'members' },
};

export const clusterOptions: OptionTable<StartClusterOptions> = {
  name: 'startCluster',
  example: 'startCluster({ primaries: 3, replicas: 1 })',
  rows: { ...node, replicas: aNumber, primaries: aNumber },
  instead: { nodes: 'primaries and replicas', shards: 'primaries' },
};

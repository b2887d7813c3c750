/** The list of all INFO sections, in output order. */
import { commandSections, hotkeysSection } from '../../database/engine/info/command-sections.ts';
import type { InfoSection } from '../../database/engine/info/info.ts';
import { keysizesSection } from '../../database/engine/info/keysizes-section.ts';
import { keyspaceSection } from '../../database/engine/info/keyspace-section.ts';
import { modulesSection } from '../../database/engine/modules.ts';
import { registeredTypes } from '../../database/types/registry.ts';
import * as deferredShardStatus from '../../topologies/shards/admin/status.ts';
import type { Server } from '../server.ts';
import { clientsSection } from './clients.ts';
import { configSection } from './config.ts';
import { memorySection } from './memory.ts';
import { persistenceSection } from './persistence.ts';
import { cpuSection, serverSection } from './process.ts';
import { replicationSection } from './replication.ts';
import { debugSection, statsSection } from './stats.ts';
import { threadsSection } from './threads.ts';

export function infoSections(server: Server): InfoSection[] {
  return [
    serverSection(server),
    clientsSection(server),
    memorySection(server),
    persistenceSection(server),
    statsSection(server, server),
    replicationSection(server),
    cpuSection(server),
    hotkeysSection(server.engine),
    modulesSection(server.engine.registry),
    ...commandSections(server.engine),
    threadsSection(server),
    {
      names: ['kept'],
      title: 'Kept',
      // It reads the directory, so monitoring must not get it with `INFO all`.
      shown: 'named',
      fields: () =>
        server.directory
          .kept()
          .map(({ cause, name, sizeBytes, time }, i) => [
            `kept${i}`,
            `cause=${cause},time=${time},bytes=${sizeBytes},name=${name.replace(/[\r\n]/g, '?')}`,
          ]),
    },
    {
      names: ['cluster'],
      title: 'Cluster',
      shown: 'default',
      fields: () => [['cluster_enabled', server.engine.isClusterMode ? 1 : 0]],
    },
    {
      names: ['raft'],
      title: 'Raft',
      shown: server.raft === undefined ? 'named' : 'default',
      fields: () => [
        ...(server.raft?.infoFields ?? [['raft_enabled', 0] as const]),
        ...(server.shard === undefined ? [] : deferredShardStatus.infoFields(server.shard)),
      ],
    },
    keyspaceSection(server.engine.keyspace),
    keysizesSection(server.engine.keyspace),
    ...registeredTypes.flatMap((type) => type.infoSections?.(server.engine) ?? []),
    configSection(server),
    debugSection(server),
  ];
}

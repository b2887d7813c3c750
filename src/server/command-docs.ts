/**
 * Collects the COMMAND DOCS entries of a data server and of a Sentinel. Import this file only with
 * `import * as deferred`, so that start-up does not build the docs.
 */

import { docs } from '../database/commands/docs.ts';
import type { CommandDoc } from '../database/engine/command-doc.ts';
import { dumpDocs } from '../database/persistence/dump-docs.ts';
import { functionDocs } from '../database/scripting/function-docs.ts';
import { scriptDocs } from '../database/scripting/script-docs.ts';
import { registeredTypes } from '../database/types/registry.ts';
import { clusterDocs } from '../topologies/cluster/docs.ts';
import { migrateDocs } from '../topologies/cluster/migrate-docs.ts';
import { raftDocs } from '../topologies/raft/admin/docs.ts';
import { replicationDocs } from '../topologies/replication/commands/docs.ts';
import { replicationCommandDocs } from '../topologies/replication/commands/replication-command-docs.ts';
import { sentinelDocs } from '../topologies/sentinel/docs.ts';
import { shardDocs } from '../topologies/shards/admin/docs.ts';
import { backupDocs } from './services/backup/docs.ts';
import { journalDocs } from './services/journal/docs.ts';

export function docsOfDataServer(): Readonly<Record<string, CommandDoc>> {
  return {
    ...docs,
    // The minifier of webpack 5.114.1 inlines a call of `typeDocs` here as a syntax error.
    ...Object.fromEntries(registeredTypes.flatMap((type) => Object.entries(type.docs()))),
    ...clusterDocs,
    ...dumpDocs,
    ...migrateDocs,
    ...raftDocs,
    ...shardDocs,
    ...replicationDocs,
    ...replicationCommandDocs,
    ...scriptDocs,
    ...functionDocs,
    ...journalDocs,
    ...backupDocs,
  };
}

export function docsOfSentinel(): Readonly<Record<string, CommandDoc>> {
  return { ...docs, ...sentinelDocs, ...journalDocs };
}

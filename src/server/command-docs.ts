/**
 * Collects the COMMAND DOCS entries of a data server and of a Sentinel. Import this file only with
 * `import * as deferred`, so that start-up does not build the docs.
 */
import { clusterDocs } from '../cluster/docs.ts';
import { migrateDocs } from '../cluster/migrate-docs.ts';
import { docs } from '../commands/docs.ts';
import type { CommandDoc } from '../engine/command-doc.ts';
import { dumpDocs } from '../persistence/dump-docs.ts';
import { raftDocs } from '../raft/admin/docs.ts';
import { replicationDocs } from '../replication/commands/docs.ts';
import { replicationCommandDocs } from '../replication/commands/replication-command-docs.ts';
import { functionDocs } from '../scripting/function-docs.ts';
import { scriptDocs } from '../scripting/script-docs.ts';
import { sentinelDocs } from '../sentinel/docs.ts';
import { backupDocs } from '../services/backup/docs.ts';
import { journalDocs } from '../services/journal/docs.ts';
import { shardDocs } from '../shards/admin/docs.ts';
import { registeredTypes } from '../types/registry.ts';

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

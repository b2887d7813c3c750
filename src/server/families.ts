/**
 * Lists all command families of a data server. A family is a group of related commands, such as the
 * hash commands.
 */

import { aclFamily } from '../database/commands/acl/acl.ts';
import { bitmapCommands } from '../database/commands/bitmap/bitmap.ts';
import { connectionCommands } from '../database/commands/connection/connection.ts';
import { databaseCommands, genericCommands } from '../database/commands/generic/generic.ts';
import { geoCommands } from '../database/commands/geo/geo.ts';
import { hashCommands } from '../database/commands/hash/hash.ts';
import { replyHelp } from '../database/commands/help.ts';
import { hyperloglogCommands } from '../database/commands/hyperloglog/hyperloglog.ts';
import { listCommands } from '../database/commands/list/list.ts';
import { pubsubCommands } from '../database/commands/pubsub/pubsub.ts';
import { commandFamily } from '../database/commands/server/command.ts';
import { configFamily } from '../database/commands/server/config.ts';
import { debugFamily } from '../database/commands/server/debug.ts';
import { hotkeysFamily } from '../database/commands/server/hotkeys.ts';
import { infoFamily } from '../database/commands/server/info.ts';
import { latencyCommands } from '../database/commands/server/latency.ts';
import { memoryFamily } from '../database/commands/server/memory.ts';
import { monitorCommands } from '../database/commands/server/monitor.ts';
import { serverFamily } from '../database/commands/server/server.ts';
import { commandlogCommands, slowlogCommands } from '../database/commands/server/slowlog.ts';
import { setCommands } from '../database/commands/set/set.ts';
import { sortedSetCommands } from '../database/commands/sorted-set/sorted-set.ts';
import { streamCommands } from '../database/commands/stream/stream.ts';
import { stringCommands } from '../database/commands/string/string.ts';
import { transactionCommands } from '../database/commands/transactions/transactions.ts';
import type { CommandDefinition } from '../database/engine/command.ts';
import type { InfoSection } from '../database/engine/info/info.ts';
import { shareFamilies } from '../database/engine/registry/registry.ts';
import { dumpFamily } from '../database/persistence/dump-commands.ts';
import { decodeLibraries, encodeLibraries } from '../database/persistence/rdb/library-payload.ts';
import { portableLibraries } from '../database/persistence/rdb/portable-payload.ts';
import { functionFamily } from '../database/scripting/function-commands.ts';
import { scriptFamily } from '../database/scripting/script-commands.ts';
import { commandsOf, registeredTypes } from '../database/types/registry.ts';
import { clusterFamily } from '../topologies/cluster/commands.ts';
import { migrateFamily } from '../topologies/cluster/migrate.ts';
import { raftFamily } from '../topologies/raft/admin/commands.ts';
import { discoveryFamily } from '../topologies/raft/discovery/commands.ts';
import type { Raft } from '../topologies/raft/raft.ts';
import { replicationFamily } from '../topologies/replication/commands/commands.ts';
import { ServerReplication } from '../topologies/replication/commands/machine.ts';
import { replicationCommandFamily } from '../topologies/replication/commands/replication-command.ts';
import { shardCommands } from '../topologies/shards/admin/commands.ts';
import { ServerAcl } from './acl-file.ts';
import { debugDropPackets, debugKillLink } from './cluster/debug.ts';
import * as deferredDocs from './command-docs.ts';
import { ServerConfig } from './config-machine.ts';
import { debugLoadLog } from './debug-load-log.ts';
import { ServerDebug } from './debug-machine.ts';
import { debugChangeId, debugReload, debugReplicate } from './debug-reload.ts';
import { bufferMetrics } from './info/buffers.ts';
import { infoSections } from './info/sections.ts';
import type { Server } from './server.ts';
import { ServerCommands } from './server-machine.ts';
import { backupFamily } from './services/backup/commands.ts';
import { journalFamily } from './services/journal/commands.ts';
import { eventsOf } from './services/journal/events.ts';
import { serverJournal } from './services/journal/journals.ts';

export const families: readonly (readonly CommandDefinition[])[] = [
  bitmapCommands,
  commandFamily(() => deferredDocs.docsOfDataServer()),
  connectionCommands,
  databaseCommands,
  genericCommands,
  hyperloglogCommands,
  latencyCommands,
  listCommands,
  commandlogCommands,
  slowlogCommands,
  sortedSetCommands,
  geoCommands,
  hashCommands,
  setCommands,
  monitorCommands,
  streamCommands,
  stringCommands,
  pubsubCommands,
  transactionCommands,
  ...registeredTypes.map(commandsOf),
];

shareFamilies(families);

/**
 * Returns the families that control the server itself. They are created before the server exists,
 * so each command calls `server` to get the server when it runs.
 */
export function adminFamilies(server: () => Server): (readonly CommandDefinition[])[] {
  let sections: readonly InfoSection[] | undefined;
  return [
    aclFamily(new ServerAcl(server, () => server().directory.disk)),
    backupFamily(() => server().backups),
    clusterFamily(
      () => server().cluster,
      () => server().cluster ?? server().shard?.routing,
    ),
    configFamily(new ServerConfig(server)),
    dumpFamily(),
    debugFamily(new ServerDebug(server), {
      'change-repl-id': debugChangeId(server),
      clusterlink: debugKillLink(server),
      'drop-cluster-packet-filter': debugDropPackets(server),
      loadaof: debugLoadLog(server),
      reload: debugReload(server),
      replicate: debugReplicate(server),
    }),
    hotkeysFamily({
      cpu: () => server().platform.host.cpu(),
      ownsSlots() {
        const cluster = (server().cluster ?? server().shard?.routing)?.cluster;
        if (cluster === undefined) return undefined;
        const { myself, slots } = cluster;
        return (slot) => slots.owners[slot] === myself.head;
      },
    }),
    infoFamily(({ isSentinelClient }) => {
      const { raft } = server().engine.gates;
      if (isSentinelClient && raft !== undefined) return raft.sentinelSections();
      sections ??= infoSections(server());
      return sections;
    }),
    journalFamily((query) => {
      return eventsOf(server(), serverJournal(server()), query);
    }),
    memoryFamily({
      figures: () => server().memory.figures(),
      buffers: () => bufferMetrics(server()),
      purge: () => server().memoryReturn.purge(),
    }),
    migrateFamily(() => server().migration),
    replicationCommandFamily(() => server().replication),
    raftFamily(() => server().raft),
    replicationFamily(new ServerReplication(server)),
    functionFamily(
      {
        runner: () => server().scripting.runner,
        functions: () => server().scripting.functions,
        codec: { encode: encodeLibraries, decode: decodeLibraries, portable: portableLibraries },
      },
      replyHelp,
    ),
    scriptFamily(
      {
        runner: () => server().scripting.runner,
        scripts: () => server().scripting.scripts,
        debuggers: () => server().scripting.debuggers,
      },
      replyHelp,
    ),
    serverFamily(new ServerCommands(server)),
  ];
}

/** Outside Raft mode SENTINEL must stay unknown, because clients use that to detect a Sentinel. */
export function raftModeCommands(server: () => Server): CommandDefinition[] {
  return [
    ...discoveryFamily(() => (server().raft as Raft).discovery),
    ...shardCommands(() => server().shard),
  ];
}

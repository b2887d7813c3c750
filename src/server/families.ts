/**
 * Lists all command families of a data server. A family is a group of related commands, such as the
 * hash commands.
 */

import { clusterFamily } from '../cluster/commands.ts';
import { migrateFamily } from '../cluster/migrate.ts';
import { aclFamily } from '../commands/acl/acl.ts';
import { bitmapCommands } from '../commands/bitmap/bitmap.ts';
import { connectionCommands } from '../commands/connection/connection.ts';
import { databaseCommands, genericCommands } from '../commands/generic/generic.ts';
import { geoCommands } from '../commands/geo/geo.ts';
import { hashCommands } from '../commands/hash/hash.ts';
import { replyHelp } from '../commands/help.ts';
import { hyperloglogCommands } from '../commands/hyperloglog/hyperloglog.ts';
import { listCommands } from '../commands/list/list.ts';
import { pubsubCommands } from '../commands/pubsub/pubsub.ts';
import { commandFamily } from '../commands/server/command.ts';
import { configFamily } from '../commands/server/config.ts';
import { debugFamily } from '../commands/server/debug.ts';
import { hotkeysFamily } from '../commands/server/hotkeys.ts';
import { infoFamily } from '../commands/server/info.ts';
import { latencyCommands } from '../commands/server/latency.ts';
import { memoryFamily } from '../commands/server/memory.ts';
import { monitorCommands } from '../commands/server/monitor.ts';
import { serverFamily } from '../commands/server/server.ts';
import { commandlogCommands, slowlogCommands } from '../commands/server/slowlog.ts';
import { setCommands } from '../commands/set/set.ts';
import { sortedSetCommands } from '../commands/sorted-set/sorted-set.ts';
import { streamCommands } from '../commands/stream/stream.ts';
import { stringCommands } from '../commands/string/string.ts';
import { transactionCommands } from '../commands/transactions/transactions.ts';
import type { CommandDefinition } from '../engine/command.ts';
import type { InfoSection } from '../engine/info/info.ts';
import { shareFamilies } from '../engine/registry/registry.ts';
import { dumpFamily } from '../persistence/dump-commands.ts';
import { decodeLibraries, encodeLibraries } from '../persistence/rdb/library-payload.ts';
import { portablePayload } from '../persistence/rdb/portable-payload.ts';
import { raftFamily } from '../raft/admin/commands.ts';
import { discoveryFamily } from '../raft/discovery/commands.ts';
import type { Raft } from '../raft/raft.ts';
import { replicationFamily } from '../replication/commands/commands.ts';
import { ServerReplication } from '../replication/commands/machine.ts';
import { replicationCommandFamily } from '../replication/commands/replication-command.ts';
import { functionFamily } from '../scripting/function-commands.ts';
import { scriptFamily } from '../scripting/script-commands.ts';
import { backupFamily } from '../services/backup/commands.ts';
import { journalFamily } from '../services/journal/commands.ts';
import { eventsOf } from '../services/journal/events.ts';
import { serverJournal } from '../services/journal/journals.ts';
import { shardCommands } from '../shards/admin/commands.ts';
import { commandsOf, registeredTypes } from '../types/registry.ts';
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
        codec: { encode: encodeLibraries, decode: decodeLibraries, portable: portablePayload },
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

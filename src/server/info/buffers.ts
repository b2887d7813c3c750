/** Registers the buffers of a data server in its memory account, and reports their sizes. */
import { memoryOf } from '../../database/engine/client-line.ts';
import type { BufferMetrics } from '../../database/engine/stats/memory-stats.ts';
import type { Server } from '../server.ts';

export function registerBuffers(server: Server): void {
  const { clientMemory, config } = server;
  const { account } = server.engine;
  account.register({
    bytes: () => clientBytes(server),
    limited: {
      bytes: () => clientMemory.limitedBytes,
      exemptBytes: () => clientMemory.exemptBytes,
    },
  });
  let backlogBytesMax = 0;
  config.watch(['repl-backlog-size'], () => {
    backlogBytesMax = config.integer('repl-backlog-size');
  });
  account.register({
    bytes: () => server.replication.history.backlog?.heldBytes ?? 0,
    // Evicting keys for output beyond the backlog would only add DEL commands to that output.
    limited: {
      bytes() {
        const { backlog } = server.replication.history;
        return backlog === undefined ? 0 : Math.min(backlog.end - backlog.start, backlogBytesMax);
      },
      exemptBytes: () => replicaOutputBytes(server),
    },
  });
  account.register({ bytes: () => server.aof.bufferBytes });
  account.register({ bytes: () => server.replication.link?.syncBuffer.length ?? 0 });
  account.register({ bytes: () => server.replication.ledger.heldBytes });
  const { functions, scripts } = server.scripting;
  account.register({ bytes: () => scripts.cache.textBytes + functions.functions.textBytes });
  account.register({ bytes: () => backupBufferBytes(server) });
  account.register({ bytes: () => raftBufferBytes(server) });
  const { cluster } = server;
  if (cluster === undefined) return;
  account.register({ bytes: () => cluster.bus.heldBytes });
  account.register({ bytes: () => cluster.ends.buffers.input + cluster.ends.buffers.output });
}

/** The buffers of all clients and of the primary, plus an estimate per session. */
export function clientBytes({ clientMemory, clients, engine, replication }: Server): number {
  clients.countChanged();
  const primary = replication.link?.session;
  const isConnected = primary !== undefined && engine.sessions.has(primary.id);
  return clientMemory.bytes + (isConnected ? memoryOf(primary) : 0);
}

/** INFO and MEMORY both report these figures, so they cannot disagree. */
export function bufferMetrics(server: Server): BufferMetrics {
  const { aof, cluster, replication, scripting } = server;
  const replicas = replicaOutputBytes(server);
  return {
    backlog: (replication.history.backlog?.heldBytes ?? 0) - replicas,
    replicas,
    fullSync: replication.link?.syncBuffer.length ?? 0,
    clusterLinks: cluster?.bus.heldBytes ?? 0,
    aof: aof.bufferBytes,
    backups: backupBufferBytes(server),
    raft: raftBufferBytes(server),
    scripts: scripting.scripts.cache.textBytes,
    functions: scripting.functions.functions.textBytes,
  };
}

function backupBufferBytes({ backups }: Server): number {
  return backups.bufferedBytes + (backups.sender?.unsentBytes ?? 0);
}

function raftBufferBytes({ raft, shard }: Server): number {
  if (raft === undefined) return 0;
  let bytes = raft.log.cacheBytes + raft.router.inputBytes;
  for (const channel of raft.transport.peers.channels) bytes += channel.heldBytes;
  return bytes + (shard?.outbox.bytes ?? 0) + (shard?.leader?.moves.export?.heldBytes ?? 0);
}

function replicaOutputBytes({ config, replication }: Server): number {
  const held = replication.history.backlog?.heldBytes ?? 0;
  const beyond = Math.max(0, held - config.integer('repl-backlog-size'));
  return replication.replicas.count > 0 ? beyond : 0;
}

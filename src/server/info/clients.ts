/** The Clients section of INFO. */
import type { Engine } from '../../database/engine/engine.ts';
import { standingRefusal } from '../../database/engine/gates/standing.ts';
import type { InfoField, InfoSection } from '../../database/engine/info/info.ts';
import type { PauseReason } from '../../database/engine/pause.ts';
import type { Runtime } from '../runtime.ts';

const pauseReasons: Readonly<Record<PauseReason, string>> = {
  client: 'client_pause',
  shutdown: 'shutdown_in_progress',
  failover: 'failover_in_progress',
  restart: 'waiting_for_replicas',
  aof: 'waiting_for_aof',
  snapshot: 'raft_snapshot_late',
  handover: 'backup_handover',
};

export function clientsSection(node: Runtime): InfoSection {
  return {
    names: ['clients'],
    title: 'Clients',
    shown: 'default',
    fields: () => {
      const { clients, config, engine, peers } = node;
      const { blocking, sessions, waits } = engine;
      const { nowMs } = engine.keyspace;
      // The tick notes the buffers of every client once a second.
      const own = engine.running?.carrier;
      const ownInput = own === undefined ? 0 : own.queryBytes + own.queryFreeBytes;
      const inputMax = Math.max(engine.stats.inputPeak.at(nowMs), ownInput);
      const outputMax = Math.max(engine.stats.outputPeak.at(nowMs), own?.outputBytes ?? 0);
      clients.countChanged();
      return [
        ['connected_clients', sessions.size - peers.replicas - clients.adopted],
        ['cluster_connections', peers.busConnections],
        ['maxclients', config.integer('maxclients')],
        ['client_recent_max_input_buffer', inputMax],
        ['client_recent_max_output_buffer', outputMax],
        ['blocked_clients', blocking.count + waits.count('blocked')],
        ['tracking_clients', engine.tracking.clients],
        ['pubsub_clients', engine.pubsub.clients],
        ['watching_clients', engine.watched.watchers],
        ['clients_in_timeout_table', blocking.timedCount],
        ['active_clients', node.clientMemory.active.at(nowMs)],
        ['total_watched_keys', engine.watched.keys],
        ['total_blocking_keys', blocking.keyCount],
        ['total_blocking_keys_on_nokey', blocking.neededKeyCount],
        ...pauseFields(engine),
        ['waiting_clients', waits.count('waiting')],
        ['read_refusal', refusalText(standingRefusal(engine, false))],
        ['write_refusal', refusalText(standingRefusal(engine, true))],
      ];
    },
  };
}

/** Returns the first sentence. Clients read a value with `,` or `=` as a list. */
function refusalText(error = 'none'): string {
  return error
    .split(/\.(?: |$)/)[0]
    .replaceAll(',', ';')
    .replace(/[^ -<>-~]/g, '?');
}

/** Valkey's pause fields. */
function pauseFields({
  keyspace: { nowMs },
  pause,
}: Pick<Engine, 'keyspace' | 'pause'>): InfoField[] {
  const period = pause.strongest(nowMs);
  return [
    ['paused_reason', period === undefined ? 'none' : pauseReasons[period.reason]],
    ['paused_actions', period?.scope ?? 'none'],
    ['paused_timeout_milliseconds', period === undefined ? 0 : period.untilMs - nowMs],
  ];
}

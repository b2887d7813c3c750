/**
 * The Memory section of INFO. The `allocator_*` fields describe the arena, which is the memory
 * outside the JavaScript heap that holds the data set. Lua objects live on the JavaScript heap,
 * where they cannot be measured separately, so the script fields count only source code.
 */
import {
  humanBytes,
  type InfoField,
  type InfoSection,
  percent,
  ratio,
} from '../../database/engine/info/info.ts';
import type { BufferMetrics, MemoryMetrics } from '../../database/engine/stats/memory-stats.ts';
import type { Server } from '../server.ts';
import { bufferMetrics } from './buffers.ts';

export function memorySection(server: Server): InfoSection {
  return {
    names: ['memory'],
    title: 'Memory',
    shown: 'default',
    fields: () => {
      const figures = server.memory.figures();
      const sizes = bufferMetrics(server);
      return [
        ...usage(figures),
        ...scripts(server, sizes),
        ...limits(server),
        ...fragmentation(figures),
        ...buffers(server, figures, sizes),
        ['mem_backup_buffers', sizes.backups],
        ['mem_raft_buffers', sizes.raft],
        ['mem_early_writes', server.replication.firstWrites.early.heldBytes],
        ['mem_index_free', figures.unaccounted.indexes],
        ['mem_runtime_code', figures.unaccounted.code],
        ['mem_runtime_heap', figures.unaccounted.heap],
        ['mem_runtime_other', figures.unaccounted.other],
        ['mem_not_counted_for_evict_peak', server.memory.exemptPeakBytes],
        ['allocator_discards_pages', server.platform.host.discardPages === undefined ? 0 : 1],
        ['memory_pressure_ms', Math.round(server.memoryPressure.spentUs / 1000)],
        ['memory_limit_bytes', server.platform.host.memoryLimitBytes()],
        ['memory_limit_used_bytes', server.platform.host.memoryChargedBytes()],
        ['maxmemory_automatic', server.automaticLimit.limitBytes],
      ];
    },
  };
}

function usage(figures: MemoryMetrics): InfoField[] {
  const { active, arena, dataset, mapped, overhead, peak } = figures;
  const { resident, startup, system, used } = figures;
  return [
    ['used_memory', used],
    ['used_memory_human', humanBytes(used)],
    ['used_memory_rss', resident],
    ['used_memory_rss_human', humanBytes(resident)],
    ['used_memory_peak', peak],
    ['used_memory_peak_human', humanBytes(peak)],
    ['used_memory_peak_time', Math.floor(figures.peakAtMs / 1000)],
    ['used_memory_peak_perc', `${percent(used, peak)}%`],
    ['used_memory_overhead', overhead],
    ['used_memory_startup', startup],
    ['used_memory_dataset', dataset],
    ['used_memory_dataset_perc', `${percent(dataset, used - startup)}%`],
    ['allocator_allocated', arena],
    ['allocator_active', active],
    ['allocator_resident', mapped],
    // "Muzzy" (lazily purged) pages exist in jemalloc but not in the arena.
    ['allocator_muzzy', 0],
    ['total_system_memory', system],
    ['total_system_memory_human', humanBytes(system)],
  ];
}

function scripts({ scripting }: Server, sizes: BufferMetrics): InfoField[] {
  const { cache } = scripting.scripts;
  const { functions } = scripting.functions;
  const { functions: functionBytes, scripts: scriptBytes } = sizes;
  return [
    ['used_memory_lua', 0],
    ['used_memory_vm_eval', 0],
    ['used_memory_lua_human', humanBytes(0)],
    ['used_memory_scripts_eval', scriptBytes],
    ['number_of_cached_scripts', cache.size],
    ['number_of_functions', functions.functionCount],
    ['number_of_libraries', functions.libraries.size],
    ['used_memory_vm_functions', 0],
    ['used_memory_vm_total', 0],
    ['used_memory_vm_total_human', humanBytes(0)],
    ['used_memory_functions', functionBytes],
    ['used_memory_scripts', scriptBytes + functionBytes],
    ['used_memory_scripts_human', humanBytes(scriptBytes + functionBytes)],
  ];
}

function limits({ config }: Server): InfoField[] {
  const maxMemory = config.integer('maxmemory');
  return [
    ['maxmemory', maxMemory],
    ['maxmemory_human', humanBytes(maxMemory)],
    ['maxmemory_policy', config.enumeration('maxmemory-policy')],
  ];
}

function fragmentation({ active, arena, mapped, resident, used }: MemoryMetrics): InfoField[] {
  return [
    ['allocator_frag_ratio', ratio(active, arena)],
    ['allocator_frag_bytes', active - arena],
    ['allocator_rss_ratio', ratio(mapped, active)],
    ['allocator_rss_bytes', mapped - active],
    ['rss_overhead_ratio', ratio(resident, mapped)],
    ['rss_overhead_bytes', resident - mapped],
    ['mem_fragmentation_ratio', ratio(resident, used)],
    ['mem_fragmentation_bytes', resident - used],
  ];
}

function buffers(server: Server, { clients }: MemoryMetrics, sizes: BufferMetrics): InfoField[] {
  const { activeDefrag, cluster, engine } = server;
  const { reclaimer } = engine.keyspace;
  const migrations = cluster?.ends.buffers;
  return [
    ['mem_not_counted_for_evict', engine.account.exemptBytes],
    ['mem_replication_backlog', sizes.backlog],
    ['mem_total_replication_buffers', sizes.backlog + sizes.replicas + sizes.fullSync],
    ['mem_replica_full_sync_buffer', sizes.fullSync],
    ['mem_clients_slaves', sizes.replicas],
    ['mem_clients_normal', clients],
    // Replies are always copied: no output buffer refers to a value.
    ['mem_clients_normal_shared', 0],
    ['mem_clients_normal_unshared', 0],
    ['mem_cluster_slot_migration_output_buffer', migrations?.output ?? 0],
    ['mem_cluster_slot_migration_input_buffer', migrations?.input ?? 0],
    ['mem_cluster_slot_migration_input_buffer_peak', migrations?.inputPeak ?? 0],
    ['mem_cluster_links', sizes.clusterLinks],
    ['mem_aof_buffer', sizes.aof],
    ['mem_allocator', 'starling-arena'],
    // Always 0: a hash table grows one segment at a time, so rehashing needs no second table.
    ['mem_overhead_db_hashtable_rehashing', 0],
    ['active_defrag_running', activeDefrag.cpuPercent],
    ['lazyfree_pending_objects', reclaimer.pendingObjects],
    ['lazyfreed_objects', reclaimer.freedObjects],
  ];
}

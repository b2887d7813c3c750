/**
 * The fields of Redis that Starling does not measure, with the reasons. The manual is generated
 * from this list, and test/compat/reports fails for any other field that is missing or constant.
 */

export interface Unmeasured {
  /** Each is the name of a report, followed by the name of a field. */
  readonly fields: readonly string[];
  readonly is: 'always 0' | 'absent' | 'omitted while 0';
  readonly reason: string;
}

function of(report: string, names: string): string[] {
  return names
    .trim()
    .split(/\s+/)
    .map((name) => `${report} ${name}`);
}

export const unmeasuredFields: readonly Unmeasured[] = [
  {
    fields: [
      ...of(
        'INFO',
        `used_memory_lua used_memory_lua_human used_memory_vm_eval used_memory_vm_functions
         used_memory_vm_total used_memory_vm_total_human`,
      ),
      'MEMORY STATS script.VMs',
    ],
    is: 'always 0',
    reason:
      'Lua has no heap of its own. Its objects are on the JavaScript heap, which `mem_runtime_heap` measures',
  },
  {
    fields: of(
      'INFO',
      'allocator_allocated_lua allocator_active_lua allocator_resident_lua allocator_frag_bytes_lua',
    ),
    is: 'absent',
    reason: 'Lua has no allocator of its own',
  },
  {
    fields: ['INFO allocator_muzzy', 'MEMORY STATS allocator.muzzy'],
    is: 'always 0',
    reason: 'Only jemalloc has such pages',
  },
  {
    fields: [
      'INFO mem_overhead_db_hashtable_rehashing',
      ...of('MEMORY STATS', 'overhead.db.hashtable.rehashing db.dict.rehashing.count'),
    ],
    is: 'always 0',
    reason: 'A hash table grows one segment at a time, without a second table',
  },
  {
    fields: [
      ...of('INFO', 'mem_clients_normal_shared mem_clients_normal_unshared'),
      ...of('MEMORY STATS', 'clients.normal.shared clients.normal.unshared'),
      ...of('CLIENT LIST', 'omem-shared omem-unshared'),
    ],
    is: 'always 0',
    reason: 'A reply never refers to a stored value. It is a copy, which `omem` includes',
  },
  {
    fields: ['INFO current_cow_size_age'],
    is: 'always 0',
    reason: '`current_cow_size` is read when INFO runs',
  },
  {
    fields: of('INFO', 'module_fork_in_progress module_fork_last_cow_size'),
    is: 'always 0',
    reason: 'Modules cannot fork',
  },
  {
    fields: of('INFO', 'used_cpu_sys_children used_cpu_user_children'),
    is: 'always 0',
    reason:
      'Snapshots run in threads, which count toward `used_cpu_sys` and `used_cpu_user`. Only a Sentinel, which starts processes for its scripts, reports more than 0',
  },
  {
    fields: ['running', 'current_job_keys', 'current_job_trimmed']
      .map((name) => `CLUSTER INFO cluster_slot_migration_active_trim_${name}`)
      .concat(
        ['started', 'completed', 'cancelled'].map(
          (name) => `CLUSTER INFO cluster_slot_migration_stats_active_trim_${name}`,
        ),
      ),
    is: 'absent',
    reason: 'The keys of a migrated slot are deleted without trim jobs',
  },
  {
    fields: ['INFO db* subexpiry'],
    is: 'omitted while 0',
    reason: 'Parsers that were written for Redis 7.2 expect three values in this line',
  },
];

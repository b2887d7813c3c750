/**
 * The HELP text of each Prometheus metric. Each line of the two lists below holds a metric's name
 * without its prefix, a space, and the text.
 */

const redisRows = `
up 1 if the server executes commands, 0 while it replies BUSY because a script is running
instance_info Version, role and identity of the server, in labels
start_time_seconds Unix time at which the server started
uptime_in_seconds Time since the server started
process_id Process ID of the server
hz Current frequency of background tasks
configured_hz Configured frequency of background tasks
io_threads_active 1 if I/O threads are in use
config_maxclients Value of the maxclients directive
config_maxmemory Value of the maxmemory directive, in bytes
config_io_threads Value of the io-threads directive

connected_clients Client connections, excluding replicas
blocked_clients Clients waiting in a blocking command
max_clients Maximum number of client connections
tracking_clients Clients that use client-side caching
clients_in_timeout_table Blocked clients that have a timeout
pubsub_clients Clients in Pub/Sub mode
watching_clients Clients that watch at least one key
total_watched_keys Keys being watched
total_blocking_keys Keys on which clients are blocked
total_blocking_keys_on_nokey Keys whose deletion would unblock a client
client_recent_max_output_buffer_bytes Largest recent client output buffer
client_recent_max_input_buffer_bytes Largest recent client query buffer
connections_received_total Connections accepted
rejected_connections_total Connections rejected by maxclients or protected mode
client_query_buffer_limit_disconnections_total Clients disconnected by the query buffer limit
client_output_buffer_limit_disconnections_total Clients disconnected by an output buffer limit
evicted_clients_total Clients disconnected by maxmemory-clients
reply_buffer_shrinks_total Times that a reply buffer was shrunk
reply_buffer_expands_total Times that a reply buffer was expanded
acl_access_denied_auth_total Failed authentication attempts
acl_access_denied_cmd_total Commands denied by an ACL command rule
acl_access_denied_key_total Commands denied by an ACL key rule
acl_access_denied_channel_total Commands denied by an ACL channel rule

allocator_active_bytes Memory in the allocator's active pages
allocator_allocated_bytes Memory handed out by the allocator
allocator_resident_bytes Resident memory of the allocator
allocator_frag_ratio Active memory divided by allocated memory
allocator_frag_bytes Active memory minus allocated memory
allocator_rss_ratio Resident allocator memory divided by active memory
allocator_rss_bytes Resident allocator memory minus active memory
memory_used_bytes Memory in use for data and buffers
memory_used_rss_bytes Resident set size of the process
memory_used_peak_bytes Peak memory in use
memory_used_lua_bytes Memory of the Lua interpreter for EVAL
memory_used_vm_eval_bytes Memory of the Lua interpreter for EVAL
memory_used_vm_functions_bytes Memory of the Lua interpreter for functions
memory_used_vm_total Memory of all Lua interpreters, in bytes
memory_used_scripts_eval_bytes Memory of cached EVAL scripts
memory_used_functions_bytes Memory of function libraries
memory_used_scripts_bytes Memory of cached scripts and function libraries
memory_used_overhead_bytes Memory in use for anything other than data
memory_used_startup_bytes Memory in use at start-up
memory_used_dataset_bytes Memory in use for data
memory_max_bytes Memory limit; 0 means none
total_system_memory_bytes Physical memory of the host
mem_fragmentation_ratio Resident set size divided by memory in use
mem_fragmentation_bytes Resident set size minus memory in use
mem_clients_slaves Memory of replica connections, in bytes
mem_clients_normal Memory of client connections, in bytes
mem_cluster_links_bytes Memory of cluster bus connections
mem_aof_buffer_bytes Memory of the AOF buffer
mem_replication_backlog_bytes Memory of the replication backlog
mem_not_counted_for_eviction_bytes Memory that does not count against maxmemory
mem_total_replication_buffers_bytes Memory of all replication buffers
number_of_cached_scripts Cached EVAL scripts
number_of_functions Loaded functions
number_of_libraries Loaded function libraries
evicted_scripts_total Scripts evicted from the EVAL cache
lazyfree_pending_objects Values waiting to be freed in the background
lazyfreed_objects Values freed in the background
active_defrag_running Nonzero while active defragmentation is running
defrag_hits Allocations moved by active defragmentation
defrag_misses Allocations left in place by active defragmentation
defrag_key_hits Keys moved by active defragmentation
defrag_key_misses Keys left in place by active defragmentation

db_keys Keys in the database
db_keys_expiring Keys in the database that have a TTL
db_avg_ttl_seconds Estimated average TTL of the keys that have one
keyspace_hits_total Key lookups that found the key
keyspace_misses_total Key lookups that did not find the key
expired_keys_total Keys that expired
expired_subkeys_total Hash fields that expired
expired_stale_percentage Estimated percentage of keys that have expired but are not yet deleted
expired_time_cap_reached_total Expiry cycles that stopped at their time limit
expire_cycle_cpu_time_ms_total Time spent in expiry cycles
evicted_keys_total Keys evicted because of maxmemory
eviction_exceeded_time_ms_total Time for which memory in use was above maxmemory
current_eviction_exceeded_time_ms Time since memory in use rose above maxmemory
pubsub_channels Channels that have subscribers
pubsub_patterns Patterns that have subscribers
pubsubshard_channels Shard channels that have subscribers
tracking_total_keys Keys tracked for client-side caching
tracking_total_items Pairs of key and client tracked for client-side caching
tracking_total_prefixes Prefixes tracked in broadcast mode
migrate_cached_sockets_total Connections kept open for MIGRATE
dump_payload_sanitizations Deep integrity checks of serialized values

commands_processed_total Commands executed
commands_total Calls of the command
commands_duration_seconds_total Time spent executing the command
commands_rejected_calls_total Calls of the command that were rejected before execution
commands_failed_calls_total Calls of the command that failed during execution
commands_latencies_usec Execution time of the command, in microseconds
latency_percentiles_usec Percentiles of the command's execution time, in microseconds
errors_total Error replies, by error code
total_error_replies Error replies
unexpected_error_replies Errors from commands in the AOF or the replication stream
slowlog_length Entries in the slow log
slowlog_last_id ID of the newest slow log entry
last_slow_execution_duration_seconds Duration of the newest slow log entry
commandlog_slow_length Entries in the log of slow commands
commandlog_large_request_length Entries in the log of large requests
commandlog_large_reply_length Entries in the log of large replies
latency_spike_last Unix time of the event's latest latency spike
latency_spike_duration_seconds Duration of the event's latest latency spike
net_input_bytes_total Bytes read from the network
net_output_bytes_total Bytes written to the network
net_repl_input_bytes_total Bytes read for replication
net_repl_output_bytes_total Bytes written for replication
total_reads_processed Socket reads
total_writes_processed Socket writes
io_threaded_reads_processed Socket reads by I/O threads
io_threaded_writes_processed Socket writes by I/O threads
eventloop_cycles_total Event loop cycles
eventloop_duration_sum_usec_total Time spent in the event loop
eventloop_duration_cmd_sum_usec_total Time spent executing commands
instantaneous_eventloop_cycles_per_sec Recent event loop cycles per second
instantaneous_eventloop_duration_usec Recent average duration of an event loop cycle
cpu_sys_seconds_total System CPU time of the process
cpu_user_seconds_total User CPU time of the process
cpu_sys_children_seconds_total System CPU time of child processes
cpu_user_children_seconds_total User CPU time of child processes
cpu_sys_main_thread_seconds_total System CPU time of the main thread
cpu_user_main_thread_seconds_total User CPU time of the main thread

loading_dump_file 1 while the data set is loading
async_loading 1 while a replica loads a full sync and still serves its old data
latest_fork_seconds Time for which the start of the latest snapshot blocked the server
rdb_changes_since_last_save Changes since the last RDB save
rdb_bgsave_in_progress 1 while an RDB save is running
rdb_last_save_timestamp_seconds Unix time of the last successful RDB save
rdb_last_bgsave_status 1 if the last RDB save succeeded, 0 if it failed
rdb_last_bgsave_duration_sec Duration of the last RDB save; -1 if there was none
rdb_current_bgsave_duration_sec Duration of the running RDB save; -1 if there is none
rdb_saves_total RDB saves since start-up
rdb_last_cow_size_bytes Copy-on-write memory of the last RDB save
rdb_last_load_expired_keys Expired keys skipped by the last RDB load
rdb_last_load_loaded_keys Keys loaded by the last RDB load
aof_enabled 1 if the AOF is enabled
aof_rewrite_in_progress 1 while an AOF rewrite is running
aof_rewrite_scheduled 1 if an AOF rewrite is scheduled
aof_pending_rewrite 1 if an AOF rewrite is scheduled
aof_last_rewrite_duration_sec Duration of the last AOF rewrite; -1 if there was none
aof_current_rewrite_duration_sec Duration of the running AOF rewrite; -1 if there is none
aof_last_cow_size_bytes Copy-on-write memory of the last AOF rewrite
aof_current_size_bytes Size of the AOF
aof_base_size_bytes Size of the AOF at start-up or after the last rewrite
aof_buffer_length Bytes waiting to be written to the AOF
aof_pending_bio_fsync Background fsync calls in progress
aof_delayed_fsync AOF writes that were delayed by a slow fsync
aof_last_bgrewrite_status 1 if the last AOF rewrite succeeded, 0 if it failed
aof_last_write_status 1 if the last AOF write succeeded, 0 if it failed
module_fork_in_progress Always 0; present for compatibility
module_fork_last_cow_size Always 0; present for compatibility

connected_slaves Connected replicas
connected_slave_offset_bytes Replication offset acknowledged by the replica
connected_slave_lag_seconds Time since the replica's last acknowledgement
slave_info The primary of this replica, in labels
slave_priority Priority of this replica in a Sentinel failover
slave_repl_offset Replication offset of this replica
slave_expires_tracked_keys Keys with a TTL that were written directly to this replica
master_link_up 1 if the link to the primary is up
master_last_io_seconds_ago Time since data last arrived from the primary
master_sync_in_progress 1 during a full sync from the primary
master_repl_offset Current replication offset
second_repl_offset Offset up to which the previous replication ID is accepted
replication_backlog_bytes Configured size of the replication backlog
repl_backlog_is_active 1 if there is a replication backlog
repl_backlog_first_byte_offset Offset of the oldest byte in the replication backlog
repl_backlog_history_bytes Bytes in the replication backlog
replica_resyncs_full Full syncs served to replicas
replica_partial_resync_accepted Partial resync requests accepted
replica_partial_resync_denied Partial resync requests denied

cluster_enabled 1 in cluster mode
cluster_state 1 if the cluster state is ok, 0 if the cluster is down
cluster_connections Cluster bus connections
cluster_slots_assigned Slots assigned to a node
cluster_slots_ok Slots whose node is reachable
cluster_slots_pfail Slots whose node is suspected to have failed
cluster_slots_fail Slots whose node is marked as failed
cluster_known_nodes Nodes known to this node, including itself
cluster_size Primaries that serve at least one slot
cluster_current_epoch Current epoch of the cluster
cluster_my_epoch Configuration epoch of this node
cluster_messages_sent_total Cluster bus messages sent
cluster_messages_received_total Cluster bus messages received

sentinel_masters Primaries monitored by this Sentinel
sentinel_tilt 1 in TILT mode
sentinel_running_scripts Notification and reconfiguration scripts that are running
sentinel_scripts_queue_length Notification and reconfiguration scripts in the queue
sentinel_simulate_failure_flags Flags set by SENTINEL SIMULATE-FAILURE
sentinel_master_status 1 if the primary is reachable, 0 if it is sdown or odown
sentinel_master_slaves Known replicas of the primary
sentinel_master_ok_slaves Reachable replicas of the primary
sentinel_master_sentinels Known Sentinels of the primary, including this one
sentinel_master_ok_sentinels Reachable Sentinels of the primary, including this one
sentinel_master_ckquorum_status 1 if enough Sentinels are reachable for a failover
sentinel_master_config_epoch Configuration epoch of the primary
sentinel_master_last_ok_ping_reply_seconds Time since the primary's last valid reply to PING
sentinel_master_setting_ckquorum Configured quorum
sentinel_master_setting_down_after_milliseconds Configured down-after-milliseconds
sentinel_master_setting_failover_timeout Configured failover-timeout, in milliseconds
sentinel_master_setting_parallel_syncs Configured parallel-syncs
`;

const starlingRows = `
ready 1 if /readyz reports that the node can serve clients
command_duration_seconds Execution time of all commands
held_up_total Stalls of the main thread
held_up_seconds_total Time for which the main thread was stalled
memory_limit_bytes Memory limit of the container or service, or else physical memory
mem_index_free Free memory that search indexes keep for reuse
mem_runtime_code Resident pages of the executable and its libraries, which the kernel can drop
mem_runtime_heap Resident size of the JavaScript heap of the main thread
mem_runtime_other The rest of RSS: the C heap, threads, garbage and the copies of a snapshot
mem_not_counted_for_evict_peak Peak size of the buffers that do not count toward maxmemory
allocator_discards_pages 1 if the server can return free pages without copying data
memory_pressure_ms Total time spent returning memory near the memory limit
memory_limit_used_bytes Memory that counts against that limit, without page cache
cache_keys Keys that cache-prefixes marks as a cache
evicted_cache_keys Evicted keys that were marked as a cache
maxmemory_automatic Memory in use above which writes are refused if maxmemory is not set
snapshot_write_delay_ms Total time for which writes waited for a snapshot near the memory limit
snapshot_memory_cancellations Snapshots that were cancelled at the memory limit
resyncs_total Resynchronizations, by reason
lost_writes_commands Writes discarded in a failover; see REPLICATION LEDGER
lost_writes_missing_bytes Bytes of discarded writes that are missing from the lost-writes file
lost_writes_unsaved Discarded writes that could not be saved to the lost-writes file
kept_files_dropped Kept copies of data that were deleted from a full disk, or could not be written
primary_rollbacks Times that the primary restarted with less data than this replica had
startup_data_seconds Time since the primary loaded its data, or -1 if it has been a replica since
sync_writes_confirmed Semi-synchronous writes that enough replicas acknowledged
sync_writes_unconfirmed Semi-synchronous writes that got their normal reply but were not confirmed
master_link_down_since_seconds Time since the link to the primary went down
raft_serving 1 if this Raft member can get commands to a leader
raft_is_leader 1 if this member is the Raft leader
raft_elections_total Changes of Raft leader that this member has seen, by reason
raft_member_up 1 if the member responds to this one
raft_member_in_sync 1 if the member is up, has caught up and could lead
raft_member_voter 1 if the member votes, 0 if it is a learner
raft_member_lag_bytes How far the member's log is behind the most advanced one
raft_member_clock_skew_seconds How far the member's clock is ahead of this one's
backup_in_progress 1 while a backup snapshot is being made
backup_last_status 1 if the last backup succeeded, 0 if it failed
backup_last_time Unix time of the last successful backup
backup_last_time_sec Duration of the last backup
backup_last_size Size of the last backup, in bytes
backup_last_verified_time Unix time of the last verified backup
backup_changes_unsent_bytes Bytes of writes that are not yet uploaded to the backup's change log
backup_changes_unsent_ms Age of the newest restorable data if the change log is behind; otherwise 0
backup_changes_status 1 if the change log is being uploaded, 0 if uploads or replication fail
backup_health 1 if backups work and are recent, 0 if not
backup_safe_time Unix time of the newest data that can be restored; 0 if there is none
backup_safe_age_seconds Age of the newest data that can be restored; -1 if unknown
backup_safe_age_limit_seconds Backups are stale if starling_backup_safe_age_seconds exceeds this
backup_last_verify_status 1 if the last snapshot verification succeeded, 0 if it failed
backup_last_prune_status 0 if old backups could not be removed; otherwise 1
backup_request_status 1 if the latest BGBACKUP succeeded, 0 if it failed
`;

let texts: ReadonlyMap<string, string> | undefined;

export function helpTexts(): ReadonlyMap<string, string> {
  texts ??= new Map([...parse('redis_', redisRows), ...parse('starling_', starlingRows)]);
  return texts;
}

/**
 * Returns a metric's HELP text. A metric that is not listed above is an INFO field that is exported
 * under its own name.
 */
export function helpOf(metric: string): string {
  return helpTexts().get(metric) ?? `The INFO field ${metric.replace(/^(?:starling|redis)_/, '')}`;
}

function parse(prefix: string, rows: string): [string, string][] {
  return [...rows.matchAll(/^(\w+) (.+)$/gm)].map(([, name, text]) => [prefix + name, text]);
}

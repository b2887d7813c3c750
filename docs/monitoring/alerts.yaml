# Alerts for Prometheus: `rule_files: [alerts.yaml]`. Nodes are scraped at their `http-port`.
# `runbook` is the path of the alert's procedure in the package and the repository.
groups:
  - name: starling
    rules:
      # A separate exporter would report `redis_up 0` for a node that is down, but a node that
      # serves its own metrics cannot. This rule records that 0 for as long as a target fails to
      # respond, provided that the target has had a `redis_up` metric within the last day.
      - record: redis_up
        expr: up == 0 and on (instance, job) count_over_time(redis_up[1d])
      - alert: NodeDown
        expr: redis_up == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          runbook: docs/operations/troubleshooting.md#the-server-is-down
      - alert: ClusterDown
        expr: redis_cluster_state == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} refuses requests: its cluster is down"
          runbook: docs/operations/cluster.md#recovering-a-cluster-that-is-down
      - alert: ClusterSlotsFail
        expr: redis_cluster_slots_fail > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} slots have no working primary, according to {{ $labels.instance }}"
          runbook: docs/operations/cluster.md#recovering-a-cluster-that-is-down
      # A former primary counts its lost writes as soon as it returns, often before it is scraped.
      # increase() misses that count after a long absence, at a new address, or if it equals the
      # count before the restart. The other alerts of this form have the same reason.
      - alert: WritesLost
        expr: >-
          increase(starling_lost_writes_commands[1h]) > 0
          or (starling_lost_writes_commands > 0 and redis_uptime_in_seconds < 3600)
          or (starling_lost_writes_commands > 0
          unless starling_lost_writes_commands == last_over_time(starling_lost_writes_commands[1d] offset 1h))
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} had to give up {{ $value }} writes in a failover: REPLICATION LEDGER has them"
          runbook: docs/operations/replication.md#recovering-lost-writes
      - alert: PrimaryRolledBack
        expr: >-
          increase(starling_primary_rollbacks[1h]) > 0
          or (starling_primary_rollbacks > 0 and redis_uptime_in_seconds < 3600)
          or (starling_primary_rollbacks > 0
          unless starling_primary_rollbacks == last_over_time(starling_primary_rollbacks[1d] offset 1h))
        labels: { severity: critical }
        annotations:
          summary: "The primary of {{ $labels.instance }} restarted with less data: the replica's log says what was kept"
          runbook: docs/operations/replication.md#when-a-primary-restarts-with-less-data
      - alert: KeptDataDropped
        expr: >-
          increase(starling_kept_files_dropped[1h]) > 0
          or (starling_kept_files_dropped > 0 and redis_uptime_in_seconds < 3600)
          or (starling_kept_files_dropped > 0
          unless starling_kept_files_dropped == last_over_time(starling_kept_files_dropped[1d] offset 1h))
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} could not keep a copy of replaced data: its log says which"
          runbook: docs/operations/persistence.md#disk-space
      - alert: LostWritesUnsaved
        expr: starling_lost_writes_unsaved > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no room to save {{ $value }} lost writes, and does not follow its primary"
          runbook: docs/operations/replication.md#if-the-ledger-cannot-be-saved
      - alert: WritesUnconfirmed
        expr: increase(starling_sync_writes_unconfirmed[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Replicas do not confirm writes at {{ $labels.instance }}"
          runbook: docs/operations/troubleshooting.md#replication-and-failover
      - alert: ReplicaWithoutPrimary
        expr: redis_master_link_up == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has no link to its primary {{ $labels.master_host }}:{{ $labels.master_port }}"
          runbook: docs/operations/troubleshooting.md#replication-and-failover
      - alert: ReplicaBehind
        expr: redis_connected_slave_lag_seconds > 30
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The replica {{ $labels.slave_ip }}:{{ $labels.slave_port }} was last heard {{ $value }} s ago"
          runbook: docs/operations/troubleshooting.md#replication-and-failover
      - alert: FullCopiesAgain
        expr: increase(redis_replica_resyncs_full[1h]) > 3
        labels: { severity: warning }
        annotations:
          summary: "Replicas of {{ $labels.instance }} keep repeating full syncs: REPLICATION JOURNAL says why"
          runbook: docs/runbooks/resyncing-replica.md
      - alert: MemoryNearLimit
        # A full cache is healthy while it has keys that it can evict.
        expr: >-
          (redis_memory_used_bytes - redis_mem_not_counted_for_eviction_bytes)
          / (redis_memory_max_bytes > 0 or starling_maxmemory_automatic > 0) > 0.9
          unless on (instance, job) (
            redis_instance_info{maxmemory_policy=~"allkeys-.*"}
            or starling_cache_keys > 0
            or redis_instance_info{maxmemory_policy=~"volatile-.*"} and on (instance, job)
              sum by (instance, job) (redis_db_keys_expiring) / sum by (instance, job) (redis_db_keys) > 0.1
          )
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses more than 90 % of its limit and has little or nothing to evict"
          runbook: docs/runbooks/memory.md
      - alert: RssNearLimit
        expr: redis_memory_used_rss_bytes / starling_memory_limit_bytes > 0.95 and starling_memory_limit_used_bytes / starling_memory_limit_bytes > 0.9
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} takes {{ $value | humanizePercentage }} of its container's or machine's memory and may be killed"
          runbook: docs/runbooks/memory.md
      - alert: SnapshotCancelled
        expr: increase(starling_snapshot_memory_cancellations[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cancelled a save, rewrite or sync at its memory limit"
          runbook: docs/runbooks/memory.md
      - alert: KeysEvicted
        expr: rate(redis_evicted_keys_total[5m]) > 0
        for: 10m
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.instance }} evicts {{ $value | humanize }} keys a second"
          runbook: docs/runbooks/memory.md
      - alert: ClientsNearLimit
        expr: redis_connected_clients / redis_max_clients > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is close to maxclients"
          runbook: docs/operations/troubleshooting.md#too-many-clients
      - alert: ClientsRefused
        expr: increase(redis_rejected_connections_total[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} refuses clients"
          runbook: docs/operations/troubleshooting.md#too-many-clients
      - alert: SlowCommands
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(starling_command_duration_seconds_bucket[5m]))) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "One in a hundred commands takes {{ $value | humanizeDuration }} at {{ $labels.instance }}"
          runbook: docs/operations/troubleshooting.md#high-latency-or-low-throughput
      - alert: HeldUp
        expr: increase(starling_held_up_seconds_total[5m]) > 5
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} stalled for {{ $value | humanizeDuration }} of five minutes: JOURNAL says when"
          runbook: docs/operations/troubleshooting.md#high-latency-or-low-throughput
      - alert: SaveFailed
        expr: redis_rdb_last_bgsave_status == 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot save its data"
          runbook: docs/runbooks/full-disk.md
      - alert: LogNotWritten
        expr: redis_aof_last_write_status == 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot write its append-only file"
          runbook: docs/runbooks/full-disk.md
      - alert: AofRewriteFailed
        expr: redis_aof_last_bgrewrite_status == 0 and redis_aof_enabled == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot rewrite its append-only file, which keeps growing"
          runbook: docs/runbooks/full-disk.md
      - alert: BackupStale
        expr: starling_backup_safe_age_seconds > starling_backup_safe_age_limit_seconds
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The backups of {{ $labels.instance }} are {{ $value | humanizeDuration }} behind"
          runbook: docs/operations/troubleshooting.md#backups-are-failing
      # If a server has never completed a backup, each restart resets the age that BackupStale
      # checks. This alert is not affected by that reset.
      - alert: BackupMissing
        expr: starling_backup_safe_time == 0 and starling_backup_safe_age_seconds >= 0
        for: 30m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no backup"
          runbook: docs/operations/troubleshooting.md#backups-are-failing
      - alert: BackupFailed
        expr: starling_backup_last_status == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Backup snapshots of {{ $labels.instance }} are failing: see backup_error in INFO"
          runbook: docs/operations/troubleshooting.md#backups-are-failing
      - alert: BackupChangesFailing
        expr: starling_backup_changes_status == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is not backing up changes: see backup_error in INFO"
          runbook: docs/operations/troubleshooting.md#backups-are-failing
      - alert: BackupNotVerified
        expr: starling_backup_last_verify_status == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} could not read its latest backup back"
          runbook: docs/operations/troubleshooting.md#backups-are-failing
      - alert: BackupNotPruned
        expr: starling_backup_last_prune_status == 0
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot remove old backups"
          runbook: docs/operations/troubleshooting.md#backups-are-failing
      - alert: SentinelInTilt
        expr: redis_sentinel_tilt == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The Sentinel {{ $labels.instance }} is in TILT mode: its clock jumps, or its machine is too busy"
          runbook: docs/operations/troubleshooting.md#replication-and-failover
      - alert: SentinelNoQuorum
        # The message changes with the number of Sentinels, which would restart the wait.
        expr: min without (message) (redis_sentinel_master_ckquorum_status) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The Sentinel {{ $labels.instance }} cannot fail over {{ $labels.master_name }}: it reaches too few Sentinels"
          runbook: docs/runbooks/sentinel-quorum.md
      - alert: SentinelNoReplica
        expr: redis_sentinel_master_ok_slaves == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The Sentinel {{ $labels.instance }} cannot fail over {{ $labels.master_name }}: it reaches no replica"
          runbook: docs/operations/troubleshooting.md#replication-and-failover
      - alert: RaftMajorityLost
        expr: starling_raft_has_majority == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot reach a majority of its Raft group"
          runbook: docs/runbooks/lost-majority.md
      - alert: RaftNoLeader
        expr: starling_raft_serving == 0 and starling_raft_has_majority == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} reaches a majority but no Raft leader: see RAFT STATUS"
          runbook: docs/operations/troubleshooting.md#raft-groups
      # Every member reports on all members. These rules use only the leader's view.
      - alert: RaftMemberDown
        expr: starling_raft_member_up == 0 and on (instance, job) starling_raft_is_leader == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The Raft member {{ $labels.member }} does not respond to the leader"
          runbook: docs/runbooks/replace-member.md
      - alert: RaftMemberBehind
        expr: starling_raft_member_in_sync == 0 and starling_raft_member_up == 1 and on (instance, job) starling_raft_is_leader == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The Raft member {{ $labels.member }} is up but not in sync"
          runbook: docs/operations/troubleshooting.md#unstable-members
      - alert: RaftClockSkew
        expr: abs(starling_raft_member_clock_skew_seconds) > 2 and starling_raft_member_up == 1 and on (instance, job) starling_raft_is_leader == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.member }} differs from the Raft leader's by {{ $value | humanizeDuration }}"
          runbook: docs/operations/troubleshooting.md#unstable-members
      - alert: RaftFrequentElections
        expr: sum without (reason) (increase(starling_raft_elections_total{reason!~"startup|handover"}[15m])) > 3
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has seen repeated unplanned elections: see RAFT ELECTIONS"
          runbook: docs/operations/troubleshooting.md#unstable-members
      - alert: RaftDataDiffers
        expr: starling_raft_data_differs == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} reports Raft members whose data still differs: see RAFT COMPARE"
          runbook: docs/runbooks/divergence.md
      - alert: RaftDifferenceFound
        expr: >-
          increase(starling_raft_differences[1h]) > 0
          or (starling_raft_differences > 0 and redis_uptime_in_seconds < 3600)
          or (starling_raft_differences > 0
          unless starling_raft_differences == last_over_time(starling_raft_differences[1d] offset 1h))
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has seen Raft members with different data: see its log and raft/divergence.txt"
          runbook: docs/runbooks/divergence.md
      # Writes slow down at 0.75.
      - alert: RaftSnapshotLate
        expr: starling_raft_log_backlog_bytes / starling_raft_log_limit_bytes > 0.65
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "The Raft log of {{ $labels.instance }} is outrunning its snapshots, which slows writes down"
          runbook: docs/operations/troubleshooting.md#unstable-members
      - alert: RaftMemoryNearBound
        expr: redis_memory_max_bytes / starling_memory_limit_bytes > 0.85 and on (instance, job) starling_raft_is_leader
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has a maxmemory that leaves too little memory for snapshots"
          runbook: docs/runbooks/memory.md
      - alert: RaftZoneCritical
        expr: starling_raft_has_critical_zone == 1 and on (instance, job) starling_raft_is_leader == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The Raft group of {{ $labels.instance }} stops if one zone fails: see raft_critical_zone in INFO"
          runbook: docs/operations/troubleshooting.md#unstable-members
      - alert: RaftDiskFailing
        expr: starling_raft_disk_status == 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot write its Raft log or snapshot"
          runbook: docs/runbooks/full-disk.md
      - alert: ShardMoveStuck
        expr: starling_shard_slots_to_move > 0 and changes(starling_shard_slots_to_move[5m]) == 0 and starling_shard_moves_paused == 0 and starling_raft_is_leader == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The shard of {{ $labels.instance }} cannot give away {{ $value }} slots: see SHARD STATUS"
          runbook: docs/runbooks/stuck-move.md
      - alert: ShardSlotsFrozen
        expr: starling_shard_slots_frozen > 0 and starling_raft_is_leader == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} refuses commands on {{ $value }} slots until their target answers: see SHARD STATUS"
          runbook: docs/runbooks/stuck-move.md
      - alert: ShardUnreachable
        expr: starling_shard_unreachable_count > 0 and starling_shard_in_cluster == 1 and starling_raft_is_leader == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot reach {{ $value }} of the other shards: see SHARD STATUS"
          runbook: docs/runbooks/lost-shard.md

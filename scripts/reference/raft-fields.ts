/** The meaning of the fields of INFO raft. */
import type { Field } from './info-fields.ts';

export const raftFields: Field[] = [
  ['raft_enabled', '1 in Raft mode. The other fields are present only then'],
  ['raft_role', '`leader`, `follower`, `candidate` or `learner`'],
  ['raft_state', '`ok` if this member can get commands to a leader, otherwise `unavailable`'],
  ['raft_term', 'The latest term that this member knows'],
  ['raft_leader', "The leader's address, or empty if this member knows no leader"],
  ['raft_leader_id', "The leader's member ID"],
  ['raft_id', "This member's ID"],
  ['raft_address', "This member's address"],
  ['raft_group_id', "The group's ID, which is also its replication ID"],
  ['raft_version', 'The format version of the Raft log'],
  ['raft_has_majority', '1 if this member is in contact with enough voters to elect a leader'],
  ['raft_safe_to_stop', '1 if the group keeps a majority that is in sync without this member'],
  [
    'raft_standing',
    '`sound` if this member counts toward a majority. Otherwise it must first catch up with a leader: `unverified` means that its directory has no log file, and `damaged` that the directory is new or has lost log entries',
  ],
  [
    'raft_disk_status',
    '`err` if the log or the latest snapshot could not be written, or the disk is full',
  ],
  ['raft_last_index', "The last entry of this member's log"],
  ['raft_durable_index', 'The last entry that this member has fsynced'],
  ['raft_commit_index', 'The last entry that this member knows to be committed'],
  ['raft_applied_index', 'The last entry that the data set includes'],
  ['raft_last_offset', 'The replication offset at the end of the log'],
  ['raft_commit_offset', 'The replication offset up to which the data set is committed'],
  ['raft_applied_offset', 'The replication offset of the data set'],
  ['raft_log_bytes', "The size of the log's files"],
  [
    'raft_log_room',
    '`free` normally. `late` if writes arrive faster than this member can store them or write its snapshot. `full` if its disk is full, or if its log is at the limit and it cannot save a snapshot',
  ],
  ['raft_log_backlog_bytes', 'The size of the log since the current snapshot'],
  [
    'raft_log_limit_bytes',
    'The limit of `raft_log_backlog_bytes`. Writes slow down once the log reaches three quarters of this limit',
  ],
  [
    'raft_writes_paused_ms',
    'For how long this member, as the leader, has paused writes because members could not store them fast enough',
  ],
  ['raft_snapshot_index', 'The last entry that the current snapshot includes'],
  ['raft_snapshot_bytes', 'The size of the current snapshot'],
  ['raft_snapshot_in_progress', '1 while this member takes a snapshot'],
  ['raft_snapshots_taken', 'Snapshots that this member has taken'],
  ['raft_snapshots_received', 'Snapshots that this member has received from a leader'],
  ['raft_leader_changes', 'Changes of leader that this member has seen'],
  [
    'raft_election_reasons',
    'Changes of leader, counted by reason: `startup`, `handover`, `disconnect`, `timeout`, `lost_majority` and `other`',
  ],
  [
    'raft_rollbacks',
    'Times that this member, after losing the leadership, reloaded its data to discard writes that were never committed or acknowledged',
  ],
  [
    'raft_data_differs',
    "1 while this member's data differs from the group's. On the leader, 1 while any member's data differs",
  ],
  [
    'raft_differences',
    'Differences in data that this member has found as the leader, or that were found in its own data',
  ],
  ['raft_repairs', "Times that this member's data was replaced because it differed"],
  [
    'raft_comparisons',
    'Comparisons of the whole data set among the members that this member has completed as the leader',
  ],
  [
    'raft_forwarded_clients',
    'On the leader, the number of clients whose commands other members forward to it',
  ],
  ['raft_forwarded_commands', "Commands of this member's clients that it has sent to a leader"],
  [
    'raft_clients_closed_in_doubt',
    "Clients that were disconnected because a command's outcome or reply was unknown",
  ],
  [
    'raft_clients_interrupted',
    'Clients that this member disconnected because they may have missed messages, or because their connection state could not be transferred to a new leader',
  ],
  ['raft_critical_zone', 'The `availability-zone` without which there is no majority, or empty'],
  ['raft_has_critical_zone', '1 if the failure of one zone would stop the group'],
  ['raft_clear_text_links', 'Connections to and from other members that do not use TLS'],
  ['raft_members', 'The number of members. A line `raft_memberN` gives the state and lag of each'],
  ['raft_voters', 'The number of members that vote'],
];

export const raftTextFields: readonly string[] = [
  'raft_role',
  'raft_state',
  'raft_leader',
  'raft_leader_id',
  'raft_id',
  'raft_address',
  'raft_group_id',
  'raft_standing',
  'raft_log_room',
  'raft_critical_zone',
  'raft_election_reasons',
];

export const shardFields: Field[] = [
  ['shard_in_cluster', '1 if this shard has joined its cluster and has not been removed'],
  ['shard_id', "This shard's ID"],
  ['shard_count', 'Shards in the cluster, including those that are being removed'],
  ['shard_unreachable_count', 'Shards that have not answered this one for `cluster-node-timeout`'],
  ['shard_slots_owned', 'Slots that this shard owns'],
  ['shard_slots_planned', 'Slots that this shard will own when all moves are done'],
  ['shard_slots_to_move', 'Slots that this shard still has to give to others'],
  [
    'shard_slots_frozen',
    'Slots in the last step of a move. Commands on them wait until the receiving shard reports whether it has taken them over',
  ],
  ['shard_moves_paused', '1 after `SHARD PAUSE`'],
  ['shard_moved_slots_total', 'Slots that this member has given to other shards as the leader'],
  ['shard_moved_bytes_total', 'Bytes that this member has sent in finished and failed moves'],
  ['shard_move_failures_total', 'Moves that this member began and could not finish'],
];

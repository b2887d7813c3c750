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
  ['raft_has_majority', '1 if this member is in contact with enough voters to elect a leader'],
  ['raft_safe_to_stop', '1 if the group keeps a majority that is in sync without this member'],
  [
    'raft_standing',
    '`sound`, or why this member does not count toward a majority: its directory is a copy (`unverified`), or is new or lacks entries (`damaged`)',
  ],
  ['raft_disk_status', '`err` if the log or the latest snapshot could not be written'],
  ['raft_last_index', "The last entry of this member's log"],
  ['raft_durable_index', 'The last entry that this member has fsynced'],
  ['raft_commit_index', 'The last entry that this member knows to be committed'],
  ['raft_applied_index', 'The last entry that the data set includes'],
  ['raft_last_offset', 'The replication offset at the end of the log'],
  ['raft_commit_offset', 'The replication offset up to which the data set is committed'],
  ['raft_applied_offset', 'The replication offset of the data set'],
  ['raft_log_bytes', "The size of the log's files"],
  ['raft_snapshot_index', 'The last entry that the current snapshot includes'],
  ['raft_snapshot_bytes', 'The size of the current snapshot'],
  ['raft_snapshot_in_progress', '1 while this member takes a snapshot'],
  ['raft_snapshots_taken', 'Snapshots that this member has taken'],
  ['raft_snapshots_received', 'Snapshots that this member has received from a leader'],
  ['raft_leader_changes', 'Changes of leader that this member has seen'],
  [
    'raft_election_reasons',
    'Those changes by reason: `startup`, `handover`, `disconnect`, `timeout`, `lost_majority` and `other`',
  ],
  ['raft_rollbacks', 'Times that this member, as a former leader, reloaded its data'],
  ['raft_forwarded_clients', 'On the leader, the sessions of clients of other members'],
  [
    'raft_clients_closed_in_doubt',
    "Clients that were disconnected because a command's outcome or reply was unknown",
  ],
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
  'raft_election_reasons',
];

/** Parses the fields that a Sentinel needs from a server's INFO reply. */
import { Info } from '../../common/replies/info.ts';

export interface Report {
  readonly runId: string;
  readonly role: 'master' | 'slave' | undefined;
  /** The replicas that the server lists. */
  readonly replicas: readonly { readonly host: string; readonly port: number }[];
  readonly linkDownMs: number;
  readonly isStarling: boolean;
  readonly isRaftMember: boolean;
  readonly hasKeys: boolean;
  /** A FAILOVER command is in progress on the server. */
  readonly isFailingOver: boolean;
  /** Why the latest FAILOVER could not use its target. */
  readonly failoverError: string | undefined;
  /** The end of the server's own replication stream. */
  readonly streamOffset: number | undefined;
  /** The server's wall-clock time, if reported. */
  readonly clockMs: number | undefined;
  /**
   * Number of commands that this server acknowledged while it was a primary, but that its successor
   * does not have.
   */
  readonly lostWrites: number;
  /**
   * Number of such lost commands that the server cannot save to disk. The server keeps its old data
   * set until it has saved them.
   */
  readonly unsavedWrites: number;
  /** Undefined unless writes are semi-synchronous. */
  readonly standing: ReplicationPosition | undefined;
  /** The next four fields are reported only by replicas, and are undefined if they are missing. */
  readonly primaryHost: string | undefined;
  readonly primaryPort: number | undefined;
  readonly isLinkUp: boolean | undefined;
  readonly priority: number | undefined;
  /**
   * A replica that lacks its primary's data can report priority 0 instead of its configured
   * priority. In that case this field holds the configured priority. Otherwise the field is 0.
   */
  readonly withheldPriority: number;
  /** True if the replica has stopped at a replicated command that it could not apply. */
  readonly isStalled: boolean;
  /** True if a command, rather than its configuration, gave the replica its primary. */
  readonly isRepointed: boolean;
  readonly replicationId: string;
  /** True during a full sync. */
  readonly isSyncing: boolean;
  /** Set if the replica keeps writes that its primary has lost in a restart. */
  readonly rollback: 'failover' | 'refused' | undefined;
  readonly offset: number | undefined;
  readonly isAnnounced: boolean | undefined;
}

interface StreamPosition {
  readonly id: string;
  readonly offset: number;
}

/** A server's replication position, which shows which acknowledged writes it has. */
export interface ReplicationPosition {
  readonly syncReplicas: number;
  /** True if the server has stopped acknowledging writes, as requested by REPLICATION FENCE. */
  readonly isFenced: boolean;
  /** The server's current position or, if it is fenced, its position at the time of fencing. */
  readonly position: StreamPosition;
  /** The position at which the server's replication history branched from the previous history. */
  readonly parent: StreamPosition | undefined;
  readonly formerIds: readonly string[];
}

const runIdLength = 40;
const formerIdsMax = 16;
const idle = 'no-failover';

export function readInfo(text: string): Report {
  const { fields } = new Info(text);
  const replicas: { host: string; port: number }[] = [];
  for (const [name, value] of fields) {
    if (/^slave\d/.test(name)) replicas.push(...replicaOf(value));
  }
  const role = fields.get('role');
  const linkStatus = fields.get('master_link_status');
  const rollback = fields.get('master_rollback');
  const clockUs = integer(fields.get('server_time_usec'));
  const announced = integer(fields.get('replica_announced'));
  return {
    runId: (fields.get('run_id') ?? '').slice(0, runIdLength),
    role: role === 'master' || role === 'slave' ? role : undefined,
    replicas,
    linkDownMs: 1000 * (integer(fields.get('master_link_down_since_seconds')) ?? 0),
    isStarling: fields.has('starling_version'),
    isRaftMember: fields.get('raft_enabled') === '1',
    hasKeys: /\ndb\d+:keys=/.test(text),
    isFailingOver: (fields.get('master_failover_state') ?? idle) !== idle,
    failoverError: fields.get('master_failover_error'),
    streamOffset: integer(fields.get('master_repl_offset')),
    clockMs: clockUs === undefined ? undefined : clockUs / 1000,
    lostWrites: integer(fields.get('lost_writes_commands')) ?? 0,
    unsavedWrites: integer(fields.get('lost_writes_unsaved')) ?? 0,
    standing: standingOf(fields),
    primaryHost: fields.get('master_host'),
    primaryPort: integer(fields.get('master_port')),
    isLinkUp: linkStatus === undefined ? undefined : linkStatus === 'up',
    priority: integer(fields.get('slave_priority')),
    withheldPriority: integer(fields.get('slave_priority_configured')) ?? 0,
    isStalled: fields.get('slave_stalled') === '1',
    isRepointed: fields.get('master_repointed') !== 'no',
    replicationId: fields.get('master_replid') ?? '',
    isSyncing: fields.get('master_sync_in_progress') === '1',
    rollback: rollback === 'failover' || rollback === 'refused' ? rollback : undefined,
    offset: integer(fields.get('slave_repl_offset')),
    isAnnounced: announced === undefined ? undefined : announced !== 0,
  };
}

function standingOf(fields: ReadonlyMap<string, string>): ReplicationPosition | undefined {
  const syncReplicas = integer(fields.get('sync_writes_replicas')) ?? 0;
  const fencedAt = integer(fields.get('sync_writes_fenced_offset'));
  if (syncReplicas <= 0 && fencedAt === undefined) return undefined;
  const offset = fencedAt ?? integer(fields.get('master_repl_offset')) ?? 0;
  const parentOffset = (integer(fields.get('second_repl_offset')) ?? 0) - 1;
  const parentId = fields.get('master_replid2') ?? '';
  const parent = parentOffset < 0 ? undefined : { id: parentId, offset: parentOffset };
  const formerIds = (fields.get('former_replids') ?? '')
    .split(',', formerIdsMax)
    .flatMap((word) => /^(\w{40}):\d+$/.exec(word)?.[1] ?? []);
  return {
    syncReplicas,
    isFenced: fencedAt !== undefined,
    position: { id: fields.get('master_replid') ?? '', offset },
    parent,
    formerIds: parent === undefined ? formerIds : [...formerIds, parentId],
  };
}

/** Parses `ip=10.0.0.1,port=6379,…`, or `10.0.0.1,6379,…` from servers before Redis 2.8. */
function replicaOf(value: string): { host: string; port: number }[] {
  const parts = value.split(',');
  const named = (name: string): string | undefined =>
    parts.find((part) => part.startsWith(`${name}=`))?.slice(name.length + 1);
  const isNamed = value.includes('ip=');
  const host = isNamed ? named('ip') : parts[0];
  const port = integer(isNamed ? named('port') : parts[1]);
  return host === undefined || host === '' || port === undefined ? [] : [{ host, port }];
}

function integer(text: string | undefined): number | undefined {
  if (text === undefined || !/^-?\d{1,19}$/.test(text)) return undefined;
  return Number(text);
}

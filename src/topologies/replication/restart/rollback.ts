/**
 * The rule that decides whether a replica syncs with a primary that has restarted. A primary is
 * *rolled back* if it is known to have lost writes that the replica has. The rule is a pure
 * function of a `RollbackCase`; `test/model/rollback.pml` is its model.
 *
 * (1) A primary is rolled back only if it loaded nothing, or a strict prefix of the replica's
 *     history. Writes count, not offsets, which PINGs and Pub/Sub messages also advance.
 * (2) A replica displaces a rolled-back primary only if nobody has replaced the primary's files,
 *     and only before clients have come to rely on the primary's new writes.
 * (3) A replica waits for an operator only if it is configured to, if a rolled-back primary lacks
 *     semi-synchronous writes, or if that primary's files can have been moved as well as restored.
 * (4) A server that has restarted with an old `replicaof` may name the primary that it replaced. If
 *     both have writes of their own, only the Sentinels know which counts, so it waits for them.
 * (5) In every other case the replica syncs, as in Redis.
 */
import { endOf, type Lineage, type PrimaryReport, sharedOffset } from '../lineage.ts';
import type { LastWrite } from '../position/data-position.ts';

/** Why a replica keeps its data: it is waiting for a failover, or for an operator. */
export type RollbackState = 'failover' | 'refused';

/** How long after a primary's restart a replica can begin to ask for a failover. */
export const failoverWindowSeconds = 60;
/** The time that replicas and Sentinels get to reconnect after the primary's restart. */
const reconnectSeconds = 10;

/** The argument of REPLCONF GETACK if writes are semi-synchronous. Redis ignores the argument. */
export const semiSyncMark = 's';

export interface ReplicaData {
  /** The IDs of the stream that this server has followed without a break in its offsets. */
  readonly lineage: Lineage;
  /** Older streams that the data descends from. Their offsets may be counted differently. */
  readonly ancestors: NonNullable<Lineage['ancestors']>;
  readonly lastWrite: LastWrite;
  readonly isEmpty: boolean;
}

export interface RollbackCase {
  readonly policy: 'auto' | 'follow' | 'refuse';
  readonly primary: PrimaryReport;
  readonly data: ReplicaData;
  /**
   * Why the data is that of the primary's deployment. `live`: this process has replicated it.
   * `persisted`: it was loaded from files that the server keeps current. `leftover`: it was loaded
   * by a server without persistence, so it may be of any age. `unplaced`: it was loaded from an AOF
   * without a resume point, as after a primary's crash, so it cannot continue its stream. `none`:
   * an operator has chosen the primary, or the data has no replication history.
   */
  readonly claim: 'live' | 'persisted' | 'leftover' | 'unplaced' | 'none';
  /** `expected`: the Sentinels have no quorum now, or only other replicas can be promoted. */
  readonly failover: 'possible' | 'expected' | 'impossible';
  /** True if the operator has barred this replica from promotion, as for a restore. */
  readonly isBarred?: boolean;
  /** A cluster node records its role, so it never returns to an old one. */
  readonly isCluster?: boolean;
  readonly isSemiSync: boolean;
  /** The time since the link to this primary was last up. Infinite if it never was. */
  readonly linkDownSeconds: number;
  /** The time since the replica last asked for a failover that was possible. */
  readonly askedSeconds: number;
  /** Set if an earlier handshake found a rollback, and the replica has not synced since. */
  readonly earlier:
    | { readonly seconds: number; readonly awaitsFailover: boolean; readonly isRefused?: boolean }
    | undefined;
}

export interface Verdict {
  /** `doubt`: the primary may lack writes of the replica, but may also have newer ones. */
  readonly finding: 'none' | 'doubt' | 'rollback';
  readonly response: RollbackState | 'follow';
}

export function judgeRestart(facts: RollbackCase): Verdict {
  const { claim, earlier, isBarred, policy, primary } = facts;
  const { startup } = primary;
  // If a complete copy lacks writes that this primary has sent, it is an older one.
  const isRestore = isBarred === true || (startup?.copy === 'complete' && claim === 'live');
  if (startup?.copy === undefined || isRestore || policy === 'follow') return judge(facts);
  const { finding, response } = judge({
    ...facts,
    primary: { ...primary, startup: { ...startup, source: 'own' } },
  });
  const waits = response === 'failover' || (finding === 'rollback' && earlier?.isRefused === true);
  return { finding, response: waits ? 'refused' : response };
}

function judge(facts: RollbackCase): Verdict {
  const { data, earlier, isSemiSync, policy, primary } = facts;
  if (policy !== 'follow' && mayBeSuccessor(facts))
    return { finding: 'doubt', response: 'refused' };
  // The file that FLUSHALL saves may have an offset from before that command.
  const areBothEmpty = data.isEmpty && primary.startup?.isEmpty === true;
  const isSuspect = hasClaim(facts) && hasRestarted(facts) && !areBothEmpty;
  if (!isSuspect || shortfallOf(data, primary.lineage) === undefined) {
    return { finding: 'none', response: 'follow' };
  }
  // A second restart does not bring the writes back, but its files may no longer show the loss.
  const finding = isRolledBack(facts) || earlier !== undefined ? 'rollback' : 'doubt';
  if (policy === 'follow') return { finding, response: 'follow' };
  if (finding === 'rollback' && mayDisplace(facts)) return { finding, response: 'failover' };
  const refuses = policy === 'refuse' || (finding === 'rollback' && isSemiSync);
  return { finding, response: refuses ? 'refused' : 'follow' };
}

/** Returns undefined if `theirs` is known to have every write in `data`. */
export function shortfallOf(data: ReplicaData, theirs: Lineage): 'older' | 'unrelated' | undefined {
  const shared = sharedOffset(data.lineage, theirs);
  if (shared !== undefined) return data.lastWrite.offset > shared ? 'older' : undefined;
  // The deletion of all keys is a write too.
  const isRelated = sharedOffset(wholeLineage(data), theirs) !== undefined;
  return data.isEmpty && !isRelated ? undefined : 'unrelated';
}

/** A former primary usually returns with writes that a failover has given up, so it needs proof. */
function hasClaim(facts: RollbackCase): boolean {
  if (facts.claim !== 'unplaced') return facts.claim !== 'none';
  return isRolledBack(facts) && mayDisplace(facts);
}

function hasRestarted({ data, policy, primary }: RollbackCase): boolean {
  const { id, offset } = data.lineage;
  const { isReplica, isRepointed, isStartupData, lineage } = primary;
  if (lineage.id === id) return false;
  // In a chain, a loss that nobody chose comes from a restart further up.
  if (isRepointed !== undefined) return !isRepointed;
  if (isReplica === true && policy !== 'refuse') return false;
  // Redis also takes a new ID when it frees its backlog, but it then keeps its offset.
  return isStartupData ?? (lineage.secondId === id || lineage.offset < Math.max(1, offset));
}

/** See (1). */
function isRolledBack({ data, isSemiSync, linkDownSeconds, primary }: RollbackCase): boolean {
  const { lineage, startup } = primary;
  if (startup === undefined) return false;
  const ours = wholeLineage(data);
  if (startup.source === 'none') return sharedOffset(ours, lineage) === undefined;
  const { position } = startup;
  const hasWriteAfter = (offset: number): boolean =>
    data.lastWrite.isExact && data.lastWrite.offset > offset;
  if (position === undefined) {
    // A snapshot has no position if it is older than the stream that the primary has just sent.
    const wasJustLinked = linkDownSeconds - startup.seconds < failoverWindowSeconds;
    return (startup.source === 'own' || isSemiSync) && wasJustLinked && hasWriteAfter(0);
  }
  const end = endOf(ours, position.id);
  const isPrefix = end !== undefined && position.lastWrite.offset <= end;
  return isPrefix && hasWriteAfter(Math.min(position.offset, end));
}

/** See (4). */
function mayBeSuccessor({ claim, data, failover, isCluster, primary }: RollbackCase): boolean {
  const { startup } = primary;
  if (isCluster === true || failover === 'impossible') return false;
  if (claim !== 'persisted' && claim !== 'unplaced') return false;
  if (startup?.source !== 'own' || startup.position === undefined) return false;
  if (startup.hasNewWrites || startup.seconds >= failoverWindowSeconds) return false;
  const { id, lastWrite } = startup.position;
  const end = id === data.lineage.id ? undefined : endOf(wholeLineage(data), id);
  if (end === undefined) return false;
  return [lastWrite, data.lastWrite].every(({ isExact, offset }) => isExact && offset > end);
}

/** See (2). */
function mayDisplace(facts: RollbackCase): boolean {
  const { askedSeconds, claim, earlier, failover, primary } = facts;
  const { startup } = primary;
  if (startup === undefined || startup.source === 'other') return false;
  if (failover === 'impossible' || claim === 'leftover') return false;
  // A second restart starts no failover: the files that the primary saved may hold a restore.
  if (!isRolledBack(facts) && earlier?.awaitsFailover !== true) return false;
  const seconds = isRolledBack(facts) ? startup.seconds : (earlier?.seconds ?? 0);
  // The primary refuses writes while it is asked, so the replica's data stays the best.
  const isStillBest =
    isRolledBack(facts) && askedSeconds < reconnectSeconds && !startup.hasNewWrites;
  if (seconds >= failoverWindowSeconds && !isStillBest) return false;
  if (failover === 'expected' && Math.min(seconds, askedSeconds) >= reconnectSeconds) return false;
  if (!startup.hasNewWrites || earlier?.awaitsFailover === true) return true;
  return claim === 'live' && seconds < reconnectSeconds;
}

function wholeLineage({ ancestors, lineage }: ReplicaData): Lineage {
  return { ...lineage, ancestors: [...ancestors, ...(lineage.ancestors ?? [])] };
}

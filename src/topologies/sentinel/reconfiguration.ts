/**
 * The last stage of a failover: points the other replicas at the promoted one, `parallel-syncs` at
 * a time.
 *
 * (1) Each replica is reconfigured only once, and no server is made a replica of itself.
 * (2) None is reconfigured while the promoted replica is down, because another leader may be
 *     replacing that replica and we would undo that leader's work.
 */
import { isSemiSync } from './fence.ts';
import { sendReplicaOf } from './orders.ts';
import type { State } from './state.ts';
import { belongsToRaftGroup, isDisconnected, type Primary, type Replica } from './watched.ts';

/** Returns true when the failover can end. */
export function reconfigure(state: State, primary: Primary): boolean {
  const { promoted } = primary;
  if (promoted === undefined) return false;
  // With semi-synchronous writes, reconfigure all replicas at once. A replica that stayed with the
  // old primary would acknowledge that primary's writes.
  const parallelSyncs = isSemiSync(primary) ? primary.replicas.size : primary.parallelSyncs;
  const replicas = [...primary.replicas.values()].filter(
    (replica) => replica !== promoted && !belongsToRaftGroup(replica),
  );
  const isInProgress = ({ reconfiguration }: Replica): boolean =>
    reconfiguration === 'sent' || reconfiguration === 'inprog';
  for (const replica of replicas) skipIfUnresponsive(state, replica);
  let inProgress = replicas.filter(isInProgress).length;
  for (const replica of replicas) {
    if (inProgress >= parallelSyncs || promoted.isDown) break;
    if (replica.reconfiguration !== 'none' || isDisconnected(replica)) continue;
    if (!sendReplicaOf(state, replica, promoted.address)) continue;
    replica.reconfiguration = 'sent';
    replica.reconfiguredMs = state.nowMs;
    state.event('notice', '+slave-reconf-sent', replica);
    inProgress++;
  }
  return endIfDone(state, primary, promoted, replicas);
}

/** Stops waiting for an unresponsive replica. Its configuration is corrected later. */
function skipIfUnresponsive(state: State, replica: Replica): void {
  const waitedMs = state.nowMs - replica.reconfiguredMs;
  if (replica.reconfiguration !== 'sent') return;
  if (waitedMs <= state.periods.reconfigurationTimeoutMs) return;
  state.event('notice', '-slave-reconf-sent-timeout', replica);
  replica.reconfiguration = 'done';
}

function endIfDone(
  state: State,
  primary: Primary,
  promoted: Replica,
  replicas: readonly Replica[],
): boolean {
  // If the promoted replica is down, finish the failover immediately. That replica then counts as
  // the primary, so another failover can replace it.
  const isLate =
    promoted.isDown || state.nowMs - primary.failoverStateMs > primary.failoverTimeoutMs;
  const isDone = replicas.every(({ isDown, reconfiguration }) => {
    return isDown || reconfiguration === 'done';
  });
  if (!isLate && !isDone) return false;
  if (isLate) state.event('warning', '+failover-end-for-timeout', primary);
  state.event('warning', '+failover-end', primary);
  if (!isLate || promoted.isDown) return true;
  for (const replica of replicas) {
    if (replica.reconfiguration !== 'none' || isDisconnected(replica)) continue;
    if (!sendReplicaOf(state, replica, promoted.address)) continue;
    replica.reconfiguration = 'sent';
    state.event('notice', '+slave-reconf-sent-be', replica);
  }
  return true;
}

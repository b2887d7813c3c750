/**
 * Pauses a primary's writes with CLIENT PAUSE, for a handover that does not use FAILOVER:
 *
 *   pause ──▶ the replica reaches the primary's offset ──▶ promote ──▶ demote ──▶ unpause
 *
 * (1) The pause is short and is renewed, so that a Sentinel that dies cannot block writes for long.
 * (2) The demotion disconnects the paused clients, so none of their writes is acknowledged.
 */
import type { Reply } from '../../common/resp/reply.ts';
import { type Address, isSameAddress } from './address.ts';
import { sendReplicaOf } from './orders.ts';
import type { State } from './state.ts';
import { type Primary, type Replica, takesCommands } from './watched.ts';

/** Longer than a renewal period plus the longest stall that does not cause TILT. */
const pauseMs = 3000;
const renewalMs = 500;

/** Starts the pause, or renews it if that is due. */
export function keepPaused(state: State, primary: Primary): void {
  primary.pause ??= { renewedMs: Number.NEGATIVE_INFINITY };
  const { error, renewedMs } = primary.pause;
  if (error || state.nowMs - renewedMs < renewalMs || !takesCommands(primary)) return;
  primary.pause.renewedMs = state.nowMs;
  state.ask(primary, 'pause', 'CLIENT', 'PAUSE', pauseMs, 'WRITE');
}

export function takePauseReply({ pause }: Primary, reply: Reply): void {
  if (pause !== undefined) pause.error = reply.is === 'error' ? reply.text : '';
}

/**
 * Returns true if the replica receives the primary's stream, directly or through other replicas.
 */
export function followsStream({ isLinkUp, primary, replicationId, role }: Replica): boolean {
  return role === 'slave' && isLinkUp && replicationId === primary.replicationId;
}

/** Returns true if the primary is paused and the replica has all of its writes. */
export function hasCaughtUp(replica: Replica): boolean {
  const offset = replica.primary.pause?.offset;
  return offset !== undefined && followsStream(replica) && replica.offset >= offset;
}

/**
 * Demotes a primary that another Sentinel has replaced while it waits for our slow replica. A pause
 * also blocks the other Sentinels' hellos and the pings behind them, so they consider the primary
 * down and do not demote it. It would acknowledge writes again when the pause ends.
 */
export function demoteIfPaused(state: State, primary: Primary, successor: Address): void {
  const { address, downAfterMs, handover, infoMs, pause, promisedMs, role } = primary;
  const waitsInFailover = handover === 'promised' && state.nowMs - promisedMs > downAfterMs;
  if (pause === undefined && !waitsInFailover) return;
  // After a stall, the news may be older than a failover back to this server.
  const isCurrent = !state.isTilted && state.nowMs - infoMs < pauseMs;
  if (!isCurrent || role !== 'master' || isSameAddress(address, successor)) return;
  sendReplicaOf(state, primary, successor);
  endPause(state, primary);
}

export function endPause(state: State, primary: Primary): void {
  const { pause } = primary;
  primary.pause = undefined;
  if (pause === undefined || pause.error || !takesCommands(primary)) return;
  state.ask(primary, 'none', 'CLIENT', 'UNPAUSE');
}

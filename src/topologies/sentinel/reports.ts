/**
 * Processes INFO replies: discovers replicas, detects promotions, and reconfigures servers that
 * have the wrong role or the wrong primary. The known primary is the server that this Sentinel has
 * on record as the primary.
 *
 * (1) A server's role is corrected only if the known primary looks healthy. The correction is
 *     delayed, because a newer configuration may still arrive from another Sentinel.
 * (2) A server that lists the known primary as its replica is not demoted until the known primary
 *     has confirmed its role again. Otherwise the two servers could end up replicating from each
 *     other.
 * (3) A replica that joined just before a failover may be unknown, and still follow the former
 *     primary. We look for it there until that server has been in sync for a while. A replica that
 *     is attached to it later forms a deliberate chain.
 * (4) A server that takes over after its failover was given up is in no newer configuration. It is
 *     demoted without the delay of (1), as soon as the known primary has confirmed its role.
 */

import { asciiLower } from '../../common/base/ascii.ts';
import { isHost, isPort } from './address.ts';
import { canElect } from './election.ts';
import { promotionSeen } from './failover.ts';
import { askInfoNow, clientName } from './health.ts';
import { type Report, readInfo } from './info-text.ts';
import { addReplica } from './members.ts';
import { dropClients, sendReplicaOf } from './orders.ts';
import type { State } from './state.ts';
import { groupHasKeys, type Primary, type Replica } from './watched.ts';

/** The size limit for a cached INFO reply. Even a large reply is normally tens of kilobytes. */
const infoBytesMax = 1024 * 1024;
/** The time of (3), in INFO periods. */
const adoptionPeriods = 3;

export function takeInfo(state: State, about: Primary | Replica, text: string): void {
  const report = readInfo(text);
  about.info = text.slice(0, infoBytesMax);
  about.isStarling = report.isStarling;
  about.replicationId = report.replicationId;
  about.standing = report.standing;
  about.linkDownMs = report.linkDownMs;
  about.hasKeys = report.hasKeys;
  noteRunId(state, about, report.runId);
  notePriority(about, report);
  noteLosses(state, about, report);
  if (about.kind === 'primary') notePrimary(state, about, report);
  else noteReplica(state, about, report);
  about.infoMs = state.nowMs;
  if (report.role === undefined) return;
  if (about.kind === 'replica') disconnectFormerPrimaryClients(state, about, report.role);
  if (report.role !== about.role) noteRole(state, about, report.role);
  if (state.isTilted) return;
  if (about.kind === 'primary') settleRivals(state, about);
  else if (report.role === 'slave') actAsReplica(state, about, report);
  else if (!isRival(state, about, report)) actAsPrimary(state, about);
}

/**
 * Returns true if the demotion of `replica` must wait, because it lists the known primary as its
 * own replica or has taken over late; see (2) and (4). In that case, also requests INFO from the
 * known primary.
 */
function isRival(state: State, replica: Replica, { replicas }: Report): boolean {
  const { primary } = replica;
  const isFollowed = replicas.some(({ host, port }) => state.isAt(primary.address, host, port));
  replica.isRival =
    (isFollowed || replica.mayTakeOverLate) && !replica.isPromoted && looksSane(state, primary);
  if (replica.isRival) askInfoNow(state, primary);
  return replica.isRival;
}

/**
 * Called when the known primary has replied to INFO. Handles the servers whose demotion was
 * postponed until that reply; see (2).
 */
function settleRivals(state: State, { replicas }: Primary): void {
  for (const replica of replicas.values()) {
    if (replica.isRival && replica.role === 'master') actAsPrimary(state, replica);
    replica.isRival = false;
  }
}

/**
 * Disconnects the clients of a former primary that has handed over its role to a replica. That
 * server closed its client connections at the handover, but this Sentinel kept giving out the
 * server's address. Clients may therefore have reconnected, and all of their writes would be
 * refused. If the server still reports the primary role, nothing is needed here, because its
 * clients are disconnected when it is demoted.
 */
function disconnectFormerPrimaryClients(
  state: State,
  replica: Replica,
  role: 'master' | 'slave',
): void {
  if (replica.wasJustPrimary && role === 'slave') dropClients(state, replica);
  replica.wasJustPrimary = false;
}

function noteRunId(state: State, about: Primary | Replica, runId: string): void {
  if (runId.length < 40 || runId === about.runId) return;
  if (about.runId !== '') {
    state.event('notice', '+reboot', about);
    about.withheldPriority = 0;
    if (about.kind === 'replica') {
      about.isAttached = false;
      about.rollback = undefined;
    } else {
      about.isRebooting = about.rebootDownAfterMs !== 0;
      about.rebootedMs = state.nowMs;
    }
  }
  about.runId = runId;
}

/**
 * Records a server's priority. A primary may lose its data in a restart. A replica that then
 * synchronizes with it is empty too, but cannot know that data is missing. We treat such a replica
 * as having priority 0 while the primary or another replica has keys.
 */
function notePriority(about: Primary | Replica, report: Report): void {
  const { hasKeys, isLinkUp, isStarling, offset, priority, withheldPriority } = report;
  if (priority === undefined) return;
  const isEmpty = isStarling && isLinkUp === false && offset === 0 && !hasKeys;
  const isEmptied = isEmpty && priority !== 0 && groupHasKeys(about.primary);
  about.priority = isEmptied ? 0 : priority;
  about.withheldPriority = isEmptied ? priority : withheldPriority;
}

/**
 * Emits an event when a Starling server reports that it lost writes in a failover. Emits another
 * event if the server cannot save such writes to its ledger, the record of lost writes.
 */
function noteLosses(
  state: State,
  about: Primary | Replica,
  { lostWrites: commands, runId, unsavedWrites: unsaved }: Report,
): void {
  const { losses = { runId, commands, unsaved: 0 } } = about;
  const more = losses.runId === runId ? commands - losses.commands : commands;
  about.losses = { runId, commands, unsaved };
  if (more > 0) state.event('notice', '+lost-writes', about, ` commands ${more}`);
  if (unsaved > 0 && losses.unsaved === 0) {
    state.event('warning', '+unsaved-writes', about, ` commands ${unsaved}`);
  }
}

function notePrimary(state: State, primary: Primary, report: Report): void {
  if (report.clockMs !== undefined) primary.clockAheadMs = report.clockMs - state.nowMs;
  if (primary.pause?.error === '') primary.pause.offset = report.streamOffset;
  meetReplicas(state, primary, report);
  for (const replica of primary.replicas.values()) {
    const { address } = replica;
    replica.isAttached = report.replicas.some(({ host, port }) => state.isAt(address, host, port));
  }
}

function meetReplicas(state: State, primary: Primary, { replicas }: Report): void {
  for (const { host, port } of replicas) {
    if (!isHost(host) || !isPort(port) || port === 0) continue;
    const address = state.addressOf(host, port);
    const isKnown = [primary, ...primary.replicas.values()].some((server) =>
      state.isAt(server.address, host, port),
    );
    // An unresolved address is retried with the next INFO.
    if (address === undefined || address.ip === '' || isKnown) continue;
    const replica = addReplica(state, primary, address);
    if (replica !== undefined) state.event('notice', '+slave', replica);
  }
}

/** See (3). */
function adoptReplicas(state: State, former: Replica, report: Report): void {
  const { nowMs, periods } = state;
  if (nowMs >= former.adoptUntilMs) return;
  meetReplicas(state, former.primary, report);
  if (report.isLinkUp !== true) return;
  former.adoptUntilMs = Math.min(former.adoptUntilMs, nowMs + adoptionPeriods * periods.infoMs);
}

function noteReplica(state: State, replica: Replica, report: Report): void {
  replica.isRaftMember = report.isRaftMember;
  adoptReplicas(state, replica, report);
  if (report.role !== 'slave') return;
  const host = report.primaryHost ?? replica.primaryHost;
  const port = report.primaryPort ?? replica.primaryPort;
  const isSame = asciiLower(host) === asciiLower(replica.primaryHost);
  if (!isSame || port !== replica.primaryPort) replica.primaryChangedMs = state.nowMs;
  replica.primaryHost = host;
  replica.primaryPort = port;
  replica.isLinkUp = report.isLinkUp ?? replica.isLinkUp;
  replica.isSyncing = report.isSyncing;
  const { replicationId, role } = replica.primary;
  const follows = role === 'master' && replica.isLinkUp && report.replicationId === replicationId;
  // The request to take over may be queued behind this INFO.
  if (follows && replica.contact.pending === 0) replica.mayTakeOverLate = false;
  replica.isStalled = report.isStalled;
  const rollback = state.isAt(replica.primary.address, host, port) ? report.rollback : undefined;
  if (rollback !== undefined && replica.rollback === undefined) {
    state.event('warning', '+master-rollback', replica);
  }
  replica.rollback = rollback;
  if (rollback === 'failover') reportQuorum(state, replica);
  replica.offset = report.offset ?? replica.offset;
  replica.isAnnounced = report.isAnnounced ?? replica.isAnnounced;
}

/** Lets a waiting replica know if a failover can happen; see `replica/sentinel-quorum.ts`. */
function reportQuorum(state: State, replica: Replica): void {
  const answer = canElect(state, replica.primary) ? '-quorum' : '-noquorum';
  state.ask(replica, 'none', 'CLIENT', 'SETNAME', clientName(state, 'commands') + answer);
}

function noteRole(state: State, about: Primary | Replica, role: 'master' | 'slave'): void {
  about.role = role;
  about.roleSinceMs = state.nowMs;
  if (about.kind === 'replica' && role === 'slave') about.primaryChangedMs = state.nowMs;
  const isRight = (about.kind === 'primary') === (role === 'master');
  const type = isRight ? '+role-change' : '-role-change';
  state.event('verbose', type, about, ` new reported role is ${role}`);
}

/** Handles a replica that reports the primary role. */
function actAsPrimary(state: State, replica: Replica): void {
  const { primary } = replica;
  if (replica.isPromoted) {
    if (primary.failover === 'wait_promotion') promotionSeen(state, primary, replica);
    return;
  }
  const waitMs = state.periods.publishMs * 4;
  const hasWaited = state.nowMs - replica.roleSinceMs > waitMs;
  const isDue = replica.mayTakeOverLate || (hasWaited && wasUpFor(state, replica, waitMs));
  if (!isDue || !looksSane(state, primary)) return;
  if (sendReplicaOf(state, replica, primary.address)) {
    state.event('notice', '+convert-to-slave', replica);
  }
}

/** Corrects a replica that has the wrong primary, and tracks its reconfiguration in a failover. */
function actAsReplica(state: State, replica: Replica, { rollback }: Report): void {
  const { primary, primaryHost, primaryPort } = replica;
  if (!state.isAt(primary.address, primaryHost, primaryPort)) {
    const waitMs = primary.failoverTimeoutMs;
    const hasWaited = state.nowMs - replica.primaryChangedMs > waitMs;
    if (hasWaited && looksSane(state, primary) && wasUpFor(state, replica, waitMs)) {
      if (sendReplicaOf(state, replica, primary.address)) {
        state.event('notice', '+fix-slave-config', replica);
      }
    }
  }
  const { promoted } = primary;
  if (promoted === undefined) return;
  if (
    replica.reconfiguration === 'sent' &&
    state.isAt(promoted.address, primaryHost, primaryPort)
  ) {
    replica.reconfiguration = 'inprog';
    state.event('notice', '+slave-reconf-inprog', replica);
  }
  // If the new primary has lost its data too, this failover must end so that another can begin.
  if (replica.reconfiguration === 'inprog' && (replica.isLinkUp || rollback !== undefined)) {
    replica.reconfiguration = 'done';
    state.event('notice', '+slave-reconf-done', replica);
  }
}

/**
 * Returns true if the primary is up and has recently confirmed its role, so that other servers can
 * safely be made its replicas.
 */
function looksSane({ nowMs, periods }: State, primary: Primary): boolean {
  return (
    primary.role === 'master' &&
    !primary.isDown &&
    !primary.isObjectivelyDown &&
    primary.infoMs !== 0 &&
    nowMs - primary.infoMs < periods.infoMs * 2
  );
}

function wasUpFor({ nowMs }: State, { downSinceMs }: Replica, ms: number): boolean {
  return downSinceMs === 0 || nowMs - downSinceMs > ms;
}

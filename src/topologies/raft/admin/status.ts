/** The state of the group as this member sees it, for INFO, RAFT STATUS and health probes. */

import type { InfoField } from '../../../database/engine/info/info.ts';
import type { Applier } from '../applier.ts';
import type { Router } from '../clients/router.ts';
import type { Comparison } from '../comparison/comparison.ts';
import {
  type Integrity,
  isQuorum,
  isVoter,
  type MemberId,
  memberOf,
  votersOf,
} from '../core/membership.ts';
import type { Sharding } from '../host.ts';
import type { LeaderRole } from '../leadership/leader-role.ts';
import type { LocalMember } from '../local-member.ts';
import type { Members } from '../membership/members.ts';
import type { SharedSettings } from '../settings/shared-settings.ts';
import { pressureNames } from '../snapshots/backpressure.ts';
import type { Snapshots } from '../snapshots/snapshots.ts';
import { hostAndPort } from '../transport/address.ts';
import type { Transport } from '../transport/transport.ts';

/** The owners on which commands and reports draw. */
export interface StatusHost extends LocalMember {
  readonly applier: Applier;
  readonly transport: Transport;
  readonly members: Members;
  readonly leaderRole: LeaderRole;
  readonly router: Router;
  readonly settings: SharedSettings;
  readonly snapshots: Snapshots;
  readonly comparison: Comparison;
  readonly sharding: Sharding | undefined;
  readonly whyUnavailable: string;
}

export interface MemberStatus {
  readonly id: MemberId;
  readonly address: string;
  readonly role: 'leader' | 'follower' | 'learner';
  /** `syncing`: it is up, but loads its data, lags, or may not vote yet. */
  readonly state: 'up' | 'syncing' | 'down';
  readonly integrity: Integrity;
  /** The end of the member's log, and how far that is behind the most advanced member's. */
  readonly offset: number;
  readonly lagBytes: number;
  readonly lagEntries: number;
  /** For how long the member has not been heard from; -1 if it never has. */
  readonly silentMs: number;
  readonly clockSkewMs: number;
}

export type GroupStatus = ReturnType<typeof statusOf>;

export function statusOf(raft: StatusHost) {
  return {
    term: raft.consensus.term,
    /** Why this member cannot get commands to a leader, or undefined if it can. */
    problem: isServing(raft) ? undefined : whyUnavailable(raft),
    members: membersOf(raft).map((member) => ({
      ...member,
      endpoint: hostAndPort(member.address),
      isHere: member.id === raft.state.id,
      stopRisk: stopRisk(raft, member.id),
    })),
  };
}

/** Returns true if this member can get commands to a leader. */
export function isServing({ consensus, isLeading, router }: StatusHost): boolean {
  // An attachment outlasts a silent leader until the connection times out.
  return (router.isAttached && consensus.leader !== undefined) || isLeading;
}

function roleOf({ consensus, log }: StatusHost): string {
  const { id, role } = consensus;
  return role === 'follower' && !isVoter(log.membership, id) ? 'learner' : role;
}

export function membersOf(raft: StatusHost): MemberStatus[] {
  const { consensus, log, state, transport } = raft;
  const { dueIndex } = raft.leaderRole.lag;
  const views = log.membership.members.map((member) => {
    const contact = transport.of(member.id);
    const progress = consensus.leadership?.peers.get(member.id);
    const { lastIndex: index, lastOffset: offset } = log;
    if (member.id === state.id) {
      const { integrity } = consensus;
      const mayLead = consensus.mayLead && hasCaughtUp(raft);
      return { member, index, offset, integrity, mayLead, isUp: true, contact };
    }
    // The leader has newer figures than the pings give.
    const acknowledged = progress?.heardMs === undefined ? undefined : progress.durableIndex;
    const storedIndex = Math.max(acknowledged ?? 0, contact?.ping.ownIndex ?? 0);
    return {
      member,
      index: acknowledged ?? contact?.ping.lastIndex ?? 0,
      offset: log.offsetAt(acknowledged ?? -1) ?? contact?.ping.offset ?? 0,
      integrity: contact?.ping.integrity ?? 'sound',
      mayLead: contact?.ping.mayLead === true && storedIndex >= dueIndex,
      isUp: contact !== undefined && transport.isResponsive(member.id),
      contact,
    };
  });
  const index = Math.max(...views.map((view) => view.index));
  const offset = Math.max(...views.map((view) => view.offset));
  return views.map(({ contact, isUp, mayLead, member, integrity, ...view }) => {
    const isReady = mayLead && integrity === 'sound';
    const silentMs = contact === undefined ? -1 : Math.round(consensus.nowMs - contact.atMs);
    const role = member.isVoter ? 'follower' : 'learner';
    // The leader lacks nothing, even if its latest ping is older than this member's log.
    const end = member.id === consensus.leader ? { index, offset } : view;
    return {
      id: member.id,
      address: member.address,
      role: member.id === consensus.leader ? 'leader' : role,
      state: isUp ? (isReady ? 'up' : 'syncing') : 'down',
      integrity,
      offset: end.offset,
      lagBytes: offset - end.offset,
      lagEntries: index - end.index,
      silentMs: member.id === state.id ? 0 : silentMs,
      clockSkewMs: contact?.skewMs ?? 0,
    };
  });
}

function hasCaughtUp({ applier, leaderRole, log }: StatusHost): boolean {
  return Math.min(applier.appliedIndex, log.durableIndex) >= leaderRole.lag.dueIndex;
}

/** Returns true if the members that are up, without `except`, can commit entries. */
export function hasMajority(raft: StatusHost, except?: MemberId): boolean {
  const members = membersOf(raft);
  return isQuorum(raft.log.membership, (id) => {
    const member = members.find((one) => one.id === id);
    const counts = except === undefined ? member?.state !== 'down' : member?.state === 'up';
    return counts && id !== except ? member?.integrity : undefined;
  });
}

/** Returns why the group would stop serving without the member, or undefined if it would not. */
export function stopRisk(raft: StatusHost, id: MemberId): string | undefined {
  const { consensus, log } = raft;
  if (consensus.leader === undefined) return raft.whyUnavailable;
  if (!isVoter(log.membership, id) || hasMajority(raft, id)) return undefined;
  const voters = votersOf(log.membership).length;
  const others = membersOf(raft).filter((one) => one.id !== id && one.role !== 'learner');
  const up = others.filter(({ state }) => state === 'up').length;
  return `only ${up} of ${voters} voters would be up and in sync, which is no majority`;
}

export function whyUnavailable(raft: StatusHost): string {
  const { consensus, log, state } = raft;
  const { eligibility } = raft.leaderRole;
  const { formation } = raft.members;
  const { awaited, removed } = log.membership;
  if (state.group === '') return formation.status;
  if (raft.transport.copies.obstacle !== undefined) return raft.transport.copies.obstacle;
  if (removed.includes(state.id)) return 'this server was removed from the Raft group';
  if (memberOf(log.membership, state.id) === undefined) return 'this server is joining the group';
  if (awaited.length > 0) return `the new group is waiting for ${awaited.join(', ')}`;
  if (raft.leaderRole.elections.conflict !== undefined) return raft.leaderRole.elections.conflict;
  if (!hasMajority(raft)) return `the Raft group has no majority (${whyNoMajority(raft)})`;
  if (raft.snapshots.backpressure.isMajorityFull) return 'the Raft group is out of disk space';
  if (consensus.leader !== undefined) return 'the Raft leader is not ready';
  const own =
    eligibility.obstacle === undefined ? '' : `; this member cannot lead: ${eligibility.obstacle}`;
  return `the Raft group has no leader${own}`;
}

export function whyNoMajority(raft: StatusHost): string {
  return membersOf(raft)
    .filter((one) => one.state === 'down' || one.integrity !== 'sound')
    .map(
      (one) =>
        refusalBy(raft, one) ??
        `${one.address} is ${one.state === 'down' ? 'down' : 'out of date'}`,
    )
    .join(', ');
}

/** A member that was removed while it was down sees only that the others have another key. */
export function refusalBy(
  { transport }: StatusHost,
  { address, state }: MemberStatus,
): string | undefined {
  const isRefusing = state === 'down' && transport.peers.isRefusedAt(address);
  return isRefusing ? `${address} is up but does not accept this server as a member` : undefined;
}

/**
 * Returns why this member should get no new clients, or undefined if it is ready. A rolling update
 * stops the next member once this one is ready, so a ready member must be able to commit entries.
 */
export function whyUnready(raft: StatusHost): string | undefined {
  const { applier, consensus, log, state } = raft;
  const { eligibility } = raft.leaderRole;
  if (eligibility.isLeaving) return 'this member is shutting down';
  if (!isServing(raft)) return raft.whyUnavailable;
  if (eligibility.diskProblem !== '')
    return `the Raft log cannot be written: ${eligibility.diskProblem}`;
  const isCurrent = raft.leaderRole.lag.isInformed && hasCaughtUp(raft);
  const isInSync = isCurrent && applier.state === 'ready' && consensus.integrity === 'sound';
  return isInSync && isVoter(log.membership, state.id) ? undefined : 'this member is catching up';
}

/**
 * Returns true if the member has loaded all the data that it can load without other members. It
 * must not wait for them, because they may be started only after this one.
 */
export function hasLoaded(raft: StatusHost): boolean {
  const { applier, consensus, host, leaderRole, log, state } = raft;
  if (applier.state === 'broken') return true;
  if (host.engine.isLoading) return false;
  if (applier.state === 'empty') return !raft.members.formation.isFoundingSoon;
  // A group's only member commits its whole log, unless that takes an operator's help.
  const isAlone = log.membership.members.every(({ id }) => id === state.id);
  const isAble = consensus.integrity === 'sound' && leaderRole.eligibility.diskProblem === '';
  return applier.appliedIndex >= (isAlone && isAble ? log.lastIndex : consensus.commitIndex);
}

export function infoFields(raft: StatusHost): InfoField[] {
  const { applier, consensus, host, log, router, snapshots, state, storage } = raft;
  const { elections, eligibility } = raft.leaderRole;
  const members = membersOf(raft);
  const { history } = host.replication;
  const isDiskOk = eligibility.diskProblem === '' && snapshots.problem === '';
  return [
    ['raft_enabled', 1],
    ['raft_role', roleOf(raft)],
    ['raft_state', isServing(raft) ? 'ok' : 'unavailable'],
    ['raft_term', consensus.term],
    ['raft_leader', consensus.leader === undefined ? '' : raft.nameOf(consensus.leader)],
    ['raft_leader_id', consensus.leader ?? ''],
    ['raft_id', state.id],
    ['raft_address', raft.transport.ownAddress],
    ['raft_group_id', state.group],
    ['raft_version', raft.settings.version],
    ['raft_has_majority', hasMajority(raft) ? 1 : 0],
    ['raft_safe_to_stop', stopRisk(raft, state.id) === undefined ? 1 : 0],
    ['raft_standing', consensus.integrity],
    ['raft_disk_status', isDiskOk && !snapshots.backpressure.isOutOfSpace ? 'ok' : 'err'],
    ['raft_last_index', log.lastIndex],
    ['raft_durable_index', log.durableIndex],
    ['raft_commit_index', consensus.commitIndex],
    ['raft_applied_index', applier.appliedIndex],
    ['raft_last_offset', log.lastOffset],
    ['raft_commit_offset', applier.state === 'ready' ? history.committedOffset : 0],
    ['raft_applied_offset', applier.state === 'ready' ? history.offset : 0],
    ['raft_log_bytes', log.files.bytes],
    ['raft_log_room', pressureNames[snapshots.backpressure.own]],
    ['raft_log_backlog_bytes', snapshots.backlogBytes],
    ['raft_log_limit_bytes', snapshots.backpressure.limitBytes],
    ['raft_writes_paused_ms', Math.round(snapshots.backpressure.pausedMs)],
    ['raft_snapshot_index', storage.snapshots.current?.index ?? 0],
    ['raft_snapshot_bytes', storage.snapshots.current?.bytes ?? 0],
    ['raft_snapshot_in_progress', Number(snapshots.isTaking)],
    ['raft_snapshots_taken', snapshots.taken],
    ['raft_snapshots_received', snapshots.transfers.received],
    ['raft_leader_changes', elections.count],
    ['raft_election_reasons', elections.reasons],
    ['raft_rollbacks', applier.rollbacks],
    ['raft_data_differs', Number(raft.comparison.isAlarmed)],
    ['raft_differences', raft.comparison.differences],
    ['raft_repairs', raft.comparison.repair.completed],
    ['raft_comparisons', raft.comparison.passes],
    ['raft_forwarded_clients', raft.leaderRole.leader?.remote.count ?? 0],
    ['raft_forwarded_commands', router.forwarded],
    ['raft_clients_closed_in_doubt', router.abandoned],
    ['raft_clients_interrupted', router.interrupted],
    ['raft_critical_zone', raft.members.zones.critical],
    ['raft_has_critical_zone', Number(raft.members.zones.critical !== '')],
    [
      'raft_clear_text_links',
      raft.transport.peers.channels.filter(({ connection }) => !connection?.isTls).length +
        (raft.sharding?.clearTextLinks ?? 0),
    ],
    ['raft_members', members.length],
    ['raft_voters', votersOf(log.membership).length],
    ...members.map((member, i): InfoField => [`raft_member${i}`, memberLine(raft, member)]),
  ];
}

function memberLine({ leaderRole, members }: StatusHost, member: MemberStatus): string {
  const { address, id, lagBytes, lagEntries, offset, role, silentMs, state } = member;
  return (
    `id=${id},address=${address},role=${role},state=${state},offset=${offset},lag=${lagBytes},` +
    `lag_entries=${lagEntries},silent_ms=${silentMs},clock_skew_ms=${member.clockSkewMs},` +
    `priority=${leaderRole.preference.priorityOf(id)},zone=${members.zones.of(id)}`
  );
}

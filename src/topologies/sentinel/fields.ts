/**
 * The fields with which SENTINEL MASTER and related commands describe an instance. They are in the
 * same order as in Redis.
 */
import type { State } from './state.ts';
import type { AnyWatched, Peer, Primary, Replica } from './watched.ts';
import { isDisconnected } from './watched.ts';

export type Field = readonly [name: string, value: string | number];

export function fieldsOf(state: State, about: AnyWatched): Field[] {
  const fields = [...identity(state, about), ...times(state, about)];
  if (about.kind === 'sentinel') return [...fields, ...peerFields(state, about)];
  fields.push(
    ['info-refresh', since(state, about.infoMs)],
    ['role-reported', about.role],
    ['role-reported-time', state.nowMs - about.roleSinceMs],
  );
  return [...fields, ...(about.kind === 'primary' ? primaryFields(about) : replicaFields(about))];
}

function since({ nowMs }: State, atMs: number): number {
  return atMs === 0 ? 0 : nowMs - atMs;
}

function identity(state: State, about: AnyWatched): Field[] {
  const { address, contact, name, runId } = about;
  const fields: Field[] = [
    ['name', name],
    ['ip', state.shown(address)],
    ['port', address.port],
    ['runid', runId],
    ['flags', flagsOf(about).join(',')],
    ['link-pending-commands', contact.pending],
    ['link-refcount', contact.owners],
  ];
  const isFailingOver = about.kind === 'primary' && about.isFailingOver;
  if (isFailingOver) fields.push(['failover-state', about.failover]);
  return fields;
}

function flagsOf(about: AnyWatched): string[] {
  const kinds = { primary: 'master', replica: 'slave', sentinel: 'sentinel' };
  const primary = about.kind === 'primary' ? about : undefined;
  const replica = about.kind === 'replica' ? about : undefined;
  const flags: readonly (readonly [word: string, holds: boolean])[] = [
    ['s_down', about.isDown],
    ['o_down', primary?.isObjectivelyDown === true],
    [kinds[about.kind], true],
    ['disconnected', isDisconnected(about)],
    ['master_down', about.kind === 'sentinel' && about.reportsDown],
    ['failover_in_progress', primary?.isFailingOver === true],
    ['promoted', replica?.isPromoted === true],
    ['reconf_sent', replica?.reconfiguration === 'sent'],
    ['reconf_inprog', replica?.reconfiguration === 'inprog'],
    ['reconf_done', replica?.reconfiguration === 'done'],
    ['force_failover', primary?.isForced === true],
    ['script_kill_sent', about.kind !== 'sentinel' && about.isScriptKilled],
    ['master_reboot', primary?.isRebooting === true],
  ];
  return flags.filter(([, holds]) => holds).map(([word]) => word);
}

function times(state: State, about: AnyWatched): Field[] {
  const { nowMs } = state;
  const { contact, downAfterMs, downSinceMs, isDown } = about;
  const fields: Field[] = [
    ['last-ping-sent', since(state, contact.waitsSinceMs)],
    ['last-ok-ping-reply', nowMs - contact.availableMs],
    ['last-ping-reply', nowMs - contact.repliedMs],
  ];
  if (isDown) fields.push(['s-down-time', nowMs - downSinceMs]);
  if (about.kind === 'primary' && about.isObjectivelyDown) {
    fields.push(['o-down-time', nowMs - about.objectivelyDownSinceMs]);
  }
  fields.push(['down-after-milliseconds', downAfterMs]);
  return fields;
}

function primaryFields(primary: Primary): Field[] {
  const { notificationScript, reconfigScript } = primary;
  const fields: Field[] = [
    ['config-epoch', primary.configEpoch],
    ['num-slaves', primary.replicas.size],
    ['num-other-sentinels', primary.peers.size],
    ['quorum', primary.quorum],
    ['failover-timeout', primary.failoverTimeoutMs],
    ['parallel-syncs', primary.parallelSyncs],
  ];
  if (notificationScript !== '') fields.push(['notification-script', notificationScript]);
  if (reconfigScript !== '') fields.push(['client-reconfig-script', reconfigScript]);
  return fields;
}

function replicaFields(replica: Replica): Field[] {
  return [
    ['master-link-down-time', replica.linkDownMs],
    ['master-link-status', replica.isLinkUp ? 'ok' : 'err'],
    ['master-host', replica.primaryHost || '?'],
    ['master-port', replica.primaryPort],
    ['slave-priority', replica.priority],
    ['slave-repl-offset', replica.offset],
    ['replica-announced', replica.isAnnounced ? 1 : 0],
  ];
}

function peerFields({ nowMs }: State, peer: Peer): Field[] {
  return [
    ['last-hello-message', nowMs - peer.helloMs],
    ['voted-leader', peer.leader || '?'],
    ['voted-leader-epoch', peer.leaderEpoch],
  ];
}

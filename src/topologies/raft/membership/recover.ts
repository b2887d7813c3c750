/**
 * RAFT RECOVER: makes this member a new group of one, after a majority is lost for good.
 *
 * (1) The new group has a new ID and key, so the old members can neither join it with their old
 *     logs nor be mistaken for it. The ID is saved first: after a crash before the next step, the
 *     member has no majority, and the command can be repeated.
 */

import { hasMajority, membersOf, refusalBy, type StatusHost } from '../admin/status.ts';
import { newKey } from './group-key.ts';

/** Returns why this member cannot be recovered from. */
export function recoveryRefusal(raft: StatusHost): string | undefined {
  if (raft.transport.copies.obstacle !== undefined) return raft.transport.copies.obstacle;
  if (raft.consensus.leader !== undefined) return 'the group has a leader';
  if (raft.applier.state !== 'ready') return "this member does not have the group's data";
  if (raft.consensus.conflictIndex > 0) return undefined;
  return hasMajority(raft) ? 'a majority is up, and can elect a leader' : undefined;
}

/** Says what a recovery on this member keeps and may lose. */
export function recoveryReport(raft: StatusHost): string[] {
  const { consensus, log, state } = raft;
  const others = membersOf(raft).filter(({ id }) => id !== state.id);
  const rivals = consensus.conflictIndex > 0 ? [] : others;
  const ahead = rivals.filter((one) => one.state !== 'down' && one.offset > log.lastOffset);
  const down = others.filter((one) => one.state === 'down').map(({ address }) => address);
  const refusals = others.flatMap((one) => refusalBy(raft, one) ?? []);
  const uncommitted = log.lastIndex - consensus.commitIndex;
  return [
    `The new group keeps this member's log up to entry ${log.lastIndex} (offset ${log.lastOffset}).`,
    `Its last ${uncommitted} entries are not known to be committed, and will take effect.`,
    `Acknowledged writes that only the other members have are lost (down: ${down.join(', ') || 'none'}).`,
    ...(consensus.integrity === 'sound' ? [] : ["This member's directory may be out of date."]),
    ...ahead.map(({ address }) => `${address} has a longer log. Recover there instead.`),
    ...refusals.map((refusal) => `${refusal}. The group may still be serving without it.`),
    'The other servers can join again with an empty directory.',
  ];
}

/** Returns false if the member's state could not be saved. */
export function recover(raft: StatusHost): boolean {
  const { consensus, host, state, transport } = raft;
  const { peers } = transport;
  const members = [{ id: state.id, address: transport.ownAddress, isVoter: true }];
  const formerTag = raft.settings.backup.loggedTag;
  const change = { group: host.randomId(), key: newKey(raft), formerKeys: undefined, formerTag };
  const effects = consensus.recover({ members, awaited: [], removed: [] }, (hardState) => {
    return raft.storage.save(hardState, change);
  });
  if (effects === undefined) return false;
  host.log.write('warning', `RAFT RECOVER: this member is now the new Raft group ${state.group}`);
  peers.reconnect();
  transport.forgetAll();
  host.replication.history.rename(state.group);
  host.replication.replicas.disconnectAll();
  raft.perform(effects);
  return true;
}

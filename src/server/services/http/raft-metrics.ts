/** Derives metrics from the fields of INFO raft that are not plain numbers. */
import type { Exposition } from './exposition.ts';

/** These can consist of digits, but are names. */
const names = /^(?:raft_(?:leader|leader_id|id|address|group_id|standing)|shard_id)$/;

/** Returns false if the field is an ordinary number or status. */
export function readRaftField(out: Exposition, name: string, text: string): boolean {
  if (name === 'raft_role') out.add('starling_raft_is_leader', 'gauge', Number(text === 'leader'));
  else if (name === 'raft_state') out.add('starling_raft_serving', 'gauge', Number(text === 'ok'));
  else if (name === 'raft_election_reasons') {
    for (const [reason, count] of partsOf(text)) {
      out.add('starling_raft_elections_total', 'counter', Number(count), { reason });
    }
  } else if (/^raft_member\d+$/.test(name)) addMember(out, partsOf(text));
  else return names.test(name);
  return true;
}

function addMember(out: Exposition, parts: ReadonlyMap<string, string>): void {
  // Two members have one address while a member that lost its disk is being replaced.
  const labels = { member: parts.get('address') ?? '', id: parts.get('id') ?? '' };
  const add = (metric: string, value: number): void =>
    out.add(`starling_raft_member_${metric}`, 'gauge', value, labels);
  add('up', Number(parts.get('state') !== 'down'));
  add('in_sync', Number(parts.get('state') === 'up'));
  add('voter', Number(parts.get('role') !== 'learner'));
  add('lag_bytes', Number(parts.get('lag')));
  add('clock_skew_seconds', Number(parts.get('clock_skew_ms')) / 1000);
}

function partsOf(text: string): ReadonlyMap<string, string> {
  return new Map(text.split(',').map((part) => part.split('=') as [string, string]));
}

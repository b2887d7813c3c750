/** Writes to the leader's log what a change of the shard's state means to an operator. */
import { isRemoved, type ShardState } from './map/shard-state.ts';
import type { ShardLeader } from './shard-leader.ts';

export function logChanges(leader: ShardLeader, before: ShardState | undefined): void {
  const { state } = leader.shard;
  if (state?.map === undefined) return;
  if (before?.map === undefined) {
    leader.log('notice', `This group is shard ${state.id} of cluster ${state.cluster}`);
    return;
  }
  const [earlier, plan] = [before.map.plan, state.map.plan];
  const report = (level: 'notice' | 'warning', what: string, ids: readonly string[]): void => {
    for (const id of ids) leader.log(level, `Shard ${id} ${what}`);
  };
  report('notice', 'has joined the cluster', added(earlier.shards, plan.shards));
  report('notice', 'is being drained', added(earlier.draining, plan.draining));
  report('notice', 'was removed from the cluster', added(earlier.removed, plan.removed));
  report('notice', 'is the controller now', added([earlier.controller], [plan.controller]));
  report('warning', 'does not answer', added(before.unreachable, state.unreachable));
  if (earlier.isPaused !== plan.isPaused) {
    leader.log('notice', `Slot moves are ${plan.isPaused ? 'paused' : 'resumed'}`);
  }
  if (isRemoved(state) && !isRemoved(before)) leader.log('notice', 'This group can be stopped now');
}

function added(before: readonly string[], after: readonly string[]): string[] {
  return after.filter((id) => !before.includes(id));
}

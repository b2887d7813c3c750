/** What Raft groups must get done under lasting conditions. */
import type { RaftMember } from '../raft/member.ts';
import { imbalanceOf } from '../shards/balance.ts';
import { bytesPerMs } from './conditions.ts';
import {
  type Budget,
  type ConditionsStage,
  commandBudget,
  megabyte,
  type Script,
} from './stage.ts';

type Group = readonly RaftMember[];

const names = ['m1', 'm2', 'm3'];
const founding = { ms: 5000, roundTrips: 50, syncs: 80, lookups: 8 };
/** A pre-vote, a vote, the first commit, and the return of the followers' sessions. */
const election = { ms: 400, roundTrips: 9, syncs: 8 };
/** The same after an election timeout. */
const lateElection = { ms: 1500, roundTrips: 15, syncs: 13 };

export const raftScripts = {
  election(stage) {
    const group = stage.startGroup(stage.scenario.isLarge ? [...names, 'm4', 'm5'] : names);
    for (const how of ['stop', 'crash'] as const) {
      const old = settle(stage, group, founding);
      const term = termOf(group);
      stage.ask(old, ['SET', 'key', how]);
      old.machine[how]();
      const budget = how === 'stop' ? election : lateElection;
      stage.within('the election', budget, () => leaderOf(group) !== undefined);
      stage.check(termOf(group) === term + 1, `the election took ${termOf(group) - term} terms`);
      stage.check(stage.ask(followersOf(group)[0], ['GET', 'key']) === how, 'a write was lost');
      old.boot();
    }
  },

  handover(stage) {
    const group = stage.startGroup(names);
    const old = settle(stage, group, founding);
    const stop = stage.keepWriting(followersOf(group)[0], 2);
    stage.advance(1_000_000);
    stage.ask(old, ['RAFT', 'TRANSFER'], lateElection);
    stop();
  },

  'dead-name'(stage) {
    const group = stage.startGroup(names);
    const leader = settle(stage, group, founding);
    const [dead, other] = followersOf(group);
    dead.machine.crash();
    stage.advance(25_000_000);
    stage.world.wire.cut(leader.machine, other.machine);
    stage.world.wire.cut(other.machine, leader.machine);
    stage.within('noticing the partition', { ms: 3000, roundTrips: 13, syncs: 10 }, () =>
      [leader, other].every(({ raft }) => raft?.transport.peers.outbound.size === 0),
    );
    stage.world.wire.healAll();
    settle(stage, group, lateElection);
    stage.ask(other, ['SET', 'key', 1]);
    dead.machine.address = '10.0.1.1';
    dead.boot();
    settle(stage, group, { ...founding, ms: 15_000 });
  },

  'large-value'(stage) {
    const group = stage.startGroup(names);
    const leader = settle(stage, group, founding);
    const followers = followersOf(group);
    const term = termOf(group);
    const bytes = 10 * megabyte;
    const stops = group.map((member) => stage.keepWriting(member, 200));
    const budget = { ...commandBudget, ms: 3000, bytes: 2.2 * bytes };
    stage.ask(
      stage.scenario.isLarge ? followers[0] : leader,
      ['SET', 'large', new Uint8Array(bytes)],
      budget,
    );
    const readers = followers.map((member) => stage.connect(member));
    for (const reader of readers) reader.send(['GET', 'large']);
    stage.within('GET', budget, () =>
      readers.every(({ replies }) => String(replies[0]).length === bytes),
    );
    for (const stop of stops) stop();
    stage.check(termOf(group) === term, 'a large value caused an election');
  },

  snapshot(stage) {
    const group = stage.startGroup(names);
    const leader = settle(stage, group, founding);
    const [lost] = followersOf(group);
    const term = termOf(group);
    const bytes = bulkBytes(stage);
    lost.machine.stop();
    lost.restore(new Map());
    stage.fill(leader, bytes);
    leader.raft?.snapshots.want(leader.raft.log.lastIndex);
    stage.within('saving', founding, () => leader.raft?.snapshots.isWanted === false);
    const stop = stage.keepWriting(leader, 20);
    lost.boot();
    stage.within('joining', founding, () => leader.raft?.snapshots.transfers.isSending === true);
    const budget = { ms: 300, roundTrips: 8, syncs: 12, bytes: 1.2 * bytes };
    stage.within('the snapshot', budget, () => lost.raft?.snapshots.transfers.received === 1);
    settle(stage, group, founding);
    stop();
    stage.check(termOf(group) === term, 'a snapshot caused an election');
  },

  'shard-move'(stage) {
    const args = ['--cluster-enabled', 'yes'];
    const size = stage.scenario.isLarge ? 3 : 1;
    const source = stage.startGroup(names.slice(0, size), args);
    const leader = settle(stage, source, founding);
    stage.within('founding the cluster', founding, () => imbalanceOf(source) === undefined);
    leader.raft?.event(() => leader.server?.shard?.leader?.create());
    const bytes = bulkBytes(stage);
    const keys = stage.fill(leader, bytes);
    const join = ['--cluster-join', source[0].address];
    const target = stage.startGroup(['n1', 'n2', 'n3'].slice(0, size), [...args, ...join]);
    const { moves } = leader.server?.shard?.leader ?? {};
    settle(stage, target, founding);
    stage.within('joining', founding, () => moves?.export !== undefined);
    const budget = { ms: 4000, roundTrips: 30 * size, syncs: 50, lookups: 8, bytes: 0.7 * bytes };
    const [links, batches] = [new Set<object>(), new Set<object>()];
    stage.within('the move', budget, () => {
      if (moves?.export?.sentBytes) {
        links.add(moves.export.link);
        batches.add(moves.export);
      }
      return imbalanceOf([...source, ...target]) === undefined;
    });
    const failures = leader.server?.shard?.moveTotals.failures ?? 0;
    const isNear = stage.scenario.conditions.roundTripMs < 100;
    stage.check(isNear || links.size <= 1 + failures, `the move used ${links.size} connections`);
    stage.check(isNear || failures > 0 || batches.size === 1, `it took ${batches.size} batches`);
    const [kept, moved] = [source, target].map(([one]) => Number(stage.ask(one, ['DBSIZE'])));
    stage.check(moved > 0 && kept + moved === keys, `${kept} + ${moved} of ${keys} keys are left`);
  },
} satisfies Record<string, Script>;

/** Enough data for the transfer to matter, and little enough for a short run. */
function bulkBytes({ scenario }: ConditionsStage): number {
  return Math.min(24 * megabyte, 8000 * bytesPerMs(scenario.conditions));
}

/** Waits until all running members are voters and in sync. Returns the leader. */
function settle(stage: ConditionsStage, group: Group, budget: Budget): RaftMember {
  const isReady = ({ machine, raft }: RaftMember): boolean =>
    !machine.isRunning || (raft !== undefined && raft.whyUnready === undefined);
  stage.within('settling', budget, () => leaderOf(group) !== undefined && group.every(isReady));
  return leaderOf(group) as RaftMember;
}

function leaderOf(group: Group): RaftMember | undefined {
  return group.find(({ raft }) => raft?.isLeading);
}

function followersOf(group: Group): Group {
  return group.filter(({ raft }) => raft?.isLeading === false);
}

function termOf(group: Group): number {
  return Math.max(...group.map(({ raft }) => raft?.consensus.term ?? 0));
}

/**
 * The planted bugs of Raft mode; see bugs.ts. "Jepsen" refers to the report on Redis-Raft
 * (2020), and "thesis" to Ongaro's thesis on Raft.
 */
import type { PlantedBug } from './bugs.ts';

const following = 'topologies/raft/core/following.ts';
const leadership = 'topologies/raft/core/leadership.ts';
const leader = 'topologies/raft/leadership/leader.ts';
const route = 'topologies/raft/clients/route.ts';

const bugs: readonly Omit<PlantedBug, 'world'>[] = [
  {
    name: 'reads are answered without confirming the leadership',
    about: 'Jepsen: stale reads',
    file: leader,
    text: 'const round = isOwnEntry ? 0 : this.leadership.beginReadIndex();',
    by: 'const round = 0;',
    test: 'platforms/sim/raft/guarantees.test.ts',
  },
  {
    name: 'replies do not wait for their entries to be committed',
    about: 'Jepsen: aborted reads and lost writes',
    file: leader,
    text: 'entryIndex > consensus.commitIndex || round >',
    by: 'round >',
  },
  {
    name: 'a new leader serves before it has committed and applied its log',
    about: 'Jepsen: empty and stale reads after an election',
    file: leadership,
    text: 'state.log.appendControl(state.hardState.term);',
    by: 'this.firstIndex = state.commitIndex;',
  },
  {
    name: 'a follower acknowledges entries before its fsync',
    about: 'Jepsen: lost writes after a crash',
    file: following,
    text: 'role.acknowledgedIndex = Math.min(matchIndex, log.durableIndex);',
    by: 'role.acknowledgedIndex = matchIndex;',
  },
  {
    name: 'the leader counts itself before its own fsync',
    about: 'thesis, 10.2.1',
    file: leadership,
    text: 'const isHere = state.log.durableIndex >= index;',
    by: 'const isHere = true;',
  },
  {
    name: 'a vote is not saved',
    about: 'Jepsen: split brain',
    file: 'topologies/raft/storage/state-file.ts',
    text: 'standing: integrity }',
    by: "standing: integrity, votedFor: '' }",
  },
  {
    name: 'a member votes for a shorter log',
    about: 'Jepsen: total data loss on failover',
    file: 'topologies/raft/core/election.ts',
    text: 'const isGranted = isHeard && isFree && lead >= 0;',
    by: 'const isGranted = isHeard && isFree;',
  },
  {
    name: 'a follower commits beyond what matches the leader',
    about: 'thesis, figure 3.1',
    file: following,
    text: 'Math.min(message.leaderCommit, role.matchIndex)',
    by: 'Math.min(message.leaderCommit, log.lastIndex)',
  },
  {
    name: 'learners count toward the majority',
    about: 'Jepsen: split brain in membership changes',
    file: 'topologies/raft/core/membership.ts',
    text: 'if (!member.isVoter) continue; voters++;',
    by: 'if (member.isVoter) voters++;',
  },
  {
    name: 'a deposed leader keeps its uncommitted changes',
    about: 'execute first, log the effects',
    file: 'topologies/raft/applier.ts',
    text: 'if (index <= this.dataIndex) this.rollBack();',
    by: 'if (false) {}',
  },
  {
    name: 'a forwarded command is repeated although it ran',
    about: 'Jepsen: one write applied many times by the proxy',
    file: route,
    text: 'if (hasLostReply || blocked?.words.length === 0) {',
    by: 'if (blocked?.words.length === 0) {',
  },
  {
    name: "the old leader's replies are released although its entry was replaced",
    about: 'Jepsen: crossed replies in the proxy',
    file: 'topologies/raft/clients/router.ts',
    text: 'return term === undefined ? undefined : term === old.term;',
    by: 'return true;',
  },
  {
    name: 'a subscriber stays connected although it has missed messages',
    about: 'forwarding',
    file: 'topologies/raft/clients/session-state.ts',
    text: 'return this.isSubscribed || this.modes.isMonitor ||',
    by: 'return this.modes.isMonitor ||',
  },
  {
    name: "a scan continues from another member's cursor",
    about: 'forwarding',
    file: 'storage/structures/scan-cursor.ts',
    text: 'return cursor >= truncatedLimit && cursor - (cursor % positions) !== tagOf(hasher);',
    by: 'return false;',
  },
  {
    name: 'a client-side cache is not flushed in a failover',
    about: 'forwarding',
    file: 'topologies/raft/leadership/leader.ts',
    text: 'this.#restored.push(session);',
    by: '',
  },
  {
    name: 'a session loses its database in a failover',
    about: 'forwarding',
    file: 'topologies/raft/clients/session-state.ts',
    text: 'session.database = settings.database;',
    by: 'if (!isLeader) session.database = settings.database;',
  },
  {
    name: "a snapshot forgets the stream's database",
    about: 'Jepsen: wrong state after a snapshot',
    file: 'topologies/raft/snapshots/snapshots.ts',
    text: 'database: host.replication.database,',
    by: 'database: 0,',
  },
  {
    name: 'ordinary replicas get uncommitted writes',
    about: 'Jepsen: aborted reads',
    file: 'topologies/raft/applier.ts',
    text: 'history.committedOffset = committed;',
    by: 'history.committedOffset = Infinity;',
  },
  {
    name: 'a revoked password stays valid',
    about: 'U1 of the simulator',
    file: 'database/engine/acl/user.ts',
    text: "=== 'nopass'; this.passwords = [];",
    by: "=== 'nopass'; if (this.needsNoPassword) this.passwords = [];",
  },
  {
    name: 'a deleted user keeps its connections',
    about: 'U2 of the simulator',
    file: 'database/engine/acl/acl.ts',
    text: 'if (session.user !== user) continue; session.user = new User(defaultName, this.users);',
    by: 'if (session.user !== user || !session.isClosed) continue;',
  },
  {
    name: "a copy of the leader's data counts as a witness",
    about: 'an odd leader overwrote the majority',
    file: 'topologies/raft/comparison/provenance.ts',
    text: 'raft.state.copy = { source, index };',
    by: '{}',
    test: 'platforms/sim/raft/comparison.test.ts',
  },
  {
    name: 'a member with a corrupt log votes',
    about: 'Protocol-Aware Recovery for Consensus-Based Storage',
    file: 'topologies/raft/storage/storage.ts',
    text: "state.integrity = 'damaged';",
    by: '{}',
    test: 'platforms/sim/raft/damage.test.ts',
  },
];

export const plantedRaftBugs: readonly PlantedBug[] = bugs.map((bug) => {
  return { ...bug, name: `Raft: ${bug.name}`, world: '--raft' };
});

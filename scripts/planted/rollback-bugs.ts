/** The planted bugs of the rule for a primary that restarts; see bugs.ts. */
import type { PlantedBug } from './bugs.ts';

const rule = {
  about: 'docs/decisions/replication.md',
  file: 'topologies/replication/restart/rollback.ts',
};
const underSentinel = { ...rule, test: 'platforms/sim/sentinel/rollback.test.ts' };
const withoutFailover = { ...rule, test: 'platforms/sim/replication/rollback.test.ts' };
const inTheRule = { ...rule, test: 'topologies/replication/restart/rollback.test.ts' };

export const plantedRollbackBugs: readonly PlantedBug[] = [
  {
    ...underSentinel,
    name: 'rollback: a stale server displaces its successor',
    text: 'return isPrefix && hasWriteAfter(Math.min(position.offset, end));',
    by: 'return isPrefix || hasWriteAfter(0);',
  },
  {
    ...inTheRule,
    name: 'rollback: missing evidence counts as a loss',
    text: 'data.lastWrite.isExact && data.lastWrite.offset > offset',
    by: 'data.lastWrite.offset > offset',
  },
  {
    ...inTheRule,
    name: 'rollback: doubt stops semi-synchronous writes',
    text: "(finding === 'rollback' && isSemiSync)",
    by: 'isSemiSync',
  },
  {
    ...inTheRule,
    name: 'rollback: a restore is undone',
    text: "startup === undefined || startup.source === 'other'",
    by: 'startup === undefined',
  },
  {
    ...inTheRule,
    name: 'rollback: a late replica displaces new writes',
    text: "return claim === 'live' && seconds < reconnectSeconds;",
    by: 'return true;',
  },
  {
    ...inTheRule,
    name: 'rollback: a second restart hides the loss',
    text: 'isRolledBack(facts) || earlier !== undefined',
    by: 'isRolledBack(facts)',
  },
  {
    ...withoutFailover,
    name: 'rollback: messages count as writes',
    file: 'topologies/replication/replica/stream.ts',
    text: 'this.#hasUnitWrite ||= command.isWrite;',
    by: 'this.#hasUnitWrite = true;',
  },
  {
    ...underSentinel,
    name: 'rollback: a primary that is being replaced takes writes',
    file: 'topologies/replication/replication.ts',
    text: 'this.startupData.guard ??',
    by: '',
  },
  {
    ...underSentinel,
    name: 'rollback: writes are refused without a quorum',
    file: 'topologies/replication/restart/rollback-guard.ts',
    text: "facts.failover !== 'possible'",
    by: "facts.failover === 'impossible'",
  },
  {
    ...underSentinel,
    name: 'rollback: SHUTDOWN NOSAVE counts as a crash',
    file: 'topologies/replication/restart/verdict.ts',
    text: 'isRdbOwn ? whyChosen(end)',
    by: 'isRdbOwn ? undefined',
  },
  {
    ...underSentinel,
    name: 'rollback: touch does not mark a restore',
    file: 'database/persistence/restart/file-survey.ts',
    text: "peers.isRdbOwn && rdbChange === 'none'",
    by: "peers.isRdbOwn && rdbChange !== 'replaced'",
  },
  {
    ...underSentinel,
    name: 'rollback: a displaced primary overwrites its file',
    file: 'topologies/replication/restart/startup-data.ts',
    text: 'mayBeRestored || this.wasRolledBack',
    by: 'mayBeRestored && !this.wasRolledBack',
  },
  {
    ...underSentinel,
    name: 'rollback: the first writes do not wait',
    file: 'topologies/replication/restart/first-writes.ts',
    text: 'if (sentinels === 0) return;',
    by: 'if (sentinels >= 0) return;',
  },
  {
    ...underSentinel,
    name: 'rollback: an aborted failover is repeated too late',
    file: 'topologies/sentinel/failover.ts',
    text: 'Math.min(failoverTimeoutMs, rollbackTimeoutMs)',
    by: 'Math.max(failoverTimeoutMs, rollbackTimeoutMs)',
  },
  {
    ...withoutFailover,
    name: 'rollback: a deletion that finds nothing is in no ledger',
    file: 'topologies/replication/restart/first-writes.ts',
    text: 'else this.early.add(db.index, args);',
    by: '',
  },
  {
    ...withoutFailover,
    name: 'rollback: a restart further up a chain is ignored',
    file: 'topologies/replication/restart/rollback.ts',
    text: 'return !isRepointed;',
    by: 'return false;',
  },
];

/** The planted bugs of the rule for a primary that restarts; see planted-bugs.ts. */
import type { PlantedBug } from './planted-bugs.ts';

const rule = { about: 'docs/decisions/rollback.md', file: 'replication/rollback.ts' };
const underSentinel = { ...rule, test: 'sim/sentinel/rollback.test.ts' };
const withoutFailover = { ...rule, test: 'sim/replication/rollback.test.ts' };
const inTheRule = { ...rule, test: 'replication/rollback.test.ts' };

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
    file: 'replication/replica/stream.ts',
    text: 'this.#hasUnitWrite ||= command.isWrite;',
    by: 'this.#hasUnitWrite = true;',
  },
  {
    ...underSentinel,
    name: 'rollback: a primary that is being replaced takes writes',
    file: 'replication/replication.ts',
    text: 'this.startupData.guard ??',
    by: '',
  },
];

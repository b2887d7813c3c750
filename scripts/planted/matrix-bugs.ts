/** Bugs that the command matrix must find. Each reverts a fix. See bugs.ts. */
import type { PlantedBug } from './bugs.ts';

const about = 'a former bug';
const traversal = 'storage/keyspace/traversal.ts';
const keyspace = 'storage/keyspace/keyspace.ts';
const migrateTest = '../test/matrix/migrate.test.ts';

export const plantedMatrixBugs: readonly PlantedBug[] = [
  {
    name: 'MIGRATE trusts the keys that a script declares',
    about: 'a bug of 0.6.0',
    file: 'database/engine/waiting/moving-keys.ts',
    text: "command.group === 'scripting' || command.group === 'module';",
    by: 'false;',
    test: migrateTest,
  },
  {
    name: 'MIGRATE ignores the destination of a compaction rule',
    about: 'a bug of 0.6.0',
    file: 'topologies/cluster/migrate.ts',
    text: 'keys.some(({ hasLinks }) => hasLinks)',
    by: 'false',
    test: migrateTest,
  },
  {
    name: 'MIGRATE deletes a key that was written during its transfer',
    about: 'a bug of 0.6.0',
    file: 'topologies/cluster/migrate.ts',
    text: 'if (written.has(name)) {',
    by: "if (written.has(name) && name === '') {",
    test: migrateTest,
  },
  {
    name: 'matrix: a target expires the keys that it imports',
    about,
    file: keyspace,
    text: 'return !this.isHidden(ref) && this.isSlotHeld',
    by: 'return this.isSlotHeld',
    matrix: { cases: 'shard-target-copied/data', commands: 'persist' },
  },
  {
    name: 'matrix: KEYS lists hidden keys',
    about,
    file: 'storage/keyspace/key-listing.ts',
    text: '[keySlot(bytes, start, end)] === 1',
    by: '[keySlot(bytes, start, end)] === 2',
    matrix: { cases: 'cluster-target-copied/data', commands: 'key' },
  },
  {
    name: 'matrix: RANDOMKEY looks for a visible key forever',
    about,
    file: traversal,
    text: 'if (hiddenSize === size) return 0; for (let i = 0; i < randomTriesMax; i++) {',
    by: 'for (;;) {',
    matrix: { cases: 'cluster-target-copied/data', commands: 'key' },
  },
  {
    name: 'matrix: a target publishes events for the keys that it imports',
    about,
    file: keyspace,
    text: 'return this.#hiddenSlots?.[keySlot(key, start, end)] === 1;',
    by: 'return false;',
    matrix: { cases: 'cluster-target-copied/data', commands: 'key' },
  },
  {
    name: 'matrix: a lexicographic write is repeated on another encoding',
    about,
    file: 'storage/values/zset/zset.ts',
    text: 'return cursor.score() === lowest;',
    by: 'return true;',
    matrix: { cases: 'snapshot/data|replica-.*/data', commands: 'lex|zrangestore' },
  },
  {
    name: 'matrix: a script starts while its slot is handed over',
    about,
    file: 'topologies/cluster/redirects.ts',
    text: 'commandFlags.write | commandFlags.mayReplicate;',
    by: 'commandFlags.write;',
    matrix: { cases: 'cluster-target-paused/data', commands: 'eval|compact' },
  },
  {
    name: 'matrix: a key expires on both sides of a handover',
    about,
    file: keyspace,
    text: ' && this.isSlotHeld?.(this.#slotOf(ref)) !== true',
    by: '',
    matrix: { cases: 'cluster-target-paused/data', commands: 'get' },
  },
  {
    name: 'matrix: a move drops the pending entries that were deleted',
    about,
    file: 'topologies/cluster/slot-migration/slot-copy.ts',
    text: 'restoresGroups: true',
    by: 'restoresGroups: false',
    matrix: { cases: 'cluster-source-moved/data', commands: '^x' },
  },
];

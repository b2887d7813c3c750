/** Which tests of the previous release `previous-tests.ts` runs, and which of them must fail. */
import { below } from './test-groups.ts';

/**
 * The tests of commands, directives, programs, routes, metrics, the API and the manual. Comparisons
 * of replies and file formats with Redis are not listed, because CI repeats them with the same
 * Redis.
 */
export const included = [
  ...below('src', 'commands engine options scripting testkit tools types'),
  ...below('test', 'drop-in system package/embedded package/runners'),
  ...below('test/clients', 'delayed-job explore failover pytest raft-discovery upstash'),
  ...below(
    'test/compat',
    `backup-tool benchmark check-rdb command-line embedded exporter manual names raft-migration
     redis-cli rollback sentinel`,
  ),
];

export const omitted = [
  // Tests of internals.
  ...below('test/system', 'code-cache memory-return spill-files'),
  // Long searches for crashes and lost writes.
  ...below('test/system', 'backup-damage embedded/seeded hostile raft/faults sweep'),
];

/**
 * For each file, the tests that expect a wrong result which has since been corrected, or that
 * depend on internals, each with the reason. Empty this after a release.
 */
export const expectedFailures: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'src/engine/config/defaults.test.ts': {
    'every hidden directive is in the list above': 'Internal: it counts them, and there are more',
  },
  'src/engine/config/rewrite.test.ts': {
    'maxmemory as a percentage is shown in bytes, and rewritten as a percentage':
      'Internal: it constructs the configuration with a fixed memory limit',
  },
  'src/types/probabilistic/formats.property.test.ts': {
    'defragmentation moves the blocks and keeps the values': 'Internal: it calls the allocator',
  },
  'test/compat/manual/deployment.test.ts': {
    'the Windows commands name the current package, valid options and the service account':
      'Internal: the old manual names the old version',
  },
  'test/compat/rollback.test.ts': {
    'is replaced under Sentinel if it is an older Redis': 'The failover could undo a restore',
    'is replaced in a cluster if it is an older Redis': 'The failover could undo a restore',
  },
  'test/drop-in/runners.test.ts': {
    'node:test: ES modules, mock timers, and startServer without a socket': 'It runs the next test',
    "node-redis's other ways to create a client connect in memory or throw":
      'createMultiDbClient no longer throws without interceptClients(), which broke programs for 0.2.0',
  },
  'test/package/runners.test.ts': {
    'the global installation of the manual provides the programs':
      "Internal: the old manual names the old version's tarball",
  },
};

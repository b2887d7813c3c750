/** Which tests of the previous release `previous-tests.ts` runs, and which of them must fail. */
import { below } from '../test-groups.ts';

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
  'src/tools/cli/statistics',
  ...below('test/system', 'code-cache memory-return spill-files'),
  // Long searches for crashes and lost writes.
  ...below('test/system', 'backup-damage embedded/seeded hostile raft/faults sweep'),
];

/**
 * Lines of the old manual's sample output before which a report now says more. An expected failure
 * would hide the rest of the procedure. Empty this after a release.
 */
export const extendedReports: readonly RegExp[] = [];

/**
 * For each file, the tests that expect a wrong result which has since been corrected, or that use
 * an internal name, each with the reason. If a test fails on anything that users can call, fix the
 * build instead. Empty this after a release.
 */
export const expectedFailures: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'src/database/commands/connection/client.test.ts': {
    'RESET restores the initial state of a session, except for its library info':
      'it compares a whole line of CLIENT INFO, which now has more of the fields of Redis 8.8',
  },
  'src/database/commands/server/server.test.ts': {
    'MEMORY STATS has as many pairs as its header announces':
      'the internal function `memoryFamily` has other parameters, and the reply more fields',
    'MEMORY DOCTOR finds peaks, fragmentation and large buffers':
      'the internal function `memoryReport` has another parameter',
  },
  'src/database/engine/config/defaults.test.ts': {
    'every directive has the name and the default of Redis 7.2, or is one of ours':
      'it lists all directives, and `snapshot-write-pacing` is new',
  },
  'test/system/io-threads.test.ts': {
    'by default there are no I/O threads, and none are reported':
      'CLIENT INFO now has `io-thread=0` without I/O threads, as in Redis 8.8',
  },
  'test/system/sizing-table.test.ts': {
    'the table of containers follows the sizing rule':
      "the old manual's rule left no room for the executable's pages",
    "the container guide's examples follow the sizing rule": 'the same',
  },
};

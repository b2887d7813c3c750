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
 * For each file, the tests that expect a wrong result which has since been corrected, or that
 * depend on internals, each with the reason. Empty this after a release.
 */
export const expectedFailures: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'src/engine/config/config-file.test.ts': {
    'a misspelt directive gets a suggestion': 'The error showed the password',
  },
  'src/commands/server/command.test.ts': {
    'COMMAND and COMMAND INFO describe every command': 'Its partial engine has no long reads',
    'COMMAND DOCS leaves out names that do not exist': 'Its partial engine has no long reads',
  },
  'src/commands/list/list.test.ts': {
    'LSET uses only the low 32 bits of the index': 'It overwrote the wrong element',
  },
  'test/compat/manual/deployment.test.ts': {
    'the Windows commands name the current package, valid options and the service account':
      'The old manual names the old version',
  },
  'test/package/runners.test.ts': {
    'the global installation of the manual provides the programs':
      "The old manual names the old version's tarball",
  },
  'test/drop-in/runners.test.ts': {
    "clients of a test's own real server keep using it beside the drop-in":
      'createMultiDbClient now warns when it connects to a real server',
  },
};

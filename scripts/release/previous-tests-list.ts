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
  // The module that it tests was removed. Remove this entry after a release.
  'src/scripting/journal',
  // It imports modules that have moved. Remove this entry after a release.
  'test/system/inspection/doctor',
  // Long searches for crashes and lost writes.
  ...below('test/system', 'backup-damage embedded/seeded hostile raft/faults sweep'),
];

/**
 * Lines of the old manual's sample output before which a report now says more. An expected failure
 * would hide the rest of the procedure. Empty this after a release.
 */
export const extendedReports: readonly RegExp[] = [
  /^Found \d+ servers/gm,
  /^\d+ problems?, /gm,
  /^Keys scanned: /gm,
];

const renamedCycle = 'It calls an internal method of active expiry that has been renamed';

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
  'src/commands/generic/whole-keyspace.property.test.ts': {
    'after any operations a flushed keyspace holds exactly what an empty one does': renamedCycle,
  },
  'src/commands/hash/hash-times.test.ts': {
    'under a fake clock, a field expires at its deadline, as a key does': renamedCycle,
    'active expiry deletes fields that are never accessed': renamedCycle,
    'a small hash stays small with expiry times, and keeps them when it grows': renamedCycle,
    'COPY, RENAME and MOVE keep the expiry of fields': renamedCycle,
  },
  'src/commands/server/server.test.ts': {
    'MEMORY DOCTOR finds peaks, fragmentation and large buffers':
      'It passes internal figures, which have a new field',
  },
  'src/commands/set/set-times.test.ts': {
    'readers hide an expired member until active expiry removes it': renamedCycle,
    'active expiry does not wait for a set in a hidden slot': renamedCycle,
    'SMOVE gives the destination the TTL that the member had, or its lack of one': renamedCycle,
    'a union or intersection keeps the earliest TTL, and a difference that of the first set':
      renamedCycle,
    'subkey notifications list the members, if set events are enabled': renamedCycle,
    'a replica whose clock is far ahead stays equal to its primary, and nothing leaks':
      renamedCycle,
  },
  'src/engine/config/defaults.test.ts': {
    'every directive has the name and the default of Redis 7.2, or is one of ours':
      'It allows no new directive',
    'every hidden directive is in the list above': 'It allows no new directive',
  },
  'src/commands/list/list.test.ts': {
    'LSET uses only the low 32 bits of the index': 'It overwrote the wrong element',
  },
  'test/compat/manual/deployment.test.ts': {
    'the Windows commands name the current package, valid options and the service account':
      'The old manual names the old version',
  },
  'test/system/inspection/compare.test.ts': {
    'a key that keeps changing is undecided, and one that arrives late is equal':
      'It took a key that is rewritten in every round for proven equal',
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

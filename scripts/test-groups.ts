/**
 * The groups of tests. Each group is an option of `scripts/test.ts`, and all but `check` and `soak`
 * are steps of `.ci/run`.
 *
 * (1) Every test file is in exactly one group that does not repeat tests. There is no default
 *     group, so a test in a new directory stops the runner until the directory is listed here.
 */

import { extent } from '../src/base/extent.conformance.ts';

export interface TestGroup {
  /** Directories, or test files without the ending `.test.ts`. */
  readonly paths: readonly string[];
  /** Whether the files also belong to another group. */
  readonly repeats?: true;
  /** Whether two files may run at once. The others have deadlines or keep both cores busy. */
  readonly isParallel?: true;
  /** Whether the tests only compute. CI runs them at idle priority, so they have no timeout. */
  readonly hasNoDeadlines?: true;
  /** The directory of a package with libraries that only this group needs. */
  readonly libraries?: string;
  /** The release of Node.js that runs the tests, if not the current one. */
  readonly node?: string;
}

export function below(directory: string, names: string): string[] {
  return names
    .trim()
    .split(/\s+/)
    .map((name) => `${directory}/${name}`);
}

const unitPaths = [
  'scripts',
  'bench',
  ...below(
    'src',
    `base cluster commands console embedded engine in-process keyspace link local-socket lua memory
     node options persistence platform programs raft replication resp scripting sentinel server
     replies shards services structures testkit/live values`,
  ),
];

export const groups: Readonly<Record<string, TestGroup>> = {
  unit: { paths: unitPaths, isParallel: true },
  system: {
    paths: [
      ...below('src', 'testkit/lab sim tools types'),
      ...below('test', 'fuzz matrix system types'),
    ],
    isParallel: true,
  },
  compat: { paths: below('test', 'compat helm model') },
  clients: { paths: ['test/clients'], libraries: 'test/clients' },
  console: { paths: ['test/console'], libraries: 'test/console' },
  'drop-in': { paths: ['test/drop-in'], libraries: 'test/drop-in' },
  package: { paths: ['test/package'] },
  runtimes: { paths: ['test/runtimes'] },
  webpack: { paths: ['test/webpack'], libraries: 'test/webpack', hasNoDeadlines: true },
  emulation: { paths: ['test/emulation'] },
  windows: { paths: ['test/windows'] },
  // Real processes for a fixed time on the wall clock, so it belongs to `.ci/long`.
  soak: { paths: ['test/soak'] },
  // Runs with direct sockets. It has the tests in which the behavior of sockets matters.
  direct: {
    paths: [
      'src/node/io-threads/roaming-connection',
      'test/fuzz/sockets',
      'test/clients/ioredis',
      ...below(
        'test/system',
        'append-only failover gone-clients half-closed io-threads process tls',
      ),
      ...extent(
        [],
        [
          ...below('test/clients', 'bullmq node-redis socket-io'),
          ...below(
            'test/system',
            'address-views console embedded/open hostile killed-primary raft-operations sentinel',
          ),
        ],
      ),
    ],
    node: '26',
    repeats: true,
    libraries: 'test/clients',
  },
  // CI takes these two groups out of the other steps, and runs them at the same time as those.
  computing: {
    paths: [...below('src', 'sim types'), ...below('test', 'model compat/check-aof')],
    // The simulator takes less CPU time there.
    node: '26',
    repeats: true,
    isParallel: true,
    hasNoDeadlines: true,
  },
  // These use little CPU time, and have their own network namespaces.
  waiting: { paths: ['test/helm', 'test/clients/raft-haproxy'], repeats: true },
  // `npm run check`: the unit tests, and the slower tests that cross the most directories.
  check: {
    paths: [
      ...unitPaths,
      'src/sim/raft/guarantees',
      'test/types/registered',
      ...below('test/system', 'embedded/open simulator start-server startup topologies'),
    ],
    repeats: true,
    isParallel: true,
  },
};

/** `file` is the path of a test's source, relative to the project and with forward slashes. */
export function isListed(file: string, paths: readonly string[]): boolean {
  return paths.some((path) => file.startsWith(`${path}/`) || file === `${path}.test.ts`);
}

/** Throws unless (1) holds and everything that a repeating group lists exists. */
export function checkGroups(files: readonly string[]): void {
  const all = Object.values(groups);
  for (const file of files) {
    const owners = all.filter(({ paths, repeats }) => !repeats && isListed(file, paths));
    if (owners.length === 1) continue;
    throw new Error(`${file} is in ${owners.length} groups of scripts/test-groups.ts, not in one`);
  }
  for (const path of all.flatMap(({ paths, repeats }) => (repeats ? paths : []))) {
    if (unitPaths.includes(path) || files.some((file) => isListed(file, [path]))) continue;
    throw new Error(`scripts/test-groups.ts lists ${path}, which has no tests`);
  }
}

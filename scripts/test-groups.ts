/**
 * The groups of tests. Each group is an option of `npm test`, and most are steps of `.ci/run`.
 *
 * (1) Every test file is in exactly one group that does not repeat tests. A new directory of `src/`
 *     has unit tests. A new directory of `test/` stops the runner until it is listed here.
 */

import { extent } from '../src/common/base/extent.conformance.ts';

export interface Selection {
  /** Directories, or test files without the ending `.test.ts`. */
  readonly paths: readonly string[];
  /** Left out, unless `paths` names something inside them. */
  readonly except?: readonly string[];
}

export interface TestGroup extends Selection {
  /** For `--help`. */
  readonly about: string;
  /** Whether the files also belong to another group. */
  readonly repeats?: true;
  /** Whether two files may run at once. The others have deadlines or keep both cores busy. */
  readonly isParallel?: true;
  /** Whether the files have no timeout, because they are very long or run at idle priority. */
  readonly hasNoDeadlines?: true;
  /** The directory of a package with libraries that only this group needs. */
  readonly libraries?: string;
}

export function below(directory: string, names: string): string[] {
  return names
    .trim()
    .split(/\s+/)
    .map((name) => `${directory}/${name}`);
}

const besideSources = ['scripts', 'bench', 'src'];
const systemSources = below('src', 'api/testkit/lab platforms/sim tools database/types');

/** The tests whose servers warm up, as those of users do. */
export const warmingUp: Selection = {
  paths: ['test/clients', ...below('test/system', 'append-only failover process saving tls')],
  // These start many servers, whose warm-ups would compete for two cores.
  except: below('test/clients', 'raft-cluster raft-haproxy'),
};

export const groups: Readonly<Record<string, TestGroup>> = {
  // It also leaves out each `slowTest`, and most inputs of property tests.
  quick: {
    about: 'The default: the quick tests of every directory',
    paths: [
      ...besideSources,
      ...below('src/platforms/sim', 'simulation topologies world'),
      'test/clients/ioredis',
    ],
    except: [
      'scripts/reference',
      // These have only slow tests, and a file that runs no test fails.
      ...below('src/apps/playground', 'deployment/guide worker/player'),
      ...below('src', 'platforms/sim api/testkit/lab tools/cli/cli'),
      ...below('src/platforms/node', 'network/network snapshot thread-reuse'),
      ...below('src/platforms/node/io-threads', 'io-threads roaming-connection'),
    ],
    repeats: true,
    isParallel: true,
  },
  check: {
    about: 'The tests of `npm run check` that need only Node.js',
    paths: [
      ...besideSources,
      ...below('test/clients', 'ioredis node-redis'),
      ...below('test', 'matrix/coverage matrix/propagation-coverage'),
      ...below('test', 'system/sweep-coverage types/registered'),
      ...below('test/system', 'embedded/open simulator start-server startup topologies'),
    ],
    repeats: true,
    isParallel: true,
  },
  unit: {
    about: 'All unit tests, including the slow ones',
    paths: besideSources,
    except: systemSources,
    isParallel: true,
  },
  system: {
    about: 'Real processes, the simulator, value types, tools and fuzzing',
    paths: [...systemSources, ...below('test', 'fuzz matrix system types')],
    isParallel: true,
  },
  compat: {
    about: 'Comparisons with Redis and Valkey, the manual and the Helm chart',
    paths: below('test', 'compat helm'),
  },
  models: {
    about: 'The models of protocols, in Spin',
    paths: ['test/model'],
    hasNoDeadlines: true,
  },
  clients: { about: 'Client libraries', paths: ['test/clients'], libraries: 'test/clients' },
  console: {
    about: 'The web console, `starling/browser` and the playground',
    paths: below('test', 'browser console'),
    libraries: 'test/console',
  },
  'drop-in': { about: 'The drop-in clients', paths: ['test/drop-in'], libraries: 'test/drop-in' },
  package: { about: 'The installed package', paths: ['test/package'] },
  runtimes: { about: 'Bun, Deno, the executables and images', paths: ['test/runtimes'] },
  webpack: {
    about: 'The package in a minified application',
    paths: ['test/webpack'],
    libraries: 'test/webpack',
    hasNoDeadlines: true,
  },
  // The builds take minutes, so it belongs to the release check.
  frameworks: {
    about: 'The embedded database in Next.js, SvelteKit and Nuxt',
    paths: ['test/frameworks'],
    libraries: 'test/frameworks',
  },
  sweep: {
    about: 'The heap sweep, and a sample of the command sweep',
    paths: ['test/sweep'],
    isParallel: true,
    hasNoDeadlines: true,
  },
  emulation: { about: 'The rules of macOS and Windows, on Linux', paths: ['test/emulation'] },
  windows: { about: 'Windows, in Wine', paths: ['test/windows'] },
  // Real processes for a fixed time on the wall clock, so it belongs to `.ci/long`.
  soak: { about: 'Backups under faults, for minutes', paths: ['test/soak'] },
  libuv: {
    about: 'The tests in which sockets matter, on the network back end of macOS and Windows',
    paths: [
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
            'address-views console hostile killed-primary raft-operations sentinel',
          ),
        ],
      ),
    ],
    repeats: true,
    libraries: 'test/clients',
  },
  smoke: {
    about: 'The console and `starling/browser`, briefly',
    paths: below('test/console', 'info-fields smoke'),
    repeats: true,
    libraries: 'test/console',
  },
  // CI takes these two groups and `quick` out of the other steps.
  computing: {
    about: 'Long tests that do not depend on real time',
    paths: [...below('src', 'platforms/sim database/types'), 'test/compat/check-aof'],
    repeats: true,
    isParallel: true,
    hasNoDeadlines: true,
  },
  differential: {
    about: 'Random commands and scripts, compared with Redis and PUC Lua',
    paths: below('test/compat', 'differential lua'),
    repeats: true,
  },
  // CI leaves the next six groups out of the other steps; see `.ci/occasional-steps.tsv`.
  helm: { about: 'The Helm chart, in a real control plane', paths: ['test/helm'], repeats: true },
  installers: {
    about: 'The package from Git, its types, the README, and real test runners',
    paths: [...below('test/package', 'install modules readme runners'), 'test/drop-in/runners'],
    repeats: true,
    libraries: 'test/drop-in',
  },
  'cluster-upgrade': {
    about: 'The rolling upgrade of a cluster that loses a zone',
    paths: ['test/compat/cluster-upgrade'],
    repeats: true,
  },
  operations: {
    about: 'Fixed sequences of restarts, restores and failovers, compared with Redis',
    paths: ['test/compat/operations/operations'],
    repeats: true,
  },
  runbooks: {
    about: 'The deployment guides and runbooks, in network namespaces, and the alerts',
    paths: below('test/compat', 'alerts manual/procedures'),
    repeats: true,
  },
  tools: {
    about: '`starling-cli --cluster` and `starling compare` on real clusters under traffic',
    paths: below('test/compat', 'cluster-spread cluster-tool compare-traffic'),
    repeats: true,
  },
  src: { about: 'Every test in src/', paths: ['src'], repeats: true, isParallel: true },
  sim: {
    about: 'Every test in src/platforms/sim/',
    paths: ['src/platforms/sim'],
    repeats: true,
    isParallel: true,
  },
};

/** `file` is the path of a test's source, relative to the project and with forward slashes. */
export function isListed(file: string, paths: readonly string[]): boolean {
  return paths.some((path) => file.startsWith(`${path}/`) || file === `${path}.test.ts`);
}

/** The most specific path decides. */
export function isIn(file: string, { except = [], paths }: Selection): boolean {
  const longest = (all: readonly string[]): number =>
    Math.max(0, ...all.filter((path) => isListed(file, [path])).map(({ length }) => length));
  return longest(paths) > longest(except);
}

/** Throws unless (1) holds and everything that is listed for a second time exists. */
export function checkGroups(files: readonly string[]): void {
  const all = Object.values(groups);
  for (const file of files) {
    const owners = all.filter((group) => !group.repeats && isIn(file, group));
    if (owners.length === 1) continue;
    throw new Error(`${file} is in ${owners.length} groups of scripts/test-groups.ts, not in one`);
  }
  const again = all.flatMap(({ except = [], paths, repeats }) =>
    repeats ? [...paths, ...except] : [],
  );
  for (const path of [...again, ...warmingUp.paths]) {
    if (files.some((file) => isListed(file, [path]))) continue;
    throw new Error(`scripts/test-groups.ts lists ${path}, which has no tests`);
  }
}

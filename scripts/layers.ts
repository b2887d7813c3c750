/**
 * The layer of each directory in `src/`, and the exceptions to the style rules with their reasons.
 *
 * (1) A file may import only from its own directory and from directories in lower layers.
 * (2) Directories in one layer do not import each other; a higher layer connects them.
 * (3) Code in a pure directory uses no promises. It uses the clock, network, disk and randomness
 *     only through objects that are passed in. `tsconfig.pure.json` compiles the pure directories a
 *     second time, without Node's types.
 *
 * `scripts/tidy.ts` enforces this table, and ARCHITECTURE.md explains it.
 */

export interface Layer {
  readonly layer: number;
  readonly directories: readonly string[];
  readonly pure: boolean;
}

export const layers: readonly Layer[] = [
  { layer: 0, directories: ['common/base', 'common/platform', 'common/module-api'], pure: true },
  { layer: 1, directories: ['storage/memory', 'common/resp', 'database/lua'], pure: true },
  { layer: 2, directories: ['storage/structures'], pure: true },
  { layer: 3, directories: ['storage/values'], pure: true },
  { layer: 4, directories: ['storage/keyspace'], pure: true },
  { layer: 5, directories: ['database/engine'], pure: true },
  {
    layer: 6,
    directories: ['database/commands', 'database/persistence', 'database/scripting', 'common/link'],
    pure: true,
  },
  {
    layer: 7,
    directories: [
      'database/types',
      'topologies/replication',
      'topologies/cluster',
      'topologies/sentinel',
    ],
    pure: true,
  },
  { layer: 8, directories: ['topologies/raft'], pure: true },
  { layer: 9, directories: ['topologies/shards'], pure: true },
  { layer: 10, directories: ['server/services'], pure: true },
  { layer: 11, directories: ['server'], pure: true },
  { layer: 12, directories: ['platforms/sim'], pure: true },
  { layer: 12, directories: ['platforms/node'], pure: false },
  { layer: 13, directories: ['host'], pure: false },
  { layer: 14, directories: ['tools'], pure: false },
  // These run in a browser, so they have to stay below the engine.
  { layer: 1, directories: ['common/replies'], pure: false },
  { layer: 2, directories: ['tools/doctor/rules'], pure: false },
  { layer: 3, directories: ['apps/console'], pure: false },
  { layer: 15, directories: ['api/testkit', 'api/embedded'], pure: false },
  { layer: 16, directories: ['apps/programs', 'api/browser', 'api/register'], pure: false },
  { layer: 17, directories: ['apps/bin', 'apps/playground'], pure: false },
];

/** The libraries that each directory may import. They are bundled into the package. */
export const bundledLibraries: Readonly<Record<string, readonly string[]>> = {
  'api/browser': ['@noble/hashes'],
  'api/embedded': ['ioredis'],
  'common/base': ['@noble/hashes', 'ipaddr.js'],
  'platforms/node': [
    '@aws-sdk/client-s3',
    '@aws-sdk/credential-provider-env',
    '@aws-sdk/credential-provider-http',
    '@aws-sdk/credential-provider-ini',
    '@aws-sdk/credential-provider-web-identity',
    '@scure/base',
    '@smithy/core',
    '@smithy/credential-provider-imds',
  ],
  server: ['@noble/hashes'],
  'server/services': ['@noble/hashes', '@rgrove/parse-xml'],
  'apps/console': ['preact', 'uplot'],
  'database/persistence': ['fzstd'],
  'apps/playground': ['preact'],
  'database/types': [
    '@orama/stemmers',
    'double-metaphone',
    'point-in-polygon-hao',
    'porter2',
    're2js',
    'robust-predicates',
  ],
};

/**
 * An exemption from one rule. A `path` that ends with `/` matches a whole directory. A `path` that
 * begins with `*` matches by suffix.
 */
export interface Exception {
  readonly rule: Rule;
  readonly path: string;
  readonly reason: string;
}

export type Rule = 'imports' | 'purity' | 'words' | 'line-length';

export const exceptions: readonly Exception[] = [
  {
    rule: 'purity',
    path: 'src/platforms/sim/main.ts',
    reason: 'the simulator program reads its command line',
  },
  ...['client', 'senders', 'typed-reply'].map((name) => ({
    rule: 'purity' as const,
    path: `src/common/module-api/${name}.ts`,
    reason: 'the typed client runs in the application, not in the server',
  })),
  {
    rule: 'purity',
    path: 'src/storage/memory/pages.ts',
    reason: 'only the garbage collector frees shared memory, so uncollected buffers are reused',
  },
  {
    rule: 'purity',
    path: 'src/storage/memory/chunk-holders.ts',
    reason: 'the list must not keep its objects alive, and affects only what can be collected',
  },
  {
    rule: 'purity',
    path: 'src/common/base/calendar.ts',
    reason: 'it uses the calendar of `Date`, and neither its clock nor its time zone',
  },
  {
    rule: 'purity',
    path: 'src/common/base/byte-text.ts',
    reason: 'the native conversions have no side effects',
  },
  {
    rule: 'purity',
    path: 'src/common/base/native-text.ts',
    reason: 'the native conversions have no side effects, and take a third of the time of a loop',
  },
  {
    rule: 'purity',
    path: 'src/database/types/search/text/case-folding.ts',
    reason: 'it decodes UTF-8 before it changes the case',
  },
  {
    rule: 'purity',
    path: 'src/database/types/search/text/tokenizer.ts',
    reason: 'the runtime has a dictionary of Chinese words',
  },
  {
    rule: 'words',
    path: 'src/topologies/raft/discovery/commands.ts',
    reason: 'subcommands of SENTINEL have these names',
  },
  {
    rule: 'words',
    path: 'src/topologies/sentinel/docs.ts',
    reason: 'subcommands of SENTINEL have these names',
  },
  {
    rule: 'words',
    path: 'src/topologies/sentinel/rows.ts',
    reason: 'subcommands of SENTINEL have these names',
  },
  {
    rule: 'words',
    path: 'src/server/services/http/metrics-text.ts',
    reason: 'labels of metrics have these names',
  },
  {
    rule: 'words',
    path: 'src/server/services/http/sentinel-metrics.ts',
    reason: 'labels have these names',
  },
  {
    rule: 'words',
    path: 'src/topologies/sentinel/commands.ts',
    reason: 'handlers are named after rows',
  },
  { rule: 'line-length', path: '*docs.ts', reason: 'each summary is one string' },
  { rule: 'line-length', path: 'test/compat/lua/programs.ts', reason: 'templates of programs' },
];

/**
 * Names from Redis's protocol and configuration that tables use as unquoted keys. They are exempt
 * from the ban on "master" and "slave" in identifiers.
 */
export const wireWords: ReadonlySet<string> = new Set([
  'masterauth',
  'masteruser',
  'replicaof',
  'slaveof',
  'slaves',
]);

export const limits = {
  directoryFiles: 40,
  lineColumns: 100,
  /** Keeps `engine/context.ts` from growing into a god object. */
  contextMembers: 24,
} as const;

export interface DirectoryLayer {
  readonly directory: string;
  readonly layer: number;
  readonly pure: boolean;
}

const layersByDirectory = new Map<string, DirectoryLayer>(
  layers.flatMap((row) =>
    row.directories.map((directory): [string, DirectoryLayer] => [
      directory,
      { directory, layer: row.layer, pure: row.pure },
    ]),
  ),
);

/**
 * Returns the layer of the nearest listed directory above a file, or undefined if there is none.
 */
export function layerOf(path: string): DirectoryLayer | undefined {
  const [top, ...parts] = path.split('/');
  if (top !== 'src') return undefined;
  for (let depth = parts.length - 1; depth > 0; depth--) {
    const layer = layersByDirectory.get(parts.slice(0, depth).join('/'));
    if (layer !== undefined) return layer;
  }
  return undefined;
}

export function pureDirectories(): string[] {
  return layers.filter((row) => row.pure).flatMap((row) => row.directories);
}

export function isExcepted(rule: Rule, path: string): boolean {
  return exceptions.some((row) => row.rule === rule && matches(row.path, path));
}

function matches(pattern: string, path: string): boolean {
  if (pattern.startsWith('*')) return path.endsWith(pattern.slice(1));
  return pattern.endsWith('/') ? path.startsWith(pattern) : path === pattern;
}

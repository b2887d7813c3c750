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
  { layer: 0, directories: ['base', 'platform', 'module-api'], pure: true },
  { layer: 1, directories: ['memory', 'resp', 'lua'], pure: true },
  { layer: 2, directories: ['structures'], pure: true },
  { layer: 3, directories: ['values'], pure: true },
  { layer: 4, directories: ['keyspace'], pure: true },
  { layer: 5, directories: ['engine'], pure: true },
  { layer: 6, directories: ['commands', 'persistence', 'scripting', 'link'], pure: true },
  { layer: 7, directories: ['types', 'replication', 'cluster', 'sentinel'], pure: true },
  { layer: 8, directories: ['raft'], pure: true },
  { layer: 9, directories: ['shards'], pure: true },
  { layer: 10, directories: ['services'], pure: true },
  { layer: 11, directories: ['server'], pure: true },
  { layer: 12, directories: ['sim'], pure: true },
  { layer: 12, directories: ['node', 'tools', 'options'], pure: false },
  { layer: 1, directories: ['local-socket', 'in-process'], pure: false },
  // These run in a browser, so they have to stay below the engine.
  { layer: 1, directories: ['replies'], pure: false },
  { layer: 2, directories: ['doctor'], pure: false },
  { layer: 3, directories: ['console'], pure: false },
  { layer: 13, directories: ['testkit', 'embedded'], pure: false },
  { layer: 14, directories: ['programs', 'browser'], pure: false },
  { layer: 15, directories: ['bin', 'playground'], pure: false },
];

/** The libraries that each directory may import. They are bundled into the package. */
export const bundledLibraries: Readonly<Record<string, readonly string[]>> = {
  console: ['preact', 'uplot'],
  persistence: ['fzstd'],
  playground: ['preact'],
  types: [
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
    path: 'src/sim/main.ts',
    reason: 'the simulator program reads its command line',
  },
  ...['client', 'senders', 'typed-call', 'typed-reply'].map((name) => ({
    rule: 'purity' as const,
    path: `src/module-api/${name}.ts`,
    reason: 'the typed client runs in the application, not in the server',
  })),
  {
    rule: 'purity',
    path: 'src/memory/pages.ts',
    reason: 'only the garbage collector frees shared memory, so uncollected buffers are reused',
  },
  {
    rule: 'purity',
    path: 'src/memory/chunk-holders.ts',
    reason: 'the list must not keep its objects alive, and affects only what can be collected',
  },
  {
    rule: 'purity',
    path: 'src/base/native-text.ts',
    reason: 'the native conversions have no side effects, and take a third of the time of a loop',
  },
  {
    rule: 'purity',
    path: 'src/types/search/text/case-folding.ts',
    reason: 'it decodes UTF-8 before it changes the case',
  },
  {
    rule: 'purity',
    path: 'src/types/search/text/tokenizer.ts',
    reason: 'the runtime has a dictionary of Chinese words',
  },
  {
    rule: 'words',
    path: 'src/raft/discovery/commands.ts',
    reason: 'subcommands of SENTINEL have these names',
  },
  {
    rule: 'words',
    path: 'src/sentinel/docs.ts',
    reason: 'subcommands of SENTINEL have these names',
  },
  {
    rule: 'words',
    path: 'src/sentinel/rows.ts',
    reason: 'subcommands of SENTINEL have these names',
  },
  {
    rule: 'words',
    path: 'src/services/http/metrics-text.ts',
    reason: 'labels of metrics have these names',
  },
  {
    rule: 'words',
    path: 'src/services/http/sentinel-metrics.ts',
    reason: 'labels have these names',
  },
  { rule: 'words', path: 'src/sentinel/commands.ts', reason: 'handlers are named after rows' },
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

/** Returns the layer of a file in `src/`, or undefined if its directory is not in the table. */
export function layerOf(path: string): DirectoryLayer | undefined {
  const parts = path.split('/');
  return parts[0] === 'src' && parts.length > 2 ? layersByDirectory.get(parts[1] ?? '') : undefined;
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

/**
 * The entry files of `starling/ioredis`, `starling/iovalkey`, `starling/redis` and
 * `starling/intercept`. Their logic is in `src/api/testkit/drop-in/`.
 *
 * (1) Jest evaluates these files again for each test file, so they only load modules. The server
 *     is loaded outside the sandbox, once per process.
 * (2) The client library is loaded inside the sandbox, so that its arrays, errors and promises are
 *     those of the test.
 * (3) The library's name may be mocked or mapped to these files. It is therefore resolved by Node
 *     itself, and loaded by its path. Node's own modules may be mocked too.
 * (4) A bundler cannot follow that. The export condition `module` gives it files whose imports are
 *     static. They name the library's main file, so that its bare name can be an alias.
 */

/** Jest passes `jest` to every module, unless `injectGlobals` is off. */
const head = `'use strict';
const actual = (typeof jest === 'object' && jest.requireActual) || require;`;

const loader = `${head}
const Module = actual('node:module');
// Jest's module class extends Node's.
const Base = Object.getPrototypeOf(Module);
const { createRequire } = Base.createRequire === undefined ? Module : Base;
const outside = createRequire(__filename);
const { existsSync, readdirSync } = outside('node:fs');
const { dirname, isAbsolute, join, resolve } = outside('node:path');

let load = require;
if (createRequire !== Module.createRequire) {
  try {
    load = require('@jest/globals').jest.requireActual;
  } catch {}
}
exports.load = load;
exports.main = outside('./main.cjs');

/** Jest does not know the file yet when a set-up file loads this module. */
function currentTestFile() {
  if (load === require) return globalThis.__vitest_worker__?.filepath;
  return require('@jest/globals').expect?.getState().testPath;
}

function* origins(names, importer) {
  if (isAbsolute(importer ?? '') && dirname(importer) !== __dirname) yield importer;
  const testFile = currentTestFile();
  if (testFile) yield testFile;
  yield resolve('index.js');
  yield __filename;
  // An ES module's importer is unknown. In a workspace, only its package may see the library.
  for (const argument of process.argv.slice(1)) yield resolve(argument, 'index.js');
  const store = resolve('node_modules', '.pnpm');
  for (const name of existsSync(store) ? names : []) {
    const copies = readdirSync(store).filter((id) => id.startsWith(name.replace('/', '+') + '@'));
    if (copies.length === 1) yield join(store, copies[0], 'index.js');
  }
}

/** Returns the path of the first installed package, as the importer or else the project sees it. */
exports.find = (names, importer) => {
  for (const origin of origins(names, importer)) {
    for (const name of names) {
      try {
        return createRequire(origin).resolve(name);
      } catch {}
    }
  }
  throw new Error(\`Cannot find \${names[0]}. Install it with: npm install \${names[0]}\`);
};

exports.resolveFrom = (path, name) => createRequire(path).resolve(name);
`;

function ioredisScript(names: readonly string[]): string {
  return `${head}
const { find, load, main } = actual('./drop-in.cjs');
const real = load(find(${JSON.stringify(names)}, module.parent?.filename));
module.exports = main.dropInIoredis(real, globalThis);
`;
}

/** `redis` loads `@redis/client`, which may be mocked with this module. It is exported first. */
const redisScript = `${head}
const { find, load, main, resolveFrom } = actual('./drop-in.cjs');
const path = find(['redis', '@redis/client'], module.parent?.filename);
let corePath;
try {
  corePath = resolveFrom(path, '@redis/client');
} catch {
  throw new Error('node-redis 4.1 or later is required; use startServer() with older versions');
}
const core = load(corePath);
const internal = (name) => load(resolveFrom(corePath, './lib/client/' + name)).default;
const internals = { Client: internal('index.js'), Socket: internal('socket.js') };
Object.assign(exports, main.dropInNodeRedis(core, globalThis, internals));
Object.assign(exports, main.dropInNodeRedis(load(path), globalThis, internals));
exports.default = exports;
`;

const ownNames = 'serverOf interceptClients refuseConnections useRealTime loadModules';

const ioredisNames = `Redis Valkey Cluster Command Pipeline ScanStream AbstractConnector
  SentinelConnector SentinelIterator ReplyError MaxRetriesPerRequestError WatchError
  CommandTimeoutDuringMaintenanceError SocketTimeoutDuringMaintenanceError defaultOptions print`;

/** The exports of node-redis 4, 5 and 6. Those that the installed version lacks are undefined. */
const redisNames = `
  AR_OPERATIONS AR_PREDICATE_COMBINATORS AR_PREDICATE_TYPES AbortError AbortReadError
  AggregateGroupByReducers AggregateSteps BasicClientSideCache BasicPooledClientSideCache
  BlobError CHANNELS CLIENT_KILL_FILTERS CLIENT_SIDE_CACHE_TRACKING_MODES CLIENT_UNBLOCK_MODES
  CLUSTER_SLOT_STATES COMMAND_LIST_FILTER_BY ClientClosedError ClientOfflineError
  ClientSideCacheCommandError ClientSideCacheMarkError CommandAbandonedError
  CommandTimeoutDuringMaintenanceError CommandTimeoutReadDuringMaintenanceError
  ConnectionTimeoutError DEFAULT_RESP DefaultFailureDetector DefaultHealthCheck
  DisconnectsClientError ErrorReply FAILOVER_MODES FT_AGGREGATE_GROUP_BY_REDUCERS
  FT_AGGREGATE_STEPS GEO_REPLY_WITH GeoReplyWith Graph LagAwareHealthCheck
  MaxCommandRedirectionsError MultiDbController MultiErrorReply OpenTelemetry OpenTelemetryError
  PermanentlyUnavailableError REDISEARCH_LANGUAGE REDIS_FLUSH_MODES RESP_TYPES
  ReconnectStrategyError RedisClient RedisClientPool RedisCluster RedisFlushModes
  RedisSearchLanguages RedisSentinel RedisSentinelClient RootNodesUnavailableError
  SCHEMA_FIELD_TYPE SCHEMA_TEXT_FIELD_PHONETIC SCHEMA_VECTOR_FIELD_ALGORITHM
  ScanIteratorInterruptedError SchemaFieldTypes SchemaTextFieldPhonetics SimpleError
  SocketClosedUnexpectedlyError SocketTimeoutDuringMaintenanceError SocketTimeoutError
  TIME_SERIES_AGGREGATION_TYPE TIME_SERIES_BUCKET_TIMESTAMP TIME_SERIES_DUPLICATE_POLICIES
  TIME_SERIES_ENCODING TIME_SERIES_REDUCERS TS_READ_TIMESTAMP TemporarilyUnavailableError
  TimeSeriesAggregationType TimeSeriesBucketTimestamp TimeSeriesDuplicatePolicies
  TimeSeriesEncoding TimeSeriesReducers TimeoutError TimeoutReadError VectorAlgorithms
  VerbatimString WatchError WeightBasedStrategy commandOptions createClient createClientPool
  createCluster createMultiDbClient createMultiDbClientPool createMultiDbCluster
  createMultiDbSentinel createSentinel defaultErrorFilter defineScript digest`;

function moduleOf(name: string, names: string): string {
  return `import { createRequire } from 'node:module';

const exported = createRequire(import.meta.url)('./${name}.cjs');
${exportsOf(names)}`;
}

/** See (4). */
function bundlerFiles(name: string, names: string): Record<string, string> {
  const [build, file] =
    name === 'redis'
      ? ['dropInNodeRedis', 'redis/dist/index.js']
      : ['dropInIoredis', `${name}/built/index.js`];
  return {
    [`${name}-module.cjs`]: `'use strict';
module.exports = require('./main.cjs').${build}(require('${file}'), globalThis);
`,
    [`${name}-module.js`]: `import * as real from '${file}';
import main from '#main';

// Bundlers disagree on the default export of a CommonJS module.
const exported = main.${build}(Reflect.get(real, 'default') ?? real, globalThis);
${exportsOf(names)}`,
  };
}

/** Returns the browser's entry file, which imports the bundled code from `code`. */
export function ioredisPageModule(code: string): string {
  return `import * as real from 'ioredis/built/index.js';
import { open } from './browser.js';
import { ioredisInPage } from './${code}';

const exported = ioredisInPage(Reflect.get(real, 'default') ?? real, open);
${exportsOf(ioredisNames)}`;
}

function exportsOf(names: string): string {
  return `export default exported;
export const { ${`${names} ${ownNames}`.trim().split(/\s+/).join(', ')} } = exported;
`;
}

function ownTypes(index: string): string {
  return `import type { RunningServer } from '${index}';

/**
 * Returns the server of a client, or the server at a URL. Without an argument, returns the server
 * at \`redis://localhost:6379\`.
 */
export declare function serverOf(target?: { readonly options?: unknown } | string): RunningServer;
/**
 * Makes every copy of the real package connect in memory too, including those that a test runner's
 * module mocks do not reach. Returns a function that undoes this.
 */
export declare function interceptClients(): () => void;
/**
 * Makes new connections to the URL's host and port fail with \`ECONNREFUSED\`. Returns a function
 * that undoes this.
 */
export declare function refuseConnections(url: string): () => void;
/**
 * Makes the server at a URL ignore fake timers and a fake \`Date\`. Without an argument, applies to
 * all servers, including later ones. Returns a function that undoes this.
 */
export declare function useRealTime(url?: string): () => void;
/**
 * Makes every server load these modules, which are results of \`defineModule\` or paths of files.
 * Call it before the first client connects. Experimental.
 */
export declare function loadModules(
  ...modules: (string | { name: string; commands: object })[]
): void;
`;
}

/** The declarations that all three modules share. */
export const dropInTypes = ownTypes('./index.js');

function ioredisTypes(library: string, index: string): string {
  return `import * as real from '${library}';
import type { RedisOptions } from '${library}';
${ownTypes(index)}
export * from '${library}';

// Early releases of ioredis 5 have the class only as their default export.
type ClassOf<T> =
  T extends { Redis: infer C } ? C : T extends { default: infer D } ? ClassOf<D> : T;
type RealClass = ClassOf<typeof real>;
type RealRedis = InstanceType<RealClass>;

/** The options that ioredis-mock adds. */
export interface MockOptions {
  /** Keys to store. An array is a list, a Set a set, and an object a hash. */
  data?: Readonly<Record<string, unknown>>;
  /** Sets the server's \`notify-keyspace-events\`. */
  notifyKeyspaceEvents?: string;
}

export type Redis = RealRedis;
export declare const Redis: RealClass & {
  new (options: RedisOptions & MockOptions): RealRedis;
  new (portOrUrl: number | string, options: RedisOptions & MockOptions): RealRedis;
  new (port: number, host: string, options: RedisOptions & MockOptions): RealRedis;
};
export default Redis;
`;
}

function redisTypes(index: string): string {
  return `import * as real from 'redis';
${ownTypes(index)}
export * from 'redis';

declare const all: typeof real & {
  serverOf: typeof serverOf;
  interceptClients: typeof interceptClients;
  refuseConnections: typeof refuseConnections;
  useRealTime: typeof useRealTime;
  loadModules: typeof loadModules;
};
export default all;
`;
}

function entry(
  name: string,
  script: string,
  names: string,
  types: (index: string) => string,
): Record<string, string> {
  return {
    ...bundlerFiles(name, names),
    [`${name}.cjs`]: script,
    [`${name}.js`]: moduleOf(name, names),
    [`${name}.d.ts`]: types('./index.js'),
    [`${name}.d.cts`]: types('./index.cjs'),
  };
}

/** File contents, by file name in the package. */
export const dropInFiles: Readonly<Record<string, string>> = {
  'drop-in.cjs': loader,
  'intercept.cjs': `${head}\nactual('./drop-in.cjs').main.interceptAll(globalThis);\n`,
  'intercept.d.cts': 'export {};\n',
  'intercept-module.cjs': "require('./main.cjs').interceptAll(globalThis);\n",
  'intercept-module.js': "import main from '#main';\nmain.interceptAll(globalThis);\n",
  'intercept.js': `import { createRequire } from 'node:module';
createRequire(import.meta.url)('./intercept.cjs');
`,
  ...entry('ioredis', ioredisScript(['ioredis', 'iovalkey']), ioredisNames, (index) =>
    ioredisTypes('ioredis', index),
  ),
  ...entry('iovalkey', ioredisScript(['iovalkey']), ioredisNames, (index) =>
    ioredisTypes('iovalkey', index),
  ),
  ...entry('redis', redisScript, redisNames, redisTypes),
};

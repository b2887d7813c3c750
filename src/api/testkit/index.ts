/**
 * The package's API: in-process servers for tests and development.
 *
 *   const server = await startServer({ directives: { databases: 4 } });
 *   // connect any Redis client to server.host and server.port
 *   await server.close();
 *
 * Each server has its own data, configuration and clients. By default it runs on the caller's
 * thread, so the caller and the server can block each other.
 *
 * (1) A server has no process-wide effects: it installs no signal handlers, never exits the
 *     process, and does not change the working directory or the process title.
 * (2) A closed server never keeps the process alive. By default a running server does not either,
 *     so calling `close` is optional.
 * (3) By default a server leaves no files.
 */

import { checkOptions } from '../../host/options/check.ts';
import type { Data, DataOf } from './data/helpers.ts';
import { clusterGroup } from './groups/cluster.ts';
import { raftTopology } from './groups/raft-cluster.ts';
import { replicaGroup } from './groups/replicas.ts';
import { sentinelGroup } from './groups/sentinel-group.ts';
import { startLiveGroup } from './live/group-host.ts';
import { startLive } from './live/server.ts';
import { startThreaded } from './live/thread.ts';
import {
  clusterOptions,
  raftOptions,
  replicasOptions,
  sentinelOptions,
  serverOptions,
} from './option-tables.ts';

export type DirectiveValue = string | number | boolean;

/**
 * Lets each numeric option be a string of digits, as in `{ port: process.env.REDIS_PORT }`. An
 * option that is undefined has its default.
 */
export type WithNumericStrings<Options> = {
  [Name in keyof Options]: number extends Options[Name]
    ? Options[Name] | string | (undefined extends Options[Name] ? undefined : never)
    : Options[Name];
};

export interface StartServerOptions {
  /**
   * Configuration directives, named as in redis.conf. Use an array for a directive with several
   * arguments: `{ databases: 4, appendonly: false, save: [3600, 1] }`. By default the server
   * listens only on 127.0.0.1, has no save points, and starts a full sync without delay.
   *
   * Unless `dir`, `dbfilename`, `appendonly` or `appenddirname` is set, the server starts empty and
   * its files are deleted when it is closed.
   */
  readonly directives?: Readonly<Record<string, DirectiveValue | readonly DirectiveValue[]>>;
  /**
   * Modules whose commands the server gets, as `defineModule` of `starling/module` returns them. A
   * server with `thread: true` needs the `loadmodule` directive instead. Experimental.
   */
  readonly modules?: readonly { readonly name: string; readonly commands: object }[] | undefined;
  /** The TCP port, from 1 to 65535. The default, 0, selects a free port. */
  readonly port?: number;
  /**
   * With `false`, the server opens no socket. Clients connect in memory, with the options in
   * `server.ioredis` or `server.nodeRedis`. Default: true.
   */
  readonly listen?: boolean;
  /** A function that receives each log line, or `'silent'` (the default). */
  readonly log?: 'silent' | ((line: string) => void);
  /**
   * Whether the running server keeps the process alive. The default is true if a nonzero `port` is
   * given, because other programs may connect to that port, and false otherwise.
   */
  readonly keepsProcess?: boolean;
  /** Starts the web console and prints a link that logs you in, so you can inspect the data. */
  readonly console?: boolean;
  /** Serves Upstash's REST protocol. Connect with `new Redis(server.rest)`. */
  readonly rest?: boolean;
}

/** Options for `new Redis()` of `@upstash/redis` and `createClient()` of `@vercel/kv`. */
export interface RestOptions {
  readonly url: string;
  /** A token with the permissions of the default user. */
  readonly token: string;
  /** A token that permits only read commands. */
  readonly readOnlyToken: string;
}

export interface StartThreadOptions extends StartServerOptions {
  /**
   * Runs the server on its own thread, so that a busy test does not block it. Without this, a
   * client that the test runs with `execSync` or `spawnSync` never gets a reply.
   */
  readonly thread: true;
}

/** A server on its own thread. Methods that read its state return promises. */
export interface ThreadedServer
  extends Pick<RunningServer, 'host' | 'port' | 'url' | 'ioredis' | 'nodeRedis' | 'rest'>,
    Pick<RunningServer, 'load' | 'reset' | 'snapshot' | 'restore' | 'close'>,
    Pick<RunningServer, 'kill' | 'restart' | 'pause' | 'resume' | 'delay' | 'dropConnections'>,
    Pick<RunningServer, 'failNext' | 'loseNextReply' | 'fillDisk' | 'freeDisk'> {
  readonly clock: ThreadedClock;
  /** Returns the commands that clients have sent; see `RunningServer.commands`. */
  commands(): Promise<string[][]>;
  clearCommands(): Promise<void>;
  journal(): Promise<string>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** The asynchronous version of `TestClock`. */
export interface ThreadedClock extends Pick<TestClock, 'advance' | 'travel'> {
  now(): Promise<Date>;
  set(time: Date | number | string): Promise<void>;
  freeze(): Promise<void>;
  resume(): Promise<void>;
  reset(): Promise<void>;
}

/** A server or Sentinel. Methods that inject a fault resolve once the fault is in effect. */
export interface RunningNode {
  /** The address that local clients connect to. */
  readonly host: string;
  readonly port: number;
  /** A URL such as `redis://127.0.0.1:6379`, including the password if there is one. */
  readonly url: string;
  /** For `new Redis(server.ioredis)`. */
  readonly ioredis: IoredisOptions;
  /** For `createClient(server.nodeRedis)`. */
  readonly nodeRedis: { readonly url: string };
  /** The node's clock. All nodes of a group share one clock. */
  readonly clock: TestClock;
  /** False from `kill` until `restart`, and after `close`. */
  readonly isRunning: boolean;
  /**
   * Stops the node abruptly, like `kill -9`. Its port, files and injected faults are kept for
   * `restart`.
   */
  kill(): Promise<void>;
  /**
   * Restarts the node on the same port, stopping it first if it is running. Resolves when it
   * accepts clients.
   */
  restart(options?: RestartOptions): Promise<void>;
  /** Suspends the node, like `kill -STOP`. Its connections stay open. */
  pause(): Promise<void>;
  /** Resumes the node after `pause`. */
  resume(): Promise<void>;
  /** Delays everything that the node receives: `delay(50)` or `delay('2 s')`. 0 ends the delay. */
  delay(duration: number | string): Promise<void>;
  /** Closes all client connections. Clients can reconnect immediately. */
  dropConnections(): Promise<void>;
  /** Stops the node permanently. It is safe to call this more than once. */
  close(): Promise<void>;
  /** Calls `close`; supports `await using`. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** The clock of a server or group. It follows real time until a test changes it. */
export interface TestClock {
  /** Returns the time of day that the nodes see. */
  now(): Date;
  /**
   * Advances the clock without waiting: `advance('30 days')`, or `advance(500)` in milliseconds.
   * Keys expire, blocking commands time out and nodes detect failures. The time of day moves one
   * extra millisecond, so that a key whose TTL equals the duration also expires.
   */
  advance(duration: number | string): Promise<void>;
  /**
   * Like `advance`, but the application's `Date` moves too. `Date` then follows this clock until
   * `reset` or `close`. The application's timers are not affected.
   */
  travel(duration: number | string): Promise<void>;
  /** Sets the time of day. This can expire keys, but does not make any timer fire sooner. */
  set(time: Date | number | string): void;
  /** Stops the clock until `resume` is called. `advance` still moves a frozen clock. */
  freeze(): void;
  /** Restarts a frozen clock from its current time. */
  resume(): void;
  /** Returns the clock to the real time of day and unfreezes it. */
  reset(): void;
}

export interface RestartOptions {
  /**
   * Whether the node keeps its files. Default: true. If you configured persistence, the server
   * restarts with what it had written to disk. If you did not, the data is saved automatically
   * before a kill or restart, so the server restarts with all its data.
   *
   * With `false`, the node starts with an empty disk, except for the configuration that makes it a
   * member of its group.
   */
  readonly disk?: boolean;
}

export interface RunningServer extends RunningNode {
  /**
   * For `new Redis(server.rest)` of `@upstash/redis`. Throws unless the server was started with
   * `rest: true`.
   */
  readonly rest: RestOptions;
  /**
   * The last 10,000 commands that clients sent, as `[['SET', 'key', 'value'], ...]`. Handshake and
   * discovery commands of client libraries are left out. Nothing is recorded if `keepsProcess` is
   * true, because such a server may run for a long time. Note that `keepsProcess` is true by
   * default if you give a fixed `port`.
   */
  readonly commands: string[][];
  /** Clears `commands`. */
  clearCommands(): void;
  /**
   * Makes the next `times` calls of this command (1 by default) fail with `error`: `failNext('GET',
   * 'LOADING Redis is loading the dataset in memory')`.
   */
  failNext(command: string, error?: string, times?: number): Promise<void>;
  /**
   * The next `times` calls of this command (1 by default) run, but the connection closes before the
   * reply is sent. The client cannot tell whether the command ran.
   */
  loseNextReply(command: string, times?: number): Promise<void>;
  /** Returns the event log since the last reset: recent commands, faults and clock changes. */
  journal(): string;
  /** Simulates a full disk. The server refuses writes, as Redis does after a failed save. */
  fillDisk(): Promise<void>;
  /** Undoes `fillDisk`. */
  freeDisk(): Promise<void>;
  /**
   * Starts an independent server with a copy of this server's data, functions, scripts, users and
   * settings. The fork has its own port and does not inherit this server's files. It takes the same
   * options as `startServer`. The defaults for `directives`, `modules` and `log` come from this
   * server.
   */
  fork(options?: WithNumericStrings<StartServerOptions>): Promise<RunningServer>;
  /** Captures the data, functions, scripts, users and settings for `restore`. */
  snapshot(): Promise<Snapshot>;
  /** Restores a snapshot. Clients stay connected, and the snapshot can be restored again. */
  restore(snapshot: Snapshot): Promise<void>;
  /**
   * Returns the server to its initial state. Removes data, functions and faults, and clears
   * `commands`. Restores the settings, users and clock, and restarts the server if it was killed.
   *
   * Clients stay connected and subscribed. The script cache is kept, because clients remember which
   * scripts they have loaded.
   */
  reset(): Promise<void>;
  /**
   * Loads data, replacing keys of the same name. The source is one of:
   *
   * - an object of values (see `Value`), such as `{ 'user:1': { name: 'Ada' }, visits: 41 }`;
   * - an RDB file or a single-file AOF, as a path such as `'fixtures/dump.rdb'` or as bytes;
   * - the directory of a multi-part AOF, such as `'fixtures/appendonlydir'`;
   * - the URL of a running server, such as `'redis://localhost:6379'`. Its data is fetched through
   *   replication and is not modified.
   *
   * If the source is invalid, nothing is changed.
   */
  load(source: LoadSource, options?: WithNumericStrings<LoadOptions>): Promise<void>;
  load<Source extends DataOf<Source>>(
    source: Source,
    options?: WithNumericStrings<LoadOptions>,
  ): Promise<void>;
  /**
   * Stops the server, closes all connections and listeners, and discards the data in memory. If the
   * server has persistent files and `save` is configured, it first saves as SHUTDOWN does. If the
   * save fails, the server is closed anyway and the promise rejects. It is safe to call this more
   * than once, or after a client has sent SHUTDOWN.
   */
  close(): Promise<void>;
}

/** The state of a server at one point in time. */
export interface Snapshot {
  /** The number of keys in all databases. */
  readonly keys: number;
}

export type LoadSource = Data | string | URL | Uint8Array;

export interface LoadOptions {
  /**
   * If the source is an object of values, this is the database to load the values into (default:
   * 0). If the source is a file or a server, this is the only database to load from the source
   * (default: all databases).
   */
  readonly database?: number;
  /** For `rediss://`, the file of a private CA. The certificate's host name is then not checked. */
  readonly cacert?: string;
  /** The file of a client certificate. */
  readonly cert?: string;
  /** The file of the client certificate's private key. */
  readonly key?: string;
  /** The name in the server's certificate, if it is not the URL's host, as with a tunnel. */
  readonly sni?: string;
}

export * from './data/helpers.ts';

export interface IoredisOptions {
  readonly host: string;
  readonly port: number;
  readonly password?: string;
}

/**
 * Starts a server and resolves when it accepts connections. The server shares the caller's thread.
 * Set `thread: true` if the caller runs a client with `execSync` or `spawnSync`, which would
 * otherwise hang.
 *
 * Rejects with a TypeError if an option is unknown or invalid, and with an Error if the server
 * cannot start, for example because a directive is unknown or the port is in use.
 */
export function startServer(
  options: WithNumericStrings<StartThreadOptions>,
): Promise<ThreadedServer>;
export function startServer(
  options?: WithNumericStrings<StartServerOptions> & { readonly thread?: false },
): Promise<RunningServer>;
export async function startServer(
  given: WithNumericStrings<StartServerOptions> & { readonly thread?: boolean } = {},
): Promise<RunningServer | ThreadedServer> {
  const options = checkOptions(serverOptions, given);
  const port = options.port ?? 0;
  if (!Number.isInteger(port) || port < 0 || port > 65535) {
    throw new TypeError(`port must be an integer from 0 to 65535, got ${port}`);
  }
  const isThreaded = options.thread === true && options.listen !== false;
  return isThreaded ? startThreaded(options) : startLive(options);
}

export interface StartReplicasOptions {
  /** The number of replicas. Default: 1. */
  readonly replicas?: number;
  /**
   * Directives for every server, as for `startServer`. Files are temporary, unless `replicas` is 0
   * and `dir`, `dbfilename` or `appenddirname` is set.
   */
  readonly directives?: StartServerOptions['directives'];
  /** Modules for every server, as for `startServer`. */
  readonly modules?: StartServerOptions['modules'];
  /**
   * The primary's port. The other nodes use consecutive ports after it. The default, 0, selects
   * free ports.
   */
  readonly port?: number;
  /** As for `startServer`. The function also receives the node's port. */
  readonly log?: 'silent' | ((line: string, port: number) => void);
  /** As for `startServer`. */
  readonly keepsProcess?: boolean;
  /** As for `startServer`. One console shows all nodes. */
  readonly console?: boolean;
  /** As for `startServer`. Each server has its own address, such as `group.primary.rest`. */
  readonly rest?: boolean;
}

/** One side of a network partition: a node, all clients, or a list of these. */
export type Side = RunningNode | 'clients' | readonly (RunningNode | 'clients')[];

export interface WaitOptions {
  /**
   * How long to wait, measured on the nodes' clock. Give milliseconds or a string such as
   * `'5 minutes'`. Default: 1 minute.
   */
  readonly timeout?: number | string;
}

/**
 * The methods that all groups of nodes have. The `waitFor` methods make the nodes' timeouts elapse
 * faster without moving the time of day, so a wait takes only milliseconds of real time. If a wait
 * times out, its error shows each node's state.
 */
export interface RunningGroup {
  readonly clock: TestClock;
  /**
   * Partitions the network between two sides. Traffic stops, and neither side gets an error.
   * Without `other`, isolates `one` from all other nodes; clients can still reach it.
   */
  cut(one: Side, other?: Side): Promise<void>;
  /**
   * Heals all partitions, or only those between the given sides. Traffic that a partition held back
   * is then delivered.
   */
  heal(one?: Side, other?: Side): Promise<void>;
  /**
   * Returns the group to its initial state: resets every node, heals partitions and restarts killed
   * nodes. Clients stay connected, unless a primary was killed or the nodes' roles or slots have
   * changed.
   */
  reset(): Promise<void>;
  /**
   * Loads data like `RunningServer.load`. In a cluster, each primary gets the keys of its slots.
   */
  load(source: LoadSource, options?: WithNumericStrings<LoadOptions>): Promise<void>;
  load<Source extends DataOf<Source>>(
    source: Source,
    options?: WithNumericStrings<LoadOptions>,
  ): Promise<void>;
  /** Waits until all running replicas are in sync with their primaries. */
  waitForReplicas(options?: WaitOptions): Promise<void>;
  /** Describes the state of each node, one per line. */
  state(): string;
  /** Returns the event log: the injected faults and the failover events that the nodes recorded. */
  journal(): string;
  /** Stops all nodes and discards their data. */
  close(): Promise<void>;
  /** Calls `close`; supports `await using`. */
  [Symbol.asyncDispose](): Promise<void>;
}

export interface RunningReplicas extends RunningGroup {
  /** The current primary. It changes after a failover. */
  readonly primary: RunningServer;
  /** All servers except the current primary. */
  readonly replicas: readonly RunningServer[];
  /** All servers in start order, beginning with the original primary. */
  readonly nodes: readonly RunningServer[];
  /** Waits until clients can find a primary that accepts writes, and returns it. */
  waitForPrimary(options?: WaitOptions): Promise<RunningServer>;
}

/**
 * Starts a primary and its replicas, and resolves when they are in sync. Rejects as `startServer`
 * does.
 */
export async function startReplicas(
  options: WithNumericStrings<StartReplicasOptions> = {},
): Promise<RunningReplicas> {
  return startLiveGroup(replicaGroup, checkOptions(replicasOptions, options));
}

export interface StartSentinelOptions extends StartReplicasOptions {
  /** The number of Sentinels. Default: 3. */
  readonly sentinels?: number;
  /** The number of Sentinels that must agree that the primary is down. Default: a majority. */
  readonly quorum?: number;
  /**
   * How long the primary must be unresponsive to be considered down, in milliseconds or as `'5 s'`.
   * Default: 1 second (the default in sentinel.conf is 30 seconds).
   */
  readonly downAfter?: number | string;
  /** The name under which the Sentinels monitor the primary. Default: `mymaster`. */
  readonly name?: string;
}

export interface RunningSentinelGroup extends RunningReplicas {
  readonly sentinels: readonly RunningSentinel[];
  readonly name: string;
  /** For `new Redis(group.ioredis)`, which discovers the primary through the Sentinels. */
  readonly ioredis: {
    sentinels: { host: string; port: number }[];
    readonly name: string;
    readonly password?: string;
  };
  /** For `createSentinel(group.nodeRedis)`. */
  readonly nodeRedis: {
    readonly name: string;
    sentinelRootNodes: { host: string; port: number }[];
    readonly nodeClientOptions?: { readonly password: string };
  };
}

/** A Sentinel. If it is closed, the other nodes see it as failed. */
export type RunningSentinel = RunningNode;

/**
 * Starts a primary, its replicas and the Sentinels that monitor them, and resolves when all have
 * discovered each other. Rejects as `startServer` does.
 */
export async function startSentinel(
  options: WithNumericStrings<StartSentinelOptions> = {},
): Promise<RunningSentinelGroup> {
  return startLiveGroup(sentinelGroup, checkOptions(sentinelOptions, options));
}

export interface StartRaftOptions extends Omit<StartReplicasOptions, 'replicas' | 'port'> {
  /** The number of members. Default: 3. */
  readonly members?: number;
  /** The first of consecutive ports for the members and the load balancer. Default: free ports. */
  readonly port?: number;
}

/** Its address is that of a load balancer, which passes each connection to a ready member. */
export interface RunningRaftGroup
  extends RunningGroup,
    Pick<RunningNode, 'host' | 'port' | 'url' | 'ioredis' | 'nodeRedis'> {
  /** The latest leader. Commands run there, so use its `commands` and `failNext`. */
  readonly leader: RunningServer;
  /** All members except the leader. */
  readonly followers: readonly RunningServer[];
  /** All members in start order. Any of them may be the first leader. */
  readonly nodes: readonly RunningServer[];
  /** Waits until a leader has a majority and accepts writes, and returns it. */
  waitForLeader(options?: WaitOptions): Promise<RunningServer>;
}

export interface StartRaftClusterOptions extends Omit<StartRaftOptions, 'rest'> {
  /** The number of shards. Each is a Raft group with `members` members. */
  readonly shards: number;
}

export interface RunningShard extends Pick<RunningRaftGroup, 'leader' | 'followers' | 'nodes'> {
  /** The ID that SHARD STATUS shows. */
  readonly id: string;
}

/** Its primaries are the leaders of the shards, and its replicas are their followers. */
export interface RunningRaftCluster extends RunningCluster {
  /** The shards that have not been removed, in start order. */
  readonly shards: readonly RunningShard[];
  /** Starts a shard, and resolves when it has joined. The slots move afterwards. */
  addShard(): Promise<RunningShard>;
  /** Makes a shard give away its slots and leave. Its nodes keep running, and redirect clients. */
  removeShard(shard: RunningShard): Promise<void>;
  /** Waits until all slots are where they are planned, and drained shards have left. */
  waitForBalance(options?: WaitOptions): Promise<void>;
}

/** Starts a cluster of Raft groups, and resolves when it is balanced. Experimental. */
export function startRaft(
  options: WithNumericStrings<StartRaftClusterOptions>,
): Promise<RunningRaftCluster>;
/** Starts a Raft group, and resolves when all members are voters. Rejects as `startServer` does. */
export function startRaft(
  options?: WithNumericStrings<StartRaftOptions>,
): Promise<RunningRaftGroup>;
export async function startRaft(
  options: WithNumericStrings<StartRaftOptions> = {},
): Promise<RunningRaftGroup | RunningRaftCluster> {
  return startLiveGroup(raftTopology, checkOptions(raftOptions, options));
}

export interface StartClusterOptions {
  /** The number of primaries, at least 3. Default: 3. */
  readonly primaries?: number;
  /** The number of replicas per primary. Default: 1. */
  readonly replicas?: number;
  /** Directives for every node, as for `startServer`. Files are temporary. */
  readonly directives?: StartServerOptions['directives'];
  /** Modules for every server, as for `startServer`. */
  readonly modules?: StartServerOptions['modules'];
  /**
   * The first node's port. The other nodes use consecutive ports after it. The default, 0, selects
   * free ports.
   */
  readonly port?: number;
  /** As for `startServer`. The function also receives the node's port. */
  readonly log?: 'silent' | ((line: string, port: number) => void);
  /** As for `startServer`. */
  readonly keepsProcess?: boolean;
  /** As for `startServer`. One console shows all nodes. */
  readonly console?: boolean;
}

export interface RunningCluster extends RunningGroup {
  /**
   * All nodes, beginning with the original primaries. If you close a node, the other nodes see it
   * as failed.
   */
  readonly nodes: RunningServer[];
  /** The current primaries. */
  readonly primaries: readonly RunningServer[];
  /** The current replicas. */
  readonly replicas: readonly RunningServer[];
  /** For `new Cluster(cluster.ioredis)`. */
  readonly ioredis: IoredisOptions[];
  /** For `createCluster(cluster.nodeRedis)`. */
  readonly nodeRedis: {
    rootNodes: { readonly url: string }[];
    readonly defaults?: { readonly password: string };
  };
  /** Returns the primary that serves a key. */
  primaryOf(key: string | Uint8Array): RunningServer;
  /** Waits until every slot is served by a running node, and all running nodes agree on this. */
  waitForClusterOk(options?: WaitOptions): Promise<void>;
}

/**
 * Starts an in-process cluster, and resolves when all slots are served and all replicas are in
 * sync. Rejects as `startServer` does.
 */
export async function startCluster(
  options: WithNumericStrings<StartClusterOptions> = {},
): Promise<RunningCluster> {
  return startLiveGroup(clusterGroup, checkOptions(clusterOptions, options));
}

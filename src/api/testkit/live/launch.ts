/**
 * Validates the options of an in-process server, starts it or reports why it failed, and stops it.
 */

import { resolve } from 'node:path';
import { assert } from '../../../common/base/assert.ts';
import type { Config } from '../../../database/engine/config/config.ts';
import type { RunQueue } from '../../../host/in-process/run-queue.ts';
import { type Begin, closeConnections, launch } from '../../../host/launch.ts';
import { directiveArgument, hostedDirectives } from '../../../host/options/directives.ts';
import { startFailure } from '../../../host/ports.ts';
import { abandon } from '../../../host/resources.ts';
import { setImmediate } from '../../../platforms/node/timers.ts';
import type { Runtime } from '../../../server/runtime.ts';
import { Server } from '../../../server/server.ts';
import { start } from '../../../server/startup.ts';
import { spareArenas } from '../data/spare-memory.ts';
import type { StartServerOptions } from '../index.ts';
import { Guest } from './guest.ts';
import type { ScratchDirectory } from './scratch-directory.ts';
import type { NetworkHost } from './wires.ts';
import type { World } from './world.ts';

/** Defaults that suit tests. */
const usualDirectives = {
  ...hostedDirectives,
  // The order of different clients' commands must not depend on the machine's speed.
  'scheduler-slice-us': 0,
};
/**
 * Setting any of these directives makes the server load existing files when it starts, and leave
 * its files on disk when it is closed.
 */
export const fileDirectives: ReadonlySet<string> = new Set([
  'dir',
  'dbfilename',
  'appendonly',
  'appenddirname',
]);

/** Directives that name files which must exist when the server starts. */
const inputDirective = /^(?:aclfile|include|tls-.*-(?:file|dir))$/i;

/**
 * Validates the options and turns them into a start-up plan. `keeping` are the directives that make
 * the server keep its files.
 */
export function planOf(options: StartServerOptions, keeping = fileDirectives): Plan {
  const directives = options.directives ?? {};
  const names = new Set(Object.keys(directives).map((name) => name.toLowerCase()));
  const usual = Object.entries(usualDirectives).filter(([name]) => !names.has(name));
  const keepsFiles = [...names].some((name) => keeping.has(name));
  return {
    options,
    args: [...usual, ...Object.entries(directives)].map(([name, value]) =>
      directiveArgument(name, !keepsFiles && inputDirective.test(name) ? absolute(value) : value),
    ),
    keepsFiles,
    hasOwnPersistence: keepsFiles || names.has('appendonly') || names.has('save'),
    keepsProcess: options.listen !== false && (options.keepsProcess ?? (options.port ?? 0) !== 0),
    log: typeof options.log === 'function' ? options.log : () => {},
  };
}

/** A relative path would start at the server's temporary directory, which is empty. */
function absolute(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(absolute);
  return typeof value === 'string' && value !== '' ? resolve(value) : value;
}

export type ModuleObject = NonNullable<StartServerOptions['modules']>[number];

export interface Plan {
  readonly options: StartServerOptions;
  readonly args: readonly string[];
  readonly keepsFiles: boolean;
  /**
   * True if the directives configure persistence. If they do not, the data is saved automatically
   * before a kill or restart, so that all acknowledged writes survive.
   */
  readonly hasOwnPersistence: boolean;
  readonly keepsProcess: boolean;
  readonly log: (line: string) => void;
  /** Files to write to the server's disk before its first start, as a map from name to content. */
  readonly files?: Readonly<Record<string, string>>;
  /** The name of the server's configuration file. Needed only if CONFIG REWRITE has to work. */
  readonly configFile?: string;
  /** The replication ID, shared by a primary and its replicas to avoid a full sync. */
  readonly historyId?: string;
  /** Called after each start of the server. */
  readonly prepare?: (server: Server) => void;
}

/**
 * One lifetime of a node, from start to stop. `guest` provides the node's clock, disk and network
 * inside the application's process.
 */
export interface NodeRun<Node extends Runtime = Server> {
  readonly guest: Guest;
  readonly node: Node;
}

/**
 * The environment that a node starts in: the clock and network that it shares with its group, its
 * files and its port.
 */
export interface NodeEnvironment {
  readonly world: World;
  readonly place?: NetworkHost;
  readonly scratch?: ScratchDirectory | undefined;
  readonly hasEvenDay?: boolean;
  readonly port: number;
}

/** Starts a server. If `isAgain` is true, this is a restart and the server keeps its files. */
export function attempt(
  plan: Plan,
  environment: NodeEnvironment,
  isAgain = false,
): Promise<NodeRun> {
  return live(plan, environment, beginServer(plan, environment.port, isAgain));
}

/** Starts a server that needs no I/O for it, by draining the queue of its `soon` callbacks. */
export function attemptNow(plan: Plan, environment: NodeEnvironment, queue: RunQueue): NodeRun {
  const results: (NodeRun | Error)[] = [];
  launchGuest(plan, environment, beginServer(plan, environment.port, false), (to) =>
    results.push(to),
  );
  queue.drain();
  const [result] = results;
  assert(result !== undefined, 'test kit: an empty server in memory starts without I/O');
  if (result instanceof Error) throw result;
  return result;
}

function beginServer(plan: Plan, port: number, isAgain: boolean): Begin<Server> {
  const { configFile, files, historyId, keepsFiles } = plan;
  const args = [`--port ${port}`, ...plan.args];
  // A server opens its AOF only when it loads its files.
  const beginsEmpty = (config: Config): boolean =>
    !keepsFiles && !isAgain && !config.bool('appendonly');
  return (options, started) => {
    const { disk } = options.platform;
    if (!isAgain) {
      for (const [name, text] of Object.entries(files ?? {})) disk.replaceTextNow(name, text);
      if (configFile !== undefined) disk.replaceTextNow(configFile, linesOf(args));
    }
    start({
      ...options,
      args: configFile === undefined ? args : [configFile],
      beginsEmpty,
      arena: spareArenas.take(),
      modules: plan.options.modules,
      historyId: isAgain ? undefined : historyId,
      started,
    });
  };
}

/** Formats arguments as lines of a configuration file. */
function linesOf(args: readonly string[]): string {
  return args.map((arg) => `${arg.slice('--'.length)}\n`).join('');
}

/** Starts a node and resolves when it accepts clients. */
export function live<Node extends Runtime>(
  plan: Pick<Plan, 'keepsFiles' | 'keepsProcess' | 'log'>,
  environment: Omit<NodeEnvironment, 'port'>,
  begin: Begin<Node>,
): Promise<NodeRun<Node>> {
  return new Promise((resolve, reject) => {
    launchGuest(plan, environment, begin, (result) =>
      result instanceof Error ? reject(result) : resolve(result),
    );
  });
}

function launchGuest<Node extends Runtime>(
  { keepsFiles, keepsProcess, log }: Pick<Plan, 'keepsFiles' | 'keepsProcess' | 'log'>,
  environment: Omit<NodeEnvironment, 'port'>,
  begin: Begin<Node>,
  done: (result: NodeRun<Node> | Error) => void,
): void {
  let node: Node | undefined;
  const guest = new Guest({
    ...environment,
    keepsFiles,
    keepsProcess,
    log,
    exited: () => {
      if (node !== undefined) closeAfterwards({ guest, node });
    },
  });
  launch(guest.platform, begin, {
    started: (running) => {
      node = running;
      done({ guest, node });
    },
    failed: (reason) => {
      if (node === undefined) done(startFailure(reason));
    },
  });
}

/** Stops a node abruptly: closes its connections and listeners, and saves nothing. */
export function end({ guest, node }: NodeRun<Runtime>): void {
  if (guest.isOver) return;
  disconnect({ guest, node });
  if (node instanceof Server) node.saving.abandon();
  guest.end();
}

/**
 * SHUTDOWN calls `exit` while the command is still running, so closing the connections is deferred
 * until the command has returned.
 */
function closeAfterwards(nodeRun: NodeRun<Runtime>): void {
  setImmediate(() => disconnect(nodeRun));
}

function disconnect({ guest, node }: NodeRun<Runtime>): void {
  // A Raft member would react to each lost connection, for example by saving a new term.
  if (node instanceof Server && node.raft !== undefined) guest.place.wires.forEach(abandon);
  closeConnections(node);
}

/**
 * Waits for a full iteration of the event loop, so that destroyed sockets have finished closing.
 */
export function turn(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(() => setImmediate(resolve));
  });
}

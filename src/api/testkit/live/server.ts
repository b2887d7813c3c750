/** The in-process server object that `startServer` returns. */

import { existsSync } from 'node:fs';
import type { Session } from '../../../database/engine/session.ts';
import { shutDown } from '../../../host/launch.ts';
import { onFreePorts } from '../../../host/ports.ts';
import { held } from '../../../platforms/node/held.ts';
import type { Server } from '../../../server/server.ts';
import { nodeTurns, type Turns } from '../data/change.ts';
import { optionsOfFork } from '../data/fork.ts';
import { type ArenaSource, spareArenas } from '../data/spare-memory.ts';
import type { RunningServer, StartServerOptions } from '../index.ts';
import { withServerMethods } from '../server-methods.ts';
import {
  attempt,
  end as endRun,
  type NodeEnvironment,
  type NodeRun,
  type Plan,
  planOf,
} from './launch.ts';
import { MemoryTransport } from './memory-transport.ts';
import { type Disk, type End, LiveNode } from './node.ts';
import { systemScope } from './scope-clock.ts';
import type { Time } from './time.ts';
import { World } from './world.ts';

/** The default port of a server that opens no socket. Such servers can all have the same port. */
export const portInMemory = 6379;
const needingSockets = ['thread', 'console', 'rest', 'keepsProcess'];

/**
 * Starts an in-process server. Its clock starts as a copy of `time`, or at real time by default.
 */
export async function startLive(options: StartServerOptions, time?: Time): Promise<LiveServer> {
  const listens = options.listen !== false;
  const port = options.port || (listens ? 0 : portInMemory);
  const wrong = needingSockets.find((name) => Reflect.get(options, name) === true);
  if (!listens && wrong !== undefined)
    throw new TypeError(`${wrong} cannot be used with listen: false`);
  const plan = planOf(options);
  const start = async ([free]: readonly number[]): Promise<LiveServer> => {
    const world = new World(
      plan.keepsProcess,
      listens ? undefined : new MemoryTransport(systemScope),
    );
    if (time !== undefined) world.time.beginAs(time);
    return new LiveServer(world, plan, await attempt(plan, { world, port: free }));
  };
  const hasBus = plan.args.some((arg) => /^--cluster-enabled "?yes/i.test(arg));
  const startOnFree = (ports: readonly number[]) =>
    start(hasBus ? ports.map(clusterPortOf) : ports);
  return held(shown(port === 0 ? onFreePorts(1, startOnFree) : start([port]), options));
}

/**
 * CLUSTER MEET expects the bus 10000 above the port, which rules out most of the free ports of
 * macOS and Windows. The result and its bus port are below every system's ephemeral range. If
 * either is in use, the start is repeated.
 */
function clusterPortOf(free: number): number {
  return 13_000 + (free % 3000);
}

/** Opens the console and the REST API if the options ask for them. */
async function shown(
  starting: Promise<LiveServer>,
  options: StartServerOptions,
): Promise<LiveServer> {
  const server = await starting;
  try {
    if (options.console === true) await server.showConsole();
    if (options.rest === true) await server.serveRest();
  } catch (error) {
    await server.close();
    throw error;
  }
  return server;
}

/**
 * A restart with `disk: false` deletes all files except these, which define the node's membership
 * in its group.
 */
const configurationFiles = ['nodes.conf', 'redis.conf'];

export class LiveServer extends withServerMethods(LiveNode<Server>) implements RunningServer {
  #plan: Plan;
  readonly #isStandalone: boolean;

  constructor(world: World, plan: Plan, nodeRun: NodeRun) {
    super(world, nodeRun);
    this.#plan = plan;
    this.#isStandalone = plan.historyId === undefined && !nodeRun.node.replication.isReplica;
    this.#began(nodeRun);
    world.clockListeners.add((event) => this.recorder.note(event));
  }

  #began({ node }: NodeRun): void {
    if (!this.#plan.keepsProcess) node.engine.monitors.addObserver(this.recorder.take);
    this.world.memory?.clock.attach(node, this.place);
    this.#plan.prepare?.(node);
    this.attach(node);
  }

  /** Restarts the server with these modules, because it gets its commands when it starts. */
  restartWith(modules: StartServerOptions['modules']): Promise<void> {
    this.#plan = { ...this.#plan, options: { ...this.#plan.options, modules } };
    return this.restart();
  }

  protected isOfApplication(session: Session): boolean {
    const { clients, http } = this.server;
    if (clients.connectionOf(session) === undefined) return false;
    if (http?.console.consoleLogins.has(session) === true) return false;
    return !this.place.isNodeAt(session.carrier.remoteAddress);
  }

  protected async begin(environment: NodeEnvironment, disk: Disk): Promise<NodeRun> {
    if (disk === 'new') {
      if (environment.scratch === undefined) {
        throw new TypeError('restart: disk: false would delete files that the directives name');
      }
      environment.scratch.empty(configurationFiles);
    }
    const nodeRun = await attempt(this.#plan, environment, disk !== 'original');
    this.#began(nodeRun);
    return nodeRun;
  }

  /**
   * Before a kill or restart, a server without persistence directives saves its data, as if every
   * acknowledged write had gone straight to disk. Other servers save only what their configuration
   * requires.
   */
  protected async leave(nodeRun: NodeRun, end: End): Promise<void> {
    // A Raft member's log already has every acknowledged write.
    if (nodeRun.node.raft !== undefined) return;
    const { keepsFiles, hasOwnPersistence } = this.#plan;
    if (end === 'close' ? keepsFiles : hasOwnPersistence && end === 'restart') {
      shutDown(nodeRun.node, () => endRun(nodeRun));
      await nodeRun.guest.left;
    } else if (!hasOwnPersistence && end !== 'close')
      nodeRun.node.event(() => nodeRun.node.saving.save());
  }

  protected override lost({ node }: NodeRun): string | undefined {
    // If the test has removed the data directory, it does not need the data, so ignore a failed
    // save.
    const isWanted = existsSync(Buffer.from(node.config.directory(), 'latin1'));
    return isWanted ? node.shutdown.lost : undefined;
  }

  protected over({ node }: NodeRun): void {
    this.world.memory?.clock.detach();
    this.clearCommandFaults();
    spareArenas.giveBack(node.engine.keyspace.arena);
  }

  get arenas(): ArenaSource {
    return spareArenas;
  }

  get turns(): Turns {
    return nodeTurns;
  }

  protected get isStandalone(): boolean {
    return this.#isStandalone;
  }

  protected get isDiskFull(): boolean {
    return this.isRunning && this.disk.isFull;
  }

  protected set isDiskFull(isFull: boolean) {
    this.disk.isFull = isFull;
  }

  protected startFork(options: StartServerOptions): Promise<LiveServer> {
    return startLive(optionsOfFork(this.#plan.options, options), this.world.time);
  }

  startTemporary(): Promise<LiveServer> {
    const directives = { databases: this.server.config.integer('databases') };
    const { modules } = this.#plan.options;
    return startLive({ listen: false, directives, modules }, this.world.time);
  }

  protected removeDump(): void {
    if (!this.server.saving.isRunning) this.scratch?.removeFile('dump.rdb');
  }

  protected override waitFor<Result>(work: Promise<Result>): Promise<Result> {
    return held(work);
  }

  protected override drain(): Promise<void> {
    return held(this.world.idle());
  }
}

/** The simulated server object that a lab test receives. */

import type { Session } from '../../../database/engine/session.ts';
import { shutDown } from '../../../host/launch.ts';
import { keepFile } from '../../../platforms/sim/sentinel/group.ts';
import type { Server } from '../../../server/server.ts';
import { start } from '../../../server/startup.ts';
import type { Turns } from '../data/change.ts';
import { optionsOfFork } from '../data/fork.ts';
import { type ArenaSource, newArenas } from '../data/spare-memory.ts';
import type { Directives } from '../groups/group-host.ts';
import { isFollower } from '../groups/raft-members.ts';
import type { RunningServer, StartServerOptions } from '../index.ts';
import { planOf } from '../live/launch.ts';
import { withServerMethods } from '../server-methods.ts';
import type { ExecutedCommand, Target } from './faults.ts';
import { type Home, type SimLaunch, SimNode } from './nodes.ts';

const configFile = '/etc/redis.conf';
const nodesFile = '/nodes.conf';
/**
 * Used if no directive configures persistence, so that writes survive when the server is killed.
 */
const savesAll = 'appendonly yes';

export interface ServerPlan {
  readonly directives: Directives;
  readonly modules: StartServerOptions['modules'];
  /** The contents of nodes.conf, for a cluster node. */
  readonly nodesText?: string;
  /**
   * True if the server is not part of a group. Only then is `reset` allowed to undo a REPLICAOF.
   */
  readonly isStandalone?: boolean;
  /** Starts another server, for `fork`. */
  readonly startServer: (options: StartServerOptions) => Promise<SimServer>;
}

export class SimServer extends withServerMethods(SimNode<Server>) implements RunningServer {
  readonly #plan: ServerPlan;
  readonly #files: readonly (readonly [path: string, text: string])[];
  readonly #hasOwnPersistence: boolean;

  constructor(home: Home, plan: ServerPlan) {
    super(home);
    this.#plan = plan;
    const { directives, nodesText } = plan;
    const { args, hasOwnPersistence } = planOf({ directives });
    const lines = args.map((arg) => arg.slice(2)).filter((line) => !line.startsWith('bind '));
    const own = ['bind 0.0.0.0', `port ${home.port}`, 'protected-mode no'];
    const isDurable = hasOwnPersistence || 'raft-members' in directives;
    const config = [...own, ...(isDurable ? [] : [savesAll]), ...lines, ''].join('\n');
    this.#hasOwnPersistence = hasOwnPersistence;
    this.#files = [[configFile, config], ...(nodesText ? [[nodesFile, nodesText] as const] : [])];
    home.run.onEnd(() => this.clearCommandFaults());
    this.boot();
  }

  protected get hasSetDay(): boolean {
    return true;
  }

  protected get configurationFiles(): readonly string[] {
    return [configFile, nodesFile];
  }

  get password(): string | undefined {
    return passwordOf(this.#plan.directives);
  }

  protected begin(launch: SimLaunch, started: (node: Server) => void): void {
    for (const [path, text] of this.#files) {
      if (this.machine.disk.contentOf(path) === undefined) keepFile(launch.platform, path, text);
    }
    start({
      ...launch,
      args: [configFile],
      modules: this.#plan.modules,
      started: (server) => {
        started(server);
        this.attach(server);
        server.engine.monitors.addObserver(this.recorder.take);
      },
    });
  }

  protected override async leave(): Promise<void> {
    if (!this.#hasOwnPersistence || this.server.raft !== undefined) return;
    let isOver = false;
    shutDown(this.server, () => {
      isOver = true;
    });
    await this.run.until(() => isOver || !this.isRunning);
  }

  /** True if the server is a running primary. Used to choose the targets of random faults. */
  get isPrimary(): boolean {
    return this.isStarted && !isFollower(this.server);
  }

  isReplicaOf(other: Target): boolean {
    if (!this.isStarted) return false;
    const { raft, replication } = this.server;
    const { address } = other.machine;
    if (raft === undefined) return replication.link?.host === address;
    return !this.isPrimary && raft.nameOf(raft.consensus.leader ?? '').startsWith(`${address}:`);
  }

  onCommand(listener: (command: ExecutedCommand) => void): void {
    let changes = this.server.engine.stats.dirty;
    this.recorder.listener = (name, { carrier }) => {
      const { dirty } = this.server.engine.stats;
      // A script is reported before it runs, so its changes are unknown. Count it as a write.
      const isWrite = dirty > changes || /^(?:EVAL|EVALSHA|FCALL)$/.test(name);
      changes = dirty;
      listener({ target: this, name, isWrite, closeConnection: () => carrier.close('now') });
    };
  }

  /** A Raft leader also has sessions for the clients of the other members. */
  protected override isConnectedHere(session: Session): boolean {
    return this.server.raft?.leader?.remote.clientOf(session) === undefined;
  }

  get arenas(): ArenaSource {
    return newArenas;
  }

  get rest(): never {
    throw new Error('rest: the simulator has no HTTP port');
  }

  get turns(): Turns {
    return this.run;
  }

  protected get isStandalone(): boolean {
    return this.#plan.isStandalone === true && !('replicaof' in this.#plan.directives);
  }

  protected get isDiskFull(): boolean {
    return this.machine.disk.quotaBytes !== Number.POSITIVE_INFINITY;
  }

  protected set isDiskFull(isFull: boolean) {
    const { disk } = this.machine;
    disk.quotaBytes = isFull ? disk.usedBytes : Number.POSITIVE_INFINITY;
  }

  protected isOfApplication(session: Session): boolean {
    return this.isClient(session);
  }

  protected override noteFault(event: string): void {
    this.record(event);
  }

  protected async startFork(options: StartServerOptions): Promise<SimServer> {
    const { directives, modules, startServer } = this.#plan;
    const fork = await startServer(optionsOfFork({ directives, modules }, options));
    fork.clock.beginAs(this.clock);
    return fork;
  }

  async startTemporary(): Promise<SimServer> {
    const { modules, startServer } = this.#plan;
    const directives = { databases: this.server.config.integer('databases'), save: '' };
    const temporary = await startServer({ directives, modules });
    temporary.clock.beginAs(this.clock);
    return temporary;
  }

  protected removeDump(): void {
    this.machine.disk.unlink('/dump.rdb');
  }
}

function passwordOf({ requirepass }: Directives): string | undefined {
  return typeof requirepass === 'string' && requirepass !== '' ? requirepass : undefined;
}

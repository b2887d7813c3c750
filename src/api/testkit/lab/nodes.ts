/**
 * A simulated server or Sentinel. It has the same interface and behaviour as the real in-process
 * nodes that the `starling` module starts.
 *
 * (1) A test may pass a node to a Redis client as `{ ...node }`. The node's own properties are
 *     therefore only those that client constructors read. Everything else is on the prototype.
 */

import type { Session } from '../../../database/engine/session.ts';
import { launch } from '../../../host/launch.ts';
import { checkOptions } from '../../../host/options/check.ts';
import { startFailure } from '../../../host/ports.ts';
import type { Machine } from '../../../platforms/sim/machine.ts';
import { keepFile } from '../../../platforms/sim/sentinel/group.ts';
import type { LaunchOptions } from '../../../server/launch.ts';
import type { Runtime } from '../../../server/runtime.ts';
import type { SentinelNode } from '../../../server/sentinel/node.ts';
import { startSentinel } from '../../../server/sentinel/startup.ts';
import type { ResettableNode } from '../groups/group-reset.ts';
import type { Fault, Member } from '../groups/members.ts';
import type { RestartOptions, RunningNode } from '../index.ts';
import { addMethodHints } from '../method-hints.ts';
import { restartOptions } from '../option-tables.ts';
import { delayMs } from '../test-clock.ts';
import type { Target } from './faults.ts';
import type { GroupClock } from './group-clock.ts';
import type { Run } from './run.ts';

/** The longest time that data spends on the simulated network. */
const travelMsMax = 25;

/** The machine, clock and port of a node. */
export interface Home {
  readonly run: Run;
  readonly machine: Machine;
  readonly clock: GroupClock;
  readonly port: number;
  readonly log: (line: string) => void;
}

export type SimLaunch = Pick<LaunchOptions, 'platform' | 'reportError'>;

export abstract class SimNode<Node extends Runtime = Runtime>
  implements RunningNode, Member<Node>, Target, ResettableNode
{
  readonly host: string;
  readonly port: number;
  readonly close: () => Promise<void>;
  readonly #home: Home;
  readonly #faults: Fault[] = [];
  /** The server or Sentinel instance that most recently finished starting. */
  #node: Node | undefined;
  #isStarted = false;
  #isClosed = false;
  #startError: Error | undefined;

  constructor(home: Home) {
    this.host = home.machine.address;
    this.port = home.port;
    this.#home = home;
    this.close = async () => {
      this.#isClosed = true;
      if (this.isRunning) this.machine.stop();
    };
  }

  /** Starts the server or Sentinel with the files that are on its machine's disk. */
  protected abstract begin(launch: SimLaunch, started: (node: Node) => void): void;

  /** True if this node's time of day changes when a test sets the group's clock. */
  protected abstract readonly hasSetDay: boolean;

  abstract readonly password: string | undefined;

  get run(): Run {
    return this.#home.run;
  }

  get machine(): Machine {
    return this.#home.machine;
  }

  get clock(): GroupClock {
    return this.#home.clock;
  }

  get server(): Node {
    return this.#node as Node;
  }

  /** True if the node is running and accepts clients. */
  get isStarted(): boolean {
    return this.isRunning && this.#isStarted;
  }

  get isRunning(): boolean {
    return this.machine.isRunning;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get isAwake(): boolean {
    return this.isStarted && !this.machine.isPaused;
  }

  get url(): string {
    const { host, password, port } = this;
    const login = password === undefined ? '' : `:${encodeURIComponent(password)}@`;
    return `redis://${login}${host}:${port}`;
  }

  get ioredis(): RunningNode['ioredis'] {
    const { host, password, port } = this;
    return password === undefined ? { host, port } : { host, port, password };
  }

  get nodeRedis(): RunningNode['nodeRedis'] {
    return { url: this.url };
  }

  // Life cycle.

  /** Boots the machine and starts the node. */
  boot(): void {
    if (this.#isClosed) return;
    const platform = this.machine.boot();
    const { clock, log } = this.#home;
    this.#isStarted = false;
    this.#startError = undefined;
    const write = (line: string): void => {
      platform.log.write(line);
      log(line);
    };
    const own = {
      ...platform,
      clock: clock.clockOf(platform.clock, this.hasSetDay),
      log: { toFile: (path: string) => platform.log.toFile(path), write },
    };
    launch<Node>(own, (options, started) => this.begin(options, started), {
      started: (node) => {
        this.#node = node;
        this.#isStarted = true;
      },
      failed: (reason) => {
        if (!this.#isStarted) this.#startError = startFailure(reason);
      },
    });
  }

  /** Why the node has exited without ever having started, if it has. */
  get firstStartError(): Error | undefined {
    return this.#node === undefined ? this.#startError : undefined;
  }

  async #bootAgain(): Promise<void> {
    this.boot();
    await this.run.until(() => this.isStarted || this.#startError !== undefined);
    if (this.#startError !== undefined) throw this.#startError;
  }

  async kill(): Promise<void> {
    this.record('killed');
    if (this.isRunning) this.machine.stop();
  }

  async restart(options: RestartOptions = {}): Promise<void> {
    checkOptions(restartOptions, options);
    const { disk = true } = options;
    if (this.#isClosed) throw new Error('restart: the server is closed');
    this.machine.resume();
    if (this.isStarted) await this.leave();
    if (this.isRunning) this.machine.stop();
    if (!disk) this.#loseFiles('/', this.configurationFiles);
    await this.#bootAgain();
    this.record(disk ? 'restarted' : 'restarted with an empty disk');
  }

  async powerOff(): Promise<void> {
    if (this.isRunning) this.machine.stop();
  }

  async reinstall(): Promise<void> {
    // The caller has already stopped the node, but it may be running again, because a random kill
    // fault restarts its node when the fault ends.
    await this.powerOff();
    this.#loseFiles('/', []);
    await this.#bootAgain();
  }

  /** Shuts the node down cleanly as the first step of `restart`. Random faults do not call this. */
  protected async leave(): Promise<void> {}

  /**
   * The files that survive a restart with an empty disk. They make the node a member of its group.
   */
  protected abstract readonly configurationFiles: readonly string[];

  #loseFiles(directory: string, kept: readonly string[]): void {
    const { disk } = this.machine;
    const names = disk.readDirectory(directory);
    if (!Array.isArray(names)) return;
    for (const name of names) {
      const path = disk.resolve(directory, name);
      if (disk.kindOf(path) === 'directory') this.#loseFiles(path, kept);
      else if (!kept.includes(path)) disk.unlink(path);
    }
  }

  // Faults.

  get faults(): readonly Fault[] {
    return this.#faults;
  }

  get nowMs(): number {
    return this.clock.nowMs();
  }

  /** Adds an entry to the group's event log. */
  note(event: string): void {
    this.#faults.push({ atMs: this.nowMs, event });
  }

  protected record(event: string): void {
    this.note(event);
    this.run.journal?.record(`⚡ ${this.machine.name}: ${event}`);
  }

  get activeFaults(): readonly string[] {
    const { isPaused, lateMs } = this.machine;
    const cuts = this.run.cutsOf(this.machine);
    return [
      ...(isPaused ? ['paused'] : []),
      ...(cuts > 0 ? [`cut off from ${cuts} ${cuts === 1 ? 'peer' : 'peers'}`] : []),
      ...(lateMs > 0 ? [`delayed by ${lateMs} ms`] : []),
    ];
  }

  isCutFrom(other: Member | 'clients'): boolean {
    if (other !== 'clients') return this.run.isCut(this.machine, (other as SimNode).machine);
    return this.run.programs.every((program) => this.run.isCut(this.machine, program));
  }

  isAt(host: string, port: number): boolean {
    return host === this.host && port === this.port;
  }

  async pause(): Promise<void> {
    this.record('paused');
    this.machine.pause();
  }

  async resume(): Promise<void> {
    this.record('resumed');
    this.machine.resume();
  }

  async delay(duration: number | string): Promise<void> {
    const ms = delayMs(duration);
    this.record(ms === 0 ? 'delay removed' : `delayed by ${ms} ms`);
    this.machine.lateMs = ms;
  }

  async clearFaults(): Promise<void> {
    const { machine, run } = this;
    const { isPaused, lateMs } = machine;
    machine.lateMs = 0;
    if (isPaused) machine.resume();
    // Data that is already in flight keeps its delay, so wait for that data to arrive.
    if (isPaused || lateMs > 0) await run.pass(lateMs + travelMsMax);
  }

  /** Empties the event log. */
  clearLog(): void {
    this.#faults.length = 0;
  }

  async dropConnections(): Promise<void> {
    this.record('client connections dropped');
    const { clients, engine } = this.server;
    this.server.event(() => {
      for (const session of [...engine.sessions.values()]) {
        if (!this.isClient(session) || !this.isConnectedHere(session)) continue;
        clients.connectionOf(session)?.close('now');
      }
    });
    await this.run.next();
  }

  protected isConnectedHere(_session: Session): boolean {
    return true;
  }

  /** Returns true if the session belongs to the application rather than another node. */
  protected isClient(session: Session): boolean {
    if (this.server.clients.connectionOf(session) === undefined) return false;
    const { remoteAddress } = session.carrier;
    return this.run.isProgramAt(remoteAddress.slice(0, remoteAddress.lastIndexOf(':')));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

const sentinelFile = '/etc/sentinel.conf';

export class SimSentinel extends SimNode<SentinelNode> {
  readonly #config: string;

  constructor(home: Home, config: string) {
    super(home);
    this.#config = config;
    this.boot();
  }

  get password(): undefined {
    return undefined;
  }

  /** False, because a jump in the time of day would put a Sentinel into TILT mode for 30 s. */
  protected get hasSetDay(): boolean {
    return false;
  }

  protected get configurationFiles(): readonly string[] {
    return [];
  }

  protected begin(launch: SimLaunch, started: (node: SentinelNode) => void): void {
    if (this.machine.disk.contentOf(sentinelFile) === undefined) {
      keepFile(launch.platform, sentinelFile, this.#config);
    }
    startSentinel({ ...launch, args: [sentinelFile, '--protected-mode', 'no'] }, started);
  }
}

addMethodHints(SimNode, 'ofNodes');

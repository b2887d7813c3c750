/**
 * A simulated machine. It has an address and a disk, and runs one program at a time.
 *
 * Each run of the program is a `SimProcess`, which lasts from `boot` to `crash`, `stop` or `exit`.
 * The timers, callbacks and connections of a run end with that run and have no effect on the next
 * one. The disk persists across runs.
 */
import { assert } from '../../common/base/assert.ts';
import type { Prng } from '../../common/base/prng.ts';
import type { Platform } from '../../common/platform/platform.ts';
import type { SimEvent } from './event-queue.ts';
import { SimHost } from './host.ts';
import { SimBeacon } from './platform/beacon.ts';
import { simClock } from './platform/clock.ts';
import { SimDisk } from './platform/disk.ts';
import { simLocks } from './platform/locks.ts';
import { SimLog } from './platform/log.ts';
import { simRandom } from './platform/random.ts';
import { simThreads } from './platform/threads.ts';
import type { World } from './world.ts';

/** One run of a program. */
export class SimProcess {
  readonly machine: Machine;
  #isOver = false;
  /** Events deferred while the program is paused; undefined while it runs. */
  #held: (() => void)[] | undefined;
  #blockedUntilUs = 0;
  readonly #exitListeners = new Set<() => void>();

  constructor(machine: Machine) {
    this.machine = machine;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  get isPaused(): boolean {
    return this.#held !== undefined || this.blockedUs > 0;
  }

  /** How far the program is ahead of the world, because its latest event made blocking calls. */
  get blockedUs(): number {
    return Math.max(0, this.#blockedUntilUs - this.machine.world.nowUs);
  }

  /** Accounts for a blocking call. The program's later output and events wait until it is over. */
  block(us: number): void {
    this.#blockedUntilUs = this.machine.world.nowUs + this.blockedUs + us;
  }

  /** Called after an event of another thread. Returns for how long that thread is blocked. */
  takeBlockedUs(): number {
    const { blockedUs } = this;
    this.#blockedUntilUs = 0;
    return blockedUs;
  }

  /**
   * Like `World.after`, but drops the event if the program has exited and defers it while the
   * program is paused.
   */
  after(delayUs: number, run: () => void): SimEvent {
    return this.machine.world.after(delayUs, () => this.#happen(run));
  }

  #happen(run: () => void): void {
    if (this.#isOver) return;
    if (this.blockedUs > 0) {
      this.after(this.blockedUs, run);
    } else if (this.#held === undefined) {
      this.machine.world.acting = this.machine;
      run();
    } else {
      this.#held.push(run);
    }
  }

  pause(): void {
    this.#held ??= [];
  }

  resume(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const run of held) this.after(0, run);
  }

  /** Registers a callback for when the program exits. */
  atEnd(run: () => void): void {
    this.#exitListeners.add(run);
  }

  notAtEnd(run: () => void): void {
    this.#exitListeners.delete(run);
  }

  end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    for (const run of this.#exitListeners) run();
  }
}

export class Machine {
  readonly world: World;
  readonly name: string;
  /** The last byte of the IP address that the machine was created with. */
  readonly number: number;
  /** The IP address. It changes only between runs, as when a container is rescheduled. */
  address: string;
  readonly disk: SimDisk;
  /** Offset of this machine's wall clock. */
  clockSkewMs = 0;
  /** Extra latency of all traffic that this machine receives from other machines. */
  lateMs = 0;
  /** Exempts this machine's links from the world's conditions, as for a client beside a server. */
  isNearby = false;
  /** All lines that programs on this machine have logged. */
  readonly lines: string[] = [];
  readonly #random: Prng;
  #simProcess: SimProcess | undefined;
  #host: SimHost | undefined;
  #beacon = new SimBeacon();
  #boots = 0;
  #isPowered = true;

  constructor(world: World, name: string, number: number) {
    this.world = world;
    this.name = name;
    this.number = number;
    this.address = `10.0.0.${number}`;
    this.#random = world.forkRandom();
    this.disk = new SimDisk(this, this.#random.fork());
    const { aheadMsMax, lateMsMax, remains } = world.environment;
    this.disk.remains = remains;
    if (lateMsMax > 0) this.lateMs = this.#random.below(lateMsMax + 1);
    if (aheadMsMax > 0) this.clockSkewMs = this.#random.below(aheadMsMax + 1);
  }

  get isRunning(): boolean {
    return this.#simProcess !== undefined && !this.#simProcess.isOver;
  }

  get isPaused(): boolean {
    return this.#simProcess?.isPaused === true;
  }

  /** False after `crash`. Without power, a machine sends nothing, not even a connection refusal. */
  get isPowered(): boolean {
    return this.#isPowered;
  }

  /** Starts a new run and returns the platform on which the caller starts the program. */
  boot(): Platform {
    assert(!this.isRunning, 'machine: one program at a time');
    this.#isPowered = true;
    const simProcess = new SimProcess(this);
    const host = new SimHost(simProcess, ++this.#boots);
    this.#simProcess = simProcess;
    this.#host = host;
    this.#beacon = new SimBeacon();
    this.world.note(this.name, 'boot', this.#boots);
    const disk = this.disk.driveOf(simProcess, host);
    return {
      clock: simClock(simProcess),
      network: this.world.wire.networkOf(simProcess),
      disk,
      locks: simLocks(simProcess, host),
      random: simRandom(this.#random.fork()),
      threads: simThreads(simProcess, this.#random.fork(), disk),
      log: new SimLog(simProcess),
      host,
      beacon: this.#beacon,
      buildId: () => 'simulated',
    };
  }

  /** How many times the current run asked to release unused memory. */
  get releases(): number {
    return this.#host?.releases ?? 0;
  }

  /** Sends a signal to the program. */
  signal(name: string): void {
    const host = this.#host;
    if (host !== undefined && this.isRunning) this.world.after(0, () => host.deliver(name));
  }

  /** Suspends the program until `resume`. Time passes and bytes keep arriving. */
  pause(): void {
    this.world.note(this.name, 'pause', 0);
    this.#simProcess?.pause();
  }

  resume(): void {
    this.world.note(this.name, 'resume', 0);
    this.#simProcess?.resume();
  }

  /** Keeps the program's event loop busy, as a long command does. Only its beacon continues. */
  compute(forMs: number): void {
    const main = this.#simProcess;
    if (main === undefined || main.isOver || main.isPaused) return;
    const thread = new SimProcess(this);
    main.pause();
    main.atEnd(() => thread.end());
    this.#beacon.run(thread);
    this.world.note(this.name, 'compute', forMs);
    this.world.after(1000 * forMs, () => {
      thread.end();
      main.resume();
    });
  }

  /** Kills the program (kill -9): the disk keeps all that was written. */
  stop(): void {
    this.world.note(this.name, 'stop', 0);
    this.#simProcess?.end();
  }

  /** Cuts the power: the program dies, and the disk loses what was not synced. */
  crash(): void {
    this.world.note(this.name, 'crash', 0);
    this.#isPowered = false;
    this.#simProcess?.end();
    this.disk.crash();
  }
}

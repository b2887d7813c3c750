/**
 * Injects random faults into a simulated run of a test. The seed decides which fault happens, when,
 * where and for how long.
 *
 * (1) Each fault has its own random number generator, so leaving one fault out does not change the
 *     others.
 * (2) Every fault is temporary, and a run has only a few faults, so a correct application can
 *     always finish.
 * (3) Most faults are triggered by one of the application's commands, and the rest by a timer. The
 *     test first runs without faults to measure its size (`Workload`). The triggers are chosen from
 *     the measured commands and duration, so a short test gets as many faults as a long one.
 * (4) Writes are preferred as triggers. Otherwise the reads of a polling loop would trigger nearly
 *     all faults.
 */
import type { Prng } from '../../../common/base/prng.ts';
import type { Machine } from '../../../platforms/sim/machine.ts';
import type { FaultKind } from './index.ts';
import type { Run } from './run.ts';

export const faultKinds: readonly FaultKind[] = [
  ...(['kill', 'pause', 'cut', 'split', 'drop', 'clock'] as const),
  ...(['lost-reply', 'lag', 'failover'] as const),
];

/** The size of a test, measured from the moment when its first servers are ready. */
export interface Workload {
  readonly commands: number;
  /** The number of commands that changed data. */
  readonly writes: number;
  readonly durationMs: number;
}

export interface FaultPlan {
  readonly kinds: readonly FaultKind[];
  readonly workload: Workload;
  /** The indexes of the faults to inject, counted from 0. By default all are injected. */
  readonly only?: readonly number[] | undefined;
}

/** A node into which faults can be injected. */
export interface Target {
  readonly machine: Machine;
  readonly isStarted: boolean;
  readonly isPrimary?: boolean;
  isReplicaOf?(other: Target): boolean;
  boot(): void;
  /** Adds a line to the event log of the node's group. */
  note(event: string): void;
}

/** A command that a server has run for the application. Its reply has not been sent yet. */
export interface ExecutedCommand {
  readonly target: Target;
  readonly name: string;
  readonly isWrite: boolean;
  readonly closeConnection: () => void;
}

interface PlannedFault {
  readonly number: number;
  readonly random: Prng;
}

const countMax = 4;
/** These kinds expose the most bugs, so they are chosen more often. Other kinds have weight 1. */
const weights: Partial<Record<FaultKind, number>> = { failover: 4, 'lost-reply': 2 };
const spansMs = [1000, 10_000, 48_000];
const durationsMs = [500, 5000, 20_000];
/** Upper limits for the random delay between a trigger and its kill, pause or clock jump. */
const reactionsUs = [1, 1000, 50_000];
/** Upper limits for how long a primary accepts writes that its replicas never receive. */
const unreplicatedMs = [5, 200, 1000];
const dropBytes = [40, 500];
/** A pending `drop` fault is cancelled if the application sends too few bytes within this time. */
const dropArmedMs = 20_000;
const clockJumpMsMax = 5000;
const usPerMs = 1000;

export class Faults {
  readonly #run: Run;
  readonly #plan: FaultPlan;
  readonly #random: Prng;
  readonly #targets: Target[] = [];
  /** How long a primary must be down before it is replaced. Set only in groups with failover. */
  readonly #failoverMs = new Map<Target, number>();
  readonly #byCommand: (PlannedFault & { readonly index: number })[] = [];
  readonly #byWrite: (PlannedFault & { readonly index: number })[] = [];
  /** For each active fault, the function that ends it. */
  readonly #repairs = new Set<() => void>();
  /** Faults that were injected since the application's most recent command. */
  #unobserved: FaultKind[] = [];
  readonly #replicas = new Set<Target>();
  #commands = 0;
  #writes = 0;
  #beganMs: number | undefined;
  #isStopped = false;
  /** The indexes of the faults that were injected. */
  readonly injected: number[] = [];
  /** The faults that the application was exposed to. */
  readonly observed: FaultKind[] = [];
  /** The number of replica promotions that were followed by a command from the application. */
  failovers = 0;

  constructor(run: Run, plan: FaultPlan) {
    this.#run = run;
    this.#plan = plan;
    this.#random = run.world.forkRandom();
  }

  /** The size of the test so far. Counting ends when the test stops the faults. */
  get workload(): Workload {
    const { nowMs } = this.#run;
    const durationMs = Math.ceil(nowMs - (this.#beganMs ?? nowMs));
    return this.#workloadAtStop ?? { commands: this.#commands, writes: this.#writes, durationMs };
  }

  #workloadAtStop: Workload | undefined;

  get canFailOver(): boolean {
    return this.#failoverMs.size > 0;
  }

  /**
   * Registers nodes as targets of faults, once those nodes are ready. The first call schedules the
   * faults.
   */
  begin(targets: readonly Target[], failoverMs: number | undefined): void {
    this.#targets.push(...targets);
    if (failoverMs !== undefined)
      for (const each of targets) this.#failoverMs.set(each, failoverMs);
    this.#countFailovers();
    if (this.#beganMs !== undefined) return;
    this.#beganMs = this.#run.nowMs;
    if (this.#plan.kinds.length > 0) this.#schedule();
  }

  #schedule(): void {
    const { kinds, only, workload } = this.#plan;
    const count = this.#random.chance(0.05) ? 0 : 1 + this.#random.below(countMax);
    const spanMs = Math.min(workload.durationMs, pick(this.#random, spansMs));
    const needsCommand = kinds.every((kind) => kind === 'lost-reply');
    for (let number = 0; number < count; number++) {
      const fault = { number, random: this.#random.fork() };
      if (only?.includes(number) === false) continue;
      const { random } = fault;
      if (workload.writes > 0 && random.chance(0.5)) {
        this.#byWrite.push({ ...fault, index: random.below(workload.writes) });
      } else if (workload.commands > 0 && (random.chance(0.5) || needsCommand)) {
        this.#byCommand.push({ ...fault, index: random.below(workload.commands) });
      } else this.#later(random.below(spanMs + 1), () => this.#inject(fault));
    }
  }

  executed(command: ExecutedCommand): void {
    const index = this.#commands++;
    this.observed.push(...this.#unobserved);
    this.#unobserved = [];
    this.#countFailovers();
    for (const fault of this.#byCommand) if (fault.index === index) this.#inject(fault, command);
    if (!command.isWrite) return;
    const write = this.#writes++;
    for (const fault of this.#byWrite) if (fault.index === write) this.#inject(fault, command);
  }

  /** Ends the faults that are in effect, and cancels those that have not started. */
  stop(): void {
    this.#workloadAtStop = this.workload;
    this.#isStopped = true;
    for (const repair of [...this.#repairs]) repair();
  }

  #countFailovers(): void {
    for (const target of this.#targets) {
      if (!target.isStarted) continue;
      if (target.isPrimary === false) this.#replicas.add(target);
      else if (this.#replicas.delete(target)) this.failovers++;
    }
  }

  #inject({ number, random }: PlannedFault, command?: ExecutedCommand): void {
    const target =
      command !== undefined && random.chance(0.7) ? command.target : this.#choose(random);
    const kinds = this.#plan.kinds.filter((kind) => this.#applies(kind, target, command));
    if (this.#isStopped || kinds.length === 0 || !isAwake(target.machine)) return;
    this.injected.push(number);
    const kind = pick(
      random,
      kinds.flatMap((each) => Array<FaultKind>(weights[each] ?? 1).fill(each)),
    );
    const forMs = 1 + random.below(pick(random, durationsMs));
    const { machine } = target;
    const { programs } = this.#run;
    // These faults are delayed, because a server must not stop while it is running the command.
    const soon = (run: () => void): void => {
      this.#later(random.below(pick(random, reactionsUs)) / usPerMs, run);
    };
    const actions: Record<FaultKind, () => void> = {
      kill: () => soon(() => this.#kill('kill', target, forMs)),
      pause: () =>
        soon(() => this.#pause(random.chance(0.5) ? machine : pick(random, programs), forMs)),
      cut: () =>
        this.#cut('cut', [[machine], [pick(random, [...this.#peers(target), ...programs])]], forMs),
      split: () => this.#split(target, random, forMs),
      drop: () =>
        this.#drop(pick(random, programs), machine, 1 + random.below(pick(random, dropBytes))),
      clock: () =>
        soon(() => this.#moveClock(machine, random.below(2 * clockJumpMsMax) - clockJumpMsMax)),
      'lost-reply': () => this.#loseReply(command as ExecutedCommand),
      lag: () => this.#cut('lag', [[machine], this.#replicasOf(target)], forMs),
      failover: () => this.#failOver(target, random),
    };
    actions[kind]();
  }

  #applies(kind: FaultKind, target: Target, command: ExecutedCommand | undefined): boolean {
    if (kind === 'lost-reply') return command !== undefined;
    if (kind === 'failover' && !this.#failoverMs.has(target)) return false;
    return (kind !== 'lag' && kind !== 'failover') || this.#replicasOf(target).length > 0;
  }

  /**
   * Chooses a target. Primaries are preferred, because their faults affect the application most.
   */
  #choose(random: Prng): Target {
    const primaries = this.#targets.filter(({ isPrimary }) => isPrimary);
    const isPrimary = random.chance(0.6) && primaries.length > 0;
    return pick(random, isPrimary ? primaries : this.#targets);
  }

  #peers(target: Target): readonly Machine[] {
    return this.#targets.filter((other) => other !== target).map(({ machine }) => machine);
  }

  #replicasOf(target: Target): readonly Machine[] {
    const replicas = this.#targets.filter((other) => other.isReplicaOf?.(target) === true);
    return replicas.map(({ machine }) => machine);
  }

  #log(text: string): void {
    this.#run.journal?.record(`⚡ ${text}`);
  }

  #later(delayMs: number, run: () => void): void {
    this.#run.world.after(Math.round(delayMs * usPerMs), () => {
      if (!this.#isStopped) run();
    });
  }

  #repairAfter(delayMs: number, run: () => void): void {
    const repair = (): void => {
      if (this.#repairs.delete(repair)) run();
    };
    this.#repairs.add(repair);
    this.#later(delayMs, repair);
  }

  #kill(kind: FaultKind, target: Target, forMs: number): void {
    const { machine } = target;
    if (!machine.isRunning) return;
    this.#log(`${machine.name} is killed and restarts after ${forMs} ms`);
    this.#unobserved.push(kind);
    target.note('killed');
    machine.stop();
    this.#repairAfter(forMs, () => {
      if (machine.isRunning) return;
      target.note('restarted');
      target.boot();
    });
  }

  #pause(machine: Machine, forMs: number): void {
    if (!isAwake(machine)) return;
    this.#log(`${machine.name} is paused for ${forMs} ms`);
    this.#unobserved.push('pause');
    machine.pause();
    this.#repairAfter(forMs, () => machine.resume());
  }

  /**
   * Partitions the target from the other nodes. Each of the application's machines ends up on one
   * of the two sides.
   */
  #split(target: Target, random: Prng, forMs: number): void {
    const { programs } = this.#run;
    const peers = this.#peers(target);
    const near = peers.length === 0 ? [] : programs.filter(() => random.chance(0.5));
    const far = programs.filter((program) => !near.includes(program));
    this.#cut(
      'split',
      [
        [target.machine, ...near],
        [...peers, ...far],
      ],
      forMs,
    );
  }

  #cut(
    kind: FaultKind,
    sides: readonly [readonly Machine[], readonly Machine[]],
    forMs: number,
  ): void {
    this.#unobserved.push(kind);
    this.#repairAfter(forMs, this.#run.cut(...sides));
  }

  /**
   * Partitions a primary from its replicas, so that it acknowledges writes without replicating
   * them. Then kills the primary and keeps it down for long enough to be replaced.
   */
  #failOver(target: Target, random: Prng): void {
    const killAfterMs = 1 + random.below(pick(random, unreplicatedMs));
    const downMs = (this.#failoverMs.get(target) ?? 0) + random.below(2000);
    this.#repairAfter(
      killAfterMs + downMs,
      this.#run.cut([target.machine], this.#replicasOf(target)),
    );
    this.#later(killAfterMs, () => this.#kill('failover', target, downMs));
  }

  #loseReply({ closeConnection, name, target }: ExecutedCommand): void {
    this.#log(`${target.machine.name} runs ${name}, but its reply is lost with the connection`);
    this.observed.push('lost-reply');
    closeConnection();
  }

  /**
   * Breaks a connection after the application has sent `bytes` more bytes. The fault counts as
   * observed only if the application sends that many.
   */
  #drop(from: Machine, to: Machine, bytes: number): void {
    const { wire } = this.#run.world;
    const { tap } = wire;
    let left = bytes;
    this.#log(`a connection from ${from.name} to ${to.name} breaks after ${bytes} more bytes`);
    wire.snip(from, to, bytes);
    wire.tap = (sender, receiver, sent) => {
      tap?.(sender, receiver, sent);
      if (left < 0 || sender !== from || receiver !== to) return;
      left -= sent.length;
      if (left < 0) this.observed.push('drop');
    };
    this.#repairAfter(dropArmedMs, () => {
      left = -1;
      wire.snip(from, to, Number.MAX_SAFE_INTEGER);
    });
  }

  #moveClock(machine: Machine, ms: number): void {
    this.#log(`the clock of ${machine.name} jumps by ${ms} ms`);
    this.#unobserved.push('clock');
    machine.clockSkewMs += ms;
  }
}

function isAwake({ isPaused, isRunning }: Machine): boolean {
  return isRunning && !isPaused;
}

function pick<Item>(random: Prng, items: readonly Item[]): Item {
  return items[random.below(items.length)];
}

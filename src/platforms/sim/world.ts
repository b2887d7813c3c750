/**
 * The world of a simulation: its machines, the network between them, and one event queue that runs
 * in virtual time. Observable actions, such as network writes, disk calls and log lines, are
 * recorded as effects.
 *
 * (1) Time does not advance during an event. Between events it jumps to the next due time.
 * (2) All randomness comes from the seed, so the same seed and programs produce the same effects at
 *     the same times, and therefore the same `hash`.
 * (3) Each component has its own random number generator, so a change in how many numbers one
 *     component draws does not affect the other components.
 */
import { assert } from '../../common/base/assert.ts';
import { Prng } from '../../common/base/prng.ts';
import { EffectHash } from './effect-hash.ts';
import { type Environment, plainEnvironment } from './environment.ts';
import { EventQueue, type SimEvent } from './event-queue.ts';
import { Machine } from './machine.ts';
import { Wire } from './platform/wire.ts';

/** The initial wall-clock time of all machines: 2024-01-01. */
const beginMs = 1_704_067_200_000;

export class World {
  readonly seed: number;
  readonly wire: Wire;
  readonly environment: Environment;
  /** Duration of one event loop iteration, which is the delay before a `Clock.soon` callback. */
  turnUs: number;
  /** If true, the members of a topology interrupt their commands as often as possible. */
  hasTinySlices: boolean;
  /** The machine whose program ran in the latest event, if any. */
  acting: Machine | undefined;
  /** Receives one human-readable line per effect. */
  tracer: ((line: string) => void) | undefined;
  /** Set to false for speed if runs are not compared. `hash` is then meaningless. */
  isHashing = true;
  readonly #random: Prng;
  readonly #queue = new EventQueue();
  readonly #hash = new EffectHash();
  #nowUs = 0;
  readonly #machines: Machine[] = [];

  constructor(seed: number, environment = plainEnvironment) {
    this.environment = environment;
    this.turnUs = environment.turnUs;
    this.hasTinySlices = environment.hasTinySlices;
    this.seed = seed;
    this.#random = new Prng(seed);
    this.wire = new Wire(this);
  }

  get nowUs(): number {
    return this.#nowUs;
  }

  get wallMs(): number {
    return beginMs + Math.floor(this.#nowUs / 1000);
  }

  get hash(): string {
    return this.#hash.text;
  }

  /** Returns an independent random number generator for one component (3). */
  forkRandom(): Prng {
    return this.#random.fork();
  }

  /** Adds a machine. The nth machine gets the address 10.0.0.n, starting with n = 1. */
  addMachine(name: string): Machine {
    assert(this.#machines.length < 254, 'world: one network holds 254 machines');
    const machine = new Machine(this, name, this.#machines.length + 1);
    this.#machines.push(machine);
    return machine;
  }

  machineAt(address: string): Machine | undefined {
    return this.#machines.find((machine) => machine.address === address);
  }

  machineNamed(name: string): Machine | undefined {
    return this.#machines.find((machine) => machine.name === name);
  }

  /** Schedules `run` as an event after `delayUs` microseconds of virtual time. */
  after(delayUs: number, run: () => void): SimEvent {
    assert(delayUs >= 0, 'world: events cannot be scheduled in the past');
    return this.#queue.add(this.#nowUs + delayUs, run);
  }

  /** Records an effect in the trace and the hash: the machine, the action and an amount. */
  note(who: string, what: string, amount: number): void {
    this.tracer?.(`${this.#nowUs} ${who} ${what} ${amount}`);
    if (!this.isHashing) return;
    this.#hash.addNumber(this.#nowUs);
    this.#hash.addText(who);
    this.#hash.addText(what);
    this.#hash.addNumber(amount);
  }

  noteBytes(who: string, what: string, bytes: Uint8Array, start: number, end: number): void {
    this.note(who, what, end - start);
    if (this.isHashing) this.#hash.addBytes(bytes, start, end);
  }

  /** Runs the next event. Returns false if there is none. */
  step(): boolean {
    const event = this.#queue.takeFirst();
    if (event === undefined) return false;
    if (event.run !== undefined) {
      this.#nowUs = event.dueUs;
      this.acting = undefined;
      event.run();
    }
    return true;
  }

  /** Runs all events of the next `ms` milliseconds. */
  advance(ms: number): void {
    let isOver = false;
    this.after(ms * 1000, () => (isOver = true));
    while (!isOver) this.step();
  }

  /** Runs until the condition holds. Returns false on timeout or if no events remain. */
  runUntil(condition: () => boolean, limitUs: number): boolean {
    const endUs = this.#nowUs + limitUs;
    while (!condition()) if (this.#nowUs > endUs || !this.step()) return false;
    return true;
  }
}

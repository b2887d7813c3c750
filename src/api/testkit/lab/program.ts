/**
 * A *program* is application code that runs on one simulated machine. It belongs to a *run*, which
 * is one execution of a test in the simulator.
 *
 * An `AsyncLocalStorage` tracks the current program. Its context propagates through promises, and
 * timer and socket callbacks run in the context that registered them. Code outside a run, such as
 * the test runner, has no program and uses real clocks and sockets.
 */
import { AsyncLocalStorage, AsyncResource } from 'node:async_hooks';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Machine } from '../../../platforms/sim/machine.ts';
import type { Endpoint } from '../groups/group-host.ts';
import type { Journal } from './journal.ts';

/** The run that a program belongs to. */
export interface ProgramOwner {
  /**
   * Called when application code runs, so that the simulator lets that code's microtasks finish
   * before it runs the next simulated event.
   */
  entered(): void;
  failed(error: unknown): void;
  readonly journal: Journal | undefined;
  /** Maps the address of each load balancer, as `host:port`, to a function that chooses a node. */
  readonly loadBalancers: ReadonlyMap<string, () => Endpoint>;
  /** The clock that `Date` follows after `clock.travel`. */
  readonly dateClock: { nowMs(): number } | undefined;
}

/** The async resource type that diagnostic tools show for a program's context. */
const contextType = 'StarlingLab';
const current = new AsyncLocalStorage<Program>();

export class Program {
  readonly machine: Machine;
  readonly platform: Platform;
  /** Timers that have been converted to numeric IDs. */
  readonly numbered: unknown[] = [];
  readonly #owner: ProgramOwner;

  constructor(machine: Machine, owner: ProgramOwner) {
    this.machine = machine;
    this.platform = machine.boot();
    this.#owner = owner;
  }

  /** Returns the address at which a connection to `to` arrives. */
  destinationOf(to: Endpoint): Endpoint {
    return this.#owner.loadBalancers.get(`${to.host}:${to.port}`)?.() ?? to;
  }

  /** Runs `work` in this program's context. */
  run<Result>(work: () => Result): Result {
    this.#owner.entered();
    return current.run(this, work);
  }

  /**
   * Captures the caller's context and returns a function that runs callbacks in that context. An
   * exception in a callback fails the run, because it would terminate a real process.
   */
  entrance(): (work: () => void) => void {
    const context = new AsyncResource(contextType);
    return (work) => {
      this.#owner.entered();
      try {
        context.runInAsyncScope(work);
      } catch (error) {
        this.#owner.failed(error);
      }
    };
  }

  get journal(): Journal | undefined {
    return this.#owner.journal;
  }

  /** Fails the run, because the application used something that is not simulated. */
  fail(error: unknown): void {
    this.#owner.failed(error);
  }

  /** Wall clock in milliseconds, with the skew of the machine. */
  nowMs(): number {
    return (this.#owner.dateClock ?? this.platform.clock).nowMs();
  }

  /** Monotonic clock in milliseconds. */
  monotonicMs(): number {
    return this.platform.clock.monotonicUs() / 1000;
  }
}

/** Returns the current program, or undefined outside a run. */
export function currentProgram(): Program | undefined {
  return current.getStore();
}

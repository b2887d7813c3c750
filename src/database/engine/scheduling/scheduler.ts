/**
 * Owns the time that the main thread spends on anything but cheap commands. Such work is a *task*.
 * Each iteration of the event loop runs one *slice*, in which the tasks run in rotation.
 *
 * (1) All tasks share the budget of a slice, so their delays do not add up.
 * (2) Tasks are owed as much time as other work takes, so they get half of a saturated server's
 *     time. A slice is longer than `scheduler-slice-us` only if other work has taken as long twice
 *     before that time was repaid. A single pause, such as a garbage collection, lengthens none.
 * (3) A task that uses up a slice goes to the end of the queue.
 */
import type { Config } from '../config/config.ts';

/** Makes some progress, until `isOver`. Returns true if it can continue at once. */
export type Task = () => boolean;

/** The budget of background work if commands are not sliced. */
const unslicedBudgetUs = 2500;
/** The limit of (2) for background work. Redis would not have done it before a later request. */
const backgroundUsMax = 25_000;
/** A step of a task counts as at least this long, because a simulated clock stands still. */
export const stepUsMin = 0.5;

export class Scheduler {
  /** `scheduler-slice-us`. If it is 0, every command runs to its end when it arrives. */
  sliceUs = 0;
  /** `scheduler-slice-elements`. If it is not 0, it replaces time as the measure of commands. */
  sliceElements = 0;
  /** Asks the server to call `run` in the next iteration of the event loop. */
  wake: (() => void) | undefined;
  /** Runs the further requests of the clients that a task has unblocked. */
  resumeClients: () => void = () => {};
  readonly #monotonicUs: () => number;
  readonly #tasks = new Set<Task>();
  #isWoken = false;
  #wokenUs = 0;
  /** See (2). */
  #owedUs = 0;
  /** The end of the slice for background work, and for commands. */
  #endUs = 0;
  #commandEndUs = 0;
  #stepsLeft = 0;

  constructor(config: Config, monotonicUs: () => number) {
    this.#monotonicUs = monotonicUs;
    config.watch(['scheduler-slice-us', 'scheduler-slice-elements'], () => {
      this.sliceUs = config.integer('scheduler-slice-us');
      this.sliceElements = config.integer('scheduler-slice-elements');
    });
  }

  /** True if commands may wait for time, or continue in slices. */
  get slicesCommands(): boolean {
    return this.sliceUs > 0 && this.wake !== undefined;
  }

  /** What remains of the running slice. */
  get leftUs(): number {
    return Math.max(0, this.#endUs - this.#monotonicUs());
  }

  /** A task calls this after each step. */
  readonly isOver = (): boolean => --this.#stepsLeft <= 0 || this.#monotonicUs() >= this.#endUs;

  /** Like `isOver`, for a task that runs commands. `untilUs` can set an earlier end. */
  isCommandOver(untilUs = Number.POSITIVE_INFINITY): boolean {
    if (this.sliceElements > 0 || --this.#stepsLeft <= 0) return true;
    return this.#monotonicUs() >= Math.min(untilUs, this.#commandEndUs);
  }

  /** Lets the running slice's commands continue for at least this long. */
  extend(us: number): void {
    this.#commandEndUs = Math.max(this.#commandEndUs, this.#monotonicUs() + us);
  }

  has(task: Task): boolean {
    return this.#tasks.has(task);
  }

  /** Queues a task, unless it is queued already. */
  add(task: Task): void {
    this.#tasks.add(task);
    this.#wake();
  }

  /** Queues work that limits its own duration. */
  addOnce(work: () => void): void {
    this.add(() => {
      work();
      return false;
    });
  }

  /** Runs one slice. Must be called in an event, between commands. */
  run(): void {
    const startUs = this.#monotonicUs();
    const othersUs = startUs - this.#wokenUs;
    this.#begin(Math.min(this.#owedUs, othersUs));
    for (const task of [...this.#tasks]) {
      this.#tasks.delete(task);
      if (task()) this.#tasks.add(task);
      if (this.#stepsLeft <= 0 || this.#monotonicUs() >= this.#commandEndUs) break;
    }
    const owedUs = this.#owedUs + othersUs - (this.#monotonicUs() - startUs);
    // Background work can end a slice early, which must not add up.
    const owedUsMax = this.#tasks.size > 0 ? Math.max(this.#owedUs, othersUs) : 0;
    this.#owedUs = Math.max(0, Math.min(owedUs, owedUsMax));
    this.#isWoken = false;
    if (this.#tasks.size > 0) this.#wake();
  }

  /** Runs each of these tasks in one slice, and queues those that have more to do. */
  runNow(tasks: readonly Task[]): void {
    this.#begin(0);
    for (const task of tasks) if (task()) this.add(task);
  }

  #begin(earnedUs: number): void {
    const leastUs = this.sliceUs || unslicedBudgetUs;
    const budgetUs = Math.max(earnedUs, leastUs);
    const nowUs = this.#monotonicUs();
    this.#endUs = nowUs + Math.max(leastUs, Math.min(earnedUs, backgroundUsMax));
    this.#commandEndUs = nowUs + budgetUs;
    this.#stepsLeft = Math.ceil(budgetUs / stepUsMin);
  }

  #wake(): void {
    if (this.#isWoken) return;
    this.#isWoken = true;
    this.#wokenUs = this.#monotonicUs();
    this.wake?.();
  }
}

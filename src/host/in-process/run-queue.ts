/**
 * Runs `soon` callbacks without an iteration of the event loop. The queue is drained in a promise
 * job, which fake timers do not replace, so a request and its reply take one microtask.
 *
 * (1) Callbacks run once, in order, and never inside `soon`. If one throws, the others still run.
 * (2) The event loop is never starved. After `roundsMax` rounds in one iteration, or when its time
 *     is up, the queue waits for the next iteration, so a loop that awaits replies can be ended by
 *     a timer or by I/O.
 * (3) The caller's stack may overflow in `soon`, which then has not queued the callback.
 */

type Call = () => void;

/** A round runs the callbacks that were queued when it began. A command takes three rounds. */
const roundsMax = 4096;
const resolved = Promise.resolve();

export class RunQueue {
  /** True while a callback runs. */
  isRunning = false;
  readonly #nextIteration: (run: Call) => void;
  readonly #isTimeUp: (round: number) => boolean;
  readonly #enter: (run: Call) => void;
  /** The callbacks in [head, end) are waiting. The array is reused, because truncating is slow. */
  readonly #calls: (Call | undefined)[] = [];
  #head = 0;
  #end = 0;
  /** The rounds since the event loop last had control. */
  #rounds = 0;
  #isDue = false;
  #isWaitingForLoop = false;

  /**
   * `nextIteration` is the real `setImmediate`. `isTimeUp` gets the number of rounds that the
   * current promise job has run. `enter` gives the callbacks their context.
   */
  constructor(
    nextIteration: (run: Call) => void,
    isTimeUp: (round: number) => boolean = () => false,
    enter = (run: Call): void => run(),
  ) {
    this.#enter = enter;
    this.#nextIteration = nextIteration;
    this.#isTimeUp = isTimeUp;
  }

  readonly soon = (run: Call): void => {
    if (!this.#isDue) this.#drainSoon();
    this.#calls[this.#end++] = run;
  };

  /**
   * Runs the waiting callbacks, and those that they add, before it returns. It must not be called
   * during an event of a server that uses this queue.
   */
  drain(): void {
    for (let rounds = 0; this.#head < this.#end && rounds < roundsMax; rounds++) this.#runRound();
  }

  /** Continues before the next iteration, if the queue has waited because its time was up. */
  resume(): void {
    if (!this.#isWaitingForLoop) return;
    this.#isWaitingForLoop = false;
    this.#drainDue();
  }

  #drainSoon(): void {
    void resolved.then(this.#drainInContext);
    this.#isDue = true;
  }

  readonly #drainInContext = (): void => this.#enter(this.#drainDue);

  readonly #drainDue = (): void => {
    if (this.#rounds === 0) this.#nextIteration(this.#iterationEnded);
    this.#rounds++;
    try {
      for (let i = 0; this.#head < this.#end; i++, this.#rounds++) {
        this.#isWaitingForLoop = this.#rounds >= roundsMax || this.#isTimeUp(i);
        if (this.#isWaitingForLoop) break;
        this.#runRound();
      }
    } finally {
      if (this.#head === this.#end) this.#isDue = false;
      else if (!this.#isWaitingForLoop) this.#drainSoon();
    }
  };

  readonly #iterationEnded = (): void => {
    this.#rounds = 0;
    this.resume();
  };

  #runRound(): void {
    const wasRunning = this.isRunning;
    this.isRunning = true;
    try {
      this.#runCalls();
    } finally {
      this.isRunning = wasRunning;
    }
  }

  #runCalls(): void {
    const calls = this.#calls;
    // A callback may call `drain`, which empties the queue.
    for (let left = this.#end - this.#head; left > 0 && this.#head < this.#end; left--) {
      const run = calls[this.#head] as Call;
      calls[this.#head++] = undefined;
      if (this.#head === this.#end) this.#head = this.#end = 0;
      run();
    }
    if (this.#head < roundsMax) return;
    calls.splice(0, this.#head);
    this.#end -= this.#head;
    this.#head = 0;
  }
}

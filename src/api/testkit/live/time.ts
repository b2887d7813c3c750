/**
 * The clock that all nodes of a group share. A group is a set of nodes that the test kit starts
 * together. The clock follows real time until a test stops or moves it.
 *
 *   running   one real timer waits for the earliest of the nodes' timers
 *   stopped   only timers that are already due run; `moveTo` advances the clock
 *
 * (1) Timers run in order of their due time, whichever node started them.
 * (2) The time of day can be set to any value. The monotonic clock is not affected by such jumps
 *     and never goes back, because failure detection uses it.
 * (3) With `hidesPauses`, the monotonic clock stops while the process is blocked for a long time,
 *     for example by a busy test. Otherwise the nodes would detect a stall and defer their
 *     decisions.
 */
import type { Clock, Timer } from '../../../common/platform/clock.ts';

interface Entry {
  readonly dueUs: number;
  readonly number: number;
  run: (() => void) | undefined;
}

/** The heap is not rebuilt until it contains at least this many cancelled timers. */
const cancelledMax = 256;
/**
 * If all nodes are inactive for longer than this, the process is considered to have been blocked.
 * In normal operation, nodes are active at shorter intervals.
 */
const pauseUsMin = 250_000;

/** The clock that a `Time` follows while it runs. */
export interface TimeSource extends Pick<Clock, 'nowMs' | 'monotonicUs' | 'after'> {
  /** Called before a node does work. */
  wakes?(): void;
  /** Called with the clock that follows this source. */
  followedBy?(time: Time): void;
}

export class Time {
  readonly #real: TimeSource;
  /** Offsets that are added to the real monotonic time and time of day while this clock runs. */
  #aheadUs = 0;
  #aheadMs = 0;
  /** The monotonic time while the clock is stopped; otherwise undefined. */
  #frozenAtUs: number | undefined;
  /** The real time at which the clock was stopped. */
  #stoppedUs = 0;
  hidesPauses = false;
  /** The real time at which a node was last active. */
  #servedUs = Number.POSITIVE_INFINITY;
  /** A min-heap of timers, ordered by due time. */
  readonly #entries: Entry[] = [];
  #count = 0;
  /** The number of cancelled timers in the heap. */
  #cancelled = 0;
  #alarm: Timer | undefined;
  #alarmUs = Number.POSITIVE_INFINITY;
  /** How far the monotonic clock has been moved while the time of day stood still. */
  skippedMs = 0;
  /** The number of timers that have run. */
  ran = 0;

  constructor(real: TimeSource) {
    this.#real = real;
    real.followedBy?.(this);
  }

  /** Copies the time of day from `other`, and stops if `other` is stopped. */
  beginAs(other: Time): void {
    if (other.stands) this.stop();
    const aheadMs = other.nowMs() - this.#real.nowMs();
    if (other.stands || Math.abs(aheadMs) > 1) this.setDay(other.nowMs());
  }

  get stands(): boolean {
    return this.#frozenAtUs !== undefined;
  }

  readonly monotonicUs = (): number => this.#frozenAtUs ?? this.#real.monotonicUs() + this.#aheadUs;

  readonly nowMs = (): number => {
    if (this.#frozenAtUs === undefined) return this.#real.nowMs() + this.#aheadMs;
    return this.#aheadMs + Math.floor(this.#frozenAtUs / 1000);
  };

  stop(): void {
    if (this.stands) return;
    const ms = this.nowMs();
    this.#stoppedUs = this.#real.monotonicUs();
    this.#frozenAtUs = this.monotonicUs();
    this.#aheadMs = ms - Math.floor(this.#frozenAtUs / 1000);
    this.#arm();
  }

  /**
   * Restarts the clock. With `catchesUp`, the time of day jumps forward by the real time that
   * passed while the clock was stopped. The monotonic clock continues from where it stopped,
   * because nodes would mistake a jump for a stall.
   */
  resume(catchesUp: boolean): void {
    if (this.#frozenAtUs === undefined) return;
    const nowUs = this.#real.monotonicUs();
    const missedUs = catchesUp ? nowUs - this.#stoppedUs : 0;
    const ms = this.nowMs() + Math.round(missedUs / 1000);
    this.#aheadUs = this.#frozenAtUs - nowUs;
    this.#servedUs = nowUs;
    this.#frozenAtUs = undefined;
    this.#aheadMs = ms - this.#real.nowMs();
    this.#arm();
  }

  // Pauses of the process: see (3).

  /** Called before a node does work. */
  wakes(): void {
    this.#real.wakes?.();
    if (!this.hidesPauses || this.stands) return;
    const nowUs = this.#real.monotonicUs();
    this.#aheadUs -= Math.max(0, nowUs - this.#servedUs - pauseUsMin);
    this.#servedUs = nowUs;
  }

  /** Called after a node has done work. */
  rests(): void {
    if (this.hidesPauses) this.#servedUs = this.#real.monotonicUs();
  }

  /** The real time of day. */
  get realMs(): number {
    return this.#real.nowMs();
  }

  /** Sets the time of day without moving the monotonic clock. */
  setDay(ms: number): void {
    this.#aheadMs += ms - this.nowMs();
  }

  /** Returns a clock that starts at the current time of day and is not affected by `setDay`. */
  evenDay(): () => number {
    const aheadMs = this.nowMs() - Math.floor(this.monotonicUs() / 1000);
    return () => aheadMs + Math.floor(this.monotonicUs() / 1000);
  }

  /** The monotonic time at which the next timer is due. */
  get nextUs(): number {
    this.#forgetCancelled();
    return this.#entries[0]?.dueUs ?? Number.POSITIVE_INFINITY;
  }

  /**
   * Moves a stopped clock forward and runs the timers that are due. With `holdsDay` only the
   * monotonic clock moves.
   */
  moveTo(us: number, holdsDay = false): void {
    if (this.#frozenAtUs === undefined || us < this.#frozenAtUs) return;
    if (holdsDay) {
      const ms = Math.floor(us / 1000) - Math.floor(this.#frozenAtUs / 1000);
      this.#aheadMs -= ms;
      this.skippedMs += ms;
    }
    this.#frozenAtUs = us;
    this.#runDue();
  }

  after(delayMs: number, run: () => void): Timer {
    const dueUs = this.monotonicUs() + delayMs * 1000;
    const entry: Entry = { dueUs, number: this.#count++, run };
    this.#add(entry);
    if (dueUs < this.#alarmUs) this.#arm();
    return {
      cancel: () => {
        if (entry.run === undefined) return;
        entry.run = undefined;
        this.#cancelled++;
        this.#forgetCancelled();
        if (this.#entries.length === 0) this.#disarm();
      },
    };
  }

  #disarm(): void {
    this.#alarm?.cancel();
    this.#alarm = undefined;
    this.#alarmUs = Number.POSITIVE_INFINITY;
  }

  #arm(): void {
    this.#disarm();
    const { nextUs } = this;
    if (nextUs === Number.POSITIVE_INFINITY) return;
    const delayMs = Math.max(0, Math.ceil((nextUs - this.monotonicUs()) / 1000));
    if (delayMs > 0 && this.stands) return;
    this.#alarmUs = nextUs;
    this.#alarm = this.#real.after(delayMs, () => {
      this.#alarm = undefined;
      this.wakes();
      this.#runDue();
      this.rests();
    });
  }

  /** Runs the due timers. If one throws, the rest run in a later event loop iteration. */
  #runDue(): void {
    const nowUs = this.monotonicUs();
    // Timers that these callbacks start do not run until the next call of this method.
    const before = this.#count;
    try {
      while (this.nextUs <= nowUs && this.#entries[0].number < before) {
        const entry = this.#take();
        const { run } = entry;
        entry.run = undefined;
        this.ran++;
        run?.();
      }
    } finally {
      this.#arm();
    }
  }

  #forgetCancelled(): void {
    const entries = this.#entries;
    while (entries.length > 0 && entries[0].run === undefined) {
      this.#take();
      this.#cancelled--;
    }
    if (this.#cancelled < cancelledMax || this.#cancelled < entries.length / 2) return;
    const left = entries.filter(({ run }) => run !== undefined).sort(compare);
    entries.splice(0, entries.length, ...left);
    this.#cancelled = 0;
  }

  #add(entry: Entry): void {
    const entries = this.#entries;
    let at = entries.length;
    while (at > 0) {
      const above = (at - 1) >> 1;
      if (!isBefore(entry, entries[above])) break;
      entries[at] = entries[above];
      at = above;
    }
    entries[at] = entry;
  }

  #take(): Entry {
    const entries = this.#entries;
    const [first] = entries;
    const last = entries.pop() as Entry;
    if (entries.length === 0) return first;
    let at = 0;
    for (;;) {
      let below = at * 2 + 1;
      if (below >= entries.length) break;
      if (below + 1 < entries.length && isBefore(entries[below + 1], entries[below])) below++;
      if (!isBefore(entries[below], last)) break;
      entries[at] = entries[below];
      at = below;
    }
    entries[at] = last;
    return first;
  }
}

function isBefore(one: Entry, other: Entry): boolean {
  return compare(one, other) < 0;
}

function compare(one: Entry, other: Entry): number {
  return one.dueUs - other.dueUs || one.number - other.number;
}

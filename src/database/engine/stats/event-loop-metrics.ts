/**
 * Event loop statistics and the instantaneous rates of INFO.
 *
 * An event is one call from the platform into the server, such as client input or a timer. A rate
 * is the mean of the last 16 samples, taken every 100 ms.
 */

const samplesKept = 16;
const secondUs = 1_000_000;

/** The growth of a counter per unit of a base counter, such as time or the number of events. */
class Rate {
  readonly #scale: number;
  readonly #samples = new Float64Array(samplesKept);
  #next = 0;
  #lastValue = 0;
  #lastBase = 0;

  constructor(scale: number) {
    this.#scale = scale;
  }

  sample(value: number, base: number): void {
    if (this.#lastBase > 0) {
      const grown = base - this.#lastBase;
      const rate = grown > 0 ? ((value - this.#lastValue) * this.#scale) / grown : 0;
      this.#samples[this.#next] = Math.floor(rate);
      this.#next = (this.#next + 1) % samplesKept;
    }
    this.#lastValue = value;
    this.#lastBase = base;
  }

  get value(): number {
    return Math.floor(this.#samples.reduce((sum, sample) => sum + sample, 0) / samplesKept);
  }

  reset(): void {
    this.#samples.fill(0);
    this.#next = 0;
    this.#lastValue = 0;
    this.#lastBase = 0;
  }
}

/** The counters from which rates are computed. */
export interface Counters {
  readonly commandsRun: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
  /** Replication traffic, which the two counters above exclude. */
  readonly replicationBytesIn: number;
  readonly replicationBytesOut: number;
}

export class Metrics {
  readonly commandsPerSecond = new Rate(secondUs);
  readonly bytesInPerSecond = new Rate(secondUs);
  readonly bytesOutPerSecond = new Rate(secondUs);
  readonly replicationInPerSecond = new Rate(secondUs);
  readonly replicationOutPerSecond = new Rate(secondUs);
  readonly eventsPerSecond = new Rate(secondUs);
  readonly usPerEvent = new Rate(1);
  events = 0;
  eventsWithCommands = 0;
  eventUs = 0;
  eventUsMax = 0;
  commandsPerEventMax = 0;
  /** Microseconds spent in periodic work, the equivalent of Redis's `serverCron`. */
  cronUs = 0;
  /** Microseconds spent writing the AOF. */
  logUs = 0;
  #startedUs = 0;
  #commandsBefore = 0;

  eventBegins(nowUs: number, commandsRun: number): void {
    this.#startedUs = nowUs;
    this.#commandsBefore = commandsRun;
  }

  eventEnds(nowUs: number, commandsRun: number): void {
    const us = nowUs - this.#startedUs;
    const commands = commandsRun - this.#commandsBefore;
    this.events++;
    if (commands > 0) this.eventsWithCommands++;
    this.eventUs += us;
    if (us > this.eventUsMax) this.eventUsMax = us;
    if (commands > this.commandsPerEventMax) this.commandsPerEventMax = commands;
  }

  /** To be called every 100 ms. */
  sample(nowUs: number, counters: Counters): void {
    this.commandsPerSecond.sample(counters.commandsRun, nowUs);
    const { bytesIn, bytesOut, replicationBytesIn, replicationBytesOut } = counters;
    this.bytesInPerSecond.sample(bytesIn + replicationBytesIn, nowUs);
    this.bytesOutPerSecond.sample(bytesOut + replicationBytesOut, nowUs);
    this.replicationInPerSecond.sample(replicationBytesIn, nowUs);
    this.replicationOutPerSecond.sample(replicationBytesOut, nowUs);
    this.eventsPerSecond.sample(this.events, nowUs);
    this.usPerEvent.sample(this.eventUs, this.events);
  }

  reset(): void {
    for (const rate of [
      this.commandsPerSecond,
      this.bytesInPerSecond,
      this.bytesOutPerSecond,
      this.replicationInPerSecond,
      this.replicationOutPerSecond,
      this.eventsPerSecond,
      this.usPerEvent,
    ]) {
      rate.reset();
    }
    this.events = 0;
    this.eventsWithCommands = 0;
    this.eventUs = 0;
    this.eventUsMax = 0;
    this.commandsPerEventMax = 0;
    this.cronUs = 0;
    this.logUs = 0;
    this.#commandsBefore = 0;
  }
}

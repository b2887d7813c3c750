/**
 * The latency monitor records stalls that reach a threshold, by event type. For each event it keeps
 * the worst sample per second, for the last 160 seconds that had a sample.
 */

export const latencySamplesMax = 160;

export interface LatencySample {
  /** Unix seconds. */
  readonly atSeconds: number;
  readonly ms: number;
}

export interface LatencySeries {
  /** Oldest first; never empty. */
  readonly samples: readonly LatencySample[];
  /** The all-time maximum. */
  readonly maxMs: number;
}

interface Series extends LatencySeries {
  readonly samples: LatencySample[];
  maxMs: number;
}

export interface LatencyAnalysis {
  readonly averageMs: number;
  readonly minMs: number;
  readonly maxMs: number;
  /** Mean absolute deviation. */
  readonly deviationMs: number;
  /** Mean seconds between two samples. */
  readonly periodSeconds: number;
}

export class LatencyMonitor {
  readonly #events = new Map<string, Series>();
  #thresholdMs = 0;

  /** 0 disables the monitor. */
  get thresholdMs(): number {
    return this.#thresholdMs;
  }

  set thresholdMs(ms: number) {
    this.#thresholdMs = ms;
  }

  /** The threshold in microseconds; infinite if the monitor is disabled. */
  get thresholdUs(): number {
    return this.#thresholdMs === 0 ? Number.POSITIVE_INFINITY : this.#thresholdMs * 1000;
  }

  get events(): ReadonlyMap<string, LatencySeries> {
    return this.#events;
  }

  /** Records an event's duration if it reaches the threshold. */
  sample(event: string, us: number, nowMs: number): void {
    if (us < this.thresholdUs) return;
    const ms = Math.floor(us / 1000);
    const atSeconds = Math.floor(nowMs / 1000);
    const series = this.#events.get(event) ?? { samples: [], maxMs: 0 };
    this.#events.set(event, series);
    series.maxMs = Math.max(series.maxMs, ms);
    const { samples } = series;
    const last = samples.at(-1);
    if (last?.atSeconds === atSeconds) {
      if (ms > last.ms) samples[samples.length - 1] = { atSeconds, ms };
      return;
    }
    samples.push({ atSeconds, ms });
    if (samples.length > latencySamplesMax) samples.shift();
  }

  /** Clears the named event, or all events. Returns how many were cleared. */
  reset(event: string | undefined): number {
    let count = 0;
    for (const name of [...this.#events.keys()]) {
      if (event !== undefined && event !== name) continue;
      this.#events.delete(name);
      count++;
    }
    return count;
  }
}

export function analyze({ samples }: LatencySeries, nowMs: number): LatencyAnalysis {
  const all = samples.map(({ ms }) => ms);
  const averageMs = mean(all);
  const oldest = Math.min(...samples.map(({ atSeconds }) => atSeconds));
  const spanSeconds = Math.max(1, Math.floor(nowMs / 1000) - oldest);
  return {
    averageMs,
    minMs: Math.min(...all),
    maxMs: Math.max(...all),
    deviationMs: mean(all.map((ms) => Math.abs(averageMs - ms))),
    periodSeconds: spanSeconds / samples.length,
  };
}

function mean(values: readonly number[]): number {
  return Math.floor(values.reduce((sum, value) => sum + value, 0) / values.length);
}

/**
 * A node's recent metrics, kept as two time series. One has a row of values for each second of the
 * last 10 minutes, and the other has a row for each minute of the last day.
 *
 * (1) The memory, about 500 KB, is allocated up front and only while the console is enabled.
 * (2) A minute's row holds the mean of the per-second values. For latencies and replication lag, it
 *     holds their maximum instead.
 */

import type { Timer } from '../../../common/platform/clock.ts';
import { LatencyHistogram } from '../../../database/engine/stats/latency-histogram.ts';
import type { ConsoleHost } from './host.ts';
import type { Json } from './json.ts';
import { Series } from './series.ts';
import type { NodeMetrics } from './subject.ts';

const secondMs = 1000;
const minuteMs = 60 * secondMs;
const secondsSpanMs = 10 * minuteMs;
const minutesSpanMs = 24 * 60 * minuteMs;

/** How a metric's per-second values are combined into one value for the minute. */
type Merge = 'mean' | 'worst';

const figures = {
  requests: 'mean',
  p50: 'worst',
  p99: 'worst',
  p999: 'worst',
  memory: 'mean',
  rss: 'mean',
  clients: 'mean',
  blocked: 'mean',
  hits: 'mean',
  misses: 'mean',
  netIn: 'mean',
  netOut: 'mean',
  lag: 'worst',
  evicted: 'mean',
  expired: 'mean',
  errors: 'mean',
  cpu: 'mean',
  keys: 'mean',
} as const satisfies Readonly<Record<string, Merge>>;

type Name = keyof typeof figures;
const names = Object.keys(figures) as readonly Name[];

/** Cumulative counters, from which rates are computed. */
interface Counts {
  readonly atUs: number;
  readonly requests: number;
  readonly hits: number;
  readonly misses: number;
  readonly netIn: number;
  readonly netOut: number;
  readonly evicted: number;
  readonly expired: number;
  readonly errors: number;
  readonly cpu: number;
}

export class History {
  readonly #host: ConsoleHost;
  readonly #figures: () => NodeMetrics;
  readonly #seconds = new Series(secondMs, secondsSpanMs, names.length);
  readonly #minutes = new Series(minuteMs, minutesSpanMs, names.length);
  /** The per-second rows of the current minute. */
  #minute: (readonly number[])[] = [];
  #before: Counts;
  #callsBefore = new LatencyHistogram();
  #calls = new LatencyHistogram();
  readonly #latest = new LatencyHistogram();
  #timer: Timer;

  constructor(host: ConsoleHost, nodeMetrics: () => NodeMetrics) {
    this.#host = host;
    this.#figures = nodeMetrics;
    this.#before = this.#count();
    this.#calls.sum(host.engine.histograms.all());
    this.#timer = this.#wait();
  }

  close(): void {
    this.#timer.cancel();
  }

  /**
   * Returns the rows after `afterMs`. `stepMs` selects the per-second or the per-minute series. If
   * it is 0, the per-second series is used as long as it reaches back to `afterMs`.
   */
  since(afterMs: number, stepMs: number): Json {
    const isRecent = afterMs >= this.#host.platform.clock.nowMs() - this.#seconds.spanMs;
    const isFine = stepMs === 0 ? isRecent : stepMs < minuteMs;
    const series = isFine ? this.#seconds : this.#minutes;
    return { step: series.stepMs, names, rows: series.since(afterMs) };
  }

  /** Schedules a sample for the start of the next second. */
  #wait(): Timer {
    const { clock } = this.#host.platform;
    return clock.after(secondMs - (clock.nowMs() % secondMs), () => {
      this.#timer = this.#wait();
      this.#sample();
    });
  }

  #sample(): void {
    const atMs = Math.floor(this.#host.platform.clock.nowMs() / secondMs) * secondMs;
    const row = this.#row();
    this.#seconds.add(atMs, row);
    this.#minute.push(row);
    if (atMs % minuteMs !== 0 && this.#minute.length < minuteMs / secondMs) return;
    this.#minutes.add(
      atMs,
      names.map((name, i) => this.#merged(figures[name], i)),
    );
    this.#minute = [];
  }

  #merged(how: Merge, at: number): number {
    const known = this.#minute.map((row) => row[at]).filter((value) => !Number.isNaN(value));
    if (known.length === 0) return Number.NaN;
    if (how === 'worst') return Math.max(...known);
    return known.reduce((sum, value) => sum + value, 0) / known.length;
  }

  #row(): readonly number[] {
    const { engine, platform } = this.#host;
    const before = this.#before;
    const now = this.#count();
    this.#before = now;
    const seconds = (now.atUs - before.atUs) / 1e6;
    // A counter that has decreased was reset, so count from 0.
    const rate = (name: keyof Counts): number =>
      Math.max(0, now[name] - (now[name] < before[name] ? 0 : before[name])) / seconds;
    const { lagBytes, memoryBytes } = this.#figures();
    const row: Readonly<Record<Name, number>> = {
      requests: rate('requests'),
      ...this.#latencies(),
      memory: memoryBytes,
      rss: platform.host.memory().rssBytes,
      clients: engine.sessions.size,
      blocked: engine.blocking.count,
      hits: rate('hits'),
      misses: rate('misses'),
      netIn: rate('netIn'),
      netOut: rate('netOut'),
      lag: lagBytes,
      evicted: rate('evicted'),
      expired: rate('expired'),
      errors: rate('errors'),
      cpu: rate('cpu'),
      keys: engine.keyspace.databases.reduce((sum, { size }) => sum + size, 0),
    };
    return names.map((name) => row[name]);
  }

  #latencies(): Readonly<Record<'p50' | 'p99' | 'p999', number>> {
    [this.#callsBefore, this.#calls] = [this.#calls, this.#callsBefore];
    this.#calls.sum(this.#host.engine.histograms.all());
    this.#latest.differ(this.#calls, this.#callsBefore);
    const of = (percentile: number): number =>
      this.#latest.total === 0 ? Number.NaN : this.#latest.percentileUs(percentile);
    return { p50: of(50), p99: of(99), p999: of(99.9) };
  }

  #count(): Counts {
    const { engine, platform } = this.#host;
    const { keyspace, stats } = engine;
    const cpu = platform.host.cpu();
    return {
      atUs: engine.monotonicUs(),
      requests: stats.commandsRun,
      hits: keyspace.hits,
      misses: keyspace.misses,
      netIn: stats.bytesIn + stats.replicationBytesIn,
      netOut: stats.bytesOut + stats.replicationBytesOut,
      evicted: keyspace.eviction.evictedKeys,
      expired: keyspace.expiredKeys,
      errors: stats.errorReplies,
      cpu: cpu.mainThreadUserSeconds + cpu.mainThreadSystemSeconds,
    };
  }
}

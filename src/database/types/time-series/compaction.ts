/**
 * Applies the compaction rules of a series after its samples have changed. A series is identified
 * by its root, the block of memory that holds its settings and refers to its samples and rules.
 *
 * Each rule accumulates the samples of its open bucket, which is the bucket of the newest sample.
 * When a sample of a later bucket arrives, the rule writes the result to its destination series.
 * After an out-of-order sample or a deletion, the affected buckets are recomputed from the source
 * series. Writes to a destination are not propagated, because replicas apply the same rules.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { eventClasses } from '../../../storage/keyspace/events.ts';
import type { Arena } from '../../../storage/memory/arena.ts';
import type { Context } from '../../engine/context.ts';
import { Accumulator } from './accumulator.ts';
import { ChunkSummaries } from './chunk-summaries.ts';
import type { QueryContext } from './command-support.ts';
import { chunkAt, chunkWords, rootWords, rulesOf, ruleWords } from './layout.ts';
import { Neighbors } from './neighbors.ts';
import {
  aggregatorOf,
  destinationName,
  gridOf,
  Links,
  loadState,
  openBucket,
  openUntil,
  saveState,
} from './rules.ts';
import { type Sample, Samples } from './samples.ts';
import type { Series, TimeRange } from './series.ts';
import { bucketStart, earlier, later, minus, plus, type Time, timeAt } from './time.ts';

/**
 * A bucket of up to this many samples is recomputed sample by sample, which rounds sums exactly as
 * Redis does. A larger bucket is recomputed from the summaries of its chunks.
 */
const exactSamplesMax = 16_384;

/** A rule, with the root of its source series (`root`) and the root of its destination series. */
interface LinkedRule {
  readonly root: number;
  readonly rule: number;
  readonly destination: number;
}

/**
 * Returns a `Links` object, which finds the source and destinations of a series, for use in a write
 * command. If one of those keys has expired, the lookup deletes it. The deletion is propagated, so
 * replicas find the same series as the primary.
 */
export function linksToWrite({ db, keyspace }: Context): Links {
  return new Links(keyspace.arena, (key, start, end) => keyspace.write(db, key, start, end));
}

export function linksToRead({ db, keyspace }: QueryContext): Links {
  return new Links(keyspace.arena, (key, start, end) => {
    const ref = db.find(key, start, end);
    return ref === 0 || keyspace.isExpired(ref) ? 0 : ref;
  });
}

export class Compactor {
  readonly #series: Series;
  readonly #arena: Arena;
  readonly #state = new Accumulator('sum');
  readonly #added = new Samples();
  readonly #summaries: ChunkSummaries;

  constructor(series: Series) {
    this.#series = series;
    this.#arena = series.arena;
    this.#summaries = new ChunkSummaries(series);
  }

  /**
   * For the LATEST option: finds the rule that writes into this series, and returns the partial
   * result of that rule's open bucket.
   */
  latest(ctx: QueryContext, root: number): Sample | undefined {
    const rule = linksToRead(ctx).incomingRule(root);
    const time = rule === 0 ? undefined : openBucket(this.#arena, rule);
    if (time === undefined) return undefined;
    if (!this.#series.isEmpty(root) && time <= this.#series.lastTime(root)) return undefined;
    return { time, value: loadState(this.#arena, rule, this.#state).result() };
  }

  /** Applies the rules after a sample was appended to the series. */
  appended(ctx: Context, root: number, time: Time, value: number): void {
    const arena = this.#arena;
    const added = this.#added;
    added.count = 0;
    added.push(time, value);
    let rule = arena.i32(root, rootWords.rules);
    for (; rule !== 0; rule = arena.i32(rule, ruleWords.next)) {
      const state = loadState(arena, rule, this.#state);
      const isOpen = arena.i32(rule, ruleWords.isOpen) !== 0;
      if (!isOpen || time >= timeAt(arena, rule, ruleWords.end)) {
        if (isOpen && state.count > 0) this.#close(ctx, root, rule);
        const grid = gridOf(arena, rule);
        const start = bucketStart(time, grid);
        openUntil(arena, rule, plus(start, grid.duration));
        state.reset(later(0, start));
      }
      state.add(added, 0, 1);
      saveState(arena, rule, state);
    }
  }

  /** Applies the rules after the sample at `time` was replaced or was inserted out of order. */
  updated(ctx: Context, root: number, time: Time): void {
    for (const linked of this.#linkedRules(ctx, root)) {
      const grid = gridOf(this.#arena, linked.rule);
      const start = bucketStart(time, grid);
      if (start === bucketStart(this.#series.lastTime(root), grid)) this.#reopen(linked, start);
      else this.#recompute(linked, start);
      this.#signal(ctx, linked.rule);
    }
  }

  /**
   * Returns true if a deletion that starts at `time` would affect a bucket that begins before the
   * retention period.
   */
  reachesExpired(ctx: Context, root: number, time: Time): boolean {
    const oldest = this.#series.oldestVisible(root);
    return this.#linkedRules(ctx, root).some(
      ({ rule }) => later(0, bucketStart(time, gridOf(this.#arena, rule))) < oldest,
    );
  }

  /**
   * Applies the rules after the samples in a range were deleted. `lastTime` is the series' last
   * timestamp before the deletion.
   */
  deleted(ctx: Context, root: number, { from, to }: TimeRange, lastTime: Time): void {
    const series = this.#series;
    for (const linked of this.#linkedRules(ctx, root)) {
      const { destination, rule } = linked;
      const grid = gridOf(this.#arena, rule);
      const open = bucketStart(lastTime, grid);
      const first = bucketStart(from, grid);
      const last = bucketStart(earlier(to, lastTime), grid);
      series.delete(destination, { from: plus(first, grid.duration), to: minus(last, 1) });
      if (first < open) this.#recompute(linked, first);
      if (last < open && last > first) this.#recompute(linked, last);
      if (series.isEmpty(root)) {
        this.#arena.setI32(rule, ruleWords.isOpen, 0);
        saveState(this.#arena, rule, new Accumulator(aggregatorOf(this.#arena, rule)));
      } else if (last === open) {
        const start = bucketStart(series.lastTime(root), grid);
        if (start < open) series.delete(destination, { from: start, to: later(0, start) });
        this.#reopen(linked, start);
      }
      this.#signal(ctx, rule);
    }
  }

  #linkedRules(ctx: Context, root: number): LinkedRule[] {
    const links = linksToWrite(ctx);
    return [...rulesOf(this.#arena, root)]
      .map((rule) => ({ root, rule, destination: links.destination(root, rule) }))
      .filter(({ destination }) => destination !== 0);
  }

  /** Writes the open bucket's result to the destination. `#state` must hold the rule's state. */
  #close(ctx: Context, root: number, rule: number): void {
    const arena = this.#arena;
    const destination = linksToWrite(ctx).destination(root, rule);
    if (destination === 0) return;
    const value = this.#state.result(this.#added.at(0), timeAt(arena, rule, ruleWords.end));
    this.#series.upsert(destination, { time: openBucket(arena, rule)!, value }, replace);
    const key = latin1Bytes(destinationName(arena, rule));
    ctx.engine.keyChanged(ctx.db, key, 0, key.length, eventClasses.module, 'ts.add:dest');
  }

  /**
   * Notifies WATCH and client-side caches that the destination changed. No keyspace event is
   * published, because Redis publishes none for a recomputed bucket.
   */
  #signal({ db, engine }: Context, rule: number): void {
    const key = latin1Bytes(destinationName(this.#arena, rule));
    engine.changed(db.index, key, 0, key.length);
  }

  #reopen(linked: LinkedRule, start: Time): void {
    const { rule } = linked;
    openUntil(this.#arena, rule, plus(start, gridOf(this.#arena, rule).duration));
    saveState(this.#arena, rule, this.#accumulate(linked, start));
  }

  #recompute(linked: LinkedRule, start: Time): void {
    const { destination, root, rule } = linked;
    const series = this.#series;
    const state = this.#accumulate(linked, start);
    const time = later(0, start);
    if (state.count === 0 && (state.aggregator !== 'countnan' || state.primary === 0)) {
      series.delete(destination, { from: time, to: time });
      return;
    }
    const end = plus(start, gridOf(this.#arena, rule).duration);
    const next = state.aggregator === 'twa' ? new Neighbors(series, root).from(end) : undefined;
    series.upsert(destination, { time, value: state.result(next, end) }, replace);
  }

  #accumulate({ root, rule }: LinkedRule, start: Time): Accumulator {
    const series = this.#series;
    const state = new Accumulator(aggregatorOf(this.#arena, rule));
    state.reset(later(0, start));
    if (state.aggregator === 'twa') state.precede(new Neighbors(series, root).before(start));
    const from = later(start, series.oldestVisible(root));
    const to = plus(start, minus(gridOf(this.#arena, rule).duration, 1));
    const samples = this.#addRange(state, root, { from, to });
    // Redis 8.8 counts every sample, not only NaNs, when it recomputes `countnan`. We do the same,
    // so that replaying its AOF files and replication streams gives the same data.
    if (state.aggregator === 'countnan') state.primary = samples;
    return state;
  }

  /** Adds the samples in a range to `state`, and returns their number. */
  #addRange(state: Accumulator, root: number, { from, to }: TimeRange): number {
    const arena = this.#arena;
    const series = this.#series;
    let samples = 0;
    const add = (batch: Samples): boolean => {
      state.add(batch, 0, batch.count);
      samples += batch.count;
      return true;
    };
    // The chunks between `first` and `last` lie wholly within the range.
    const first = series.chunkIndexOf(root, from);
    const last = Math.min(series.chunkIndexOf(root, to), series.chunkCount(root) - 1);
    let inner = 0;
    for (let i = first + 1; i < last; i++)
      inner += arena.i32(chunkAt(arena, root, i), chunkWords.count);
    if (inner <= exactSamplesMax) {
      series.scan(root, { from, to }, add);
      return samples;
    }
    const lastTimeOf = (index: number) =>
      timeAt(arena, chunkAt(arena, root, index), chunkWords.lastTime);
    series.scan(root, { from, to: lastTimeOf(first) }, add);
    for (let i = first + 1; i < last; i++) this.#summaries.addTo(state, root, i);
    series.scan(root, { from: plus(lastTimeOf(last - 1), 1), to }, add);
    return samples + inner;
  }
}

function replace(_old: number, value: number): number {
  return value;
}

/**
 * Compares two sides. Every key of the first is read on both, and every key of the second is looked
 * up in the first. A key that does not match becomes a suspect, and is read again.
 *
 * (1) A key is equal if both sides agree once. It is different only if neither side changes it in
 *     `stableReadsMin` further reads. Otherwise it is undecided.
 * (2) Memory does not depend on the number of keys: the scan waits while the suspects are full.
 */
import type { Info } from '../../replies/info.ts';
import { shownText } from '../../replies/text.ts';
import { absent, keyExists, type Mismatch, mismatchOf, type Reading, readKey } from './reading.ts';
import type { Side } from './side.ts';

export interface ComparisonOptions {
  readonly pattern: string;
  readonly ttlToleranceMs: number;
  /** How long a difference must last. */
  readonly settleMs: number;
  /** The comparison stops at this many differences, or as many unreadable keys. */
  readonly limit: number;
  readonly pause: (ms: number) => Promise<void>;
}

export interface KeyReport {
  readonly database: number;
  /** With escapes for bytes that are not printable. */
  readonly key: string;
  readonly reason: Mismatch | 'changing' | 'lagging';
  readonly types: readonly string[];
  readonly error: string | undefined;
}

type Pair = readonly [Reading, Reading];

interface Suspect {
  readings?: Pair;
  stableReads: number;
}

const suspectsMax = 10_000;
const suspectBytesMax = 16 * 2 ** 20;
const keysAtOnce = 500;
const stableReadsMin = 8;
const readsMax = 2 * stableReadsMin;
const keyLengthMax = 1024;

export class Comparison {
  /** The number of keys that each side's scan has returned. */
  readonly scanned = [0, 0];
  /** The number of keys that both scans should return. */
  expected = 0;
  readonly differences: KeyReport[] = [];
  /** At most `limit` of the undecided keys. */
  readonly undecided: KeyReport[] = [];
  undecidedCount = 0;
  hasMoved = false;
  readonly #sides: readonly Side[];
  readonly #options: ComparisonOptions;
  readonly #suspects = new Map<string, Suspect>();
  #suspectBytes = 0;
  #unreadable = 0;
  #database = 0;

  constructor(sides: readonly Side[], options: ComparisonOptions) {
    this.#sides = sides;
    this.#options = options;
  }

  get isStopped(): boolean {
    return Math.max(this.differences.length, this.#unreadable) >= this.#options.limit;
  }

  async run(): Promise<void> {
    const infos = await this.#onBoth((side) => side.infos());
    const named = this.#sides.map(({ target }) => target.database);
    const used = infos.flat().flatMap((info) => [...info.rows('db').keys()].map(Number));
    const all = [...new Set([0, ...used.filter(Number.isInteger)])].sort((a, b) => a - b);
    const isNamed = named.some((index) => index !== undefined);
    const pairs = isNamed ? [named.map((index) => index ?? 0)] : all.map((index) => [index, index]);
    for (const [i, index] of pairs.flatMap((pair) => [...pair.entries()])) {
      for (const info of infos[i])
        this.expected += Number(info.rows('db').get(String(index))?.get('keys') ?? 0);
    }
    for (const pair of pairs) {
      this.#database = pair[0];
      await this.#onBoth((side, i) => side.select(pair[i]));
      await this.#scan(0, (keys) => this.#areEqual(keys));
      await this.#scan(1, (keys) => this.#sides[0].read(keys, keyExists, false));
      await this.#decide();
    }
    this.hasMoved = (await this.#onBoth((side) => side.hasMoved())).includes(true);
  }

  /** Waits for both sides even if one fails, so that neither connects again after `close`. */
  async #onBoth<Result>(use: (side: Side, index: number) => Promise<Result>): Promise<Result[]> {
    const results = this.#sides.map(use);
    await Promise.allSettled(results);
    return Promise.all(results);
  }

  async #scan(
    index: number,
    check: (keys: readonly string[]) => Promise<boolean[]>,
  ): Promise<void> {
    for await (const keys of this.#sides[index].scan(this.#options.pattern)) {
      if (this.isStopped) return;
      const passed = await check(keys);
      for (const key of keys.filter((_, i) => !passed[i])) {
        this.#suspects.set(key, { stableReads: 0 });
        this.#suspectBytes += key.length;
      }
      this.scanned[index] += keys.length;
      if (this.#suspects.size >= suspectsMax || this.#suspectBytes >= suspectBytesMax)
        await this.#decide();
    }
  }

  async #read(keys: readonly string[]): Promise<Pair[]> {
    const [first, second] = await this.#onBoth((side) => side.read(keys, readKey, absent));
    return first.map((reading, i) => [reading, second[i]]);
  }

  async #areEqual(keys: readonly string[]): Promise<boolean[]> {
    return (await this.#read(keys)).map((pair) => this.#mismatchOf(pair) === undefined);
  }

  #mismatchOf([first, second]: Pair): Mismatch | undefined {
    return mismatchOf(first, second, this.#options.ttlToleranceMs);
  }

  /** Reads the suspects again until none is left; see (1). */
  async #decide(): Promise<void> {
    const { pause, settleMs } = this.#options;
    /** The sides' replication offsets after each round. */
    const history: Info[][][] = [];
    for (let round = 0; this.#suspects.size > 0; round++) {
      if (round > 0) await pause(settleMs / stableReadsMin);
      const now = await this.#onBoth((side) => side.infos());
      if (round > 0) history.push(now);
      const isLagging = round >= stableReadsMin && isBehind(now, history[round - stableReadsMin]);
      const all = [...this.#suspects.keys()];
      for (let at = 0; at < all.length; at += keysAtOnce) {
        const keys = all.slice(at, at + keysAtOnce);
        for (const [i, pair] of (await this.#read(keys)).entries()) {
          this.#judge(keys[i], pair, { isLagging, isLast: round === readsMax });
        }
      }
    }
    this.#suspectBytes = 0;
  }

  #judge(
    key: string,
    pair: Pair,
    { isLagging, isLast }: { isLagging: boolean; isLast: boolean },
  ): void {
    const suspect = this.#suspects.get(key) as Suspect;
    const mismatch = this.#mismatchOf(pair);
    const isSame = suspect.readings?.every(
      (before, i) => this.#mismatchOf([before, pair[i]]) === undefined,
    );
    // The first of the equal readings is kept, so that a TTL cannot creep within the tolerance.
    if (isSame) suspect.stableReads++;
    else Object.assign(suspect, { readings: pair, stableReads: 0 });
    const isStable = suspect.stableReads >= stableReadsMin;
    if (mismatch === undefined) this.#suspects.delete(key);
    else if (isStable && !isLagging) this.#report(key, pair, mismatch);
    else if (isLast && mismatch === 'unreadable') this.#report(key, pair, mismatch);
    else if (isLast) this.#report(key, pair, isStable ? 'lagging' : 'changing');
  }

  #report(key: string, pair: Pair, reason: KeyReport['reason']): void {
    this.#suspects.delete(key);
    const isUndecided = ['changing', 'lagging', 'opaque', 'unreadable'].includes(reason);
    if (isUndecided) this.undecidedCount++;
    if (reason === 'unreadable') this.#unreadable++;
    const list = isUndecided ? this.undecided : this.differences;
    if (list.length >= this.#options.limit) return;
    list.push({
      database: this.#database,
      key: shownText(key, keyLengthMax),
      reason,
      types: pair.map(({ type }) => type),
      error: pair[0].error ?? pair[1].error,
    });
  }
}

/** True if one side is a connected replica that still lacks writes which the other had `before`. */
function isBehind(now: readonly Info[][], before: readonly Info[][]): boolean {
  return now.some(([info], i) => {
    const [other] = before[1 - i];
    return (
      info.text('master_link_status') === 'up' &&
      info.text('master_replid') === other.text('master_replid') &&
      info.number('slave_repl_offset') < other.number('master_repl_offset')
    );
  });
}

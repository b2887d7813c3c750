/**
 * Compares two sides. Every key of the first is read on both, and every key of the second is looked
 * up in the first. A key that is not proven equal becomes a suspect, and is read again.
 *
 * (1) Memory does not depend on the number of keys: the scan waits while the suspects are full.
 */
import { globMatch } from '../../common/base/glob.ts';
import { shownText } from '../../common/replies/text.ts';
import { unreplicatedDetails } from './core-readers.ts';
import { type DefinitionKind, everyName, readDefinitions } from './definitions.ts';
import { absent, keyExists, type Mismatch, mismatchOf } from './reading.ts';
import { type Pair, type Sample, Sampler } from './sampler.ts';
import { onBoth, type Side } from './side.ts';
import { isProof, type Reason, roundsPerSettle, Suspect } from './suspect.ts';

export interface ComparisonOptions {
  /** By default, all keys are compared. */
  readonly patterns?: readonly string[] | undefined;
  readonly ttlToleranceMs: number;
  /** How long a write may take to reach the other side. */
  readonly settleMs: number;
  /** The comparison stops at this many differences, or as many unreadable or lagging keys. */
  readonly limit: number;
  readonly pause: (ms: number) => Promise<void>;
}

export interface KeyReport {
  readonly database: number;
  /** With escapes for bytes that are not printable. */
  readonly key: string;
  /** Set if `key` is the name of a definition. */
  readonly kind: DefinitionKind | undefined;
  readonly reason: Reason;
  readonly types: readonly string[];
  readonly error: string | undefined;
}

/** What was read on one side. */
export interface Coverage {
  readonly servers: readonly string[];
  /** The number of keys in each database. */
  readonly databases: Record<number, number>;
  readonly definitions: Partial<Record<DefinitionKind, number>>;
}

const suspectsMax = 10_000;
const suspectBytesMax = 16 * 2 ** 20;
const keysAtOnce = 500;
/** The limits of one round's further samples of keys that changed while they were read. */
const retriesMax = 64;
const retryMsMax = 250;
const keyLengthMax = 1024;

export class Comparison {
  /** The number of keys that each side's scan has returned. */
  readonly scanned = [0, 0];
  /** The number of keys that both scans should return. */
  expected = 0;
  readonly read: readonly Coverage[];
  readonly unmatchedPatterns: Set<string>;
  readonly differences: KeyReport[] = [];
  /** At most `limit` of the undecided keys. */
  readonly undecided: KeyReport[] = [];
  undecidedCount = 0;
  hasMoved = false;
  readonly #sampler: Sampler;
  readonly #sides: readonly Side[];
  readonly #options: ComparisonOptions;
  readonly #suspects = new Map<string, Suspect>();
  readonly #listed = new Set<string>();
  #suspectBytes = 0;
  #unavailable = 0;
  #database = 0;
  #ignoredDetails: readonly string[] = [];

  /** The sides must be open. */
  constructor(sides: readonly Side[], options: ComparisonOptions) {
    this.#sides = sides;
    this.#options = options;
    this.#sampler = new Sampler(sides, options.settleMs);
    this.read = sides.map(({ addresses }) => ({
      servers: addresses,
      databases: {},
      definitions: {},
    }));
    this.unmatchedPatterns = new Set(options.patterns?.filter((pattern) => pattern !== '*'));
  }

  get isStopped(): boolean {
    return Math.max(this.differences.length, this.#unavailable) >= this.#options.limit;
  }

  /** The servers on which any write makes all keys undecided. */
  get untracked(): readonly string[] {
    return [...this.#sampler.changes.untracked];
  }

  async run(): Promise<void> {
    const { patterns = ['*'], pause, settleMs } = this.#options;
    try {
      await this.#sampler.start();
      // Until the horizon has passed the start of the tracking, every key would be a suspect.
      if (!this.#sampler.isLinked && settleMs > 0) await pause(settleMs + 1);
      if (
        patterns.includes('*') &&
        this.#sides.every(({ target }) => target.database === undefined)
      ) {
        await this.#compareDefinitions('library');
        await this.#compareDefinitions('index');
      }
      for (const pair of await this.#plan()) await this.#compareDatabases(pair);
      this.hasMoved = (await onBoth(this.#sides, (side) => side.hasMoved())).includes(true);
    } finally {
      await this.#sampler.changes.close();
    }
  }

  /** Returns the pairs of databases to compare. */
  async #plan(): Promise<number[][]> {
    const infos = await onBoth(this.#sides, (side) => side.infos());
    this.#ignoredDetails = [...new Set(infos.flat().flatMap(unreplicatedDetails))];
    // Two empty deployments are equal, whatever the patterns are.
    if (infos.flat().every(({ keyCount }) => keyCount === 0)) this.unmatchedPatterns.clear();
    const named = this.#sides.map(({ target }) => target.database);
    const used = infos.flat().flatMap((info) => [...info.rows('db').keys()].map(Number));
    const all = [...new Set([0, ...used.filter(Number.isInteger)])].sort((a, b) => a - b);
    const isNamed = named.some((index) => index !== undefined);
    const pairs = isNamed ? [named.map((index) => index ?? 0)] : all.map((index) => [index, index]);
    for (const [i, index] of pairs.flatMap((pair) => [...pair.entries()])) {
      for (const info of infos[i])
        this.expected += Number(info.rows('db').get(String(index))?.get('keys') ?? 0);
    }
    return pairs;
  }

  async #compareDatabases(pair: readonly number[]): Promise<void> {
    const { changes } = this.#sampler;
    this.#database = pair[0];
    const exist = await onBoth(this.#sides, (side, i) => side.select(pair[i]));
    if (!exist.includes(true))
      throw new Error(`Neither side has database ${[...new Set(pair)].join(' or ')}.`);
    const startMs = performance.now();
    for await (const keys of this.#scan(0, pair[0])) await this.#check(keys);
    for await (const keys of this.#scan(1, pair[1])) {
      const inFirst = await this.#sides[0].read(keys, keyExists, false);
      await changes.update();
      // A key that has changed may have been absent when the first scan passed it.
      await this.#check(keys.filter((key, i) => !inFirst[i] || !changes.isQuiet(key, startMs)));
    }
    await this.#decide();
  }

  async *#scan(index: number, database: number): AsyncGenerator<string[]> {
    const { patterns = ['*'] } = this.#options;
    const isSingle = patterns.length === 1;
    const { databases } = this.read[index];
    databases[database] = 0;
    for await (const found of this.#sides[index].scan(isSingle ? patterns[0] : '*')) {
      if (this.isStopped) return;
      const keys = found.filter((key) => {
        const matching = isSingle ? patterns : patterns.filter((pattern) => matches(pattern, key));
        for (const pattern of matching) this.unmatchedPatterns.delete(pattern);
        return matching.length > 0;
      });
      if (keys.length > 0) yield keys;
      this.scanned[index] += keys.length;
      databases[database] += keys.length;
    }
  }

  async #check(keys: readonly string[]): Promise<void> {
    for (const [i, sample] of (await this.#sampler.sample(keys)).entries()) {
      if (isProof(sample) && this.#mismatchOf(sample.pair) === undefined) continue;
      this.#suspects.set(keys[i], new Suspect(this.#mismatchOf));
      this.#suspectBytes += keys[i].length;
    }
    if (this.#suspects.size >= suspectsMax || this.#suspectBytes >= suspectBytesMax)
      await this.#decide();
  }

  readonly #mismatchOf = ([first, second]: Pair): Mismatch | undefined =>
    mismatchOf(first, second, {
      ttlMs: this.#options.ttlToleranceMs,
      details: this.#ignoredDetails,
    });

  /** Reads the suspects again until none is left. */
  async #decide(): Promise<void> {
    const { pause, settleMs } = this.#options;
    for (let round = 0; this.#suspects.size > 0; round++) {
      if (round > 0) await pause(settleMs / roundsPerSettle);
      for (const [key, sample] of await this.#sampleSuspects()) {
        const verdict = this.#suspects.get(key)?.judge(sample, this.#sampler);
        if (verdict === undefined) continue;
        this.#suspects.delete(key);
        if (verdict !== 'equal') this.#report({ key }, sample.pair, verdict);
      }
    }
    this.#suspectBytes = 0;
  }

  async #sampleSuspects(): Promise<Map<string, Sample>> {
    const samples = new Map<string, Sample>();
    const busy: string[] = [];
    const take = async (keys: readonly string[]): Promise<void> => {
      for (const [i, sample] of (await this.#sampler.sample(keys)).entries()) {
        samples.set(keys[i], sample);
        if (this.#sampler.isLinked && !isProof(sample)) busy.push(keys[i]);
      }
    };
    for (const all = [...this.#suspects.keys()]; all.length > 0;)
      await take(all.splice(0, keysAtOnce));
    // A shorter read is more likely to fall between two writes.
    const endMs = performance.now() + retryMsMax;
    const count = Math.ceil(busy.length / retriesMax);
    for (let i = 0; i < retriesMax && busy.length > 0 && performance.now() < endMs; i++) {
      await take(busy.splice(0, count));
    }
    return samples;
  }

  async #compareDefinitions(kind: DefinitionKind): Promise<void> {
    const { pause, settleMs } = this.#options;
    const read = async () => {
      const sides = await onBoth(this.#sides, (side) => readDefinitions(side, kind));
      const isRefused = sides.some((side) => side.get(everyName)?.error !== undefined);
      for (const [i, { size }] of sides.entries())
        if (!isRefused) this.read[i].definitions[kind] = size;
      const names = isRefused
        ? [everyName]
        : [...new Set(sides.flatMap((side) => [...side.keys()]))];
      return names.flatMap((key) => {
        const pair: Pair = [sides[0].get(key) ?? absent, sides[1].get(key) ?? absent];
        const mismatch = this.#mismatchOf(pair);
        return mismatch === undefined ? [] : { key, pair, mismatch };
      });
    };
    const suspects = new Set((await read()).map(({ key }) => key));
    if (suspects.size === 0) return;
    await pause(settleMs);
    for (const { key, mismatch, pair } of await read()) {
      this.#report({ key, kind }, pair, suspects.has(key) ? mismatch : 'changing');
    }
  }

  #report({ key, kind }: { key: string; kind?: DefinitionKind }, pair: Pair, reason: Reason): void {
    const isUndecided = ['changing', 'lagging', 'opaque', 'unreadable'].includes(reason);
    const list = isUndecided ? this.undecided : this.differences;
    const [database, name] = [this.#database, shownText(key, keyLengthMax)];
    // Both scans can find the same key.
    const identity = `${kind ?? database} ${key.length} ${name}`;
    if (this.#listed.has(identity)) return;
    if (isUndecided) this.undecidedCount++;
    if (reason === 'unreadable' || reason === 'lagging') this.#unavailable++;
    if (list.length >= this.#options.limit) return;
    if (key.length <= keyLengthMax) this.#listed.add(identity);
    const types = pair.map(({ type }) => type);
    list.push({ database, key: name, kind, reason, types, error: pair[0].error ?? pair[1].error });
  }
}

function matches(pattern: string, key: string): boolean {
  const [glob, name] = [pattern, key].map((text) => Buffer.from(text, 'latin1'));
  return pattern === '*' || globMatch(glob, 0, glob.length, name, 0, name.length, false);
}

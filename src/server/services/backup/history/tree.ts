/**
 * Relates the histories of one backup directory, and finds those that a restore could mean. See
 * docs/decisions/backup-histories.md.
 *
 *   A ─────────────┐ lost                 A ──────────────────────▶  still written
 *                  └ B ───────▶                 └ B ───────▶
 *   B has replaced A                      a restore must be told which
 *
 * (1) A history replaces its parent if the parent has no write that was unknown when the history
 *     began, and has stopped soon afterwards, before the history's first write. A `chosen` history
 *     replaces all others in the same way.
 * (2) A history that never had data is meant only if there is no other.
 * (3) A restored history without writes is not meant if a later state of its parent exists.
 */
import { parseName, timeOfName } from '../names.ts';
import { isIdle } from '../segment.ts';
import type { StoredFile } from '../store.ts';
import { type Origin, type Records, shardOf, unrecorded } from './records.ts';

export interface History extends Origin {
  readonly hosts: readonly string[];
  /** Set in a Redis cluster, whose shards can share a directory. */
  readonly shard: string | undefined;
  /** The times of the first snapshot, the first and last file, and the last file with writes. */
  baseMs: number;
  firstMs: number;
  lastMs: number;
  writtenMs: number;
  /** The time of the first file that can have writes which the parent lacks. */
  divergedMs: number;
  /** The time and key count of the latest snapshot. */
  snapshotMs: number;
  keys: number;
  hasData: boolean;
  sizeBytes: number;
}

const never = Number.POSITIVE_INFINITY;
/** How long an idle server may run beside its replacement, as during a deployment. */
const overlapMsMax = 300_000;

export class HistoryTree {
  /** The time of the latest file of any history. */
  lastMs = 0;
  readonly #records: Records;
  readonly #histories = new Map<string, History>();
  /** The time of the last file of each history and its descendants. */
  #reachesMs: Map<History, number> | undefined;

  constructor(records: Records) {
    this.#records = records;
    for (const { id } of records.all) this.#get(id);
  }

  /** Takes a listing, or the next page of one. */
  add(stored: readonly StoredFile[]): this {
    this.#reachesMs = undefined;
    for (const one of stored) {
      const file = parseName(one.name, one.sizeBytes);
      this.lastMs = Math.max(this.lastMs, file?.atMs ?? timeOfName(one.name) ?? 0);
      if (file?.is !== 'snapshot' && file?.is !== 'changes') continue;
      const { atMs } = file;
      const history = this.#get(this.#records.ownerOf(file.name) ?? unrecorded.id);
      history.sizeBytes += file.sizeBytes;
      history.firstMs = Math.min(history.firstMs, atMs);
      history.lastMs = Math.max(history.lastMs, atMs);
      if (file.is === 'changes' && isIdle(one)) continue;
      history.writtenMs = Math.max(history.writtenMs, atMs);
      history.hasData ||= file.is === 'changes' || file.keys > 0;
      const isFirst = file.is === 'snapshot' && history.baseMs === never;
      if (!isFirst || !this.#records.beganUnchanged(history.id))
        history.divergedMs = Math.min(history.divergedMs, atMs);
      if (file.is === 'changes') continue;
      history.baseMs = Math.min(history.baseMs, atMs);
      if (atMs >= history.snapshotMs) [history.snapshotMs, history.keys] = [atMs, file.keys];
    }
    return this;
  }

  #get(id: string): History {
    let history = this.#histories.get(id);
    if (history !== undefined) return history;
    const own = this.#records.ofHistory(id);
    history = {
      ...(this.#records.originOf(id) ?? { ...unrecorded, id }),
      hosts: [...new Set(own.map(({ host }) => host))],
      shard: own.map(({ group }) => shardOf(group)).find((shard) => shard !== undefined),
      ...{ baseMs: never, firstMs: never, lastMs: 0, writtenMs: 0, divergedMs: never },
      ...{ snapshotMs: 0, keys: 0, hasData: false, sizeBytes: 0 },
    };
    this.#histories.set(id, history);
    return history;
  }

  find(id: string): History | undefined {
    return this.#histories.get(id);
  }

  /** The histories that have files, oldest first. */
  get stored(): History[] {
    const all = [...this.#histories.values()];
    return all.filter(({ lastMs }) => lastMs > 0).sort((a, b) => a.firstMs - b.firstMs);
  }

  /** Returns the history, its parent, and so on. It stops before one that is in `known`. */
  lineage(history: History, known?: ReadonlyMap<History, unknown>): History[] {
    const lineage = new Set<History>();
    let one: History | undefined = history;
    for (; one && !lineage.has(one) && !known?.has(one); one = this.find(one.parent))
      lineage.add(one);
    return [...lineage];
  }

  /** Returns the history and those of its ancestors that it has replaced, nearest first. */
  succession(history: History): History[] {
    const lineage = this.lineage(history);
    const end = lineage.findIndex((one, i) => i > 0 && !this.#yields(one, lineage[i - 1]));
    return end < 0 ? lineage : lineage.slice(0, end);
  }

  /** Returns the histories that a restore to a time before `endMs` could mean. */
  heads(endMs = never): History[] {
    const begun = this.stored.filter(({ firstMs }) => firstMs < endMs);
    const preferences = [
      this.#inherited(({ baseMs }) => baseMs < endMs),
      ({ id }: History) => !this.#records.isWithdrawn(id),
    ];
    const usable = preferences.reduce(preferring, begun);
    const replaced = this.#replaced(usable);
    const ends = preferring(usable, (history) => !replaced.has(history));
    const heads = preferring(ends, (history) => !this.#isOutdatedCopy(history, ends));
    const hasData = this.#inherited((one) => one.hasData);
    return [...new Set(heads.map(({ shard }) => shard))].flatMap((shard) => {
      const rivals = heads.filter((one) => one.shard === shard);
      return rivals.some(hasData) ? rivals.filter(hasData) : rivals.slice(-1);
    });
  }

  /** See (3). */
  #isOutdatedCopy(copy: History, others: readonly History[]): boolean {
    if (copy.kind !== 'restored' || copy.divergedMs !== never) return false;
    const isLater = ({ parent, seenMs }: History): boolean =>
      parent === copy.parent && seenMs > copy.seenMs;
    return others.some((one) => one.id === copy.parent || this.lineage(one).some(isLater));
  }

  /** Returns a test of whether a history or one of its ancestors passes `test`. */
  #inherited(test: (one: History) => boolean): (history: History) => boolean {
    const results = new Map<History, boolean>();
    return (history) => {
      for (const one of this.lineage(history, results).reverse()) {
        const parent = this.find(one.parent);
        results.set(one, test(one) || (parent !== undefined && results.get(parent) === true));
      }
      return results.get(history) === true;
    };
  }

  /** Maps these histories and their ancestors to the last file of any descendant among them. */
  #reaches(histories: readonly History[]): Map<History, number> {
    const reachesMs = new Map<History, number>();
    for (const history of histories.toSorted((a, b) => b.lastMs - a.lastMs))
      for (const one of this.lineage(history, reachesMs)) reachesMs.set(one, history.lastMs);
    return reachesMs;
  }

  /** See (1). An heir counts even if only its descendants have files. */
  #replaced(usable: readonly History[]): Set<History> {
    const replaced = [...this.#reaches(usable).keys()].flatMap((heir) => {
      const others = heir.kind === 'chosen' ? usable.filter((one) => one.shard === heir.shard) : [];
      const claimed = [...others, this.find(heir.parent) ?? heir];
      return claimed.filter((one) => one !== heir && this.#yields(one, heir));
    });
    return new Set(replaced);
  }

  #yields(former: History, heir: History): boolean {
    this.#reachesMs ??= this.#reaches(this.stored);
    const reachMs = this.#reachesMs.get(heir) ?? 0;
    const idleUntilMs = Math.min(reachMs, heir.divergedMs, heir.seenMs + overlapMsMax);
    return former.writtenMs <= heir.seenMs && former.lastMs <= Math.max(heir.seenMs, idleUntilMs);
  }

  /** Returns the files from which a history is restored: its own, and earlier ones of ancestors. */
  filesOf(history: History, stored: readonly StoredFile[]): StoredFile[] {
    const ends = new Map<string, number>();
    let endMs = never;
    for (const { baseMs, id, seenMs } of this.lineage(history)) {
      ends.set(id, endMs);
      // If the parent's clock was ahead, its files must not look like the latest.
      endMs = Math.min(endMs, seenMs, baseMs - 1);
    }
    return stored.filter(({ name }) => {
      const owner = this.#records.ownerOf(name);
      return owner === undefined || (timeOfName(name) ?? 0) <= (ends.get(owner) ?? -1);
    });
  }
}

function preferring(all: History[], isPreferred: (one: History) => boolean): History[] {
  const preferred = all.filter(isPreferred);
  return preferred.length > 0 ? preferred : all;
}

/**
 * Relates the histories of one backup directory, and finds those that a restore could mean. See
 * docs/decisions/backup-histories.md.
 *
 *   A ─────────────┐                      A ──────────────────────▶  later writes
 *                  └ B ───────▶                 └ B ───────▶
 *   B has replaced A                      a restore must be told which
 *
 * (1) A history replaces its parent if it has all of the parent's writes. A `chosen` history
 *     replaces all others in the same way. That no writer was left is settled in `writer/`.
 * (2) A history that never had data is meant only if there is no other.
 * (3) The same goes for one that was set aside, or that 0.9.0 recorded as an unchanged copy.
 * (4) A lifecycle rule removes a record before the files that it accounts for. The files without a
 *     record therefore stand for a parent that has none.
 */
import { parseName, timeOfName } from '../names.ts';
import { isIdle } from '../segment.ts';
import type { StoredFile } from '../store.ts';
import { none, type Origin, type Records, shardOf, unrecorded } from './records.ts';

export interface History extends Origin {
  readonly hosts: readonly string[];
  /** Set in a Redis cluster, whose shards can share a directory. */
  readonly shard: string | undefined;
  /** The times of the first snapshot, the first and last file, and the last file with writes. */
  baseMs: number;
  firstMs: number;
  lastMs: number;
  writtenMs: number;
  /** False while it has exactly the data that it began with. */
  hasDiverged: boolean;
  /** The time and key count of the latest snapshot. */
  snapshotMs: number;
  keys: number;
  hasData: boolean;
  sizeBytes: number;
}

const never = Number.POSITIVE_INFINITY;

export class HistoryTree {
  /** The time of the latest file of any history. */
  lastMs = 0;
  readonly records: Records;
  readonly #histories = new Map<string, History>();

  constructor(records: Records) {
    this.records = records;
    for (const { id } of records.all) this.#get(id);
  }

  /** Takes a listing, or the next page of one. */
  add(stored: readonly StoredFile[]): this {
    for (const one of stored) {
      const file = parseName(one.name, one.sizeBytes);
      this.lastMs = Math.max(this.lastMs, file?.atMs ?? timeOfName(one.name) ?? 0);
      if (file?.is !== 'snapshot' && file?.is !== 'changes') continue;
      const { atMs } = file;
      const history = this.#get(this.records.ownerOf(file.name) ?? unrecorded.id);
      history.sizeBytes += file.sizeBytes;
      history.firstMs = Math.min(history.firstMs, atMs);
      history.lastMs = Math.max(history.lastMs, atMs);
      if (file.is === 'changes' && isIdle(one)) continue;
      history.writtenMs = Math.max(history.writtenMs, atMs);
      history.hasData ||= file.is === 'changes' || file.keys > 0;
      const isFirst = file.is === 'snapshot' && history.baseMs === never;
      history.hasDiverged ||= !isFirst || !this.records.beganUnchanged(history.id);
      if (file.is === 'changes') continue;
      history.baseMs = Math.min(history.baseMs, atMs);
      if (atMs >= history.snapshotMs) [history.snapshotMs, history.keys] = [atMs, file.keys];
    }
    return this;
  }

  /** Adds what a running server is going to store: a snapshot with data. */
  assumeWritten(origin: Origin, shard: string | undefined): this {
    const history = Object.assign(
      this.#get(origin.id),
      this.records.originOf(origin.id) ?? origin,
      { shard },
    );
    const atMs = this.lastMs + 1;
    history.firstMs = Math.min(history.firstMs, atMs);
    history.baseMs = Math.min(history.baseMs, atMs);
    Object.assign(history, { lastMs: atMs, writtenMs: atMs, hasData: true, hasDiverged: true });
    return this;
  }

  #get(id: string): History {
    let history = this.#histories.get(id);
    if (history !== undefined) return history;
    const own = this.records.ofHistory(id);
    history = {
      ...(this.records.originOf(id) ?? { ...unrecorded, id }),
      hosts: [...new Set(own.map(({ host }) => host))],
      shard: own.map(({ group }) => shardOf(group)).find((shard) => shard !== undefined),
      ...{ baseMs: never, firstMs: never, lastMs: 0, writtenMs: 0, hasDiverged: false },
      ...{ snapshotMs: 0, keys: 0, hasData: false, sizeBytes: 0 },
    };
    this.#histories.set(id, history);
    return history;
  }

  find(id: string): History | undefined {
    return this.#histories.get(id);
  }

  /** See (4). */
  parentOf({ id, parent }: History): History | undefined {
    if (parent === none || id === unrecorded.id) return undefined;
    return this.find(parent) ?? this.find(unrecorded.id);
  }

  /** The histories that have files, oldest first. */
  get stored(): History[] {
    const all = [...this.#histories.values()];
    return all.filter(({ lastMs }) => lastMs > 0).sort((a, b) => a.firstMs - b.firstMs);
  }

  /** Returns the history, its parent, and so on. It stops before one that is in `known`. */
  lineage(history: History, known?: Pick<ReadonlySet<History>, 'has'>): History[] {
    const lineage = new Set<History>();
    let one: History | undefined = history;
    for (; one && !lineage.has(one) && !known?.has(one); one = this.parentOf(one)) lineage.add(one);
    return [...lineage];
  }

  /** Returns the history and those of its ancestors that it has replaced, nearest first. */
  succession(history: History): History[] {
    const lineage = this.lineage(history);
    const end = lineage.findIndex((one, i) => i > 0 && !yields(one, lineage[i - 1]));
    return end < 0 ? lineage : lineage.slice(0, end);
  }

  /** Returns the histories that a restore to a time before `endMs` could mean. */
  heads(endMs = never): History[] {
    const begun = this.stored.filter(({ firstMs }) => firstMs < endMs);
    const preferences = [
      this.#inherited(({ baseMs }) => baseMs < endMs),
      ({ id }: History) => !this.records.isSetAside(id),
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
    if (copy.kind !== 'restored' || copy.hasDiverged) return false;
    const isLater = ({ parent, seenMs }: History): boolean =>
      parent === copy.parent && seenMs > copy.seenMs;
    return others.some((one) => one.id === copy.parent || this.lineage(one).some(isLater));
  }

  /** Returns a test of whether a history or one of its ancestors passes `test`. */
  #inherited(test: (one: History) => boolean): (history: History) => boolean {
    const results = new Map<History, boolean>();
    return (history) => {
      for (const one of this.lineage(history, results).reverse()) {
        const parent = this.parentOf(one);
        results.set(one, test(one) || (parent !== undefined && results.get(parent) === true));
      }
      return results.get(history) === true;
    };
  }

  /** See (1). An heir counts even if only its descendants have files. */
  #replaced(usable: readonly History[]): Set<History> {
    const heirs = new Set<History>();
    for (const history of usable) for (const one of this.lineage(history, heirs)) heirs.add(one);
    const replaced = [...heirs].flatMap((heir) => {
      const others = heir.kind === 'chosen' ? usable.filter((one) => one.shard === heir.shard) : [];
      const claimed = [...others, this.parentOf(heir) ?? heir];
      return claimed.filter((one) => one !== heir && yields(one, heir));
    });
    return new Set(replaced);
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
      const owner = this.records.ownerOf(name);
      return owner === undefined || (timeOfName(name) ?? 0) <= (ends.get(owner) ?? -1);
    });
  }
}

function yields(former: History, heir: History): boolean {
  return former.writtenMs <= heir.seenMs;
}

function preferring(all: History[], isPreferred: (one: History) => boolean): History[] {
  const preferred = all.filter(isPreferred);
  return preferred.length > 0 ? preferred : all;
}

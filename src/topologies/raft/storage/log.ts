/**
 * A member's log: the entries after its snapshot, and some before it for members that lag.
 *
 *     snapshot ┆ on disk only ┆ on disk and cached ┆ cached only
 *          firstIndex     cache[0]           durableIndex      lastIndex
 *
 * (1) Every entry that is not durable is cached.
 * (2) The latest terms of compacted entries are remembered, in the snapshot too.
 */
import { assert } from '../../../common/base/assert.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { logEntryBytes } from '../../../storage/keyspace/heap-use.ts';
import { type Membership, noMembers } from '../core/membership.ts';
import type { Entry, Log, LogBase, LogChange, TermStart } from '../core/protocol.ts';
import { isAccess, isConfiguration } from '../settings/names.ts';
import { LogFiles, type LogFilesHost } from './log-files.ts';
import {
  changesOf,
  controlEntry,
  membershipOf,
  recordBytesMin,
  type SettingChange,
} from './record.ts';
import type { Segment } from './segment.ts';

/** The cache keeps this many bytes of durable entries, counting an overhead for each. */
const cacheBytesMax = 16 * 1024 * 1024;
/** Beyond this size, entries leave it after one or two periods, so slow writes do not fill it. */
const cacheBytesMin = 256 * 1024;
const periodMs = 10_000;
const entryOverheadBytes = 256;
const compactedTermsMax = 1024;
/** Every write command is longer. */
const pingBytes = '*1\r\n$4\r\nPING\r\n'.length;

export const noBase: LogBase = { index: 0, term: 0, offset: 0, membership: noMembers };

/** The log as everything but the consensus core sees it. */
export type LogReader = Readonly<Omit<RaftLog, LogChange | 'found' | 'open'>>;

export class RaftLog implements Log {
  /** The oldest entry that can be read. */
  firstIndex = 1;
  lastIndex = 0;
  lastTerm = 0;
  lastOffset = 0;
  /** The size of all entries that were appended or found at start-up, each with a checkpoint. */
  appendedBytes = 0;
  /** The number of those entries, except for the leader's periodic PINGs to replicas. */
  changes = 0;
  files: LogFiles;
  /** The changes of users and directives since the snapshot, in order. */
  configurationEntries: { readonly index: number; readonly settings: SettingChange[] }[] = [];
  /** The heap that they take. */
  configurationBytes = 0;
  /** Called when an entry turns out to be unreadable. */
  onUnreadable: (index: number, why: string) => void = () => {};
  readonly #host: LogFilesHost;
  #terms: TermStart[] = [];
  #memberships: { readonly index: number; readonly membership: Membership }[] = [];
  #cache: Entry[] = [];
  #cacheBytes = 0;
  #base = noBase;
  #trimmedMs = 0;
  /** The last entry when the period began. */
  #agedIndex = 0;

  constructor(host: LogFilesHost, base: LogBase) {
    this.#host = host;
    this.files = new LogFiles(host, [], base.index);
    this.#begin(base);
  }

  #begin(base: LogBase): void {
    const { index, membership, offset, term } = base;
    this.#base = base;
    this.firstIndex = index + 1;
    this.lastIndex = index;
    this.lastTerm = term;
    this.lastOffset = offset;
    this.#terms = [...(base.terms ?? [{ index, term }])];
    this.#memberships = [{ index, membership }];
    this.#keepConfiguration(() => false);
    this.#cache = [];
    this.#cacheBytes = 0;
  }

  #keepConfiguration(isKept: (index: number) => boolean): void {
    this.configurationEntries = this.configurationEntries.filter(({ index }) => isKept(index));
    this.configurationBytes = heapBytesOf(this.configurationEntries.flatMap((one) => one.settings));
  }

  /** At start-up, registers the next entry that the files hold. */
  found(entry: Entry): void {
    assert(entry.index === this.lastIndex + 1, 'raft log: entries are consecutive');
    assert(entry.term >= this.lastTerm, 'raft log: terms do not decrease');
    const { index, term } = entry;
    if (term !== this.lastTerm) this.#terms.push({ index, term });
    if (entry.kind === 'membership') {
      this.#memberships.push({ index, membership: membershipOf(entry) });
    } else if (entry.kind === 'data') {
      const settings = changesOf(entry).settings.filter(
        ([name]) => isConfiguration(name) || isAccess(name),
      );
      if (settings.length > 0) this.configurationEntries.push({ index, settings });
      this.configurationBytes += heapBytesOf(settings);
    }
    this.lastIndex = index;
    this.lastTerm = term;
    if (entry.offset - this.lastOffset !== pingBytes) this.changes++;
    this.lastOffset = entry.offset;
    this.appendedBytes += entry.record.length + recordBytesMin;
  }

  /** At start-up, adopts the files in which the entries were found. */
  open(segments: Segment[]): void {
    this.files = new LogFiles(this.#host, segments, this.lastIndex);
  }

  get cacheBytes(): number {
    return this.#cacheBytes;
  }

  get durableIndex(): number {
    return this.files.durableIndex;
  }

  get membership(): Membership {
    return this.#memberships[this.#memberships.length - 1].membership;
  }

  get membershipIndex(): number {
    return this.#memberships[this.#memberships.length - 1].index;
  }

  membershipAt(index: number): Membership {
    const known = this.#memberships.findLast((change) => change.index <= index);
    return (known ?? this.#memberships[0]).membership;
  }

  termAt(index: number): number | undefined {
    return index > this.lastIndex ? undefined : this.#termOf(index)?.term;
  }

  termStart(index: number): number {
    return this.#termOf(index)?.index ?? index;
  }

  /** Returns the terms that a snapshot at `index` records. */
  termsUpTo(index: number): TermStart[] {
    return this.#terms.filter((start) => start.index <= index).slice(-compactedTermsMax);
  }

  #termOf(index: number): TermStart | undefined {
    for (let i = this.#terms.length - 1; i >= 0; i--) {
      if (this.#terms[i].index <= index) return this.#terms[i];
    }
    return undefined;
  }

  /** Returns the replication offset after an entry, if it can be found without reading a file. */
  offsetAt(index: number): number | undefined {
    if (index === this.lastIndex) return this.lastOffset;
    if (index === this.#base.index) return this.#base.offset;
    return this.#cache[index - this.#cacheIndex]?.offset;
  }

  continuesFrom(index: number): boolean {
    return index > 0 && index + 1 >= this.firstIndex && index <= this.lastIndex;
  }

  get #cacheIndex(): number {
    return this.lastIndex - this.#cache.length + 1;
  }

  entries(from: number, bytesMax: number): readonly Entry[] {
    if (from < this.firstIndex || from > this.lastIndex) return [];
    if (from < this.#cacheIndex) return this.#read(from, bytesMax);
    const start = from - this.#cacheIndex;
    let end = start;
    for (let bytes = 0; end < this.#cache.length && bytes < bytesMax; end++) {
      bytes += this.#cache[end].record.length;
    }
    return this.#cache.slice(start, end);
  }

  #read(from: number, bytesMax: number): Entry[] {
    const entries: Entry[] = [];
    const cacheIndex = this.#cacheIndex;
    const segment = this.files.segments.findLast(({ firstIndex }) => firstIndex <= from);
    let bytes = 0;
    const result = segment?.read(from, (record) => {
      if (record.kind === 'checkpoint' || record.index < from) return true;
      if (record.index !== from + entries.length) return false;
      entries.push(record);
      bytes += record.record.length;
      return bytes < bytesMax && record.index + 1 < cacheIndex;
    });
    if (entries.length > 0) return entries;
    this.firstIndex = from + 1;
    this.onUnreadable(from, result instanceof Failure ? result.message : 'wrong checksum');
    return entries;
  }

  append(entry: Entry): void {
    this.found(entry);
    this.files.append(entry);
    this.#cache.push(entry);
    this.#cacheBytes += entry.record.length + entryOverheadBytes;
    this.#limitCache();
  }

  #limitCache(): void {
    if (this.#cacheBytes > 2 * cacheBytesMax) this.#trimCache(cacheBytesMax);
  }

  /** Returns true if the entries that are not durable overfill the cache. */
  isDiskBehind(): boolean {
    this.#limitCache();
    return this.#cacheBytes > 2 * cacheBytesMax;
  }

  appendControl(term: number, membership?: Membership): void {
    const at = { index: this.lastIndex + 1, term, offset: this.lastOffset };
    this.append(controlEntry(at, membership));
  }

  /** Retries a failed write. */
  tick(): void {
    this.files.tick();
  }

  /** Drops old entries from the cache. */
  age(nowMs: number): void {
    if (nowMs - this.#trimmedMs < periodMs) return;
    this.#trimmedMs = nowMs;
    this.#trimCache(cacheBytesMin, Math.min(this.#agedIndex, this.durableIndex));
    this.#agedIndex = this.lastIndex;
  }

  /** Drops the entries up to `index` from the cache until it holds at most `bytesMax`. */
  #trimCache(bytesMax: number, index = this.durableIndex): void {
    const cache = this.#cache;
    let count = 0;
    while (this.#cacheBytes > bytesMax && cache[count].index <= index) {
      this.#cacheBytes -= cache[count++].record.length + entryOverheadBytes;
    }
    cache.splice(0, count);
    assert(this.#cacheIndex <= this.durableIndex + 1, 'raft log: what is not durable is cached');
  }

  truncate(index: number): void {
    assert(index > this.#base.index, 'raft log: a snapshot holds only committed entries');
    assert(index <= this.lastIndex, 'raft log: only existing entries are removed');
    const [previous] = this.entries(index - 1, 1);
    this.lastOffset = previous?.offset ?? this.#base.offset;
    for (const { record } of this.#cache.splice(Math.max(0, index - this.#cacheIndex))) {
      this.#cacheBytes -= record.length + entryOverheadBytes;
    }
    this.#terms = this.#terms.filter((start) => start.index < index);
    this.#memberships = this.#memberships.filter((change) => change.index < index);
    this.#keepConfiguration((at) => at < index);
    this.firstIndex = Math.min(this.firstIndex, index);
    this.lastIndex = index - 1;
    this.lastTerm = this.#terms[this.#terms.length - 1].term;
    this.files.truncate(index);
    assert(this.durableIndex < index, 'raft log: a removed entry is not durable');
    assert(this.membershipIndex < index, 'raft log: a removed membership does not apply');
  }

  rebase(base: LogBase): void {
    assert(base.index >= this.#base.index, 'raft log: a snapshot never replaces a later one');
    if (this.termAt(base.index) === base.term) {
      this.#base = base;
      const [oldest] = this.termsUpTo(base.index);
      this.#terms.splice(0, this.#terms.indexOf(oldest));
      const later = this.#memberships.filter(({ index }) => index > base.index);
      this.#memberships = [{ index: base.index, membership: base.membership }, ...later];
      this.#keepConfiguration((at) => at > base.index);
      return;
    }
    this.#begin(base);
    this.files.reset(base.index);
    assert(this.durableIndex === this.lastIndex, 'raft log: a snapshot is durable');
  }

  /** Deletes the segments that hold only entries up to `index`, which a snapshot includes. */
  compact(index: number): void {
    const { segments } = this.files;
    assert(index <= this.#base.index, 'raft log: only entries of the snapshot are deleted');
    while (segments.length > 1 && segments[1].firstIndex <= index + 1) {
      this.firstIndex = Math.max(this.firstIndex, segments[1].firstIndex);
      this.files.dropOldest();
    }
  }
}

function heapBytesOf(settings: readonly SettingChange[]): number {
  return settings.reduce(
    (bytes, [name, value = '', , origin = '']) => bytes + logEntryBytes([name, value, origin]),
    0,
  );
}

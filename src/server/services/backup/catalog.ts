/**
 * Computes which points in time can be restored from the files of a backup. A stream is a sequence
 * of consecutively numbered change files from one server. A span is a snapshot together with the
 * change files that follow it without a gap.
 *
 *   snapshot 14:00 ── changes ── changes ──▶ 14:07       a span: each second of it can be restored
 *   snapshot 15:00                                       a span of one instant
 *
 * (1) A second is restorable when all changes made in it are stored.
 * (2) A mark is a point in the replication stream at which all servers have the same data. After a
 *     file that ends at a mark, a restore can continue with another server's files from that mark.
 * (3) A snapshot has the number of its stream's next change file. If that is also the next file of
 *     an earlier span, nothing changed in between, and that span reaches the snapshot.
 * (4) Only numbers and marks determine which file follows which. Times do not: on a replica that
 *     lags, a snapshot can have a later time than the change files that follow it.
 */
import { type BackupFile, type ChangesFile, parseName, type SnapshotFile } from './names.ts';
import type { StoredFile } from './store.ts';

/**
 * A stream ID counts as reused if one of its files has a lower number than the previous file, yet
 * has a timestamp more than this many milliseconds later.
 */
export const streamIdReuseMs = 60_000;

/** A snapshot with the changes that follow it without a gap. */
export interface Span {
  readonly snapshot: SnapshotFile;
  readonly changes: readonly ChangesFile[];
  /** The span is complete up to this time. */
  readonly untilMs: number;
}

export interface RestorePlan {
  readonly snapshot: SnapshotFile;
  readonly changes: readonly ChangesFile[];
  /** Changes made after this second are left out. Undefined applies all changes. */
  readonly toSecond: number | undefined;
  /** If set, the last change file is replayed only up to this offset. */
  readonly stopAt?: number;
}

/** The nearest restorable seconds before and after a second that cannot be restored. */
export interface Gap {
  readonly before: number | undefined;
  readonly after: number | undefined;
}

export function backupFiles(stored: readonly StoredFile[]): BackupFile[] {
  const files = stored.flatMap(({ name, sizeBytes }) => parseName(name, sizeBytes) ?? []);
  files.sort((a, b) => a.atMs - b.atMs || a.number - b.number);
  return separateReusedIds(files);
}

/**
 * Stream IDs are short and can repeat. Gives a suffix to an ID that is reused much later, so that
 * its files count as a different stream.
 */
function separateReusedIds(files: BackupFile[]): BackupFile[] {
  const latest = new Map<string, { readonly file: BackupFile; readonly uses: number }>();
  return files.map((file) => {
    if (file.is !== 'snapshot' && file.is !== 'changes') return file;
    const { atMs, number, stream } = file;
    const last = latest.get(stream);
    const isNew =
      last !== undefined && number < last.file.number && atMs > last.file.atMs + streamIdReuseMs;
    const uses = (last?.uses ?? 0) + (isNew ? 1 : 0);
    latest.set(stream, { file, uses });
    return uses === 0 ? file : { ...file, stream: `${stream}.${uses}` };
  });
}

/** A restore asks for the spans of one listing many times, and it may have a million files. */
const knownSpans = new WeakMap<readonly BackupFile[], readonly Span[]>();

/** Returns one span per snapshot, in time order. */
export function spansOf(files: readonly BackupFile[]): readonly Span[] {
  const spans = knownSpans.get(files) ?? findSpans(files);
  knownSpans.set(files, spans);
  return spans;
}

function findSpans(files: readonly BackupFile[]): Span[] {
  const changes = files.filter((file) => file.is === 'changes');
  const known = new Map(changes.map((file) => [`${file.stream} ${file.number}`, file]));
  const followers = followersOf(changes, known);
  const snapshots = files.filter((file) => file.is === 'snapshot');
  const idleUntilMs = new Map(
    snapshots.filter(hasChangeLog).map(({ atMs, number, stream }) => [`${stream} ${number}`, atMs]),
  );
  return snapshots.map((snapshot) => {
    const following: ChangesFile[] = [];
    let next = known.get(`${snapshot.stream} ${snapshot.number}`);
    for (; next !== undefined; next = followers.get(next)) following.push(next);
    const last = following.at(-1) ?? snapshot;
    const nextNumber = last === snapshot ? last.number : last.number + 1;
    const untilMs = Math.max(last.atMs, idleUntilMs.get(`${last.stream} ${nextNumber}`) ?? 0);
    return { snapshot, changes: following, untilMs };
  });
}

/** Returns false for a snapshot that was taken while the change log was off. */
export function hasChangeLog({ number }: BackupFile): boolean {
  return number > 0;
}

/**
 * Maps each file to the file that is replayed after it. This is normally the next file of the same
 * stream. If another stream continues from the same mark and reaches a later time, that stream's
 * file is chosen instead; see (2).
 */
function followersOf(
  changes: readonly ChangesFile[],
  known: ReadonlyMap<string, ChangesFile>,
): ReadonlyMap<ChangesFile, ChangesFile> {
  const nextOf = ({ number, stream }: ChangesFile): ChangesFile[] => {
    const next = known.get(`${stream} ${number + 1}`);
    return next === undefined ? [] : [next];
  };
  const afterMarks = new Map<string, ChangesFile[]>();
  for (const file of changes) {
    const { mark } = file;
    if (mark !== '') afterMarks.set(mark, [...nextOf(file), ...(afterMarks.get(mark) ?? [])]);
  }
  const followers = new Map<ChangesFile, ChangesFile>();
  /** The latest time that a replay reaches if it starts with the file. */
  const endsMs = new Map<ChangesFile, number>();
  // A depth-first search. A file is resolved after its candidates, so the result has no cycle, even
  // if the names of the files contradict each other.
  const entered = new Set<ChangesFile>();
  const pending = [...changes];
  for (let file = pending.pop(); file !== undefined; file = pending.pop()) {
    if (endsMs.has(file)) continue;
    entered.add(file);
    const candidates = [...nextOf(file), ...(afterMarks.get(file.mark) ?? [])];
    const unvisited = candidates.find((one) => !entered.has(one));
    if (unvisited !== undefined) {
      pending.push(file, unvisited);
      continue;
    }
    let endMs = Number.NEGATIVE_INFINITY;
    for (const candidate of candidates) {
      const reachedMs = endsMs.get(candidate) ?? endMs;
      if (reachedMs > endMs) followers.set(file, candidate);
      endMs = Math.max(endMs, reachedMs);
    }
    endsMs.set(file, Math.max(file.atMs, endMs));
  }
  return followers;
}

/** Returns the span with the newest data. That span need not start at the newest snapshot. */
export function latestSpan(spans: readonly Span[]): Span | undefined {
  let latest: Span | undefined;
  for (const span of spans) if (span.untilMs >= (latest?.untilMs ?? 0)) latest = span;
  return latest;
}

/** Plans a restore to the end of `toSecond`, or to the newest restorable point. */
export function planRestore(
  files: readonly BackupFile[],
  toSecond: number | undefined,
): RestorePlan | Gap {
  const spans = spansOf(files);
  if (toSecond === undefined) {
    const last = latestSpan(spans);
    if (last === undefined) return { before: undefined, after: undefined };
    return { snapshot: last.snapshot, changes: last.changes, toSecond };
  }
  const earlier = spans.filter(({ snapshot }) => secondOf(snapshot.atMs) <= toSecond);
  // Prefer the newest snapshot, which leaves the fewest changes to replay. A snapshot without
  // change files is the last choice: a former primary may have stored it after a restart, before it
  // learned of the failover.
  const covering = earlier.filter((one) => covers(one, toSecond));
  const span = covering.findLast(({ changes }) => changes.length > 0) ?? covering.at(-1);
  if (span !== undefined) {
    const end = span.changes.findIndex(({ atMs }) => secondOf(atMs) > toSecond);
    const changes = end < 0 ? span.changes : span.changes.slice(0, end + 1);
    return { snapshot: span.snapshot, changes, toSecond };
  }
  const before = earlier.map(lastSecond).filter((second) => second !== undefined);
  return {
    before: before.length === 0 ? undefined : before.reduce((a, b) => Math.max(a, b)),
    after: spans.map(({ snapshot }) => secondOf(snapshot.atMs)).find((second) => second > toSecond),
  };
}

/** The point in time whose data a plan restores, in Unix milliseconds. */
export function recoveryPointMs({ changes, snapshot, toSecond }: RestorePlan): number {
  const endMs = (changes.at(-1) ?? snapshot).atMs;
  if (toSecond === undefined) return endMs;
  return Math.min(Math.max(endMs, toSecond * 1000), toSecond * 1000 + 999);
}

function covers(span: Span, second: number): boolean {
  const last = lastSecond(span);
  return last !== undefined && second <= last;
}

/**
 * Returns the last second that the span covers completely, if any. A snapshot without change files
 * counts as covering the second in which it was taken.
 */
export function lastSecond({ changes, snapshot, untilMs }: Span): number | undefined {
  const first = secondOf(snapshot.atMs);
  const last = secondOf(untilMs) - 1;
  if (changes.length === 0) return Math.max(first, last);
  return last < first ? undefined : last;
}

function secondOf(ms: number): number {
  return Math.floor(ms / 1000);
}

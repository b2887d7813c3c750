/**
 * Detects missing backup files. A server uploads its change log as a stream: a sequence of
 * consecutively numbered change files. A missing file shows as a gap in a stream's numbers, or as
 * change files that no restore can reach.
 *
 *   snapshot ── 1 ── 2 ──   (3 is missing)   ── 4 ── 5
 *
 * (1) A missing file is reported only if no other chain of files covers its time, because servers
 *     that share a directory upload some changes twice.
 * (2) A period without any files, such as a server's downtime, is not reported here: nothing shows
 *     that anything was lost.
 * (3) A file that a restore reaches is never reported, whatever the time in its name.
 */
import { latestSpan, type Span, spansOf } from './catalog.ts';
import type { BackupFile, ChangesFile } from './names.ts';

/** A break in a stream, with the consecutive change files after it that cannot be replayed. */
export interface BrokenChain {
  /** The first file after the break. */
  readonly first: ChangesFile;
  /**
   * The number of files after the break that cannot be replayed. It is 0 if a snapshot follows the
   * missing file, because only the changes in the missing file are lost in that case.
   */
  readonly unusableFiles: number;
  /** The newest restorable point before the break; undefined if there is none. */
  readonly restorableMs: number | undefined;
  /** Changes up to this time are affected. */
  readonly endMs: number;
}

type OpenChain = { -readonly [Field in keyof BrokenChain]: BrokenChain[Field] };

/** Returns the broken chains, ordered by their first files. */
export function brokenChains(files: readonly BackupFile[]): BrokenChain[] {
  const spans = spansOf(files);
  const periods = periodsOf(spans);
  const reached = reachedFiles(spans);
  const snapshots = spans.map(({ snapshot }) => snapshot);
  const latestMs = latestSpan(spans)?.snapshot.atMs ?? 0;
  const backfills = backfillStarts(files);
  const chains: OpenChain[] = [];
  /** The previous file of each stream. If that file cannot be replayed, `chain` is its chain. */
  const previous = new Map<string, { file: ChangesFile; chain: OpenChain | undefined }>();
  let at = -1;
  for (const file of files) {
    if (file.is !== 'changes') continue;
    // Skip backfills that start before the latest snapshot. Such a backfill may start at a mark at
    // which no other stream has a file boundary, and would then look like a break. See
    // `backfillStarts` for the definitions of a backfill and a mark.
    if ((backfills.get(file.stream) ?? Number.POSITIVE_INFINITY) <= latestMs) continue;
    while (at + 1 < periods.length && periods[at + 1].fromMs <= file.atMs) at++;
    const period = at < 0 ? undefined : periods[at];
    const last = previous.get(file.stream);
    const isConsecutive = last?.file.number === file.number - 1;
    let chain: OpenChain | undefined;
    if (!reached.has(file) && (period === undefined || file.atMs > period.toMs)) {
      chain = isConsecutive ? last.chain : undefined;
      if (chain === undefined) {
        chain = { first: file, unusableFiles: 0, restorableMs: period?.toMs, endMs: 0 };
        chains.push(chain);
      }
      chain.unusableFiles++;
      // The file has newer changes than the snapshot that precedes it in its stream.
      const base = snapshots.findLast(
        (one) => one.stream === file.stream && one.number <= file.number,
      );
      chain.endMs = Math.max(file.atMs, (base?.atMs ?? 0) + 1);
    } else if (period && last && !isConsecutive && last.file.atMs < period.fromMs) {
      const restorableMs = at > 0 ? periods[at - 1].toMs : undefined;
      chains.push({ first: file, unusableFiles: 0, restorableMs, endMs: period.fromMs });
    }
    previous.set(file.stream, { file, chain });
  }
  return chains;
}

function reachedFiles(spans: readonly Span[]): ReadonlySet<ChangesFile> {
  const reached = new Set<ChangesFile>();
  for (const { changes } of spans) {
    for (const file of changes) {
      if (reached.has(file)) break;
      reached.add(file);
    }
  }
  return reached;
}

/**
 * Returns the periods whose changes are stored. Each span (a snapshot with the changes that follow
 * it without a gap) gives one period, and overlapping periods are merged.
 */
function periodsOf(spans: readonly Span[]): readonly { fromMs: number; toMs: number }[] {
  const all = spans.map(({ changes: [first], snapshot, untilMs }) => ({
    fromMs: Math.min(snapshot.atMs, (first ?? snapshot).atMs),
    toMs: untilMs,
  }));
  const periods: typeof all = [];
  for (const period of all.sort((a, b) => a.fromMs - b.fromMs)) {
    const last = periods.at(-1);
    if (last !== undefined && period.fromMs <= last.toMs)
      last.toMs = Math.max(last.toMs, period.toMs);
    else periods.push(period);
  }
  return periods;
}

/** The chains that affect changes made after `atMs`. */
export function chainsAfter(files: readonly BackupFile[], atMs: number): BrokenChain[] {
  return brokenChains(files).filter(({ endMs }) => endMs > atMs);
}

/**
 * Returns the start time of each backfill, by stream ID. A backfill is a stream in which a server
 * uploads changes that another server failed to upload. A backfill has no snapshot. It has a
 * handover file, which tells other servers not to wait for more files from the stream. All its
 * change files end at marks: the points in the replication stream at which all servers split their
 * changes.
 */
function backfillStarts(files: readonly BackupFile[]): ReadonlyMap<string, number> {
  const handedOver = new Set<string>();
  const regular = new Set<string>();
  const starts = new Map<string, number>();
  for (const file of files) {
    if (file.is === 'handover') handedOver.add(file.stream);
    else if (file.is === 'changes' && file.mark !== '') {
      if (!starts.has(file.stream)) starts.set(file.stream, file.atMs);
    } else if (file.is !== 'slots') regular.add(file.stream);
  }
  return new Map([...starts].filter(([stream]) => handedOver.has(stream) && !regular.has(stream)));
}

/** Describes the missing file as precisely as the remaining files allow. */
export function describeChain({ first, unusableFiles }: BrokenChain): string {
  const { name, number, stream } = first;
  const id = stream.split('.')[0];
  if (unusableFiles === 0) return `change file ${number - 1} of stream ${id} is missing`;
  const missing =
    number > 1
      ? `change file ${number - 1} of stream ${id}, or the snapshot before it, is missing`
      : `the first snapshot of stream ${id} is missing or is still being uploaded`;
  const count = unusableFiles === 1 ? '1 change file' : `${unusableFiles} change files`;
  return `${missing}, so ${count} starting with ${name} cannot be replayed`;
}

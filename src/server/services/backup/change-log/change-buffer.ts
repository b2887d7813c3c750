/**
 * Buffers recent changes on every server that can make backups, so that another server can upload
 * them if the server that normally does so dies or is partitioned from its primary.
 *
 *   primary   SET a 1 ∙ PING "starling:cut c0ffee012345" ∙ SET b 2 ∙ …
 *   replicas       …  │                                  │  split at the same point
 *
 * (1) The primary writes marks, such as the PING above, into the replication stream. Every server
 *     splits the changes into parts at these marks, so the parts are identical on all servers.
 * (2) Parts that the backup store lacks are uploaded from this buffer. The upload starts with the
 *     preceding part, which the store already has, to show where the missing parts belong.
 * (3) Memory is bounded by dropping the oldest parts.
 * (4) A part leaves the buffer only if it is committed.
 */

import type { Done } from '../../../../common/platform/failure.ts';
import { FeedStream } from '../../../../database/engine/feed.ts';
import { type BackupHost, isCommitted } from '../host.ts';
import { type ChangesFile, changesName, handoverName } from '../names.ts';
import { encodeChanges } from '../segment.ts';
import type { Target } from '../target.ts';
import { recall } from './recalled.ts';
import type { StreamTime } from './stream-time.ts';

const keptBytesMax = 64 * 1024 * 1024;
const keptMsMax = 300_000;
/**
 * Once this many bytes of changes have collected in a `FeedStream`, they are moved out of it into a
 * separate byte array, called a piece.
 */
export const pieceBytes = 1024 * 1024;
/** The tolerated clock skew between servers that share a backup directory. */
export const skewMsMax = 5000;

/** The changes between two marks. */
export interface BufferedPart {
  /** The mark that ends the part. */
  readonly mark: string;
  readonly atMs: number;
  readonly pieces: readonly Uint8Array[];
  /** The replication offset at the mark. Absent if the part was read from the AOF. */
  readonly offset?: number;
}

/** Consecutive parts. */
export type BufferedRun = readonly BufferedPart[];

export class ChangeBuffer {
  /** The memory used by all pieces. */
  bufferedBytes = 0;
  readonly #server: BackupHost;
  readonly #time: StreamTime;
  #stream: FeedStream | undefined;
  readonly #parts: BufferedPart[] = [];
  /** Changes since the last mark, except the newest, which are still in `#stream`. */
  #pieces: Uint8Array[] = [];
  /**
   * True while this replica is disconnected from its primary and uses its own clock. The changes
   * that it receives after reconnecting would get timestamps later than the times when they were
   * made.
   */
  #isAway = false;
  /** The time of the last mark in the AOF that this server started from. */
  #recalledMs: number | undefined;

  constructor(server: BackupHost, time: StreamTime) {
    this.#server = server;
    this.#time = time;
  }

  /** When the oldest part ended, or undefined if there is none. */
  get fromMs(): number | undefined {
    return this.#parts[0]?.atMs;
  }

  cutAt(mark: string): void {
    if (this.#isAway) return;
    const { nowMs } = this.#time;
    this.#moveToPieces();
    if (this.#stream === undefined) this.#follow();
    else this.#stream.forgetDatabase();
    const { offset } = this.#server.replication;
    this.#parts.push({ mark, atMs: nowMs, pieces: this.#pieces, offset });
    this.#pieces = [];
    const isTooMuch = (): boolean =>
      this.bufferedBytes > keptBytesMax || this.#parts[0].atMs < nowMs - keptMsMax;
    while (this.#parts.length > 1 && isTooMuch()) this.#drop(1);
  }

  #moveToPieces(): void {
    if (this.#stream === undefined || this.#stream.length === 0) return;
    this.#keep([this.#stream.give()]);
  }

  #keep(pieces: readonly Uint8Array[]): void {
    for (const piece of pieces) this.#pieces.push(piece);
    this.bufferedBytes += memoryOf(pieces);
  }

  #follow(): void {
    this.#stream = new FeedStream(this.#time);
    this.#stream.isStamped = true;
    this.#server.feed.add(this.#stream);
    this.#server.feedChanged();
  }

  /** Refills the buffer from the AOF after a restart. */
  recall(): void {
    const recalled = recall(this.#server, { bytesMax: keptBytesMax, msMax: keptMsMax });
    if (recalled === undefined) return;
    this.end();
    this.#follow();
    this.#keep([recalled.rest]);
    for (const part of recalled.parts) this.#parts.push(part);
    for (const { pieces } of this.#parts) this.bufferedBytes += memoryOf(pieces);
    this.#recalledMs = this.#parts.at(-1)?.atMs;
  }

  /** Returns all changes since a mark and empties the buffer, unless the mark is unknown. */
  takeAfter(mark: string): readonly Uint8Array[] | undefined {
    const at = this.#parts.findIndex((part) => part.mark === mark);
    if (at < 0) return undefined;
    this.#moveToPieces();
    const changes = [...this.#parts.slice(at + 1).flatMap(({ pieces }) => pieces), ...this.#pieces];
    this.end();
    return changes;
  }

  #drop(count: number): void {
    for (const { pieces } of this.#parts.splice(0, count)) this.bufferedBytes -= memoryOf(pieces);
  }

  tick(): void {
    const { isReplica, link } = this.#server.replication;
    const isAway = isReplica && link?.state !== 'connected' && !this.#time.hasMark;
    const isBack = this.#isAway && isReplica && !isAway;
    this.#isAway = isAway;
    if ((this.#stream?.length ?? 0) >= pieceBytes) this.#moveToPieces();
    if (isBack || memoryOf(this.#pieces) > keptBytesMax) this.end();
  }

  /**
   * Empties the buffer, which starts to fill again at the next mark. Returns the complete parts. If
   * the buffer was just refilled from the AOF, parts made since the restart are left out, because
   * they may have diverged from the history of the other servers.
   */
  end(): readonly BufferedPart[] {
    if (this.#stream !== undefined) {
      this.#server.feed.remove(this.#stream);
      this.#server.feedChanged();
    }
    const untilMs = this.#recalledMs ?? Number.POSITIVE_INFINITY;
    this.#stream = undefined;
    this.#recalledMs = undefined;
    this.#pieces = [];
    this.bufferedBytes = 0;
    return this.#parts.splice(0).filter((part) => part.atMs <= untilMs && this.#isCommitted(part));
  }

  #isCommitted({ offset = 0 }: BufferedPart): boolean {
    return isCommitted(this.#server, offset);
  }

  /**
   * Returns the runs of parts that should have been stored by `dueMs` but were not; see (2). Drops
   * parts that are no longer needed. `changes` lists the stored change files, starting shortly
   * before the time of the oldest part.
   */
  missing(changes: readonly ChangesFile[], dueMs: number): readonly BufferedRun[] {
    const { replicas, role } = this.#server.replication;
    const recalledMs = this.#recalledMs ?? Number.NEGATIVE_INFINITY;
    this.#recalledMs = undefined;
    // A primary without replicas may have been replaced without knowing it.
    const isAlone = role.is === 'primary' && replicas.count === 0;
    const shared = sharedParts(this.#parts, changes);
    if (isAlone && shared.length < this.#parts.length) {
      this.end();
      return missingRuns(shared, changes);
    }
    const stored = new Set(changes.map(({ mark }) => mark));
    const known = this.#parts.findIndex(({ mark }) => stored.has(mark));
    if (known < 0) return [];
    this.#drop(known);
    // Parts from around this server's restart are due at once, because no other server has them.
    const recalled = this.#parts.findLastIndex(({ atMs }) => atMs <= recalledMs);
    const restarted = isAlone ? recalled : recalled + 1;
    const due = this.#parts.filter(
      (part, i) => (part.atMs < dueMs || i <= restarted) && this.#isCommitted(part),
    );
    const runs = missingRuns(this.#parts, changes, due.length);
    const lastStored = due.findLastIndex(({ mark }) => stored.has(mark));
    this.#drop(runs.length > 0 ? due.indexOf(runs[0][0]) : lastStored);
    return runs;
  }
}

/**
 * Returns the total size of the underlying buffers, because a piece may be a view of a larger
 * buffer.
 */
function memoryOf(pieces: readonly Uint8Array[]): number {
  return pieces.reduce((sum, { buffer }) => sum + buffer.byteLength, 0);
}

/**
 * Compares `parts` with the changes that another server has stored, and returns the parts up to the
 * mark at which the two diverge. Any later parts are not valid history: they come from a primary
 * that was replaced without knowing it, or from a truncated AOF.
 */
export function sharedParts(
  parts: readonly BufferedPart[],
  changes: readonly ChangesFile[],
): readonly BufferedPart[] {
  const places = new Map(parts.map(({ mark }, i) => [mark, i]));
  /**
   * For each stream (a numbered sequence of change files from one server), the index of the latest
   * part whose mark also occurs in that stream.
   */
  const latest = new Map<string, number>();
  let count = parts.length;
  for (const { mark, stream } of changes) {
    const destination = places.get(mark);
    if (destination !== undefined) latest.set(stream, destination);
    else if (mark !== '') count = Math.min(count, (latest.get(stream) ?? count) + 1);
  }
  return parts.slice(0, count);
}

/**
 * Returns the runs of parts, among the first `count`, that a restore cannot reach. Each run starts
 * with the stored part that precedes the missing ones.
 */
export function missingRuns(
  parts: readonly BufferedPart[],
  changes: readonly ChangesFile[],
  count = parts.length,
): readonly BufferedRun[] {
  const steps = storedSteps(parts, changes);
  const reached = new Set([0]);
  const runs: BufferedPart[][] = [];
  let run: BufferedPart[] | undefined;
  let furthest = 0;
  for (let i = 1; i < count; i++) {
    for (const end of reached.has(i - 1) ? steps[i - 1] : []) {
      reached.add(end);
      furthest = Math.max(furthest, end);
    }
    if (furthest >= i) {
      run = undefined;
      continue;
    }
    reached.add(i);
    if (run === undefined) {
      run = [parts[i - 1]];
      runs.push(run);
    }
    run.push(parts[i]);
  }
  return runs;
}

/**
 * For the mark of each part, returns the later parts at whose marks some stream arrives next. A
 * stream skips marks if it has merged its uploads. Its first mark ends no step, because the stream
 * may have started in the middle of a part.
 */
function storedSteps(parts: readonly BufferedPart[], changes: readonly ChangesFile[]): number[][] {
  const indexes = new Map(parts.map(({ mark }, i) => [mark, i]));
  const steps = parts.map((): number[] => []);
  const starts = new Map<string, number>();
  const numbers = new Map<string, number>();
  for (const { mark, number, stream } of changes) {
    // The first part after a gap in the file numbers may be incomplete too.
    if (numbers.get(stream) !== number - 1) starts.delete(stream);
    numbers.set(stream, number);
    if (mark === '') continue;
    const [start, end] = [starts.get(stream), indexes.get(mark)];
    if (start !== undefined && end !== undefined) steps[start].push(end);
    // An unknown mark that leads to a known one is older than all parts.
    starts.set(stream, end ?? start ?? 0);
  }
  return steps;
}

/**
 * Uploads each run as a separate stream, that is, a new sequence of numbered change files. Each
 * stream gets a handover file, which tells other servers not to wait for more files from it.
 */
export function sendRuns(
  target: Target,
  runs: readonly BufferedRun[],
  done: Done<undefined>,
): void {
  const next = (at: number): void => {
    if (at === runs.length) {
      done(undefined);
      return;
    }
    sendRun(target, runs[at], (failed) => {
      if (failed === undefined) next(at + 1);
      else done(failed);
    });
  };
  target.history.enter((failed) => (failed === undefined ? next(0) : done(failed)));
}

function sendRun(target: Target, run: BufferedRun, done: Done<undefined>): void {
  const { directory, store } = target;
  const stream = target.newStream();
  const next = (at: number): void => {
    if (at === run.length) {
      done(undefined);
      return;
    }
    const { atMs, mark, pieces } = run[at];
    const name = changesName({ atMs, stream, number: at + 1, mark });
    store.put(directory, name, encodeChanges(pieces, name), (failed) => {
      if (failed === undefined) next(at + 1);
      else done(failed);
    });
  };
  const { atMs } = run[run.length - 1];
  store.put(directory, handoverName({ atMs, stream }), new Uint8Array(0), (failed) => {
    if (failed === undefined) next(0);
    else done(failed);
  });
}

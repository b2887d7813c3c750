/**
 * Waits until the changes made up to some time have been uploaded. Without the wait, a search for
 * the last DEL could find an earlier one, and restore an outdated value.
 *
 * (1) Each change file states how soon the next one follows if the data changes. If that time
 *     passes without a new file, the server is idle or the backup has stopped. These two cases
 *     cannot be told apart, so the user is told where the change log ends.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { Failure } from '../../common/platform/failure.ts';
import { hasChangeLog } from '../../server/services/backup/catalog.ts';
import type { ChangesFile } from '../../server/services/backup/names.ts';
import { uploadIntervalOf } from '../../server/services/backup/segment.ts';
import { type BackupSource, idleMsMax, secondText } from '../../server/services/backup/source.ts';
import { targetSecond } from '../../server/services/backup/target-time.ts';
import { readWholeFile } from '../../server/services/backup/whole-file.ts';
import { refusal, required } from '../client/refusal.ts';
import { type Context, openSources } from './context.ts';
import { outcome } from './outcome.ts';

/** Assumed if no change file states the interval. */
const defaultIntervalMs = 5000;
/** The time allowed for closing and storing a change file. */
const uploadMs = 3000;
const pollMs = 500;
const waitMsMax = 130_000;
/** A time that is at most this far in the future is waited for. */
const aheadMsMax = 7000;

/**
 * `complete`: the change log reaches the wanted time. `silent`: see (1). `pending`: the next upload
 * is too far in the future to wait for.
 */
type Reach = 'complete' | 'silent' | 'pending';

export interface ListedBackup extends BackupSource {
  readonly reach: Reach;
}

export interface RecoveryTarget {
  /** The value of `--to`; undefined for the latest data. */
  readonly second: number | undefined;
  readonly sources: readonly ListedBackup[];
}

/**
 * Lists the backups once they can be expected to reach the time in `--to`. If that option is
 * absent, the time is now if `needsNow` is true, and otherwise there is no wait.
 */
export async function awaitTarget(context: Context, needsNow: boolean): Promise<RecoveryTarget> {
  const { options, platform } = context;
  const second = required(targetSecond(platform.clock, options.to));
  if (second === undefined) {
    const waits = needsNow || options.to !== '';
    return { second, sources: await awaitUploads(context, waits ? 'now' : 0) };
  }
  const endMs = (second + 1) * 1000;
  if (endMs > platform.clock.nowMs() + aheadMsMax) {
    throw refusal(`${secondText(second)} is in the future`);
  }
  return { second, sources: await awaitUploads(context, endMs, second) };
}

async function awaitUploads(
  context: Context,
  untilMs: number | 'now',
  second?: number,
): Promise<readonly ListedBackup[]> {
  const { clock } = context.platform;
  const startMs = clock.nowMs();
  const wantedMs = untilMs === 'now' ? startMs : untilMs;
  const watches = new Map<string, UploadWatch>();
  for (;;) {
    const listed: ListedBackup[] = [];
    const listedMs = clock.nowMs();
    let isWaiting = false;
    for (const source of await openSources(context, second)) {
      const watch = watches.get(source.directory) ?? new UploadWatch(wantedMs, untilMs === 'now');
      watches.set(source.directory, watch);
      const dueMs = await watch.update(source, listedMs);
      const isPending = dueMs !== undefined && listedMs < dueMs;
      isWaiting ||= isPending && dueMs <= startMs + waitMsMax;
      const reach = dueMs === undefined ? 'complete' : isPending ? 'pending' : 'silent';
      listed.push({ ...source, reach });
    }
    if (!isWaiting) return listed;
    context.report.progress('Waiting for the latest changes to be uploaded');
    await delay(pollMs);
  }
}

/** Follows the newest change file of one backup from listing to listing. */
class UploadWatch {
  readonly #wantedMs: number;
  /** If true, only a file that appears during the wait counts, because clocks can differ. */
  readonly #needsNewFile: boolean;
  #name: string | undefined;
  #intervalMs = defaultIntervalMs;
  /** When the newest file appeared, or 0 if it was in the first listing. */
  #appearedMs = 0;

  constructor(wantedMs: number, needsNewFile: boolean) {
    this.#wantedMs = wantedMs;
    this.#needsNewFile = needsNewFile;
  }

  /** Returns the time by which the next file is due, or undefined if no more files are needed. */
  async update(source: BackupSource, nowMs: number): Promise<number | undefined> {
    const newest = source.files.findLast((file): file is ChangesFile => file.is === 'changes');
    const { atMs = 0, name = '' } = newest ?? {};
    const isNew = name !== this.#name;
    if (isNew && this.#name !== undefined) this.#appearedMs = nowMs;
    this.#name = name;
    if (atMs >= this.#wantedMs && (this.#appearedMs > 0 || !this.#needsNewFile)) return undefined;
    const snapshot = source.files.findLast(({ is }) => is === 'snapshot');
    if (snapshot !== undefined && !hasChangeLog(snapshot) && snapshot.atMs > atMs) return 0;
    if (isNew && newest !== undefined) this.#intervalMs = await intervalOf(source, newest);
    // The first file of a new stream follows the stream's snapshot.
    const isNewStream = snapshot !== undefined && snapshot.stream !== newest?.stream;
    const lastMs = Math.min(nowMs, Math.max(atMs, isNewStream ? snapshot.atMs : 0));
    if (nowMs > lastMs + this.#intervalMs + idleMsMax) return 0;
    const closedMs = Math.min(lastMs, this.#wantedMs) + this.#intervalMs;
    return Math.max(this.#wantedMs, closedMs, this.#appearedMs) + uploadMs;
  }
}

/** A file that cannot be read is not reported here, because the restore may not need it. */
async function intervalOf({ directory, store }: BackupSource, file: ChangesFile): Promise<number> {
  const bytes = await outcome<Uint8Array>((done) => readWholeFile(store, directory, file, done));
  return (bytes instanceof Failure ? undefined : uploadIntervalOf(bytes)) ?? defaultIntervalMs;
}

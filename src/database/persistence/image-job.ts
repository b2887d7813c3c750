/**
 * The background job that writes a restart image to a temporary file. It reports the message of a
 * failure. It syncs as it goes, because a disk that falls behind would delay the syncs of the AOF.
 */
import { Failure } from '../../common/platform/failure.ts';
import type { Job, JobKind } from '../../common/platform/threads.ts';
import { type FrozenAuxiliary, frozenBulk } from '../../storage/keyspace/auxiliary.ts';
import { PageReader } from '../../storage/memory/page-reader.ts';
import type { SnapshotMemory } from '../../storage/memory/pages.ts';
import { SnapshotView } from '../../storage/memory/snapshot-view.ts';
import { FileSink } from './directory/file-sink.ts';
import { type ImagePlan, type ImageSource, writeImage } from './image/image-writer.ts';
import { JobProgress } from './job-progress.ts';

const syncWaitUs = 500;

export type ImageJobData = {
  readonly memory: SnapshotMemory;
  readonly auxiliary: readonly FrozenAuxiliary[];
  readonly plan: ImagePlan;
  readonly path: string;
  /** The previous image. Freeing a large file takes too long for the server's thread. */
  readonly replaced: string;
  /** The memory of a `JobProgress`. */
  readonly progress: SharedArrayBuffer;
};

export const imageJob: JobKind<ImageJobData> = {
  module: 'database/persistence/image-job',
  name: 'imageJob',
  begin({ auxiliary, memory, path, plan, progress, replaced }, { disk, pause, report }): Job {
    const file = disk.openNow(path, 'write');
    if (file instanceof Failure) throw new Error(file.message);
    const sink = new FileSink(file, { syncsOften: true, isJob: true });
    const counters = new JobProgress(progress);
    const pages = new PageReader(memory);
    const view = new SnapshotView(memory);
    let readBytes = 0;
    const copy: ImageSource['copy'] = ({ chunk, end, start }, target) => {
      pages.takeRange(chunk, start, end, target);
      readBytes += end - start;
      counters.publish(0, readBytes);
    };
    let steps: Iterator<number> | undefined = writeImage(
      plan,
      { bulk: frozenBulk(auxiliary), copy, view },
      sink,
    );
    return {
      step() {
        if (sink.failure !== undefined || steps?.next().done === true) steps = undefined;
        if (steps !== undefined) return false;
        if (sink.isSyncing) {
          pause(syncWaitUs);
          return false;
        }
        const unsynced = sink.failure ?? file.datasyncNow();
        const unclosed = file.closeNow();
        const failed = unsynced ?? unclosed;
        if (failed === undefined) disk.unlinkNow(replaced);
        else report(failed.message);
        return true;
      },
      receive() {},
      release() {
        pages.release();
        view.release();
      },
    };
  },
};

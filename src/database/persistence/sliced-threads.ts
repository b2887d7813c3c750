/**
 * Runs a job on the calling thread, in slices between its other events. This suits a series of
 * short jobs: a new thread takes up to 250 ms of CPU time to load the code, and compiles it again.
 */
import { Failure, failure } from '../../common/platform/failure.ts';
import type { Platform } from '../../common/platform/platform.ts';
import { stepUnits, type ThreadData, type Threads } from '../../common/platform/threads.ts';

const sliceUs = 2000;

/**
 * The platform's threads, or slices once the working directory is deleted. A full sync is then the
 * only way to rescue the data.
 */
export function snapshotThreads(platform: Platform): Threads {
  return {
    run(...job) {
      const started = platform.threads.run(...job);
      const isDeleted = started instanceof Failure && started.code === 'ENOENT';
      return isDeleted ? slicedThreads(platform).run(...job) : started;
    },
  };
}

export function slicedThreads({ clock, disk }: Platform): Threads {
  return {
    run(kind, data, owner, done) {
      const inbox: ThreadData[] = [];
      let isCancelled = false;
      let pausedUs = 0;
      const job = kind.begin(data, {
        disk,
        report: (message) => owner.reported(message),
        pause(us) {
          pausedUs += us;
        },
      });
      const step = (): boolean | Failure => {
        for (const message of inbox.splice(0)) job.receive(message);
        try {
          return job.step(stepUnits);
        } catch (error) {
          // A large value can fail to be allocated, which must not end the server.
          if (!(error instanceof RangeError)) throw error;
          return new Failure('EJOB', error.message);
        }
      };
      const slice = (): void => {
        const untilUs = clock.monotonicUs() + sliceUs;
        let outcome: boolean | Failure = false;
        pausedUs = 0;
        while (!isCancelled && outcome === false && pausedUs === 0) {
          outcome = step();
          if (clock.monotonicUs() >= untilUs) break;
        }
        if (isCancelled) done(failure('ECANCELED'));
        else if (outcome === false) clock.after(Math.ceil(pausedUs / 1000), slice);
        else done(outcome === true ? undefined : outcome);
      };
      clock.after(0, slice);
      return {
        send: (message) => void inbox.push(message),
        cancel() {
          isCancelled = true;
        },
      };
    },
  };
}

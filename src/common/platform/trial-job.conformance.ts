/**
 * Jobs for the threads conformance suite. One increments a counter in shared memory and reports its
 * progress; the other writes a file.
 */
import { Failure } from './failure.ts';
import type { Job, JobKind, ThreadData } from './threads.ts';

export interface TrialJobData {
  /** The job increments the first 32-bit integer of this buffer once per unit of work. */
  readonly counter: SharedArrayBuffer;
  /** The final count. By default the job never ends. */
  readonly until?: number;
  readonly throwAt?: number;
  readonly [name: string]: ThreadData;
}

export const trialJob: JobKind<TrialJobData> = {
  module: 'common/platform/trial-job.conformance',
  name: 'trialJob',
  begin(data, { report }): Job {
    const counter = new Int32Array(data.counter);
    let until = data.until ?? Infinity;
    let reported = 0;
    report('begun');
    return {
      step(units) {
        for (let i = 0; i < units && Atomics.load(counter, 0) < until; i++) {
          const count = Atomics.add(counter, 0, 1) + 1;
          if (count === data.throwAt) throw new Error('thrown on purpose');
          if (count % 1000 === 0 && reported < 3) report({ count, times: ++reported });
        }
        return Atomics.load(counter, 0) >= until;
      },
      receive(message) {
        if (message === 'stop') until = 0;
        else report({ echo: message });
      },
    };
  },
};

export interface TrialFileData {
  readonly path: string;
  /** The data to write, one byte per step, with a pause after each. */
  readonly bytes: Uint8Array;
  readonly pauseUs: number;
  readonly [name: string]: ThreadData;
}

export const trialFileJob: JobKind<TrialFileData> = {
  module: 'common/platform/trial-job.conformance',
  name: 'trialFileJob',
  begin({ bytes, path, pauseUs }, { disk, pause, report }): Job {
    const temporary = `${path}.tmp`;
    const file = disk.openNow(temporary, 'write');
    if (file instanceof Failure) throw new Error(file.code);
    let written = 0;
    let isSynced = false;
    file.datasync(() => {
      isSynced = true;
    });
    return {
      step() {
        if (written < bytes.length) {
          report(file.writeNow(bytes, written, ++written) === 1);
          pause(pauseUs);
          return false;
        }
        if (!isSynced) return false;
        const failed = file.syncNow() ?? file.closeNow() ?? disk.renameNow(temporary, path);
        report(failed === undefined ? 'renamed' : failed.code);
        return true;
      },
      receive() {},
    };
  },
};

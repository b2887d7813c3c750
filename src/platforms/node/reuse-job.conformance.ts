/** A job for the tests of thread reuse. It reports its thread's ID and every message. */
import { threadId } from 'node:worker_threads';
import type { JobKind } from '../../common/platform/threads.ts';

export type Ending = 'releases' | 'keeps shared memory' | 'keeps own memory' | 'throws';

export const reuseJob: JobKind<{ readonly ending: Ending; readonly memory: SharedArrayBuffer }> = {
  module: 'platforms/node/reuse-job.conformance',
  name: 'reuseJob',
  begin({ ending, memory }, { report }) {
    const held = [ending === 'keeps own memory' ? new ArrayBuffer(1e8) : memory];
    report(threadId);
    return {
      step() {
        if (ending === 'throws') throw new Error('thrown on purpose');
        return true;
      },
      receive: report,
      release() {
        if (ending === 'releases') held.length = 0;
      },
    };
  },
};

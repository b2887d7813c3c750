/** The entry point of the helper process, which performs a server's `Mount` calls. */
import { stat } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { DiskMount } from '../../../common/platform/disk-mount.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { nodeClock } from '../clock.ts';
import { nodeDisk } from '../disk.ts';
import { attemptVoid } from '../failures.ts';
import { heldFiles, noHeldFiles } from '../held-files.ts';
import { optionalCall } from '../limits/call-filter.ts';
import { onWindows, processDirectory } from '../working-directory.ts';
import type { FromHelper, ToHelper } from './messages.ts';
import { readNames } from './read-names.ts';

const disk = nodeDisk(processDirectory, onWindows ? heldFiles(nodeClock()) : noHeldFiles);
const mount = new DiskMount(disk, { readNames });

function send(message: FromHelper): void {
  process.send?.(message, () => {});
}

// A terminal or a service manager signals all processes, but the server has yet to upload its last
// changes. SIGUSR1 would open the inspector.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGUSR1', 'SIGUSR2']) {
  attemptVoid(() => process.on(signal, () => {}));
}
// An orderly exit would wait for the threads, which may be stuck.
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
process.on('message', ({ id, name, request }: ToHelper) =>
  mount.call(name, request, {
    progressed: () => send({ says: 'progress', id }),
    done: (result) => {
      if (result instanceof Failure)
        send({ says: 'failed', id, code: result.code, why: result.message });
      else send({ says: 'done', id, result });
    },
  }),
);
if (!onWindows) process.title = 'starling-io';
optionalCall(() => setPriority(constants.priority.PRIORITY_BELOW_NORMAL));
// This starts the thread pool. Node aborts here if a process limit leaves no room for it.
stat(process.execPath, () => {});
send({ says: 'ready' });

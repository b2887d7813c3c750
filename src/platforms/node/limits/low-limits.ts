/**
 * Explains limits that are too low for Node.js, which aborts without a message if it cannot start
 * its thread pool. The needs are estimates, so they never prevent a start.
 */
import { writeSync } from 'node:fs';
import { attemptVoid } from '../failures.ts';
import { textOf } from './kernel-text.ts';
import { spareTasks } from './quota.ts';

const poolThreadsDefault = 4;
/** The threads for snapshots, heartbeats and I/O, and those of the backups' helper process. */
const ownThreads = 28;
const mebibyte = 1024 * 1024;
/** The address space for starting an empty server and saving it. */
const spareBytesMin = 768 * mebibyte;

/** Call this before the first asynchronous file operation, and only in the server's own process. */
export function fitLowLimits(spareBytes: number): void {
  const threads = spareThreads();
  const poolThreads = Number(process.env.UV_THREADPOOL_SIZE) || poolThreadsDefault;
  // One thread must remain for saving.
  if (threads <= poolThreads) process.env.UV_THREADPOOL_SIZE = String(Math.max(1, threads - 1));
  if (threads < poolThreads + ownThreads) {
    warn(
      `The process may start only ${threads} more threads`,
      "Allow at least 64 with TasksMax, LimitNPROC, 'ulimit -u' or the container's PID limit.",
    );
  }
  if (spareBytes < spareBytesMin) {
    warn(
      `The process may reserve only ${Math.floor(spareBytes / mebibyte)} MB more address space`,
      'Node.js reserves much more memory than it uses. Limit memory with maxmemory and MemoryMax ' +
        "instead of LimitAS, LimitDATA, 'ulimit -v', 'ulimit -d' or vm.overcommit_memory = 2.",
    );
  }
}

/** False if the backups' helper process could take threads that the server needs for saving. */
export function hasThreadsForHelper(): boolean {
  return spareThreads() >= ownThreads;
}

function spareThreads(): number {
  return Math.max(0, Math.min(spareTasks(textOf), spareUserThreads()));
}

/** An upper bound, because the user's other processes count too. The limit does not bind root. */
function spareUserThreads(): number {
  const most = /^Max processes\s+(\d+)/m.exec(textOf('/proc/self/limits') ?? '');
  const running = /^Threads:\s+(\d+)/m.exec(textOf('/proc/self/status') ?? '');
  if (most === null || running === null || process.getuid?.() === 0) return Infinity;
  return Number(most[1]) - Number(running[1]);
}

function warn(limit: string, remedy: string): void {
  const line = `WARNING: ${limit}, so the server may fail to start or to save. ${remedy}\n`;
  attemptVoid(() => writeSync(2, line));
}

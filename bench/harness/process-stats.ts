/** Reads the CPU time and resident memory of a process on Linux. */
import { readdirSync, readFileSync } from 'node:fs';

/**
 * Returns the user and system CPU seconds of a process's threads. Threads that have exited are not
 * counted, but no thread of Redis or Starling exits during a measurement.
 */
export function cpuSeconds(pid: number): number {
  const threads = readdirSync(`/proc/${pid}/task`);
  return threads.reduce((sum, thread) => sum + threadCpuSeconds(pid, Number(thread)), 0);
}

/**
 * Returns a function that gives the CPU seconds that the processes have used since this call. It
 * subtracts thread by thread, so that an idle thread that exits does not lower the result.
 */
export function cpuStopwatch(pids: readonly number[]): () => number {
  const threadsOf = (pid: number) =>
    readdirSync(`/proc/${pid}/task`).map((id) => [id, threadCpuSeconds(pid, Number(id))] as const);
  const before = new Map(pids.flatMap(threadsOf));
  return () =>
    pids.flatMap(threadsOf).reduce((sum, [id, now]) => sum + now - (before.get(id) ?? 0), 0);
}

/** Returns the CPU seconds of one thread, by default the main thread. */
export function threadCpuSeconds(pid: number, thread = pid): number {
  return parseCpuSeconds(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'latin1'));
}

/** Returns the CPU seconds of a process and its running children, including exited threads. */
export function familyCpuSeconds(pid: number): number {
  const ticksPerSecond = 100;
  return [pid, ...childrenOf(pid)].reduce<number>((sum, one) => {
    const stat = readFileSync(`/proc/${one}/stat`, 'latin1');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const [user, system] = fields.slice(11).map(Number);
    return sum + (user + system) / ticksPerSecond;
  }, 0);
}

/** Returns the memory of a process and its children, counting shared pages once. */
export function familyBytes(pid: number): number {
  const own = parseShareBytes(readFileSync(`/proc/${pid}/smaps_rollup`, 'latin1'));
  return childrenOf(pid).reduce((sum, child) => sum + shareOf(child), own);
}

function childrenOf(pid: number): string[] {
  return readFileSync(`/proc/${pid}/task/${pid}/children`, 'latin1').match(/\d+/g) ?? [];
}

/** Returns 0 if the child has already exited. */
function shareOf(pid: string): number {
  try {
    return parseShareBytes(readFileSync(`/proc/${pid}/smaps_rollup`, 'latin1'));
  } catch {
    return 0;
  }
}

export function residentBytes(pid: number): number {
  return parseResidentBytes(readFileSync(`/proc/${pid}/status`, 'latin1'));
}

/** The first of the three fields is the CPU time in nanoseconds. */
export function parseCpuSeconds(schedstat: string): number {
  const ns = /^(\d+) \d+ \d+$/m.exec(schedstat)?.[1];
  if (ns === undefined) throw new Error('/proc/PID/schedstat is not as expected');
  return Number(ns) / 1e9;
}

export function parseResidentBytes(status: string): number {
  const kib = /^VmRSS:\s+(\d+) kB$/m.exec(status)?.[1];
  if (kib === undefined) throw new Error('/proc/PID/status has no VmRSS');
  return Number(kib) * 1024;
}

/** Returns the proportional set size (PSS), which splits each shared page among its processes. */
export function parseShareBytes(rollup: string): number {
  const kib = /^Pss:\s+(\d+) kB$/m.exec(rollup)?.[1];
  if (kib === undefined) throw new Error('/proc/PID/smaps_rollup has no Pss');
  return Number(kib) * 1024;
}

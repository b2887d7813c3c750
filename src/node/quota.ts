/**
 * Reads a container's CPU quota and memory limit from cgroup v1 or v2. Older versions of Node
 * ignore some of them.
 */

const group = '/sys/fs/cgroup';

/** Returns the quota in CPUs, rounded up, or infinity if there is no limit. */
export function quota(textOf: (path: string) => string | undefined): number {
  const [most, period] = (
    textOf(`${group}/cpu.max`) ??
    `${textOf(`${group}/cpu/cpu.cfs_quota_us`)} ${textOf(`${group}/cpu/cpu.cfs_period_us`)}`
  )
    .split(/\s+/)
    .map(Number);
  return most > 0 && period > 0 ? Math.ceil(most / period) : Number.POSITIVE_INFINITY;
}

/** Returns the lowest memory limit of the process's cgroup and its ancestors, or infinity. */
export function memoryQuota(textOf: (path: string) => string | undefined): number {
  const groups = textOf('/proc/self/cgroup') ?? '';
  const old = /^\d+:[^:]*\bmemory\b[^:]*:(.*)$/m.exec(groups);
  const [root, file] = old ? [`${group}/memory`, 'memory.limit_in_bytes'] : [group, 'memory.max'];
  const path = (old ?? /^0::(.*)$/m.exec(groups))?.[1] ?? '';
  const names = path.split('/').filter((name) => name !== '');
  let lowest = Number.POSITIVE_INFINITY;
  for (let depth = 0; depth <= names.length; depth++) {
    const bytes = Number(textOf([root, ...names.slice(0, depth), file].join('/')));
    if (bytes > 0) lowest = Math.min(lowest, bytes);
  }
  return lowest;
}

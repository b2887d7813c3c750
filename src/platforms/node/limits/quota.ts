/**
 * Reads the limits of a container or a systemd unit from cgroup v1 or v2. The runtime does not
 * report all of them. A missing limit is returned as infinity.
 */
import type { TextOf } from './kernel-text.ts';

const mount = '/sys/fs/cgroup';

/** Returns the CPU quota in CPUs, rounded up. */
export function quota(textOf: TextOf): number {
  return lowest(textOf, 'cpu', (read) => {
    const text = read('cpu.max') ?? `${read('cpu.cfs_quota_us')} ${read('cpu.cfs_period_us')}`;
    const [most, period] = text.split(/\s+/).map(Number);
    return most > 0 ? Math.ceil(most / period) : Number.NaN;
  });
}

/** Returns how many more threads can start. */
export function spareTasks(textOf: TextOf): number {
  return lowest(textOf, 'pids', (read) => Number(read('pids.max')) - Number(read('pids.current')));
}

/** Asks the process's cgroup and its ancestors. `limitOf` returns NaN for one without a limit. */
function lowest(textOf: TextOf, controller: string, limitOf: (read: TextOf) => number): number {
  const limits = cgroups(textOf, controller).map(limitOf);
  return Math.min(...limits.filter((limit) => !Number.isNaN(limit)));
}

/** Returns a reader for the files of each cgroup from the root to that of the process. */
export function cgroups(textOf: TextOf, controller: string): TextOf[] {
  const groups = textOf('/proc/self/cgroup') ?? '';
  const old = new RegExp(`^\\d+:[^:]*\\b${controller}\\b[^:]*:(.*)$`, 'm').exec(groups);
  const path = (old ?? /^0::(.*)$/m.exec(groups))?.[1] ?? '';
  const names = [old ? `${mount}/${controller}` : mount, ...path.split('/').filter(Boolean)];
  return names.map((_, depth) => (file) => textOf([...names.slice(0, depth + 1), file].join('/')));
}

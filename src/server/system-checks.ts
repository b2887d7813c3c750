/**
 * Checks for harmful kernel settings. The results are logged at start-up and printed by
 * `--check-system`.
 */

import type { Host } from '../common/platform/host.ts';
import { fittingMebibytes, requiredBytes } from '../storage/memory/sizing-rule.ts';
import type { Runtime } from './runtime.ts';

export interface SystemCheck {
  readonly name: string;
  /** The problem; empty if there is none, undefined if the check could not run. */
  readonly finding: string | undefined;
}

/** The `vm.overcommit_memory` mode that disables overcommit. */
const neverOvercommits = '2';

export function systemChecks(host: Host): SystemCheck[] {
  const overcommit = host.kernelSetting('overcommit_memory');
  const hugePages = host.kernelSetting('transparent_hugepage');
  const clock = host.kernelSetting('clocksource');
  return [
    {
      name: 'xen-clocksource',
      finding: clock === undefined ? undefined : clock === 'xen' ? slowClock : '',
    },
    {
      name: 'overcommit',
      finding: overcommit === undefined ? undefined : overcommit === neverOvercommits ? strict : '',
    },
    {
      name: 'THP',
      finding:
        hugePages === undefined ? undefined : hugePages.includes('[always]') ? largePages : '',
    },
  ];
}

const slowClock =
  "The system clock source is 'xen', which is slow to read and affects every command. Try " +
  "'echo tsc > /sys/devices/system/clocksource/clocksource0/current_clocksource'.";

const strict =
  'Memory overcommit must be enabled! With vm.overcommit_memory = 2 the kernel counts ' +
  'reserved memory as used, and Starling reserves memory in large chunks. Set ' +
  'vm.overcommit_memory to 0 or 1.';

const largePages =
  'You have Transparent Huge Pages (THP) support enabled in your kernel for all memory. This ' +
  'increases memory usage, and can keep Starling from returning free memory. To use huge pages ' +
  "only where Starling asks for them, run 'echo madvise > " +
  "/sys/kernel/mm/transparent_hugepage/enabled' as root, and restart the server.";

/** Returns the output of `--check-system`, and whether all checks passed. */
export function checkReport(host: Host): { readonly text: string; readonly isGood: boolean } {
  const checks = systemChecks(host);
  const lines = checks.map(({ finding, name }) => {
    if (finding === undefined) return `[${name}]...skipped`;
    return finding === '' ? `[${name}]...OK` : `[${name}]...WARNING:\n${finding}`;
  });
  return { text: lines.join('\n'), isGood: checks.every(({ finding }) => (finding ?? '') === '') };
}

export function warnOfSystem(host: Host, warn: (text: string) => void): void {
  for (const { finding } of systemChecks(host)) {
    if (finding !== undefined && finding !== '') warn(`WARNING ${finding}`);
  }
}

export function warnOfBacklog({ config, log, platform }: Runtime): void {
  const kernelMax = Number(platform.host.kernelSetting('somaxconn') ?? 0);
  const backlog = config.integer('tcp-backlog');
  if (!(kernelMax > 0) || kernelMax >= backlog) return;
  log.write(
    'warning',
    `WARNING: The TCP backlog setting of ${backlog} cannot be enforced because ` +
      `/proc/sys/net/core/somaxconn is set to the lower value of ${kernelMax}.`,
  );
}

/** Warns if `maxmemory` breaks the sizing rule, as far as the configuration shows the load. */
export function warnOfMaxmemory({ config, engine, log, platform: { host } }: Runtime): void {
  const maxmemory = config.integer('maxmemory');
  if (maxmemory === 0) return;
  const hasStream =
    config.bool('appendonly') ||
    config.replicaOf() !== undefined ||
    config.text('backup-to') !== '' ||
    engine.mode.isRaft;
  const copiesChunks = host.discardPages === undefined;
  const load = { hasStream, copiesChunks, clients: 0, transitBytes: 0 };
  const overhead = requiredBytes(maxmemory, load) - maxmemory;
  const limit = host.memoryLimitBytes();
  if (maxmemory + overhead <= limit) return;
  const size = (bytes: number): string => `${Math.floor(bytes / 2 ** 20)}mb`;
  const owner = limit < host.systemMemoryBytes ? 'container' : 'machine';
  const fitting = fittingMebibytes(limit, load);
  const advice = fitting === 0 ? '' : `, or set maxmemory below ${fitting}mb`;
  log.write(
    'warning',
    `WARNING: maxmemory (${size(maxmemory)}) and the server's overhead (${size(overhead)}) do ` +
      `not fit in the ${owner}'s memory (${size(limit)}), so the server may be killed when it ` +
      `is full. Add memory${advice}.`,
  );
}

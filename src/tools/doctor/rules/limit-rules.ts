/** The rules about a server's disk space and its output buffer limits. */
import { bytes, span } from '../../../common/replies/units.ts';
import { isMeasuringDisk, type Node } from './node.ts';
import type { Risk, Unchecked } from './report.ts';

/**
 * One slow client is what the limit is for. Disconnections that recur point to a limit that is too
 * low.
 */
const disconnectionsPerHourMin = 3;
const hourSeconds = 3600;

export function diskSpaceRisks({ address, info, disk = info }: Node): Risk[] {
  const needed = disk.number('config_save_needed_bytes');
  const available = disk.number('config_save_available_bytes');
  if (!(needed > available)) return [];
  const text =
    `Its next save can need ${bytes(needed)}, but its disk has only ${bytes(available)} left. ` +
    'A save that fails can stop writes and prevent a shutdown.';
  const fix =
    'Free or add disk space. A new file is written before the previous one is deleted. If the ' +
    'data compresses well, run BGSAVE, because the estimate follows the latest file.';
  return [{ rule: 'disk-space', level: 'warn', nodes: [address], text, fix }];
}

export function diskSpaceGaps(node: Node): Unchecked[] {
  if (!isMeasuringDisk(node)) return [];
  return [
    { rules: ['disk-space'], nodes: [node.address], reason: 'Its disk did not answer in time.' },
  ];
}

export function outputBufferRisks(node: Node): Risk[] {
  const { count, isRepeated, seconds } = disconnectionsOf(node);
  if (!isRepeated) return [];
  const text =
    `An output buffer limit has closed at least ${count} connections in the past ${span(seconds)}. ` +
    'A subscriber then loses messages, and a replica may need a full sync.';
  const fix =
    'Find the clients in its log, under "output buffer limits". Speed them up, or raise ' +
    'client-output-buffer-limit. Then run CONFIG RESETSTAT.';
  return [{ rule: 'output-buffer', level: 'warn', nodes: [node.address], text, fix }];
}

export function outputBufferGaps(node: Node): Unchecked[] {
  const { count, isRepeated } = disconnectionsOf(node);
  if (isRepeated || count < disconnectionsPerHourMin) return [];
  const reason =
    `An output buffer limit has closed ${count} connections, but this server does not report when. ` +
    'Run CONFIG RESETSTAT, and repeat the check later.';
  return [{ rules: ['output-buffer'], nodes: [node.address], reason, isOptional: true }];
}

/** Redis and Valkey have only a total, so their average since the start has to decide. */
function disconnectionsOf({ info }: Node): { count: number; seconds: number; isRepeated: boolean } {
  const recent = info.number('config_recent_output_disconnections');
  const uptime = info.number('uptime_in_seconds');
  const [count, seconds] = Number.isNaN(recent)
    ? [info.number('client_output_buffer_limit_disconnections') || 0, uptime]
    : [recent, Math.min(uptime, hourSeconds)];
  const isRepeated = count >= disconnectionsPerHourMin * Math.max(1, seconds / hourSeconds);
  return { count, seconds, isRepeated };
}

/** The `backup_*` fields of `INFO persistence`. */

import type { InfoField } from '../../../database/engine/info/info.ts';
import type { Backups } from './backups.ts';

const errorLengthMax = 400;

export function backupInfoFields(backups: Backups): InfoField[] {
  const { snapshotter } = backups;
  const report = backups.health?.report();
  if (report === undefined) return [];
  return [
    ['backup_in_progress', snapshotter.isRunning ? 1 : 0],
    ['backup_last_status', report.isSnapshotOk ? 'ok' : 'err'],
    ['backup_last_time', seconds(backups.lastMs ?? 0)],
    ['backup_last_verified_time', seconds(snapshotter.verification.verifiedMs)],
    ['backup_last_time_sec', snapshotter.latestSeconds],
    ['backup_last_size', snapshotter.latestBytes],
    ['backup_changes_status', report.changesStatus],
    ['backup_changes_unsent_bytes', backups.sender?.unsentBytes ?? 0],
    ['backup_changes_unsent_ms', Math.floor(report.unsentMs)],
    ['backup_changes_kept_bytes', backups.bufferedBytes],
    ['backup_health', report.health],
    ['backup_error', infoText(report.error)],
    ['backup_role', backups.role],
    ['backup_safe_time', seconds(report.safeMs ?? 0)],
    ['backup_safe_age_seconds', seconds(report.ageMs)],
    ['backup_safe_age_limit_seconds', seconds(report.ageLimitMs)],
    ['backup_last_verify_status', snapshotter.verification.status],
    ['backup_last_prune_status', snapshotter.isPruneOk ? 'ok' : 'err'],
    ['backup_request_status', snapshotter.requestStatus],
  ];
}

function seconds(ms: number | undefined): number {
  return ms === undefined ? -1 : Math.floor(ms / 1000);
}

/**
 * Replaces commas and equals signs, because client libraries would parse a value that contains them
 * as a list of pairs.
 */
function infoText(text: string): string {
  return text
    .slice(0, errorLengthMax)
    .replaceAll(',', ';')
    .replace(/[^ -<>-~]/g, '?');
}

/**
 * Detects backup problems (findings) to show in the console, from the `backup_*` fields of INFO.
 */

import type { Info } from '../../../common/replies/info.ts';
import { span } from '../../../common/replies/units.ts';
import type { Finding } from './health-findings.ts';

export function backupFindings(info: Info): Finding[] {
  const found: Finding[] = [];
  const add = (level: Finding['level'], text: string): void => {
    found.push({ level, text, view: 'events' });
  };
  const safe =
    info.number('backup_safe_time') > 0
      ? `The newest restorable data is ${span(info.number('backup_safe_age_seconds'))} old.`
      : 'There is no backup yet.';
  const health = info.text('backup_health');
  if (health === 'err')
    add('bad', `Backups are not working: ${info.text('backup_error')}. ${safe}`);
  if (health === 'pending') add('warn', 'The first backup has not been stored yet.');
  if (health !== 'err' && info.text('backup_last_verify_status') === 'err') {
    add('warn', 'The latest backup could not be verified. See the server log for the cause.');
  }
  if (info.text('backup_last_prune_status') === 'err') {
    add('warn', 'Old backups cannot be removed. See the server log for the cause.');
  }
  return found;
}

/** Describes the state of a server's backups in a few words. */
export function backupText(info: Info): string {
  const health = info.text('backup_health');
  if (health === '') return 'off';
  if (health === 'unknown') return 'made by a replica';
  const age = info.number('backup_safe_age_seconds');
  const safe = info.number('backup_safe_time') > 0 ? `restorable to ${span(age)} ago` : 'none yet';
  return health === 'err' ? `failing, ${safe}` : safe;
}

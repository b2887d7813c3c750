/** BGBACKUP: requests a snapshot outside the schedule. INFO reports the result. */
import { type CommandDefinition, family } from '../../../database/engine/command.ts';
import { fail } from '../../../database/engine/reply-error.ts';
import type { Backups } from './backups.ts';
import { backupRows } from './rows.ts';

export function backupFamily(backups: () => Backups): CommandDefinition[] {
  return family(backupRows, {
    bgbackup({ reply }) {
      const refusal = backups().requestSnapshot();
      if (refusal !== undefined) fail(`ERR ${refusal}`);
      reply.simple('Background backup scheduled');
    },
  });
}

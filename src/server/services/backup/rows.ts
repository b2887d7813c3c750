/**
 * Command table rows for BGBACKUP. Redis does not have this command. BGBACKUP is not a subcommand
 * of BACKUP, because Redis 8.10 uses the name BACKUP for a different mechanism.
 */
import type { CommandRows } from '../../../database/engine/command.ts';
import { rowBuilder } from '../../../database/engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'server' });

export const backupRows = {
  bgbackup: row(1, 'admin noscript', { since: '0.2.0' }),
} satisfies CommandRows;

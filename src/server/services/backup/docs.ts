/** COMMAND DOCS entries for BGBACKUP. */
import type { DocsOf } from '../../../database/engine/command-doc.ts';
import type { backupRows } from './rows.ts';

export const backupDocs: DocsOf<typeof backupRows> = {
  bgbackup: {
    summary: 'Store a snapshot at the backup destination now, in the background',
    complexity: 'O(1)',
  },
};

/** Command table rows for JOURNAL. Redis does not have this command. */
import type { CommandRows } from '../../../database/engine/command.ts';
import { rowBuilder } from '../../../database/engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'server' });

export const journalRows = {
  journal: row(-1, 'admin noscript loading stale sentinel', {
    since: '0.1.0',
    traits: 'on_member',
    tips: ['request_policy:all_nodes', 'nondeterministic_output'],
  }),
} satisfies CommandRows;

/** Command table rows for REPLICATION and its subcommands. Redis does not have this command. */
import type { CommandRows } from '../../../database/engine/command.ts';
import { rowBuilder } from '../../../database/engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'server' });

export const replicationCommandRows = {
  replication: {
    ...row(-2, '', { since: '0.1.0', traits: 'on_member' }),
    subcommands: {
      fence: row(3, 'admin noscript loading stale', { since: '0.1.0' }),
      help: row(2, 'loading stale', { since: '0.1.0' }),
      journal: row(-2, 'admin noscript loading stale', {
        since: '0.1.0',
        tips: ['request_policy:all_nodes', 'nondeterministic_output'],
      }),
      ledger: row(-2, 'admin noscript loading stale', {
        since: '0.1.0',
        tips: ['request_policy:all_nodes', 'nondeterministic_output'],
      }),
      preview: row(3, 'admin noscript no_multi', { since: '0.1.0' }),
      replay: row(-3, 'admin noscript write no_multi', { since: '0.1.0' }),
    },
  },
} satisfies CommandRows;

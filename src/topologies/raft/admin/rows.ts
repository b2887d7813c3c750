/** Command table rows for RAFT. Redis does not have this command. */
import type { CommandRows } from '../../../database/engine/command.ts';
import { rowBuilder } from '../../../database/engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'server' });

export const raftRows = {
  raft: {
    ...row(-2, '', { since: '0.2.0', traits: 'on_member' }),
    subcommands: {
      add: row(3, 'admin noscript loading stale no_multi', { since: '0.2.0' }),
      canstop: row(-2, 'admin noscript loading stale', { since: '0.2.0' }),
      compare: row(2, 'admin noscript loading stale no_multi', { since: '0.2.0' }),
      elections: row(2, 'admin noscript loading stale', {
        since: '0.2.0',
        tips: ['nondeterministic_output'],
      }),
      help: row(2, 'loading stale', { since: '0.2.0' }),
      members: row(2, 'admin noscript loading stale', {
        since: '0.2.0',
        tips: ['nondeterministic_output'],
      }),
      recover: row(-2, 'admin noscript loading stale no_multi', { since: '0.2.0' }),
      rekey: row(2, 'admin noscript loading stale no_multi', { since: '0.3.0' }),
      remove: row(3, 'admin noscript loading stale no_multi', { since: '0.2.0' }),
      stalereads: row(2, 'noscript loading stale no_multi', {
        since: '0.9.0',
        categories: 'connection',
      }),
      status: row(2, 'admin noscript loading stale', {
        since: '0.2.0',
        tips: ['nondeterministic_output'],
      }),
      transfer: row(-2, 'admin noscript loading stale no_multi', { since: '0.2.0' }),
    },
  },
} satisfies CommandRows;

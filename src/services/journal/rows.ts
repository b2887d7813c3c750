/**
 * Command table metadata (such as arity, flags and ACL categories) and COMMAND DOCS text for
 * JOURNAL. Redis does not have this command.
 */
import type { CommandRows } from '../../engine/command.ts';
import type { DocsOf } from '../../engine/command-doc.ts';

export const journalRows = {
  journal: {
    arity: -1,
    flags: 'admin noscript loading stale sentinel',
    traits: 'on_member',
    group: 'server',
    categories: '',
    since: '0.1.0',
    tips: ['request_policy:all_nodes', 'nondeterministic_output'],
  },
} as const satisfies CommandRows;

export const journalDocs: DocsOf<typeof journalRows> = {
  journal: {
    summary: 'List recent events on this node, with the cause of each event',
    complexity: 'O(N), N = recorded events',
    arguments: [
      { name: 'count', type: 'integer', optional: true },
      { name: 'from', type: 'unix-time', optional: true },
      { name: 'to', type: 'unix-time', optional: true },
    ],
  },
};

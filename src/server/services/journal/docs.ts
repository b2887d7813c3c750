/** COMMAND DOCS entries for JOURNAL. */
import type { DocsOf } from '../../../database/engine/command-doc.ts';
import { integer, optional, unixTime } from '../../../database/engine/registry/argument-docs.ts';
import type { journalRows } from './rows.ts';

export const journalDocs: DocsOf<typeof journalRows> = {
  journal: {
    summary: 'List recent events on this node, with the cause of each event',
    complexity: 'O(N), N = recorded events',
    arguments: [optional(integer('count')), optional(unixTime('from')), optional(unixTime('to'))],
  },
};

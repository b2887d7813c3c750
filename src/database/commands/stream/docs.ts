/** COMMAND DOCS entries for the stream commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import {
  after,
  block,
  flag,
  integer,
  key,
  keyword,
  multiple,
  oneOf,
  option,
  optional,
  shownAs,
  since,
  string,
  unixTime,
} from '../../engine/registry/argument-docs.ts';
import type { streamRows } from './rows.ts';

const references = optional(oneOf('condition', 'KEEPREF', 'DELREF', 'ACKED'));
const ids = after('IDS', block('ids', integer('numids'), multiple(string('id'))));
const laterReferences = since('8.2.0', references);
const trim = block(
  'trim',
  oneOf('strategy', 'MAXLEN', since('6.2.0', keyword('MINID'))),
  optional(oneOf('operator', keyword('=', 'equal'), keyword('~', 'approximately'))),
  string('threshold'),
  since('6.2.0', option('LIMIT', integer('count'))),
);
const streams = after('STREAMS', block('streams', multiple(key()), multiple(string('id'))));
const readOptions = [
  option('COUNT', integer('count')),
  since('8.10.0', option('MAXCOUNT', integer('maxcount'))),
  since('8.10.0', option('MAXSIZE', integer('maxsize'))),
  option('BLOCK', integer('milliseconds')),
];

export const streamDocs: DocsOf<typeof streamRows> = {
  xack: {
    summary: "Acknowledge entries, removing them from a consumer group's pending entries list",
    complexity: 'O(N), N = IDs',
    arguments: [key(), string('group'), multiple(string('id'))],
  },
  xackdel: {
    summary: 'Acknowledge entries for a consumer group and conditionally delete them',
    complexity: 'O(1) for each entry',
    arguments: [key(), string('group'), references, ids],
  },
  xadd: {
    summary: 'Append an entry to a stream, creating the key if it does not exist',
    complexity: 'O(1), plus O(N) when trimming, N = entries deleted',
    history: [
      ['6.2.0', '`NOMKSTREAM`, `MINID` and `LIMIT`'],
      ['7.0.0', 'IDs of the form `<ms>-*`'],
      ['8.2.0', '`KEEPREF`, `DELREF` and `ACKED`'],
    ],
    arguments: [
      key(),
      since('6.2.0', flag('NOMKSTREAM')),
      laterReferences,
      since(
        '8.6.0',
        optional(
          oneOf(
            'idmp',
            after('IDMPAUTO', shownAs('producer-id', string('pid'))),
            after(
              'IDMP',
              block(
                'idmp',
                shownAs('producer-id', string('pid')),
                shownAs('idempotent-id', string('iid')),
              ),
            ),
          ),
        ),
      ),
      optional(trim),
      oneOf('id-selector', keyword('*', 'auto-id'), string('id')),
      multiple(block('data', string('field'), string('value'))),
    ],
  },
  xautoclaim: {
    summary: 'Claim pending entries that have been idle for a minimum time',
    complexity: 'O(1) for a small `COUNT`',
    history: [['7.0.0', 'the reply lists pending entries that were deleted']],
    arguments: [
      key(),
      string('group'),
      string('consumer'),
      string('min-idle-time'),
      string('start'),
      option('COUNT', integer('count')),
      flag('JUSTID'),
    ],
  },
  xcfgset: {
    summary:
      'Set how many idempotent IDs a stream remembers for detecting duplicate entries, and for how long',
    complexity: 'O(1), plus O(N), N = idempotent IDs discarded',
    arguments: [
      key(),
      option('IDMP-DURATION', integer('idmp-duration')),
      option('IDMP-MAXSIZE', integer('idmp-maxsize')),
    ],
  },
  xclaim: {
    summary: 'Transfer the ownership of pending entries to a consumer',
    complexity: 'O(log N), N = pending entries of the group',
    arguments: [
      key(),
      string('group'),
      string('consumer'),
      string('min-idle-time'),
      multiple(string('id')),
      option('IDLE', integer('ms')),
      option('TIME', unixTime('unix-time-milliseconds')),
      option('RETRYCOUNT', integer('count')),
      flag('FORCE'),
      flag('JUSTID'),
      option('LASTID', string('lastid')),
    ],
  },
  xdel: {
    summary: 'Delete entries by their IDs',
    complexity: 'O(1) for each ID',
    arguments: [key(), multiple(string('id'))],
  },
  xdelex: {
    summary:
      'Delete entries, with a choice of how to handle references to those entries in consumer groups',
    complexity: 'O(1) for each entry',
    arguments: [key(), references, ids],
  },
  xgroup: {
    summary: 'Manage consumer groups',
    complexity: 'Depends on the subcommand',
    subcommands: {
      create: {
        summary: 'Create a consumer group',
        complexity: 'O(1)',
        history: [['7.0.0', '`ENTRIESREAD`']],
        arguments: [
          key(),
          string('group'),
          oneOf('id-selector', string('id'), keyword('$', 'new-id')),
          flag('MKSTREAM'),
          option('ENTRIESREAD', integer('entries-read')),
        ],
      },
      createconsumer: {
        summary: 'Create a consumer in a group',
        complexity: 'O(1)',
        arguments: [key(), string('group'), string('consumer')],
      },
      delconsumer: {
        summary: 'Delete a consumer and its pending entries',
        complexity: 'O(N), N = pending entries of the consumer',
        arguments: [key(), string('group'), string('consumer')],
      },
      destroy: {
        summary: 'Delete a consumer group',
        complexity: 'O(N), N = pending entries of the group',
        arguments: [key(), string('group')],
      },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      setid: {
        summary: 'Set the last delivered ID of a consumer group',
        complexity: 'O(1)',
        history: [['7.0.0', '`ENTRIESREAD`']],
        arguments: [
          key(),
          string('group'),
          oneOf('id-selector', string('id'), keyword('$', 'new-id')),
          option('ENTRIESREAD', shownAs('entries-read', integer('entriesread'))),
        ],
      },
    },
  },
  xidmprecord: {
    summary: 'Record the idempotent ID of an existing entry; used in append-only files',
    complexity: 'O(log N), N = entries of the stream',
    arguments: [key(), string('pid'), string('iid'), string('stream-id')],
  },
  xinfo: {
    summary: 'Inspect streams, consumer groups and consumers',
    complexity: 'Depends on the subcommand',
    subcommands: {
      consumers: {
        summary: 'List the consumers of a group',
        complexity: 'O(1)',
        history: [
          [
            '7.2.0',
            "`inactive`; `idle` is the time since the consumer's last attempted interaction",
          ],
        ],
        arguments: [key(), string('group')],
      },
      groups: {
        summary: 'List the groups of a stream',
        complexity: 'O(1)',
        history: [['7.0.0', '`entries-read` and `lag`']],
        arguments: [key()],
      },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      stream: {
        summary: 'Describe a stream',
        complexity: 'O(1)',
        history: [
          ['6.0.0', '`FULL`'],
          [
            '7.0.0',
            '`max-deleted-entry-id`, `entries-added`, `recorded-first-entry-id`, `entries-read` and `lag`',
          ],
          ['7.2.0', '`active-time`; `seen-time` changed its meaning'],
        ],
        arguments: [
          key(),
          optional(block('full-block', 'FULL', option('COUNT', integer('count')))),
        ],
      },
    },
  },
  xlen: { summary: 'Count the entries of a stream', complexity: 'O(1)', arguments: [key()] },
  xnack: {
    summary: 'Release pending entries so that other consumers can claim them',
    complexity: 'O(1) for each ID',
    arguments: [
      key(),
      string('group'),
      oneOf('mode', 'SILENT', 'FAIL', 'FATAL'),
      ids,
      option('RETRYCOUNT', integer('count')),
      flag('FORCE'),
    ],
  },
  xpending: {
    summary: 'Return the pending entries of a consumer group',
    complexity: 'O(N), N = entries returned; O(1) for the summary',
    history: [['6.2.0', '`IDLE`, and exclusive ranges']],
    arguments: [
      key(),
      string('group'),
      optional(
        block(
          'filters',
          since('6.2.0', option('IDLE', integer('min-idle-time'))),
          string('start'),
          string('end'),
          integer('count'),
          optional(string('consumer')),
        ),
      ),
    ],
  },
  xrange: {
    summary: 'Return the entries in an ID range',
    complexity: 'O(N), N = entries returned',
    history: [['6.2.0', 'exclusive ranges']],
    arguments: [key(), string('start'), string('end'), option('COUNT', integer('count'))],
  },
  xread: {
    summary: 'Read entries after the given IDs from one or more streams, optionally blocking',
    arguments: [...readOptions, streams],
  },
  xreadgroup: {
    summary: 'Read entries as a member of a consumer group, optionally blocking',
    complexity: 'O(N), N = entries returned',
    history: [['8.4.0', '`CLAIM`']],
    arguments: [
      after('GROUP', block('group-block', string('group'), string('consumer'))),
      ...readOptions,
      since('8.4.0', option('CLAIM', integer('min-idle-time'))),
      flag('NOACK'),
      streams,
    ],
  },
  xrevrange: {
    summary: 'Return the entries in an ID range, in reverse order',
    complexity: 'O(N), N = entries returned',
    history: [['6.2.0', 'exclusive ranges']],
    arguments: [key(), string('end'), string('start'), option('COUNT', integer('count'))],
  },
  xsetid: {
    summary: 'Set the last ID of a stream, for replication',
    complexity: 'O(1)',
    history: [['7.0.0', '`ENTRIESADDED` and `MAXDELETEDID`']],
    arguments: [
      key(),
      string('last-id'),
      since('7.0.0', option('ENTRIESADDED', integer('entries-added'))),
      since('7.0.0', option('MAXDELETEDID', string('max-deleted-id'))),
    ],
  },
  xtrim: {
    summary: 'Trim a stream by deleting its oldest entries',
    complexity: 'O(N), N = entries deleted',
    history: [
      ['6.2.0', '`MINID` and `LIMIT`'],
      ['8.2.0', '`KEEPREF`, `DELREF` and `ACKED`'],
    ],
    arguments: [key(), trim, laterReferences],
  },
};

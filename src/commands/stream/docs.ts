/** COMMAND DOCS entries for the stream commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import type { streamRows } from './rows.ts';

const references = {
  name: 'condition',
  type: 'oneof',
  optional: true,
  arguments: [
    { name: 'keepref', type: 'pure-token', token: 'KEEPREF' },
    { name: 'delref', type: 'pure-token', token: 'DELREF' },
    { name: 'acked', type: 'pure-token', token: 'ACKED' },
  ],
} as const;

const listedIds = {
  name: 'ids',
  type: 'block',
  token: 'IDS',
  arguments: [
    { name: 'numids', type: 'integer' },
    { name: 'id', type: 'string', multiple: true },
  ],
} as const;

const replyLimits = [
  { name: 'maxcount', type: 'integer', token: 'MAXCOUNT', since: '8.10.0', optional: true },
  { name: 'maxsize', type: 'integer', token: 'MAXSIZE', since: '8.10.0', optional: true },
] as const;

export const streamDocs: DocsOf<typeof streamRows> = {
  xack: {
    summary: "Acknowledge entries, removing them from a consumer group's pending entries list",
    complexity: 'O(N), N = IDs',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'group', type: 'string' },
      { name: 'id', type: 'string', multiple: true },
    ],
  },
  xackdel: {
    summary: 'Acknowledge entries for a consumer group and conditionally delete them',
    complexity: 'O(1) for each entry',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'group', type: 'string' },
      references,
      listedIds,
    ],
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
      { name: 'key', type: 'key', keySpec: 0 },
      {
        name: 'nomkstream',
        type: 'pure-token',
        token: 'NOMKSTREAM',
        since: '6.2.0',
        optional: true,
      },
      { ...references, since: '8.2.0' },
      {
        name: 'idmp',
        type: 'oneof',
        since: '8.6.0',
        optional: true,
        arguments: [
          { name: 'pid', display: 'producer-id', type: 'string', token: 'IDMPAUTO' },
          {
            name: 'idmp',
            type: 'block',
            token: 'IDMP',
            arguments: [
              { name: 'pid', display: 'producer-id', type: 'string' },
              { name: 'iid', display: 'idempotent-id', type: 'string' },
            ],
          },
        ],
      },
      {
        name: 'trim',
        type: 'block',
        optional: true,
        arguments: [
          {
            name: 'strategy',
            type: 'oneof',
            arguments: [
              { name: 'maxlen', type: 'pure-token', token: 'MAXLEN' },
              { name: 'minid', type: 'pure-token', token: 'MINID', since: '6.2.0' },
            ],
          },
          {
            name: 'operator',
            type: 'oneof',
            optional: true,
            arguments: [
              { name: 'equal', type: 'pure-token', token: '=' },
              { name: 'approximately', type: 'pure-token', token: '~' },
            ],
          },
          { name: 'threshold', type: 'string' },
          { name: 'count', type: 'integer', token: 'LIMIT', since: '6.2.0', optional: true },
        ],
      },
      {
        name: 'id-selector',
        type: 'oneof',
        arguments: [
          { name: 'auto-id', type: 'pure-token', token: '*' },
          { name: 'id', type: 'string' },
        ],
      },
      {
        name: 'data',
        type: 'block',
        multiple: true,
        arguments: [
          { name: 'field', type: 'string' },
          { name: 'value', type: 'string' },
        ],
      },
    ],
  },
  xautoclaim: {
    summary: 'Claim pending entries that have been idle for a minimum time',
    complexity: 'O(1) for a small `COUNT`',
    history: [['7.0.0', 'the reply lists pending entries that were deleted']],
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'group', type: 'string' },
      { name: 'consumer', type: 'string' },
      { name: 'min-idle-time', type: 'string' },
      { name: 'start', type: 'string' },
      { name: 'count', type: 'integer', token: 'COUNT', optional: true },
      { name: 'justid', type: 'pure-token', token: 'JUSTID', optional: true },
    ],
  },
  xcfgset: {
    summary:
      'Set how many idempotent IDs a stream remembers for detecting duplicate entries, and for how long',
    complexity: 'O(1), plus O(N), N = idempotent IDs discarded',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'idmp-duration', type: 'integer', token: 'IDMP-DURATION', optional: true },
      { name: 'idmp-maxsize', type: 'integer', token: 'IDMP-MAXSIZE', optional: true },
    ],
  },
  xclaim: {
    summary: 'Transfer the ownership of pending entries to a consumer',
    complexity: 'O(log N), N = pending entries of the group',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'group', type: 'string' },
      { name: 'consumer', type: 'string' },
      { name: 'min-idle-time', type: 'string' },
      { name: 'id', type: 'string', multiple: true },
      { name: 'ms', type: 'integer', token: 'IDLE', optional: true },
      { name: 'unix-time-milliseconds', type: 'unix-time', token: 'TIME', optional: true },
      { name: 'count', type: 'integer', token: 'RETRYCOUNT', optional: true },
      { name: 'force', type: 'pure-token', token: 'FORCE', optional: true },
      { name: 'justid', type: 'pure-token', token: 'JUSTID', optional: true },
      { name: 'lastid', type: 'string', token: 'LASTID', optional: true },
    ],
  },
  xdel: {
    summary: 'Delete entries by their IDs',
    complexity: 'O(1) for each ID',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'id', type: 'string', multiple: true },
    ],
  },
  xdelex: {
    summary:
      'Delete entries, with a choice of how to handle references to those entries in consumer groups',
    complexity: 'O(1) for each entry',
    arguments: [{ name: 'key', type: 'key', keySpec: 0 }, references, listedIds],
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
          { name: 'key', type: 'key', keySpec: 0 },
          { name: 'group', type: 'string' },
          {
            name: 'id-selector',
            type: 'oneof',
            arguments: [
              { name: 'id', type: 'string' },
              { name: 'new-id', type: 'pure-token', token: '$' },
            ],
          },
          { name: 'mkstream', type: 'pure-token', token: 'MKSTREAM', optional: true },
          { name: 'entries-read', type: 'integer', token: 'ENTRIESREAD', optional: true },
        ],
      },
      createconsumer: {
        summary: 'Create a consumer in a group',
        complexity: 'O(1)',
        arguments: [
          { name: 'key', type: 'key', keySpec: 0 },
          { name: 'group', type: 'string' },
          { name: 'consumer', type: 'string' },
        ],
      },
      delconsumer: {
        summary: 'Delete a consumer and its pending entries',
        complexity: 'O(N), N = pending entries of the consumer',
        arguments: [
          { name: 'key', type: 'key', keySpec: 0 },
          { name: 'group', type: 'string' },
          { name: 'consumer', type: 'string' },
        ],
      },
      destroy: {
        summary: 'Delete a consumer group',
        complexity: 'O(N), N = pending entries of the group',
        arguments: [
          { name: 'key', type: 'key', keySpec: 0 },
          { name: 'group', type: 'string' },
        ],
      },
      help: {
        summary: 'List the subcommands',
        complexity: 'O(1)',
      },
      setid: {
        summary: 'Set the last delivered ID of a consumer group',
        complexity: 'O(1)',
        history: [['7.0.0', '`ENTRIESREAD`']],
        arguments: [
          { name: 'key', type: 'key', keySpec: 0 },
          { name: 'group', type: 'string' },
          {
            name: 'id-selector',
            type: 'oneof',
            arguments: [
              { name: 'id', type: 'string' },
              { name: 'new-id', type: 'pure-token', token: '$' },
            ],
          },
          {
            name: 'entriesread',
            type: 'integer',
            display: 'entries-read',
            token: 'ENTRIESREAD',
            optional: true,
          },
        ],
      },
    },
  },
  xidmprecord: {
    summary: 'Record the idempotent ID of an existing entry; used in append-only files',
    complexity: 'O(log N), N = entries of the stream',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'pid', type: 'string' },
      { name: 'iid', type: 'string' },
      { name: 'stream-id', type: 'string' },
    ],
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
        arguments: [
          { name: 'key', type: 'key', keySpec: 0 },
          { name: 'group', type: 'string' },
        ],
      },
      groups: {
        summary: 'List the groups of a stream',
        complexity: 'O(1)',
        history: [['7.0.0', '`entries-read` and `lag`']],
        arguments: [{ name: 'key', type: 'key', keySpec: 0 }],
      },
      help: {
        summary: 'List the subcommands',
        complexity: 'O(1)',
      },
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
          { name: 'key', type: 'key', keySpec: 0 },
          {
            name: 'full-block',
            type: 'block',
            optional: true,
            arguments: [
              { name: 'full', type: 'pure-token', token: 'FULL' },
              { name: 'count', type: 'integer', token: 'COUNT', optional: true },
            ],
          },
        ],
      },
    },
  },
  xlen: {
    summary: 'Count the entries of a stream',
    complexity: 'O(1)',
    arguments: [{ name: 'key', type: 'key', keySpec: 0 }],
  },
  xnack: {
    summary: 'Release pending entries so that other consumers can claim them',
    complexity: 'O(1) for each ID',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'group', type: 'string' },
      {
        name: 'mode',
        type: 'oneof',
        arguments: [
          { name: 'silent', type: 'pure-token', token: 'SILENT' },
          { name: 'fail', type: 'pure-token', token: 'FAIL' },
          { name: 'fatal', type: 'pure-token', token: 'FATAL' },
        ],
      },
      {
        name: 'ids',
        type: 'block',
        token: 'IDS',
        arguments: [
          { name: 'numids', type: 'integer' },
          { name: 'id', type: 'string', multiple: true },
        ],
      },
      { name: 'count', type: 'integer', token: 'RETRYCOUNT', optional: true },
      { name: 'force', type: 'pure-token', token: 'FORCE', optional: true },
    ],
  },
  xpending: {
    summary: 'Return the pending entries of a consumer group',
    complexity: 'O(N), N = entries returned; O(1) for the summary',
    history: [['6.2.0', '`IDLE`, and exclusive ranges']],
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'group', type: 'string' },
      {
        name: 'filters',
        type: 'block',
        optional: true,
        arguments: [
          { name: 'min-idle-time', type: 'integer', token: 'IDLE', since: '6.2.0', optional: true },
          { name: 'start', type: 'string' },
          { name: 'end', type: 'string' },
          { name: 'count', type: 'integer' },
          { name: 'consumer', type: 'string', optional: true },
        ],
      },
    ],
  },
  xrange: {
    summary: 'Return the entries in an ID range',
    complexity: 'O(N), N = entries returned',
    history: [['6.2.0', 'exclusive ranges']],
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'start', type: 'string' },
      { name: 'end', type: 'string' },
      { name: 'count', type: 'integer', token: 'COUNT', optional: true },
    ],
  },
  xread: {
    summary: 'Read entries after the given IDs from one or more streams, optionally blocking',
    arguments: [
      { name: 'count', type: 'integer', token: 'COUNT', optional: true },
      ...replyLimits,
      { name: 'milliseconds', type: 'integer', token: 'BLOCK', optional: true },
      {
        name: 'streams',
        type: 'block',
        token: 'STREAMS',
        arguments: [
          { name: 'key', type: 'key', keySpec: 0, multiple: true },
          { name: 'id', type: 'string', multiple: true },
        ],
      },
    ],
  },
  xreadgroup: {
    summary: 'Read entries as a member of a consumer group, optionally blocking',
    complexity: 'O(N), N = entries returned',
    history: [['8.4.0', '`CLAIM`']],
    arguments: [
      {
        name: 'group-block',
        type: 'block',
        token: 'GROUP',
        arguments: [
          { name: 'group', type: 'string' },
          { name: 'consumer', type: 'string' },
        ],
      },
      { name: 'count', type: 'integer', token: 'COUNT', optional: true },
      ...replyLimits,
      { name: 'milliseconds', type: 'integer', token: 'BLOCK', optional: true },
      {
        name: 'min-idle-time',
        type: 'integer',
        token: 'CLAIM',
        since: '8.4.0',
        optional: true,
      },
      { name: 'noack', type: 'pure-token', token: 'NOACK', optional: true },
      {
        name: 'streams',
        type: 'block',
        token: 'STREAMS',
        arguments: [
          { name: 'key', type: 'key', keySpec: 0, multiple: true },
          { name: 'id', type: 'string', multiple: true },
        ],
      },
    ],
  },
  xrevrange: {
    summary: 'Return the entries in an ID range, in reverse order',
    complexity: 'O(N), N = entries returned',
    history: [['6.2.0', 'exclusive ranges']],
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'end', type: 'string' },
      { name: 'start', type: 'string' },
      { name: 'count', type: 'integer', token: 'COUNT', optional: true },
    ],
  },
  xsetid: {
    summary: 'Set the last ID of a stream, for replication',
    complexity: 'O(1)',
    history: [['7.0.0', '`ENTRIESADDED` and `MAXDELETEDID`']],
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'last-id', type: 'string' },
      {
        name: 'entries-added',
        type: 'integer',
        token: 'ENTRIESADDED',
        since: '7.0.0',
        optional: true,
      },
      {
        name: 'max-deleted-id',
        type: 'string',
        token: 'MAXDELETEDID',
        since: '7.0.0',
        optional: true,
      },
    ],
  },
  xtrim: {
    summary: 'Trim a stream by deleting its oldest entries',
    complexity: 'O(N), N = entries deleted',
    history: [
      ['6.2.0', '`MINID` and `LIMIT`'],
      ['8.2.0', '`KEEPREF`, `DELREF` and `ACKED`'],
    ],
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      {
        name: 'trim',
        type: 'block',
        arguments: [
          {
            name: 'strategy',
            type: 'oneof',
            arguments: [
              { name: 'maxlen', type: 'pure-token', token: 'MAXLEN' },
              { name: 'minid', type: 'pure-token', token: 'MINID', since: '6.2.0' },
            ],
          },
          {
            name: 'operator',
            type: 'oneof',
            optional: true,
            arguments: [
              { name: 'equal', type: 'pure-token', token: '=' },
              { name: 'approximately', type: 'pure-token', token: '~' },
            ],
          },
          { name: 'threshold', type: 'string' },
          { name: 'count', type: 'integer', token: 'LIMIT', since: '6.2.0', optional: true },
        ],
      },
      { ...references, since: '8.2.0' },
    ],
  },
};

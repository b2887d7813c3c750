/** COMMAND DOCS entries for CLIENT and its subcommands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import { clientExceptions, clientFilters } from './client-filter-docs.ts';
import type { clientRows } from './rows.ts';

export const clientDocs: DocsOf<typeof clientRows> = {
  client: {
    summary: 'Inspect and manage client connections',
    complexity: 'Depends on the subcommand',
    subcommands: {
      caching: {
        summary:
          'Choose whether the keys that the next command reads are tracked for client-side caching',
        complexity: 'O(1)',
        arguments: [
          {
            name: 'mode',
            type: 'oneof',
            arguments: [
              { name: 'yes', type: 'pure-token', token: 'YES' },
              { name: 'no', type: 'pure-token', token: 'NO' },
            ],
          },
        ],
      },
      capa: {
        summary: 'Declare the capabilities of this client',
        complexity: 'O(1)',
        arguments: [{ name: 'capability', type: 'string', multiple: true }],
      },
      getredir: {
        summary:
          "Return the ID of the client that receives this connection's invalidation messages",
        complexity: 'O(1)',
      },
      tracking: {
        summary: 'Enable or disable key tracking for client-side caching',
        complexity: 'O(1), plus some overhead for each tracked key',
        arguments: [
          {
            name: 'status',
            type: 'oneof',
            arguments: [
              { name: 'on', type: 'pure-token', token: 'ON' },
              { name: 'off', type: 'pure-token', token: 'OFF' },
            ],
          },
          { name: 'client-id', type: 'integer', token: 'REDIRECT', optional: true },
          {
            name: 'prefix',
            type: 'string',
            token: 'PREFIX',
            optional: true,
            multiple: true,
            multipleToken: true,
          },
          { name: 'bcast', type: 'pure-token', token: 'BCAST', optional: true },
          { name: 'optin', type: 'pure-token', token: 'OPTIN', optional: true },
          { name: 'optout', type: 'pure-token', token: 'OPTOUT', optional: true },
          { name: 'noloop', type: 'pure-token', token: 'NOLOOP', optional: true },
        ],
      },
      trackinginfo: {
        summary: 'Return the client-side caching settings of this connection',
        complexity: 'O(1)',
      },
      getname: {
        summary: 'Return the name of this connection',
        complexity: 'O(1)',
      },
      help: {
        summary: 'List the subcommands',
        complexity: 'O(1)',
      },
      id: {
        summary: 'Return the unique ID of this connection',
        complexity: 'O(1)',
      },
      info: {
        summary: 'Return information about this connection',
        complexity: 'O(1)',
      },
      kill: {
        summary: 'Close connections by address or by filter',
        complexity: 'O(N), N = connections',
        history: [
          ['2.8.12', 'filters instead of an address'],
          ['2.8.12', 'filter ID'],
          ['3.2.0', 'type master'],
          ['5.0.0', 'type replica, slave stays as an alias'],
          ['6.2.0', 'filter LADDR'],
          ['8.0.0', 'filter MAXAGE'],
          ['8.0.0', 'type primary, master stays as an alias'],
          ['8.1.0', 'multiple IDs for the ID filter'],
          ['9.0.0', 'all filters of CLIENT LIST, and their NOT- forms'],
        ],
        arguments: [
          {
            name: 'filter',
            type: 'oneof',
            arguments: [
              {
                name: 'old-format',
                type: 'string',
                display: 'ip:port',
                deprecatedSince: '2.8.12',
              },
              {
                name: 'new-format',
                type: 'oneof',
                multiple: true,
                arguments: [
                  {
                    name: 'client-id',
                    type: 'integer',
                    token: 'ID',
                    since: '2.8.12',
                    optional: true,
                    multiple: true,
                  },
                  {
                    name: 'client-type',
                    type: 'oneof',
                    token: 'TYPE',
                    since: '2.8.12',
                    optional: true,
                    arguments: [
                      { name: 'normal', type: 'pure-token', token: 'NORMAL' },
                      { name: 'master', type: 'pure-token', token: 'MASTER', since: '3.2.0' },
                      { name: 'primary', type: 'pure-token', token: 'PRIMARY', since: '8.0.0' },
                      { name: 'slave', type: 'pure-token', token: 'SLAVE' },
                      { name: 'replica', type: 'pure-token', token: 'REPLICA', since: '5.0.0' },
                      { name: 'pubsub', type: 'pure-token', token: 'PUBSUB' },
                    ],
                  },
                  {
                    name: 'username',
                    type: 'string',
                    token: 'USER',
                    optional: true,
                  },
                  {
                    name: 'addr',
                    type: 'string',
                    display: 'ip:port',
                    token: 'ADDR',
                    optional: true,
                  },
                  {
                    name: 'laddr',
                    type: 'string',
                    display: 'ip:port',
                    token: 'LADDR',
                    since: '6.2.0',
                    optional: true,
                  },
                  {
                    name: 'skipme',
                    type: 'oneof',
                    token: 'SKIPME',
                    optional: true,
                    arguments: [
                      { name: 'yes', type: 'pure-token', token: 'YES' },
                      { name: 'no', type: 'pure-token', token: 'NO' },
                    ],
                  },
                  {
                    name: 'maxage',
                    type: 'integer',
                    token: 'MAXAGE',
                    since: '8.0.0',
                    optional: true,
                  },
                  ...clientFilters,
                  {
                    name: 'not-client-type',
                    type: 'oneof',
                    token: 'NOT-TYPE',
                    since: '9.0.0',
                    optional: true,
                    arguments: [
                      { name: 'normal', type: 'pure-token', token: 'NORMAL' },
                      { name: 'master', type: 'pure-token', token: 'MASTER' },
                      { name: 'primary', type: 'pure-token', token: 'PRIMARY' },
                      { name: 'slave', type: 'pure-token', token: 'SLAVE' },
                      { name: 'replica', type: 'pure-token', token: 'REPLICA' },
                      { name: 'pubsub', type: 'pure-token', token: 'PUBSUB' },
                    ],
                  },
                  ...clientExceptions,
                ],
              },
            ],
          },
        ],
      },
      list: {
        summary: 'List client connections',
        complexity: 'O(N), N = connections',
        history: [
          ['2.8.12', 'field id'],
          ['5.0.0', 'filter TYPE'],
          ['6.0.0', 'field user'],
          ['6.2.0', 'fields argv-mem, tot-mem, laddr and redir, filter ID'],
          ['7.0.0', 'fields resp, multi-mem, rbs and rbp'],
          ['7.0.3', 'field ssub'],
          ['8.0.0', 'type primary'],
          ['8.1.0', 'filters USER, ADDR, LADDR, SKIPME and MAXAGE'],
          [
            '9.0.0',
            'filters NAME, IDLE, FLAGS, LIB-NAME, LIB-VER, DB, CAPA and IP, and NOT- for each',
          ],
        ],
        arguments: [
          {
            name: 'client-type',
            type: 'oneof',
            token: 'TYPE',
            since: '5.0.0',
            optional: true,
            arguments: [
              { name: 'normal', type: 'pure-token', token: 'NORMAL' },
              { name: 'master', type: 'pure-token', token: 'MASTER' },
              { name: 'replica', type: 'pure-token', token: 'REPLICA' },
              { name: 'pubsub', type: 'pure-token', token: 'PUBSUB' },
            ],
          },
          {
            name: 'client-id',
            type: 'integer',
            token: 'ID',
            since: '6.2.0',
            optional: true,
            multiple: true,
          },
          {
            name: 'username',
            type: 'string',
            token: 'USER',
            since: '8.1.0',
            optional: true,
          },
          {
            name: 'addr',
            type: 'string',
            display: 'ip:port',
            token: 'ADDR',
            since: '8.1.0',
            optional: true,
          },
          {
            name: 'laddr',
            type: 'string',
            display: 'ip:port',
            token: 'LADDR',
            since: '8.1.0',
            optional: true,
          },
          {
            name: 'skipme',
            type: 'oneof',
            token: 'SKIPME',
            since: '8.1.0',
            optional: true,
            arguments: [
              { name: 'yes', type: 'pure-token', token: 'YES' },
              { name: 'no', type: 'pure-token', token: 'NO' },
            ],
          },
          {
            name: 'maxage',
            type: 'integer',
            token: 'MAXAGE',
            since: '8.1.0',
            optional: true,
          },
          ...clientFilters,
          {
            name: 'not-client-type',
            type: 'oneof',
            token: 'NOT-TYPE',
            since: '9.0.0',
            optional: true,
            arguments: [
              { name: 'normal', type: 'pure-token', token: 'NORMAL' },
              { name: 'master', type: 'pure-token', token: 'MASTER' },
              { name: 'replica', type: 'pure-token', token: 'REPLICA' },
              { name: 'pubsub', type: 'pure-token', token: 'PUBSUB' },
            ],
          },
          ...clientExceptions,
        ],
      },
      'no-evict': {
        summary: 'Exempt this connection from client eviction',
        complexity: 'O(1)',
        arguments: [
          {
            name: 'enabled',
            type: 'oneof',
            arguments: [
              { name: 'on', type: 'pure-token', token: 'ON' },
              { name: 'off', type: 'pure-token', token: 'OFF' },
            ],
          },
        ],
      },
      'import-source': {
        summary:
          'Mark this connection as a source of imported data, which lets the connection access expired keys',
        complexity: 'O(1)',
        arguments: [
          {
            name: 'enabled',
            type: 'oneof',
            arguments: [
              { name: 'on', type: 'pure-token', token: 'ON' },
              { name: 'off', type: 'pure-token', token: 'OFF' },
            ],
          },
        ],
      },
      'no-touch': {
        summary: "Stop this connection's commands from updating the LRU/LFU statistics of keys",
        complexity: 'O(1)',
        arguments: [
          {
            name: 'enabled',
            type: 'oneof',
            arguments: [
              { name: 'on', type: 'pure-token', token: 'ON' },
              { name: 'off', type: 'pure-token', token: 'OFF' },
            ],
          },
        ],
      },
      pause: {
        summary: 'Pause command processing for all clients',
        complexity: 'O(1)',
        history: [['6.2.0', 'modes WRITE and ALL']],
        arguments: [
          { name: 'timeout', type: 'integer' },
          {
            name: 'mode',
            type: 'oneof',
            since: '6.2.0',
            optional: true,
            arguments: [
              { name: 'write', type: 'pure-token', token: 'WRITE' },
              { name: 'all', type: 'pure-token', token: 'ALL' },
            ],
          },
        ],
      },
      reply: {
        summary: 'Turn replies on or off for this connection, or skip the next reply',
        complexity: 'O(1)',
        arguments: [
          {
            name: 'action',
            type: 'oneof',
            arguments: [
              { name: 'on', type: 'pure-token', token: 'ON' },
              { name: 'off', type: 'pure-token', token: 'OFF' },
              { name: 'skip', type: 'pure-token', token: 'SKIP' },
            ],
          },
        ],
      },
      setinfo: {
        summary: 'Set the client library name or version for this connection',
        complexity: 'O(1)',
        arguments: [
          {
            name: 'attr',
            type: 'oneof',
            arguments: [
              { name: 'libname', type: 'string', token: 'LIB-NAME' },
              { name: 'libver', type: 'string', token: 'LIB-VER' },
            ],
          },
        ],
      },
      setname: {
        summary: 'Set the name of this connection',
        complexity: 'O(1)',
        arguments: [{ name: 'connection-name', type: 'string' }],
      },
      unblock: {
        summary: 'Unblock a client that is waiting in a blocking command',
        complexity: 'O(log(N)), N = connections',
        arguments: [
          { name: 'client-id', type: 'integer' },
          {
            name: 'unblock-type',
            type: 'oneof',
            optional: true,
            arguments: [
              { name: 'timeout', type: 'pure-token', token: 'TIMEOUT' },
              { name: 'error', type: 'pure-token', token: 'ERROR' },
            ],
          },
        ],
      },
      unpause: {
        summary: 'Resume command processing after CLIENT PAUSE',
        complexity: 'O(N), N = paused clients',
      },
    },
  },
};

/** COMMAND DOCS entries for CLIENT and its subcommands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import {
  after,
  flag,
  integer,
  keyword,
  multiple,
  oneOf,
  option,
  optional,
  repeated,
  shownAs,
  since,
  string,
} from '../../engine/registry/argument-docs.ts';
import type { clientRows } from './rows.ts';

const filters = [
  since('9.0.0', option('NAME', string('name'))),
  since('9.0.0', option('IDLE', integer('idle'))),
  since('9.0.0', option('FLAGS', string('flags'))),
  since('9.0.0', option('LIB-NAME', string('lib-name'))),
  since('9.0.0', option('LIB-VER', string('lib-ver'))),
  since('9.0.0', option('DB', integer('db'))),
  since('9.0.0', option('CAPA', string('capa'))),
  since('9.0.0', option('IP', string('ip'))),
];
const negatedFilters = [
  since('9.0.0', option('NOT-ID', multiple(integer('not-client-id')))),
  since('9.0.0', option('NOT-USER', string('not-username'))),
  since('9.0.0', option('NOT-ADDR', shownAs('ip:port', string('not-addr')))),
  since('9.0.0', option('NOT-LADDR', shownAs('ip:port', string('not-laddr')))),
  since('9.0.0', option('NOT-NAME', string('not-name'))),
  since('9.0.0', option('NOT-FLAGS', string('not-flags'))),
  since('9.0.0', option('NOT-LIB-NAME', string('not-lib-name'))),
  since('9.0.0', option('NOT-LIB-VER', string('not-lib-ver'))),
  since('9.0.0', option('NOT-DB', integer('not-db'))),
  since('9.0.0', option('NOT-CAPA', string('not-capa'))),
  since('9.0.0', option('NOT-IP', string('not-ip'))),
];
// CLIENT KILL and CLIENT LIST document different client types, so they do not share these.
const killedType = oneOf(
  'client-type',
  'NORMAL',
  since('3.2.0', keyword('MASTER')),
  since('8.0.0', keyword('PRIMARY')),
  'SLAVE',
  since('5.0.0', keyword('REPLICA')),
  'PUBSUB',
);
const sparedType = oneOf(
  'not-client-type',
  'NORMAL',
  'MASTER',
  'PRIMARY',
  'SLAVE',
  'REPLICA',
  'PUBSUB',
);

export const clientDocs: DocsOf<typeof clientRows> = {
  client: {
    summary: 'Inspect and manage client connections',
    complexity: 'Depends on the subcommand',
    subcommands: {
      caching: {
        summary:
          'Choose whether the keys that the next command reads are tracked for client-side caching',
        complexity: 'O(1)',
        arguments: [oneOf('mode', 'YES', 'NO')],
      },
      capa: {
        summary: 'Declare the capabilities of this client',
        complexity: 'O(1)',
        arguments: [multiple(string('capability'))],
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
          oneOf('status', 'ON', 'OFF'),
          option('REDIRECT', integer('client-id')),
          optional(repeated(after('PREFIX', string('prefix')))),
          flag('BCAST'),
          flag('OPTIN'),
          flag('OPTOUT'),
          flag('NOLOOP'),
        ],
      },
      trackinginfo: {
        summary: 'Return the client-side caching settings of this connection',
        complexity: 'O(1)',
      },
      getname: { summary: 'Return the name of this connection', complexity: 'O(1)' },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      id: { summary: 'Return the unique ID of this connection', complexity: 'O(1)' },
      info: { summary: 'Return information about this connection', complexity: 'O(1)' },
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
          oneOf(
            'filter',
            { ...shownAs('ip:port', string('old-format')), deprecatedSince: '2.8.12' },
            multiple(
              oneOf(
                'new-format',
                since('2.8.12', option('ID', multiple(integer('client-id')))),
                since('2.8.12', option('TYPE', killedType)),
                option('USER', string('username')),
                option('ADDR', shownAs('ip:port', string('addr'))),
                since('6.2.0', option('LADDR', shownAs('ip:port', string('laddr')))),
                option('SKIPME', oneOf('skipme', 'YES', 'NO')),
                since('8.0.0', option('MAXAGE', integer('maxage'))),
                ...filters,
                since('9.0.0', option('NOT-TYPE', sparedType)),
                ...negatedFilters,
              ),
            ),
          ),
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
          since(
            '5.0.0',
            option('TYPE', oneOf('client-type', 'NORMAL', 'MASTER', 'REPLICA', 'PUBSUB')),
          ),
          since('6.2.0', option('ID', multiple(integer('client-id')))),
          since('8.1.0', option('USER', string('username'))),
          since('8.1.0', option('ADDR', shownAs('ip:port', string('addr')))),
          since('8.1.0', option('LADDR', shownAs('ip:port', string('laddr')))),
          since('8.1.0', option('SKIPME', oneOf('skipme', 'YES', 'NO'))),
          since('8.1.0', option('MAXAGE', integer('maxage'))),
          ...filters,
          since(
            '9.0.0',
            option('NOT-TYPE', oneOf('not-client-type', 'NORMAL', 'MASTER', 'REPLICA', 'PUBSUB')),
          ),
          ...negatedFilters,
        ],
      },
      'no-evict': {
        summary: 'Exempt this connection from client eviction',
        complexity: 'O(1)',
        arguments: [oneOf('enabled', 'ON', 'OFF')],
      },
      'import-source': {
        summary:
          'Mark this connection as a source of imported data, which lets the connection access expired keys',
        complexity: 'O(1)',
        arguments: [oneOf('enabled', 'ON', 'OFF')],
      },
      'no-touch': {
        summary: "Stop this connection's commands from updating the LRU/LFU statistics of keys",
        complexity: 'O(1)',
        arguments: [oneOf('enabled', 'ON', 'OFF')],
      },
      pause: {
        summary: 'Pause command processing for all clients',
        complexity: 'O(1)',
        history: [['6.2.0', 'modes WRITE and ALL']],
        arguments: [integer('timeout'), since('6.2.0', optional(oneOf('mode', 'WRITE', 'ALL')))],
      },
      reply: {
        summary: 'Turn replies on or off for this connection, or skip the next reply',
        complexity: 'O(1)',
        arguments: [oneOf('action', 'ON', 'OFF', 'SKIP')],
      },
      setinfo: {
        summary: 'Set the client library name or version for this connection',
        complexity: 'O(1)',
        arguments: [
          oneOf('attr', after('LIB-NAME', string('libname')), after('LIB-VER', string('libver'))),
        ],
      },
      setname: {
        summary: 'Set the name of this connection',
        complexity: 'O(1)',
        arguments: [string('connection-name')],
      },
      unblock: {
        summary: 'Unblock a client that is waiting in a blocking command',
        complexity: 'O(log(N)), N = connections',
        arguments: [integer('client-id'), optional(oneOf('unblock-type', 'TIMEOUT', 'ERROR'))],
      },
      unpause: {
        summary: 'Resume command processing after CLIENT PAUSE',
        complexity: 'O(N), N = paused clients',
      },
    },
  },
};

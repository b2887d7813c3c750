/**
 * COMMAND DOCS entries for the server commands. Most commands with subcommands, such as CONFIG,
 * have a table of their own. The remaining commands are in `serverDocs`.
 */
import type { DocsOf } from '../../engine/command-doc.ts';
import type {
  commandlogRows,
  commandRows,
  configRows,
  debugRows,
  hotkeysRows,
  latencyRows,
  memoryRows,
  serverRows,
  slowlogRows,
} from './rows.ts';

export const commandDocs: DocsOf<typeof commandRows> = {
  command: {
    summary: 'Return details of all commands',
    complexity: 'O(N), N = commands of the server',
    subcommands: {
      count: {
        summary: 'Count the commands',
        complexity: 'O(1)',
      },
      docs: {
        summary: 'Return the documentation of commands: summary, history and arguments',
        complexity: 'O(N), N = commands requested',
        arguments: [{ name: 'command-name', type: 'string', optional: true, multiple: true }],
      },
      getkeys: {
        summary: 'Extract the keys from a command',
        complexity: 'O(N), N = arguments of the command',
        arguments: [
          { name: 'command', type: 'string' },
          { name: 'arg', type: 'string', optional: true, multiple: true },
        ],
      },
      getkeysandflags: {
        summary: 'Extract the keys and their access flags from a command',
        complexity: 'O(N), N = arguments of the command',
        arguments: [
          { name: 'command', type: 'string' },
          { name: 'arg', type: 'string', optional: true, multiple: true },
        ],
      },
      help: {
        summary: 'List the subcommands',
        complexity: 'O(1)',
      },
      info: {
        summary: 'Return details of the given commands',
        complexity: 'O(N), N = commands requested',
        history: [['7.0.0', 'without a name: all commands']],
        arguments: [{ name: 'command-name', type: 'string', optional: true, multiple: true }],
      },
      list: {
        summary: 'List the names of commands, optionally filtered',
        complexity: 'O(N), N = commands of the server',
        arguments: [
          {
            name: 'filterby',
            type: 'oneof',
            token: 'FILTERBY',
            optional: true,
            arguments: [
              { name: 'module-name', type: 'string', token: 'MODULE' },
              { name: 'category', type: 'string', token: 'ACLCAT' },
              { name: 'pattern', type: 'pattern', token: 'PATTERN' },
            ],
          },
        ],
      },
    },
  },
};

export const configDocs: DocsOf<typeof configRows> = {
  config: {
    summary: 'Read, change and persist the configuration',
    complexity: 'Depends on the subcommand',
    subcommands: {
      get: {
        summary: 'Return the values of the directives that match glob patterns',
        complexity: 'O(N), N = patterns',
        history: [['7.0.0', 'accepts several patterns']],
        arguments: [{ name: 'parameter', type: 'string', multiple: true }],
      },
      help: {
        summary: 'List the subcommands',
        complexity: 'O(1)',
      },
      resetstat: {
        summary: 'Reset the statistics reported by INFO',
        complexity: 'O(1)',
      },
      rewrite: {
        summary: 'Write the running configuration back to its file',
        complexity: 'O(1)',
      },
      set: {
        summary: 'Atomically change directives at run time',
        complexity: 'O(N), N = directives',
        history: [['7.0.0', 'accepts several directives']],
        arguments: [
          {
            name: 'data',
            type: 'block',
            multiple: true,
            arguments: [
              { name: 'parameter', type: 'string' },
              { name: 'value', type: 'string' },
            ],
          },
        ],
      },
    },
  },
};

export const debugDocs: DocsOf<typeof debugRows> = {
  debug: {
    summary: 'Debugging and testing commands',
    complexity: 'Depends on the subcommand',
  },
};

export const hotkeysDocs: DocsOf<typeof hotkeysRows> = {
  hotkeys: {
    summary: 'Find the keys that use the most CPU time and network traffic',
    complexity: 'Depends on the subcommand',
    subcommands: {
      get: {
        summary: 'Return the hot keys found by the current or last tracking session',
        complexity: 'O(K), K = keys returned',
      },
      help: {
        summary: 'List the subcommands',
        complexity: 'O(1)',
      },
      reset: {
        summary: 'Discard the results of a stopped tracking session',
        complexity: 'O(1)',
      },
      start: {
        summary: 'Start tracking hot keys',
        complexity: 'O(1)',
        arguments: [
          {
            name: 'metrics',
            type: 'block',
            token: 'METRICS',
            arguments: [
              { name: 'count', type: 'integer' },
              { name: 'cpu', type: 'pure-token', token: 'CPU', optional: true },
              { name: 'net', type: 'pure-token', token: 'NET', optional: true },
            ],
          },
          { name: 'k', type: 'integer', token: 'COUNT', optional: true },
          { name: 'seconds', type: 'integer', token: 'DURATION', optional: true },
          { name: 'ratio', type: 'integer', token: 'SAMPLE', optional: true },
          {
            name: 'slots',
            type: 'block',
            token: 'SLOTS',
            optional: true,
            arguments: [
              { name: 'count', type: 'integer' },
              { name: 'slot', type: 'integer', multiple: true },
            ],
          },
        ],
      },
      stop: {
        summary: 'Stop tracking hot keys and keep the results',
        complexity: 'O(1)',
      },
    },
  },
};

export const latencyDocs: DocsOf<typeof latencyRows> = {
  latency: {
    summary: 'Diagnose latency problems',
    complexity: 'Depends on the subcommand',
    subcommands: {
      doctor: {
        summary: 'Return a human-readable latency report',
        complexity: 'O(1)',
      },
      graph: {
        summary: "Return an ASCII graph of an event's latency spikes",
        complexity: 'O(1)',
        arguments: [{ name: 'event', type: 'string' }],
      },
      help: {
        summary: 'List the subcommands',
        complexity: 'O(1)',
      },
      histogram: {
        summary: 'Return cumulative latency histograms of commands',
        complexity: 'O(N), N = commands with statistics',
        arguments: [{ name: 'command', type: 'string', optional: true, multiple: true }],
      },
      history: {
        summary: 'Return the timestamped latency samples of an event',
        complexity: 'O(1)',
        arguments: [{ name: 'event', type: 'string' }],
      },
      latest: {
        summary: 'Return the latest and the maximum latency of each event',
        complexity: 'O(1)',
      },
      reset: {
        summary: 'Reset the latency samples of the given events, or of all events if none is given',
        complexity: 'O(1)',
        arguments: [{ name: 'event', type: 'string', optional: true, multiple: true }],
      },
    },
  },
};

export const memoryDocs: DocsOf<typeof memoryRows> = {
  memory: {
    summary: 'Diagnose memory usage',
    complexity: 'Depends on the subcommand',
    subcommands: {
      doctor: {
        summary: 'Return a human-readable memory report',
        complexity: 'O(1)',
      },
      help: {
        summary: 'List the subcommands',
        complexity: 'O(1)',
      },
      'malloc-stats': {
        summary: "Return the allocator's statistics",
        complexity: 'Depends on how much memory is in use',
      },
      purge: {
        summary: 'Release unused memory to the operating system',
        complexity: 'Depends on how much memory is in use',
      },
      stats: {
        summary: 'Return a breakdown of memory usage',
        complexity: 'O(1)',
      },
      usage: {
        summary: 'Estimate the memory usage of a key in bytes',
        complexity: 'O(N), N = samples',
        arguments: [
          { name: 'key', type: 'key', keySpec: 0 },
          { name: 'count', type: 'integer', token: 'SAMPLES', optional: true },
        ],
      },
    },
  },
};

const logType = {
  name: 'type',
  type: 'oneof',
  arguments: [
    { name: 'slow', type: 'pure-token', token: 'SLOW' },
    { name: 'large-request', type: 'pure-token', token: 'LARGE-REQUEST' },
    { name: 'large-reply', type: 'pure-token', token: 'LARGE-REPLY' },
  ],
} as const;

export const commandlogDocs: DocsOf<typeof commandlogRows> = {
  commandlog: {
    summary: 'Inspect the logs of slow commands, large requests and large replies',
    complexity: 'Depends on the subcommand',
    subcommands: {
      get: {
        summary: 'Return the newest entries of a command log',
        complexity: 'O(N), N = entries returned',
        arguments: [{ name: 'count', type: 'integer' }, logType],
      },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      len: {
        summary: 'Return the number of entries in a command log',
        complexity: 'O(1)',
        arguments: [logType],
      },
      reset: {
        summary: 'Clear a command log',
        complexity: 'O(N), N = entries',
        arguments: [logType],
      },
    },
  },
};

export const slowlogDocs: DocsOf<typeof slowlogRows> = {
  slowlog: {
    summary: 'Inspect the slow log',
    complexity: 'Depends on the subcommand',
    subcommands: {
      get: {
        summary: 'Return the newest entries of the slow log',
        complexity: 'O(N), N = entries returned',
        history: [['4.0.0', 'address and name of the client']],
        arguments: [{ name: 'count', type: 'integer', optional: true }],
      },
      help: {
        summary: 'List the subcommands',
        complexity: 'O(1)',
      },
      len: {
        summary: 'Return the number of entries in the slow log',
        complexity: 'O(1)',
      },
      reset: {
        summary: 'Clear the slow log',
        complexity: 'O(N), N = entries',
      },
    },
  },
};

export const serverDocs: DocsOf<typeof serverRows> = {
  bgsave: {
    summary: 'Save the data set to an RDB file in the background',
    complexity: 'O(1)',
    history: [
      ['3.2.2', 'SCHEDULE'],
      ['8.1.0', 'CANCEL'],
    ],
    arguments: [
      { name: 'schedule', type: 'pure-token', token: 'SCHEDULE', since: '3.2.2', optional: true },
      { name: 'cancel', type: 'pure-token', token: 'CANCEL', since: '8.1.0', optional: true },
    ],
  },
  dbsize: {
    summary: 'Return the number of keys in the database',
    complexity: 'O(1)',
  },
  flushall: {
    summary: 'Delete all keys from all databases',
    complexity: 'O(N), N = keys in all databases',
    history: [
      ['4.0.0', 'option ASYNC'],
      ['6.2.0', 'option SYNC'],
    ],
    arguments: [
      {
        name: 'flush-type',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'async', type: 'pure-token', token: 'ASYNC', since: '4.0.0' },
          { name: 'sync', type: 'pure-token', token: 'SYNC', since: '6.2.0' },
        ],
      },
    ],
  },
  flushdb: {
    summary: 'Delete all keys from the current database',
    complexity: 'O(N), N = keys in the database',
    history: [
      ['4.0.0', 'option ASYNC'],
      ['6.2.0', 'option SYNC'],
    ],
    arguments: [
      {
        name: 'flush-type',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'async', type: 'pure-token', token: 'ASYNC', since: '4.0.0' },
          { name: 'sync', type: 'pure-token', token: 'SYNC', since: '6.2.0' },
        ],
      },
    ],
  },
  bgrewriteaof: {
    summary: 'Rewrite the append-only file in the background',
    complexity: 'O(1)',
  },
  info: {
    summary: 'Return information and statistics about the server, by section',
    complexity: 'O(1)',
    history: [['7.0.0', 'accepts several sections']],
    arguments: [{ name: 'section', type: 'string', optional: true, multiple: true }],
  },
  lastsave: {
    summary: 'Return the Unix time of the last successful save',
    complexity: 'O(1)',
  },
  lolwut: {
    summary: 'Display a piece of computer art and the version',
    arguments: [{ name: 'version', type: 'integer', token: 'VERSION', optional: true }],
  },
  module: {
    summary: 'Manage modules',
    complexity: 'Depends on the subcommand',
    subcommands: {
      help: {
        summary: 'List the subcommands',
        complexity: 'O(1)',
      },
      list: {
        summary: 'List the loaded modules',
        complexity: 'O(N), N = modules',
      },
      load: {
        summary: 'Load a module; not supported',
        complexity: 'O(1)',
        arguments: [
          { name: 'path', type: 'string' },
          { name: 'arg', type: 'string', optional: true, multiple: true },
        ],
      },
      loadex: {
        summary: 'Load a module with its configuration; not supported',
        complexity: 'O(1)',
        arguments: [
          { name: 'path', type: 'string' },
          {
            name: 'configs',
            type: 'block',
            token: 'CONFIG',
            optional: true,
            multiple: true,
            multipleToken: true,
            arguments: [
              { name: 'name', type: 'string' },
              { name: 'value', type: 'string' },
            ],
          },
          { name: 'args', type: 'string', token: 'ARGS', optional: true, multiple: true },
        ],
      },
      unload: {
        summary: 'Unload a module',
        complexity: 'O(1)',
        arguments: [{ name: 'name', type: 'string' }],
      },
    },
  },
  monitor: {
    summary: 'Stream every command that the server processes',
  },
  save: {
    summary: 'Save the data set to an RDB file, blocking the server',
    complexity: 'O(N), N = keys of all databases',
  },
  shutdown: {
    summary: 'Stop the server. If save points are configured, save the data set first',
    complexity: 'O(N) when saving, N = keys in all databases; otherwise O(1)',
    history: [
      ['7.0.0', 'options NOW, FORCE and ABORT'],
      ['9.0.0', 'options SAFE and FAILOVER'],
    ],
    arguments: [
      {
        name: 'save-selector',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'nosave', type: 'pure-token', token: 'NOSAVE' },
          { name: 'save', type: 'pure-token', token: 'SAVE' },
        ],
      },
      { name: 'now', type: 'pure-token', token: 'NOW', since: '7.0.0', optional: true },
      { name: 'force', type: 'pure-token', token: 'FORCE', since: '7.0.0', optional: true },
      { name: 'safe', type: 'pure-token', token: 'SAFE', since: '9.0.0', optional: true },
      { name: 'failover', type: 'pure-token', token: 'FAILOVER', since: '9.0.0', optional: true },
      { name: 'abort', type: 'pure-token', token: 'ABORT', since: '7.0.0', optional: true },
    ],
  },
  swapdb: {
    summary: 'Swap the contents of two databases',
    complexity: 'O(N), N = clients that watch or wait for keys in either database',
    arguments: [
      { name: 'index1', type: 'integer' },
      { name: 'index2', type: 'integer' },
    ],
  },
  time: {
    summary: 'Return the server time in seconds and microseconds',
    complexity: 'O(1)',
  },
};

/**
 * COMMAND DOCS entries for the server commands. Most commands with subcommands, such as CONFIG,
 * have a table of their own. The remaining commands are in `serverDocs`.
 */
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
  pattern,
  repeated,
  since,
  string,
} from '../../engine/registry/argument-docs.ts';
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

const logType = oneOf('type', 'SLOW', 'LARGE-REQUEST', 'LARGE-REPLY');
const flushType = optional(
  oneOf('flush-type', since('4.0.0', keyword('ASYNC')), since('6.2.0', keyword('SYNC'))),
);

export const commandDocs: DocsOf<typeof commandRows> = {
  command: {
    summary: 'Return details of all commands',
    complexity: 'O(N), N = commands of the server',
    subcommands: {
      count: { summary: 'Count the commands', complexity: 'O(1)' },
      docs: {
        summary: 'Return the documentation of commands: summary, history and arguments',
        complexity: 'O(N), N = commands requested',
        arguments: [optional(multiple(string('command-name')))],
      },
      getkeys: {
        summary: 'Extract the keys from a command',
        complexity: 'O(N), N = arguments of the command',
        arguments: [string('command'), optional(multiple(string('arg')))],
      },
      getkeysandflags: {
        summary: 'Extract the keys and their access flags from a command',
        complexity: 'O(N), N = arguments of the command',
        arguments: [string('command'), optional(multiple(string('arg')))],
      },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      info: {
        summary: 'Return details of the given commands',
        complexity: 'O(N), N = commands requested',
        history: [['7.0.0', 'without a name: all commands']],
        arguments: [optional(multiple(string('command-name')))],
      },
      list: {
        summary: 'List the names of commands, optionally filtered',
        complexity: 'O(N), N = commands of the server',
        arguments: [
          option(
            'FILTERBY',
            oneOf(
              'filterby',
              after('MODULE', string('module-name')),
              after('ACLCAT', string('category')),
              after('PATTERN', pattern('pattern')),
            ),
          ),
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
        arguments: [multiple(string('parameter'))],
      },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      resetstat: { summary: 'Reset the statistics reported by INFO', complexity: 'O(1)' },
      rewrite: { summary: 'Write the running configuration back to its file', complexity: 'O(1)' },
      set: {
        summary: 'Atomically change directives at run time',
        complexity: 'O(N), N = directives',
        history: [['7.0.0', 'accepts several directives']],
        arguments: [multiple(block('data', string('parameter'), string('value')))],
      },
    },
  },
};

export const debugDocs: DocsOf<typeof debugRows> = {
  debug: { summary: 'Debugging and testing commands', complexity: 'Depends on the subcommand' },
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
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      reset: { summary: 'Discard the results of a stopped tracking session', complexity: 'O(1)' },
      start: {
        summary: 'Start tracking hot keys',
        complexity: 'O(1)',
        arguments: [
          after('METRICS', block('metrics', integer('count'), flag('CPU'), flag('NET'))),
          option('COUNT', integer('k')),
          option('DURATION', integer('seconds')),
          option('SAMPLE', integer('ratio')),
          option('SLOTS', block('slots', integer('count'), multiple(integer('slot')))),
        ],
      },
      stop: { summary: 'Stop tracking hot keys and keep the results', complexity: 'O(1)' },
    },
  },
};

export const latencyDocs: DocsOf<typeof latencyRows> = {
  latency: {
    summary: 'Diagnose latency problems',
    complexity: 'Depends on the subcommand',
    subcommands: {
      doctor: { summary: 'Return a human-readable latency report', complexity: 'O(1)' },
      graph: {
        summary: "Return an ASCII graph of an event's latency spikes",
        complexity: 'O(1)',
        arguments: [string('event')],
      },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      histogram: {
        summary: 'Return cumulative latency histograms of commands',
        complexity: 'O(N), N = commands with statistics',
        arguments: [optional(multiple(string('command')))],
      },
      history: {
        summary: 'Return the timestamped latency samples of an event',
        complexity: 'O(1)',
        arguments: [string('event')],
      },
      latest: {
        summary: 'Return the latest and the maximum latency of each event',
        complexity: 'O(1)',
      },
      reset: {
        summary: 'Reset the latency samples of the given events, or of all events if none is given',
        complexity: 'O(1)',
        arguments: [optional(multiple(string('event')))],
      },
    },
  },
};

export const memoryDocs: DocsOf<typeof memoryRows> = {
  memory: {
    summary: 'Diagnose memory usage',
    complexity: 'Depends on the subcommand',
    subcommands: {
      doctor: { summary: 'Return a human-readable memory report', complexity: 'O(1)' },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      'malloc-stats': {
        summary: "Return the allocator's statistics",
        complexity: 'Depends on how much memory is in use',
      },
      purge: {
        summary: 'Release unused memory to the operating system',
        complexity: 'Depends on how much memory is in use',
      },
      stats: { summary: 'Return a breakdown of memory usage', complexity: 'O(1)' },
      usage: {
        summary: 'Estimate the memory usage of a key in bytes',
        complexity: 'O(N), N = samples',
        arguments: [key(), option('SAMPLES', integer('count'))],
      },
    },
  },
};

export const commandlogDocs: DocsOf<typeof commandlogRows> = {
  commandlog: {
    summary: 'Inspect the logs of slow commands, large requests and large replies',
    complexity: 'Depends on the subcommand',
    subcommands: {
      get: {
        summary: 'Return the newest entries of a command log',
        complexity: 'O(N), N = entries returned',
        arguments: [integer('count'), logType],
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
        arguments: [optional(integer('count'))],
      },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      len: { summary: 'Return the number of entries in the slow log', complexity: 'O(1)' },
      reset: { summary: 'Clear the slow log', complexity: 'O(N), N = entries' },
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
    arguments: [since('3.2.2', flag('SCHEDULE')), since('8.1.0', flag('CANCEL'))],
  },
  dbsize: { summary: 'Return the number of keys in the database', complexity: 'O(1)' },
  flushall: {
    summary: 'Delete all keys from all databases',
    complexity: 'O(N), N = keys in all databases',
    history: [
      ['4.0.0', 'option ASYNC'],
      ['6.2.0', 'option SYNC'],
    ],
    arguments: [flushType],
  },
  flushdb: {
    summary: 'Delete all keys from the current database',
    complexity: 'O(N), N = keys in the database',
    history: [
      ['4.0.0', 'option ASYNC'],
      ['6.2.0', 'option SYNC'],
    ],
    arguments: [flushType],
  },
  bgrewriteaof: { summary: 'Rewrite the append-only file in the background', complexity: 'O(1)' },
  info: {
    summary: 'Return information and statistics about the server, by section',
    complexity: 'O(1)',
    history: [['7.0.0', 'accepts several sections']],
    arguments: [optional(multiple(string('section')))],
  },
  lastsave: { summary: 'Return the Unix time of the last successful save', complexity: 'O(1)' },
  lolwut: {
    summary: 'Display a piece of computer art and the version',
    arguments: [option('VERSION', integer('version'))],
  },
  module: {
    summary: 'Manage modules',
    complexity: 'Depends on the subcommand',
    subcommands: {
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      list: { summary: 'List the loaded modules', complexity: 'O(N), N = modules' },
      load: {
        summary: 'Load a module; not supported',
        complexity: 'O(1)',
        arguments: [string('path'), optional(multiple(string('arg')))],
      },
      loadex: {
        summary: 'Load a module with its configuration; not supported',
        complexity: 'O(1)',
        arguments: [
          string('path'),
          optional(repeated(after('CONFIG', block('configs', string('name'), string('value'))))),
          option('ARGS', multiple(string('args'))),
        ],
      },
      unload: { summary: 'Unload a module', complexity: 'O(1)', arguments: [string('name')] },
    },
  },
  monitor: { summary: 'Stream every command that the server processes' },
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
      optional(oneOf('save-selector', 'NOSAVE', 'SAVE')),
      since('7.0.0', flag('NOW')),
      since('7.0.0', flag('FORCE')),
      since('9.0.0', flag('SAFE')),
      since('9.0.0', flag('FAILOVER')),
      since('7.0.0', flag('ABORT')),
    ],
  },
  swapdb: {
    summary: 'Swap the contents of two databases',
    complexity: 'O(N), N = clients that watch or wait for keys in either database',
    arguments: [integer('index1'), integer('index2')],
  },
  time: { summary: 'Return the server time in seconds and microseconds', complexity: 'O(1)' },
};

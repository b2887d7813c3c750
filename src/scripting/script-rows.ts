/**
 * Command table metadata (such as arity, flags and ACL categories) and COMMAND DOCS text for the
 * EVAL commands and SCRIPT.
 */
import type { CommandRows } from '../engine/command.ts';
import type { ArgumentDoc, CommandDoc, DocsOf } from '../engine/command-doc.ts';
import { countedKeys, noted } from '../engine/registry/key-specs.ts';

const unknownKeyUseNote =
  'We cannot tell how the keys will be used so we assume the worst, RW and UPDATE';
const evalFlags = 'noscript stale skip_monitor may_replicate no_mandatory_keys';
const readFlags = 'readonly noscript stale skip_monitor no_mandatory_keys';
const common = { arity: -3, group: 'scripting', categories: 'scripting' } as const;
const writeKeys = countedKeys(2, 'RW access update');
const readKeys = countedKeys(2, 'RO access');

export const scriptRows = {
  eval: {
    ...common,
    flags: evalFlags,
    keys: [noted(writeKeys, unknownKeyUseNote)],
    since: '2.6.0',
  },
  evalsha: { ...common, flags: evalFlags, keys: [writeKeys], since: '2.6.0' },
  eval_ro: {
    ...common,
    flags: readFlags,
    keys: [noted(readKeys, 'We cannot tell how the keys will be used so we assume the worst, RO')],
    since: '7.0.0',
  },
  evalsha_ro: { ...common, flags: readFlags, keys: [readKeys], since: '7.0.0' },
  script: {
    arity: -2,
    flags: '',
    group: 'scripting',
    categories: '',
    since: '2.6.0',
    subcommands: {
      debug: {
        arity: 3,
        flags: 'noscript',
        categories: 'scripting',
        since: '3.2.0',
        traits: 'unlogged',
      },
      exists: {
        arity: -3,
        flags: 'noscript',
        categories: 'scripting',
        since: '2.6.0',
        tips: ['request_policy:all_shards', 'response_policy:agg_logical_and'],
      },
      flush: {
        arity: -2,
        flags: 'noscript',
        categories: 'scripting',
        since: '2.6.0',
        tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      },
      help: { arity: 2, flags: 'loading stale', categories: 'scripting', since: '5.0.0' },
      kill: {
        arity: 2,
        flags: 'noscript allow_busy',
        traits: 'kills_script',
        categories: 'scripting',
        since: '2.6.0',
        tips: ['request_policy:all_shards', 'response_policy:one_succeeded'],
      },
      show: {
        arity: 3,
        flags: 'noscript',
        categories: 'scripting',
        since: '8.0.0',
      },
      load: {
        arity: 3,
        flags: 'noscript stale',
        categories: 'scripting',
        since: '2.6.0',
        tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      },
    },
  },
} as const satisfies CommandRows;

export const callArguments: readonly ArgumentDoc[] = [
  { name: 'numkeys', type: 'integer' },
  { name: 'key', type: 'key', keySpec: 0, optional: true, multiple: true },
  { name: 'arg', type: 'string', optional: true, multiple: true },
];

function evalDoc(summary: string, what: string): CommandDoc {
  return {
    summary,
    complexity: 'Depends on the script',
    arguments: [{ name: what, type: 'string' }, ...callArguments],
  };
}

export const flushType: ArgumentDoc = {
  name: 'flush-type',
  type: 'oneof',
  optional: true,
  arguments: [
    { name: 'async', type: 'pure-token', token: 'ASYNC' },
    { name: 'sync', type: 'pure-token', token: 'SYNC' },
  ],
};

export const scriptDocs: DocsOf<typeof scriptRows> = {
  eval: evalDoc('Run a Lua script', 'script'),
  evalsha: evalDoc('Run a cached script by its SHA-1 digest', 'sha1'),
  eval_ro: evalDoc('Run a read-only Lua script', 'script'),
  evalsha_ro: evalDoc('Run a cached read-only script by its SHA-1 digest', 'sha1'),
  script: {
    summary: 'Manage the script cache',
    complexity: 'Depends on the subcommand',
    subcommands: {
      debug: {
        summary: 'Set the script debugging mode of this connection',
        complexity: 'O(1)',
        arguments: [
          {
            name: 'mode',
            type: 'oneof',
            arguments: [
              { name: 'yes', type: 'pure-token', token: 'YES' },
              { name: 'sync', type: 'pure-token', token: 'SYNC' },
              { name: 'no', type: 'pure-token', token: 'NO' },
            ],
          },
        ],
      },
      exists: {
        summary: 'Check whether scripts are in the script cache',
        complexity: 'O(N), N = scripts requested',
        arguments: [{ name: 'sha1', type: 'string', multiple: true }],
      },
      flush: {
        summary: 'Flush the script cache',
        complexity: 'O(N), N = scripts in the cache',
        history: [['6.2.0', 'modes ASYNC and SYNC']],
        arguments: [{ ...flushType, since: '6.2.0' }],
      },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      kill: {
        summary: 'Terminate the running script if it has not written any data',
        complexity: 'O(1)',
      },
      show: {
        summary: 'Return the source code of a cached script',
        complexity: 'O(1)',
        arguments: [{ name: 'sha1', type: 'string' }],
      },
      load: {
        summary: 'Load a script into the script cache',
        complexity: 'O(N), N = bytes of the script',
        arguments: [{ name: 'script', type: 'string' }],
      },
    },
  },
};

/**
 * Command table metadata (such as arity, flags and ACL categories) and COMMAND DOCS text for FCALL
 * and FUNCTION.
 */
import type { CommandRows } from '../engine/command.ts';
import type { DocsOf } from '../engine/command-doc.ts';
import { countedKeys, noted } from '../engine/registry/key-specs.ts';
import { callArguments, flushType } from './script-rows.ts';

const unknownKeyUseNote =
  'We cannot tell how the keys will be used so we assume the worst, RW and UPDATE';
const changes = {
  categories: 'scripting',
  since: '7.0.0',
  tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
} as const;
const common = { group: 'scripting', categories: 'scripting', since: '7.0.0' } as const;

export const functionRows = {
  fcall: {
    ...common,
    arity: -3,
    flags: 'noscript stale skip_monitor may_replicate no_mandatory_keys',
    keys: [noted(countedKeys(2, 'RW access update'), unknownKeyUseNote)],
  },
  fcall_ro: {
    ...common,
    arity: -3,
    flags: 'readonly noscript stale skip_monitor no_mandatory_keys',
    keys: [noted(countedKeys(2, 'RO access'), unknownKeyUseNote)],
  },
  function: {
    arity: -2,
    flags: '',
    group: 'scripting',
    categories: '',
    since: '7.0.0',
    subcommands: {
      delete: { ...changes, arity: 3, flags: 'write noscript', traits: 'settings' },
      dump: { arity: 2, flags: 'noscript', categories: 'scripting', since: '7.0.0' },
      flush: { ...changes, arity: -2, flags: 'write noscript', traits: 'settings' },
      help: { arity: 2, flags: 'loading stale', categories: 'scripting', since: '7.0.0' },
      kill: {
        arity: 2,
        flags: 'noscript allow_busy',
        traits: 'kills_script',
        categories: 'scripting',
        since: '7.0.0',
        tips: ['request_policy:all_shards', 'response_policy:one_succeeded'],
      },
      list: {
        arity: -2,
        flags: 'noscript',
        categories: 'scripting',
        since: '7.0.0',
        tips: ['nondeterministic_output_order'],
      },
      load: { ...changes, arity: -3, flags: 'write denyoom noscript', traits: 'settings' },
      restore: { ...changes, arity: -3, flags: 'write denyoom noscript', traits: 'settings' },
      stats: {
        arity: 2,
        flags: 'noscript allow_busy',
        categories: 'scripting',
        since: '7.0.0',
        tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
      },
    },
  },
} as const satisfies CommandRows;

export const functionDocs: DocsOf<typeof functionRows> = {
  fcall: {
    summary: 'Call a function',
    complexity: 'Depends on the function',
    arguments: [{ name: 'function', type: 'string' }, ...callArguments],
  },
  fcall_ro: {
    summary: 'Call a read-only function',
    complexity: 'Depends on the function',
    arguments: [{ name: 'function', type: 'string' }, ...callArguments],
  },
  function: {
    summary: 'Manage function libraries',
    complexity: 'Depends on the subcommand',
    subcommands: {
      delete: {
        summary: 'Delete a library and its functions',
        complexity: 'O(1)',
        arguments: [{ name: 'library-name', type: 'string' }],
      },
      dump: { summary: 'Serialize all libraries', complexity: 'O(N), N = functions' },
      flush: {
        summary: 'Delete all libraries',
        complexity: 'O(N), N = functions deleted',
        arguments: [flushType],
      },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      kill: {
        summary: 'Terminate the running function if it has not written any data',
        complexity: 'O(1)',
      },
      list: {
        summary: 'List the libraries and their functions',
        complexity: 'O(N), N = functions',
        arguments: [
          { name: 'library-name-pattern', type: 'string', token: 'LIBRARYNAME', optional: true },
          { name: 'withcode', type: 'pure-token', token: 'WITHCODE', optional: true },
        ],
      },
      load: {
        summary: 'Load a library from its source code',
        complexity: 'O(1), excluding compilation',
        arguments: [
          { name: 'replace', type: 'pure-token', token: 'REPLACE', optional: true },
          { name: 'function-code', type: 'string' },
        ],
      },
      restore: {
        summary: 'Restore libraries from a FUNCTION DUMP payload',
        complexity: 'O(N), N = functions in the payload',
        arguments: [
          { name: 'serialized-value', type: 'string' },
          {
            name: 'policy',
            type: 'oneof',
            optional: true,
            arguments: [
              { name: 'flush', type: 'pure-token', token: 'FLUSH' },
              { name: 'append', type: 'pure-token', token: 'APPEND' },
              { name: 'replace', type: 'pure-token', token: 'REPLACE' },
            ],
          },
        ],
      },
      stats: {
        summary: 'Return information about the running function and the loaded libraries',
        complexity: 'O(1)',
      },
    },
  },
};

/** Command table rows for FCALL and FUNCTION. */
import type { CommandRows } from '../engine/command.ts';
import { countedKeys, noted } from '../engine/registry/key-specs.ts';
import { rowBuilder } from '../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'scripting', categories: 'scripting' });
const unknownKeyUseNote =
  'We cannot tell how the keys will be used so we assume the worst, RW and UPDATE';

export const functionRows = {
  fcall: row(-3, 'noscript stale skip_monitor may_replicate no_mandatory_keys', {
    since: '7.0.0',
    keys: [noted(countedKeys(2, 'RW access update'), unknownKeyUseNote)],
  }),
  fcall_ro: row(-3, 'readonly noscript stale skip_monitor no_mandatory_keys', {
    since: '7.0.0',
    keys: [noted(countedKeys(2, 'RO access'), unknownKeyUseNote)],
  }),
  function: {
    ...row(-2, '', { since: '7.0.0', categories: '' }),
    subcommands: {
      delete: row(3, 'write noscript', {
        since: '7.0.0',
        traits: 'settings',
        tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
      }),
      dump: row(2, 'noscript', { since: '7.0.0' }),
      flush: row(-2, 'write noscript', {
        since: '7.0.0',
        traits: 'settings',
        tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
      }),
      help: row(2, 'loading stale', { since: '7.0.0' }),
      kill: row(2, 'noscript allow_busy', {
        since: '7.0.0',
        traits: 'kills_script',
        tips: ['request_policy:all_shards', 'response_policy:one_succeeded'],
      }),
      list: row(-2, 'noscript', { since: '7.0.0', tips: ['nondeterministic_output_order'] }),
      load: row(-3, 'write denyoom noscript', {
        since: '7.0.0',
        traits: 'settings',
        tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
      }),
      restore: row(-3, 'write denyoom noscript', {
        since: '7.0.0',
        traits: 'settings',
        tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
      }),
      stats: row(2, 'noscript allow_busy', {
        since: '7.0.0',
        tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
      }),
    },
  },
} satisfies CommandRows;

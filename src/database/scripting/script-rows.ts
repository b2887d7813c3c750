/** Command table rows for the EVAL commands and SCRIPT. */
import type { CommandRows } from '../engine/command.ts';
import { countedKeys, noted } from '../engine/registry/key-specs.ts';
import { rowBuilder } from '../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'scripting', categories: 'scripting' });

export const scriptRows = {
  eval: row(-3, 'noscript stale skip_monitor may_replicate no_mandatory_keys', {
    since: '2.6.0',
    keys: [
      noted(
        countedKeys(2, 'RW access update'),
        'We cannot tell how the keys will be used so we assume the worst, RW and UPDATE',
      ),
    ],
  }),
  evalsha: row(-3, 'noscript stale skip_monitor may_replicate no_mandatory_keys', {
    since: '2.6.0',
    keys: [countedKeys(2, 'RW access update')],
  }),
  eval_ro: row(-3, 'readonly noscript stale skip_monitor no_mandatory_keys', {
    since: '7.0.0',
    keys: [
      noted(
        countedKeys(2, 'RO access'),
        'We cannot tell how the keys will be used so we assume the worst, RO',
      ),
    ],
  }),
  evalsha_ro: row(-3, 'readonly noscript stale skip_monitor no_mandatory_keys', {
    since: '7.0.0',
    keys: [countedKeys(2, 'RO access')],
  }),
  script: {
    ...row(-2, '', { since: '2.6.0', categories: '' }),
    subcommands: {
      debug: row(3, 'noscript', { since: '3.2.0', traits: 'unlogged' }),
      exists: row(-3, 'noscript', {
        since: '2.6.0',
        tips: ['request_policy:all_shards', 'response_policy:agg_logical_and'],
      }),
      flush: row(-2, 'noscript', {
        since: '2.6.0',
        tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      }),
      help: row(2, 'loading stale', { since: '5.0.0' }),
      kill: row(2, 'noscript allow_busy', {
        since: '2.6.0',
        traits: 'kills_script',
        tips: ['request_policy:all_shards', 'response_policy:one_succeeded'],
      }),
      show: row(3, 'noscript', { since: '8.0.0' }),
      load: row(3, 'noscript stale', {
        since: '2.6.0',
        tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      }),
    },
  },
} satisfies CommandRows;

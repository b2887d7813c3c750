/**
 * Command table rows for the Pub/Sub commands: arity, flags, key specs and ACL categories. Shard
 * channels have key specs with the `not_key` flag, so that a cluster routes them like keys although
 * they are not keys.
 */
import type { CommandRows } from '../../engine/command.ts';
import { keysFrom } from '../../engine/registry/key-specs.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'pubsub' });

export const pubsubRows = {
  psubscribe: row(-2, 'pubsub noscript loading stale sentinel', {
    since: '2.0.0',
    traits: 'discovery',
  }),
  publish: row(3, 'pubsub loading stale fast may_replicate sentinel', { since: '2.0.0' }),
  pubsub: {
    ...row(-2, '', { since: '2.8.0' }),
    subcommands: {
      channels: row(-2, 'pubsub loading stale', { since: '2.8.0' }),
      help: row(2, 'loading stale', { since: '6.2.0' }),
      numpat: row(2, 'pubsub loading stale', { since: '2.8.0' }),
      numsub: row(-2, 'pubsub loading stale', { since: '2.8.0' }),
      shardchannels: row(-2, 'pubsub loading stale', { since: '7.0.0' }),
      shardnumsub: row(-2, 'pubsub loading stale', { since: '7.0.0' }),
    },
  },
  punsubscribe: row(-1, 'pubsub noscript loading stale sentinel', {
    since: '2.0.0',
    traits: 'discovery',
  }),
  spublish: row(3, 'pubsub loading stale fast may_replicate', { since: '7.0.0', key: 'not_key' }),
  ssubscribe: row(-2, 'pubsub noscript loading stale', {
    since: '7.0.0',
    keys: [keysFrom(1, 'not_key')],
  }),
  subscribe: row(-2, 'pubsub noscript loading stale sentinel', {
    since: '2.0.0',
    traits: 'discovery',
  }),
  sunsubscribe: row(-1, 'pubsub noscript loading stale', {
    since: '7.0.0',
    keys: [keysFrom(1, 'not_key')],
  }),
  unsubscribe: row(-1, 'pubsub noscript loading stale sentinel', {
    since: '2.0.0',
    traits: 'discovery',
  }),
} satisfies CommandRows;

/** Command table rows for the connection commands and CLIENT: arity, flags and ACL categories. */
import type { CommandRows } from '../../engine/command.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'connection', categories: 'connection' });

export const clientRows = {
  client: {
    ...row(-2, 'sentinel', { since: '2.4.0', categories: '' }),
    subcommands: {
      caching: row(3, 'noscript loading stale sentinel', { since: '6.0.0' }),
      capa: row(-3, 'noscript loading stale', { since: '8.0.0' }),
      getredir: row(2, 'noscript loading stale sentinel', { since: '6.0.0' }),
      tracking: row(-3, 'noscript loading stale sentinel', { since: '6.0.0' }),
      trackinginfo: row(2, 'noscript loading stale sentinel', { since: '6.2.0' }),
      getname: row(2, 'noscript loading stale sentinel', {
        since: '2.6.9',
        traits: 'on_session discovery',
      }),
      help: row(2, 'loading stale sentinel', { since: '5.0.0' }),
      id: row(2, 'noscript loading stale sentinel', { since: '5.0.0', traits: 'login discovery' }),
      info: row(2, 'noscript loading stale sentinel', {
        since: '6.2.0',
        tips: ['nondeterministic_output'],
      }),
      kill: row(-3, 'admin noscript loading stale sentinel', { since: '2.4.0' }),
      list: row(-2, 'admin noscript loading stale sentinel', {
        since: '2.4.0',
        tips: ['nondeterministic_output'],
      }),
      'no-evict': row(3, 'admin noscript loading stale sentinel', { since: '7.0.0' }),
      'import-source': row(3, 'noscript loading stale', { since: '8.1.0' }),
      'no-touch': row(3, 'noscript loading stale', { since: '7.2.0' }),
      pause: row(-3, 'admin noscript loading stale sentinel', { since: '3.0.0' }),
      reply: row(3, 'noscript loading stale sentinel', { since: '3.2.0', traits: 'unrefusable' }),
      setinfo: row(4, 'noscript loading stale sentinel', {
        since: '7.2.0',
        traits: 'on_session discovery',
        tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      }),
      setname: row(3, 'noscript loading stale sentinel', {
        since: '2.6.9',
        traits: 'login discovery',
        tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      }),
      unblock: row(-3, 'admin noscript loading stale sentinel', { since: '5.0.0' }),
      unpause: row(2, 'admin noscript loading stale sentinel', { since: '6.2.0' }),
    },
  },
} satisfies CommandRows;

export const connectionRows = {
  auth: row(-2, 'noscript loading stale fast no_auth allow_busy sentinel', {
    since: '1.0.0',
    traits: 'login discovery',
  }),
  echo: row(2, 'loading stale fast', { since: '1.0.0', traits: 'on_session' }),
  hello: row(-1, 'noscript loading stale fast no_auth allow_busy sentinel', {
    since: '6.0.0',
    traits: 'login discovery',
  }),
  ping: row(-1, 'fast sentinel', {
    since: '1.0.0',
    traits: 'on_session discovery',
    tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
  }),
  quit: row(-1, 'noscript loading stale fast no_auth allow_busy', {
    since: '1.0.0',
    traits: 'on_member discovery unrefusable',
    deprecatedSince: '7.2.0',
    replacedBy: 'closing the connection',
  }),
  reset: row(1, 'noscript loading stale fast no_auth allow_busy', {
    since: '6.2.0',
    traits: 'unrefusable',
  }),
  select: row(2, 'loading stale fast', { since: '1.0.0', traits: 'on_session' }),
} satisfies CommandRows;

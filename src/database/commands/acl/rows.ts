/** Command table rows for ACL and its subcommands: arity, flags and ACL categories. */
import type { CommandRows } from '../../engine/command.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'server' });

export const aclRows = {
  acl: {
    ...row(-2, 'sentinel', { since: '6.0.0', traits: 'repairs' }),
    subcommands: {
      cat: row(-2, 'noscript loading stale sentinel', { since: '6.0.0' }),
      delrole: row(-3, 'admin noscript loading stale sentinel', {
        since: '9.2.0',
        traits: 'settings',
        tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      }),
      deluser: row(-3, 'admin noscript loading stale sentinel', {
        since: '6.0.0',
        traits: 'settings',
        tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      }),
      dryrun: row(-4, 'admin noscript loading stale sentinel', { since: '7.0.0' }),
      genpass: row(-2, 'noscript loading stale sentinel', { since: '6.0.0' }),
      getrole: row(3, 'admin noscript loading stale sentinel', { since: '9.2.0' }),
      getuser: row(3, 'admin noscript loading stale sentinel', { since: '6.0.0' }),
      help: row(2, 'loading stale sentinel', { since: '6.0.0' }),
      list: row(2, 'admin noscript loading stale sentinel', { since: '6.0.0' }),
      load: row(2, 'admin noscript loading stale sentinel', { since: '6.0.0', traits: 'settings' }),
      log: row(-2, 'admin noscript loading stale sentinel', { since: '6.0.0', traits: 'on_group' }),
      roles: row(2, 'admin noscript loading stale sentinel', { since: '9.2.0' }),
      save: row(2, 'admin noscript loading stale sentinel', {
        since: '6.0.0',
        traits: 'on_member unlogged',
        tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      }),
      setrole: row(-3, 'admin noscript loading stale sentinel', {
        since: '9.2.0',
        traits: 'settings',
        tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      }),
      setuser: row(-3, 'admin noscript loading stale sentinel', {
        since: '6.0.0',
        traits: 'settings',
        tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      }),
      users: row(2, 'admin noscript loading stale sentinel', { since: '6.0.0' }),
      whoami: row(2, 'noscript loading stale sentinel', { since: '6.0.0' }),
    },
  },
} satisfies CommandRows;

/** Command table rows for ACL and its subcommands: arity, flags and ACL categories. */
import type { CommandRows, SubcommandRow } from '../../engine/command.ts';

function subcommand(arity: number, flags: string, since = '6.0.0'): SubcommandRow {
  return { arity, flags: `${flags} loading stale sentinel`, categories: '', since };
}

const everywhere = {
  ...subcommand(2, 'admin noscript'),
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
};

export const aclRows = {
  acl: {
    arity: -2,
    flags: 'sentinel',
    traits: 'repairs',
    group: 'server',
    categories: '',
    since: '6.0.0',
    subcommands: {
      cat: subcommand(-2, 'noscript'),
      delrole: { ...everywhere, arity: -3, since: '9.2.0', traits: 'settings' },
      deluser: { ...everywhere, arity: -3, traits: 'settings' },
      dryrun: subcommand(-4, 'admin noscript', '7.0.0'),
      genpass: subcommand(-2, 'noscript'),
      getrole: subcommand(3, 'admin noscript', '9.2.0'),
      getuser: subcommand(3, 'admin noscript'),
      help: subcommand(2, ''),
      list: subcommand(2, 'admin noscript'),
      load: { ...subcommand(2, 'admin noscript'), traits: 'settings' },
      log: { ...subcommand(-2, 'admin noscript'), traits: 'on_group' },
      roles: subcommand(2, 'admin noscript', '9.2.0'),
      save: { ...everywhere, traits: 'on_member unlogged' },
      setrole: { ...everywhere, arity: -3, since: '9.2.0', traits: 'settings' },
      setuser: { ...everywhere, arity: -3, traits: 'settings' },
      users: subcommand(2, 'admin noscript'),
      whoami: subcommand(2, 'noscript'),
    },
  },
} as const satisfies CommandRows;

/** COMMAND DOCS entries for ACL and its subcommands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import { integer, multiple, oneOf, optional, string } from '../../engine/registry/argument-docs.ts';
import type { aclRows } from './rows.ts';

export const aclDocs: DocsOf<typeof aclRows> = {
  acl: {
    summary: 'Manage users and their permissions',
    complexity: 'Depends on the subcommand',
    subcommands: {
      cat: {
        summary: 'List the command categories, or the commands in a category',
        complexity: 'O(1)',
        arguments: [optional(string('category'))],
      },
      delrole: {
        summary: 'Delete roles that no user has',
        complexity: 'O(N) for each role, N = users',
        arguments: [multiple(string('role'))],
      },
      deluser: {
        summary: 'Delete users and close their connections',
        complexity: 'O(1) for each user',
        arguments: [multiple(string('username'))],
      },
      dryrun: {
        summary: 'Check whether a user is allowed to run a command, without running the command',
        complexity: 'O(1)',
        arguments: [string('username'), string('command'), optional(multiple(string('arg')))],
      },
      genpass: {
        summary: 'Generate a secure random password',
        complexity: 'O(1)',
        arguments: [optional(integer('bits'))],
      },
      getrole: {
        summary: 'Show the rules and the users of a role',
        complexity: 'O(N), N = rules of the role plus users',
        arguments: [string('role')],
      },
      getuser: {
        summary: 'Show the rules of a user',
        complexity: 'O(N), N = rules of the user',
        history: [
          ['6.2.0', 'Pub/Sub channel patterns'],
          ['7.0.0', 'selectors, and key patterns as text'],
        ],
        arguments: [string('username')],
      },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      list: {
        summary: 'List all users and their rules in ACL file format',
        complexity: 'O(N), N = users',
      },
      load: { summary: 'Reload the ACL file', complexity: 'O(N), N = users' },
      log: {
        summary: 'List recent authentication failures and denied commands',
        complexity: 'O(N), N = entries shown',
        history: [['7.2.0', 'entry ID and timestamps']],
        arguments: [optional(oneOf('operation', integer('count'), 'RESET'))],
      },
      roles: { summary: 'List the names of all roles', complexity: 'O(N), N = roles' },
      save: { summary: 'Write all users to the ACL file', complexity: 'O(N), N = users' },
      setrole: {
        summary: 'Create a role or modify its rules',
        complexity: 'O(N), N = rules given',
        arguments: [string('role'), optional(multiple(string('rule')))],
      },
      setuser: {
        summary: 'Create a user or modify its rules',
        complexity: 'O(N), N = rules given',
        history: [
          ['6.2.0', 'Pub/Sub channel patterns'],
          ['7.0.0', 'selectors, and patterns for reading or writing keys'],
        ],
        arguments: [string('username'), optional(multiple(string('rule')))],
      },
      users: { summary: 'List the names of all users', complexity: 'O(N), N = users' },
      whoami: { summary: 'Return the user name of this connection', complexity: 'O(1)' },
    },
  },
};

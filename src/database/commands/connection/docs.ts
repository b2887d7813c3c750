/** COMMAND DOCS entries for the connection commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import {
  block,
  integer,
  option,
  optional,
  since,
  string,
} from '../../engine/registry/argument-docs.ts';
import type { connectionRows } from './rows.ts';

export const connectionDocs: DocsOf<typeof connectionRows> = {
  auth: {
    summary: 'Authenticate with a password, or with a user name and a password',
    complexity: 'O(N), N = passwords of the user',
    history: [['6.0.0', 'user name and password']],
    arguments: [since('6.0.0', optional(string('username'))), string('password')],
  },
  echo: { summary: 'Return the given string', complexity: 'O(1)', arguments: [string('message')] },
  hello: {
    summary: 'Select the protocol version, optionally authenticate, and return server information',
    complexity: 'O(1)',
    history: [['6.2.0', 'the protocol version is optional']],
    arguments: [
      optional(
        block(
          'arguments',
          integer('protover'),
          option('AUTH', block('auth', string('username'), string('password'))),
          option('SETNAME', string('clientname')),
        ),
      ),
    ],
  },
  ping: {
    summary: 'Check that the server is responding',
    complexity: 'O(1)',
    arguments: [optional(string('message'))],
  },
  quit: { summary: 'Close the connection', complexity: 'O(1)' },
  reset: { summary: 'Reset the connection to its initial state', complexity: 'O(1)' },
  select: {
    summary: 'Select the database for this connection',
    complexity: 'O(1)',
    arguments: [integer('index')],
  },
};

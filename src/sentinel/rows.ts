/**
 * Command table metadata (such as arity, flags and ACL categories) and COMMAND DOCS text for the
 * Sentinel commands.
 */
import type { CommandRow, CommandRows, SubcommandRow } from '../engine/command.ts';
import type { ArgumentDoc, DocsOf } from '../engine/command-doc.ts';

function row<const Since extends string>(arity: number, since: Since) {
  return {
    arity,
    flags: 'admin sentinel only_sentinel',
    categories: '',
    since,
  } as const satisfies SubcommandRow;
}

export const sentinelRows = {
  sentinel: {
    ...row(-2, '2.8.4'),
    group: 'sentinel',
    subcommands: {
      ckquorum: row(3, '2.8.4'),
      config: row(-4, '6.2.0'),
      debug: row(-2, '7.0.0'),
      failover: row(3, '2.8.4'),
      flushconfig: row(2, '2.8.4'),
      'get-master-addr-by-name': row(3, '2.8.4'),
      'get-primary-addr-by-name': row(3, '8.0.0'),
      help: { ...row(2, '6.2.0'), flags: 'loading stale sentinel only_sentinel' },
      'info-cache': row(-3, '3.2.0'),
      'is-master-down-by-addr': row(6, '2.8.4'),
      'is-primary-down-by-addr': row(6, '8.0.0'),
      journal: row(-2, '0.1.0'),
      master: row(3, '2.8.4'),
      masters: row(2, '2.8.4'),
      monitor: row(6, '2.8.4'),
      myid: row(2, '6.2.0'),
      'pending-scripts': row(2, '2.8.4'),
      primaries: row(2, '8.0.0'),
      primary: row(3, '8.0.0'),
      remove: row(3, '2.8.4'),
      replicas: row(3, '5.0.0'),
      reset: row(3, '2.8.4'),
      sentinels: row(3, '2.8.4'),
      set: row(-5, '2.8.4'),
      'simulate-failure': row(-3, '3.2.0'),
      slaves: {
        ...row(3, '2.8.0'),
        docFlags: 'deprecated',
        deprecatedSince: '5.0.0',
        replacedBy: '`SENTINEL REPLICAS`',
      },
    },
  },
} as const satisfies CommandRows;

/** The metadata of the ROLE command in Sentinel mode. */
export const sentinelRoleRow = {
  arity: 1,
  flags: 'noscript loading stale fast sentinel',
  group: 'server',
  categories: 'admin dangerous',
  since: '2.8.12',
} as const satisfies CommandRow;

const downByAddress: readonly ArgumentDoc[] = [
  { name: 'ip', type: 'string' },
  { name: 'port', type: 'integer' },
  { name: 'current-epoch', type: 'integer' },
  { name: 'runid', type: 'string' },
];

const primaryName: readonly ArgumentDoc[] = [{ name: 'master-name', type: 'string' }];

export const sentinelDocs: DocsOf<typeof sentinelRows> = {
  sentinel: {
    summary: 'Query and configure a Sentinel',
    complexity: 'Depends on the subcommand',
    subcommands: {
      ckquorum: {
        summary: 'Check whether enough Sentinels are reachable for a failover',
        complexity: 'O(1)',
        arguments: primaryName,
      },
      config: {
        summary: 'Show or change settings of this Sentinel',
        complexity: 'O(N), N = parameters',
        arguments: [
          {
            name: 'action',
            type: 'oneof',
            arguments: [
              {
                name: 'set',
                type: 'block',
                token: 'SET',
                multiple: true,
                arguments: [
                  { name: 'parameter', type: 'string' },
                  { name: 'value', type: 'string' },
                ],
              },
              { name: 'parameter', type: 'string', token: 'GET', multiple: true },
            ],
          },
        ],
      },
      debug: {
        summary: 'Show or change the timing parameters of this Sentinel',
        complexity: 'O(N), N = parameters',
        arguments: [
          {
            name: 'data',
            type: 'block',
            optional: true,
            multiple: true,
            arguments: [
              { name: 'parameter', type: 'string' },
              { name: 'value', type: 'string' },
            ],
          },
        ],
      },
      failover: {
        summary: 'Force a failover without the agreement of other Sentinels',
        complexity: 'O(1)',
        arguments: primaryName,
      },
      flushconfig: { summary: 'Write the configuration file', complexity: 'O(1)' },
      'get-master-addr-by-name': {
        summary: 'Return the address of a primary',
        complexity: 'O(1)',
        arguments: primaryName,
      },
      'get-primary-addr-by-name': {
        summary: "Valkey's name for SENTINEL GET-MASTER-ADDR-BY-NAME",
        complexity: 'O(1)',
        arguments: primaryName,
      },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      'info-cache': {
        summary: 'Return the cached INFO output of primaries and their replicas',
        complexity: 'O(N), N = servers',
        arguments: [{ name: 'nodename', type: 'string', multiple: true }],
      },
      'is-master-down-by-addr': {
        summary: 'Report whether a primary is down, and vote for a failover leader',
        complexity: 'O(1)',
        arguments: downByAddress,
      },
      'is-primary-down-by-addr': {
        summary: "Valkey's name for SENTINEL IS-MASTER-DOWN-BY-ADDR",
        complexity: 'O(1)',
        arguments: downByAddress,
      },
      journal: {
        summary: 'List recent events, newest first',
        complexity: 'O(N), N = entries returned',
        arguments: [{ name: 'count', type: 'integer', optional: true }],
      },
      master: {
        summary: 'Return the state of a monitored primary',
        complexity: 'O(1)',
        arguments: primaryName,
      },
      masters: {
        summary: 'Return the state of all monitored primaries',
        complexity: 'O(N), N = primaries',
      },
      monitor: {
        summary: 'Start monitoring a primary',
        complexity: 'O(1)',
        arguments: [
          { name: 'name', type: 'string' },
          { name: 'ip', type: 'string' },
          { name: 'port', type: 'integer' },
          { name: 'quorum', type: 'integer' },
        ],
      },
      myid: { summary: 'Return the ID of this Sentinel', complexity: 'O(1)' },
      'pending-scripts': {
        summary: 'List the notification and reconfiguration scripts that are running or queued',
        complexity: 'O(1)',
      },
      primaries: {
        summary: "Valkey's name for SENTINEL MASTERS",
        complexity: 'O(N), N = primaries',
      },
      primary: {
        summary: "Valkey's name for SENTINEL MASTER",
        complexity: 'O(1)',
        arguments: primaryName,
      },
      remove: { summary: 'Stop monitoring a primary', complexity: 'O(1)', arguments: primaryName },
      replicas: {
        summary: 'List the replicas of a primary',
        complexity: 'O(N), N = replicas',
        arguments: primaryName,
      },
      reset: {
        summary: 'Reset the state of the primaries that match a pattern',
        complexity: 'O(N), N = primaries',
        arguments: [{ name: 'pattern', type: 'pattern' }],
      },
      sentinels: {
        summary: 'List the other Sentinels that monitor a primary',
        complexity: 'O(N), N = Sentinels',
        arguments: primaryName,
      },
      set: {
        summary: 'Change the settings of a primary',
        complexity: 'O(1)',
        arguments: [
          { name: 'master-name', type: 'string' },
          {
            name: 'data',
            type: 'block',
            multiple: true,
            arguments: [
              { name: 'option', type: 'string' },
              { name: 'value', type: 'string' },
            ],
          },
        ],
      },
      'simulate-failure': {
        summary: 'Simulate a crash during a failover, for testing',
        complexity: 'O(1)',
        arguments: [
          {
            name: 'mode',
            type: 'oneof',
            optional: true,
            multiple: true,
            arguments: [
              { name: 'crash-after-election', type: 'pure-token', token: 'CRASH-AFTER-ELECTION' },
              { name: 'crash-after-promotion', type: 'pure-token', token: 'CRASH-AFTER-PROMOTION' },
              { name: 'help', type: 'pure-token', token: 'HELP' },
            ],
          },
        ],
      },
      slaves: {
        summary: 'List the replicas of a primary',
        complexity: 'O(N), N = replicas',
        arguments: primaryName,
      },
    },
  },
};

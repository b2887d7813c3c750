/** COMMAND DOCS entries for the Sentinel commands. */
import type { DocsOf } from '../../database/engine/command-doc.ts';
import {
  after,
  block,
  integer,
  multiple,
  oneOf,
  optional,
  pattern,
  string,
} from '../../database/engine/registry/argument-docs.ts';
import type { sentinelRows } from './rows.ts';

export const sentinelDocs: DocsOf<typeof sentinelRows> = {
  sentinel: {
    summary: 'Query and configure a Sentinel',
    complexity: 'Depends on the subcommand',
    subcommands: {
      ckquorum: {
        summary: 'Check whether enough Sentinels are reachable for a failover',
        complexity: 'O(1)',
        arguments: [string('master-name')],
      },
      config: {
        summary: 'Show or change settings of this Sentinel',
        complexity: 'O(N), N = parameters',
        arguments: [
          oneOf(
            'action',
            after('SET', multiple(block('set', string('parameter'), string('value')))),
            after('GET', multiple(string('parameter'))),
          ),
        ],
      },
      debug: {
        summary: 'Show or change the timing parameters of this Sentinel',
        complexity: 'O(N), N = parameters',
        arguments: [optional(multiple(block('data', string('parameter'), string('value'))))],
      },
      failover: {
        summary: 'Force a failover without the agreement of other Sentinels',
        complexity: 'O(1)',
        arguments: [string('master-name')],
      },
      flushconfig: { summary: 'Write the configuration file', complexity: 'O(1)' },
      'get-master-addr-by-name': {
        summary: 'Return the address of a primary',
        complexity: 'O(1)',
        arguments: [string('master-name')],
      },
      'get-primary-addr-by-name': {
        summary: "Valkey's name for SENTINEL GET-MASTER-ADDR-BY-NAME",
        complexity: 'O(1)',
        arguments: [string('master-name')],
      },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      'info-cache': {
        summary: 'Return the cached INFO output of primaries and their replicas',
        complexity: 'O(N), N = servers',
        arguments: [multiple(string('nodename'))],
      },
      'is-master-down-by-addr': {
        summary: 'Report whether a primary is down, and vote for a failover leader',
        complexity: 'O(1)',
        arguments: [string('ip'), integer('port'), integer('current-epoch'), string('runid')],
      },
      'is-primary-down-by-addr': {
        summary: "Valkey's name for SENTINEL IS-MASTER-DOWN-BY-ADDR",
        complexity: 'O(1)',
        arguments: [string('ip'), integer('port'), integer('current-epoch'), string('runid')],
      },
      journal: {
        summary: 'List recent events, newest first',
        complexity: 'O(N), N = entries returned',
        arguments: [optional(integer('count'))],
      },
      master: {
        summary: 'Return the state of a monitored primary',
        complexity: 'O(1)',
        arguments: [string('master-name')],
      },
      masters: {
        summary: 'Return the state of all monitored primaries',
        complexity: 'O(N), N = primaries',
      },
      monitor: {
        summary: 'Start monitoring a primary',
        complexity: 'O(1)',
        arguments: [string('name'), string('ip'), integer('port'), integer('quorum')],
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
        arguments: [string('master-name')],
      },
      remove: {
        summary: 'Stop monitoring a primary',
        complexity: 'O(1)',
        arguments: [string('master-name')],
      },
      replicas: {
        summary: 'List the replicas of a primary',
        complexity: 'O(N), N = replicas',
        arguments: [string('master-name')],
      },
      reset: {
        summary: 'Reset the state of the primaries that match a pattern',
        complexity: 'O(N), N = primaries',
        arguments: [pattern('pattern')],
      },
      sentinels: {
        summary: 'List the other Sentinels that monitor a primary',
        complexity: 'O(N), N = Sentinels',
        arguments: [string('master-name')],
      },
      set: {
        summary: 'Change the settings of a primary',
        complexity: 'O(1)',
        arguments: [
          string('master-name'),
          multiple(block('data', string('option'), string('value'))),
        ],
      },
      'simulate-failure': {
        summary: 'Simulate a crash during a failover, for testing',
        complexity: 'O(1)',
        arguments: [
          optional(
            multiple(oneOf('mode', 'CRASH-AFTER-ELECTION', 'CRASH-AFTER-PROMOTION', 'HELP')),
          ),
        ],
      },
      slaves: {
        summary: 'List the replicas of a primary',
        complexity: 'O(N), N = replicas',
        arguments: [string('master-name')],
      },
    },
  },
};

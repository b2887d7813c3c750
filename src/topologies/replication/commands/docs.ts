/** COMMAND DOCS entries for the replication commands. */
import type { DocsOf } from '../../../database/engine/command-doc.ts';
import {
  block,
  flag,
  integer,
  oneOf,
  option,
  string,
} from '../../../database/engine/registry/argument-docs.ts';
import type { replicationRows } from './rows.ts';

const primary = oneOf(
  'args',
  block('host-port', string('host'), integer('port')),
  block('no-one', 'NO', 'ONE'),
);

export const replicationDocs: DocsOf<typeof replicationRows> = {
  failover: {
    summary: 'Start a coordinated failover to a replica',
    complexity: 'O(1)',
    arguments: [
      option('TO', block('target', string('host'), integer('port'), flag('FORCE'))),
      flag('ABORT'),
      option('TIMEOUT', integer('milliseconds')),
    ],
  },
  psync: {
    summary: 'Start or resume replication; used internally by replicas',
    arguments: [string('replicationid'), integer('offset')],
  },
  replconf: { summary: 'Configure the replication stream', complexity: 'O(1)' },
  replicaof: {
    summary: 'Make the server a replica of another server, or promote it to primary',
    complexity: 'O(1)',
    arguments: [primary],
  },
  role: { summary: 'Return the replication role and state of the server', complexity: 'O(1)' },
  slaveof: {
    summary: 'Make the server a replica of another server, or promote it to primary',
    complexity: 'O(1)',
    arguments: [primary],
  },
  sync: { summary: 'Start a full sync; the predecessor of PSYNC' },
  wait: {
    summary: "Block until the given number of replicas have acknowledged this client's writes",
    complexity: 'O(1)',
    arguments: [integer('numreplicas'), integer('timeout')],
  },
  waitaof: {
    summary: "Block until this client's writes are fsynced to the AOF locally and on replicas",
    complexity: 'O(1)',
    arguments: [integer('numlocal'), integer('numreplicas'), integer('timeout')],
  },
};

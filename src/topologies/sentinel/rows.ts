/** Command table rows for the Sentinel commands. */
import type { CommandRows } from '../../database/engine/command.ts';
import { rowBuilder } from '../../database/engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'sentinel' });

export const sentinelRows = {
  sentinel: {
    ...row(-2, 'admin sentinel only_sentinel', { since: '2.8.4' }),
    subcommands: {
      ckquorum: row(3, 'admin sentinel only_sentinel', { since: '2.8.4' }),
      config: row(-4, 'admin sentinel only_sentinel', { since: '6.2.0' }),
      debug: row(-2, 'admin sentinel only_sentinel', { since: '7.0.0' }),
      failover: row(3, 'admin sentinel only_sentinel', { since: '2.8.4' }),
      flushconfig: row(2, 'admin sentinel only_sentinel', { since: '2.8.4' }),
      'get-master-addr-by-name': row(3, 'admin sentinel only_sentinel', { since: '2.8.4' }),
      'get-primary-addr-by-name': row(3, 'admin sentinel only_sentinel', { since: '8.0.0' }),
      help: row(2, 'loading stale sentinel only_sentinel', { since: '6.2.0' }),
      'info-cache': row(-3, 'admin sentinel only_sentinel', { since: '3.2.0' }),
      'is-master-down-by-addr': row(6, 'admin sentinel only_sentinel', { since: '2.8.4' }),
      'is-primary-down-by-addr': row(6, 'admin sentinel only_sentinel', { since: '8.0.0' }),
      journal: row(-2, 'admin sentinel only_sentinel', { since: '0.1.0' }),
      master: row(3, 'admin sentinel only_sentinel', { since: '2.8.4' }),
      masters: row(2, 'admin sentinel only_sentinel', { since: '2.8.4' }),
      monitor: row(6, 'admin sentinel only_sentinel', { since: '2.8.4' }),
      myid: row(2, 'admin sentinel only_sentinel', { since: '6.2.0' }),
      'pending-scripts': row(2, 'admin sentinel only_sentinel', { since: '2.8.4' }),
      primaries: row(2, 'admin sentinel only_sentinel', { since: '8.0.0' }),
      primary: row(3, 'admin sentinel only_sentinel', { since: '8.0.0' }),
      remove: row(3, 'admin sentinel only_sentinel', { since: '2.8.4' }),
      replicas: row(3, 'admin sentinel only_sentinel', { since: '5.0.0' }),
      reset: row(3, 'admin sentinel only_sentinel', { since: '2.8.4' }),
      sentinels: row(3, 'admin sentinel only_sentinel', { since: '2.8.4' }),
      set: row(-5, 'admin sentinel only_sentinel', { since: '2.8.4' }),
      'simulate-failure': row(-3, 'admin sentinel only_sentinel', { since: '3.2.0' }),
      slaves: row(3, 'admin sentinel only_sentinel', {
        since: '2.8.0',
        deprecatedSince: '5.0.0',
        replacedBy: '`SENTINEL REPLICAS`',
      }),
    },
  },
} satisfies CommandRows;

/** The metadata of the ROLE command in Sentinel mode. */
export const sentinelRoleRow = row(1, 'noscript loading stale fast sentinel', {
  since: '2.8.12',
  group: 'server',
  categories: 'admin dangerous',
});

/** Command table rows for the HyperLogLog commands: arity, flags, key specs and ACL categories. */
import type { CommandRows } from '../../engine/command.ts';
import { keyAt, keysFrom, noted } from '../../engine/registry/key-specs.ts';

export const hyperloglogRows = {
  pfadd: {
    arity: -2,
    flags: 'write denyoom fast',
    group: 'hyperloglog',
    categories: 'hyperloglog',
    keys: [keyAt(1, 'RW insert')],
    since: '2.8.9',
  },
  pfcount: {
    arity: -2,
    flags: 'readonly may_replicate',
    group: 'hyperloglog',
    categories: 'hyperloglog',
    keys: [noted(keysFrom(1, 'RW access'), 'keeps the count that it has computed in the value')],
    since: '2.8.9',
  },
  pfdebug: {
    arity: 3,
    flags: 'write denyoom admin',
    group: 'hyperloglog',
    categories: 'hyperloglog',
    keys: [keyAt(2, 'RW access')],
    since: '2.8.9',
    docFlags: 'syscmd',
  },
  pfmerge: {
    arity: -2,
    flags: 'write denyoom',
    group: 'hyperloglog',
    categories: 'hyperloglog',
    keys: [keyAt(1, 'RW access insert'), keysFrom(2, 'RO access')],
    since: '2.8.9',
  },
  pfselftest: {
    arity: 1,
    flags: 'admin',
    group: 'hyperloglog',
    categories: 'hyperloglog',
    since: '2.8.9',
    docFlags: 'syscmd',
  },
} as const satisfies CommandRows;

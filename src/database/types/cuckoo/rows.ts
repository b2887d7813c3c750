/**
 * Command table rows for the cuckoo filter commands: arity, flags, key specs and ACL categories.
 */
import type { CommandRows } from '../../engine/command.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'cuckoo', categories: 'cuckoo' });

/** As in Redis, most key specs have only the flag RW or RO, and none such as ACCESS or UPDATE. */
export const cuckooRows = {
  'cf.add': row(3, 'write denyoom', { since: '1.0.0', key: 'RW' }),
  'cf.addnx': row(3, 'write denyoom', { since: '1.0.0', key: 'RW' }),
  // Redis lists CF.COMPACT under @read, although the command changes the filter and is replicated.
  'cf.compact': row(-1, 'readonly may_replicate', { since: '1.0.0', key: 'RW access update' }),
  'cf.count': row(3, 'readonly', { since: '1.0.0', key: 'RO', isConstant: true }),
  'cf.debug': row(2, 'readonly', { since: '1.0.0', key: 'RO', tips: ['dont_cache'] }),
  'cf.del': row(3, 'write', { since: '1.0.0', key: 'RW' }),
  'cf.exists': row(3, 'readonly', { since: '1.0.0', key: 'RO', isConstant: true }),
  'cf.info': row(2, 'readonly fast', { since: '1.0.0', key: 'RO', tips: ['dont_cache'] }),
  'cf.insert': row(-4, 'write denyoom', { since: '1.0.0', key: 'RW' }),
  'cf.insertnx': row(-4, 'write denyoom', { since: '1.0.0', key: 'RW' }),
  'cf.loadchunk': row(4, 'write denyoom', { since: '1.0.0', key: 'RW' }),
  'cf.mexists': row(-3, 'readonly', { since: '1.0.0', key: 'RO' }),
  'cf.reserve': row(-3, 'write denyoom', { since: '1.0.0', categories: 'cuckoo fast', key: 'RW' }),
  'cf.scandump': row(3, 'readonly', { since: '1.0.0', key: 'RW', tips: ['dont_cache'] }),
} satisfies CommandRows;

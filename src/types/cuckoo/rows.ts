/**
 * Command table rows for the cuckoo filter commands: arity, flags, key specs and ACL categories.
 */
import { keyAt } from '../../engine/registry/key-specs.ts';
import { rowMakers, uncached, writtenKey } from '../probabilistic/declarations.ts';

const { fast, read, write } = rowMakers('cuckoo', '1.0.0');

export const cuckooRows = {
  'cf.add': write(3),
  'cf.addnx': write(3),
  // Redis lists CF.COMPACT under @read, although the command changes the filter and is replicated.
  'cf.compact': read(-1, { flags: 'readonly may_replicate', keys: [keyAt(1, 'RW access update')] }),
  'cf.count': read(3, { isConstant: true }),
  'cf.debug': read(2, { tips: uncached }),
  'cf.del': write(3, { flags: 'write' }),
  'cf.exists': read(3, { isConstant: true }),
  'cf.info': read(2, { flags: 'readonly fast', tips: uncached }),
  'cf.insert': write(-4),
  'cf.insertnx': write(-4),
  'cf.loadchunk': write(4),
  'cf.mexists': read(-3),
  'cf.reserve': write(-3, { categories: fast }),
  'cf.scandump': read(3, { keys: writtenKey, tips: uncached }),
};

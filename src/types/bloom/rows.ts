/** Command table rows for the Bloom filter commands: arity, flags, key specs and ACL categories. */
import { rowMakers, uncached, writtenKey } from '../probabilistic/declarations.ts';

const { fast, read, write } = rowMakers('bloom', '1.0.0');

export const bloomRows = {
  'bf.add': write(3, { isConstant: true }),
  'bf.card': read(2, { flags: 'readonly fast', since: '2.4.4' }),
  'bf.debug': read(2, { tips: uncached }),
  'bf.exists': read(3, { isConstant: true }),
  'bf.info': read(-2, { flags: 'readonly fast', tips: uncached }),
  'bf.insert': write(-4),
  'bf.loadchunk': write(4),
  'bf.madd': write(-3),
  'bf.mexists': read(-3),
  'bf.reserve': write(-4, { categories: fast }),
  'bf.scandump': read(3, { keys: writtenKey, tips: uncached }),
};

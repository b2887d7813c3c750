/** Command table rows for the top-k commands: arity, flags, key specs and ACL categories. */
import { rowMakers } from '../probabilistic/declarations.ts';

const { fast, read, write } = rowMakers('topk', '2.0.0');

export const topKRows = {
  'topk.add': write(-3),
  'topk.count': read(-3),
  'topk.incrby': write(-4),
  'topk.info': read(2, { categories: fast }),
  'topk.list': read(-2),
  'topk.query': read(-3),
  'topk.reserve': write(-3, { categories: fast }),
};

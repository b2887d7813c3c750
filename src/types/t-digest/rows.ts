/** Command table rows for the t-digest commands: arity, flags, key specs and ACL categories. */
import { countedKeys } from '../../engine/registry/key-specs.ts';
import { rowMakers, uncached, writtenKey } from '../probabilistic/declarations.ts';

const { fast, read, write } = rowMakers('tdigest', '2.4.0');
const query = read(-3, { categories: fast });
const extreme = read(2, { categories: fast });

export const tDigestRows = {
  'tdigest.add': write(-3),
  'tdigest.byrank': query,
  'tdigest.byrevrank': query,
  'tdigest.cdf': query,
  'tdigest.create': write(-2, { categories: fast }),
  'tdigest.info': read(2, { categories: fast, tips: uncached }),
  'tdigest.max': extreme,
  'tdigest.merge': write(-4, { keys: [...writtenKey, countedKeys(2, 'RO')] }),
  'tdigest.min': extreme,
  'tdigest.quantile': query,
  'tdigest.rank': query,
  'tdigest.reset': write(2, { categories: fast }),
  'tdigest.revrank': query,
  'tdigest.trimmed_mean': read(4),
};

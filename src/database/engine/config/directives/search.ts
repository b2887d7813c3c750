/**
 * Directives for search. The directives that tune the internals of Redis's search module are hidden
 * and have no effect. They are accepted so that Redis configuration files load.
 */
import { type DirectiveTable, int64Max } from '../directive.ts';

const positive = { kind: 'integer', min: 1, max: int64Max } as const;
const count = { kind: 'integer', max: int64Max, flags: ['hidden'] } as const;
const off = { kind: 'bool', default: false, flags: ['hidden'] } as const;

const scorer = /^(?:BM25(?:STD(?:\.TANH|\.NORM)?)?|TFIDF(?:\.DOCNORM)?|DISMAX|DOCSCORE|HAMMING)$/;

export const searchDirectives = {
  'search-default-dialect': { ...positive, default: 1, max: 4 },
  'search-timeout': { ...positive, default: 500, min: 0 },
  'search-on-timeout': {
    kind: 'enum',
    default: 'fail',
    choices: ['return', 'fail', 'return-strict'],
    sameAs: { 'return-strict': 'return' },
  },
  'search-default-scorer': {
    kind: 'text',
    default: 'BM25STD',
    check: (name) => (scorer.test(name) ? undefined : 'Invalid default scorer value'),
  },
  'search-min-prefix': { ...positive, default: 2 },
  'search-max-prefix-expansions': { ...positive, default: 10_000 },
  'search-max-search-results': { ...positive, default: 1_000_000, min: 0, max: 2 ** 31 },
  'search-max-aggregate-results': { ...positive, default: 2 ** 31, min: 0, max: 2 ** 31 },
  'search-max-aggregate-groups': { ...positive, default: 1_000_000, max: 2 ** 26 },
  'search-min-stem-len': { ...positive, default: 4, min: 2 },
  'search-min-phonetic-term-len': { ...positive, default: 3 },
  'search-multi-text-slop': { kind: 'integer', default: 100 },
  'search-bm25std-tanh-factor': { ...positive, default: 4, max: 10_000 },
  'search-cursor-max-idle': { ...positive, default: 300_000 },
  'search-index-cursor-limit': { ...positive, default: 128, min: 0 },
  'search-fork-gc-run-interval': { ...positive, default: 30 },
  'search-fork-gc-clean-threshold': { ...positive, default: 100, min: 0 },

  'search-bg-index-sleep-gap': { ...count, default: 100 },
  'search-enable-unstable-features': off,
  'search-fork-gc-retry-interval': { ...count, default: 5 },
  'search-gc-scan-size': { ...count, default: 100 },
  'search-indexer-yield-every-ops': { ...count, default: 1000 },
  'search-io-threads': { ...count, default: 1 },
  'search-max-doctablesize': { ...count, default: 1_000_000, flags: ['hidden', 'immutable'] },
  'search-min-operation-workers': { ...count, default: 0 },
  'search-no-gc': off,
  'search-no-mem-pools': off,
  'search-partial-indexed-docs': off,
  'search-raw-docid-encoding': off,
  'search-threads': { ...count, default: 0 },
  'search-tiered-hnsw-buffer-limit': { ...count, default: 1024 },
  'search-union-iterator-heap': { ...count, default: 20 },
  'search-vss-max-resize': { ...count, default: 0 },
  'search-workers': { ...count, default: 0 },
} as const satisfies DirectiveTable;

/**
 * Describes search as a Redis module. The names of the module's load arguments are also the option
 * names of FT.CONFIG.
 */
import type { ModuleDescriptor } from '../module.ts';

export const searchModule = {
  name: 'search',
  version: 80_800,
  file: /^(?:lib)?(?:redi)?search\b|^module-oss\b/,
  arguments: {
    default_dialect: 'search-default-dialect',
    timeout: 'search-timeout',
    on_timeout: 'search-on-timeout',
    default_scorer: 'search-default-scorer',
    minprefix: 'search-min-prefix',
    maxexpansions: 'search-max-prefix-expansions',
    maxprefixexpansions: 'search-max-prefix-expansions',
    maxsearchresults: 'search-max-search-results',
    maxaggregateresults: 'search-max-aggregate-results',
    max_aggregate_groups: 'search-max-aggregate-groups',
    minstemlen: 'search-min-stem-len',
    min_phonetic_term_len: 'search-min-phonetic-term-len',
    multi_text_slop: 'search-multi-text-slop',
    bm25std_tanh_factor: 'search-bm25std-tanh-factor',
    cursor_max_idle: 'search-cursor-max-idle',
    index_cursor_limit: 'search-index-cursor-limit',
    fork_gc_run_interval: 'search-fork-gc-run-interval',
    fork_gc_clean_threshold: 'search-fork-gc-clean-threshold',
    fork_gc_retry_interval: 'search-fork-gc-retry-interval',
    gcscansize: 'search-gc-scan-size',
    maxdoctablesize: 'search-max-doctablesize',
    nogc: 'search-no-gc',
    union_iterator_heap: 'search-union-iterator-heap',
    workers: 'search-workers',
  },
} as const satisfies ModuleDescriptor;

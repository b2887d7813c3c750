/** The values of the `search-*` directives, cached for each server. */
import type { Config } from '../../engine/config/config.ts';
import { searchDirectives } from '../../engine/config/directives/search.ts';
import type { DirectiveName } from '../../engine/config/directives/table.ts';
import type { Context } from '../../engine/context.ts';
import type { Scorer } from './execute/scoring.ts';

/** The size limit of a TEXT or TAG field, which is tokenized on the JavaScript heap. */
export const textBytesMax = 16 * 1024 * 1024;
export const elementsMax = 4_000_000;

export type SearchSettings = Readonly<ReturnType<typeof read>>;

const cache = new WeakMap<Config, SearchSettings>();

export function searchSettings(ctx: Pick<Context, 'engine'>): SearchSettings {
  const { config, heapUse } = ctx.engine;
  if (!cache.has(config)) {
    const names = Object.keys(searchDirectives) as DirectiveName[];
    config.watch(names, () => cache.set(config, read(config, heapUse.limitBytes)));
  }
  return cache.get(config)!;
}

/**
 * A document is tokenized on the heap, after its key has been written. The limit depends only on
 * the heap's size, so that a restart indexes the same documents.
 */
function termsMaxOf(heapLimitBytes: number): number {
  const heapMb = heapLimitBytes / 2 ** 20;
  return heapMb >= 256 ? 1_000_000 : Math.floor(heapMb) * 1500;
}

function read(config: Config, heapLimitBytes: number) {
  return {
    /** The most different terms and tags, together, in a document. */
    termsMax: termsMaxOf(heapLimitBytes),
    /** The size of all fields that an index reads from a document, except vectors. */
    documentBytesMax: Math.max(textBytesMax, Math.floor(heapLimitBytes / 8)),
    /** The most JSON values that one path may give. */
    elementsMax: Math.min(elementsMax, Math.floor(heapLimitBytes / 512)),
    defaultDialect: config.integer('search-default-dialect'),
    /** 0 selects the longest allowed timeout, `timeoutMsMax` in query/limits.ts. */
    timeoutMs: config.integer('search-timeout'),
    onTimeout: config.enumeration('search-on-timeout'),
    defaultScorer: config.text('search-default-scorer') as Scorer,
    prefixLengthMin: config.integer('search-min-prefix'),
    expansionsMax: config.integer('search-max-prefix-expansions'),
    searchResultsMax: config.integer('search-max-search-results'),
    aggregateResultsMax: config.integer('search-max-aggregate-results'),
    groupsMax: config.integer('search-max-aggregate-groups'),
    stemLengthMin: config.integer('search-min-stem-len'),
    phoneticLengthMin: config.integer('search-min-phonetic-term-len'),
    cursorIdleMsMax: config.integer('search-cursor-max-idle'),
    cursorsPerIndexMax: config.integer('search-index-cursor-limit'),
    tanhFactor: config.integer('search-bm25std-tanh-factor'),
    multiTextSlop: config.integer('search-multi-text-slop'),
    reclaimPeriodMs: 1000 * config.integer('search-fork-gc-run-interval'),
    reclaimedDocumentsMin: config.integer('search-fork-gc-clean-threshold'),
  };
}

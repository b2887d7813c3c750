/**
 * The sections of `INFO search`, with the names that Redis gives them. This file does not load the
 * implementation of search, so that monitoring a server without indexes stays cheap.
 */
import { asciiLower, asciiUpper } from '../../../common/base/ascii.ts';
import { type AuxiliaryKind, auxiliaryKind } from '../../../storage/keyspace/auxiliary.ts';
import type { DirectiveName } from '../../engine/config/directives/table.ts';
import type { Engine } from '../../engine/engine.ts';
import type { InfoField, InfoSection } from '../../engine/info/info.ts';
import type { Catalog } from './catalog/catalog.ts';
import type { SearchIndex } from './index/search-index.ts';
import { searchModule } from './module.ts';
import type { Field } from './schema/definition.ts';

type InfoSectionsEngine = Pick<Engine, 'config' | 'keyspace' | 'registry' | 'stats'>;

interface State {
  readonly engine: InfoSectionsEngine;
  /** Undefined if search has not been used. */
  readonly catalog: Catalog | undefined;
  readonly indexes: readonly SearchIndex[];
}

const fieldTypes = ['Text', 'Numeric', 'Tag', 'Geo', 'Vector', 'Geoshape'];
const fieldOptions: Readonly<Record<string, (field: Field) => boolean>> = {
  Sortable: (field) => field.isSortable,
  NoIndex: (field) => !field.isIndexed,
  CaseSensitive: (field) => field.type === 'TAG' && field.isCaseSensitive,
  Flat: (field) => field.type === 'VECTOR' && field.algorithm === 'FLAT',
  HNSW: (field) => field.type === 'VECTOR' && field.algorithm === 'HNSW',
};
const queryCommands = new Set([
  'ft.search',
  'ft.aggregate',
  'ft.hybrid',
  'ft.profile',
  'ft.cursor',
]);
const settings: Readonly<Record<string, DirectiveName>> = {
  default_scorer: 'search-default-scorer',
  minimal_term_prefix: 'search-min-prefix',
  minimal_stem_length: 'search-min-stem-len',
  maximal_prefix_expansions: 'search-max-prefix-expansions',
  query_timeout_ms: 'search-timeout',
  timeout_policy: 'search-on-timeout',
  cursor_max_idle_time: 'search-cursor-max-idle',
  max_search_results: 'search-max-search-results',
  max_aggregate_results: 'search-max-aggregate-results',
  max_aggregate_groups: 'search-max-aggregate-groups',
  min_phonetic_term_length: 'search-min-phonetic-term-len',
  bm25std_tanh_factor: 'search-bm25std-tanh-factor',
};

const sections: Readonly<Record<string, (state: State) => InfoField[]>> = {
  version() {
    const parts = [10_000, 100, 1].map((unit) => Math.floor(searchModule.version / unit) % 100);
    return [['version', parts.join('.')]];
  },
  indexes({ catalog, indexes }) {
    const entries = [...(catalog?.entries ?? [])];
    const building = sum(entries, ({ scan }) => Number(scan !== undefined));
    return [
      ['number_of_indexes', entries.length],
      ['number_of_active_indexes', building],
      ['number_of_active_indexes_running_queries', 0],
      ['number_of_active_indexes_indexing', building],
      ['total_indexing_time', sum(entries, ({ indexingUs }) => indexingUs) / 1000],
      ['total_num_docs_in_indexes', sum(indexes, ({ documents }) => documents.count)],
    ];
  },
  fields_statistics: ({ indexes }) => fieldTypes.flatMap((type) => fieldCounts(indexes, type)),
  memory({ indexes }) {
    const sizes = indexes.map(({ bytes }) => bytes).sort((a, b) => a - b);
    return Object.entries({
      used_memory_indexes: sum(sizes, (bytes) => bytes),
      smallest_memory_index: sizes[0] ?? 0,
      largest_memory_index: sizes.at(-1) ?? 0,
    }).flatMap(([name, bytes]): InfoField[] => [
      [name, bytes],
      [`${name}_human`, bytes / 2 ** 20],
    ]);
  },
  vector_index: ({ indexes }) => [
    ['used_memory_vector_index', sum(vectorsOf(indexes), ({ bytes }) => bytes)],
  ],
  cursors: ({ catalog }) => [
    ['global_idle_user', catalog?.cursorCount ?? 0],
    ['global_total_user', catalog?.cursorCount ?? 0],
  ],
  garbage_collector: ({ indexes }) => [
    ['gc_total_cycles', sum(indexes, ({ sweeper }) => sweeper.cycles)],
    ['gc_total_docs_not_collected', sum(indexes, ({ sweeper }) => sweeper.garbageCount)],
    ['gc_marked_deleted_vectors', sum(vectorsOf(indexes), ({ markedCount }) => markedCount ?? 0)],
  ],
  queries({ engine: { registry, stats } }) {
    const { calls, failed, usec } = stats.commands;
    const all: number[] = [];
    for (let id = 0; id < registry.idCount; id++) {
      const isUsed = calls[id] + failed[id] + usec[id] > 0;
      if (isUsed && queryCommands.has(registry.byId(id).name)) all.push(id);
    }
    const queries = all.filter((id) => registry.byId(id).name !== 'ft.cursor');
    const succeeded = (ids: number[]) => sum(ids, (id) => calls[id] - failed[id]);
    return [
      ['total_queries_processed', succeeded(queries)],
      ['total_query_commands', succeeded(all)],
      ['total_query_execution_time_ms', Math.floor(sum(all, (id) => usec[id]) / 1000)],
      ['total_active_queries', 0],
    ];
  },
  warnings_and_errors({ indexes }) {
    const counts = indexes.map(({ failures }) => failures.total.count);
    return [
      ['errors_indexing_failures', sum(counts, (count) => count)],
      ['errors_for_index_with_max_failures', counts.reduce((a, b) => Math.max(a, b), 0)],
    ];
  },
  dialect_statistics: ({ indexes }) =>
    [1, 2, 3, 4].map((n) => [`dialect_${n}`, +indexes.some(({ dialects }) => (dialects >> n) & 1)]),
  runtime_configurations: ({ engine }) =>
    Object.entries(settings).map(([name, directive]) => [name, engine.config.textOf(directive)]),
};

/** As in Redis, `INFO modules` and `INFO everything` include these sections, but `INFO all` not. */
export function searchInfoSections(engine: InfoSectionsEngine): InfoSection[] {
  return Object.entries(sections).map(([name, fieldsOf]) => ({
    names: [`search_${name}`, 'search', 'modules', 'everything'],
    title: `search_${name}`,
    shown: 'named',
    fields: () => fieldsOf(stateOf(engine)).map(([field, value]) => [`search_${field}`, value]),
  }));
}

function stateOf(engine: InfoSectionsEngine): State {
  const { auxiliary } = engine.keyspace;
  const kind = auxiliaryKind('ft_index0') as AuxiliaryKind<Catalog>;
  const catalog = auxiliary.has(kind) ? auxiliary.of(kind) : undefined;
  return {
    engine,
    catalog,
    indexes: [...(catalog?.entries ?? [])].flatMap(({ content }) => content ?? []),
  };
}

/** Returns a line such as `fields_tag:Tag=2,Sortable=1,IndexErrors=0`, if the type has fields. */
function fieldCounts(indexes: readonly SearchIndex[], type: string): InfoField[] {
  const found = indexes.flatMap(({ definition, failures }) =>
    definition.fields
      .filter((field) => field.type === asciiUpper(type))
      .map((field) => ({ field, errors: failures.of(field).count })),
  );
  if (found.length === 0) return [];
  const options = Object.entries(fieldOptions).flatMap(([name, has]) => {
    const count = sum(found, ({ field }) => Number(has(field)));
    return count === 0 ? [] : `${name}=${count}`;
  });
  const errors = `IndexErrors=${sum(found, ({ errors }) => errors)}`;
  return [[`fields_${asciiLower(type)}`, [`${type}=${found.length}`, ...options, errors].join()]];
}

function vectorsOf(indexes: readonly SearchIndex[]) {
  return indexes.flatMap(({ stores }) =>
    stores.flatMap(({ field, index }) => (field.type === 'VECTOR' ? index! : [])),
  );
}

function sum<Item>(items: readonly Item[], count: (item: Item) => number): number {
  return items.reduce((total, item) => total + count(item), 0);
}

/**
 * The type descriptor for search (the FT.* commands of Redis 8). Indexes are auxiliary state, which
 * means that they are stored outside of keys. Suggestion lists are the only values that search
 * stores in keys.
 */
import { moduleTypeNumber, type TypeDescriptor } from '../descriptor.ts';
import * as deferredDocs from './docs.ts';
import * as deferred from './implementation.ts';
import { searchInfoSections } from './info-sections.ts';
import { searchModule } from './module.ts';
import { searchRows } from './rows.ts';
import * as deferredGraphs from './storage/graph-records.ts';
import { suggestionTag } from './suggest/tag.ts';

const support = { capability: 'search', since: 'Redis 8.0' };

/** Loads search. Another deferred module that imported these directly would get a copy of it. */
export const searchDefinitions = () => deferred.definitions;

export const searchType: TypeDescriptor = {
  tag: suggestionTag,
  name: 'trietype0',
  redisTypeNumber: moduleTypeNumber,
  encodingName: () => 'raw',
  rdb: { module: { name: 'trietype0', version: 1 }, versionMax: 2 },
  support: { ...support, singular: 'suggestion list', plural: 'suggestion lists' },
  size: { command: 'FT.SUGLEN', unit: 'suggestions' },
  aclCategory: { name: 'search' },
  module: searchModule,
  rows: searchRows,
  docs: () => deferredDocs.searchDocs,
  auxiliary: [
    {
      name: 'ft_index0',
      version: 24,
      versionMax: 29,
      support: { ...support, plural: 'search indexes' },
      create: (keys) => deferred.states.catalog(keys),
    },
    {
      name: 'search',
      version: 0,
      isPrivate: true,
      create: (keys) => deferred.states.own(keys),
      encodeFrozen: (data) => deferredGraphs.frozenRecords(data),
    },
    {
      name: 'scdtype00',
      version: 1,
      support: { ...support, plural: 'spelling dictionaries' },
      create: () => deferred.states.dictionaries(),
    },
  ],
  infoSections: searchInfoSections,
  implementation: () => deferred.implementation,
};
